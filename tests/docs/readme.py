"""The dialogues that the README, the tour and the manual show in their `console` blocks.

tests/lab/test_portable.py, test_tutorial.py and test_situations.py compare the first repairs with real runs.
tests/repair/dialogues compares the others with its records."""

from __future__ import annotations

from typing import NamedTuple

from .pages import PAGES, TOUR, tokens


class Dialogue(NamedTuple):
    command: str
    output: str


def dialogues(page: str) -> list[Dialogue]:
    blocks = (token.content for token in tokens(page) if token.info == "console")
    return [Dialogue(*block.partition(" ")[2].split("\n", 1)) for block in blocks]


(CUT_OFF,) = dialogues("README.md")
(FIRST_REPAIR,) = dialogues(TOUR)
CUT_OFF_IN_GUIDE, PORT_IS_TAKEN, PORT_IS_FREE, *_ = dialogues("docs/repair.md")
REPAIR_COMMAND, REPAIR_OUTPUT = FIRST_REPAIR
RECORDED_DIALOGUES = [
    dialogue
    for page in PAGES
    for dialogue in dialogues(page)
    if dialogue not in (CUT_OFF, CUT_OFF_IN_GUIDE, FIRST_REPAIR, PORT_IS_TAKEN, PORT_IS_FREE)
]
