"""Lists the nodes of a diagnosis by Pacemaker's names, each with its facts and findings."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple, TypeVar

from hadoctor.defect import DifferingSettings
from hadoctor.diagnosis.member_view import matching_node, pacemaker_name
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.readiness import Readiness
from hadoctor.finding import Reported, Severity

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis


Fact = TypeVar("Fact")


class ExaminedNode(NamedTuple):
    """A node with its facts, and the warnings and errors that were found on it."""

    name: str
    facts: Facts
    findings: tuple[Reported, ...] = ()
    why_unexamined: str = "the input does not show the host"
    """The reason to give if a fact is missing."""

    def fact(self, kind: type[Fact]) -> Fact | None:
        known = self.facts.get(kind)
        return None if isinstance(known, Unknown) else known

    def quote(self, reported: Reported) -> str:
        """Returns a finding with the name of this node, which it has only once."""
        text = message_with_code(reported)
        return text if self.name in text.split() else f"on {self.name}, {text}"


def message_with_code(reported: Reported) -> str:
    return f"{reported.finding.message} ({reported.code})"


def examined_nodes(diagnosis: Diagnosis, state: ClusterState) -> dict[str, ExaminedNode]:
    """Returns all nodes by Pacemaker's names, with what the diagnosis knows about each."""
    snapshots = diagnosis.snapshots
    why = "the input does not show the host"
    if snapshots.live:
        why = "that needs --all" if snapshots.is_local_only else "it was not checked"
    reasons = {node.name: why for node in state.nodes}
    for host in snapshots.unreachable:
        reasons[matching_node(host.name, state) or host.name] = f"it cannot be reached ({host.why})"
    nodes = {name: ExaminedNode(name, Facts({}), (), reason) for name, reason in reasons.items()}
    for member in snapshots.members:
        findings = tuple(
            reported
            for reported in diagnosis.report.findings
            if member.name in (reported.on or [member.name])
            # The answer about a stop also mentions harmless differences.
            if reported.severity > Severity.INFO
            or isinstance(reported.finding.data, DifferingSettings)
        )
        name, readiness = pacemaker_name(member, state), member.facts.get(Readiness)
        has_failed = snapshots.ssh_results and isinstance(readiness, Unknown)
        reason = readiness.why if has_failed and isinstance(readiness, Unknown) else why
        nodes[name] = ExaminedNode(name, member.facts, findings, reason)
    return nodes
