"""Repairs of what the cluster needs from its host: permissions, folders, disk space, and kernel
settings."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator

from hadoctor.collect.probe import query
from hadoctor.collect.probe.files import AGENTS, SHARED
from hadoctor.collect.probe.identity import runs_systemd
from hadoctor.collect.probe.world import World
from hadoctor.command import Command, sh
from hadoctor.defect import WrongHosts
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Hosts, Interfaces
from hadoctor.facts.node.applications import BrokenAgent
from hadoctor.facts.node.files import Authkey, ClusterFiles, FileState
from hadoctor.facts.node.host import Storage, Sysctls, Upgrades
from hadoctor.facts.node.identity import Addresses, Here, Identity, is_name
from hadoctor.facts.node.log import LogStorage
from hadoctor.facts.node.network import Names
from hadoctor.facts.node.running import RunningMap
from hadoctor.finding import Reported, Severity
from hadoctor.model.address import Literal
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import (
    DNF_AUTOMATIC,
    EDITOR,
    OS_UPDATE,
    UNATTENDED_UPGRADES,
    settings_files,
)
from hadoctor.model.host_files import Entry, hosts_edit_without, same, with_lines
from hadoctor.model.links import Node
from hadoctor.phrase import EVERY_NODE, either
from hadoctor.repair.planners.script import (
    all_or_nothing,
    fetch,
    on_each,
    remote,
    send,
    while_stopped,
)
from hadoctor.repair.planners.site import Site, for_host
from hadoctor.repair.planners.systemd import framed
from hadoctor.repair.procedure import Context, Repairs, repairs
from hadoctor.repair.rollout.actions import CONF
from hadoctor.repair.step import Access, Disruption, MakeFolder, Run, SetAccess, WriteFile
from hadoctor.source import Source
from hadoctor.thing import Kind, file, option

PACEMAKER = "/var/lib/pacemaker/"
OF_PACEMAKER = Access(0o750, "hacluster", "haclient")
"""As in the package."""
CIB_OF_PACEMAKER = Access(0o600, "hacluster", "haclient")
FOLDERS = {
    "/var/log/pacemaker": Access(0o770, "hacluster", "haclient"),
    SHARED: Access(0o1777),
    AGENTS: Access(0o1755),
}
OF_COROSYNC = Access(0o755)
_CLOSED = ("SYS017", "SYS018", "SYS019")
_ACCOUNT = frozenset(("user hacluster", "group haclient"))
_APT = "/etc/apt/apt.conf.d/52hadoctor-cluster"
_JOURNALD = "/etc/systemd/journald.conf.d"
_PERSISTENT = b"# hadoctor:SYS008\n[Journal]\nStorage=persistent\n"
_AGAIN = ("systemctl", "restart", "systemd-journald.service")
HOSTNAME = "/etc/hostname"
_EXCLUDE = "exclude the cluster's packages from automatic upgrades"


@repairs("SYS008")
def folders(context: Context, files: ClusterFiles, identity: Identity | Unknown) -> Repairs:
    if _ACCOUNT - set(files.users):
        yield from _account(context, identity)
        return
    lost = tuple(cure for cure in context.about(*map(file, files.missing)) if cure.code == "SYS015")
    made = [
        MakeFolder(
            path, OF_PACEMAKER if path.startswith(PACEMAKER) else FOLDERS.get(path, OF_COROSYNC)
        )
        for path in files.missing
    ]
    if lost and made:
        names = ", ".join(step.path for step in made)
        yield context.repair(f"create {names} with the package's permissions", *made, cures=lost)
    for state in (*files.files, *([files.shared] if files.shared else ())):
        cures = tuple(cure for cure in context.about(file(state.path)) if cure.code in _CLOSED)
        after = _as_packaged(state)
        if cures and after is not None:
            title = f"allow Pacemaker to write to {state.path}"
            yield context.repair(title, *_access(state, after), cures=cures)


def _as_packaged(state: FileState) -> Access | None:
    if state.path in FOLDERS:
        return FOLDERS[state.path] if state.kind == "folder" else None
    if not f"{state.path}/".startswith(PACEMAKER):
        return None
    return {"folder": OF_PACEMAKER, "file": CIB_OF_PACEMAKER}.get(state.kind)


def _account(context: Context, identity: Identity | Unknown) -> Repairs:
    """The new IDs may differ from those that the files have."""
    cures = context.coded("SYS016")
    if cures:
        yield context.procedure(
            "create Pacemaker's user and group",
            "hadoctor does not create users",
            *for_host(identity, lambda row: row.create_account),
            "$ getent passwd hacluster; getent group haclient",
            f"$ chown -R hacluster:haclient {PACEMAKER} /var/log/pacemaker",
            "$ test ! -e /etc/pacemaker/authkey || chgrp haclient /etc/pacemaker /etc/pacemaker/authkey",
            "Then run 'hadoctor diagnose --fix' again, to start Pacemaker.",
            cures=cures,
        )


_SHARED_MEMORY = (
    "Never delete the files qb-*, which the cluster's daemons use. The largest others:",
    "$ ls -lS /dev/shm | grep -v qb- | head",
)
_LOGS = (
    "Old logs are usually safe to delete, the cluster's files in /var/lib never are:",
    "  journalctl --vacuum-size=200M",
)


@repairs("SYS008")
def room(context: Context, storage: Storage) -> Repairs:
    """A program must not decide what to delete."""
    told: set[str] = set()
    for one in storage.rooms:
        mount = one.mount or one.path
        cures = tuple(r for r in context.about(file(mount)) if r.code in ("SYS010", "SYS011"))
        if cures and mount not in told:
            told.add(mount)
            yield context.procedure(
                f"free disk space on {mount}",
                "hadoctor cannot know which files can be deleted",
                sh("$ df -h -- {0}; df -i -- {0}", mount),
                sh("$ du -xh --max-depth=3 -- {} | sort -h | tail -n 20", mount),
                *(_SHARED_MEMORY if mount == "/dev/shm" else _LOGS),
                cures=cures,
            )
        read_only = tuple(r for r in context.about(file(one.path)) if r.code == "SYS012")
        if read_only:
            yield context.procedure(
                f"make {one.path} writable again",
                "its disk may have failed: the kernel then makes the file system read-only",
                sh("$ findmnt --target {}", one.path),
                "$ journalctl --dmesg --priority=err",
                "If the disk is healthy (if not, move the node's resources away and replace it):",
                sh("  mount -o remount,rw -- {}", mount),
                cures=read_only,
            )


@repairs("SYS008")
def journal_on_disk(context: Context, journal: LogStorage) -> Repairs:
    cures = context.coded("SYS014")
    path = f"{_JOURNALD}/99-hadoctor.conf"
    if not cures or context.exists(path):
        return
    yield context.repair(
        "store the journal on disk",
        *framed(_AGAIN, *context.new_file(path, _PERSISTENT)),
        # A journal that started in memory moves to disk only on request.
        Run(("journalctl", "--flush"), ("journalctl", "--version"), limit=60.0, harmless=True),
        cures=cures,
        disruption=Disruption.RELOAD
        if journal.storage in ("volatile", "none")
        else Disruption.NONE,
        risk="it uses space in /var/log/journal, even after an undo",
    )


@repairs("SYS005")
def upgrades_by_hand(context: Context, upgrades: Upgrades, site: Site) -> Repairs:
    """Excludes only the packages of the cluster; all others are upgraded as before."""
    risk = "you must then install their security updates by hand, node by node"
    names = " ".join(f'"^{name}";' for name in upgrades.packages)
    text = f"// hadoctor:SYS005\nUnattended-Upgrade::Package-Blacklist {{ {names} }};\n"
    if upgrades.program == UNATTENDED_UPGRADES.program and not context.exists(_APT):
        yield context.repair(_EXCLUDE, WriteFile(_APT, None, text.encode()), risk=risk)
    else:
        yield context.procedure(
            _EXCLUDE,
            f"{_APT} already exists"
            if upgrades.program == UNATTENDED_UPGRADES.program
            else f"hadoctor does not change the settings of {upgrades.program}",
            "On every node:",
            *_excluded(upgrades, text.splitlines()[1]),
            "Then install their security updates by hand, node by node:",
            while_stopped(site, ("UPGRADE",)),
        )


def _excluded(upgrades: Upgrades, for_apt: str) -> Iterator[str]:
    patterns = [f"{name}*" for name in upgrades.packages]
    if upgrades.program == UNATTENDED_UPGRADES.program:
        yield sh("$ {} -- {}    # {}", EDITOR, _APT, for_apt)
    elif upgrades.program == DNF_AUTOMATIC.program:
        yield f"Add this line to the section [base] of {DNF_AUTOMATIC.conf}:"
        yield f"  exclude={' '.join(patterns)}"
    else:
        yield sh("$ zypper addlock -- {}    # to upgrade them: zypper removelock", patterns)
    if upgrades.program == OS_UPDATE.program:
        yield f"It also restarts services and reboots. To stop that, set in {OS_UPDATE.conf}:"
        yield "  RESTART_SERVICES=no REBOOT_CMD=none"


@repairs("SYS006")
def lasting_name(
    context: Context, identity: Identity, corosync: Corosync | Unknown, site: Site
) -> Repairs:
    """Keeps the current name of the node, because a new name makes a new node."""
    names = [] if isinstance(corosync, Unknown) else [node.label for node in corosync.nodes]
    own, stored = identity.hostname, identity.stored_hostname
    data = context.world.read(HOSTNAME)
    if own in names and stored and not isinstance(data, Unknown):
        lines = data.decode("latin-1").splitlines(keepends=True)
        after = "".join(_renamed(lines, stored, own)).encode("latin-1")
        if after != data:
            yield context.repair(
                f"keep the hostname {own} after a reboot",
                WriteFile(HOSTNAME, data, after),
                risk="cloud-init may overwrite it, unless /etc/cloud/cloud.cfg has preserve_hostname: true",
            )
            return
    yield context.procedure(
        "correct the hostname",
        "Proxmox VE finds the guests of a node by its name"
        if site.proxmox
        else "Pacemaker must be stopped first: it treats a new name as a new node",
        "Use this node's name in corosync.conf" + (f" ({either(names)}):" if names else ":"),
        "  hostnamectl set-hostname NAME && reboot    # this stops its guests"
        if site.proxmox
        else f"  systemctl stop pacemaker corosync && hostnamectl set-hostname NAME && {site.start}",
    )


def _renamed(lines: list[str], stored: str, own: str) -> Iterator[str]:
    for line in lines:
        yield line.replace(stored, own, 1) if line.strip() == stored else line


# Permissions of the cluster's key, and of programs that are not executable.

KEY = Access(0o400)
"""What corosync-keygen(8) makes."""
KEY_FOLDER = Access(0o755)


@repairs("SEC003")
def key_access(context: Context, key: Authkey) -> Repairs:
    steps = list(_access(key.file, KEY))
    if key.folder is not None and (key.folder.owner != "root" or key.folder.mode & 0o002):
        steps += _access(key.folder, KEY_FOLDER)
    yield context.repair(f"restrict {key.file.path} to root", *steps)


@repairs("RUN100")
def agent_mode(context: Context) -> Repairs:
    """Pacemaker runs agents as root, so only a file that nobody else can have written."""
    for agent, cures in context.by_data(BrokenAgent):
        state = context.world.stat(agent.path)
        if agent.interpreter or isinstance(state, Unknown) or state.kind != "file":
            continue
        if state.owner == "root" and not state.mode & 0o6022:
            before = Access(state.mode, state.owner, state.group)
            # For everybody who may read it.
            after = before._replace(mode=state.mode | 0o100 | (state.mode & 0o044) >> 2)
            yield context.repair(
                f"make {agent.path} executable",
                SetAccess(agent.path, before, after),
                cures=cures,
                disruption=Disruption.RESTART,
                risk="the cluster can then start and stop its resources here; after an undo they fail again",
            )


def executable(world: World, path: str) -> Iterator[Command]:
    """The command that makes a program executable, if it is not."""
    state = world.stat(path)
    if not isinstance(state, Unknown) and state.kind == "file" and not state.mode & 0o111:
        yield sh("chmod 755 -- {}", path)


def _access(state: FileState, wanted: Access) -> Iterator[SetAccess]:
    before = Access(state.mode, state.owner, state.group)
    if before != wanted:
        yield SetAccess(state.path, before, wanted)


# Obsolete files, missing folders, and files that other users may change.

SERVICES = "/etc/corosync/service.d/"
DEFAULTS = settings_files("corosync")
_START = re.compile(r"(?m)^[ \t]*START[ \t]*=.*(?:\n|\Z)")
OF_REMOTE_KEY = Access(0o640, "root", "haclient")
CLUSTER = ("root", "hacluster", "haclient")


@repairs("COR011")
def dead_plugins(context: Context, corosync: Corosync) -> Repairs:
    """A file in service.d has no other purpose. For plugins in corosync.conf there is a fix of that file."""
    for one in context.found:
        source = one.finding.at.source
        if source.name.startswith(SERVICES) and _is(context, source):
            yield context.repair(
                f"remove {source.name}, which corosync ignores",
                WriteFile(source.name, source.data, None),
                cures=(one,),
            )


@repairs("SYS001")
def start_line(context: Context) -> Repairs:
    for one in context.found:
        source = one.finding.at.source
        after = _START.sub("", source.text).encode("latin-1")
        if source.name in DEFAULTS and _is(context, source) and after != source.data:
            yield context.repair(
                f"remove the unused START line from {source.name}",
                WriteFile(source.name, source.data, after),
                cures=(one,),
            )


def _is(context: Context, source: Source) -> bool:
    """Returns whether the file is unchanged since the finding, and not a link."""
    state = context.world.stat(source.name)
    plain = not isinstance(state, Unknown) and state.kind == "file"
    return plain and context.world.read(source.name) == source.data


@repairs("SEC014")
def writable(context: Context, files: ClusterFiles) -> Repairs:
    for state in files.files:
        cures = tuple(
            r for r in context.found if r.finding.at.source.name == sh("ls -ld -- {}", state.path)
        )
        if cures:
            shared = state.path.startswith("/var/")
            title = "stop other users from changing" if shared else "allow only root to change"
            yield context.repair(
                f"{title} {state.path}", *_access(state, _narrowed(state)), cures=cures
            )


def _narrowed(state: FileState) -> Access:
    """In /var, daemons and system groups may write, too."""
    if state.path.startswith("/var/"):
        return Access(state.mode & ~0o002, state.owner, state.group)
    group = state.group if state.group in CLUSTER else "root"
    return Access(state.mode & ~0o022, "root", group)


@repairs("COR029")
def log_folder(context: Context, corosync: Corosync) -> Repairs:
    """The folder of corosync's log and its parents, if only root can write there."""
    for one in context.found:
        for folder in (thing.name for thing in one.finding.about if thing.kind is Kind.FILE):
            made = list(_to_make(context.world, os.path.normpath(folder)))
            if made:
                yield context.repair(
                    f"create corosync's log folder {folder}",
                    *(MakeFolder(path) for path in made),
                    cures=(one,),
                )


