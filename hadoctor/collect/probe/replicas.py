"""Asks DRBD, Redis, MySQL and PostgreSQL about their replication, which the CIB does not fully show."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from hadoctor.collect.probe.applications.drbd_replicas import drbd_replica_reports, is_drbd_primary
from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.failed_queries import best_effort, ignoring_failures
from hadoctor.collect.probe.local_cluster import LocalCluster, local_cluster
from hadoctor.collect.probe.log.failed_actions import service_logs
from hadoctor.collect.probe.logins import (
    PSQL_VALUES,
    PostgresqlLogin,
    mysql_login,
    postgresql_login,
    redis_paths,
)
from hadoctor.collect.probe.tasks.mysql import REPLICA_QUERY, SYNTAX_ERROR, mysql_replica_status
from hadoctor.collect.probe.tasks.redis import (
    RedisReplication,
    redis_min_replicas,
    redis_replication,
)
from hadoctor.collect.probe.tasks.replication_errors import (
    is_replication_error,
    read_replication_error,
)
from hadoctor.collect.probe.world import Mounts, World, is_absent
from hadoctor.facts import Unknown
from hadoctor.facts.logs.events import shorten_and_mask
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.replication import (
    POSTGRESQL_KINDS,
    CopyState,
    ReplicaReport,
    ReplicaReports,
    Replication,
    RequiredReplicas,
    read_replications,
    replication_kind,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import PROMOTED_ROLES, UNPROMOTED_ROLES, Resource
from hadoctor.model.pacemaker.services import service_of

PRIMARY_SILENCE_MAX = 12
"""Seconds without a message from a Redis primary after which its replica is unfit. An idle primary pings
every 10 s by default. The link's status is not enough, as Redis reports a dead link as up for 60 s."""
REPLICA_SILENCE_MAX = 2
"""Seconds without a message from a Redis replica after which it is unfit. A replica reports to its primary
every second."""
CATCH_UP_SECONDS = 1.0
"""Replication is asynchronous, so a replica gets this many seconds to reach its primary's offset."""
_PROMOTABLE = rb'"promotable"|<master '
"""Matches a CIB that may have a promotable resource."""
_Verdict = tuple[CopyState, str]
"""The state of a replica, with the reason as a clause for a message, such as "it follows no primary"."""
_FOLLOWS: _Verdict = CopyState.FOLLOWS, ""
_BEFORE_LOGIN = ("error 2002", "error 1040")
"""The failures that come before a login: the server is down, or has no free connection."""
_failed_logins: dict[tuple[str, str], str] = {}
"""Why a login to MySQL has failed, by resource and node. Waits and repairs ask again and again, and must not
repeat such a login."""


def replica_reports(world: World) -> ReplicaReports | Unknown:
    local = local_cluster(world, _PROMOTABLE)
    if not isinstance(local, LocalCluster):
        return local or ReplicaReports()
    # No failed query may make the whole fact unknown: a service that does not answer is recorded in its
    # report, and a log only adds details.
    world = ignoring_failures(world)
    pacemaker, cluster, node = local
    reports = (
        *_ask_drbd_replicas(pacemaker, cluster, {node: world}),
        *_ask_redis_replicas(pacemaker, cluster, {node: world}),
    )
    lagging = (
        copy.report
        for id_, replication in read_replications(cluster, pacemaker, None, reports).by_id.items()
        for copy in replication.replicas
        if copy.node == node and not copy.is_current and id_ in pacemaker.resources
    )
    logged = (_logged_error(world, pacemaker.resources[item.resource], item) for item in lagging)
    errors = tuple(filter(None, logged))
    return ReplicaReports(with_logged_failures(reports, errors), errors, node)


def with_logged_failures(
    reports: Iterable[ReplicaReport], errors: Iterable[ReplicaReport]
) -> tuple[ReplicaReport, ...]:
    """Returns the reports with each replica as broken whose log shows that it only seems to catch up."""
    by_copy = {(report.resource, report.node): report for report in reports}
    for error in errors:
        if error.state is not CopyState.BROKEN and is_replication_error(error.line):
            broken = error._replace(state=CopyState.BROKEN, text="its replication fails")
            by_copy[error.resource, error.node] = broken
    return tuple(by_copy.values())


