"""Edits of Pacemaker configurations, in crm text, pcs commands and XML.

Each function builds an edit from an element and its position in the text. It returns None if that is
impossible, e.g. because the text does not contain the element, or because it is XML inside crm text. `fix`
then creates a fix that only describes the change.

An element that crmsh or pcs adds by itself is not in the text, and has `end <= start`. Likewise,
`name_start` is negative for a value that is written without `name=`. `head_end` is the end of an element's
start tag, or of the words before its first child. A "pair" is an `<nvpair>`, and a "set" contains pairs."""

from __future__ import annotations

import re
from collections.abc import Iterable
from itertools import pairwise
from typing import NamedTuple

from hadoctor.finding import Applicability, Edit, Fix, guided
from hadoctor.model.pacemaker.configured_operations import ConfiguredOperation
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.model.pacemaker.timing import ActionTimeout
from hadoctor.source import Source, Span
from hadoctor.syntax.element import Element

_PLAIN_VALUE = re.compile(r"[\w.:/@%+,;#-]+", re.ASCII)
"""Matches a value that needs neither quotes nor escapes."""
_LINE_CONTINUATION = re.compile(r"[ \t]*\\\r?\n")
_LINE_END = re.compile(r"[ \t]*(?:\r?\n|\Z)")
_BLANKS = re.compile(r"[ \t]*")


def fix(
    title: str, *edits: Edit | None, applicability: Applicability = Applicability.UNSAFE
) -> Fix:
    """Returns a fix with these edits. If an edit is None or two edits overlap, the fix has only its
    title."""
    possible = tuple(edit for edit in edits if edit is not None)
    spans = sorted((edit.span.start, edit.span.end) for edit in possible)
    # Each span is a start and an end, and must end before the next one starts.
    disjoint = all(span[1] <= following[0] for span, following in pairwise(spans))
    if not possible or len(possible) != len(edits) or not disjoint:
        return guided(title)
    return Fix(title, possible, applicability)


def set_value(element: Element, attribute: str, text: str) -> Edit | None:
    """Sets an attribute to a new value. In crm text, the value can also be a word without a name, such as
    a score or a role."""
    value = element.attributes.get(attribute)
    if value is None or not value.is_in_text:
        return None
    span = Span(element.source, value.start, value.end)
    escaped = _escape(element, text)
    if _PLAIN_VALUE.fullmatch(text):
        return Edit(span, escaped)
    if is_xml(element):
        return Edit(span, escaped) if is_xml_file(element.source) else None
    quoted = element.source.text[value.start - 1 : value.start] in ("'", '"')
    # Give up on characters that need escapes in crm text, and on an empty value without quotes.
    if any(char in text for char in "\"'\\\n\r") or (not quoted and value.start == value.end):
        return None
    return Edit(span, escaped if quoted else f'"{escaped}"')


def rename(setting: Setting, name: str) -> Edit | None:
    """Renames a pair. In XML its id stays the same."""
    return None if is_repeated_name(setting) else set_value(setting.pair, "name", name)


def rename_attribute(element: Element, old: str, new: str) -> Edit | None:
    """Renames an attribute that is written with its name."""
    value = element.attributes.get(old)
    if value is None or value.name_start < 0 or new in element.attributes:
        return None
    span = Span(element.source, value.name_start, value.name_start + len(_as_byte_text(old)))
    return Edit(span, new) if span.text == old else None


def remove_pair(setting: Setting) -> Edit | None:
    """Removes a pair. In crm text, this also removes its set if that has no other pair."""
    pair, nvset = setting.pair, setting.set
    if is_xml(pair):
        return remove(pair) if is_xml_file(pair.source) else None
    if is_repeated_name(setting):
        return None
    if nvset.end <= nvset.start:
        # The set itself is not in the text: pcs commands fill it, and `start` to `head_end` covers the
        # first of them. A command must keep at least one argument, so a pair is removed only if it is in
        # that command and not alone there.
        in_first_command = [
            child for child in nvset.children if nvset.start <= child.start < nvset.head_end
        ]
        return remove_part(pair) if pair in in_first_command and len(in_first_command) > 1 else None
    if len(nvset.children) > 1:
        return remove_part(pair)
    return remove(nvset) if _is_statement(nvset) else remove_part(nvset)


