"""Runs the rules, and collects their findings in a `Report`.

* `registry` finds and loads the rules; `page` reads their pages.
* `run` goes through the groups of inputs, and `judge` applies the rules to one of them.
* `stopped` adds the scheduler's reasons for stopped resources to the facts of a node.
* `apply` runs one rule, `cache` runs it once for nodes with the same facts, `dedupe` orders the findings,
  and `outcome` is the result.
* `settings`, `profiles`, `suppress` and `baseline` (with `fingerprint`) are the user's ways to change it.
* `templates` judges each reading of a text with placeholders, and `readings` keeps what they agree on.
* `corosync_2` recognises a file for that release, and adds what corosync 3 says about it.
* `upgrade` compares the findings for today's releases with those for a distribution's next one.
* `certainty` weighs the findings that rest on a guess about a file in a folder.
* `uncounted` checks the files whose findings do not affect the exit code.
* `fix` applies the fixes of `check --fix`.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, NamedTuple, TypeVar

from hadoctor.facts.subject import Input, Subject
from hadoctor.finding import Applicability, Reported, Severity
from hadoctor.source import Span, suggest
from hadoctor.syntax.derived import Remark
from hadoctor.target import Target, Targets

if TYPE_CHECKING:
    from datetime import date

    from hadoctor.collect.inputs.folders import Unread
    from hadoctor.facts import Missing
    from hadoctor.facts.node.cluster import Failure
    from hadoctor.facts.node.gaps import Unseen
    from hadoctor.finding import Comparison, Finding, Lead
    from hadoctor.scheduler.verdict import Verdict

__all__ = ["Report"]


# The result of a run.


class Skipped(NamedTuple):
    """A rule that was skipped, or a part of its check, with the reason."""

    code: str
    name: str
    why: str
    input: str
    at: Span | None = None
    cut_off: Severity | None = None
    """If the rule had too many findings to list them all: how severe they are."""
    gap: Missing | None = None
    """Why a fact that the rule reads is incomplete, if that is the reason."""


class Broken(NamedTuple):
    """A rule that raised an exception: a bug in hadoctor, never the fault of the input."""

    code: str
    name: str
    error: str
    input: str


class ClusterFiles(NamedTuple):
    """The inputs that belong to one cluster. `name` is its cluster_name, if it has one."""

    name: str | None
    files: tuple[str, ...]


class Baselined(NamedTuple):
    """What the baseline at `path` did to a report."""

    path: str
    hidden: int
    gone: tuple[tuple[str, str, str], ...]
    """Path, code and message of each recorded finding that no longer occurs."""


class Cause(NamedTuple):
    """A warning or error that no other finding explains."""

    finding: Reported
    follows: tuple[Reported, ...] = ()
    """Its consequences, the most severe first."""
    leads: tuple[Lead, ...] = ()
    """The most telling first."""

    @property
    def findings(self) -> tuple[Reported, ...]:
        return self.finding, *self.follows


class Change(NamedTuple):
    """A warning or error that comes with an upgrade."""

    reported: Reported
    before: bool
    """Whether it can be fixed while today's release runs."""


class Upgrade(NamedTuple):
    """What stands between the inputs and a release of a distribution."""

    distribution: str
    changes: tuple[Change, ...]
    missing: tuple[str, ...]
    """Inputs without which there is no answer."""
    unchecked: tuple[str, ...]
    """The limits of the answer."""
    needs_stop: bool
    """Whether old and new nodes cannot be in one cluster."""
    other_errors: int
    """How many errors have nothing to do with the upgrade."""

    @property
    def blockers(self) -> tuple[Reported, ...]:
        every = (change.reported for change in self.changes)
        return tuple(one for one in every if one.severity is Severity.ERROR or one.finding.blocks)

    @property
    def preparations(self) -> tuple[Reported, ...]:
        """The findings whose edits can be made today, and need no decision."""
        early = (change.reported for change in self.changes if change.before)
        return tuple(
            one
            for one in early
            if (fix := one.finding.fix)
            and fix.edits
            and fix.applicability is not Applicability.GUIDED
        )

    @property
    def ready(self) -> bool | None:
        return False if self.blockers else None if self.missing else True