def _logged_error(world: World, resource: Resource, report: ReplicaReport) -> ReplicaReport | None:
    """Returns the report with the current error in the log of its replica."""
    if replication_kind(resource) not in ("redis", *POSTGRESQL_KINDS):
        return None
    places = service_logs(service_of(resource), world.measure(Mounts))
    lines = world.on_node(read_replication_error, places._asdict())
    if isinstance(lines, Unknown) or not lines:
        return None
    return report._replace(source=lines[0].origin, line=shorten_and_mask(lines[0].text))


def ask_replicas(
    pacemaker: Pacemaker, cluster: ClusterState, worlds: Mapping[str, World]
) -> tuple[ReplicaReport, ...]:
    """Asks the services whose agents do not show the state of their replicas. `worlds` has the nodes that
    can be queried. This logs in to MySQL, so it is only for planned work."""
    return (
        *_ask_drbd_replicas(pacemaker, cluster, worlds),
        *_ask_redis_replicas(pacemaker, cluster, worlds),
        *_ask_mysql_replicas(pacemaker, cluster, worlds),
    )


def runs_as_primary(resource: Resource, world: World) -> bool | None:
    """Returns whether a node's copy calls itself the primary; None if it cannot be asked without a login
    that may fail."""
    kind = replication_kind(resource)
    if kind == "redis":
        status = _ask_redis(resource, world)
        return None if isinstance(status, Unknown) else status.is_primary
    return is_drbd_primary(resource, world) if kind == "drbd" else None


def _replicated(pacemaker: Pacemaker, kind: str) -> Iterator[Resource]:
    for resource in pacemaker.services:
        if resource.promotable is not False and replication_kind(resource) == kind:
            yield resource


def _ask_drbd_replicas(
    pacemaker: Pacemaker, cluster: ClusterState, worlds: Mapping[str, World]
) -> Iterator[ReplicaReport]:
    for resource in _replicated(pacemaker, "drbd"):
        secondaries = _nodes_in_role(cluster, resource, UNPROMOTED_ROLES)
        for primary in _nodes_in_role(cluster, resource, PROMOTED_ROLES)[:1]:
            yield from drbd_replica_reports(resource, primary, secondaries, worlds)


def _ask_redis_replicas(
    pacemaker: Pacemaker, cluster: ClusterState, worlds: Mapping[str, World]
) -> Iterator[ReplicaReport]:
    for resource in _replicated(pacemaker, "redis"):
        for node, (state, text) in _check_redis_replicas(resource, cluster, worlds):
            yield ReplicaReport(
                resource=resource.id,
                node=node,
                state=state,
                text=text,
                source="redis-cli info replication",
                line=text,
            )


def _ask_mysql_replicas(
    pacemaker: Pacemaker, cluster: ClusterState, worlds: Mapping[str, World]
) -> Iterator[ReplicaReport]:
    for resource in _replicated(pacemaker, "mysql"):
        for node in _nodes_in_role(cluster, resource, UNPROMOTED_ROLES):
            if node in worlds:
                yield _ask_mysql(resource, cluster, node, worlds[node])


def _nodes_in_role(cluster: ClusterState, resource: Resource, roles: tuple[str, ...]) -> list[str]:
    return [
        node
        for instance in cluster.resources
        if without_instance_number(instance.id) == resource.id and instance.role.lower() in roles
        for node in instance.nodes
    ]


def _not_asked(resource: Resource, node: str, why: str) -> ReplicaReport:
    return ReplicaReport(resource.id, node, text=f"hadoctor does not log in: {why}")


def _ask_mysql(resource: Resource, cluster: ClusterState, node: str, world: World) -> ReplicaReport:
    login = mysql_login(resource, cluster, node)
    if isinstance(login, Unknown):
        return _not_asked(resource, node, login.why)
    report = ReplicaReport(resource.id, node, source=REPLICA_QUERY)
    if failure := _failed_logins.get((resource.id, node)):
        return report._replace(text=failure)
    answer = world.on_node(mysql_replica_status, *login)
    if isinstance(answer, Unknown):
        return _not_asked(resource, node, answer.why)
    if answer.failure == SYNTAX_ERROR:
        return report._replace(
            text=f"the server no longer has {REPLICA_QUERY}, which its agent uses"
        )
    if answer.failure:
        failure = f"it did not answer to its agent's login ({answer.failure})"
        if answer.failure not in _BEFORE_LOGIN:
            _failed_logins[resource.id, node] = failure
        return report._replace(text=failure)
    fields, report = answer.fields, report._replace(source=answer.query)
    stopped = [name for name in ("IO", "SQL") if fields.get(f"{name}_Running") != "Yes"]
    if not stopped:
        return report._replace(state=CopyState.FOLLOWS)
    error, number = (fields.get(f"Last_{name}", "") for name in ("IO_Error", "SQL_Errno"))
    line = error or (f"Last_SQL_Errno: {number}" if number.strip("0") else "")
    text = f"its {stopped[0]} thread is not running" if fields else "it follows no primary"
    return report._replace(state=CopyState.BROKEN, text=text, line=shorten_and_mask(line) or text)


