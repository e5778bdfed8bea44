"""How nodes differ from their own saved facts: `diagnose --compare`."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from hadoctor.collect.inputs.snapshot import CIB, NodeSnapshot, Text, pacemaker_of
from hadoctor.collect.snapshots import Member, member
from hadoctor.diagnosis.compare import Difference, Item, Side, ordered, over_time, side, symptom
from hadoctor.diagnosis.graph import current
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import Nature, Topic
from hadoctor.facts.node.identity import Identity
from hadoctor.finding import Changed, Comparison
from hadoctor.model.clusters import Cluster
from hadoctor.model.corosync import Corosync
from hadoctor.model.versions import Objects, describe, objects, split
from hadoctor.phrase import listed
from hadoctor.target import Targets
from hadoctor.util.secrets import Masks

_BY_PACEMAKER = ("last-lrm-refresh", "dc-version")


class MismatchError(Exception):
    """The saved facts are not those of these nodes. The text is for the user."""


def compare(found: Diagnosis, saved: Mapping[str, NodeSnapshot]) -> tuple[Comparison, ...]:
    """`saved`: by path. Raises MismatchError."""
    members = found.snapshots.members
    results = tuple(_compared(found, member, saved) for member in members)
    if not any(result.path for result in results):
        theirs, ours = (
            listed(o.name for o in saved.values()),
            listed(member.name for member in members),
        )
        raise MismatchError(f"these are the facts of {theirs}, not of {ours}")
    return results


def _compared(found: Diagnosis, now: Member, saved: Mapping[str, NodeSnapshot]) -> Comparison:
    node = now.facts.get(NodeSnapshot)
    paths = _own(node, saved) if isinstance(node, NodeSnapshot) else []
    if not paths:
        return Comparison(now.name)
    if paths[1:]:
        raise MismatchError(f"{listed(paths)} are all facts of {now.name}; name one of them")
    (path,) = paths
    then = member(path, saved[path], now.targets)
    if _elsewhere(now.facts, then.facts):
        raise MismatchError(f"these are the facts of a node {now.name} in another cluster")
    sides = side(now.facts), side(then.facts)
    seen = symptom((cause for cause in found.report.causes if current(cause.findings)), now.facts)
    every = [*_edits(*sides, now.targets), *over_time(*sides)]
    differences = tuple(map(_changed, ordered(every, seen)))
    one_sided = tuple(sorted(sides[0].parts ^ sides[1].parts))
    return Comparison(now.name, path, saved[path].taken, differences, one_sided)


def _own(node: NodeSnapshot, saved: Mapping[str, NodeSnapshot]) -> list[str]:
    name = node.name.partition(".")[0]
    return [path for path, one in saved.items() if one.name.partition(".")[0] == name]


def _elsewhere(now: Facts, then: Facts) -> bool:
    """Many clusters have a node1. On the same machine, another name or nodelist is a difference."""
    machines = {i.machine for one in (now, then) if isinstance(i := one.get(Identity), Identity)}
    new, old = now.get(Corosync), then.get(Corosync)
    if len(machines) < 2 or isinstance(new, Unknown) or isinstance(old, Unknown):
        return False
    one, other = Cluster([new]), Cluster([old])
    return one.name != other.name or bool(one.hosts and one.hosts.isdisjoint(other.hosts))


def _edits(now: Side, then: Side, targets: Targets) -> Iterator[Difference]:
    """Of the CIB. Its passwords are masked as in the saved facts, or they would all differ."""
    new, old = (_objects(Masks([one.cib]).text(one.cib), targets) for one in (now, then))
    if new is None or old is None:
        return
    for parts in split(old, new):
        if not all(part.name in _BY_PACEMAKER for part in parts):
            text = f"CIB, {describe(parts, old, new)}"
            yield Difference(Item(text, among=CIB, topic=Topic.RESOURCES), None)


def _objects(cib: bytes, targets: Targets) -> Objects | None:
    found = pacemaker_of(Text(CIB, cib), targets) if cib else None
    return objects(found.configuration) if found else None


def _changed(found: Difference) -> Changed:
    item = found.item
    if item.among == CIB:
        text = item.what
    elif item.value is None:
        text = f"{item.what}: {'new' if found.mine else 'gone'}"
    else:
        now, then = ((one.value or "empty") if one else "none" for one in found)
        text = f"{item.what}: {now} (was {then})"
    return Changed(text, item.nature is Nature.STATE)
