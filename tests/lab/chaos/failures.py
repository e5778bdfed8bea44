"""Resources that have failed, in a cluster with Redis and MariaDB. Each fault gets the cluster and the node
that it mainly concerns."""

from __future__ import annotations

from ..administrator import sh
from ..cib_xml import preference
from ..cluster import Cluster
from ..failed_resources import (
    DISK_GROUP,
    crash_redis,
    fail_to_mount_everywhere,
    fail_to_mount_once,
    pin_primary,
)
from ..node import Node
from ..polling import until
from ..services import LIMIT, MARIADB, REDIS

_WAIT = "crm_resource --wait"


def _other(cluster: Cluster, victim: Node) -> Node:
    return next(node for node in cluster.nodes if node is not victim)


def _prefer_for_the_disk(node: Node, score: str) -> str:
    return f"cibadmin --create --scope constraints -X '{preference(DISK_GROUP, node.name, score)}'"


def pinned_primary_crashes(cluster: Cluster, victim: Node) -> None:
    pin_primary(victim)
    assert until(lambda: not any(REDIS.problems(cluster)), bool, LIMIT)
    crash_redis(cluster, victim)


def primary_crashes(cluster: Cluster, _: Node) -> None:
    crash_redis(cluster, REDIS.active(cluster))


def replica_crashes(cluster: Cluster, _: Node) -> None:
    crash_redis(cluster, REDIS.standby(cluster))


def disk_fails_everywhere(cluster: Cluster, victim: Node) -> None:
    """A cleanup then mounts it on another node than the victim."""
    fail_to_mount_everywhere(cluster, victim)
    sh(victim, _prefer_for_the_disk(_other(cluster, victim), "50"), _WAIT)


def disk_fails_on_the_preferred_node(cluster: Cluster, victim: Node) -> None:
    if MARIADB.active(cluster) is victim:
        group = f"--resource {DISK_GROUP}"
        sh(victim, f"crm_resource --ban {group}", _WAIT, f"crm_resource --clear {group}", _WAIT)
    fail_to_mount_once(cluster, victim, _prefer_for_the_disk(victim, "INFINITY"))
