"""Divides the XML of a CIB into its public and withheld parts. The cluster writes the status, so only
the node attributes in it can be withheld."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.model.public.parameters import attribute_parts, has_public_value, value_parts
from hadoctor.model.public.parts import Part, comment, withheld

_MARKUP = re.compile(
    rb"<!--(?P<comment>.*?)(?:-->|\Z)|(?P<status><status\b(?:[^<>]*/>|.*?(?:</status>|\Z)))"
    rb"|<(?P<tag>[\w:-]+)(?P<attributes>(?:=\s*\"[^\"\n]*\"(?=[\s/>])|[^<>])*)"
    rb"(?:>(?P<text>[^<]*))?|</[\w:-]+>(?P<tail>[^<]*)",
    re.S,
)
_ATTRIBUTE = re.compile(
    rb"(?P<name>[\w:.-]+)(?:\s*=\s*|\s*(?=[\"']))"
    rb"(?:\"(?P<double>[^\"]*)\"(?=[\s/]|\Z|[\w-]+=)|'(?P<single>[^']*)'(?=[\s/]|\Z)"
    rb"|(?P<damaged>.*?)(?=(?<!\s)\s+(?:id|name|value)=|/?\Z))|(?P<stray>[^\s/]+)",
    re.S,
)
_FREE_TEXT = (b"description", b"options", b"run-command")
_SCHEMA_ATTRIBUTE = re.compile(
    rb"(?:(?:with-)?rsc|first|then|update|cib|dc|crm|have|validate|num|admin|no|remote|value|xmlns"
    rb"|template|typ|nam|epoch|uname|execution)(?:[:_-][\w-]+)?"
)
"""Matches the attributes of the schema that are not also the name of an option."""
_TESTED_ATTRIBUTE = rb"[\s-]attribute=[\"']([^\"']*)"
_PAIR = rb"<nvpair\b(?=[^<>]*\sname=\"(?P<name>[^\"]*)\")[^<>]*?\svalue=\"(?P<value>[^\"]*)\""
_NAME = rb"\sname=[\"']([^\"']*)"


def xml_parts(data: bytes) -> Iterator[Part]:
    # A node attribute that is set, and that a rule tests, is a choice.
    choices = tested_attributes(data)
    settings = set(re.findall(_NAME, data)) if choices else set()
    is_only_xml = data.lstrip().startswith(b"<") and data.rstrip().endswith(b">")
    in_utilization = False
    for markup in _MARKUP.finditer(data):
        if markup["comment"]:
            yield from comment(data, *markup.span("comment"))
        elif markup["status"]:
            yield from _transient_parts(data, markup, choices)
        elif tag := markup["tag"]:
            if not tag.startswith(b"nv"):
                in_utilization = tag == b"utilization"
            yield from _attribute_parts(
                data, markup, choices & settings, are_numbers=in_utilization
            )
        for group in ("text", "tail"):
            if is_only_xml and (markup[group] or b"").strip():
                yield from comment(data, *markup.span(group))


def _transient_parts(data: bytes, status: re.Match[bytes], choices: set[bytes]) -> Iterator[Part]:
    for pair in re.compile(_PAIR).finditer(data, *status.span()):
        if pair["name"] not in choices:
            parts = attribute_parts(data, pair["name"].decode("latin-1"), *pair.span("value"))
            yield from (part for part in parts if not part.is_public)


def tested_attributes(cib: bytes) -> set[bytes]:
    """Returns the names of the node attributes that rules test."""
    return set(re.findall(_TESTED_ATTRIBUTE, cib))


def _attribute_parts(
    data: bytes, markup: re.Match[bytes], choices: set[bytes], *, are_numbers: bool
) -> Iterator[Part]:
    attributes = list(_ATTRIBUTE.finditer(data, *markup.span("attributes")))
    values = {item["name"]: item[item.lastgroup or 0] for item in attributes}
    parameter = values.get(b"name", b"").strip(b"\"'")
    # The other operations compare numbers and versions.
    is_comparison = values.get(b"operation") in (b"eq", b"ne") and b"attribute" in values
    if is_comparison:
        parameter = values[b"attribute"]
    for attribute in attributes:
        name, (start, end) = attribute["name"], attribute.span(attribute.lastgroup or 0)
        is_pair = markup["tag"].startswith(b"nv") or b"name" in values
        is_value = name == b"value" if is_comparison else is_pair and (name or b"").startswith(b"v")
        if not name or (name == b"value" and markup["tag"] == b"recipient"):
            yield from withheld(data, start, end)
        elif name in _FREE_TEXT:
            yield from value_parts(data, name.decode(), start, end)
        elif is_value and not (are_numbers or parameter in choices):
            yield from value_parts(data, parameter.decode("latin-1"), start, end)
        elif _is_public(name) and not (attribute["damaged"] and b"=" in attribute["damaged"]):
            yield Part(start, end, is_public=True)
        else:
            yield from withheld(data, start, end)


def is_schema_attribute(name: str) -> bool:
    """Returns whether an XML attribute is public because it refers to an object or describes the CIB."""
    return bool(_SCHEMA_ATTRIBUTE.fullmatch(name.encode(errors="replace")))


def _is_public(attribute: bytes) -> bool:
    return bool(_SCHEMA_ATTRIBUTE.fullmatch(attribute)) or has_public_value(attribute.decode())
