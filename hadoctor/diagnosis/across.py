"""Whether a defect lies on the way between a node and what it misses.

A symptom such as a missing node is about paths: from the node that reports it to those that it
names. It is explained only if each of these paths is cut on each of its links. So a firewall on
n2 that blocks n1 explains the link between the two, but not why n3 is missing.
"""

from __future__ import annotations

from collections.abc import Mapping

from hadoctor.condition import Condition
from hadoctor.diagnosis.located import Located
from hadoctor.thing import Kind

Path = frozenset[str]


def on_the_way(symptom: Located, suspects: Mapping[int, Located]) -> list[int]:
    """The positions of the suspects that explain it, the best one first."""
    by_path = [_cutting(suspects, symptom, path) for path in _paths(symptom)]
    if not all(by_path) and (symptom.paths is None or symptom.paths.exact):
        return []
    return sorted({n for some in by_path for n in some}, key=lambda n: (_doubt(suspects[n]), n))


def _doubt(cause: Located) -> tuple[bool, bool]:
    """A daemon that does not run explains its node's absence better than anything else. What was
    only inferred from the symptoms comes last."""
    role = cause.role
    down = role.shows & (Condition.COROSYNC_DOWN | Condition.PACEMAKER_DOWN)
    hangs = role.causes & (Condition.COROSYNC_HANGS | Condition.PACEMAKER_HANGS)
    return not (down or (hangs and not role.shows)), role.compares and bool(role.shows)


def _paths(symptom: Located) -> frozenset[Path]:
    """A symptom that names no other node has one path, with an open end."""
    if symptom.paths:
        return symptom.paths.pairs
    return frozenset(symptom.on | {name} for name in symptom.named) or frozenset({symptom.on})


def _cutting(suspects: Mapping[int, Located], symptom: Located, path: Path) -> list[int]:
    """The causes on a path, if together they cover all links of the symptom."""
    wanted = _links(symptom)
    hit = {n: _links(one) or wanted for n, one in suspects.items() if _cuts(one, symptom, path)}
    if not wanted <= {link for links in hit.values() for link in links}:
        return []
    return [number for number, links in hit.items() if links & wanted or not wanted]


def _cuts(cause: Located, symptom: Located, path: Path) -> bool:
    if symptom.role.shows & Condition.QDEVICE_LOST:
        # Each node has its own connection to the quorum device.
        return not cause.role.compares and cause.on <= symptom.named
    if len(path) == 1 and not symptom.named:
        return True
    if cause.paths:
        # A ring needs all paths, so corosync drops one end of a broken one. Then that node also
        # loses the nodes that it can still reach.
        absent = symptom.role.hearsay and bool(symptom.role.shows & Condition.NODE_ABSENT)
        return path in cause.paths.pairs or (absent and path in cause.paths.separated)
    if cause.role.compares or not cause.named:
        return bool(cause.on & path)
    return cause.on <= path and path - cause.on <= cause.named


def _links(one: Located) -> set[str]:
    return {thing.name for thing in one.reported.finding.about if thing.kind is Kind.LINK}