def is_repeated_name(setting: Setting) -> bool:
    """Returns whether crm text has the name twice in one set.

    The shell then stores one pair with the first name and the last value. So the value lies outside the
    span of the pair, and an edit of that span would leave the second occurrence behind."""
    value, pair = setting.pair.attributes.get("value"), setting.pair
    return value is not None and value.is_in_text and not pair.start <= value.start <= pair.end


def remove(element: Element) -> Edit | None:
    """Removes a statement of crm text or an XML element, with its continued lines. Lines with nothing else
    are removed as a whole."""
    # The first test finds XML inside crm text.
    if is_xml(element) != is_xml_file(element.source) or element.end <= element.start:
        return None
    text = element.source.text
    line_start = text.rfind("\n", 0, element.start) + 1
    line_end = _LINE_END.match(text, element.end)
    if line_end is not None and not text[line_start : element.start].strip(" \t"):
        return Edit(Span(element.source, line_start, line_end.end()), "")
    if is_xml(element):
        return Edit(element.whole, "")
    return None  # The line also has a prompt before the statement, or other text after it.


def remove_part(element: Element) -> Edit | None:
    """Removes words from a statement of crm text, so that the rest stays one statement."""
    if is_xml(element) or element.end <= element.start:
        return None
    source, text = element.source, element.source.text
    line_start = text.rfind("\n", 0, element.start) + 1
    starts_line = not text[line_start : element.start].strip(" \t")
    continued = _LINE_CONTINUATION.match(text, element.end)
    # The element has a continued line to itself, so remove that line.
    if continued and starts_line:
        return Edit(Span(source, line_start, continued.end()), "")
    gap_start = _whitespace_start(text, element.start)
    if gap_start == element.start:
        return None
    # At the end of the statement, remove the white space before the element. Elsewhere remove that after
    # it.
    start = gap_start if _LINE_END.match(text, element.end) else element.start
    if start == element.start:
        blanks = _BLANKS.match(text, element.end)
        if continued:
            # Other words come first on the line, so remove the space after those words too.
            start = line_start + len(text[line_start : element.start].rstrip(" \t"))
            return Edit(Span(source, start, element.end), "")
        assert blanks is not None
        return Edit(Span(source, start, blanks.end()), "")
    return Edit(Span(source, start, element.end), "")


def add_pair(nvset: Element, name: str, value: str) -> Edit | None:
    """Adds a pair at the end of a set that already has pairs, in the same notation."""
    pairs = list(nvset.all("nvpair"))
    if not pairs or not _PLAIN_VALUE.fullmatch(value):
        return None
    last = pairs[-1]
    if last.end <= last.start:
        return None  # The pair is not in the text: a keyword or option of pcs implies it.
    source, text = last.source, last.source.text
    if is_xml(last):
        if not is_xml_file(source) or not nvset.id:
            return None
        line_start = text.rfind("\n", 0, last.start) + 1
        indent = text[line_start : last.start]
        separator = "\n" + indent if not indent.strip() and line_start else ""
        xml = f'{separator}<nvpair id="{nvset.id}-{name}" name="{name}" value="{value}"/>'
        return Edit(Span(source, last.end, last.end), _as_byte_text(xml))
    separator = text[_whitespace_start(text, last.start) : last.start]
    separator = separator if "\n" in separator else " "
    return Edit(Span(source, last.end, last.end), f"{separator}{name}={value}")


def add_attribute(element: Element, name: str, value: str) -> Edit | None:
    """Adds an attribute to an element, e.g. `timeout=20s` to an operation."""
    if (
        not _PLAIN_VALUE.fullmatch(value)
        or element.end <= element.start
        or name in element.attributes
    ):
        return None
    source, text = element.source, element.source.text
    if not is_xml(element):
        # Without the word `setoptions`, pcs would treat the attribute as an option of the last resource
        # set.
        has_sets = is_pcs(element) and element.first("resource_set") is not None
        keyword = (
            " setoptions" if has_sets and "setoptions" not in element.whole.text.split() else ""
        )
        return Edit(Span(source, element.head_end, element.head_end), f"{keyword} {name}={value}")
    if not is_xml_file(source):
        return None
    tag = re.compile(r"<[^\s/>]+").match(text, element.start)
    return None if tag is None else Edit(Span(source, tag.end(), tag.end()), f' {name}="{value}"')