def _check_redis_replicas(
    resource: Resource, cluster: ClusterState, worlds: Mapping[str, World]
) -> Iterator[tuple[str, _Verdict]]:
    """Yields the node of each replica with its state."""
    replicas = _nodes_in_role(cluster, resource, UNPROMOTED_ROLES)
    primary_node = next(
        (node for node in _nodes_in_role(cluster, resource, PROMOTED_ROLES) if node in worlds), ""
    )
    primary = _ask_redis(resource, worlds[primary_node]) if primary_node and replicas else None
    if isinstance(primary, RedisReplication) and not primary.is_primary:
        primary = Unknown("it does not run as a primary")
    for node in replicas:
        if node in worlds:
            primary_status = primary if isinstance(primary, RedisReplication) else None
            yield node, _check_on_replica(resource, worlds[node], primary_status)
        elif primary is None:
            yield node, _unknown("neither it nor its primary can be asked from here")
        elif isinstance(primary, Unknown):
            yield node, _unknown(f"Redis on {primary_node} cannot be asked ({primary.why})")
        else:
            yield node, _check_on_primary(node, worlds[primary_node], primary, replicas)


def _unknown(why: str) -> _Verdict:
    return CopyState.UNKNOWN, f"its data may be old: {why}"


def _ask_redis(resource: Resource, world: World) -> RedisReplication | Unknown:
    return world.on_node(redis_replication, *redis_paths(resource))


def _check_on_replica(
    resource: Resource, world: World, primary: RedisReplication | None
) -> _Verdict:
    """Returns the state of a replica according to its own status."""
    replica = _ask_redis(resource, world)
    if primary and not isinstance(replica, Unknown) and replica.offset < primary.offset:
        world.pause(CATCH_UP_SECONDS)
        replica = _ask_redis(resource, world)
    if isinstance(replica, Unknown):
        return _unknown(f"Redis cannot be asked ({replica.why})")
    if replica.is_primary:
        return CopyState.BROKEN, "it does not replicate (role:master)"
    if replica.syncing:
        text = "it is still copying the primary's data (master_sync_in_progress:1)"
        return CopyState.CATCHING_UP, text
    if not replica.linked:
        return CopyState.BROKEN, "its link to the primary is down (master_link_status:down)"
    if primary is None:
        text = f"it has not heard from the primary for {replica.silence} s"
        return (CopyState.BROKEN, text) if replica.silence > PRIMARY_SILENCE_MAX else _FOLLOWS
    if replica.replication_id != primary.replication_id:
        text = "it replicates another server than the primary (master_replid differs)"
        return CopyState.BROKEN, text
    behind = primary.offset - replica.offset
    text = f"it is {behind} bytes behind the primary"
    return (CopyState.CATCHING_UP, text) if behind > 0 else _FOLLOWS


def _check_on_primary(
    node: str, world: World, primary: RedisReplication, replicas: list[str]
) -> _Verdict:
    """Returns the state of the replica on `node` according to the primary's status.

    The replica is identified by the node's addresses, because the primary may also have replicas outside
    the cluster."""
    if primary.syncing and len(primary.online) < len(replicas):
        return CopyState.CATCHING_UP, "the primary is still sending its data to a replica"
    if not primary.online:
        return CopyState.BROKEN, "the primary has no replica online"
    addresses = world.resolve(node)
    if isinstance(addresses, Unknown):
        return _unknown(f"its address is unknown ({addresses.why})")
    silences = [primary.online[address] for address in addresses if address in primary.online]
    if not silences:
        # It may connect from an address that its name does not have.
        return _unknown(f"the primary has no replica online with an address of {node}")
    silence = min(silences)
    if silence <= REPLICA_SILENCE_MAX:
        return _FOLLOWS
    state = CopyState.BROKEN if silence > PRIMARY_SILENCE_MAX else CopyState.CATCHING_UP
    return state, f"the primary has not heard from it for {silence} s"