def located(reported: Reported) -> tuple[str, str, int]:
    """Its code, file and offset: the same for all targets, whatever the message says."""
    return reported.code, reported.finding.at.source.name, reported.finding.at.start


class Report(NamedTuple):
    """The result of a run."""

    version: str
    targets: Targets
    inputs: tuple[Input, ...]
    findings: tuple[Reported, ...]
    skipped: tuple[Skipped, ...]
    broken: tuple[Broken, ...]
    passed: int
    """How many checks passed."""
    suppressed: int
    """How many findings a comment in the input suppressed."""
    unused: tuple[Unused, ...]
    """Unused suppressions."""
    checked: frozenset[str] = frozenset()
    """The codes of the rules that ran, whether they found anything or not."""
    clusters: tuple[ClusterFiles, ...] = ()
    """The clusters, if there are several configurations."""
    verdicts: tuple[Verdict, ...] | None = None
    """The predictions of Pacemaker's scheduler, if it was asked."""
    unread: tuple[Unread, ...] = ()
    """Files in the given folders that look like configurations but were not read."""
    unseen: tuple[Unseen, ...] = ()
    """Important facts about the nodes that are unknown. Without them, nobody can say that a cluster
    is healthy."""
    releases: tuple[tuple[str, Target], ...] = ()
    """Each program and release that an input was checked against. `targets` has one per program."""
    baseline: Baselined | None = None
    failed_actions: tuple[tuple[str, Failure], ...] = ()
    """Those in the status section of a CIB file, with its path. `check` only mentions them."""
    subjects: tuple[Subject, ...] = ()
    """The inputs with their facts, from which the HTML page draws the clusters."""
    causes: tuple[Cause, ...] = ()
    """For nodes: their warnings and errors by cause, the likeliest first. `findings` has the same
    ones in this order, and then all others."""
    uncounted: Report | None = None
    """The report on the files whose findings do not affect the exit code, if there are any."""
    searched: bool = False
    """Whether a folder was searched for inputs."""
    comparisons: tuple[Comparison, ...] = ()
    """With `diagnose --compare`: one for each node."""
    upgrade: Upgrade | None = None
    """If the target is a distribution."""

    def with_changes(self) -> Report:
        """With the upgrade's findings among the others. Those of a node are kept apart until the
        report is written, so that no repair is planned for them."""
        if self.upgrade is None:
            return self
        known = {(located(reported), reported.severity) for reported in self.findings}
        every = (change.reported for change in self.upgrade.changes)
        new = (one for one in every if (located(one), one.severity) not in known)
        return self._replace(findings=(*self.findings, *new))

    @property
    def uncounted_findings(self) -> tuple[Reported, ...]:
        return self.uncounted.findings if self.uncounted else ()

    @property
    def mixed(self) -> bool:
        """Returns whether inputs were checked against different releases of a program. Callers of
        `hadoctor.check()` rely on it."""
        different = {(program, target.release) for program, target in self.releases}
        return len(different) > len(dict(self.releases))

    @property
    def unreadable(self) -> tuple[Input, ...]:
        return tuple(i for i in self.inputs if i.error)

    @property
    def cut_off(self) -> tuple[Skipped, ...]:
        return tuple(one for one in self.skipped if one.cut_off is not None)

    def count(self, severity: Severity) -> int:
        return sum(reported.severity is severity for reported in self.findings)


# Suppressions: a comment on the line above tells hadoctor to ignore a finding.
#
#     # hadoctor: ignore[TOT006] the lab is small
#     # hadoctor: ignore[TOT006,SEC001] until 2027-03-01 the switch comes in spring
#
# It has to be on the line above, because text after a value is part of the value. In crm text it
# applies to the whole next statement, in XML (`<!-- hadoctor: ignore[FEN001] a lab -->`) to the next
# element. Codes are required; `ignore-file[...]` applies to the whole file. Suppressions that are
# unused, expired or malformed are reported.

_COMMENT = (
    r"(?s)hadoctor:\s*(ignore|ignore-file)\[([A-Za-z0-9,\s]*[A-Za-z0-9][A-Za-z0-9,\s]*)\]\s*(.*)"
)
_UNTIL = r"(?is)until\b[\s:]*(\S*)|.*?\buntil[\s:]+(\d\S*)"
"""A date right at the start, or anywhere in the reason, where other words can follow `until`."""
_WORDS = ("ignore", "ignore-file")
_ALIKE = ("disable", "suppress", "skip", "noqa", "allow")
"""The keywords of other linters."""
R = TypeVar("R", bound="Reported")


