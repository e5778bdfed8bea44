"""Combines what the nodes of a cluster have found out about its services, before the rules run."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.migrations import with_links_from_sockets
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.failover import Takeovers
from hadoctor.facts.node.readiness import Readiness
from hadoctor.facts.node.replication import ReplicaReports
from hadoctor.facts.subject import NODE, Subject

if TYPE_CHECKING:
    from hadoctor.collect.remote.route import SshRoute


TAKEOVER_TIMEOUT = 5.0
"""The timeout in seconds for simulating the loss of all nodes of a cluster."""
_NOT_EXAMINED = Unknown("needs --all, --on or --probe", Missing.NOT_GIVEN)


def with_takeovers(
    subjects: Sequence[Subject], routes: Mapping[str, SshRoute]
) -> tuple[Subject, ...]:
    """Returns the subjects with the facts that need all nodes of their cluster."""
    clusters: dict[object, list[Subject]] = {}
    for subject in (subject for subject in subjects if subject.scope == NODE):
        if isinstance(state := subject.facts.get(ClusterState), ClusterState):
            nodes, resources = (
                (node.name for node in state.nodes),
                (resource.id for resource in state.resources),
            )
            clusters.setdefault((state.dc, *nodes, *resources), []).append(subject)
    replaced = {
        id(member): member._replace(facts=facts)
        for members in clusters.values()
        for member, facts in zip(
            members,
            _combined_facts(
                [member.facts for member in members], routes.get(members[0].saved_facts_path)
            ),
            strict=True,
        )
    }
    return tuple(replaced.get(id(subject), subject) for subject in subjects)


def _combined_facts(nodes: list[Facts], route: SshRoute | None) -> Iterator[Facts]:
    """Yields the facts of each node with `Takeovers` added: whether the other nodes could take over the
    resources of a lost node. That requires `Readiness`, the probe of what each resource needs in order to
    start there. All nodes also get each other's `ReplicaReports`, so that they judge a replica alike."""
    asked = [
        reports
        for facts in nodes
        if isinstance(reports := facts.get(ReplicaReports), ReplicaReports)
    ]
    nodes = [
        facts.with_({ReplicaReports: answer.combined(asked)})
        if isinstance(answer := facts.get(ReplicaReports), ReplicaReports) and answer.node
        else facts
        for facts in nodes
    ]
    nodes = [with_links_from_sockets(facts, nodes) for facts in nodes]
    examined = [facts.get(Readiness) for facts in nodes]
    readiness = {fact.node: fact for fact in examined if isinstance(fact, Readiness) and fact.needs}
    takeovers: Takeovers | Unknown = Takeovers()
    if readiness:
        from hadoctor.scheduler.simulate import Scheduler
        from hadoctor.scheduler.verdict.takeovers import check_takeovers

        with Scheduler(TAKEOVER_TIMEOUT, route) as scheduler:
            takeovers = check_takeovers(scheduler, nodes[0], readiness)
    for facts, own in zip(nodes, examined, strict=True):
        if isinstance(own, Unknown) and own.kind is Missing.NOT_GIVEN:
            known = facts.get(Takeovers)
            result = known if isinstance(known, Takeovers) else _NOT_EXAMINED
        elif isinstance(own, Readiness) and isinstance(takeovers, Takeovers):
            result = takeovers._replace(node=own.node)
        else:
            result = own if isinstance(own, Unknown) else takeovers
        yield facts.with_({Takeovers: result})
