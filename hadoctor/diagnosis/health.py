"""Decides whether a cluster is healthy. Every format prints this verdict, and decides nothing itself.

A service on a node that was not asked is named, but does not count against the verdict: otherwise no run
without ssh could ever be OK. The claim that the cluster works does need evidence from that node.
"""

from __future__ import annotations

from collections import Counter
from enum import Enum
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.engine import Coverage, Report, UnexaminedNode, Unproven
from hadoctor.finding import Severity
from hadoctor.phrase import listed

if TYPE_CHECKING:
    from hadoctor.diagnosis.services import ServiceOverview

ONLY_SOME_RULES = "only the selected rules ran"
ONLY_AN_EXCERPT = "pasted text shows only part of the cluster"
PARTLY_CHECKED = "part of the input was not checked"
NO_NODE = "no node was checked"


class HealthStatus(Enum):
    HEALTHY = "healthy"
    NOT_HEALTHY = "not-healthy"
    UNKNOWN = "unknown"


class HealthVerdict(NamedTuple):
    """The evidence for and against the health of the examined nodes."""

    errors: int
    warnings: int
    faults: tuple[str, ...]
    """The broken invariants, lost nodes and unfit replicas. They count even if their rules are ignored."""
    has_gaps: bool
    """Whether an input could not be read, a rule did not finish, or a part of a node is unknown."""
    unobserved: tuple[str, ...]
    """Why invariants could not be observed."""
    limits: tuple[str, ...]
    """How the user's choice of input or rules keeps the run from showing that the cluster is healthy."""
    unexamined: tuple[UnexaminedNode, ...]
    """The nodes that the verdict does not cover."""
    unproven: tuple[Unproven, ...] = ()
    """The resources that may not serve their clients, although they run."""

    @property
    def has_findings(self) -> bool:
        return bool(self.errors or self.warnings)

    @property
    def is_about_this_node(self) -> bool:
        """Returns whether the verdict only covers this node, as a service is on one that needs `--all`."""
        return any(item.needs_all for item in self.unproven)

    @property
    def status(self) -> HealthStatus:
        if self.has_findings or self.faults:
            return HealthStatus.NOT_HEALTHY
        if self.has_gaps or self.unobserved or self.limits:
            return HealthStatus.UNKNOWN
        return HealthStatus.HEALTHY


def judge_health(report: Report) -> HealthVerdict:
    """Returns the verdict on the nodes of a report.

    It is not stored in the report, as later steps still add to that. Only the findings in `causes` count:
    those about an upgrade, or about files that were checked in the same run, say nothing about the nodes."""
    coverage = report.coverage or Coverage()
    counts = Counter(reported.severity for cause in report.causes for reported in cause.findings)
    faults: list[str] = []
    unobserved: list[str] = []
    limits = list(coverage.caveats)
    if report.dropped:
        limits.append(PARTLY_CHECKED)
    if report.only_some_rules:
        # The user has asked about these rules, and not about the cluster as a whole.
        limits.append(ONLY_SOME_RULES)
    elif report.health is None:
        limits.append(NO_NODE)
    else:
        if report.account.lost:
            faults.append(f"it has just lost {listed(report.account.lost)}")
        faults += (item.text for item in report.health.broken)
        faults += (f"no replica of '{name}' can take over" for name in coverage.without_replica)
        if coverage.is_excerpt:
            limits.append(ONLY_AN_EXCERPT)
        else:
            unobserved += (item.text for item in report.health.not_seen)
    return HealthVerdict(
        errors=counts[Severity.ERROR],
        warnings=counts[Severity.WARNING],
        faults=tuple(dict.fromkeys(faults)),
        has_gaps=bool(report.unreadable or report.broken or report.cut_off or report.unseen),
        unobserved=tuple(dict.fromkeys(unobserved)),
        limits=tuple(limits),
        unexamined=coverage.unexamined,
        unproven=coverage.unproven,
    )


class Operation(Enum):
    """Whether a cluster does its job now. Advice on its configuration does not count."""

    WORKS = "works"
    RUNNING = "running"
    """Nothing is down, but there is no evidence that all clients are served."""
    IMPAIRED = "impaired"
    """No service is known to be down, but something else is."""
    OUTAGE = "outage"
    UNKNOWN = "unknown"

    @property
    def is_running(self) -> bool:
        return self in (Operation.WORKS, Operation.RUNNING)

    @property
    def works(self) -> bool | None:
        """Returns None if there is no evidence either way."""
        return None if self in (Operation.RUNNING, Operation.UNKNOWN) else self is Operation.WORKS


def judge_operation(report: Report, overview: ServiceOverview) -> Operation:
    if overview.has_outage:
        return Operation.OUTAGE
    verdict = judge_health(report)
    if verdict.faults or any(is_current_problem(cause.findings) for cause in report.causes):
        return Operation.IMPAIRED
    is_undecided = any(service.state.is_undecided for service in overview.services)
    if overview.why_unknown or is_undecided or verdict.unobserved or verdict.limits:
        return Operation.UNKNOWN
    # A rule that has crashed may be the one that would have found an outage.
    if report.broken:
        return Operation.UNKNOWN
    return Operation.RUNNING if verdict.unproven else Operation.WORKS
