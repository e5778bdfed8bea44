"""Runs hadoctor in a node as a person does: on a terminal of 80 x 24, with an answer to each question."""

from __future__ import annotations

import re
import shlex
import time
from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

import pexpect

from .inside import ENVIRONMENT, TIMED_OUT
from .node import CHECKOUT, Node

COLUMNS, ROWS = 80, 24
LIMIT = 600.0
ADMIN = "admin"
PASSWORD = "quince-Vb27"
"""The administrator's password, on the sites that have this account."""
_PASSWORD_PROMPT = re.compile(r"[Pp]assword( for [\w ]+)?: \Z")
_HOST_KEY_PROMPT = "(yes/no/[fingerprint])? "
_LOGIN_OFFER = "[y/N/USER] "
_PROMPT = re.compile(r"(\[y/N(/USER)?\]|\[Y/n\]|\btype\s[^:]*\([^()]+\):) \Z")
_ANSWERED = re.compile(r"\[y/n\] [yn]$", re.IGNORECASE)
_BACKSLASH = " \\"
_TO_TYPE = re.compile(r"\(([^()]+)\):\Z")
_CONTROL = re.compile(r"(\r|\n|\x1b\[[\d;?]*[a-zA-Z]|\x1b\]8;.*?\x1b\\)")

Policy = Callable[[str], bool]
"""A policy gets the text of a question, and returns whether the user agrees."""


def always_yes(_: str) -> bool:
    return True


def no_to(pattern: str) -> Policy:
    """Returns the policy that agrees to every question in which a regular expression finds nothing."""
    return lambda question: not re.search(pattern, question)


class Question(NamedTuple):
    text: str
    agreed: bool
    line: int
    """This is its index in `Session.lines`."""


