"""The output of the commands that change a cluster: a dialogue for people, or one JSON document."""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from hadoctor.cli.output import colored
from hadoctor.report.text import printable

if TYPE_CHECKING:
    from hadoctor.cli.parsed import Options
    from hadoctor.report.frame import Piece


class Console:
    def __init__(self, options: Options) -> None:
        self.human = options.format == "human"
        self._color = colored(options.color)

    def say(self, text: str) -> None:
        """On standard output, or on standard error if that has JSON."""
        print(printable(text), file=sys.stdout if self.human else sys.stderr, flush=True)

    def show(self, lines: Iterator[list[Piece]]) -> None:
        """Only for people."""
        from hadoctor.report.terminal import write

        if self.human:
            write(lines, sys.stdout, color=self._color)
            sys.stdout.flush()


def print_json(document: dict[str, Any]) -> None:
    print(json.dumps(document, indent=2))
