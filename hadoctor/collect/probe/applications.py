"""Declares the probes for what the cluster runs.

* `agents` finds the installed resource agents and fence agents.
* `drbd_status` reads the state of DRBD, and `hana` the replication hooks of HANA.
* `binds` finds the addresses that services bind, and `config_digests` hashes their configuration files."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from hadoctor.collect.inputs.snapshot import NodeText, pacemaker_of
from hadoctor.collect.probe.configuration import CIB_PATH, parse_ini, read_cib
from hadoctor.collect.probe.corosync import running_map
from hadoctor.collect.probe.gather import Probe, best_effort, is_unanswered
from hadoctor.collect.probe.pacemaker import query_cluster
from hadoctor.collect.probe.query import error_line, run_checked
from hadoctor.collect.probe.routes import own_interfaces
from hadoctor.collect.probe.systemd import PRIMITIVE_TAG
from hadoctor.collect.probe.tasks import (
    file_digests,
    file_excerpts,
    refused_by_sudo,
)
from hadoctor.collect.probe.world import World, is_absent
from hadoctor.facts import Missing, Unknown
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
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.model.host_files import BIND_LINE_PATTERNS, SERVICE_CONFIG_FILES, read_binds
from hadoctor.model.pacemaker.agent_info import floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import CONFIG_FILES
from hadoctor.target import DEFAULT_TARGETS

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
        if not isinstance(types, Unknown):
            ocf_agents += [f"{provider}:{type_}" for type_ in types]
    installed = InstalledAgents(
        tuple(ocf_agents), tuple(program for program in programs if program.startswith("fence_"))
    )
    stored = best_effort(world).read(CIB_PATH)
    used = {} if isinstance(stored, Unknown) else dict(_used_agents(stored, installed))
    broken = (_find_agent_defect(best_effort(world), agent, path) for agent, path in used.items())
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


HANA_MAX = 8
"""Maximum number of databases, and of the hooks and sites of each."""
HOOK_LINES = r"^[[:blank:]]*(\[|(provider|path)[[:blank:]]*=)"
"""A pattern for the lines of global.ini that define hooks. The other lines may contain secrets."""
HOOK_SCRIPT = r"/[\w./+-]{1,250}"
_NO_FILE = "No such file or directory"


def hana_databases(world: World) -> HanaDatabases | Unknown:
    world = best_effort(world)
    text = read_cib(world)
    if not isinstance(text, NodeText):
        return text
    if b"SAPHana" not in text.data:
        return HanaDatabases()
    from hadoctor.model.pacemaker.agent_info import hana_databases as find_databases
    from hadoctor.model.pacemaker.agent_info import hana_sites

    pacemaker = pacemaker_of(text, DEFAULT_TARGETS)
    if pacemaker is None:
        return Unknown("the CIB cannot be read")
    sids = list(find_databases(pacemaker))[:HANA_MAX]
    return HanaDatabases(
        tuple(_check_database(world, sid, hana_sites(pacemaker, sid)[:HANA_MAX]) for sid in sids)
    )


def _check_database(world: World, sid: str, sites: list[str]) -> HanaDatabase:
    """Returns the hooks of a database, and the commands of its hook that sudo would refuse."""
    database = HanaDatabase(sid)
    hooks = _read_hooks(world, database.global_ini_path)
    if not isinstance(hooks, Unknown):
        database = database._replace(hooks=hooks)
    elif hooks.kind is Missing.NO_FILE:
        # A node without HANA, such as one that only votes.
        return HanaDatabase(sid, None, None, hooks.why, hooks.why)
    else:
        database = database._replace(hooks=None, why_hooks_unknown=hooks.why)
    # The commands with which the hook reports the state of the replication to Pacemaker.
    commands = [
        f"/usr/sbin/crm_attribute -n hana_{sid.lower()}_site_srHook_{site} -v {state}"
        " -t crm_config -s SAPHanaSR"
        for site in sites or ["*"]
        for state in ("SFAIL", "SOK")
    ]
    refused = world.on_node(refused_by_sudo, database.user, commands)
    if isinstance(refused, Unknown):
        return database._replace(refused_commands=None, why_sudo_unknown=refused.why)
    return database._replace(refused_commands=refused)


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
    path, so a path with other characters than those of `HOOK_SCRIPT` is not checked."""
    if not re.fullmatch(HOOK_SCRIPT, hook.script) or not hook.path:
        return False
    result = world.run("ls", "-L", hook.script, f"{hook.script}c")
    return not isinstance(result, Unknown) and result.err.count(_NO_FILE) == 2


