"""Decides whether a defect is on the network path that a symptom is about.

A symptom such as a missing node concerns the paths from the reporting node to the nodes that it
names. It is explained only if each of these paths is cut on each of its links. So a firewall on n2
that blocks n1 explains the failed link between the two, but not why n3 is missing."""

from __future__ import annotations

from collections.abc import Mapping

from hadoctor.condition import Condition
from hadoctor.diagnosis.root_causes.located import LocatedFinding
from hadoctor.thing import ThingKind

NodePath = frozenset[str]


def causes_on_paths(symptom: LocatedFinding, causes: Mapping[int, LocatedFinding]) -> list[int]:
    """Returns the positions of the `causes` that cut the paths of `symptom`, the best one first."""
    by_path = [_causes_cutting(causes, symptom, path) for path in _symptom_paths(symptom)]
    # Every path needs a cause, unless the paths were only inferred (not observed) and may include some that
    # work.
    if not all(by_path) and (symptom.paths is None or symptom.paths.is_observed):
        return []
    return sorted(
        {n for positions in by_path for n in positions},
        key=lambda n: (_remote_cause_key(causes[n]), n),
    )


def _remote_cause_key(cause: LocatedFinding) -> tuple[bool, bool]:
    """Returns a key that is lower the better `cause` explains why its node is missing.

    A daemon that is down or hangs is the best explanation. A cause that was only inferred from the symptoms
    comes last."""
    role = cause.role
    down = role.shows & (Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN)
    hangs = role.causes & (Condition.COROSYNC_HANGS | Condition.PACEMAKER_HANGS)
    return not (down or (hangs and not role.shows)), role.compares_nodes and bool(role.shows)


def _symptom_paths(symptom: LocatedFinding) -> frozenset[NodePath]:
    """Returns the paths that a symptom is about. A symptom that names no other node has one path, which
    contains only the reporting node."""
    if symptom.paths:
        return symptom.paths.pairs
    return frozenset(symptom.on_nodes | {name} for name in symptom.named_nodes) or frozenset(
        {symptom.on_nodes}
    )


def _causes_cutting(
    causes: Mapping[int, LocatedFinding], symptom: LocatedFinding, path: NodePath
) -> list[int]:
    """Returns the positions of the causes that cut `path`, if together they cover all links of the
    symptom."""
    symptom_links = link_names(symptom)
    cut_links = {
        n: link_names(cause) or symptom_links
        for n, cause in causes.items()
        if _cuts_path(cause, symptom, path)
    }
    if not symptom_links <= {link for links in cut_links.values() for link in links}:
        return []
    return [
        number for number, links in cut_links.items() if links & symptom_links or not symptom_links
    ]


def _cuts_path(cause: LocatedFinding, symptom: LocatedFinding, path: NodePath) -> bool:
    """Returns whether `cause` can interrupt `path`, one of the paths of `symptom`."""
    if symptom.role.shows & Condition.QDEVICE_LOST:
        # Each node has its own connection to the quorum device.
        return not cause.role.compares_nodes and cause.on_nodes <= symptom.named_nodes
    if len(path) == 1 and not symptom.named_nodes:
        # The symptom names no other node, so a cause on any node may explain it.
        return True
    if cause.paths:
        # A ring needs all paths, so corosync drops the node at one end of a broken path. That node
        # then also loses the nodes that it can still reach.
        absent = symptom.role.is_peer_symptom and bool(symptom.role.shows & Condition.NODE_ABSENT)
        return path in cause.paths.pairs or (absent and path in cause.paths.separated_pairs)
    # A cause that names no peer cuts all paths of its node. One that names peers cuts only the paths to
    # them.
    if cause.role.compares_nodes or not cause.named_nodes:
        return bool(cause.on_nodes & path)
    return cause.on_nodes <= path and path - cause.on_nodes <= cause.named_nodes


def link_names(finding: LocatedFinding) -> set[str]:
    return {
        component.name
        for component in finding.reported.finding.about
        if component.kind is ThingKind.LINK
    }
