"""One input of a run, and its facts."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts import Facts
from hadoctor.finding import Edit, Finding, Reach, Reported, Unchecked
from hadoctor.source import Source, Span
from hadoctor.syntax.derived import Remark
from hadoctor.target import Targets

if TYPE_CHECKING:
    from hadoctor.syntax.derived import Derived

# Scopes: what a rule checks. Each folder of rules has one of them.
COROSYNC = "corosync"
"""A corosync.conf, or a file in uidgid.d."""
PACEMAKER = "pacemaker"
"""crm text or CIB XML, with the corosync.conf of the same cluster if there is one."""
PAIR = "pair"
"""A Pacemaker configuration and the corosync.conf of the same cluster; both are required."""
NODE = "node"
"""A node, with everything known about it."""
PEERS = "peers"
"""Several nodes of one cluster, from their saved facts."""
FLEET = "fleet"
"""All corosync.conf files of a run."""
SAP = "sap"
"""A Pacemaker configuration with SAP agents."""
CLOUD = "cloud"
"""A corosync.conf, a Pacemaker configuration or both, on a known cloud platform."""
SCOPES = (COROSYNC, PACEMAKER, SAP, CLOUD, PAIR, NODE, PEERS, FLEET)


class Input(NamedTuple):
    """An input as it was given. `error` says why it could not be read."""

    path: str
    kind: str
    error: str = ""


class Guess(NamedTuple):
    """Something that a search has assumed about a file, such as that it is complete."""

    words: str
    """The condition to add to a message; if the guess is refuted, the reason."""
    affects: Callable[[str, Finding], bool]
    """Which findings rest on it, by code and finding."""
    refuted: bool = False
    shown_by: Callable[[Sequence[Reported]], bool] | None = None
    """If it applies only sometimes: whether it does, given all findings of a configuration."""
    of_release: bool = False
    """Whether it is only about findings that depend on a release which the user has not chosen."""


def holds_in_excerpt(_code: str, finding: Finding) -> bool:
    return finding.reach < Reach.FILE


def never(_edit: Edit) -> bool:
    return False


class Subject(NamedTuple):
    """An input and its facts."""

    input: Input
    facts: Facts
    beside: str | None = None
    """The folder with the other files that belong to it."""
    language: str = COROSYNC
    """The scope of the rules that check it alone: COROSYNC, PACEMAKER or NODE."""
    source: Source | None = None
    """The text of the input itself, which fixes change."""
    read: bytes | None = None
    """The bytes of the file, if the source was restored from them."""
    remarks: tuple[Remark, ...] = ()
    """Its comments for hadoctor."""
    targets: Targets | None = None
    """The releases to check it against, if they may differ from those of the run."""
    saved: str = ""
    """The file with the node's saved facts, if it comes from one."""
    allows: Callable[[Edit], bool] | None = None
    """Which edits cannot damage the file, if it is more than a plain configuration."""
    apart: bool = False
    """Whether the corosync.conf of its cluster may have been left out of the run."""
    parts: tuple[Subject, ...] = ()
    """The other configurations in the same file."""
    keeps: Callable[[str, Finding], bool] | None = None
    """Which findings are true, by code and finding, if it is an excerpt or has alternatives."""
    example: str = ""
    """In a document or a folder of templates: its example, which has nothing to do with other inputs."""
    uncounted: frozenset[str] = frozenset()
    """The notations in this file whose findings are reported, but do not count."""
    excerpt: bool = False
    """Whether it has only some settings of a configuration."""
    guesses: tuple[Guess, ...] = ()
    """Empty for a file that the user has named."""

    @property
    def prefix(self) -> str:
        """The prefix of all places of such a node."""
        return f"{self.saved}:" if self.saved else ""

    @property
    def whole(self) -> bool:
        """Returns whether it is a program's configuration (not an excerpt or a file in uidgid.d)."""
        return self.language != NODE and self.input.kind != "uidgid.d" and not self.excerpt


def with_parts(subjects: Iterable[Subject | Input]) -> Iterator[Subject | Input]:
    """Each configuration on its own."""
    for subject in subjects:
        yield subject
        yield from subject.parts if isinstance(subject, Subject) else ()


def not_counting(subject: Subject | Input, kinds: frozenset[str]) -> Subject | Input:
    return subject._replace(uncounted=kinds) if isinstance(subject, Subject) else subject


def with_guesses(subject: Subject, guesses: tuple[Guess, ...]) -> Subject:
    parts = tuple(part._replace(guesses=guesses) for part in subject.parts)
    return subject._replace(guesses=guesses, parts=parts)


def counted(subjects: Iterable[Subject | Input], aside: list[Subject]) -> Iterator[Subject | Input]:
    """Passes on what counts, and adds the other configurations to `aside`."""
    for subject in subjects:
        if isinstance(subject, Input) or not subject.uncounted:
            yield subject
            continue
        parts = (subject, *subject.parts)
        remarks = tuple(remark for part in parts for remark in part.remarks)
        kept = [part for part in parts if part.input.kind not in subject.uncounted]
        others = [part for part in parts if part.input.kind in subject.uncounted]
        if any(one.language == COROSYNC for one in kept):
            # Without their own corosync.conf, they must not get that of another file.
            others = [one._replace(example=subject.input.path) for one in others]
        aside += _as_one(others, remarks)
        yield from _as_one(kept, remarks)


def _as_one(parts: list[Subject], remarks: tuple[Remark, ...]) -> list[Subject]:
    """Some parts of a file as one subject, if there are any."""
    others = tuple(part._replace(remarks=()) for part in parts[1:])
    return [first._replace(parts=others, remarks=remarks) for first in parts[:1]]


def once_each(subjects: Iterable[Subject | Input], seen: set[str]) -> Iterator[Subject | Input]:
    """Each file once, although it may be given by name and with its folder."""
    for subject in subjects:
        given = subject.input if isinstance(subject, Subject) else subject
        real = os.path.realpath(given.path)
        if real not in seen:
            seen.add(real)
            yield subject


def noted(subjects: Iterator[Subject | Input], seen: list[Subject]) -> Iterator[Subject | Input]:
    """Passes everything on, and keeps the subjects."""
    for subject in subjects:
        if isinstance(subject, Subject):
            seen += subject, *subject.parts
        yield subject


# A text with placeholders as a fact. Its configuration is unknown; the rules check its readings.

Ranges = list[tuple[int, int]]
"""Offsets in the text with the placeholders."""


class Reading(NamedTuple):
    """The text with stand-ins, and with one branch of each condition."""

    subject: Subject
    text: Derived
    included: Ranges
    names: dict[str, str]
    """The placeholder behind each made-up name."""

    def place(self, at: Span) -> Span | None:
        """The same place in the text with the placeholders; None if it is in another file."""
        return self.text.place_in_base(at)


class Template(NamedTuple):
    answer: Finding | Unchecked | None
    """What to say about the placeholders; None if the fact about altered texts says it."""
    readings: tuple[Reading, ...]
    literal: Subject | None
    """For a finished configuration: the text as its program would read it."""
    branches: list[tuple[int, dict[str, bool]]]
    """Where each piece of text begins, and the conditions that it is under."""
    unknown: Ranges
    """The words and values with placeholders, and the names that those may define."""
    near: Ranges
    """The options and statements whose meaning depends on them."""
    incomplete: bool
    """Whether it may have more statements or references than the readings show."""
    rendered: bool
    """Whether only the text that is rendered from it is ever loaded."""
