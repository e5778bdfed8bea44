"""Runs the rules, and collects their findings in a `Report`. This file defines the results and the
suppressions.

* `registry` finds and loads the rules, and parses their pages. `site_rules` loads a team's own rules.
* `run` goes through the groups of inputs. `judge` applies the rules to one group, and merges duplicates.
* `config` reads hadoctor.toml. `settings` and `baseline` change which findings are reported, and how.
* `templates` checks texts with placeholders.
* `corosync_2` recognises a file for that release, and adds what corosync 3 says about it.
* `upgrade` compares the findings for the current releases with those for a distribution's next one.
* `fix` applies the fixes of `check --fix`.
* `buffer` checks an editor's unsaved text.
* `examples` reads and runs the examples on the pages of rules."""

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
    from hadoctor.facts.invariants import Health
    from hadoctor.facts.logs.incidents import History, Incident
    from hadoctor.facts.node.cluster import Failure
    from hadoctor.facts.node.gaps import Unseen
    from hadoctor.finding import Comparison, Finding, Hint
    from hadoctor.scheduler.transition import ClusterAction
    from hadoctor.scheduler.verdict import Verdict

__all__ = ["Report"]


# The result of a run.


class Skipped(NamedTuple):
    """A rule that was skipped, or a part of its check, with the reason."""

    code: str
    name: str
    why: str
    input: str
    """The name of the input, or group of inputs, on which the rule was skipped."""
    at: Span | None = None
    """The place that was not checked; None if the reason concerns the whole rule."""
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
    """The effect on a report of the baseline at `path`: the file of findings that the user has accepted."""

    path: str
    hidden: int
    """How many findings the baseline has hidden."""
    gone: tuple[tuple[str, str, str], ...]
    """Path, code and message of each recorded finding that no longer occurs."""


class Cause(NamedTuple):
    """A warning or error that no other finding explains."""

    finding: Reported
    consequences: tuple[Reported, ...] = ()
    """The consequences of the finding, the most severe first."""
    leads: tuple[Hint, ...] = ()
    """Hints at what is behind the finding, the most informative first."""
    incident: Incident | None = None
    """The incident in the logs whose effects the findings show."""
    earlier_stops: tuple[Incident, ...] = ()
    """The orderly stops before `incident` that explain why further nodes of the findings are down."""

    @property
    def orderly_stops(self) -> tuple[Incident, ...]:
        own = (self.incident,) if self.incident and self.incident.is_orderly else ()
        return (*own, *self.earlier_stops)

    @property
    def findings(self) -> tuple[Reported, ...]:
        return self.finding, *self.consequences


class PlannedState(NamedTuple):
    """A node that somebody has taken out of service."""

    node: str
    state: str
    """`maintenance`, `standby` or `stopped`."""
    since: float | None = None
    """When that began, in seconds since the epoch; None if that is unknown."""
    age: float | None = None
    """The seconds from then until the facts were collected."""
    exact: bool = False
    """Whether `since` is the beginning. Otherwise the state may be older."""


class Unmet(NamedTuple):
    """Something that `diagnose --wait` is waiting for."""

    condition: str
    """The name of an invariant, or `reachable`, `idle` or `replicas`."""
    text: str
    seen: bool = True
    """Whether the condition was seen not to hold. Otherwise it could not be checked."""
    node: str = ""
    resource: str = ""
    awaits_monitor: bool = False
    """Whether it holds according to an agent, whose last monitor may have run before the wait began."""


class Wait(NamedTuple):
    """The result of `diagnose --wait`. The cluster is ready if nothing is missing."""

    seconds: float
    missing: tuple[Unmet, ...]
    unchecked: tuple[str, ...] = ()
    """What the result does not cover."""


class Account(NamedTuple):
    """What has happened in a cluster, and what it is doing now. See `diagnosis/account.py`."""

    incident: Incident | None = None
    """The incident behind the first cause that has one, or else the main one of `history`."""
    history: History | None = None
    recent: str = ""
    """A line about an incident that no finding describes."""
    headline: str = ""
    """A line about the running transition, or about a node that was lost a moment ago."""
    lost: tuple[str, ...] = ()
    """The lost nodes that the headline is about."""
    moves: tuple[ClusterAction, ...] = ()
    """The actions on services that are under way or planned."""


class Change(NamedTuple):
    """A warning or error that an upgrade would bring, and that therefore needs a change."""

    reported: Reported
    before: bool
    """Whether it can be fixed before the upgrade."""


