"""The pcs commands for bundles: containers that the cluster runs.

Each handler applies one command to a model of the CIB."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.model.pcs import resources
from hadoctor.model.pcs.arguments import (
    InvalidCommandError,
    parse_pairs,
    sorted_by_name,
    span_of_words,
    split_at_keywords,
)
from hadoctor.model.pcs.cib import Attributes, Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.resources import META
from hadoctor.source import Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, PcsPair, Word

_CONTAINERS = ("docker", "podman", "rkt")
_MAPPING_TAGS = {
    "port-map": ("network", "port-mapping"),
    "storage-map": ("storage", "storage-mapping"),
}
"""For each keyword of a mapping, the tag of its parent and its own tag."""


class _BundlePart(NamedTuple):
    """A keyword of a bundle command, with its arguments."""

    keyword: str
    words: list[Word]
    """The type of the container, or the ids of the mappings to remove."""
    values: list[PcsPair]
    """The `NAME=VALUE` arguments."""
    at: Span


def _parse_bundle_parts(words: Sequence[Word]) -> list[_BundlePart]:
    parts = []
    for keyword, arguments in split_at_keywords(
        words, "container", "network", *_MAPPING_TAGS, "meta"
    ):
        if keyword is None:
            continue
        # Without arguments, "=" makes the tests below find no positional word.
        first = arguments[0].text if arguments else "="
        positional: list[Word] = []
        values = arguments
        if keyword.text == "container" and "=" not in first:
            positional, values = arguments[:1], arguments[1:]
        elif keyword.text in _MAPPING_TAGS and first in ("delete", "remove"):
            positional, values = arguments[1:], []
        elif keyword.text in _MAPPING_TAGS and first == "add":
            values = arguments[1:]
        parts.append(
            _BundlePart(
                keyword.text, positional, parse_pairs(values), span_of_words(keyword, arguments)
            )
        )
    # pcs creates the elements in this order: the container, which has its type in `words`, comes first, and
    # storage last.
    return sorted(parts, key=lambda part: (part.keyword == "storage-map", not part.words))


@command("resource bundle create")
def create_bundle(cib: Cib, invocation: Invocation) -> None:
    name = invocation.words[0]
    parts = _parse_bundle_parts(invocation.words[1:])
    container = next((part for part in parts if part.keyword == "container"), None)
    if container is None:
        raise InvalidCommandError("the container is missing", invocation.at)
    # Before pcs 0.9.159, the type could be left out.
    kind = container.words[0].text if container.words else "docker"
    if old := cib.find(name.text, "bundle"):
        cib.remove(old)
    bundle = cib.add(
        cib.section("resources"), "bundle", invocation.at, {"id": name}, head_end=name.at.end
    )
    cib.add(bundle, kind, container.at)
    _change_bundle(cib, invocation, bundle, parts, new=True)


@command("resource bundle update")
def update_bundle(cib: Cib, invocation: Invocation) -> None:
    parts = _parse_bundle_parts(invocation.words[1:])
    if bundle := cib.resource_named(invocation.words[0], "bundle"):
        _change_bundle(cib, invocation, bundle, parts)


@command("resource bundle reset")
def reset_bundle(cib: Cib, invocation: Invocation) -> None:
    parts = _parse_bundle_parts(invocation.words[1:])
    for kind in (word for part in parts if part.keyword == "container" for word in part.words):
        what = "the type of the container in 'pcs resource bundle reset'"
        cib.notices.old_forms.append(OldForm(kind.at, what, "0.10", "only its options"))
    bundle = cib.resource_named(invocation.words[0], "bundle")
    if bundle is None:
        return
    for part in bundle.all(*_CONTAINERS, "network", "storage", META):
        cib.update(part, dict.fromkeys(part.attributes.keys() - {"id", "image"}))
        for child in reversed(part.children):
            cib.remove(child)
    _change_bundle(cib, invocation, bundle, parts)


def _change_bundle(
    cib: Cib,
    invocation: Invocation,
    bundle: Element,
    parts: list[_BundlePart],
    *,
    new: bool = False,
) -> None:
    def child(tag: str, at: Span) -> Element:
        return bundle.first(tag) or cib.add(bundle, tag, at)

    for keyword, words, values, at in parts:
        attributes: Attributes = {
            name.text: value if value.text else None for name, value, _ in values
        }
        if keyword == "container":
            cib.update(next(bundle.all(*_CONTAINERS)), attributes)
        elif keyword == "network" and (any(attributes.values()) or bundle.first(keyword)):
            cib.update(child(keyword, at), attributes)
        elif keyword in _MAPPING_TAGS:
            parent_tag, tag = _MAPPING_TAGS[keyword]
            for word in words:
                if old := cib.find(word.text, tag):
                    cib.remove(old)
            if values:
                ports = [pair.value.text for pair in values if pair.name.text in ("port", "range")]
                id_ = cib.new_id("-".join((bundle.id, keyword, *ports[:1])))
                cib.add(child(parent_tag, at), tag, at, {"id": id_, **attributes})
    meta = sorted_by_name(pair for part in parts if part.keyword == "meta" for pair in part.values)
    cib.set_list(bundle, META, meta, as_first_child=not new)
    if "--disabled" in invocation.options:
        resources.set_meta(
            cib, bundle, "target-role", "Stopped", invocation.options["--disabled"].at
        )
