"""Records how a host is set up, for comparing nodes and days. It takes too long for every diagnosis, so it
is not in PROBES."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from typing import Any, cast

from hadoctor.collect.inputs.node_subjects import pacemaker_of
from hadoctor.collect.inputs.snapshot import CIB, NodeSnapshot, NodeText
from hadoctor.collect.probe.applications.config_digests import SERVICE_CONFIGS_SIZE_MAX
from hadoctor.collect.probe.commands import run_checked
from hadoctor.collect.probe.config_files import decode_lines
from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.failed_queries import FailureRecordingWorld, best_effort, is_unanswered
from hadoctor.collect.probe.gather import call_or_unknown, gather
from hadoctor.collect.probe.tasks.changed_files import is_public
from hadoctor.collect.probe.tasks.digests import file_digests
from hadoctor.collect.probe.tasks.paths import is_below
from hadoctor.collect.probe.tasks.redaction import redact_line
from hadoctor.collect.probe.world import FileStat, Mounts, World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.inventory import Inventory, UsedFile
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_paths import mount_points, parameter_values, used_paths
from hadoctor.target import DEFAULT_TARGETS
from hadoctor.util.secret_names import mentions_secret

INVENTORY_TIMEOUT = 5.0
"""Seconds for the whole inventory."""
SYSCTL = "/proc/sys"
NETWORK_FOLDERS = ("net/core", "net/ipv4", "net/ipv6", "net/bridge", "net/netfilter", "net/unix")
INTERFACE_FOLDERS = ("net/ipv4/conf", "net/ipv6/conf")
KERNEL_FOLDERS = ("kernel", "vm", "fs", "user")
INTERFACES_MAX = 12
_AUTOMATIC_SYSCTL = re.compile(
    r"hostname|domainname|tainted|(?:tcp|udp)_mem|threads-max|file-max|\w+_kbytes|max_\w+_namespaces"
    r"|tcp_max_(?:orphans|tw_buckets|syn_backlog)|max_\w+_watches|nf_conntrack_(?:buckets|expect_max)"
    r"|perf_\w+|hung_task_warnings|\w+_next_id|\w*(?:secret|_key)\w*|mtu"
)
"""Sysctls that the kernel changes itself, or derives from the free memory at boot."""
_HOST_SPECIFIC_OPTION = re.compile(
    r"(?:BOOT_IMAGE|BOOTIF|(?:net)?root|resume|initrd|ip|rd\..*|.*machine_id)$"
)
"""Kernel options that name the host's own disks and addresses."""
_ROUTING = {
    "route": ("ip", "-4", "route", "show", "table", "all"),
    "IPv6 route": ("ip", "-6", "route", "show", "table", "all"),
    "routing rule": ("ip", "rule", "show"),
    "permanent neighbour": ("ip", "neigh", "show", "nud", "permanent"),
}
_IMPLIED_ROUTE = re.compile(r"^\s|proto (?:kernel|ra)\b|^(?:local|broadcast|multicast|anycast) ")
_TRANSIENT_MOUNT = re.compile(r"/(?:proc|sys|snap|run|var/lib/(?:docker|containers|kubelet|nfs))/")
_RESTRICTIONS = ("ro", "noexec", "nosuid", "nodev")
_PROCESS_LIMIT = re.compile(r"Max (?!processes|pending)(\D+?) {2,}(\w+)")
"""A line of /proc/PID/limits. The limits on processes and pending signals are left out, as they depend on
the free memory at boot."""
SETTINGS_FILES = (
    *(f"/etc/{folder}/pacemaker" for folder in ("default", "sysconfig")),
    *("/etc/nsswitch.conf", "/etc/resolv.conf", "/etc/gai.conf", "/etc/ld.so.preload"),
    *("/etc/security/limits.conf", "/sys/kernel/security/lsm"),
)
SETTINGS_FOLDERS = ("/etc/corosync/uidgid.d", "/etc/modprobe.d", "/etc/security/limits.d")
_PACKAGE_QUERIES = (
    ("dpkg-query", "-W", "-f", "${db:Status-Status} ${Package} ${Version}\\n"),
    ("rpm", "-qa", "--nodigest", "--nosignature", "--qf", "installed %{NAME} %{EVR}\\n"),
)


def with_inventory(world: World, node: NodeSnapshot) -> NodeSnapshot:
    tolerant_world = best_effort(cast("World", FailureRecordingWorld(world)))
    probe = Probe(Inventory, "inventory", lambda _: _inventory(tolerant_world, node))
    return node._replace(
        facts={**node.facts, **gather(world, [probe], timeout=INVENTORY_TIMEOUT).facts}
    )


