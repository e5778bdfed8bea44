"""Failures of Redis and of MariaDB's file system that stay on record after their cause has gone.

A cleanup, a refresh or a restart erases that record, and Pacemaker then decides anew."""

from __future__ import annotations

from .administrator import sh
from .cluster import Cluster
from .copies import DISK, copies_on, machines_of
from .node import Node
from .polling import until
from .service_faults import failed
from .services import LIMIT, MARIADB, REDIS, settle

LOST_WRITES = "lose writes"
"""A question that accepts them has these words."""
FILE_SYSTEM, DISK_GROUP, REDIS_CLONE = "mariadb-fs", "mariadb-group", "redis-clone"
_WAIT = "crm_resource --wait"
_MAGIC = f"dd of={MARIADB.device} bs=1 seek=1080 conv=notrunc,fsync"
"""This overwrites the two bytes by which the kernel recognises ext4."""


def set_meta(resource: str, name: str, value: object) -> str:
    return f"crm_resource --resource {resource} --meta --set-parameter {name} -v {value} --force"


def mounts(cluster: Cluster) -> set[str]:
    """Returns the nodes that have mounted the shared disk."""
    return machines_of(DISK, copies_on({node.name: node.pid for node in cluster.nodes}))


def await_failure(cluster: Cluster, node: Node, resource: str) -> None:
    """Returns when Pacemaker has recorded the failure, and has reacted to it."""

    def has_failed() -> bool:
        names = (f"{resource}_", f"{resource}:")  # The instances of a unique clone have numbers.
        return any(action.startswith(names) for action in failed(cluster, node))

    assert until(has_failed, bool, LIMIT), f"{resource} has not failed on {node.name}"
    settle(cluster)


def write(cluster: Cluster, word: str) -> None:
    assert until(lambda: REDIS.write(cluster, word), bool, LIMIT)


def pin_primary(node: Node) -> None:
    """Pacemaker then promotes Redis on this node, whatever its agent says about the data there."""
    sh(node, f"crm configure location pin {REDIS_CLONE} role=Promoted inf: {node.name}", _WAIT)


def crash_redis(cluster: Cluster, node: Node) -> None:
    """Redis stays stopped on this node. It has saved its data, but misses all further writes."""
    sh(node, set_meta(REDIS.resource, "migration-threshold", 1), _WAIT)
    REDIS.ask(cluster, "SAVE", node)
    sh(node, "kill -KILL $(cat /run/redis/redis-server.pid)")
    # The next monitor of a replica would take a minute to say so.
    sh(node, f"crm_resource --fail --resource {REDIS.resource} --node {node.name}")
    await_failure(cluster, node, REDIS.resource)


def unmanage_redis(_: Cluster, node: Node) -> None:
    """Many sites lack the lab's order, by which the address cannot stop before a demotion."""
    sh(node, """cibadmin --delete --xml-text '<rsc_order id="redis-ip-stop-order"/>'""")
    sh(node, set_meta(REDIS_CLONE, "is-managed", "false"), _WAIT)


def fail_to_mount_everywhere(cluster: Cluster, node: Node) -> None:
    """The superblock is damaged while the disk is not in use. It is repaired after each node has tried."""
    sh(node, set_meta(DISK_GROUP, "target-role", "Stopped"), _WAIT)
    sh(node, f"printf xx | {_MAGIC}")
    sh(node, f"crm_resource --resource {DISK_GROUP} --meta --delete-parameter target-role")
    for each in cluster.nodes:
        await_failure(cluster, each, FILE_SYSTEM)
    sh(node, rf"printf '\123\357' | {_MAGIC}")


def fail_to_mount_once(cluster: Cluster, node: Node, move: str) -> None:
    """The node lacks the directory when the command `move` sends it the disk. That is a hard error."""
    directory = MARIADB.directory
    sh(node, f"mv {directory} {directory}.old", f"touch {directory}", move)
    await_failure(cluster, node, FILE_SYSTEM)
    sh(node, f"rm {directory}", f"mv {directory}.old {directory}")


def mount_by_hand(directory: str) -> str:
    return f"mount {MARIADB.device} {directory}"
