"""Probes for what the cluster runs: agents, DRBD, HANA, replicas, and the configurations of services.

A query that fails makes the probe's whole fact Unknown, unless it is made through `optional(world)`. With
`expecting(world, kind)`, that kind of failure counts as an ordinary answer."""

from __future__ import annotations

import fnmatch
import posixpath
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from hadoctor.collect.inputs.snapshot import NodeText, pacemaker_of
from hadoctor.collect.probe.configuration import CIB_PATH, parse_ini, read_cib
from hadoctor.collect.probe.corosync import running_map
from hadoctor.collect.probe.gather import Probe, expecting, is_unanswered, optional
from hadoctor.collect.probe.pacemaker import query_cluster
from hadoctor.collect.probe.query import error_line, field_value, run_checked
from hadoctor.collect.probe.routes import own_interfaces
from hadoctor.collect.probe.systemd import PRIMITIVE_TAG
from hadoctor.collect.probe.tasks import (
    RedisReplication,
    file_digests,
    file_excerpts,
    read_log_file,
    redis_replication,
    refused_by_sudo,
)
from hadoctor.collect.probe.world import CommandResult, World, is_absent
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.logs.events import shorten_and_mask
from hadoctor.facts.node.applications import (
    DRBD_CLIENT,
    BrokenAgent,
    Drbd,
    DrbdPeer,
    DrbdResource,
    HanaDatabase,
    HanaDatabases,
    HanaHook,
    InstalledAgents,
    ServiceBind,
    ServiceBinds,
    ServiceConfig,
    ServiceConfigs,
)
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.replication import (
    POSTGRESQL_KINDS,
    CopyState,
    ReplicaReport,
    ReplicaReports,
    read_replications,
    replication_kind,
)
from hadoctor.model.host_files import BIND_LINE_PATTERNS, SERVICE_CONFIG_FILES, read_binds
from hadoctor.model.pacemaker.agent_info import setting_text
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import PROMOTED_ROLES, UNPROMOTED_ROLES, Resource
from hadoctor.model.pacemaker.services import CONFIG_FILES, service_of
from hadoctor.target import DEFAULTS

# The installed resource and fence agents, from the folders that Pacemaker searches.

OCF_FOLDER = "/usr/lib/ocf/resource.d"
FENCE_AGENT_FOLDER = "/usr/sbin"
_ATTRIBUTE = re.compile(r'\b(class|provider|type)="([^"]*)"')
_INTERPRETER = re.compile(rb"#![ \t]*(/[^ \t\n\0]{1,250})")


def installed_agents(world: World) -> InstalledAgents | Unknown:
    providers, programs = world.names(OCF_FOLDER), world.names(FENCE_AGENT_FOLDER)
    if isinstance(providers, Unknown):
        return providers
    if isinstance(programs, Unknown):
        return programs
    ocf_agents = []
    for provider in providers:
        types = world.names(f"{OCF_FOLDER}/{provider}")
        ocf_agents += [
            f"{provider}:{type_}" for type_ in (() if isinstance(types, Unknown) else types)
        ]
    installed = InstalledAgents(
        tuple(ocf_agents), tuple(program for program in programs if program.startswith("fence_"))
    )
    stored = optional(world).read(CIB_PATH)
    used = {} if isinstance(stored, Unknown) else dict(_used_agents(stored, installed))
    broken = (_find_agent_defect(optional(world), agent, path) for agent, path in used.items())
    return installed._replace(broken=tuple(agent for agent in broken if agent))


def _used_agents(stored: bytes, installed: InstalledAgents) -> Iterator[tuple[str, str]]:
    """Yields the name and path of each installed agent that a stored CIB uses."""
    for element in PRIMITIVE_TAG.finditer(stored):
        attributes = dict(_ATTRIBUTE.findall(element[0].decode("utf-8", "replace")))
        class_, provider, type_ = (attributes.get(key, "") for key in ("class", "provider", "type"))
        if class_ == "ocf" and installed.has(class_, provider, type_):
            yield f"ocf:{provider}:{type_}", f"{OCF_FOLDER}/{provider}/{type_}"
        elif class_ == "stonith" and type_ in installed.fence:
            yield f"stonith:{type_}", f"{FENCE_AGENT_FOLDER}/{type_}"