_SENDERS_QUERY = (
    "SELECT application_name, state, coalesce(flush_lsn - '0/0', 0),"
    " pg_current_wal_flush_lsn() - '0/0' FROM pg_stat_replication"
)
_SENDER_ROW = re.compile(r"(?m)^(.*)\|(\w+)\|(\d{1,20})\|(\d{1,20})$")
_SYNCHRONOUS_QUERY = (
    "SELECT current_setting('synchronous_commit'), current_setting('synchronous_standby_names')"
)
_PSQL = (
    "setpriv --reuid={user} --regid={user} --clear-groups"
    " env -u HOME psql -XAtw --host={folder} --port={port} --dbname={database}"
)
"""The agents log in the same way: on the socket, as the server's account, and with its .pgpass, which psql
finds if HOME is not set. The client is the one in the search path, as root must not run a program that the
CIB names."""


def with_all_replica_reports(known: ReplicaReports, world: World) -> ReplicaReports:
    """Returns the reports with those of the MySQL replicas on this node, and with all that
    `with_required_replicas` adds."""
    known = with_required_replicas(known, world)
    world = best_effort(world)
    local = local_cluster(world, _PROMOTABLE)
    if not isinstance(local, LocalCluster):
        return known
    reports = _ask_mysql_replicas(local.pacemaker, local.cluster, {local.node: world})
    return known._replace(reports=(*known.reports, *reports))


def reports_with_requirements(world: World) -> ReplicaReports | Unknown:
    """Returns the reports with the replicas that the instances on this node require. No agent shows whether
    writes need a replica."""
    known = replica_reports(world)
    if isinstance(known, Unknown) or not known.node:
        return known
    return known._replace(required=tuple(_requirements(ignoring_failures(world))))


def with_required_replicas(known: ReplicaReports, world: World) -> ReplicaReports:
    """Returns the reports with those of the PostgreSQL primaries on this node, and with the replicas that
    the instances on it require.

    The agents for PostgreSQL only look at the replicas at each monitor, and ignore their lag."""
    world = best_effort(world)
    reports = [*known.reports]
    for local, resource, replication in _local_instances(world):
        if replication.kind in POSTGRESQL_KINDS and replication.primaries == [local.node]:
            login = postgresql_login(resource, local.cluster, local.node)
            replicas = [copy.node for copy in replication.replicas]
            if isinstance(login, PostgresqlLogin):
                reports += _ask_postgresql(world, resource.id, login, replicas)
            else:
                reports += (_not_asked(resource, node, login.why) for node in replicas)
    required = known.required or tuple(_requirements(world))
    return known._replace(reports=tuple(reports), required=required)


def _local_instances(world: World) -> Iterator[tuple[LocalCluster, Resource, Replication]]:
    """Yields the replicated resources that have an instance on this node."""
    local = local_cluster(world, _PROMOTABLE)
    if not isinstance(local, LocalCluster):
        return
    for id_, replication in read_replications(local.cluster, local.pacemaker).by_id.items():
        nodes = (*replication.primaries, *(copy.node for copy in replication.replicas))
        if id_ in local.pacemaker.resources and local.node in nodes:
            yield local, local.pacemaker.resources[id_], replication


def _requirements(world: World) -> Iterator[RequiredReplicas]:
    for local, resource, replication in _local_instances(world):
        if replication.kind == "redis":
            yield from _required_by_redis(world, resource, len(replication.replicas))
        elif replication.kind in POSTGRESQL_KINDS:
            login = postgresql_login(resource, local.cluster, local.node)
            nodes = {node.name.lower() for node in local.cluster.nodes}
            if isinstance(login, PostgresqlLogin):
                yield from _required_by_postgresql(world, resource.id, login, nodes)


