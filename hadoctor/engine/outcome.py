"""The result of a run."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from hadoctor.engine.suppress import Unused
from hadoctor.facts.subject import Input, Subject
from hadoctor.finding import Applicability, Reported, Severity
from hadoctor.source import Span
from hadoctor.target import Target, Targets

if TYPE_CHECKING:
    from hadoctor.facts import Missing
    from hadoctor.facts.node.cluster import Failure
    from hadoctor.facts.node.unseen import Unseen
    from hadoctor.inputs.folders import Unread
    from hadoctor.lead import Comparison, Lead
    from hadoctor.verdict.types import Verdict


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
        every = (one.reported for one in self.changes)
        return tuple(one for one in every if one.severity is Severity.ERROR or one.finding.blocks)

    @property
    def preparations(self) -> tuple[Reported, ...]:
        """The findings whose edits can be made today, and need no decision."""
        early = (one.reported for one in self.changes if one.before)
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
        known = {(located(one), one.severity) for one in self.findings}
        every = (one.reported for one in self.upgrade.changes)
        new = (one for one in every if (located(one), one.severity) not in known)
        return self._replace(findings=(*self.findings, *new))

    @property
    def uncounted_findings(self) -> tuple[Reported, ...]:
        return self.uncounted.findings if self.uncounted else ()

    @property
    def mixed(self) -> bool:
        """Whether inputs were checked against different releases of a program. Callers of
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
        return sum(r.severity is severity for r in self.findings)
