"""Places each finding on the nodes that report it, or that it blames."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from typing import NamedTuple

from hadoctor.collect.roster import Roster
from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import CausalRole, causal_role
from hadoctor.diagnosis.root_causes.measurements import is_path_measurement, merge_measurements
from hadoctor.engine.registry import is_selected, rule_of
from hadoctor.facts.peers import BrokenPaths
from hadoctor.finding import Reported, Severity


class LocatedFinding(NamedTuple):
    """A finding with its place in the graph, and the nodes that it concerns."""

    reported: Reported
    role: CausalRole
    on_nodes: frozenset[str]
    """The node that reports the finding; for a comparison, the nodes that it blames."""
    named_nodes: frozenset[str]
    """The nodes that the finding is about."""
    paths: BrokenPaths | None
    """The failing network paths, if the finding names any."""
    supporting_findings: tuple[int, ...] = ()
    """For a comparison: the positions of the findings that show the defect on the blamed nodes."""

    @property
    def key(self) -> Hashable:
        return finding_key(self.reported)

    @property
    def is_warning_or_error(self) -> bool:
        """Returns whether this is a warning or an error. An info finding is neither a cause nor a
        consequence."""
        return self.reported.severity > Severity.INFO


def finding_key(reported: Reported) -> Hashable:
    """Returns a key that is equal for the same finding on different nodes."""
    finding = reported.finding
    return reported.code, reported.severity, finding.common or finding.message, finding.about


def locate_findings(findings: Iterable[Reported], roster: Roster) -> list[LocatedFinding]:
    """Returns the findings with their nodes and conditions.

    A finding that several nodes share appears once for each of them. Measurements of the same network fault
    are merged."""
    located, measured = [], []
    for reported in findings:
        # Measurements are only merged if there are several nodes.
        if is_path_measurement(reported) and roster.names[1:]:
            measured.append(reported)
            continue
        finding_role, named, paths = (
            causal_role(reported),
            roster.nodes_about(reported),
            roster.failing_paths(reported),
        )
        for at in (reported.finding.at, *reported.copies):
            located.append(
                LocatedFinding(
                    reported, finding_role, frozenset({roster.node_of(at)}), named, paths
                )
            )
    comparisons = [finding.reported for finding in located if finding.role.compares_nodes]
    for reported, blamed, paths in merge_measurements(measured, comparisons, roster):
        located.append(
            LocatedFinding(
                reported, causal_role(reported), blamed, roster.nodes_about(reported), paths
            )
        )
    reporters: dict[Hashable, set[str]] = {}
    for finding in located:
        reporters.setdefault(finding.key, set()).update(finding.on_nodes)
    examined_nodes = frozenset(roster.examined_names)
    findings_of_some_nodes = [
        (number, finding)
        for number, finding in enumerate(located)
        if not finding.role.compares_nodes
        and finding.is_warning_or_error
        and reporters[finding.key] != examined_nodes
    ]
    for number, finding in enumerate(located):
        if finding.role.compares_nodes:
            # A comparison blames the nodes that it names. If it names none, it blames the nodes that report
            # it if they are a minority, and otherwise all.
            minority = 2 * len(reporters[finding.key]) < len(examined_nodes)
            blamed = finding.named_nodes or (finding.on_nodes if minority else examined_nodes)
            located[number] = _narrow_blame(
                finding._replace(on_nodes=blamed), findings_of_some_nodes, roster
            )
    return located


def _narrow_blame(
    comparison: LocatedFinding,
    findings_of_some_nodes: Sequence[tuple[int, LocatedFinding]],
    roster: Roster,
) -> LocatedFinding:
    """Returns a comparison with its blame narrowed to the nodes that have a related finding of their own.

    Such a finding is called a clue, and the comparison's rule declares which findings can be clues. This
    matters with two nodes, where there is no majority. `findings_of_some_nodes` has the findings that only
    some nodes report, with their positions."""
    reported, rule = comparison.reported, rule_of(comparison.reported.code)
    selector = rule.clues if rule else ()
    clues = {
        n: clue
        for n, clue in findings_of_some_nodes
        if is_selected(clue.reported, selector) and clue.on_nodes <= comparison.on_nodes
    }
    # A file that changed under a running daemon is the best clue. The edit may already have fixed what the
    # other nodes still report.
    best = [clue for clue in clues.values() if clue.role.shows & Condition.STALE_SETTINGS]
    blamed = (
        frozenset(name for clue in best or clues.values() for name in clue.on_nodes)
        or comparison.on_nodes
    )
    if not clues and comparison.role.causes == Condition.COROSYNC_DOWN:
        # The difference keeps corosync from starting, and a file can only stop the daemon that reads it. So
        # the node with that file is blamed.
        blamed = frozenset({roster.node_of(reported.finding.at)})
    # If the finding points at the file of a node that is not blamed, use the same difference as seen from
    # the other file.
    mirror = reported.finding.mirror
    if mirror and roster.node_of(reported.finding.at) not in blamed:
        reported = reported._replace(finding=mirror)
    positions = tuple(number for number, clue in clues.items() if clue.on_nodes <= blamed)
    return comparison._replace(reported=reported, on_nodes=blamed, supporting_findings=positions)