def _required_by_redis(
    world: World, resource: Resource, replicas: int
) -> Iterator[RequiredReplicas]:
    """Yields what an instance requires, if it answers. `replicas` is their number in the cluster."""
    number = world.on_node(redis_min_replicas, *redis_paths(resource))
    if isinstance(number, int):
        status = _ask_redis(resource, world) if number else None
        online = tuple(status.online) if isinstance(status, RedisReplication) else ()
        # Any replica counts for Redis, so only the number of those outside the cluster matters.
        required = RequiredReplicas(
            resource.id, number, "min-replicas-to-write", outside=online[replicas:]
        )
        is_known = isinstance(status, RedisReplication) and status.is_primary
        yield required._replace(connected=online[:replicas]) if is_known else required


def _required_by_postgresql(
    world: World, resource: str, login: PostgresqlLogin, nodes: set[str]
) -> Iterator[RequiredReplicas]:
    """Yields what an instance requires, if it answers. `nodes` has the cluster's nodes in lower case."""
    if answer := _query_postgresql(world, login, _SYNCHRONOUS_QUERY):
        commit, _, standbys = answer.partition("|")
        number, names = read_standby_names("" if commit in ("off", "local") else standbys)
        senders = _read_senders(world, login) if number else None
        streaming = {name for name, item in (senders or {}).items() if item.state == "streaming"}
        yield RequiredReplicas(
            resource,
            number,
            "synchronous_standby_names",
            names,
            outside=tuple(sorted(streaming - nodes)),
            connected=None if senders is None else tuple(sorted(streaming & nodes)),
        )


def read_standby_names(value: str) -> tuple[int, tuple[str, ...]]:
    """Returns the number and the names in a value of synchronous_standby_names, such as `ANY 2 (a, b, c)`."""
    text = value.strip().lower()
    counted = re.fullmatch(r"(?s)(?:(?:any|first)\s+)?(\d{1,9})\s*\((.*)\)", text)
    names = re.findall(r'"[^"]*"|[^\s,"]+', counted[2] if counted else text)
    return int(counted[1]) if counted else min(len(names), 1), tuple(
        name.strip('"') for name in names
    )


class _Sender(NamedTuple):
    """A row of pg_stat_replication. Positions in the write-ahead log are in bytes."""

    state: str
    replica_position: int
    primary_position: int


def _ask_postgresql(
    world: World, resource: str, login: PostgresqlLogin, replicas: list[str]
) -> Iterator[ReplicaReport]:
    """Yields a report for each replica, or nothing if the primary cannot be asked. A replica is current once
    it has stored all that the primary had at the first query: a promotion applies it, even if its replay is
    paused or delayed."""
    senders = _read_senders(world, login)
    wanted = max((sender.primary_position for sender in (senders or {}).values()), default=0)
    if senders and any(sender.replica_position < wanted for sender in senders.values()):
        world.pause(CATCH_UP_SECONDS)
        senders = _read_senders(world, login)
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
        yield ReplicaReport(
            resource=resource,
            node=node,
            state=state,
            text=text,
            source="pg_stat_replication",
            line=text,
        )


def _query_postgresql(world: World, login: PostgresqlLogin, query: str) -> str | None:
    folders = (
        path for path in login.folders if not is_absent(world, f"{path}/.s.PGSQL.{login.port}")
    )
    folder = next(folders, "")
    if not folder:
        return None
    command = _PSQL.format(folder=folder, **login._asdict())
    result = world.run(*command.split(), f"--command={query}")
    return None if isinstance(result, Unknown) or not result.ok else result.out


def _read_senders(world: World, login: PostgresqlLogin) -> dict[str, _Sender] | None:
    """Returns the primary's connections to replicas by their names in lower case; None without an answer."""
    answer = _query_postgresql(world, login, _SENDERS_QUERY)
    if answer is None:
        return None
    rows = _SENDER_ROW.findall(answer)
    # An account without the right to see the statistics gets rows without a state.
    if len(rows) != len(answer.splitlines()):
        return None
    # A replica that has rebooted may still have its old connection. The one that is further ahead counts.
    return {
        name.lower(): _Sender(state, int(replica), int(primary))
        for name, state, replica, primary in sorted(rows, key=lambda row: int(row[2]))
    }


PROBES = (
    Probe(ReplicaReports, "replicas", replica_reports),
    Probe(ReplicaReports, "replicas", reports_with_requirements, is_intrusive=True),
)
READS = tuple(
    f"{_PSQL.format(**PSQL_VALUES)} --command={re.escape(query)}"
    for query in (_SENDERS_QUERY, _SYNCHRONOUS_QUERY)
)
"""The commands and files that these probes may read: see `declarations`."""
