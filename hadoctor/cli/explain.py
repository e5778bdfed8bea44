"""`hadoctor explain totem.token`: the meaning of an option or an agent in each release."""

from __future__ import annotations

import sys
from typing import Annotated

import typer

from hadoctor.cli.completion import complete_explain_words
from hadoctor.command import instruction
from hadoctor.report.terminal import write_terminal
from hadoctor.report.text import HANG, Piece


def explain(
    word: Annotated[
        str,
        typer.Argument(
            metavar="WORD",
            autocompletion=complete_explain_words,
            help="An option, by its path (totem.token, meta.target-role, op.timeout) or its name"
            " (token, stonith-enabled); or an agent (IPaddr2, ocf:heartbeat:IPaddr2).",
        ),
    ],
) -> None:
    from hadoctor.cli.exit import Exit, fail
    from hadoctor.phrase import did_you_mean
    from hadoctor.report.explain import explain_text, suggest_word

    page = explain_text(word)
    if not page:
        from hadoctor.command import sh
        from hadoctor.engine.registry import find_group, find_rule

        if find_rule(word) or find_group(word):
            fail(instruction(f"{word!r} is a rule; run", sh("hadoctor rule {}", word)), Exit.USAGE)
        fail(f"unknown option or agent {word!r}{did_you_mean(suggest_word(word))}", Exit.USAGE)
    write_terminal(map(_with_hanging_indent, page.splitlines()), sys.stdout)


def _with_hanging_indent(line: str) -> list[Piece]:
    """Returns a line of a page with a hanging indent: if it is too long for the terminal, it continues
    below its last column."""
    text = line.lstrip(" ")
    # The last column begins after the first gap of two blanks. A line without a gap is one column.
    last_column = (text.partition("  ")[2] or text).lstrip(" ")
    return [("plain", line.removesuffix(last_column)), HANG, ("plain", last_column)]
