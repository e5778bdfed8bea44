"""Edits of Pacemaker configurations, in crm text, pcs commands and XML.

An edit is made from an element and its positions. It is None if that is impossible: the text does not
contain the element, or it is XML inside crm text. `fix` then creates a fix that only describes the change.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from itertools import pairwise
from typing import NamedTuple

from hadoctor.finding import Applicability, Edit, Fix, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import Operation, Setting
from hadoctor.model.pacemaker.timing import Allowed
from hadoctor.source import Source, Span
from hadoctor.syntax.element import Element

_EDITS_PLAIN = re.compile(r"[\w.:/@%+,;#-]+", re.ASCII)
_CONTINUED = re.compile(r"[ \t]*\\\r?\n")
_LAST = re.compile(r"[ \t]*(?:\r?\n|\Z)")
_BLANKS = re.compile(r"[ \t]*")


def fix(
    title: str, *edits: Edit | None, applicability: Applicability = Applicability.UNSAFE
) -> Fix:
    """A fix with these edits; only its title if one of them is impossible."""
    made = tuple(edit for edit in edits if edit is not None)
    spans = sorted((edit.span.start, edit.span.end) for edit in made)
    apart = all(one[1] <= next_[0] for one, next_ in pairwise(spans))
    if not made or len(made) != len(edits) or not apart:
        return guided(title)
    return Fix(title, made, applicability)


def set_value(element: Element, attribute: str, text: str) -> Edit | None:
    """Changes the value of an attribute in the text. In crm text, that can also be a word without a name,
    such as a score or a role."""
    value = element.attributes.get(attribute)
    if value is None or not value.written:
        return None
    span = Span(element.source, value.start, value.end)
    written = _written(element, text)
    if _EDITS_PLAIN.fullmatch(text):
        return Edit(span, written)
    if is_xml(element):
        return Edit(span, written) if is_xml_file(element.source) else None
    quoted = element.source.text[value.start - 1 : value.start] in ("'", '"')
    if any(char in text for char in "\"'\\\n\r") or (not quoted and value.start == value.end):
        return None
    return Edit(span, written if quoted else f'"{written}"')


def rename(setting: Setting, name: str) -> Edit | None:
    """Renames a pair. In XML its id stays the same."""
    return None if twice(setting) else set_value(setting.pair, "name", name)


def rename_attribute(element: Element, old: str, new: str) -> Edit | None:
    """Renames an attribute that is written with its name."""
    value = element.attributes.get(old)
    if value is None or value.name_start < 0 or new in element.attributes:
        return None
    span = Span(element.source, value.name_start, value.name_start + len(_bytes(old)))
    return Edit(span, new) if span.text == old else None


def remove_pair(setting: Setting) -> Edit | None:
    """Removes a pair. In crm text, this also removes a list without any other pair."""
    pair, around = setting.pair, setting.set
    if is_xml(pair):
        return remove(pair) if is_xml_file(pair.source) else None
    if twice(setting):
        return None
    if around.end <= around.start:
        # Several commands of pcs can fill a list, and each of them must keep an argument.
        first = [
            child for child in around.children if around.start <= child.start < around.head_end
        ]
        return remove_part(pair) if pair in first and len(first) > 1 else None
    if len(around.children) > 1:
        return remove_part(pair)
    return remove(around) if _is_statement(around) else remove_part(around)


def twice(setting: Setting) -> bool:
    """Returns whether crm text has the name twice in one list: the shell stores the first name with the
    last value."""
    value, pair = setting.pair.attributes.get("value"), setting.pair
    return value is not None and value.written and not pair.start <= value.start <= pair.end


def remove(element: Element) -> Edit | None:
    """Removes a statement of crm text or an XML element, with its continued lines. Lines with nothing else
    are removed as a whole."""
    if is_xml(element) != is_xml_file(element.source) or element.end <= element.start:
        return None
    text = element.source.text
    first = text.rfind("\n", 0, element.start) + 1
    last = _LAST.match(text, element.end)
    if last is not None and not text[first : element.start].strip(" \t"):
        return Edit(Span(element.source, first, last.end()), "")
    if is_xml(element):
        return Edit(element.whole, "")
    return None  # A prompt stands before it, or something behind it.


def remove_part(element: Element) -> Edit | None:
    """Removes words from a statement of crm text, so that the rest stays one statement."""
    if is_xml(element) or element.end <= element.start:
        return None
    source, text = element.source, element.source.text
    first = text.rfind("\n", 0, element.start) + 1
    alone = not text[first : element.start].strip(" \t")
    continued = _CONTINUED.match(text, element.end)
    if continued and alone:
        return Edit(Span(source, first, continued.end()), "")
    before = _separator(text, element.start)
    if before == element.start:
        return None
    start = before if _LAST.match(text, element.end) else element.start
    if start == element.start:
        blanks = _BLANKS.match(text, element.end)
        if continued:  # Other words stand before it on the line: their blank goes with it.
            start = first + len(text[first : element.start].rstrip(" \t"))
            return Edit(Span(source, start, element.end), "")
        assert blanks is not None
        return Edit(Span(source, start, blanks.end()), "")
    return Edit(Span(source, start, element.end), "")


def add_pair(around: Element, name: str, value: str) -> Edit | None:
    """Adds a pair at the end of a list with pairs, in the same notation."""
    pairs = list(around.all("nvpair"))
    if not pairs or not _EDITS_PLAIN.fullmatch(value):
        return None
    last = pairs[-1]
    if last.end <= last.start:
        return None  # It comes from a keyword or option of pcs.
    source, text = last.source, last.source.text
    if is_xml(last):
        if not is_xml_file(source) or not around.id:
            return None
        line = text.rfind("\n", 0, last.start) + 1
        indent = text[line : last.start]
        between = "\n" + indent if not indent.strip() and line else ""
        made = f'{between}<nvpair id="{around.id}-{name}" name="{name}" value="{value}"/>'
        return Edit(Span(source, last.end, last.end), _bytes(made))
    between = text[_separator(text, last.start) : last.start]
    between = between if "\n" in between else " "
    return Edit(Span(source, last.end, last.end), f"{between}{name}={value}")


def add_attribute(element: Element, name: str, value: str) -> Edit | None:
    """Adds an attribute to an element, e.g. `timeout=20s` to an operation."""
    if (
        not _EDITS_PLAIN.fullmatch(value)
        or element.end <= element.start
        or name in element.attributes
    ):
        return None
    source, text = element.source, element.source.text
    if not is_xml(element):
        # Without this word, pcs would take it for an option of the last set.
        bare = is_pcs(element) and element.first("resource_set") is not None
        before = " setoptions" if bare and "setoptions" not in element.whole.text.split() else ""
        return Edit(Span(source, element.head_end, element.head_end), f"{before} {name}={value}")
    if not is_xml_file(source):
        return None
    at = re.compile(r"<[^\s/>]+").match(text, element.start)
    return None if at is None else Edit(Span(source, at.end(), at.end()), f' {name}="{value}"')


def _separator(text: str, at: int) -> int:
    """The position where the blanks and continued lines before a word begin."""
    while at > 0:
        if text[at - 1] in " \t":
            at -= 1
        elif text.endswith(("\\\n", "\\\r\n"), 0, at):
            at -= 2 if text[at - 2] == "\\" else 3
        else:
            break
    return at


def _is_statement(element: Element) -> bool:
    """Returns whether an element is a whole statement in crm text, such as the pairs of `property`."""
    text = element.source.text
    first = text.rfind("\n", 0, element.start) + 1
    continued = text.endswith(("\\\n", "\\\r\n"), 0, first)
    return not text[first : element.start].strip(" \t") and not continued


def is_pcs(element: Element) -> bool:
    """Returns whether an element is a whole pcs command."""
    return element.source.data.startswith(b"pcs", max(element.start, 0))


def is_xml(element: Element) -> bool:
    return element.source.data.startswith(b"<", max(element.start, 0))


def is_xml_file(source: Source) -> bool:
    return source.data[:200].lstrip(b"\xef\xbb\xbf \t\r\n").startswith(b"<")


def _written(element: Element, text: str) -> str:
    if is_xml(element):
        for char, name in (("&", "&amp;"), ("<", "&lt;"), ('"', "&quot;"), ("'", "&apos;")):
            text = text.replace(char, name)
    return _bytes(text)


def _bytes(text: str) -> str:
    """The text with one character per byte, as edits need it."""
    return text.encode("utf-8").decode("latin-1")


def remove_attribute(element: Element, name: str) -> Edit | None:
    """Removes an attribute that is written with its name, and the blank before it."""
    value = element.attributes.get(name)
    if value is None or not value.written or value.name_start < 0:
        return None
    source, text = element.source, element.source.text
    if is_xml(element) and not is_xml_file(source):
        return None
    end = value.end + (text[value.end : value.end + 1] in ("'", '"'))
    start = value.name_start - 1
    return Edit(Span(source, start, end), "") if text[start] in " \t\n" else None


# Edits that add something new to a Pacemaker configuration.

_ADDITIONS_PLAIN = re.compile(r"[\w.:/@%+-]+", re.ASCII)
_SETS = {"rsc_defaults": "rsc-options", "op_defaults": "op-options"}
"""The ids that the shells use."""


class New(NamedTuple):
    """An operation to add."""

    name: str
    interval: str
    timeout: str


def add_operations(resource: Element, *new: New) -> Edit | None:
    """Adds operations to a primitive, after its existing ones: they must be next to each other."""
    blocks = list(resource.all("operations"))
    ops = [op for block in blocks for op in block.all("op")]
    if (
        len(blocks) > 1
        or (blocks and not ops)
        or not all(_ADDITIONS_PLAIN.fullmatch("".join(n)) for n in new)
    ):
        return None
    source, last = resource.source, ops[-1] if ops else resource
    if is_pcs(resource):
        # Others are from the agent, or from a command that takes only one.
        given = [op for op in ops if resource.start <= op.start < op.end <= resource.end]
        if not given:
            return None
        last = max(given, key=lambda op: op.end)
    if last.end <= last.start:
        return None
    if is_xml(resource):
        if not is_xml_file(resource.source) or not _ADDITIONS_PLAIN.fullmatch(resource.id):
            return None
        between = _indent(ops[-1]) if ops else ""
        text = "".join(between + _op(resource, one) for one in new)
        if not ops:  # Two fixes at once would make two blocks, so only that of a monitor makes one.
            block = f"<operations>{text}</operations>"
            return _inside(resource, block) if new[0].name == "monitor" else None
    else:
        text = "".join(f" op {n.name} interval={n.interval}" + _timeout(n, "") for n in new)
        if source.text[last.end - 1 : last.end] in ("\\", "\n"):
            return None
    at = last.head_end if source.text.startswith("/>", last.head_end - 2) else last.end
    return Edit(Span(source, at, at), text)


def _op(resource: Element, new: New) -> str:
    head = f'<op id="{resource.id}-{new.name}-{new.interval}" name="{new.name}"'
    return head + f' interval="{new.interval}"' + _timeout(new, '"') + "/>"


def _timeout(new: New, quote: str) -> str:
    return f" timeout={quote}{new.timeout}{quote}" if new.timeout else ""


def add_default(pacemaker: Pacemaker, section: str, name: str, value: str) -> Edit | None:
    """Adds a value to rsc_defaults or op_defaults: to the existing set, or in a new statement."""

    for one in pacemaker.configuration.all(section):
        for around in one.all("meta_attributes"):
            if around.first("rule") is None and around.get("id-ref") is None:
                return add_pair(around, name, value)
    source = pacemaker.source
    if not _ADDITIONS_PLAIN.fullmatch(value):
        return None
    if pacemaker.notation != "crm":
        id_ = _SETS[section]
        if pacemaker.find(id_) is not None or any(
            True for _ in pacemaker.configuration.all(section)
        ):
            return None
        pair = f'<nvpair id="{id_}-{name}" name="{name}" value="{value}"/>'
        text = f'<{section}><meta_attributes id="{id_}">{pair}</meta_attributes></{section}>'
        return _inside(pacemaker.configuration, text)
    end = len(source.data)
    line = source.text.rstrip("\r\n \t")
    if line.endswith("\\"):
        return None
    before = "" if source.text.endswith("\n") or not source.text else "\n"
    return Edit(Span(source, end, end), f"{before}{section} {name}={value}\n")


def _inside(element: Element, text: str) -> Edit | None:
    """Adds a child after all others of an XML element."""
    closing = f"</{element.tag}>"
    at = element.end - len(closing)
    if element.source.span(at, element.end).text != closing:
        return None
    last = element.children[-1] if element.children else None
    between = "" if last is None else _indent(last)
    at = at if last is None or not between else last.end
    return Edit(Span(element.source, at, at), between + text)


def _indent(element: Element) -> str:
    data = element.source.data
    line = data.rfind(b"\n", max(0, element.start - 200), element.start) + 1
    blank = data[line : element.start].decode("latin-1") if line else ""
    return "\n" + blank if line and not blank.strip() else ""


def give_timeouts(wanted: Iterable[tuple[Allowed, str]]) -> list[Edit | None]:
    """Sets other timeouts for actions, on the operation itself: a value in op_defaults would affect all."""
    edits: list[Edit | None] = []
    missing: dict[str, list[tuple[Allowed, str]]] = {}
    for allowed, timeout in wanted:
        if allowed.operation is None:
            missing.setdefault(allowed.resource.id, []).append((allowed, timeout))
        else:
            edits.append(_give(allowed.operation, timeout))
    for pairs in missing.values():
        resource = pairs[0][0].resource
        new = (New(allowed.action, "0", timeout) for allowed, timeout in pairs)
        edits.append(None if resource.template else add_operations(resource.element, *new))
    return edits


def _give(operation: Operation, timeout: str) -> Edit | None:

    if operation.element.get("timeout") is not None:
        return set_value(operation.element, "timeout", timeout)
    if operation.get("timeout") is not None:
        return None
    return add_attribute(operation.element, "timeout", timeout)