def _find_agent_defect(world: World, agent: str, path: str) -> BrokenAgent | None:
    """Returns why an agent cannot run: it is not executable, or its interpreter is missing. Returns None
    otherwise."""
    file_stat = world.stat(world.real(path))
    if isinstance(file_stat, Unknown) or file_stat.kind != "file":
        return None
    # Agents run as root, for whom any of the three bits is enough.
    if not file_stat.mode & 0o111:
        return BrokenAgent(agent, path, file_stat.mode)
    script = world.read(path, 512)
    shebang = None if isinstance(script, Unknown) else _INTERPRETER.match(script)
    program = shebang[1].decode("utf-8", "replace") if shebang else ""
    if program and is_absent(world, world.real(program)):
        return BrokenAgent(agent, path, file_stat.mode, program)
    return None


# Reads the state of DRBD; never brings a resource up or connects it.

_MINOR = re.compile(r" *(\d+): cs:(\w+) ro:(\w+)/(\w+) ds:(\w+)/(\w+)")
"""A device in /proc/drbd. The groups are: 1 minor number, 2 connection state, 3 and 4 the roles of this
node and its peer, 5 and 6 their disk states."""


def drbd(world: World) -> Drbd | Unknown:
    data = world.read("/proc/drbd", 1 << 20)
    if isinstance(data, Unknown):
        return data if is_unanswered(data) else Unknown("the kernel module of DRBD is not loaded")
    text = data.decode("utf-8", "replace")
    if re.match(r"version: 8\.", text):
        return read_proc_drbd(text)
    result = run_checked(world, "drbdsetup", "status", "--json")
    if isinstance(result, Unknown):
        return result
    return read_drbd_status(result.out) or Unknown("drbdsetup status --json: no JSON")


def read_proc_drbd(text: str) -> Drbd:
    """Reads /proc/drbd of DRBD 8.4, which has minor numbers instead of names, and only one peer."""
    return Drbd(
        tuple(
            DrbdResource(
                f"drbd{row[1]}", row[3], (row[5],), (DrbdPeer("", row[2], row[4], (row[6],)),)
            )
            for row in map(_MINOR.match, text.splitlines())
            if row
        )
    )


def read_drbd_status(text: str) -> Drbd | None:
    """Reads the output of `drbdsetup status --json`. Returns None if it is not JSON."""
    import json

    try:
        document = json.loads(text)
    except (ValueError, RecursionError):
        return None
    return Drbd(tuple(_read_drbd_resource(resource) for resource in _json_objects(document)))


def _json_objects(value: Any) -> list[dict[str, Any]]:
    return [item for item in value if isinstance(item, dict)] if isinstance(value, list) else []


def _json_string(value: Any) -> str:
    return value if isinstance(value, str) else ""


def _read_drbd_resource(resource: dict[str, Any]) -> DrbdResource:
    return DrbdResource(
        _json_string(resource.get("name")),
        _json_string(resource.get("role")),
        tuple(_disk_state(device) for device in _json_objects(resource.get("devices"))),
        tuple(_read_drbd_peer(peer) for peer in _json_objects(resource.get("connections"))),
    )


def _disk_state(device: dict[str, Any]) -> str:
    """Returns the state of a device's disk, or `DRBD_CLIENT` if the node intentionally has no disk."""
    return DRBD_CLIENT if device.get("client") is True else _json_string(device.get("disk-state"))


def _read_drbd_peer(connection: dict[str, Any]) -> DrbdPeer:
    states = (
        _json_string(device.get("replication-state"))
        for device in _json_objects(connection.get("peer_devices"))
    )
    return DrbdPeer(
        _json_string(connection.get("name")),
        # A running resynchronization replaces the connection state, as in 8.4, which has a single state for
        # both.
        next(
            (state for state in states if state.startswith("Sync")),
            _json_string(connection.get("connection-state")),
        ),
        _json_string(connection.get("peer-role")),
        tuple(
            _json_string(device.get("peer-disk-state"))
            for device in _json_objects(connection.get("peer_devices"))
        ),
    )


