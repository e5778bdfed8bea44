"""Finds out what the CIB does not show about the instances of a promotable clone."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.cluster import plain as primitive_id
from hadoctor.model.pacemaker.agent_info import is_agent, plain
from hadoctor.model.pacemaker.hana import DATABASES
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import PROMOTED, UNPROMOTED, Resource
from hadoctor.probe.redis_task import RedisReplication, redis_replication
from hadoctor.probe.world import World

OCF_TRUE = ("yes", "true", "1", "YES", "TRUE", "True", "ja", "on", "ON")
"""The shell function ocf_is_true accepts these words."""
PRIMARY_SILENCE_MAX = 12
"""An idle Redis primary pings every 10 s by default, but a dead link counts as up for 60 s."""
REPLICA_SILENCE_MAX = 2
"""A Redis replica reports to its primary every second."""
CATCH_UP = 1.0
"""Replication is asynchronous, so a replica gets this many seconds to reach its primary's offset."""


def unfit_replicas(
    pacemaker: Pacemaker, cluster: ClusterState, worlds: Mapping[str, World]
) -> dict[tuple[str, str], str]:
    """Says why an unpromoted instance must not be promoted, by the primitive's ID and the node.

    `worlds` has the nodes that can be asked. A replica is unfit unless they show that it is current.
    """
    return {
        (resource.id, node): why
        for resource in pacemaker.services
        if is_agent(resource, "ocf:heartbeat:redis") and resource.promotable is not False
        for node, why in _redis_replicas(resource, cluster, worlds)
        if why
    }


def stays_down(resource: Resource) -> str:
    """Says why a former primary does not come back as a replica by itself after a switchover. The
    text is empty if it does."""
    if resource.promotable is False:
        return ""
    registers = plain(resource.param("AUTOMATED_REGISTER")) in OCF_TRUE
    if is_agent(resource, *DATABASES) and not registers:
        return "AUTOMATED_REGISTER is not true, so it must be registered with hdbnsutil first"
    replicates = plain(resource.param("rep_mode")) not in ("", "none", "slave")
    if is_agent(resource, "ocf:heartbeat:pgsql") and replicates:
        # Even an orderly demotion removes the lock only if no replica is running.
        folder = plain(resource.param("tmpdir")) or "/var/lib/pgsql/tmp"
        return f"it must be resynchronized first, and {folder}/PGSQL.lock removed"
    return ""


def _nodes(cluster: ClusterState, resource: Resource, roles: tuple[str, ...]) -> list[str]:
    return [
        node
        for instance in cluster.resources
        if primitive_id(instance.id) == resource.id and instance.role.lower() in roles
        for node in instance.nodes
    ]


def _redis_replicas(
    resource: Resource, cluster: ClusterState, worlds: Mapping[str, World]
) -> Iterator[tuple[str, str]]:
    """Yields the node of each replica, and what speaks against it."""
    replicas = _nodes(cluster, resource, UNPROMOTED)
    leader = next((node for node in _nodes(cluster, resource, PROMOTED) if node in worlds), "")
    primary = _ask_redis(resource, worlds[leader]) if leader and replicas else None
    if isinstance(primary, RedisReplication) and not primary.primary:
        primary = Unknown("it does not run as a primary")
    for node in replicas:
        if node in worlds:
            known = primary if isinstance(primary, RedisReplication) else None
            yield node, _seen_on_replica(resource, worlds[node], known)
        elif primary is None:
            yield node, "its data may be old: neither it nor its primary can be asked from here"
        elif isinstance(primary, Unknown):
            yield node, f"its data may be old: Redis on {leader} cannot be asked ({primary.why})"
        else:
            yield node, _seen_on_primary(node, worlds[leader], primary)


def _ask_redis(resource: Resource, world: World) -> RedisReplication | Unknown:
    folder = plain(resource.param("rundir")) or "/var/run/redis"
    name = plain(resource.param("socket_name")) or "redis.sock"
    return world.on_node(redis_replication, f"{folder}/{name}", plain(resource.param("config")))


def _seen_on_replica(resource: Resource, world: World, primary: RedisReplication | None) -> str:
    replica = _ask_redis(resource, world)
    if primary and not isinstance(replica, Unknown) and replica.offset < primary.offset:
        world.pause(CATCH_UP)
        replica = _ask_redis(resource, world)
    if isinstance(replica, Unknown):
        return f"its data may be old: Redis cannot be asked ({replica.why})"
    if replica.primary:
        return "it does not replicate (role:master)"
    if replica.syncing:
        return "it is still copying the primary's data (master_sync_in_progress:1)"
    if not replica.linked:
        return "its link to the primary is down (master_link_status:down)"
    if primary is None:
        silent = replica.silence > PRIMARY_SILENCE_MAX
        return f"it has not heard from the primary for {replica.silence} s" if silent else ""
    if replica.history != primary.history:
        return "it replicates another server than the primary (master_replid differs)"
    behind = primary.offset - replica.offset
    return f"it is {behind} bytes behind the primary" if behind > 0 else ""


def _seen_on_primary(node: str, world: World, primary: RedisReplication) -> str:
    """Counting the replicas is not enough, as some may run outside the cluster."""
    if not primary.online:
        return "the primary has no replica online"
    addresses = world.resolve(node)
    if isinstance(addresses, Unknown):
        return f"its data may be old: its address is unknown ({addresses.why})"
    silences = [primary.online[address] for address in addresses if address in primary.online]
    if not silences:
        return f"the primary has no replica online with an address of {node}"
    silent = min(silences) > REPLICA_SILENCE_MAX
    return f"the primary has not heard from it for {min(silences)} s" if silent else ""
