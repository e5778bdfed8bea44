"""Finds the objects on which the crm shell crashes while it loads them.

The shell prints each new object in the crm language and reads that back, to find out whether it can
use this form. It crashes there, before anything is stored, on quotes and backslashes that it prints
unescaped, and on elements that the language cannot express."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from hadoctor.model.crm.dialect import Dialect
from hadoctor.model.crm.object_kinds import OPTION_SETS
from hadoctor.model.crm.objects import CrmObject
from hadoctor.model.crm.reading import read_statement
from hadoctor.model.refusal import ConfigRefusal, RefusalStage
from hadoctor.source import Source, Span
from hadoctor.syntax.crm import parse
from hadoctor.syntax.element import Element
from hadoctor.target import Target


def check_quoted_references(referring: Iterable[Element]) -> Iterator[ConfigRefusal]:
    """Yields an error for each reference that contains a double quote. Such a reference crashes the shell,
    which puts it between quotes in an XPath."""
    for element in referring:
        reference = element.attributes["id-ref"].text
        if '"' in reference:
            message = f"the crm shell crashes on the quote in the reference '{reference}'"
            yield ConfigRefusal(RefusalStage.CRASH, message, element.place("id-ref"))


_DANGEROUS_CHARACTERS = frozenset("\\'\"\n")
_DANGEROUS_PATTERN = re.compile(r"[\\'\"\n]")
_DANGEROUS_IN_QUOTES = frozenset("\\\n")
"""Dangerous characters in a value that is printed between quotes."""


_BACKSLASH = re.compile(rb"\\(?![ \t\r]*\n)")
"""A backslash that does not continue a line."""
_XML = re.compile(rb"\bxml\b")


def check_round_trip(
    objects: Iterable[CrmObject], source: Source, crmsh: Target
) -> Iterator[ConfigRefusal]:
    """Yields an error for each object that crashes the shell when it is printed and read back. The shell
    does not print sets of options while loading."""
    if not _may_crash_round_trip(source.data):
        return
    for obj in objects:
        if obj.tag in OPTION_SETS:
            continue
        at = _find_risky_span(obj.element_as_created)
        if at is not None and (message := _crash_message(obj, crmsh)):
            yield ConfigRefusal(RefusalStage.CRASH, message, at)


def _may_crash_round_trip(text: bytes) -> bool:
    """Returns whether the text may contain an object that crashes the shell. Three separate searches take a
    tenth of the time of a combined one."""
    if b"'" in text or _BACKSLASH.search(text):
        return True
    lower = text.lower()
    return b"xml" in lower and _XML.search(lower) is not None


def _find_risky_span(root: Element) -> Span | None:
    """Returns the position of XML or of a value that the shell may print wrongly, or None."""
    # An element that starts with `<` comes from an `xml` statement.
    if root.start >= 0 and root.source.text[root.start : root.start + 1] == "<":
        return root.span
    texts: list[str] = []
    todo = [root]
    while todo:
        element = todo.pop()
        texts += [value.text for value in element.attributes.values()]
        todo += [child for child in element.children if child.tag not in _MEMBER_TAGS]
    # Most objects have no dangerous character, so all their values are searched as one text first.
    return _find_dangerous_value(root) if _DANGEROUS_PATTERN.search(" ".join(texts)) else None


def _find_dangerous_value(root: Element) -> Span | None:
    """Returns the position of a value that contains a dangerous character, or None."""
    todo = [root]
    while todo:
        element = todo.pop()
        for name, value in element.attributes.items():
            quoted = name == "value" and element.tag == "nvpair"
            dangerous = _DANGEROUS_IN_QUOTES if quoted else _DANGEROUS_CHARACTERS
            if not dangerous.isdisjoint(value.text):
                return element.place(name)
        todo.extend(child for child in element.children if child.tag not in _MEMBER_TAGS)
    return None


_MEMBER_TAGS = frozenset({"primitive", "group"})
"""The tags of members. Members are separate objects, and their container prints only their names."""


def _crash_message(obj: CrmObject, crmsh: Target) -> str:
    """Prints an object and reads it back. Returns the message for a crash, or an empty string."""
    from hadoctor.model.crm.dump.objects import WRITERS
    from hadoctor.model.crm.dump.printing import PrintContext, UnprintableError
    from hadoctor.model.crm.dump.tree import from_element

    if obj.tag == "rsc_location" and not _has_target(obj.element_as_created):
        return ""  # The shell prints an error for it, but does not crash.
    label = f"{obj.keyword} '{obj.id}'"
    try:
        lines = WRITERS[obj.tag](from_element(obj.element_as_created), PrintContext(crmsh))
    except UnprintableError:
        return f"the crm shell crashes on {label}: its language cannot express it"
    printed = Source("", " ".join(lines).encode("utf-8", "surrogateescape"))
    for statement in parse(printed).statements:
        reread = read_statement(statement, Dialect(crmsh))
        if isinstance(reread, ConfigRefusal) and reread.stage is RefusalStage.CRASH:
            return f"the crm shell crashes on {label}: it cannot read its own output"
    return ""


def _has_target(location: Element) -> bool:
    return (
        "rsc" in location.attributes
        or "rsc-pattern" in location.attributes
        or location.first("resource_set") is not None
    )