# The replication hook of each HANA database that has a resource. HANA's files are often on NFS, so
# only commands with a time limit touch them.

HANA_MAX = 8
"""Maximum number of databases, and of the hooks and sites of each."""
HOOK_LINES = r"^[[:blank:]]*(\[|(provider|path)[[:blank:]]*=)"
"""A pattern for the lines of global.ini that define hooks. The other lines may contain secrets."""
_SCRIPT = r"/[\w./+-]{1,250}"
_NO_FILE = "No such file or directory"


def hana_databases(world: World) -> HanaDatabases | Unknown:
    world = optional(world)
    text = read_cib(world)
    if not isinstance(text, NodeText):
        return text
    if b"SAPHana" not in text.data:
        return HanaDatabases()
    from hadoctor.model.pacemaker.agent_info import hana_databases as find_databases
    from hadoctor.model.pacemaker.agent_info import hana_sites

    pacemaker = pacemaker_of(text, DEFAULTS)
    if pacemaker is None:
        return Unknown("the CIB cannot be read")
    sids = list(find_databases(pacemaker))[:HANA_MAX]
    return HanaDatabases(
        tuple(_check_database(world, sid, hana_sites(pacemaker, sid)[:HANA_MAX]) for sid in sids)
    )


def _check_database(world: World, sid: str, sites: list[str]) -> HanaDatabase:
    """Returns the hooks of a database, and the commands of its hook that sudo would refuse."""
    database = HanaDatabase(sid)
    hooks = _read_hooks(world, database.settings)
    if not isinstance(hooks, Unknown):
        database = database._replace(hooks=hooks)
    elif hooks.kind is Missing.NO_FILE:
        # A node without HANA, such as one that only votes.
        return HanaDatabase(sid, None, None, hooks.why, hooks.why)
    else:
        database = database._replace(hooks=None, unread=hooks.why)
    # The commands with which the hook reports the state of the replication to Pacemaker.
    commands = [
        f"/usr/sbin/crm_attribute -n hana_{sid.lower()}_site_srHook_{site} -v {state}"
        " -t crm_config -s SAPHanaSR"
        for site in sites or ["*"]
        for state in ("SFAIL", "SOK")
    ]
    refused = world.on_node(refused_by_sudo, database.user, commands)
    if isinstance(refused, Unknown):
        # `unasked` says why sudo could not be queried, as `unread` says why global.ini could not be read.
        return database._replace(refused=None, unasked=refused.why)
    return database._replace(refused=refused)


def _read_hooks(world: World, path: str) -> tuple[HanaHook, ...] | Unknown:
    result = world.run("grep", "-a", "-i", "-E", HOOK_LINES, path)
    if isinstance(result, Unknown):
        return result
    if result.code not in (0, 1) or result.err:
        return Unknown(
            error_line(result), Missing.NO_FILE if _NO_FILE in result.err else Missing.OTHER
        )
    hooks = [
        HanaHook(keys["provider"], keys.get("path", ""))
        for name, keys in parse_ini(result.out.splitlines()).items()
        if name.startswith("ha_dr_provider_") and keys.get("provider")
    ]
    return tuple(
        hook._replace(missing=index < HANA_MAX and _is_script_missing(world, hook))
        for index, hook in enumerate(hooks)
    )


def _is_script_missing(world: World, hook: HanaHook) -> bool:
    """Returns whether a hook's script certainly does not exist.

    HANA also loads a compiled script (`.pyc`), so `ls` must miss both files. HANA replaces variables in the
    path, so a path with other characters than those of `_SCRIPT` is not checked."""
    if not re.fullmatch(_SCRIPT, hook.script) or not hook.path:
        return False
    result = world.run("ls", "-L", hook.script, f"{hook.script}c")
    return not isinstance(result, Unknown) and result.err.count(_NO_FILE) == 2


_GREP_ARGUMENTS = f"{re.escape(HOOK_LINES)} {HanaDatabase('[A-Z0-9]{3}').settings}"
"""A regular expression for the arguments with which `_read_hooks` runs grep, for READS."""


