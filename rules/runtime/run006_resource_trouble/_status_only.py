"""What a status says about idle resources when the configuration is not at hand."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, Instances, by_resource
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import quoted
from hadoctor.thing import Thing, resources

from ._standing_still import explicable


class Idle(NamedTuple):
    copies: Instances
    waiting: list[str]
    """The later members of its group."""

    @property
    def words(self) -> str:
        if self.copies.unpromoted:
            return f"no instance of '{self.copies.id}' is promoted"
        also = f", and with it {quoted(self.waiting)}" if self.waiting else ""
        return f"resource '{self.copies.id}' is stopped{also}"

    @property
    def line(self) -> str:
        return f'id="{self.copies.id}" role="{self.copies.first.role}"'

    @property
    def about(self) -> tuple[Thing, ...]:
        return resources(self.copies.id, *self.waiting, *self.copies.first.parents)


def idle(cluster: ClusterState, pacemaker: Pacemaker | Unknown) -> Iterator[Idle]:
    """Stopped or not promoted, although they have not failed and nobody has stopped them."""
    if cluster.maintenance or cluster.stopped or cluster.pending or cluster.at_work:
        return
    if cluster.starting or (isinstance(pacemaker, Pacemaker) and explicable(cluster, pacemaker)):
        return
    found = by_resource(cluster)
    running = {one.first.parents for one in found if one.nodes and one.first.around == "bundle"}
    first: dict[tuple[str, ...], Idle] = {}
    for one in found:
        if (one.nodes and not one.unpromoted) or one.is_fencing or one.first.parents in running:
            continue
        entry = first.setdefault(one.first.parents or (one.id,), Idle(one, []))
        if entry.copies is not one:
            entry.waiting.append(one.id)
    for entry in first.values():
        one = entry.copies
        demoted = any(instance.target_role in ("Slave", "Unpromoted") for instance in one.instances)
        failed = any(instance.failed for instance in one.instances)
        if (
            one.wanted
            and not (demoted or failed)
            and (one.unpromoted or not (one.failures or one.counts))
        ):
            yield entry


def obstacle(cluster: ClusterState) -> str:
    """What keeps the cluster from starting any resource; empty if the status shows nothing."""
    online = [node for node in cluster.nodes if node.online]
    # With no-quorum-policy=ignore, others run without quorum.
    running = any(cluster.sure.intersection(resource.nodes) for resource in cluster.resources)
    if not cluster.dc and "dc" not in cluster.unshown:
        return "there is no designated controller"
    if not cluster.quorate and not running:
        return "the cluster has no quorum"
    if cluster.lacks_fence_device and not running:
        return "fencing is enabled, but there is no fence device"
    if online and all(one.standby or one.maintenance for one in online):
        return "every node that is online is in standby or maintenance"
    if cluster.quorate and any(node.unclean for node in cluster.nodes):
        return "a node has to be fenced first"
    return ""