class Session(NamedTuple):
    """This is what the user has seen and answered. `code` is 124 if hadoctor did not end in time."""

    code: int
    rows: list[str]
    """These are the rows that stay on the screen or have scrolled away, without colours."""
    questions: list[Question]

    @property
    def screen(self) -> str:
        return "".join(f"{row}\n" for row in self.rows)

    @property
    def lines(self) -> list[str]:
        return unwrapped(self.rows)

    @property
    def accepted(self) -> str:
        """This is what the user has agreed to: each question with a yes, and what was printed between it
        and the question before."""
        lines, start, accepted = self.lines, 0, []
        for question in self.questions:
            if question.agreed:
                accepted += lines[start : question.line + 1]
            start = question.line + 1
        return "".join(f"{line}\n" for line in accepted)

    def agreed_to(self, pattern: str) -> bool:
        """Returns whether a question in which a regular expression finds something got a yes."""
        return any(asked.agreed and re.search(pattern, asked.text) for asked in self.questions)

    @property
    def text(self) -> str:
        """This is the screen as one line, in which to search for phrases that may be wrapped."""
        return " ".join(self.screen.split())

    @property
    def height(self) -> int:
        """The terminal needs this many rows, as it breaks those that are too long."""
        return sum(max(1, -(-len(row) // COLUMNS)) for row in self.rows)

    def __str__(self) -> str:
        summary = f"exit code {self.code}, {self.height} rows, {len(self.questions)} questions"
        return f"{self.screen}[{summary}]"


def on_a_terminal(
    node: Node,
    *arguments: str,
    policy: Policy = always_yes,
    timeout: float = LIMIT,
    passwords: Sequence[str] = (),
) -> Session:
    """Runs the checkout's hadoctor. To agree, the user types y, or the name that the question asks for.

    If the arguments begin with `sudo hadoctor`, the user is ADMIN, who accepts host keys, and types
    `passwords` and from then on the right one. Root knows no password, and declines to log in."""
    is_admin = arguments[:1] == ("sudo",)
    start = (
        as_admin(shlex.join(arguments))
        if is_admin
        else [node.python, "-Bm", "hadoctor", *arguments]
    )
    program, *words = [*node.enter(), *start]
    to_type = iter(passwords)
    environment = ENVIRONMENT | {"TERM": "xterm", "PYTHONPATH": str(CHECKOUT)}
    del environment["HADOCTOR_WIDTH"]
    sent, questions, deadline = "", [], time.monotonic() + timeout
    with pexpect.spawn(
        program, words, cwd="/", env=environment, dimensions=(ROWS, COLUMNS), encoding="utf-8"
    ) as terminal:
        while True:
            try:
                sent += terminal.read_nonblocking(1 << 16, max(0, deadline - time.monotonic()))
            except pexpect.EOF:
                code = terminal.wait()
                code = 128 + terminal.signalstatus if code is None else code
                break
            except pexpect.TIMEOUT:
                code = TIMED_OUT
                break
            if time.monotonic() > deadline:
                code = TIMED_OUT
                break
            shown = "\n".join(rows_of(sent[-2000:]))
            if _PASSWORD_PROMPT.search(shown):
                terminal.sendline(next(to_type, PASSWORD))
            elif shown.endswith(_HOST_KEY_PROMPT):
                terminal.sendline("yes")
            elif shown.endswith(_LOGIN_OFFER) and not is_admin:
                terminal.sendline("n")
            elif _PROMPT.search(shown):
                *above, text = unwrapped(rows_of(sent))
                questions.append(Question(text.strip(), policy(text), len(above)))
                terminal.sendline(_answer(questions[-1]))
    rows = "\n".join(row.rstrip() for row in rows_of(sent)).rstrip().splitlines()
    return Session(code, rows, questions)


def as_admin(command: str) -> list[str]:
    """Returns what runs a command as ADMIN, on a terminal of the node's own, which sudo needs."""
    user = (f"--reuid={ADMIN}", f"--regid={ADMIN}", "--init-groups", "--reset-env")
    return ["setpriv", *user, "env", "LANG=C.UTF-8", "script", "-qec", command, "/dev/null"]


def in_turn(sessions: Mapping[str, Session]) -> Session:
    """Joins the sessions of several nodes. Each begins with a row such as `n1$`."""
    rows: list[str] = []
    questions: list[Question] = []
    for name, session in sessions.items():
        rows.append(f"{name}$")
        start = len(unwrapped(rows))
        # A yes on this node must not accept the last lines of the node before.
        questions.append(Question("", agreed=False, line=start - 1))
        questions += [asked._replace(line=start + asked.line) for asked in session.questions]
        rows += session.rows
    return Session(max(session.code for session in sessions.values()), rows, questions)


def _answer(question: Question) -> str:
    if not question.agreed:
        return "n"
    name = _TO_TYPE.search(question.text)
    return name[1] if name else "y"


def rows_of(sent: str) -> list[str]:
    """Returns what a terminal shows of the output. A progress display erases its own rows."""
    rows, row, column = [""], 0, 0
    for piece in _CONTROL.split(sent):
        if piece == "\r":
            column = 0
        elif piece == "\n":
            row += 1
            rows += [""] * (row + 1 - len(rows))
        elif up := re.fullmatch(r"\x1b\[(\d*)A", piece):
            row = max(0, row - int(up[1] or 1))
        elif piece == "\x1b[2K":
            rows[row] = ""
        elif piece in ("\x1b[K", "\x1b[0K"):
            rows[row] = rows[row][:column]
        elif piece and not piece.startswith("\x1b"):
            end = column + len(piece)
            rows[row], column = rows[row][:column].ljust(column) + piece + rows[row][end:], end
    while len(rows) > row + 1 and not rows[-1]:
        rows.pop()
    return rows


def unwrapped(rows: Sequence[str]) -> list[str]:
    """Joins the rows that hadoctor has wrapped: an indented row continues the one above if its first word
    had no room there, or after a backslash."""
    lines: list[str] = []
    for above, row in zip(["", *rows], rows, strict=False):
        if row.strip() and lines and _continues(above, row):
            lines[-1] = f"{lines[-1].removesuffix(_BACKSLASH)} {row.strip()}"
        else:
            lines.append(row.rstrip())
    return lines


def _continues(above: str, row: str) -> bool:
    if above.endswith(_BACKSLASH):
        return True
    if _indent(row) < max(1, _indent(above)) or _ANSWERED.search(above):
        return False
    # A question leaves the last column for the answer.
    return len(f"{above} {row.split()[0]}") >= COLUMNS


def _indent(row: str) -> int:
    return len(row) - len(row.lstrip())