# Finds the addresses that services bind.

SERVICE_BINDS_SIZE_MAX = 1 << 20
"""Maximum number of bytes to read from a file."""
SERVICE_BINDS_FILES_MAX = 200
"""Maximum number of files to read for a program."""


def service_binds(world: World) -> ServiceBinds:
    addresses = []
    for program in SERVICE_CONFIG_FILES:
        for bind in read_binds(program, _config_texts(optional(world), program)):
            addresses.append(
                ServiceBind(program, bind.path, bind.line, str(bind.literal), bind.port)
            )
    return ServiceBinds(tuple(addresses))


def _config_texts(world: World, program: str) -> Iterator[tuple[str, str]]:
    """Yields the path and the relevant lines of a program's main configuration files, and of the files that
    they include."""
    main = dict(
        _read_bind_lines(
            world, program, [path for path in SERVICE_CONFIG_FILES[program] if "*" not in path]
        )
    )
    yield from main.items()
    for path in SERVICE_CONFIG_FILES[program]:
        folder, _, name = path.rpartition("/")
        # Files such as `/etc/x/conf.d/*.conf` are only read if a main file mentions `conf.d/*.conf`, and so
        # includes them.
        if "*" not in name or f"{folder.rpartition('/')[2]}/{name}" not in "".join(main.values()):
            continue
        names = world.names(folder)
        if not isinstance(names, Unknown):
            included = (
                entry
                for entry in names[:SERVICE_BINDS_FILES_MAX]
                if entry.endswith(name[1:]) and not entry.startswith(".")
            )
            yield from _read_bind_lines(world, program, [f"{folder}/{entry}" for entry in included])


def _read_bind_lines(world: World, program: str, paths: list[str]) -> Iterator[tuple[str, str]]:
    contents = world.on_node(
        file_excerpts, paths, SERVICE_BINDS_SIZE_MAX, BIND_LINE_PATTERNS[program]
    )
    for path, data in () if isinstance(contents, Unknown) else contents.items():
        yield path, data.decode("latin-1")


# Hashes of the configuration files of clustered services.

SERVICE_CONFIGS_SIZE_MAX = 1 << 20
"""Maximum number of bytes to read from a file."""
SERVICE_CONFIGS_FILES_MAX = 200
"""Maximum number of files to read."""


def service_configs(world: World) -> ServiceConfigs | Unknown:
    locations = sorted({path for paths in CONFIG_FILES.values() for path in paths.split()})
    # A file that does not exist gets no digest.
    paths = [path for location in locations for path in _expand_folder(world, location)]
    own = tuple(host_names_and_addresses(world))
    hashes = world.on_node(
        file_digests, paths[:SERVICE_CONFIGS_FILES_MAX], SERVICE_CONFIGS_SIZE_MAX, own
    )
    if isinstance(hashes, Unknown):
        return hashes
    # `hashes` ignore the host's own names and addresses, while these digests include them.
    plain = world.on_node(file_digests, list(hashes), SERVICE_CONFIGS_SIZE_MAX, ())
    if isinstance(plain, Unknown):
        return plain
    return ServiceConfigs(
        tuple(ServiceConfig(path, digest, plain.get(path, "")) for path, digest in hashes.items())
    )


def _expand_folder(world: World, location: str) -> list[str]:
    """Returns the configuration files in `location` if it ends with a slash, and otherwise `location`
    itself."""
    if not location.endswith("/"):
        return [location]
    names = world.names(location.rstrip("/"))
    if isinstance(names, Unknown):
        return []
    return [location + name for name in names if name.endswith((".conf", ".res", ".exports"))]


def host_names_and_addresses(world: World) -> Iterator[bytes]:
    """Yields the names and addresses of this host, which `tasks.content_digest` ignores so that the files
    of different nodes can be compared. The longest come first, so that none is replaced only in part."""
    hostname = world.read("/proc/sys/kernel/hostname", 256)
    interfaces = own_interfaces(world)
    words = set()
    if not isinstance(hostname, Unknown):
        name = hostname.strip()
        words |= {name, name.partition(b".")[0]}
    if not isinstance(interfaces, Unknown):
        words |= {
            str(address.literal).encode()
            for address in interfaces.addresses
            if not address.literal.loopback
        }
    yield from sorted(filter(None, words), key=lambda word: (-len(word), word))