def _to_make(world: World, folder: str) -> list[str]:
    """The missing folders, outermost first; empty if they cannot be created safely."""
    made: list[str] = []
    while folder not in ("/", ""):
        state = world.stat(folder)
        if not isinstance(state, Unknown):
            safe = state.kind == "folder" and state.owner == "root"
            return made if safe and not state.mode & 0o002 else []
        made.insert(0, folder)
        folder = os.path.dirname(folder)
    return made


@repairs("SEC017")
def remote_key(context: Context, files: ClusterFiles, site: Site) -> Repairs:
    """Its content must be the same on all nodes, but its permissions can be corrected here."""
    path = files.remote_key
    state = files.get(path)
    if state is not None:
        title = f"allow only root and the group haclient to read {path}"
        yield context.repair(title, *_access(state, OF_REMOTE_KEY))
        return
    folder = sh("mkdir -p --mode=0750 /etc/pacemaker; chgrp haclient /etc/pacemaker")
    copy, take = send(site.peers, path, "640"), fetch(site.peers, path, path, mode="640")
    # scp keeps the mode but not the group.
    group = sh("chgrp -- haclient {}", path)
    yield context.procedure(
        "copy the Pacemaker Remote key to all nodes",
        "it must be the same on all cluster nodes and remote nodes",
        sh("$ {}; {}", folder, on_each(site.peers, sh("{} && {} && break", take, group)))
        if site.peers
        else sh("$ {}", folder),
        "If no other node has it, create one for all nodes. This stops if a node has the key:",
        "$ "
        + all_or_nothing(
            sh("test ! -e {}", path),
            *([on_each(site.peers, remote(sh("test ! -e {}", path)))] if site.peers else []),
            sh("umask 077"),
            sh("dd if=/dev/urandom of={} bs=4096 count=1", path),
            group,
            sh("chmod -- 0640 {}", path),
            *([on_each(site.peers, remote(folder), copy, remote(group))] if site.peers else []),
        ),
        "Also copy it to the remote nodes, and restart pacemaker_remote there.",
    )


