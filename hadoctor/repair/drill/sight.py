"""The cluster state that a drill checks repeatedly."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.probe import pacemaker
from hadoctor.probe.idle import IDLE
from hadoctor.probe.query import ask
from hadoctor.probe.world import World


class Sight(NamedTuple):
    cluster: ClusterState
    controller: str
    """The state of the designated controller, e.g. S_IDLE or S_TRANSITION_ENGINE; empty if unknown."""

    @property
    def idle(self) -> bool:
        return self.controller == IDLE


def sight(world: World) -> Sight | Unknown:
    cluster = pacemaker.cluster(world)
    if isinstance(cluster, Unknown):
        return cluster
    return Sight(cluster, pacemaker.dc_state(world, cluster))


def own_name(world: World) -> str | Unknown:
    """The cluster's name for this node."""
    ran = ask(world, "crm_node", "-n")
    if isinstance(ran, Unknown):
        return ran
    return ran.out.strip() or Unknown("crm_node -n printed nothing")
