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
QUESTION_ROWS = 2
LIMIT = 600.0
CONNECT = r"Connect to .* with SSH"
"""This matches the question whether hadoctor may examine the other nodes."""
_ABOUT_NO_CHANGE = re.compile(rf"{CONNECT}|Keep it\?|type its name")
ADMIN = "admin"
PASSWORD = "quince-Vb27"
"""The administrator's password, on the sites that have this account."""
_PASSWORD_PROMPT = re.compile(r"[Pp]assword( for [\w ]+)?: \Z")
_HOST_KEY_PROMPT = "(yes/no/[fingerprint])? "
_LOGIN_OFFER = "N/USER] "
_PROMPT = re.compile(r"(\[y/N(/USER)?\]|\[N/USER\]|\[Y/n\]|\btype\s[^:]*\([^()]+\):) \Z")
_ANSWERED = re.compile(r"\[y/n\] [yn]$", re.IGNORECASE)
_PROGRAMS = (
    r"hadoctor|crm\w*|pcs|cibadmin|stonith_admin|corosync-\w+|systemctl|iptables\S*|nft|kill|sh"
    r"|grep|tail|journalctl|sed|cp|mv|scp|sha256sum|sleep|killall|timeout|pvecm|corosync -t"
    r"|pidof|test -[bes!]|test !"
)
COMMAND_ROW = re.compile(rf" +(?:\$ |(?=(?:sudo )?(?:{_PROGRAMS}) ))(.+)")
"""A row that a user takes for a command."""
UNDO_ROW = re.compile(r"^ +(?:sudo )?hadoctor (undo .*)", re.MULTILINE)
"""The row with the command that undoes a run. The group has the arguments."""
_BACKSLASH = " \\"
_LABEL = re.compile(r"^   (note|effect|risk): (.*(?:\n {4,}\S.*)*)", re.MULTILINE)
_HEADING = re.compile(r"(\d+)\. |Change (\d+) has ")
_BY_NUMBER = re.compile(r"Make (?:changes? ((?:\d+(?:, | and )?)+)|these (\d+) changes)")
_FINDING_CODE = re.compile(r"\b[A-Z]{2,5}\d{3}\b")
_TO_TYPE = re.compile(r"\(([^()]+)\):\Z")
_CONTROL = re.compile(r"(\r|\n|\x1b\[[\d;?]*[a-zA-Z]|\x1b\]8;.*?\x1b\\)")


class Prompt(str):
    """This is the text of a question. `risks` has the lines "risk: …" of the changes above it."""

    risks: Sequence[str] = ()


Policy = Callable[[Prompt], bool]
"""A policy gets a question, and returns whether the user agrees."""


def always_yes(_: str) -> bool:
    return True


def no_to(pattern: str) -> Policy:
    """Returns the policy that agrees to every question in which a regular expression finds nothing. An
    alternative that begins with "risk: " is looked for in the risks above the question."""
    search, match = re.compile(pattern).search, re.compile(pattern).match
    return lambda question: not (search(question) or any(map(match, question.risks)))


class Question(NamedTuple):
    text: str
    agreed: bool
    line: int
    """This is its index in `Session.lines`."""
    height: int = 1
    """It takes this many rows of the terminal, with its answer."""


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
        agreed = (question for question in self.questions if question.agreed)
        return "".join(f"{line}\n" for question in agreed for line in self.leading_to(question))

    def leading_to(self, question: Question) -> list[str]:
        """Returns the lines after the question before, up to and with this one."""
        earlier = (asked.line for asked in self.questions if asked.line < question.line)
        return self.lines[max(earlier, default=-1) + 1 : question.line + 1]

    def changes_above(self, question: Question) -> list[int]:
        """Returns the numbers of the changes that were shown for a question."""
        headings = filter(None, map(_HEADING.match, self.leading_to(question)))
        return [int(heading[1] or heading[2]) for heading in headings]

    @property
    def about_changes(self) -> list[Question]:
        """These questions permit changes. The others are about ssh, or confirm a change once more."""
        return [
            asked
            for asked in self.questions
            if asked.text and not _ABOUT_NO_CHANGE.search(asked.text)
        ]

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
        return _height(self.rows)

    def __str__(self) -> str:
        summary = f"exit code {self.code}, {self.height} rows, {len(self.questions)} questions"
        return f"{self.screen}[{summary}]"


