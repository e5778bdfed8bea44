"""Asks the user questions on a terminal."""

from __future__ import annotations

import select
import sys
import termios
from contextlib import suppress
from typing import TextIO

from hadoctor.cli.progress import plain_console, progress_paused
from hadoctor.report.text import printable
from hadoctor.report.wrap import wrap_text

CONFIRM_TIMEOUT = 100
"""The seconds in which the operator must confirm a repair. A little later, a timer on the node rolls the
repair back."""


def show_prompt(prompt: str, stream: TextIO) -> None:
    """Discards pending terminal input, and prints a prompt and a space without a newline.

    On a terminal, the prompt is wrapped between words."""
    if not stream.isatty():
        _discard_pending_input()
        print(prompt, end=" ", file=stream, flush=True)
        return
    console = plain_console(stream)
    # The last column is for the blank. rich's own wrapping would split a word that is wider than the line.
    wrapped = wrap_text(prompt, console.width - 1)
    _discard_pending_input()
    console.print(wrapped, end=" ", soft_wrap=True)


def _discard_pending_input() -> None:
    """Discards what was typed so far, because it cannot answer a prompt that the user has not seen.

    The call fails if standard input is not a terminal, so answers from a pipe or a file are kept."""
    with suppress(OSError, termios.error):
        termios.tcflush(sys.stdin, termios.TCIFLUSH)


def read_answer(prompt: str, stream: TextIO) -> str:
    """Shows a prompt on `stream`, and returns the answer without surrounding blanks."""
    show_prompt(prompt, stream)
    return sys.stdin.readline().strip()


def is_yes(answer: str) -> bool:
    return answer.strip().lower() in ("y", "yes")


def ask_yes_or_no(question: str) -> bool:
    """Asks a question on standard output. Anything but yes is no."""
    return is_yes(read_answer(f"{question} [y/N]", sys.stdout))


@progress_paused()
def ask_cluster_name(name: str) -> str:
    """Asks to confirm a stop of all nodes by typing the name of the cluster, and returns the answer."""
    question = f"This will stop the cluster on all nodes. To confirm, type its name ({name}):"
    return read_answer(printable(question), sys.stdout)


@progress_paused()
def ask_to_keep_repair(seconds_left: int = CONFIRM_TIMEOUT) -> bool:
    """Asks whether to keep a repair that could have cut the operator off. No answer in time is no."""
    seconds = min(seconds_left, CONFIRM_TIMEOUT)
    show_prompt(
        f"  Applied. It will roll back in {seconds} s unless you confirm. Keep it? [y/N]",
        sys.stdout,
    )
    ready, _, _ = select.select([sys.stdin], [], [], seconds)
    if not ready:
        print()
        return False
    return is_yes(sys.stdin.readline())