def _whitespace_start(text: str, at: int) -> int:
    """Returns the position where the white space and line continuations before the word at `at` begin."""
    while at > 0:
        if text[at - 1] in " \t":
            at -= 1
        elif text.endswith(("\\\n", "\\\r\n"), 0, at):
            # Step over the backslash and the line break, which is LF or CR LF.
            at -= 2 if text[at - 2] == "\\" else 3
        else:
            break
    return at


def _is_statement(element: Element) -> bool:
    """Returns whether an element is a whole statement in crm text, such as the pairs of `property`."""
    text = element.source.text
    line_start = text.rfind("\n", 0, element.start) + 1
    continued = text.endswith(("\\\n", "\\\r\n"), 0, line_start)
    return not text[line_start : element.start].strip(" \t") and not continued


def is_pcs(element: Element) -> bool:
    """Returns whether an element is a whole pcs command."""
    return element.source.data.startswith(b"pcs", max(element.start, 0))


def is_xml(element: Element) -> bool:
    """Returns whether an element is written as XML, either in an XML file or inside crm text."""
    return element.source.data.startswith(b"<", max(element.start, 0))


def is_xml_file(source: Source) -> bool:
    """Returns whether the text begins with `<`, after any UTF-8 byte order mark and white space."""
    return source.data[:200].lstrip(b"\xef\xbb\xbf \t\r\n").startswith(b"<")


def _escape(element: Element, text: str) -> str:
    """Returns `text` as it must be written in the element's source: escaped for XML, one character per
    byte."""
    if is_xml(element):
        for char, entity in (("&", "&amp;"), ("<", "&lt;"), ('"', "&quot;"), ("'", "&apos;")):
            text = text.replace(char, entity)
    return _as_byte_text(text)


def _as_byte_text(text: str) -> str:
    """Returns the text with one character per UTF-8 byte, as edits need it."""
    return text.encode("utf-8").decode("latin-1")


def remove_attribute(element: Element, name: str) -> Edit | None:
    """Removes an attribute that is written with its name, and the blank before it."""
    value = element.attributes.get(name)
    if value is None or not value.is_in_text or value.name_start < 0:
        return None
    source, text = element.source, element.source.text
    if is_xml(element) and not is_xml_file(source):
        return None
    # Include the closing quote, if there is one.
    end = value.end + (text[value.end : value.end + 1] in ("'", '"'))
    start = value.name_start - 1
    return Edit(Span(source, start, end), "") if text[start] in " \t\n" else None


_PLAIN_NEW_VALUE = re.compile(r"[\w.:/@%+-]+", re.ASCII)
"""Matches a value that needs neither quotes nor escapes. Unlike `_PLAIN_VALUE`, it excludes `,`, `;` and
`#`."""
_DEFAULTS_SET_IDS = {"rsc_defaults": "rsc-options", "op_defaults": "op-options"}
"""The ids that crmsh and pcs give to the sets of defaults."""


class NewOperation(NamedTuple):
    """An operation to add."""

    name: str
    interval: str
    timeout: str


def add_operations(resource: Element, *operations: NewOperation) -> Edit | None:
    """Adds operations to a primitive, directly after its existing operations, because they must stay
    together."""
    blocks = list(resource.all("operations"))
    ops = [op for block in blocks for op in block.all("op")]
    # Give up unless there is one obvious place for the operations, and their fields need no quotes.
    if (
        len(blocks) > 1
        or (blocks and not ops)
        or not all(_PLAIN_NEW_VALUE.fullmatch("".join(operation)) for operation in operations)
    ):
        return None
    source, last = resource.source, ops[-1] if ops else resource
    if is_pcs(resource):
        # Only the pcs command that creates the resource takes several operations, so the new ones go after
        # those that are written in that command. The resource's other operations are no place for them: they
        # come from the agent's defaults, or from a command that takes only one operation.
        inline = [op for op in ops if resource.start <= op.start < op.end <= resource.end]
        if not inline:
            return None
        last = max(inline, key=lambda op: op.end)
    if last.end <= last.start:
        return None
    if is_xml(resource):
        if not is_xml_file(resource.source) or not _PLAIN_NEW_VALUE.fullmatch(resource.id):
            return None
        separator = _newline_and_indent(ops[-1]) if ops else ""
        text = "".join(separator + _operation_xml(resource, operation) for operation in operations)
        if not ops:
            # If two fixes for one resource are applied together, each would add its own <operations>, but
            # the schema allows only one. So only the fix that adds a monitor creates that element.
            block = f"<operations>{text}</operations>"
            return _append_child(resource, block) if operations[0].name == "monitor" else None
    else:
        text = "".join(
            f" op {operation.name} interval={operation.interval}" + _format_timeout(operation, "")
            for operation in operations
        )
        if source.text[last.end - 1 : last.end] in ("\\", "\n"):
            return None
    # An empty XML element (`<op .../>`) ends with its start tag.
    at = last.head_end if source.text.startswith("/>", last.head_end - 2) else last.end
    return Edit(Span(source, at, at), text)


