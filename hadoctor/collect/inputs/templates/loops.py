"""Finds what is the same in every round of a template's loop, such as one address for all nodes."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from hadoctor.collect.inputs.templates.branches import TemplateBlock
from hadoctor.collect.inputs.templates.tags import Tag

_LOOKUP = re.compile(r"""(?:\{\{-?|<%=)\s*([@\w][@\w.\[\]'"-]*)\s*-?(?:\}\}|%>)""")
"""A variable, perhaps with keys. A call or a filter may give another value each time."""
_VARIABLE = re.compile(r"""(?<![\w.'"-])[A-Za-z_]\w*""")
_MAY_SKIP_ROUNDS = re.compile(r"\b(?:if|unless|select\w*|reject\w*|break|continue|next)\b")
_MAY_CHANGE = re.compile(r"\.(?:pop|shift|next|sample)\b")


def assigned_names(text: str, tags: Iterable[Tag]) -> set[str]:
    """Returns the variables that a loop or a statement may set."""
    names = {"loop", "forloop"}
    for tag in tags:
        if tag.kind == "for":
            names.update(_VARIABLE.findall(tag.condition.partition(" in ")[0]))
        elif tag.kind not in ("value", "if", "elif"):
            names.update(_VARIABLE.findall(text[tag.start : tag.end]))
    return names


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