class Upgrade(NamedTuple):
    """What must change in the inputs before an upgrade to a release of a distribution."""

    distribution: str
    changes: tuple[Change, ...]
    missing: tuple[str, ...]
    """The missing inputs without which it is unknown whether the upgrade is possible."""
    unchecked: tuple[str, ...]
    """What was not checked."""
    needs_stop: bool
    """Whether old and new nodes cannot be in one cluster."""
    other_errors: int
    """How many errors have nothing to do with the upgrade."""

    @property
    def blockers(self) -> tuple[Reported, ...]:
        """Returns the findings that prevent the upgrade."""
        findings = (change.reported for change in self.changes)
        return tuple(
            reported
            for reported in findings
            if reported.severity is Severity.ERROR or reported.finding.blocks
        )

    @property
    def preparations(self) -> tuple[Reported, ...]:
        """Returns the findings whose edits can be made before the upgrade, and need no decision."""
        early = (change.reported for change in self.changes if change.before)
        return tuple(
            reported
            for reported in early
            if (fix := reported.finding.fix)
            and fix.edits
            and fix.applicability is not Applicability.GUIDED
        )

    @property
    def ready(self) -> bool | None:
        """Returns whether the upgrade is possible; None if inputs are missing."""
        return False if self.blockers else None if self.missing else True


def location_key(reported: Reported) -> tuple[str, str, int]:
    """Returns the code, file and offset of a finding. Unlike its message, they are the same for all
    targets."""
    return reported.code, reported.finding.at.source.name, reported.finding.at.start


class Report(NamedTuple):
    """The result of a run."""

    version: str
    targets: Targets
    inputs: tuple[Input, ...]
    findings: tuple[Reported, ...]
    skipped: tuple[Skipped, ...]
    """The checks that did not run, or ran only in part."""
    broken: tuple[Broken, ...]
    """The rules that raised an exception."""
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
    """Important facts about the nodes that are unknown. Without them, some invariants in `health` cannot be
    checked."""
    releases: tuple[tuple[str, Target], ...] = ()
    """Each program and release that an input was checked against. `targets` has one per program."""
    baseline: Baselined | None = None
    failed_actions: tuple[tuple[str, Failure], ...] = ()
    """The failed actions in the status section of each CIB file, with the file's path. `check` only
    mentions them."""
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
    """The result of the upgrade check, if the target is a distribution."""
    health: Health | None = None
    """The state of the invariants of a healthy cluster, if nodes were examined."""
    account: Account = Account()
    """For the nodes of one cluster: its last incident and its running transition."""
    planned: tuple[PlannedState, ...] = ()
    """With `diagnose`: the nodes that are out of service on purpose."""
    wait: Wait | None = None

    def with_changes(self) -> Report:
        """Returns this report with the upgrade's findings added to the others.

        The upgrade findings of a node are kept apart until the report is written, so that no repair is
        planned for them."""
        if self.upgrade is None:
            return self
        known = {(location_key(reported), reported.severity) for reported in self.findings}
        changed = (change.reported for change in self.upgrade.changes)
        new = (
            reported
            for reported in changed
            if (location_key(reported), reported.severity) not in known
        )
        return self._replace(findings=(*self.findings, *new))

    @property
    def uncounted_findings(self) -> tuple[Reported, ...]:
        return self.uncounted.findings if self.uncounted else ()

    @property
    def mixed(self) -> bool:
        """Returns whether inputs were checked against different releases of a program. This property is part
        of the API of `hadoctor.check()`."""
        different = {(program, target.release) for program, target in self.releases}
        return len(different) > len(dict(self.releases))

    # An earlier release had these two fields. `hadoctor.check()` always left them empty.

    @property
    def bundles(self) -> None:
        return None

    @property
    def caveats(self) -> tuple[str, ...]:
        return ()

    @property
    def unreadable(self) -> tuple[Input, ...]:
        return tuple(item for item in self.inputs if item.error)

    @property
    def cut_off(self) -> tuple[Skipped, ...]:
        return tuple(skipped for skipped in self.skipped if skipped.cut_off is not None)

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