def _inventory(world: World, node: NodeSnapshot) -> Inventory:
    cib = node.texts.get(CIB)
    pacemaker = pacemaker_of(cib, DEFAULT_TARGETS) if isinstance(cib, NodeText) else None
    parts: dict[str, Callable[[World], Any]] = {
        "packages": _packages,
        "network": _network_sysctls,
        "kernel": lambda world: _sysctls(world, KERNEL_FOLDERS),
        "boot": _kernel_options,
        "routing": _routing,
        "mounts": _mounts,
        "limits": _daemon_limits,
        "settings": _setting_lines,
        "accounts": lambda world: accounts(world, pacemaker),
        "files": lambda world: used_files(world, pacemaker),
    }
    results = world.each(lambda part: call_or_unknown(lambda: part(world)), parts.values())
    known = zip(parts, results, strict=True)
    return Inventory(**{name: part for name, part in known if not isinstance(part, Unknown)})


def _paths_in(world: World, folders: list[str]) -> Iterator[str]:
    for folder, names in zip(folders, world.listings(folders), strict=True):
        if not isinstance(names, Unknown):
            yield from (f"{folder}/{name}" for name in names)


def _network_sysctls(world: World) -> dict[str, str]:
    folders = list(NETWORK_FOLDERS)
    for top in INTERFACE_FOLDERS:
        names = world.names(f"{SYSCTL}/{top}")
        if not isinstance(names, Unknown):
            folders += (f"{top}/{name}" for name in names[:INTERFACES_MAX] if name != "default")
    return _sysctls(world, tuple(folders))


def _sysctls(world: World, folders: tuple[str, ...]) -> dict[str, str]:
    """Returns the sysctls in these folders that have mode 644. The others are counters or secrets, or do
    something when read."""
    listed = _paths_in(world, [f"{SYSCTL}/{folder}" for folder in folders])
    paths = [path for path in listed if not _AUTOMATIC_SYSCTL.fullmatch(path.rpartition("/")[2])]
    states = zip(paths, world.stats(paths), strict=True)
    paths = [
        path for path, state in states if not isinstance(state, Unknown) and state.mode == 0o644
    ]
    # A sysctl's name has dots where its path has slashes, and the other way round (as in the VLAN
    # `eth0.5`).
    swapped = str.maketrans("./", "/.")
    return {
        path[len(SYSCTL) + 1 :].translate(swapped): " ".join(" ".join(decode_lines(data)).split())
        for path, data in zip(paths, world.reads(paths, 4096), strict=True)
        if not isinstance(data, Unknown)
    }


def _kernel_options(world: World) -> dict[str, str] | Unknown:
    data = world.read("/proc/cmdline", 8192)
    if isinstance(data, Unknown):
        return data
    all_words = re.findall(r'(?:"[^"]*"|\S)+', " ".join(decode_lines(data)))
    words = (
        word
        for word in all_words
        if not mentions_secret(word.encode()) and "***" not in redact_line(word)
    )
    options = (word.partition("=") for word in words)
    return {
        name: value or "set" for name, _, value in options if not _HOST_SPECIFIC_OPTION.match(name)
    }


def _routing(world: World) -> tuple[str, ...] | Unknown:
    entries = []
    for label, command in _ROUTING.items():
        result = run_checked(world, *command)
        if isinstance(result, Unknown):
            return result
        for line in result.out.splitlines()[:500]:
            if not _IMPLIED_ROUTE.search(line):
                words = re.sub(r" (?:expires \S+|linkdown|pref medium)", "", line).split()
                entries.append(" ".join((label, *words)))
    return tuple(entries)


def _mounts(world: World) -> dict[str, str] | Unknown:
    data = world.read("/proc/mounts")
    if isinstance(data, Unknown):
        return data
    # The columns are device, mount point, type and options.
    return {
        row[1]: ", ".join(
            (
                row[2],
                *(restriction for restriction in _RESTRICTIONS if restriction in row[3].split(",")),
            )
        )
        for row in map(str.split, decode_lines(data))
        if len(row) > 3 and not _TRANSIENT_MOUNT.match(row[1])
    }


def _daemon_limits(world: World) -> dict[str, str] | Unknown:
    running = world.processes(("corosync", "pacemakerd"))
    if isinstance(running, Unknown):
        return running
    return {
        f"{process.name}, limit of {match[1]}": match[2]
        for process in running
        for match in map(
            _PROCESS_LIMIT.match, decode_lines(world.read(f"/proc/{process.pid}/limits", 8192))
        )
        if match
    }


def _setting_lines(world: World) -> tuple[str, ...] | Unknown:
    paths = [*SETTINGS_FILES, *_paths_in(world, list(SETTINGS_FOLDERS))][:100]
    entries = []
    for path, data in zip(paths, world.reads(paths, 65536), strict=True):
        if isinstance(data, Unknown) and is_unanswered(data):
            return data
        stripped = (" ".join(line.partition("#")[0].split()) for line in decode_lines(data))
        safe = (redact_line(line) if "=" in line else line for line in stripped if line)
        entries += [f"{path}, line '{line}'" for line in safe]
    return tuple(entries)


