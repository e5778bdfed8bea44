"""Finds what is the same in every round of a template's loop, such as one address for all nodes."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from hadoctor.collect.inputs.templates.branches import TemplateBlock
from hadoctor.collect.inputs.templates.tags import Tag

_LOOKUP = re.compile(r"""(?:\{\{-?|<%=)\s*([@\w][@\w.\[\]'"-]*)\s*-?(?:\}\}|%>)""")
"""A variable, perhaps with keys. A call or a filter may give another value each time."""
_VARIABLE = re.compile(r"""(?<![\w.'"-])[A-Za-z_]\w*""")
_COUNTER = re.compile(r"\{%[-+]?\s*set (\w+) *= *\1(?: *\| *int)? *\+ *\d+\s*[-+]?%\}")
_CALLS_METHOD = re.compile(r"""(?<![\w.'"-])(\w+)[\w.\[\]'"]{0,200}\.\w+\(""")
"""A variable that a method may change, as in `{% if counter.update(…) %}`."""
_MAY_SKIP_ROUNDS = re.compile(r"\b(?:if|unless|select\w*|reject\w*|break|continue|next)\b")
_MAY_CHANGE = re.compile(r"\.(?:pop|shift|next|sample)\b")


def assigned_names(text: str, tags: Iterable[Tag]) -> set[str]:
    """Returns the variables that may differ between the rounds of a loop."""
    names = {"loop", "forloop"}
    open_blocks: list[str] = []
    for tag in tags:
        code = text[tag.start : tag.end]
        is_repeated = "for" in open_blocks or "unused" in open_blocks
        if tag.kind == "for":
            names.update(_VARIABLE.findall(tag.condition.partition(" in ")[0]))
        elif tag.kind in ("value", "if", "elif"):
            names.update(_CALLS_METHOD.findall(code) if is_repeated else ())
        elif _may_vary(code, is_repeated, names):
            names.update(_VARIABLE.findall(code))
        if tag.kind == "end":
            del open_blocks[-1:]
        elif tag.kind in ("for", "if", "block", "unused"):
            open_blocks.append(tag.kind)
    return names


def _may_vary(statement: str, is_repeated: bool, varying: set[str]) -> bool:
    """Returns whether a statement may give a variable another value in each round. Jinja forgets a `set` at
    the end of a round, so `set n = n + 1` does not count."""
    if not statement.startswith("{%"):
        return True
    counter = _COUNTER.fullmatch(statement)
    return is_repeated and not (counter and counter[1] not in varying)


def is_constant(placeholder: str, assigned: set[str]) -> bool:
    lookup = _LOOKUP.fullmatch(placeholder)
    if lookup is None or _MAY_CHANGE.search(placeholder):
        return False
    return assigned.isdisjoint(_VARIABLE.findall(lookup[1]))


def ranges_of_every_round(
    text: str, tags: Iterable[Tag], blocks: Iterable[TemplateBlock]
) -> Iterator[tuple[int, int]]:
    """Yields the pieces of the outermost loops that no condition keeps to some rounds."""
    steering = (tag for tag in tags if tag.kind in ("for", "silent"))
    if any(_MAY_SKIP_ROUNDS.search(text, tag.start, tag.end) for tag in steering):
        return
    for loop in blocks:
        for block in loop.body or ():
            if block.body is None and block.conditions == loop.conditions:
                yield block.start, block.end
