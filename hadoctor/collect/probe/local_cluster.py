"""Reads the cluster that a node is in, for the probes that ask about its resources."""

from __future__ import annotations

import re
from typing import NamedTuple

from hadoctor.collect.inputs.node_subjects import pacemaker_of
from hadoctor.collect.probe.configuration import read_cib
from hadoctor.collect.probe.corosync import running_map
from hadoctor.collect.probe.pacemaker import query_cluster
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.target import DEFAULT_TARGETS


class LocalCluster(NamedTuple):
    """The running cluster as a node sees it."""

    pacemaker: Pacemaker
    cluster: ClusterState
    node: str
    """Pacemaker's name for the node itself."""


def local_cluster(world: World, required_pattern: bytes) -> LocalCluster | Unknown | None:
    """Returns the cluster that a node is in; None if its CIB has no match for the pattern
    `required_pattern`."""
    text = read_cib(world)
    if isinstance(text, Unknown):
        return text
    if not re.search(required_pattern, text.data):
        return None
    pacemaker, cluster, cmap = (
        pacemaker_of(text, DEFAULT_TARGETS),
        query_cluster(world),
        running_map(world),
    )
    if isinstance(cluster, Unknown):
        return cluster
    if isinstance(cmap, Unknown):
        return cmap
    node = cluster.name_of(cmap.local_nodeid)
    if pacemaker is None or node is None:
        return Unknown("this node was not found in the CIB")
    return LocalCluster(pacemaker, cluster, node)
