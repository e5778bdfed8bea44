"""Reads the procedures from the output for people."""

from __future__ import annotations

import re
from typing import NamedTuple

from ..node import Node

_PROCEDURE = re.compile(r"^manual repair: (.*)\n   for (.*)\n((?: .*\n|\n(?= {5}))+)", re.MULTILINE)


class Printed(NamedTuple):
    codes: set[str]
    """The findings that the procedure is for."""
    lines: list[str]

    @property
    def commands(self) -> list[str]:
        return [line[2:] for line in self.lines if line.startswith("$ ")]


def printed(node: Node, *options: str) -> dict[str, Printed]:
    """The printed procedures, by title."""
    said = node.hadoctor("diagnose", "--fix", "--dry-run", *options)
    print(said.out, said.err)
    found: dict[str, Printed] = {}
    for title, codes, text in _PROCEDURE.findall(said.out):
        assert title not in found, f"printed twice: {title}"
        lines = [line[5:] for line in text.splitlines() if line.startswith("     ")]
        found[title] = Printed(set(codes.split(", ")), lines)
    if not found and "--select" in options:
        # The report above lacks the findings that may have prevented them.
        print(node.hadoctor("diagnose", "--verbose").out)
    return found
