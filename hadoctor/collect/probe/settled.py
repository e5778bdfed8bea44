"""The further questions of `diagnose --wait`, which an ordinary diagnosis does not take the time for."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import partial
from typing import NamedTuple

from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.probe.applications import (
    CATCH_UP_SECONDS,
    PROMOTABLE,
    LocalCluster,
    local_cluster,
)
from hadoctor.collect.probe.gather import Probe, WatchedWorld, gather, optional
from hadoctor.collect.probe.pacemaker import IDLE, dc_state, recheck_state
from hadoctor.collect.probe.world import World, is_absent
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.replication import (
    POSTGRESQL_KINDS,
    CopyState,
    ReplicaReport,
    ReplicaReports,
    read_replications,
)
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import service_of

_QUERY = (
    "SELECT application_name, state, coalesce(flush_lsn - '0/0', 0),"
    " pg_current_wal_flush_lsn() - '0/0' FROM pg_stat_replication"
)
_ROW = re.compile(r"(?m)^(.*)\|(\w+)\|(\d{1,20})\|(\d{1,20})$")
_PSQL = (
    "setpriv --reuid={user} --regid={user} --clear-groups"
    " psql -XAtw --host={folder} --port={port} --dbname=template1"
)
"""The agents log in the same way: on the socket, as the server's account. The client is the one in the
search path, as root must not run a program that the CIB names."""
_VALID = {"user": r"[a-z_][\w-]{0,31}", "folder": r"/[\w./+-]{1,250}", "port": r"\d{1,5}"}


def with_settled_state(world: World, node: NodeSnapshot) -> NodeSnapshot:
    """Returns the node with what its PostgreSQL primaries say about their replicas now. The cluster counts
    as `at_work` unless its controller says that it is idle."""
    cluster, replicas = node.facts.get(ClusterState), node.facts.get(ReplicaReports)
    if not isinstance(cluster, ClusterState):
        return node
    probes = [Probe(ClusterState, "controller", partial(_with_controller, cluster))]
    if isinstance(replicas, ReplicaReports) and replicas.node:
        probes.append(Probe(ReplicaReports, "PostgreSQL", partial(_with_postgresql, replicas)))
    watched = (probe._replace(ask=partial(WatchedWorld(world).fact, probe.ask)) for probe in probes)
    return node._replace(facts={**node.facts, **gather(world, watched).facts})


def _with_controller(cluster: ClusterState, world: World) -> ClusterState:
    if cluster.at_work or not cluster.dc:
        return cluster
    is_idle = dc_state(optional(world), cluster) == IDLE
    # A transition may have ended since the state was read.
    return recheck_state(world, cluster._replace(at_work=not is_idle), cluster)


def _with_postgresql(known: ReplicaReports, world: World) -> ReplicaReports:
    world = optional(world)
    local = local_cluster(world, PROMOTABLE)
    if not isinstance(local, LocalCluster):
        return known
    reports = (
        report
        for id_, replication in read_replications(local.cluster, local.pacemaker).by_id.items()
        if replication.kind in POSTGRESQL_KINDS and replication.primaries == [local.node]
        if (resource := local.pacemaker.resources.get(id_))
        for report in _ask_primary(world, resource, [copy.node for copy in replication.replicas])
    )
    return known._replace(reports=(*known.reports, *reports))


class _Sender(NamedTuple):
    """A row of pg_stat_replication. Positions in the write-ahead log are in bytes."""

    state: str
    replica_position: int
    primary_position: int


def _ask_primary(world: World, resource: Resource, replicas: list[str]) -> Iterator[ReplicaReport]:
    """Yields a report for each replica, or nothing if the primary cannot be asked. A replica is current once
    it has stored all that the primary had at the first query."""
    senders = _read_senders(world, resource)
    wanted = max((sender.primary_position for sender in (senders or {}).values()), default=0)
    if senders and any(sender.replica_position < wanted for sender in senders.values()):
        world.pause(CATCH_UP_SECONDS)
        senders = _read_senders(world, resource)
    if senders is None:
        return
    for node in replicas:
        # Both agents require a replica to connect under the name of its node.
        sender = senders.get(node.lower())
        state, text = CopyState.CATCHING_UP, ""
        if sender is None:
            state, text = CopyState.BROKEN, "it is not connected to the primary"
        elif sender.state != "streaming":
            text = f"it is not streaming yet ({sender.state})"
        elif sender.replica_position < wanted:
            text = f"it is {wanted - sender.replica_position} bytes behind the primary"
        else:
            state = CopyState.FOLLOWS
        yield ReplicaReport(resource.id, node, state, text, "pg_stat_replication", text)


def _read_senders(world: World, resource: Resource) -> dict[str, _Sender] | None:
    """Returns the primary's connections to replicas by their names in lower case; None without an answer."""
    service = service_of(resource)
    user, port = next(iter(service.user), ""), next(iter(service.ports), "")
    folders = (path for path in service.socket if not is_absent(world, f"{path}/.s.PGSQL.{port}"))
    values = {"user": user, "folder": next(folders, ""), "port": port}
    if not all(re.fullmatch(_VALID[name], value) for name, value in values.items()):
        return None
    result = world.run(*_PSQL.format(**values).split(), f"--command={_QUERY}")
    if isinstance(result, Unknown) or not result.ok:
        return None
    rows = _ROW.findall(result.out)
    # An account without the right to see the statistics gets rows without a state.
    if len(rows) != len(result.out.splitlines()):
        return None
    # A replica that has rebooted may still have its old connection. The one that is further ahead counts.
    return {
        name.lower(): _Sender(state, int(replica), int(primary))
        for name, state, replica, primary in sorted(rows, key=lambda row: int(row[2]))
    }


READS = (f"{_PSQL.format(**_VALID)} --command={re.escape(_QUERY)}",)
"""The command lines that `gather` lets this module run, as regular expressions."""