# Kernel settings: now, and after every reboot.

SIZE_MAX = 65536


@repairs("RES028")
def bind_without_the_address(context: Context, sysctls: Sysctls) -> Repairs:
    risk = f"any program can then bind any address; {EVERY_NODE}"
    for family in (4, 6):
        name = f"net.ipv{family}.ip_nonlocal_bind"
        title = f"let services bind an IPv{family} address that is on another node ({name})"
        if sysctls.get(name) == "0":
            label = f"ip{family}-nonlocal-bind"
            yield from _switch_on(context, name, label, title, risk, Disruption.RELOAD)


@repairs("RES029")
def keep_the_other_addresses(context: Context, sysctls: Sysctls) -> Repairs:
    name = "net.ipv4.conf.all.promote_secondaries"
    title = "keep the secondary addresses of a network when the primary one is removed"
    if sysctls.get(name) == "0":
        yield from _switch_on(
            context, name, "promote-secondaries", title, EVERY_NODE, Disruption.NONE
        )


def _switch_on(
    context: Context, name: str, label: str, title: str, risk: str, disruption: Disruption
) -> Repairs:
    """Sets a kernel parameter to 1. `label` is part of the name of its file in sysctl.d."""
    path, cures = f"/etc/sysctl.d/60-hadoctor-{label}.conf", context.about(option(name))
    if not cures:
        return
    others = list(_set(context.world, name))
    if others or context.exists(path):
        yield context.procedure(
            title,
            f"{others[0] if others else path} sets it, probably on purpose",
            sh("$ grep -Hn -- {} {}", name.rpartition(".")[2], others or [path]),
            "If nothing needs the old value, change it in that file. Then, on every node:",
            sh("  sysctl -w {}=1", name),
            cures=cures,
        )
        return
    yield context.repair(
        title,
        *context.new_file(path, f"# hadoctor:{cures[0].code}\n{name} = 1\n".encode()),
        Run(("sysctl", "-w", f"{name}=1"), ("sysctl", "-w", f"{name}=0"), harmless=True),
        cures=cures,
        disruption=disruption,
        risk=risk,
    )


