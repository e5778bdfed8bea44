"""The results of a rule: findings with their location, what they block, and possible fixes."""

from __future__ import annotations

from collections.abc import Iterable
from enum import Enum, IntEnum
from typing import NamedTuple

from hadoctor.command import Choice, Command, commands_in, from_steps, in_order, one_of
from hadoctor.condition import Condition
from hadoctor.defect import Intent
from hadoctor.source import Span
from hadoctor.thing import Thing


class Severity(IntEnum):
    """How serious a finding is.

    ERROR: the cluster or a part of it does not work, or data is at risk.
    WARNING: the cluster works, but will not survive a failure that it is meant to handle.
    INFO: a matter of hygiene, age or policy."""

    INFO = 1
    WARNING = 2
    ERROR = 3

    @property
    def word(self) -> str:
        return self.name.lower()


class FindingKind(Enum):
    """Whether a finding has to be corrected. Its severity says how much is at stake.

    MISTAKE: the configuration cannot work as written. This fails a check in any file.
    ADVICE: it works as written, and may be meant."""

    MISTAKE = "mistake"
    ADVICE = "advice"

    @staticmethod
    def usual_for(severity: Severity) -> FindingKind:
        return FindingKind.MISTAKE if severity is Severity.ERROR else FindingKind.ADVICE

    def after_change(self, old: Severity, new: Severity) -> FindingKind:
        """Returns the kind of a finding whose severity changes from `old` to `new`."""
        if new < old:
            return FindingKind.ADVICE
        return FindingKind.MISTAKE if new > old and new is Severity.ERROR else self


class Blocks(Enum):
    """The stage at which the real program fails. Each use is tested against that program.

    LOAD: the program rejects the input (`corosync -t` fails).
    START: the program accepts the input, but the daemon does not start with it."""

    LOAD = "load"
    START = "start"


class Reach(IntEnum):
    """How much of a file a finding depends on.

    WORD: a single word, regardless of the options next to it.
    STATEMENT: a single statement, regardless of the rest of the file.
    REPORTED_STATEMENTS: the statements that the finding points at, even if others are missing.
    FILE: any part of the file."""

    WORD = 0
    STATEMENT = 1
    REPORTED_STATEMENTS = 2
    FILE = 3


class Applicability(Enum):
    """Whether a fix can be applied automatically.

    SAFE: the effective configuration stays the same, or nothing could start without the fix.
    UNSAFE: the fix changes what the cluster does.
    GUIDED: the fix is only shown, because a person has to fill in a value."""

    SAFE = "safe"
    UNSAFE = "unsafe"
    GUIDED = "guided"


class Edit(NamedTuple):
    """Replaces the bytes of `span` by `text` (an empty span inserts, an empty text deletes).

    `text` has one character per byte, like `Source.text`, so that moved bytes stay the same.
    """

    span: Span
    text: str


class Fix(NamedTuple):
    """A proposed correction: a title for the user, and the edits that carry it out."""

    title: str
    """Plain text, or `Instructions` if it has commands or alternatives."""
    edits: tuple[Edit, ...]
    applicability: Applicability = Applicability.SAFE
    with_all_nodes: str = ""
    """The title for a diagnosis of all nodes, if `title` advises to examine the other nodes."""
    evidence: str = ""
    """What speaks for the edits of a guided fix, if they leave no value to fill in."""
    cleanup: str = ""
    """The last command of `title`, if that is the cleanup of a resource."""
    is_repair: bool = False
    """Whether `title` leaves the change to `diagnose --fix`, with nothing for a person to correct first."""

    @property
    def alternatives(self) -> tuple[str, ...]:
        """Returns the alternatives that `title` offers. Most titles have only one."""
        steps = in_order(self.title).steps
        return steps[0].ways if len(steps) == 1 and isinstance(steps[0], Choice) else (self.title,)

    @property
    def before_cleanup(self) -> str:
        """Returns what a person must do first, if `title` ends with the cleanup of a resource."""
        steps = in_order(self.title).steps
        has_cleanup = self.cleanup and commands_in(from_steps(steps[-1:])) == [self.cleanup]
        return from_steps(steps[:-1]) if has_cleanup else ""


def proposed(title: str, edits: Iterable[Edit], evidence: str) -> Fix:
    """Returns a fix that is probably right. `diagnose --fix` shows the evidence and asks; no option applies
    it."""
    return Fix(title, tuple(edits), Applicability.GUIDED, evidence=evidence)


def cure_and_cleanup(cure: str, cleanup: Command) -> Fix:
    """Returns the fix of a failed resource. `diagnose --fix` offers the command `cleanup` by itself."""
    return guided(cure, "then", cleanup)._replace(cleanup=cleanup)


def by_repair(title: str, *more: str) -> Fix:
    """Returns a fix that leaves the whole change to `diagnose --fix`, so that command never ends with it."""
    return guided(title, *more)._replace(is_repair=True)


def guided_choice(*alternatives: str) -> Fix:
    """Returns a fix without edits that offers the user several ways."""
    return guided(one_of(*alternatives))


def guided(title: str, *more: str, with_all_nodes: str = "") -> Fix:
    """Returns a fix without edits, which tells the user what to do. Its parts are those of `in_order`."""
    return Fix(in_order(title, *more), (), Applicability.GUIDED, with_all_nodes)


class Note(NamedTuple):
    """A further location that belongs to a finding, with an explanation."""

    at: Span
    text: str


