"""Objects on which the shell crashes while it loads them.

It prints each new object in the crm language and reads that back, to find out whether it can use
this form. Quotes and backslashes that it prints unescaped, and elements that the language cannot
express, make it crash there, before anything is stored.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from hadoctor.model.crm.kinds import SETTINGS
from hadoctor.model.crm.objects import Object
from hadoctor.model.refusal import Refusal, Stage
from hadoctor.source import Source, Span
from hadoctor.syntax.element import Element
from hadoctor.target import Target

_DANGEROUS = frozenset("\\'\"\n")
_DANGER = re.compile(r"[\\'\"\n]")
_IN_QUOTES = frozenset("\\\n")
"""Dangerous characters in a value that is printed between quotes."""


_BACKSLASH = re.compile(rb"\\(?![ \t\r]*\n)")
_XML = re.compile(rb"\bxml\b")


def check(objects: Iterable[Object], source: Source, crmsh: Target) -> Iterator[Refusal]:
    """The objects of a file that crash the shell. Sets of options are not printed while loading."""
    if not _suspicious(source.data):
        return
    for each in objects:
        if each.tag in SETTINGS:
            continue
        at = _suspicion(each.made)
        if at is not None and (message := _death(each, crmsh)):
            yield Refusal(Stage.CRASH, message, at)


def _suspicious(text: bytes) -> bool:
    """Whether the text may have an object that crashes the shell. Searching for each sign
    separately takes a tenth of the time of a combined search."""
    if b"'" in text or _BACKSLASH.search(text):
        return True
    lower = text.lower()
    return b"xml" in lower and _XML.search(lower) is not None


def _suspicion(top: Element) -> Span | None:
    """The place of something that may be printed wrongly; most objects have none."""
    if top.start >= 0 and top.source.text[top.start : top.start + 1] == "<":
        return top.span
    texts: list[str] = []
    todo = [top]
    while todo:
        element = todo.pop()
        texts += [value.text for value in element.attributes.values()]
        todo += [child for child in element.children if child.tag not in _OTHERS]
    # Most objects have none, so all their values are searched as one text first.
    return _placed(top) if _DANGER.search(" ".join(texts)) else None


def _placed(top: Element) -> Span | None:
    todo = [top]
    while todo:
        element = todo.pop()
        for name, value in element.attributes.items():
            quoted = name == "value" and element.tag == "nvpair"
            dangerous = _IN_QUOTES if quoted else _DANGEROUS
            if not dangerous.isdisjoint(value.text):
                return element.place(name)
        todo.extend(child for child in element.children if child.tag not in _OTHERS)
    return None


_OTHERS = frozenset({"primitive", "group"})
"""Members are separate objects; their container prints only their names."""


def _death(each: Object, crmsh: Target) -> str:
    from hadoctor.model.crm.dialect import Dialect
    from hadoctor.model.crm.dump.look import Look, UnprintableError
    from hadoctor.model.crm.dump.objects import WRITERS
    from hadoctor.model.crm.dump.tree import from_element
    from hadoctor.model.crm.read import read
    from hadoctor.syntax.crm import parse

    if each.tag == "rsc_location" and not _has_target(each.made):
        return ""  # it prints an error and continues
    what = f"{each.keyword} '{each.id}'"
    try:
        lines = WRITERS[each.tag](from_element(each.made), Look(crmsh))
    except UnprintableError:
        return f"the crm shell crashes on {what}: its language cannot express it"
    printed = Source("", " ".join(lines).encode("utf-8", "surrogateescape"))
    for statement in parse(printed).statements:
        again = read(statement, Dialect(crmsh))
        if isinstance(again, Refusal) and again.stage is Stage.CRASH:
            return f"the crm shell crashes on {what}: it cannot read its own output"
    return ""


def _has_target(location: Element) -> bool:
    return (
        "rsc" in location.attributes
        or "rsc-pattern" in location.attributes
        or location.first("resource_set") is not None
    )
