"""Decides where each command of the manual runs."""

from __future__ import annotations

from .elsewhere import elsewhere
from .examples import filled
from .pages import Block, Command, blocks
from .words import needs_cluster

_NEED_ARGUMENTS = ("plan", "apply", "why", "generate", "show", "convert", "explain")


def runnable(page: str) -> list[Block]:
    """Its blocks with values for the placeholders, and without what is not to be typed here."""
    found = []
    for block in blocks(page):
        typed = (one for one in block.commands if not elsewhere(one.text))
        if block.kind == "inline":
            lines = (filled(one.text) for one in typed)
            typed = (Command(line) for line in lines if not is_incomplete(line))
        if block.kind != "step" and (commands := tuple(typed)):
            found.append(block._replace(commands=commands))
    return found


def is_incomplete(line: str) -> bool:
    """The text only names a command, or leaves out a part of it."""
    return "…" in line or line.split()[1:] in ([name] for name in _NEED_ARGUMENTS)


def for_the_lab(block: Block) -> bool:
    """Returns whether a block needs a cluster. An sh block does so only if it is marked."""
    if block.marked or block.kind == "sh":
        return block.marked
    return any(needs_cluster(one.text) for one in block.commands)
