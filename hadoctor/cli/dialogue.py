"""Prints the output of the commands that change a cluster: a dialogue for people, or one JSON document."""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from hadoctor.cli.exit import say
from hadoctor.cli.output import use_color
from hadoctor.command import rewritten
from hadoctor.engine.withholding import without_values
from hadoctor.model.public.messages import WithheldValues
from hadoctor.report.terminal import print_text
from hadoctor.report.text import printable

if TYPE_CHECKING:
    from hadoctor.cli.options import Options
    from hadoctor.report.text import Piece


class Dialogue:
    """Prints the messages of a command so that they do not mix with its JSON output."""

    def __init__(self, options: Options) -> None:
        self.human = options.format == "human"
        self._color = use_color(options.color)
        self.withheld = WithheldValues(())
        """The values of the cluster's configuration that its messages must not repeat."""

    def ask(self, question: str) -> bool:
        from hadoctor.cli.prompts import ask_yes_or_no

        return ask_yes_or_no(self.withheld.mask(question))

    def warn(self, text: str) -> None:
        """Prints an error or a notice on standard error."""
        say(rewritten(text, self.withheld.mask))

    def print_json(self, document: dict[str, Any]) -> None:
        print_json(without_values(document, self.withheld))

    def say(self, text: str) -> None:
        """Prints a message on standard output, or on standard error if the format is JSON."""
        text = rewritten(text, self.withheld.mask)
        print_text(printable(text), sys.stdout if self.human else sys.stderr, flush=True)

    def show(self, lines: Iterator[list[Piece]]) -> None:
        """Prints styled lines, but only in the human format."""
        from hadoctor.report.terminal import write_terminal

        if self.human:
            lines = (without_values(line, self.withheld) for line in lines)
            write_terminal(lines, sys.stdout, color=self._color)
            sys.stdout.flush()


def print_json(document: dict[str, Any]) -> None:
    print(json.dumps(document, indent=2))