def on_a_terminal(
    node: Node,
    *arguments: str,
    policy: Policy = always_yes,
    timeout: float = LIMIT,
    passwords: Sequence[str] = (),
    pasted: str = "",
) -> Session:
    """Runs the checkout's hadoctor. To agree, the user types y, or the name that the question asks for.

    If the arguments begin with `sudo hadoctor`, the user is ADMIN, who accepts host keys, and types
    `passwords` and from then on the right one. Root knows no password, and declines to log in.
    ADMIN also runs a row that is `pasted` in place of the arguments, as it stands.

    It fails if the dialogue has `flaws`."""
    is_admin = bool(pasted) or arguments[:1] == ("sudo",)
    start = (
        as_admin(pasted or shlex.join(arguments))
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
                questions.append(last_question(rows_of(sent), policy, questions))
                terminal.sendline(_answer(questions[-1]))
    rows = "\n".join(row.rstrip() for row in rows_of(sent)).rstrip().splitlines()
    return _checked(Session(code, rows, questions))


def _checked(session: Session) -> Session:
    assert not flaws(session), f"{'; '.join(flaws(session))}\n{session}"
    return session


def check_dialogue(sent: str) -> None:
    """Fails if a dialogue that another driver has answered has `flaws`."""
    _checked(asked_in(rows_of(sent)))


def asked_in(rows: list[str]) -> Session:
    prompts = (number for number, row in enumerate(rows) if _ANSWERED.search(row))
    questions = [last_question([*rows[:at], rows[at][:-1]], always_yes) for at in prompts]
    return Session(0, rows, questions)


def last_question(
    rows: Sequence[str], policy: Policy, earlier: Sequence[Question] = ()
) -> Question:
    """Reads the question with which these rows end."""
    *above, text = unwrapped(rows)
    first = len(rows) - 1
    while len(unwrapped(rows[:first])) > len(above):
        first -= 1
    height = _height([*rows[first:-1], f"{rows[-1]}y"])
    prompt, changes = Prompt(text), "\n".join(above[earlier[-1].line if earlier else 0 :])
    prompt.risks = [f"risk: {risk}" for risk in labelled("risk", changes)]
    return Question(text.strip(), policy(prompt), len(above), height)


def flaws(session: Session) -> list[str]:
    """Every question must be short, quote no finding, and stand below the changes that it is about. Those
    must come in the order of their numbers; one that has become another may be asked about again."""
    found = []
    for asked in session.questions:
        if asked.height > QUESTION_ROWS:
            found.append(f"a question has {asked.height} rows: {asked.text}")
        if code := _FINDING_CODE.search(asked.text):
            found.append(f"a question quotes {code[0]}: {asked.text}")
    numbers = []
    for asked in session.about_changes:
        shown = session.changes_above(asked)
        numbers += shown
        if not _is_about(asked.text, shown):
            found.append(f"a question stands below the changes {shown}: {asked.text}")
    order = list(dict.fromkeys(numbers))
    if order != list(range(1, len(order) + 1)):
        found.append(f"the changes were asked about in the order {order}")
    return found


def _is_about(question: str, numbers: list[int]) -> bool:
    named = _BY_NUMBER.search(question)
    if not named:
        return len(numbers) <= 1
    if named[2]:
        return int(named[2]) == len(numbers)
    return [int(number) for number in re.findall(r"\d+", named[1])] == numbers


def labelled(label: str, text: str) -> list[str]:
    """Returns each "note", "effect" or "risk" of the changes in some output, as one line."""
    return [" ".join(rest.split()) for found, rest in _LABEL.findall(text) if found == label]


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
    if COMMAND_ROW.match(row) and (above.endswith(":") or COMMAND_ROW.match(above)):
        return False
    if _indent(row) < max(1, _indent(above)) or _ANSWERED.search(above) or _LABEL.match(row):
        return False
    # A question leaves the last column for the answer.
    return len(f"{above} {row.split()[0]}") >= COLUMNS


def _height(rows: Sequence[str]) -> int:
    return sum(max(1, -(-len(row) // COLUMNS)) for row in rows)


def _indent(row: str) -> int:
    return len(row) - len(row.lstrip())
