"""Arranges the findings of all nodes as root causes with their consequences.

Each cause names the nodes that have the defect, and the nodes that it affects."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence

from hadoctor.collect.roster import Roster
from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import (
    DEFECT_ON_NAMED_NODES,
    PEER_SYMPTOMS,
)
from hadoctor.diagnosis.root_causes.contributing_defects import defects_first
from hadoctor.diagnosis.root_causes.located import LocatedFinding, locate_findings
from hadoctor.diagnosis.root_causes.tree import CauseTree
from hadoctor.diagnosis.urgency import (
    cause_sort_key,
)
from hadoctor.engine import Cause
from hadoctor.engine.duplicates import best_informed
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.facts.node.packet_paths import PacketPath
from hadoctor.facts.node.votequorum import DecisiveVote
from hadoctor.finding import Reported


def group_by_cause(
    findings: Iterable[Reported], roster: Roster
) -> tuple[list[Cause], list[Reported]]:
    """Returns the root causes, the likeliest first, and the findings of severity info.

    A finding that several nodes report appears once."""
    located = locate_findings(findings, roster)
    tree = CauseTree(located)
    consequences_by_root: dict[Hashable, list[LocatedFinding]] = {}
    for parent in sorted(
        # The consequences are listed with the most severe first, and comparisons before the findings of
        # single nodes.
        tree.parents,
        key=lambda n: (-located[n].reported.severity, not located[n].role.compares_nodes),
    ):
        consequences_by_root.setdefault(located[tree.root(parent)].key, []).append(located[parent])
    scored = []
    explained = {located[n].key: nodes for n, nodes in tree.explained_nodes.items()}
    for merged in _merge_across_nodes(
        finding
        for n, finding in enumerate(located)
        if finding.is_warning_or_error and n not in tree.parents
    ):
        consequences = consequences_by_root.pop(merged.key, [])
        root = _without_nodes(merged, explained.get(merged.key, frozenset()))
        cause = _build_cause(root, consequences, roster)
        scored.append(
            (cause_sort_key(cause, _indirectness(root, consequences, cause, roster)), root, cause)
        )
    infos = _merge_across_nodes(finding for finding in located if not finding.is_warning_or_error)
    ranked = [(root, cause) for _, root, cause in sorted(scored, key=lambda entry: entry[0])]
    return (
        defects_first(ranked, roster.examined_names),
        [info.reported._replace(on=roster.ordered(_defect_nodes(info))) for info in infos],
    )


def _without_nodes(failure: LocatedFinding, explained: frozenset[str]) -> LocatedFinding:
    """Returns a failure as the cause only for those of its nodes on which no other finding explains it."""
    finding = failure.reported.finding
    if not (explained and isinstance(finding.data, FailedOn)):
        return failure
    data = finding.data._replace(explained_nodes=tuple(sorted(explained)))
    for version in finding.data.versions:
        if isinstance(version.data, FailedOn) and version.data.seen_on not in explained:
            finding = version
            break
    return failure._replace(
        reported=failure.reported._replace(finding=finding._replace(data=data)),
        named_nodes=failure.named_nodes - explained,
    )


def _defect_nodes(finding: LocatedFinding) -> frozenset[str]:
    """Returns the nodes that have the defect, which need not be the nodes that report it."""
    data = finding.reported.finding.data
    # A failed resource names the nodes where it failed. A traced packet path says whether the other node is
    # at fault.
    on_peer = isinstance(data, FailedOn) or (isinstance(data, PacketPath) and data.peer_at_fault)
    elsewhere = (
        finding.named_nodes
        and (on_peer or finding.role.shows & DEFECT_ON_NAMED_NODES)
        and not finding.role.compares_nodes
    )
    return finding.named_nodes if elsewhere else finding.on_nodes


def _indirectness(
    root: LocatedFinding, consequences: Sequence[LocatedFinding], cause: Cause, roster: Roster
) -> tuple[int, bool]:
    """Returns a sort key that is higher the more likely the real defect is somewhere else.

    If several nodes were examined, any defect on them ranks before a symptom that nothing explains. If two
    partitions report each other as missing, the smaller one has probably dropped out; if they are equally
    large, the one without quorum has."""
    if isinstance(root.reported.finding.data, DecisiveVote):
        # The device is there so that the cluster survives whatever else has happened.
        return -1, False
    if not root.role.is_peer_symptom or len(roster.examined_names) == 1:
        return 0, False
    lacks_quorum = any(consequence.role.shows & Condition.NO_QUORUM for consequence in consequences)
    return len(cause.finding.on), lacks_quorum and bool(root.role.shows & Condition.NODE_ABSENT)


def _merge_across_nodes(findings: Iterable[LocatedFinding]) -> list[LocatedFinding]:
    """Returns the findings with equal ones from different nodes merged. A finding that one node reports
    twice, for two lines of a file, is not merged."""
    by_key: dict[Hashable, list[LocatedFinding]] = {}
    for finding in findings:
        group = by_key.setdefault(finding.key, [])
        position = next(
            (n for n, earlier in enumerate(group) if not earlier.on_nodes & finding.on_nodes), None
        )
        if position is not None:
            best = best_informed(group[position].reported, finding.reported)
            group[position] = group[position]._replace(
                reported=best, on_nodes=group[position].on_nodes | finding.on_nodes
            )
        else:
            group.append(finding)
    return [finding for group in by_key.values() for finding in group]


def _blames_named_node(root: LocatedFinding, roster: Roster) -> bool:
    """Returns whether a symptom points to a defect on the one node that it names.

    That is so if several other nodes have the same trouble with that node. If ssh cannot reach the node
    either, weaker evidence is enough: one failed link, or packets that several other nodes drop."""
    if len(root.named_nodes) != 1:
        return False
    shows, several = root.role.shows, len(root.on_nodes) > 1 and not root.role.compares_nodes
    if several and shows & PEER_SYMPTOMS:
        return True
    weak_evidence = shows == Condition.LINK_DOWN or (several and bool(shows & Condition.CUT_OFF))
    return weak_evidence and root.named_nodes.isdisjoint(roster.examined_names)


def _build_cause(root: LocatedFinding, consequences: list[LocatedFinding], roster: Roster) -> Cause:
    """Returns the cause for a root finding, with the nodes at fault and the nodes affected."""
    blamed = root.named_nodes if _blames_named_node(root, roster) else _defect_nodes(root)
    affected = root.on_nodes.union(*(consequence.on_nodes for consequence in consequences)) - blamed
    return Cause(
        root.reported._replace(on=roster.ordered(blamed), affects=roster.ordered(affected)),
        tuple(
            consequence.reported._replace(
                on=roster.ordered(consequence.on_nodes), follows_from=root.reported.code
            )
            for consequence in _merge_across_nodes(consequences)
        ),
    )