class Suppression(NamedTuple):
    codes: tuple[str, ...]
    first: int
    """The first line that it applies to; 0 for the whole file."""
    last: int
    at: Span
    until: str
    """The last day on which it applies, as ISO date; empty if it does not expire."""
    fault: str = ""
    """Why it is not applied."""


class Unused(NamedTuple):
    """An unused suppression, and why."""

    at: Span
    why: str
    codes: tuple[str, ...] = ()
    """Its codes, unless it is malformed or expired."""


def find(remarks: Iterable[Remark]) -> list[Suppression]:
    return list(_find(remarks))


def _find(remarks: Iterable[Remark]) -> Iterator[Suppression]:
    for remark in remarks:
        match = re.fullmatch(_COMMENT, remark.text)
        if match is None:
            if _is_meant(remark.text):
                fault = "suppression not applied: expected ignore[CODES] or ignore-file[CODES]"
                yield Suppression((), 0, 0, remark.at, "", fault)
            continue
        codes = tuple(code.strip().upper() for code in match[2].split(",") if code.strip())
        first, last = (0, 0) if match[1] == "ignore-file" else (remark.first, remark.last)
        until = re.match(_UNTIL, match[3])
        day = (until[1] or until[2] or "").rstrip(".,;:)") if until else ""
        fault = f"suppression not applied: expected until YYYY-MM-DD, not {day[:40]!r}"
        valid = until is None or _is_date(day)
        yield Suppression(codes, first, last, remark.at, day, "" if valid else fault)


def _is_meant(text: str) -> bool:
    """Returns whether a comment looks like a malformed suppression."""
    found = re.match(r"(?i)hadoctor:\s*([a-z-]+)", text)
    if found is None:
        return False
    word = found[1].lower()
    return word.startswith(("ignore", *_ALIKE)) or suggest(word, _WORDS) is not None


def _is_date(text: str) -> bool:
    from datetime import date

    try:
        return date.fromisoformat(text).isoformat() == text
    except ValueError:
        return False


def apply(
    reported: Iterable[R], suppressions: list[Suppression], today: date | None
) -> tuple[list[R], int, list[Unused]]:
    """The remaining findings, the number of suppressed ones, and the unused suppressions.

    A finding about several files can be suppressed in each of them.
    """
    if not suppressions:
        return list(reported), 0, []
    kept: list[R] = []
    used: set[Suppression] = set()
    suppressed = 0
    valid = [
        suppression
        for suppression in suppressions
        if not suppression.fault and not _expired(suppression, today)
    ]
    lookup: dict[tuple[str, int, str], list[Suppression]] = {}
    for one in valid:
        for code in one.codes:
            for line in range(one.first, one.last + 1):
                lookup.setdefault((one.at.source.name, line, code), []).append(one)
    commented = {s.at.source.name for s in valid}
    for item in reported:
        by = [
            s
            for at in _places(item.finding)
            if at.source.name in commented
            for line in (0, at.line)
            for code in (item.code, item.group)
            for s in lookup.get((at.source.name, line, code), ())
        ]
        used.update(by)
        suppressed += bool(by)
        if not by:
            kept.append(item)
    unused = [Unused(s.at, "unused suppression", s.codes) for s in valid if s not in used]
    unused += [
        Unused(suppression.at, suppression.fault)
        for suppression in suppressions
        if suppression.fault
    ]
    unused += [
        Unused(suppression.at, f"suppression expired on {suppression.until}")
        for suppression in suppressions
        if _expired(suppression, today)
    ]
    return kept, suppressed, unused


def _places(finding: Finding) -> list[Span]:
    """The places above which a comment can be: the finding's own, and the first one in each other
    file."""
    first = {finding.at.source.name: finding.at}
    for note in finding.notes:
        first.setdefault(note.at.source.name, note.at)
    return list(first.values())


def _expired(suppression: Suppression, today: date | None) -> bool:
    if suppression.fault or not suppression.until:
        return False
    if today is None:
        from datetime import date

        today = date.today()
    return today.isoformat() > suppression.until