_GREP_ARGUMENTS = f"{re.escape(HOOK_LINES)} {HanaDatabase('[A-Z0-9]{3}').global_ini_path}"
"""A regular expression for the arguments of the grep that finds the hooks of HANA."""


SERVICE_BINDS_SIZE_MAX = 1 << 20
"""Maximum number of bytes to read from a file."""
SERVICE_BINDS_FILES_MAX = 200
"""Maximum number of files to read for a program."""


def service_binds(world: World) -> ServiceBinds:
    addresses = []
    for program in SERVICE_CONFIG_FILES:
        for bind in read_binds(program, _config_texts(best_effort(world), program)):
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
    if isinstance(contents, Unknown):
        return
    for path, data in contents.items():
        yield path, data.decode("latin-1")


SERVICE_CONFIGS_SIZE_MAX = 1 << 20
"""Maximum number of bytes to read from a file."""
SERVICE_CONFIGS_FILES_MAX = 200
"""Maximum number of files to read."""


def service_configs(world: World) -> ServiceConfigs | Unknown:
    locations = sorted({path for paths in CONFIG_FILES.values() for path in paths.split()})
    # A file that does not exist gets no digest.
    paths = [path for location in locations for path in _expand_folder(world, location)]
    # A floating address is the same in the files of all nodes, although only one node has it.
    floating = _floating_addresses(best_effort(world))
    own = tuple(word for word in host_names_and_addresses(world) if word not in floating)
    neutral_digests = world.on_node(
        file_digests, paths[:SERVICE_CONFIGS_FILES_MAX], SERVICE_CONFIGS_SIZE_MAX, own
    )
    if isinstance(neutral_digests, Unknown):
        return neutral_digests
    exact_digests = world.on_node(file_digests, list(neutral_digests), SERVICE_CONFIGS_SIZE_MAX, ())
    if isinstance(exact_digests, Unknown):
        return exact_digests
    return ServiceConfigs(
        tuple(
            ServiceConfig(path, digest, exact_digests.get(path, ""))
            for path, digest in neutral_digests.items()
        )
    )


def _floating_addresses(world: World) -> set[bytes]:
    text = read_cib(world)
    pacemaker = None if isinstance(text, Unknown) else pacemaker_of(text, DEFAULT_TARGETS)
    addresses = floating_addresses(pacemaker) if pacemaker else ()
    return {str(address.literal).encode() for address in addresses if address.literal}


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
    """Yields the names and addresses of this host, which `content_digest` ignores so that the files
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


PROBES = (
    Probe(InstalledAgents, "agents", installed_agents),
    Probe(Drbd, "DRBD", drbd, runs_on_bundles=True),
    Probe(HanaDatabases, "HANA's hooks", hana_databases),
    Probe(ServiceBinds, "addresses of services", service_binds),
    Probe(ServiceConfigs, "services' files", service_configs),
)


READS = (
    "/proc/drbd",
    "drbdsetup status --json",
    f"grep -a -i -E {_GREP_ARGUMENTS}",
    f"ls -L {HOOK_SCRIPT} {HOOK_SCRIPT}",
    "sudo -n -ll -U [a-z0-9]{3}adm",
)
"""The commands and files that these probes may read: see `declarations`."""