# Asks the instances of a promotable clone (Redis, MySQL) whether they replicate, which the CIB does not show.

PRIMARY_SILENCE_MAX = 12
"""Seconds without a message from a Redis primary after which its replica is unfit. An idle primary pings
every 10 s by default. The link's status is not enough, as Redis reports a dead link as up for 60 s."""
REPLICA_SILENCE_MAX = 2
"""Seconds without a message from a Redis replica after which it is unfit. A replica reports to its primary
every second."""
CATCH_UP_SECONDS = 1.0
"""Replication is asynchronous, so a replica gets this many seconds to reach its primary's offset."""


REPLICATION_ERRORS = (
    "unable to auth to master",
    "master aborted replication",
    "error reply to ping from master",
    "unexpected reply to psync",
    "error condition on socket for sync",
    "timeout connecting to the master",
    "could not receive data from wal stream",
    "could not start wal streaming",
    "could not connect to the primary server",
    "database system identifier differs",
    "is not a child of this server",
    "forked off current database system",
)
"""Texts in the lines with which Redis and PostgreSQL explain a broken replication, the best first."""
RECENT_ERROR_SECONDS = 120
_PROMOTABLE = rb'"promotable"|<master '
"""Matches a CIB that may have a promotable resource."""
_Verdict = tuple[CopyState, str]
"""The state of a replica, with the reason as a clause for a message, such as "it follows no primary"."""
_FOLLOWS: _Verdict = CopyState.FOLLOWS, ""
_MYSQL_CLIENTS = ("mariadb", "mysql")
_MYSQL_OPTIONS = "--no-defaults --protocol=socket --connect-timeout=2 --vertical"
_MYSQL_QUERY = "SHOW SLAVE STATUS"
MYSQL_CONNECTIONS = "SELECT @@max_connections AS allowed; SHOW STATUS LIKE 'Threads_connected'"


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
        pacemaker_of(text, DEFAULTS),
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


def replica_reports(world: World) -> ReplicaReports | Unknown:
    local = local_cluster(world, _PROMOTABLE)
    if not isinstance(local, LocalCluster):
        return local or ReplicaReports()
    # No failed query may make the whole fact unknown: a service that does not answer is recorded in its
    # report, and a log only adds details.
    for kind in Missing:
        world = expecting(world, kind)
    pacemaker, cluster, node = local
    reports = ask_replicas(pacemaker, cluster, {node: world})
    errors = (
        _logged_error(world, pacemaker.resources[id_], copy.report)
        for id_, replication in read_replications(cluster, pacemaker, None, reports).by_id.items()
        for copy in replication.replicas
        if copy.node == node
        and copy.report.state is CopyState.BROKEN
        and id_ in pacemaker.resources
    )
    return ReplicaReports(reports, tuple(filter(None, errors)), node)


def _logged_error(world: World, resource: Resource, report: ReplicaReport) -> ReplicaReport | None:
    """Returns the report with the line in which the service has lately explained its broken replication."""
    since = int(world.now()) - RECENT_ERROR_SECONDS
    # Each search text is mapped to the number of lines to read before a match.
    search_texts = dict.fromkeys(REPLICATION_ERRORS, 0)
    for path in recent_logs(world, service_of(resource).logs, since):
        excerpt = world.on_node(read_log_file, path, 0, search_texts)
        # One attempt to connect logs up to four such lines, so the last four are taken, the latest first.
        records = () if isinstance(excerpt, Unknown) else excerpt.records[:-5:-1]
        latest = [record for record in records if record.time >= records[0].time - 2]
        for error in REPLICATION_ERRORS:
            if line := next((entry.line for entry in latest if error in entry.line.lower()), ""):
                return report._replace(source=path, line=shorten_and_mask(line))
    return None