def _packages(world: World) -> dict[str, str] | None:
    for command in _PACKAGE_QUERIES:
        result = run_checked(world, *command, limit=2)
        if isinstance(result, Unknown):
            continue
        versions: dict[str, list[str]] = {}
        for row in map(str.split, result.out.splitlines()):
            if len(row) == 3 and row[0] == "installed":
                versions.setdefault(row[1], []).append(row[2])
        if versions:
            return {name: ", ".join(sorted(set(numbers))) for name, numbers in versions.items()}
    return None


STANDARD_PATHS = (
    *("/", "/etc", "/tmp", "/var", "/var/lib", "/var/log", "/run", "/dev/shm", "/dev/null"),
    *("/etc/corosync", "/etc/hosts", "/etc/passwd", "/etc/group", "/var/lib/corosync"),
    *(f"/var/lib/pacemaker{suffix}" for suffix in ("", "/cib", "/pengine", "/cores")),
    *("/var/log/pacemaker", "/var/log/corosync", "/var/log/cluster", "/usr/lib/ocf"),
    *(f"/usr/sbin/{name}" for name in ("corosync", "pacemakerd", "crm_attribute", "attrd_updater")),
)
OCF_LIBRARIES = tuple(
    f"/usr/lib/ocf/lib/heartbeat/{name}" for name in ("ocf-shellfuncs", "ocf-binaries", "findif.sh")
)
USED_FILES_MAX = 500


def used_files(world: World, pacemaker: Pacemaker | None) -> tuple[UsedFile, ...] | Unknown:
    mounts = world.measure(Mounts)
    if isinstance(mounts, Unknown):
        return mounts
    needs_digest = dict.fromkeys(STANDARD_PATHS, False) | dict.fromkeys(OCF_LIBRARIES, True)
    avoided = {"/proc", "/sys", "/run", "/var/run", "/dev", *mounts.shared_mount_points}
    mounted: set[str] = set()
    if pacemaker:
        mounted = mount_points(pacemaker)
        for resource in pacemaker.primitives:
            for path, content_matters in used_paths(resource).items():
                if not is_below(path, avoided | mounted):
                    needs_digest[path] = content_matters or needs_digest.get(path, False)
    paths = list(needs_digest)[:USED_FILES_MAX]
    states = dict(zip(paths, world.stats(paths), strict=True))
    targets = {path: world.real(path) for path in paths if _is_kind(states[path], "link")}
    for path, target in targets.items():
        if path in STANDARD_PATHS or not is_below(target, mounts.shared_mount_points):
            states[path] = world.stat(target)
        else:
            del states[path]
    # Only public files get a digest, as somebody could find a short secret by trying values until the
    # digest matches.
    texts = [
        path
        for path, state in states.items()
        if needs_digest[path] and is_public(targets.get(path, path), state)
    ]
    # The empty last argument keeps the host's own name in the hashed text. If each node left out its own
    # name, identical files that list all nodes would get different digests.
    hashes = world.on_node(file_digests, texts, SERVICE_CONFIGS_SIZE_MAX, ())
    files = []
    for path, state in states.items():
        if isinstance(state, FileStat):
            digest = None if isinstance(hashes, Unknown) else hashes.get(path)
            files.append(
                UsedFile(
                    path=path,
                    kind=state.kind,
                    mode=state.mode,
                    owner=state.owner,
                    group=state.group,
                    digest=digest,
                )
            )
        elif state.kind is Missing.NO_FILE:
            files.append(UsedFile(path, "missing"))
    return tuple(files)


def _is_kind(state: FileStat | Unknown, kind: str) -> bool:
    return isinstance(state, FileStat) and state.kind == kind


def accounts(world: World, pacemaker: Pacemaker | None) -> dict[str, str] | Unknown:
    """Describes the users and groups that the cluster needs. Only local ones are read, as a directory
    service may not answer."""
    names = {"hacluster", "haclient"}
    names |= parameter_values(pacemaker, "user", "group", "pgdba") if pacemaker else set()
    descriptions = {}
    for kind, path in (("user", "/etc/passwd"), ("group", "/etc/group")):
        data = world.read(path)
        if isinstance(data, Unknown):
            return data
        rows = {row[0]: row for line in decode_lines(data) if len(row := line.split(":")) > 3}
        for name in sorted(names):
            descriptions[f"{kind} {name}"] = (
                _describe_account(rows[name]) if name in rows else f"not in {path}"
            )
    return descriptions


def _describe_account(row: list[str]) -> str:
    """Describes a line of /etc/passwd, which has seven fields, or of /etc/group, which has four."""
    return f"ID {row[2]}, group {row[3]}, shell {row[6]}" if row[6:] else f"ID {row[2]}"


READS = tuple(
    " ".join((program, *map(re.escape, arguments)))
    for program, *arguments in (*_ROUTING.values(), *_PACKAGE_QUERIES)
)
"""The commands and files that these probes may read: see `declarations`."""
