"""Whether the cluster is idle. Repairs are planned for an idle cluster, and verified when it is
idle again."""

from __future__ import annotations

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.links import KnetLinks
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.node.stack import Stack
from hadoctor.probe.idle import unready
from hadoctor.probe.pacemaker import dc_state
from hadoctor.probe.world import World
from hadoctor.repair.step import Disruption, Repair


def busy(world: World, cluster: ClusterState) -> str:
    """Why the cluster must not be changed now; empty if it may be."""
    return next(unready(cluster, dc_state(world, cluster)), "")


def unsettled(repair: Repair, facts: Facts, world: World) -> bool:
    """Whether the cluster is still reacting to a repair."""
    if repair.cuts_off and _apart(facts):
        return True
    return repair.disruption >= Disruption.RESTART and _at_work(facts, world)


def _apart(facts: Facts) -> bool:
    """Whether corosync does not yet reach all nodes on all links. Reconnecting takes some seconds."""
    running, knet = facts.get(RunningMap), facts.get(KnetLinks)
    if isinstance(running, Unknown):
        return False
    links = () if isinstance(knet, Unknown) else knet.links
    listed = {node.nodeid for node in running.nodes}
    return bool(listed - running.joined) or not all(one.connected for one in links)


def _at_work(facts: Facts, world: World) -> bool:
    """Whether Pacemaker is still starting or busy."""
    stack, cluster = facts.get(Stack), facts.get(ClusterState)
    if isinstance(stack, Unknown) or stack.pacemaker is None:
        return False
    return isinstance(cluster, Unknown) or bool(busy(world, cluster))