def _set(world: World, name: str) -> Iterator[str]:
    """The files that already set it at boot."""
    wanted = {name, name.replace(".", "/")}
    # systemd reads sysctl.conf only through a link in sysctl.d, which Debian 13 no longer has.
    old = () if runs_systemd(world) else ("/etc/sysctl.conf",)
    for path in (*old, *query.files(world, "sysctl.d")):
        data = world.read(path, SIZE_MAX)
        text = "" if isinstance(data, Unknown) else data.decode("latin-1")
        for line in text.splitlines():
            key, mark, _ = line.strip().removeprefix("-").partition("=")
            if mark and key.strip() in wanted:
                yield path
                break


# Corrects the addresses of the nodes in the hosts file, as the nodelist, corosync and the
# interfaces have them.

PATH = "/etc/hosts"
_RISK = "the other nodes need the same lines"


@repairs("NET004", "NET009", "NET010", "NET011", "NET012")
def right_addresses(
    context: Context,
    corosync: Corosync,
    hosts: Hosts,
    interfaces: Interfaces,
    identity: Identity,
    names: Names,
    running: RunningMap | Unknown,
    site: Site,
) -> Repairs:
    data = context.world.read(PATH)
    if isinstance(data, Unknown) or data != hosts.source.data:
        return
    here = Here(interfaces, identity, names).node(corosync)
    local = here if isinstance(here, Node) else None
    cmap = None if isinstance(running, Unknown) else running
    found = tuple(one for one in context.found if isinstance(one.finding.data, WrongHosts))
    if not found:
        return
    edit = _Edit(found, corosync, Addresses(corosync, hosts, interfaces, cmap, local))
    state = context.world.stat(PATH)
    link = not isinstance(state, Unknown) and state.kind == "link"
    after = hosts.source.text if link else edit.text(hosts.source.text)
    cured = tuple(edit.cured(Hosts(Source(PATH, after.encode("latin-1")))))
    if after != hosts.source.text and cured:
        again = "cloud-init" in hosts.source.text or "manage_etc_hosts" in hosts.source.text
        yield context.repair(
            f"correct the addresses of the nodes in {PATH}",
            WriteFile(PATH, data, after.encode("latin-1")),
            cures=cured,
            cuts_off=True,
            risk=_RISK + ("; cloud-init may overwrite the file at boot" if again else ""),
        )
    left = tuple(one for one in found if one not in cured and edit.told((one,)))
    unsure = tuple(one for one in left if _is_unsure(one))
    for name in edit.told(unsure):
        yield context.procedure(
            f"find out which address {name} has",
            f"{PATH} and {CONF} have different ones, and either may be wrong",
            "The address that answers is right:",
            *(
                sh("$ ping -c 2 -- {}    # in {}", str(address), path)
                for address, path in edit.claims(name, hosts)
            ),
            f"Correct the wrong one: {PATH} on all nodes, or {site.edited}, then restart corosync.",
            cures=tuple(one for one in unsure if name in edit.told((one,))),
        )
    missing = tuple(one for one in left if one not in unsure)
    if missing:
        told = edit.told(missing)
        yield context.procedure(
            f"add the addresses of the nodes to {PATH}",
            f"{PATH} is a symbolic link" if link else "hadoctor cannot know the right addresses",
            f"{PATH} needs these lines on every node, with the node's address on that link:",
            *edit.lines(told),
            *(sh("$ getent ahosts -- {}", name) for name in told),
            cures=missing,
        )