def recent_logs(world: World, patterns: Iterable[str], since: float) -> Iterator[str]:
    """Yields the files that match a pattern in their last component, and were written since a time."""
    for pattern in patterns:
        folder, name = posixpath.split(pattern)
        names = world.names(folder) if folder.startswith("/") else ()
        matches = [] if isinstance(names, Unknown) else fnmatch.filter(names, name)[-100:]
        paths = [f"{folder}/{match}" for match in matches]
        for path, state in zip(paths, world.stats(paths), strict=True):
            if not isinstance(state, Unknown) and state.kind == "file" and state.modified >= since:
                yield path


def ask_replicas(
    pacemaker: Pacemaker, cluster: ClusterState, worlds: Mapping[str, World]
) -> tuple[ReplicaReport, ...]:
    """Asks the services whose agents do not show the state of their replicas. `worlds` has the nodes that
    can be queried."""
    reports: list[ReplicaReport] = []
    for resource in pacemaker.services:
        kind = replication_kind(resource) if resource.promotable is not False else ""
        replicas = _nodes_in_role(cluster, resource, UNPROMOTED_ROLES) if kind else []
        if kind == "redis":
            reports += (
                ReplicaReport(resource.id, node, state, text, "redis-cli info replication", text)
                for node, (state, text) in _check_redis_replicas(resource, cluster, worlds)
            )
        elif kind == "mysql":
            reports += (
                _ask_mysql(resource, node, worlds[node]) for node in worlds if node in replicas
            )
    return tuple(reports)


def _nodes_in_role(cluster: ClusterState, resource: Resource, roles: tuple[str, ...]) -> list[str]:
    return [
        node
        for instance in cluster.resources
        if without_instance_number(instance.id) == resource.id and instance.role.lower() in roles
        for node in instance.nodes
    ]


def query_mysql(resource: Resource, world: World, query: str) -> CommandResult | None:
    """Asks the server on its socket, where most installations let root in without a password. Returns None
    if there is no socket or no client."""
    sockets = (path for path in service_of(resource).socket if not is_absent(world, path))
    path = next((path for path in sockets if re.fullmatch(_SCRIPT, path)), "")
    arguments = (*_MYSQL_OPTIONS.split(), f"--socket={path}", f"--execute={query}")
    results = (world.run(client, *arguments) for client in _MYSQL_CLIENTS if path)
    return next((result for result in results if not isinstance(result, Unknown)), None)


def _ask_mysql(resource: Resource, node: str, world: World) -> ReplicaReport:
    report = ReplicaReport(resource.id, node, source=_MYSQL_QUERY)
    result = query_mysql(resource, world, _MYSQL_QUERY)
    if result is None or not result.ok:
        return report
    stopped = [
        thread
        for thread in ("IO", "SQL")
        if field_value(result.out, f"Slave_{thread}_Running") != "Yes"
    ]
    if not stopped:
        return report._replace(state=CopyState.FOLLOWS)
    # The text of an SQL error quotes the data, so only its number is kept.
    error, number = (field_value(result.out, f"Last_{name}") for name in ("IO_Error", "SQL_Errno"))
    line = error or (f"Last_SQL_Errno: {number}" if number.strip("0") else "")
    text = f"its {stopped[0]} thread is not running" if result.out else "it follows no primary"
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
    if isinstance(primary, RedisReplication) and not primary.primary:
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
    folder = setting_text(resource.param("rundir")) or "/var/run/redis"
    name = setting_text(resource.param("socket_name")) or "redis.sock"
    return world.on_node(
        redis_replication, f"{folder}/{name}", setting_text(resource.param("config"))
    )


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
    if replica.primary:
        return CopyState.BROKEN, "it does not replicate (role:master)"
    if replica.syncing:
        text = "it is still copying the primary's data (master_sync_in_progress:1)"
        return CopyState.CATCHING_UP, text
    if not replica.linked:
        return CopyState.BROKEN, "its link to the primary is down (master_link_status:down)"
    if primary is None:
        text = f"it has not heard from the primary for {replica.silence} s"
        return (CopyState.BROKEN, text) if replica.silence > PRIMARY_SILENCE_MAX else _FOLLOWS
    # `history` is Redis's replication ID, which a primary shares with its replicas.
    if replica.history != primary.history:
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


