"""Which nodes belong to one cluster, and which of its nodes are missing."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.diagnosis.snapshots import Member, Roster
from hadoctor.facts.peers import gather
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.node_lists import lists
from hadoctor.model.pacemaker.pacemaker import Pacemaker


def strangers(members: Sequence[Member]) -> tuple[str, str] | None:
    """Two nodes that know their clusters, if these have no node in common."""
    first, *others = [(one.name, names) for one in members if (names := _names(one))] or [
        ("", set())
    ]
    return next(((first[0], name) for name, names in others if names.isdisjoint(first[1])), None)


def by_cluster(members: Sequence[Member]) -> list[list[Member]]:
    """A node whose file has drifted too far for a comparison still belongs to its cluster."""
    by_file = {one.subject.saved: one for one in members}
    found = [
        [
            by_file.pop(peer.file)
            for peer in (*one.members, *one.unconfigured)
            if peer.file in by_file
        ]
        for one in gather(one.subject for one in members).clusters
    ]
    for one in by_file.values():
        fits = (
            c for c in found if one.name not in (m.name for m in c) and not strangers([*c, one])
        )
        if cluster := next(fits, None):
            cluster.append(one)
        else:
            found.append([one])
    return found


def absent(members: Sequence[Member]) -> tuple[str, ...]:
    """The nodes that the members list besides themselves."""
    listed = {name for one in members for name in _listed(one)}
    if len(listed) <= len(members):
        return ()
    known = set(map(_short, Roster(members).aliases))
    return tuple(sorted(name for name in listed if _short(name) not in known))


def _names(node: Member) -> set[str]:
    listed = _listed(node)
    return set(map(_short, {node.name, *listed})) if len(listed) > 1 else set()


def _listed(node: Member) -> set[str]:
    """The nodes of its cluster, as Pacemaker or else corosync names them."""
    cib, conf = node.facts.get(Pacemaker), node.facts.get(Corosync)
    if isinstance(cib, Pacemaker) and cib.members:
        both = lists(conf, cib) if isinstance(conf, Corosync) else None
        gone = both.forgotten if both else []  # a rule reports them
        return {one.name for one in cib.members if one.name and one not in gone}
    return (
        {one.name.text for one in conf.nodes if one.name} if isinstance(conf, Corosync) else set()
    )


def _short(name: str) -> str:
    return name.partition(".")[0].lower()
