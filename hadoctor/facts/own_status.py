"""The status of the cluster with a node's own name in it, even if only another node can tell the status."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.input_facts import CollectionTime
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.peers import SIMULTANEOUS_SECONDS
from hadoctor.facts.subject import NODE, Subject
from hadoctor.host_name import comparable_name


class OwnStatus(NamedTuple):
    cluster: ClusterState
    node: str
    """Pacemaker's name for this node; empty if the status lacks it."""
    witnesses: tuple[Interfaces, ...] = ()
    """If Pacemaker does not answer on this node, the interfaces of the nodes that see it as offline."""

    @staticmethod
    def derived(facts: Facts) -> OwnStatus | Unknown:
        cluster, running = facts.get(ClusterState), facts.get(RunningMap)
        if isinstance(cluster, Unknown):
            return cluster
        if isinstance(running, Unknown):
            return running
        return OwnStatus(cluster, cluster.name_of(running.local_nodeid) or "")


def with_status_of_others(subjects: Sequence[Subject]) -> tuple[Subject, ...]:
    """Returns the subjects with an `OwnStatus` for each node that has none, and others see as offline."""
    witnesses: dict[str, list[tuple[float, OwnStatus]]] = {}
    for facts in (subject.facts for subject in subjects if subject.scope == NODE):
        cluster, interfaces = facts.get(ClusterState), facts.get(Interfaces)
        if isinstance(cluster, ClusterState) and isinstance(interfaces, Interfaces):
            for name in (node.name for node in cluster.nodes if not node.online):
                sighting = _collected_at(facts), OwnStatus(cluster, name, (interfaces,))
                witnesses.setdefault(comparable_name(name), []).append(sighting)
    return tuple(_with_status(subject, witnesses) for subject in subjects)


def _with_status(subject: Subject, witnesses: dict[str, list[tuple[float, OwnStatus]]]) -> Subject:
    facts = subject.facts
    if subject.scope != NODE or isinstance(facts.get(ClusterState), ClusterState):
        return subject
    identity = facts.get(Identity)
    name = identity.hostname if isinstance(identity, Identity) else subject.saved_facts_path
    seen = [
        status
        for time, status in witnesses.get(comparable_name(name), ())
        if abs(time - _collected_at(facts)) <= SIMULTANEOUS_SECONDS
    ]
    if not seen:
        return subject
    best = max(seen, key=lambda status: status.cluster.quorate)
    interfaces = tuple(witness for status in seen for witness in status.witnesses)
    return subject._replace(facts=facts.with_({OwnStatus: best._replace(witnesses=interfaces)}))


def _collected_at(facts: Facts) -> float:
    time = facts.get(CollectionTime)
    return time.seconds if isinstance(time, CollectionTime) else 0.0