def _operation_xml(resource: Element, operation: NewOperation) -> str:
    head = f'<op id="{resource.id}-{operation.name}-{operation.interval}" name="{operation.name}"'
    return head + f' interval="{operation.interval}"' + _format_timeout(operation, '"') + "/>"


def _format_timeout(operation: NewOperation, quote: str) -> str:
    return f" timeout={quote}{operation.timeout}{quote}" if operation.timeout else ""


def add_default(pacemaker: Pacemaker, section: str, name: str, value: str) -> Edit | None:
    """Adds a value to rsc_defaults or op_defaults: to the existing set, or in a new statement."""

    for defaults in pacemaker.configuration.all(section):
        for nvset in defaults.all("meta_attributes"):
            if nvset.first("rule") is None and nvset.get("id-ref") is None:
                return add_pair(nvset, name, value)
    source = pacemaker.source
    if not _PLAIN_NEW_VALUE.fullmatch(value):
        return None
    if pacemaker.notation != "crm":
        id_ = _DEFAULTS_SET_IDS[section]
        if pacemaker.find(id_) is not None or any(
            True for _ in pacemaker.configuration.all(section)
        ):
            return None
        pair = f'<nvpair id="{id_}-{name}" name="{name}" value="{value}"/>'
        text = f'<{section}><meta_attributes id="{id_}">{pair}</meta_attributes></{section}>'
        return _append_child(pacemaker.configuration, text)
    end = len(source.data)
    stripped = source.text.rstrip("\r\n \t")
    if stripped.endswith("\\"):
        return None
    separator = "" if source.text.endswith("\n") or not source.text else "\n"
    return Edit(Span(source, end, end), f"{separator}{section} {name}={value}\n")


def _append_child(element: Element, text: str) -> Edit | None:
    """Adds `text` as the last child of an XML element."""
    closing = f"</{element.tag}>"
    at = element.end - len(closing)
    if element.source.span(at, element.end).text != closing:
        return None
    last = element.children[-1] if element.children else None
    separator = "" if last is None else _newline_and_indent(last)
    at = at if last is None or not separator else last.end
    return Edit(Span(element.source, at, at), separator + text)


def _newline_and_indent(element: Element) -> str:
    """Returns a newline and the indentation of the element; empty if the element does not begin its
    line."""
    data = element.source.data
    # Look back only 200 bytes, as the XML may be one long line.
    line_start = data.rfind(b"\n", max(0, element.start - 200), element.start) + 1
    prefix = data[line_start : element.start].decode("latin-1") if line_start else ""
    return "\n" + prefix if line_start and not prefix.strip() else ""


def set_timeouts(changes: Iterable[tuple[ActionTimeout, str]]) -> list[Edit | None]:
    """Sets each action's timeout to the text that is paired with it.

    The timeout is set on the operation itself, because a value in op_defaults would affect all
    resources."""
    edits: list[Edit | None] = []
    missing: dict[str, list[tuple[ActionTimeout, str]]] = {}
    for action_timeout, timeout in changes:
        if action_timeout.operation is None:
            missing.setdefault(action_timeout.resource.id, []).append((action_timeout, timeout))
        else:
            edits.append(_set_timeout(action_timeout.operation, timeout))
    for pairs in missing.values():
        # All pairs in this list belong to the same resource.
        resource = pairs[0][0].resource
        operations = (
            NewOperation(unconfigured.action, "0", timeout) for unconfigured, timeout in pairs
        )
        edits.append(None if resource.template else add_operations(resource.element, *operations))
    return edits


def _set_timeout(operation: ConfiguredOperation, timeout: str) -> Edit | None:
    """Sets the timeout of an operation; None if one of its meta attributes sets the timeout."""
    if operation.element.get("timeout") is not None:
        return set_value(operation.element, "timeout", timeout)
    if operation.get("timeout") is not None:
        return None
    return add_attribute(operation.element, "timeout", timeout)
