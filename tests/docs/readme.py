"""The repairs that the README and the tour show in their `console` blocks. They need clusters, so
tests/lab/test_portable.py and tests/lab/test_tutorial.py compare them with real runs."""

from __future__ import annotations

from .pages import TOUR, tokens


def _repair(page: str) -> tuple[str, str]:
    """The command and its output."""
    (block,) = (token.content for token in tokens(page) if token.info == "console")
    command, _, output = block.partition(" ")[2].partition("\n")
    return command, output


CUT_OFF_COMMAND, CUT_OFF_OUTPUT = _repair("README.md")
REPAIR_COMMAND, REPAIR_OUTPUT = _repair(TOUR)
