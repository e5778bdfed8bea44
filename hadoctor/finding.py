"""The results of a rule: findings with their place, what they block, and possible fixes."""

from __future__ import annotations

from enum import Enum, IntEnum
from typing import NamedTuple

from hadoctor.condition import Condition
from hadoctor.defect import Intent
from hadoctor.source import Span
from hadoctor.thing import Thing


class Severity(IntEnum):
    """ERROR: the cluster or a part of it does not work, or data is at risk. WARNING: it works until
    the kind of failure that the cluster is there for. INFO: hygiene, age, policy."""

    INFO = 1
    WARNING = 2
    ERROR = 3

    @property
    def word(self) -> str:
        return self.name.lower()


class Blocks(Enum):
    """What the real program rejects. Tested against it, never guessed.

    LOAD: it rejects the input (`corosync -t` fails). START: it accepts the input, but the daemon
    does not start with it.
    """

    LOAD = "load"
    START = "start"


class Reach(IntEnum):
    """How much of a file a finding depends on. WORD: one word, whatever options are next to it.
    STATEMENT: one statement, whatever else the file has or refers to. PLACES: the statements that it
    points at, whatever is left out. FILE: anything."""

    WORD = 0
    STATEMENT = 1
    PLACES = 2
    FILE = 3


class Applicability(Enum):
    """SAFE: the effective configuration stays the same, or nothing could start without the fix.
    UNSAFE: changes what the cluster does. GUIDED: only shown, as a human has to fill in a value."""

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
    title: str
    edits: tuple[Edit, ...]
    applicability: Applicability = Applicability.SAFE


def guided(title: str) -> Fix:
    """A fix without edits: the title tells a human what to do."""
    return Fix(title, (), Applicability.GUIDED)


class Note(NamedTuple):
    """Another place that belongs to the finding, with an explanation."""

    at: Span
    text: str


class Finding(NamedTuple):
    """One defect. `message` names the defect and the conflicting facts, in lower case.

    `why` is one line about the consequences. `severity` overrides that of the rule. The engine adds
    the code and name of the rule.
    """

    message: str
    at: Span
    notes: tuple[Note, ...] = ()
    why: str = ""
    blocks: Blocks | None = None
    severity: Severity | None = None
    fix: Fix | None = None
    about: tuple[Thing, ...] = ()
    """The affected nodes, resources, ports and files. Root causes and repairs are found by these."""
    data: object = None
    """Further data for repairs, as a typed value; never shown."""
    layer: str = ""
    """Overrides that of the rule."""
    causes: Condition = Condition.NONE
    """What this finding causes, in addition to what all findings of its rule do."""
    mirror: Finding | None = None
    """For a difference between two files: the same finding, seen from the other file."""
    shows: Condition = Condition.NONE
    """The state that a log message reports. If it also `causes` that, the message gives the reason."""
    guess: str = ""
    """The likeliest cause of a symptom. It joins the message if no other finding explains that."""
    common: str = ""
    """What all nodes say alike, if the message has more: a duration, or what a program logged."""
    reach: Reach = Reach.FILE
    """That of its rule. The engine sets it."""
    intents: tuple[Intent, ...] = ()
    """What a person may have set on purpose. A diagnosis adds who did, and when."""

    def quoting(self, who: str, said: str) -> Finding:
        """With that in its message. It remains the same finding as on the nodes without the log."""
        message = f"{self.message}; {who} logged {said}"
        return self._replace(message=message, common=self.message) if said else self


class Unchecked(NamedTuple):
    """Something that the rule needs to know but cannot find out here. It is reported instead of
    guessed."""

    why: str
    at: Span


class Reported(NamedTuple):
    """A finding with the code and name of its rule."""

    code: str
    name: str
    severity: Severity
    finding: Finding
    follows_from: str = ""
    """The code of the finding that explains it; empty for a cause, and if causes were not
    requested."""
    group: str = ""
    """The code that its rule had before it was split (`Rule.group`)."""
    on: tuple[str, ...] = ()
    """In the diagnosis of a whole cluster: the nodes where the defect is."""
    affects: tuple[str, ...] = ()
    """For a cause in such a diagnosis: the other nodes that its consequences reach."""
    copies: tuple[Span, ...] = ()
    """Its places on other saved nodes, if their findings were merged into this one."""
    upgrade: bool = False
    """Whether the file is for corosync 2, and this would only apply with corosync 3."""
    guessed: bool = False
    """Whether it is an error only if a guess about its file is right. The message names the guess."""

    def __str__(self) -> str:
        """One line for people."""
        return f"{self.code} {self.finding.message}"

    @property
    def identity(self) -> tuple[object, ...]:
        """Equal for the same finding in two versions of a text, even if the surrounding lines have
        moved."""
        at = self.finding.at
        text = at.text.partition("\n")[0]
        return self.code, self.finding.about, text, at.source.line_bytes(at.line)

    def within(self, codes: tuple[str, ...]) -> bool:
        """Returns whether its code or that of its group starts with one of `codes`."""
        return self.code.startswith(codes) or self.group.startswith(codes)


# Evidence that no rule has judged: what changed before a problem began, and what differs.


class Kind(Enum):
    CHANGE = "change"
    DIFFERENCE = "difference"
    ORIGIN = "origin"
    """Who set something that may be intended, and when."""


class Lead(NamedTuple):
    """Unlike a finding, it does not change the exit code."""

    kind: Kind
    text: str
    """One short line, e.g. '/etc/hosts was edited 40 s before'."""
    node: str = ""
    """Empty if only one node was asked."""
    details: tuple[str, ...] = ()
    """Further lines, such as those of a diff."""
    time: float | None = None
    """Of a change, in seconds since the epoch."""


class Changed(NamedTuple):
    text: str
    state: bool = False
    """Whether it is how the cluster is doing, rather than how it is set up."""


class Comparison(NamedTuple):
    """A node against its own saved facts."""

    node: str
    path: str = ""
    """Of its saved facts; empty if there are none."""
    taken: float = 0.0
    differences: tuple[Changed, ...] = ()
    """The likeliest cause of the current problems first."""
    not_compared: tuple[str, ...] = ()
    """The parts that only one side knows."""