class Occurrence(Note):
    """A note on a further place that has the same defect.

    A finding with more of these than a baseline has recorded is new; other notes do not count. A place that
    adds a thing to `Finding.about` needs no such note, as the baseline also records those things."""


class Anchor(Note):
    """A note that only gives a finding a place at which a comment can suppress it. No code frame shows it."""


class Finding(NamedTuple):
    """One defect. `message` names the defect and the conflicting facts, in lower case.

    `why` is one line about the consequences. `severity` overrides that of the rule. The engine adds
    the code and name of the rule.
    """

    message: str
    at: Span
    """The main location of the defect."""
    notes: tuple[Note, ...] = ()
    why: str = ""
    blocks: Blocks | None = None
    """The stage at which the real program fails because of the defect; None if it does not."""
    severity: Severity | None = None
    fix: Fix | None = None
    about: tuple[Thing, ...] = ()
    """The affected nodes, resources, ports and files. Root causes and repairs are found by these."""
    data: object = None
    """Further data for repairs, as a typed value; never shown."""
    layer: str = ""
    """The part of the stack that this finding is about, such as "network", if it differs from
    `Rule.layer`."""
    causes: Condition = Condition.NONE
    """What this finding causes, in addition to what all findings of its rule do."""
    mirror: Finding | None = None
    """For a difference between two files: the same finding, seen from the other file."""
    shows: Condition = Condition.NONE
    """The state that a log message reports. If the same state is in `causes`, the message also gives the
    reason."""
    guess: str = ""
    """The probable cause, as text. It is added to the message if no other finding explains the symptom."""
    common: str = ""
    """The part of the message that is the same on all nodes, if the message also has a node-specific part
    such as a duration or a log line."""
    reach: Reach = Reach.FILE
    """Set if this finding depends on less than the others of its rule. The engine narrows it to
    `Rule.reach`."""
    intents: tuple[Intent, ...] = ()
    """The states that a person may have set on purpose. A diagnosis adds who set them, and when."""
    by_exclusion: bool = False
    """Whether its cause is only what remains after others were ruled out. Such a finding never ranks above
    a measured defect of the same nodes."""
    kind: FindingKind | None = None
    """Overrides the kind that the rule reports. The engine fills it in: see `Rule.kind_of`."""
    is_in_optional_input: bool = False
    """Whether it is in a file that is checked apart from the plain configurations. The engine fills it in."""
    value_at: Span | None = None
    """If `at` is the tag of a known variable: the place in its value. The engine fills it in."""
    noted_values: tuple[tuple[Note, Span], ...] = ()
    """The same for the notes."""

    def quoting(self, program: str, log_text: str) -> Finding:
        """Returns this finding with a program's log text appended to its message. It still counts as the
        same finding as on nodes without that log text."""
        message = f"{self.message}; {program} logged {log_text}"
        return self._replace(message=message, common=self.message) if log_text else self


class Unchecked(NamedTuple):
    """A check that a rule could not perform because information is missing. The rule reports this instead
    of making an assumption."""

    why: str
    """Why the check could not be performed."""
    at: Span
    fails_run: bool = False
    """Whether the file must not pass without this check. It is then reported like one that cannot be read."""


class Reported(NamedTuple):
    """A finding with the code and name of its rule."""

    code: str
    name: str
    severity: Severity
    """The effective severity: that of the finding or else of its rule, after adjustments such as the user's
    settings."""
    finding: Finding
    follows_from: str = ""
    """The code of the finding that explains this one. It is empty for a root cause, and if the findings were
    not traced to their causes."""
    group: str = ""
    """The code of the group that the rule belongs to (`Rule.group`)."""
    on: tuple[str, ...] = ()
    """In the diagnosis of a whole cluster: the nodes where the defect is."""
    affects: tuple[str, ...] = ()
    """For a cause in such a diagnosis: the other nodes that its consequences reach."""
    copies: tuple[Span, ...] = ()
    """The locations of the same finding on other saved nodes, if their findings were merged into this
    one."""
    upgrade: bool = False
    """Whether the file is for corosync 2, and the finding would only apply after an upgrade to corosync
    3."""
    guessed: bool = False
    """Whether the finding is an error only if an assumption about its file holds. The message names the
    assumption."""

    def __str__(self) -> str:
        return f"{self.code} {self.finding.message}"

    @property
    def kind(self) -> FindingKind:
        """Returns whether this is a mistake or advice. An info finding is not shown, so it is advice."""
        if self.severity is Severity.INFO:
            return FindingKind.ADVICE
        return self.finding.kind or FindingKind.usual_for(self.severity)

    def with_severity(self, severity: Severity) -> Reported:
        """Returns the finding with another severity. If that is lower, it becomes advice; if it rises to an
        error, it becomes a mistake."""
        kind = self.kind.after_change(self.severity, severity)
        return self._replace(severity=severity, finding=self.finding._replace(kind=kind))

    @property
    def identity(self) -> tuple[object, ...]:
        """Returns a key that is equal for the same finding in two versions of a text, even if its line has
        moved."""
        at = self.finding.at
        text = at.text.partition("\n")[0]
        return self.code, self.finding.about, text, at.source.line_bytes(at.line)

    def within(self, codes: tuple[str, ...]) -> bool:
        """Returns whether its code or that of its group starts with one of `codes`."""
        return self.code.startswith(codes) or self.group.startswith(codes)