_SUPPRESSION = (
    r"(?s)hadoctor:\s*(ignore|ignore-file)\[([A-Za-z0-9,\s]*[A-Za-z0-9][A-Za-z0-9,\s]*)\]\s*(.*)"
)
_UNTIL = r"(?is)until\b[\s:]*(\S*)|.*?\buntil[\s:]+(\d\S*)"
"""Finds the date in the reason of a suppression. If the reason begins with `until`, the next word is the
date. Later in the reason, `until` may be prose, so it only counts before a digit."""
_KEYWORDS = ("ignore", "ignore-file")
_FOREIGN_KEYWORDS = ("disable", "suppress", "skip", "noqa", "allow")
"""The keywords of other linters."""
_ReportedT = TypeVar("_ReportedT", bound="Reported")


class Suppression(NamedTuple):
    """A comment that tells hadoctor to ignore findings."""

    codes: tuple[str, ...]
    first: int
    """The first line that it applies to; 0 for the whole file."""
    last: int
    """The last line that it applies to; 0 for the whole file."""
    at: Span
    until: str
    """The last day on which it applies, as ISO date; empty if it does not expire."""
    fault: str = ""
    """Why the suppression is not applied; empty if it is well-formed."""


class Unused(NamedTuple):
    """An unused suppression, and why."""

    at: Span
    why: str
    codes: tuple[str, ...] = ()
    """The codes of the suppression, unless it is malformed or expired."""


def find_suppressions(remarks: Iterable[Remark]) -> list[Suppression]:
    return list(_parse_suppressions(remarks))


def _parse_suppressions(remarks: Iterable[Remark]) -> Iterator[Suppression]:
    for remark in remarks:
        match = re.fullmatch(_SUPPRESSION, remark.text)
        if match is None:
            if _resembles_suppression(remark.text):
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


def _resembles_suppression(text: str) -> bool:
    """Returns whether a comment looks like a malformed suppression."""
    match = re.match(r"(?i)hadoctor:\s*([a-z-]+)", text)
    if match is None:
        return False
    word = match[1].lower()
    return word.startswith(("ignore", *_FOREIGN_KEYWORDS)) or suggest(word, _KEYWORDS) is not None


def _is_date(text: str) -> bool:
    from datetime import date

    try:
        return date.fromisoformat(text).isoformat() == text
    except ValueError:
        return False


def apply_suppressions(
    reported: Iterable[_ReportedT], suppressions: list[Suppression], today: date | None
) -> tuple[list[_ReportedT], int, list[Unused]]:
    """Returns the remaining findings, the number of suppressed ones, and the unused suppressions.

    A finding about several files can be suppressed in each of them."""
    if not suppressions:
        return list(reported), 0, []
    kept: list[_ReportedT] = []
    used: set[Suppression] = set()
    suppressed = 0
    valid = [
        suppression
        for suppression in suppressions
        if not suppression.fault and not _is_expired(suppression, today)
    ]
    lookup: dict[tuple[str, int, str], list[Suppression]] = {}
    for suppression in valid:
        for code in suppression.codes:
            for line in range(suppression.first, suppression.last + 1):
                lookup.setdefault((suppression.at.source.name, line, code), []).append(suppression)
    commented = {suppression.at.source.name for suppression in valid}
    for item in reported:
        matching = [
            suppression
            for at in _suppressible_spans(item.finding)
            if at.source.name in commented
            # A suppression for the whole file is stored under line 0.
            for line in (0, at.line)
            # A suppression may name the rule, or the group of related rules that it belongs to.
            for code in (item.code, item.group)
            for suppression in lookup.get((at.source.name, line, code), ())
        ]
        used.update(matching)
        suppressed += bool(matching)
        if not matching:
            kept.append(item)
    unused = [
        Unused(suppression.at, "unused suppression", suppression.codes)
        for suppression in valid
        if suppression not in used
    ]
    unused += [
        Unused(suppression.at, suppression.fault)
        for suppression in suppressions
        if suppression.fault
    ]
    unused += [
        Unused(suppression.at, f"suppression expired on {suppression.until}")
        for suppression in suppressions
        if _is_expired(suppression, today)
    ]
    return kept, suppressed, unused


def _suppressible_spans(finding: Finding) -> list[Span]:
    """Returns the spans at which a finding can be suppressed: its own, and the first one in each other
    file."""
    by_file = {finding.at.source.name: finding.at}
    for note in finding.notes:
        by_file.setdefault(note.at.source.name, note.at)
    return list(by_file.values())


def _is_expired(suppression: Suppression, today: date | None) -> bool:
    if suppression.fault or not suppression.until:
        return False
    if today is None:
        from datetime import date

        today = date.today()
    return today.isoformat() > suppression.until