# Asks a PostgreSQL primary about its replicas. Its agent only does so at each monitor, and ignores their lag.

_SENDERS_QUERY = (
    "SELECT application_name, state, coalesce(flush_lsn - '0/0', 0),"
    " pg_current_wal_flush_lsn() - '0/0' FROM pg_stat_replication"
)
_SENDER_ROW = re.compile(r"(?m)^(.*)\|(\w+)\|(\d{1,20})\|(\d{1,20})$")
_PSQL = (
    "setpriv --reuid={user} --regid={user} --clear-groups"
    " psql -XAtw --host={folder} --port={port} --dbname=template1"
)
"""The agents log in the same way: on the socket, as the server's account. The client is the one in the
search path, as root must not run a program that the CIB names."""
_PSQL_VALUES = {"user": r"[a-z_][\w-]{0,31}", "folder": _SCRIPT, "port": r"\d{1,5}"}


def with_postgresql(known: ReplicaReports, world: World) -> ReplicaReports:
    """Returns the reports with those of the PostgreSQL primaries on this node."""
    world = optional(world)
    local = local_cluster(world, _PROMOTABLE)
    if not isinstance(local, LocalCluster):
        return known
    reports = (
        report
        for id_, replication in read_replications(local.cluster, local.pacemaker).by_id.items()
        if replication.kind in POSTGRESQL_KINDS and replication.primaries == [local.node]
        if (resource := local.pacemaker.resources.get(id_))
        for report in _ask_postgresql(world, resource, [copy.node for copy in replication.replicas])
    )
    return known._replace(reports=(*known.reports, *reports))


class _Sender(NamedTuple):
    """A row of pg_stat_replication. Positions in the write-ahead log are in bytes."""

    state: str
    replica_position: int
    primary_position: int


def _ask_postgresql(
    world: World, resource: Resource, replicas: list[str]
) -> Iterator[ReplicaReport]:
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
    if not all(re.fullmatch(_PSQL_VALUES[name], value) for name, value in values.items()):
        return None
    result = world.run(*_PSQL.format(**values).split(), f"--command={_SENDERS_QUERY}")
    if isinstance(result, Unknown) or not result.ok:
        return None
    rows = _SENDER_ROW.findall(result.out)
    # An account without the right to see the statistics gets rows without a state.
    if len(rows) != len(result.out.splitlines()):
        return None
    # A replica that has rebooted may still have its old connection. The one that is further ahead counts.
    return {
        name.lower(): _Sender(state, int(replica), int(primary))
        for name, state, replica, primary in sorted(rows, key=lambda row: int(row[2]))
    }


REPLICA_PROBES = (Probe(ReplicaReports, "replicas", replica_reports),)
"""Also run by `cli.cluster_input`, which needs only a few of the probes."""
PROBES = (
    *REPLICA_PROBES,
    Probe(InstalledAgents, "agents", installed_agents),
    Probe(Drbd, "DRBD", drbd, in_bundle=True),
    Probe(HanaDatabases, "HANA's hooks", hana_databases),
    Probe(ServiceBinds, "addresses of services", service_binds),
    Probe(ServiceConfigs, "services' files", service_configs),
)
"""The probes that `gather` runs. With `in_bundle`, a probe also runs on a support bundle."""


READS = (
    "/proc/drbd",
    "drbdsetup status --json",
    f"{_PSQL.format(**_PSQL_VALUES)} --command={re.escape(_SENDERS_QUERY)}",
    f"grep -a -i -E {_GREP_ARGUMENTS}",
    f"ls -L {_SCRIPT} {_SCRIPT}",
    "sudo -n -ll -U [a-z0-9]{3}adm",
    *(
        f"{client} {_MYSQL_OPTIONS} --socket={_SCRIPT} --execute=({_MYSQL_QUERY}|{MYSQL_CONNECTIONS})"
        for client in _MYSQL_CLIENTS
    ),
)
"""What this module reads, as regular expressions: the command lines that `gather` lets a probe run, and the
paths that are kept when a support bundle is loaded."""