def _is_unsure(one: Reported) -> bool:
    """Returns whether two addresses differ, and hadoctor cannot know which is right."""
    return (one.code, one.severity) == ("NET010", Severity.WARNING)


def _wrong(one: Reported) -> WrongHosts:
    assert isinstance(one.finding.data, WrongHosts)
    return one.finding.data


class _Edit:
    """The necessary changes in a hosts file."""

    def __init__(self, found: tuple[Reported, ...], corosync: Corosync, known: Addresses) -> None:
        self._found = tuple(one for one in found if not _is_unsure(one))
        self._corosync = corosync
        self._known = known
        self._names = {
            name: (node, address)
            for node in corosync.nodes
            for name, address in known.of(node).items()
        }
        self._tag = f"hadoctor:{found[0].code}"

    def told(self, found: tuple[Reported, ...]) -> list[str]:
        """The names of nodes that findings are about."""
        names = dict.fromkeys(name for one in found for name in _wrong(one).names)
        return [name for name in names if name in self._names]

    def lines(self, names: Iterable[str]) -> Iterator[str]:
        for name in names:
            yield f"  {self._names[name][1] or 'ADDRESS'} {name}"

    def claims(self, name: str, hosts: Hosts) -> Iterator[tuple[str, str]]:
        """The addresses of a name, each with the file that has it."""
        node, _ = self._names[name]
        yield from ((str(one.literal), PATH) for one in hosts.mappings(name))
        yield from ((e.text, CONF) for e in node.addresses.values() if not is_name(e))

    def text(self, text: str) -> str:
        gone: list[Entry] = []
        added: list[Entry] = []
        told = self.told(self._found)
        for name, (node, right) in self._names.items():
            if right is None:
                continue
            entries = [(m.address.text, m.literal) for m in self._known.mappings(name)]
            wrong = [entry for entry in entries if self._wrong(name, node, entry[1], right)]
            forms = {form: None for e in wrong for form in same(text, (e[0], name))}
            # The short name moves with the full one: the host takes its domain from that line.
            shorter = [form for form in forms if name.lower().startswith(f"{form.lower()}.")]
            gone += [(e[0], form) for e in wrong for form in (name, *shorter)]
            here = name in told or wrong or name in self._of_links()
            # The host's own short name must still resolve, too.
            there = any(entry not in wrong and entry[1] == right for entry in entries)
            if here and not (there and all(self._has(form, right) for form in shorter)):
                others = [form for form in forms if form.lower() != name.lower()]
                longer = [form for form in others if form not in shorter]
                added.append((str(right), " ".join((*longer, name, *shorter))))
        return with_lines(hosts_edit_without(text, gone, self._tag), added, self._tag)

    def _has(self, name: str, address: Literal) -> bool:
        return any(one.literal == address for one in self._known.mappings(name))

    def _of_links(self) -> set[str]:
        """The names that corosync itself needs."""
        nodes = self._corosync.nodes
        return {e.text for node in nodes for e in node.addresses.values() if is_name(e)}

    def _wrong(self, name: str, node: Node, literal: Literal, right: Literal) -> bool:
        if literal.loopback or self._known.denied(node, literal):
            return True
        owners = self._known.owners().get(literal)
        if owners and node.position not in owners:
            return True
        given = (_wrong(one) for one in self._found)
        twice = any(one.twice and name in one.names for one in given)
        return twice and literal.family == right.family and literal != right

    def cured(self, hosts: Hosts) -> Iterator[Reported]:
        """The findings that a new version of the file fixes."""
        families = self._corosync.families
        taken = {name: hosts.resolve(name, families) for name in self._names}
        for one in self._found:
            told = self.told((one,))
            if one.code == "NET004":
                fine = bool(told) and not any(
                    line and line.literal.loopback for line in taken.values()
                )
            elif one.code == "NET011":
                fine = all(taken[name] for name in self._of_links())
            else:
                fine = bool(told) and self._fine(hosts, told[0])
            if fine:
                yield one

    def _fine(self, hosts: Hosts, name: str) -> bool:
        node, right = self._names[name]
        given = [m.literal for m in hosts.mappings(name)]
        return right in given and not any(self._wrong(name, node, a, right) for a in given)
