"""The result of a run: `Report` and its parts. Their field names are part of the Python interface."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from hadoctor.engine.diagnosis_results import Account, Cause, Coverage, PlannedState, Wait
from hadoctor.facts.subject import Input, Subject
from hadoctor.finding import Applicability, Reported, Severity
from hadoctor.source import Span
from hadoctor.target import Target, Targets

if TYPE_CHECKING:
    from hadoctor.collect.inputs.classify import Unread
    from hadoctor.dropped import Dropped
    from hadoctor.facts import Missing
    from hadoctor.facts.invariants import Health
    from hadoctor.facts.node.cluster import Failure
    from hadoctor.facts.node.gaps import Unseen
    from hadoctor.hint import Comparison
    from hadoctor.scheduler.verdict import Verdict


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
    is_inapplicable: bool = False
    """Whether the input has nothing that the rule could check."""
    fails_run: bool = False
    """See `Unchecked.fails_run`."""


class Broken(NamedTuple):
    """A rule that raised an exception: a bug in hadoctor, never the fault of the input."""

    code: str
    name: str
    error: str
    input: str


class Unused(NamedTuple):
    """An unused suppression, and why."""

    at: Span
    why: str
    codes: tuple[str, ...] = ()
    """The codes of the suppression, unless it is malformed or expired."""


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


class Change(NamedTuple):
    """A warning or error that an upgrade would bring, and that therefore needs a change."""

    reported: Reported
    can_precede_upgrade: bool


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
        early = (change.reported for change in self.changes if change.can_precede_upgrade)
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


class HostCheck(NamedTuple):
    """What a check of files knows about the firewall, the key and the time of their host."""

    is_examined: bool = False
    skipped: tuple[Skipped, ...] = ()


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
    """The report on the advice that does not affect the exit code, if there is any."""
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
    coverage: Coverage | None = None
    """What the diagnosis does not cover; None if no node was diagnosed."""
    only_some_rules: bool = False
    """Whether --select has limited the rules."""
    related_incident: str = ""
    """A line about a past incident that names the node or resource of a current problem."""
    dropped: tuple[Dropped, ...] = ()
    """The parts of the inputs that were left out. They do not affect the exit code."""
    untouched_paths: frozenset[str] = frozenset()
    """In a hook: the files that the commit does not change. Empty if nothing is staged."""
    input_releases: tuple[tuple[str, Target, str], ...] = ()
    """The items of `releases`, each with the path of an input that has it."""
    host: HostCheck = HostCheck()
    notable_gaps: tuple[Dropped, ...] = ()
    """The gaps that the report for people shows with `dropped`. Other formats have them in `skipped`."""
    is_nothing_staged: bool = False
    """In a hook: whether it runs without a commit, as with `pre-commit run --all-files`."""
    has_inherited_findings: bool = False
    """In a hook without a baseline: whether a finding may be older than the commit."""
    unfixed_kinds: tuple[tuple[str, str], ...] = ()
    """The found files that `--fix` leaves alone, each with the value of `--count` that would include it."""
    unknown_value_count: int = 0
    """How many different variables and placeholders in the inputs have an unknown value."""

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
    def unreadable(self) -> tuple[Input, ...]:
        return tuple(item for item in self.inputs if item.error)

    @property
    def cut_off(self) -> tuple[Skipped, ...]:
        return tuple(skipped for skipped in self.skipped if skipped.cut_off is not None)

    def count(self, severity: Severity) -> int:
        return sum(reported.severity is severity for reported in self.findings)


def empty_report(version: str, targets: Targets) -> Report:
    return Report(
        version=version,
        targets=targets,
        inputs=(),
        findings=(),
        skipped=(),
        broken=(),
        passed=0,
        suppressed=0,
        unused=(),
    )
