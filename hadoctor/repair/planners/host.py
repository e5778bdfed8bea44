"""Corrects the addresses of the nodes in /etc/hosts."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator

from hadoctor.collect.probe.boot import stored_sysctl
from hadoctor.collect.probe.files import AGENT_STATE_FOLDER, SHARED_MEMORY
from hadoctor.collect.probe.world import World
from hadoctor.command import Command, sh
from hadoctor.defect import WrongHosts
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Hosts, Interfaces
from hadoctor.facts.node.applications import BrokenAgent
from hadoctor.facts.node.files import Authkey, ClusterFiles, FileState
from hadoctor.facts.node.host import Storage, Sysctls, Upgrades
from hadoctor.facts.node.identity import CorrectAddresses, Identity, LocalNodeFinder, is_host_name
from hadoctor.facts.node.log import LogStorage
from hadoctor.facts.node.network import Names
from hadoctor.facts.node.running import RunningMap
from hadoctor.finding import Reported, Severity
from hadoctor.model.address import IpLiteral
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import (
    DNF_AUTOMATIC,
    EDITOR,
    OS_UPDATE,
    UNATTENDED_UPGRADES,
    settings_files,
)
from hadoctor.model.host_files import HostsPair, add_hosts_lines, host_name_forms, remove_host_names
from hadoctor.model.links import NodelistNode
from hadoctor.phrase import EVERY_NODE, either
from hadoctor.repair.planners.script import fail_fast, fetch, on_each, remote, send, while_stopped
from hadoctor.repair.planners.site import ClusterContext, distribution_lines
from hadoctor.repair.planners.systemd import and_reload
from hadoctor.repair.procedure import Context, Repairs, repairs
from hadoctor.repair.rollout.actions import CONF
from hadoctor.repair.step import Access, Disruption, MakeFolder, Run, SetAccess, WriteFile
from hadoctor.source import Source
from hadoctor.thing import ThingKind, file, option

STATE_DIR = "/var/lib/pacemaker/"
STATE_ACCESS = Access(0o750, "hacluster", "haclient")
CIB_ACCESS = Access(0o600, "hacluster", "haclient")
FOLDERS = {
    "/var/log/pacemaker": Access(0o770, "hacluster", "haclient"),
    SHARED_MEMORY: Access(0o1777),
    AGENT_STATE_FOLDER: Access(0o1755),
}
DIR_ACCESS = Access(0o755)
_UNWRITABLE_CODES = ("SYS017", "SYS018", "SYS019")
_ACCOUNT = frozenset(("user hacluster", "group haclient"))
_APT_FILE = "/etc/apt/apt.conf.d/52hadoctor-cluster"
_JOURNALD = "/etc/systemd/journald.conf.d"
_PERSISTENT = b"# hadoctor:SYS008\n[Journal]\nStorage=persistent\n"
_RESTART_JOURNALD = ("systemctl", "restart", "systemd-journald.service")
HOSTNAME = "/etc/hostname"
_EXCLUDE_TITLE = "exclude the cluster's packages from automatic upgrades"


@repairs("SYS008")
def restore_folders(context: Context, files: ClusterFiles, identity: Identity | Unknown) -> Repairs:
    if _ACCOUNT - set(files.accounts):
        yield from _create_account(context, identity)
        return
    absent = tuple(hit for hit in context.about(*map(file, files.missing)) if hit.code == "SYS015")
    steps = [
        MakeFolder(
            path, STATE_ACCESS if path.startswith(STATE_DIR) else FOLDERS.get(path, DIR_ACCESS)
        )
        for path in files.missing
    ]
    if absent and steps:
        names = ", ".join(step.path for step in steps)
        yield context.repair(f"create {names} with the package's permissions", *steps, cures=absent)
    for state in (*files.files, *([files.shared_memory] if files.shared_memory else ())):
        cures = tuple(
            hit for hit in context.about(file(state.path)) if hit.code in _UNWRITABLE_CODES
        )
        after = _packaged_access(state)
        if cures and after is not None:
            title = f"allow Pacemaker to write to {state.path}"
            yield context.repair(title, *access_steps(state, after), cures=cures)


def _packaged_access(state: FileState) -> Access | None:
    if state.path in FOLDERS:
        return FOLDERS[state.path] if state.kind == "folder" else None
    if not f"{state.path}/".startswith(STATE_DIR):
        return None
    return {"folder": STATE_ACCESS, "file": CIB_ACCESS}.get(state.kind)


def _create_account(context: Context, identity: Identity | Unknown) -> Repairs:
    """Plans to create Pacemaker's user and group. The new IDs may differ from those of its files."""
    cures = context.with_code("SYS016")
    if cures:
        yield context.procedure(
            "create Pacemaker's user and group",
            "hadoctor does not create users",
            *distribution_lines(identity, lambda distribution: distribution.create_account),
            "$ getent passwd hacluster; getent group haclient",
            f"$ chown -R hacluster:haclient {STATE_DIR} /var/log/pacemaker",
            "$ test ! -e /etc/pacemaker/authkey || chgrp haclient /etc/pacemaker /etc/pacemaker/authkey",
            "Then run 'hadoctor diagnose --fix' again, to start Pacemaker.",
            cures=cures,
        )


_FREE_SHARED_MEMORY_LINES = (
    "Never delete the files qb-*, which the cluster's daemons use. The largest others:",
    "$ ls -lS /dev/shm | grep -v qb- | head",
)
_FREE_LOGS_LINES = (
    "Old logs are usually safe to delete, the cluster's files in /var/lib never are:",
    "  journalctl --vacuum-size=200M",
)


@repairs("SYS008")
def free_disk_space(context: Context, storage: Storage) -> Repairs:
    """Asks for free, writable disk space. A program must not decide what to delete."""
    planned: set[str] = set()
    for space in storage.file_systems:
        mount = space.mount or space.path
        cures = tuple(hit for hit in context.about(file(mount)) if hit.code in ("SYS010", "SYS011"))
        if cures and mount not in planned:
            planned.add(mount)
            yield context.procedure(
                f"free disk space on {mount}",
                "hadoctor cannot know which files can be deleted",
                sh("$ df -h -- {0}; df -i -- {0}", mount),
                sh("$ du -xh --max-depth=3 -- {} | sort -h | tail -n 20", mount),
                *(_FREE_SHARED_MEMORY_LINES if mount == "/dev/shm" else _FREE_LOGS_LINES),
                cures=cures,
            )
        read_only = tuple(hit for hit in context.about(file(space.path)) if hit.code == "SYS012")
        if read_only:
            yield context.procedure(
                f"make {space.path} writable again",
                "its disk may have failed: the kernel then makes the file system read-only",
                sh("$ findmnt --target {}", space.path),
                "$ journalctl --dmesg --priority=err",
                "If the disk is healthy (if not, move the node's resources away and replace it):",
                sh("  mount -o remount,rw -- {}", mount),
                cures=read_only,
            )


@repairs("SYS008")
def journal_on_disk(context: Context, journal: LogStorage) -> Repairs:
    cures = context.with_code("SYS014")
    path = f"{_JOURNALD}/99-hadoctor.conf"
    if not cures or context.exists(path):
        return
    yield context.repair(
        "store the journal on disk",
        *and_reload(_RESTART_JOURNALD, *context.new_file(path, _PERSISTENT)),
        # A journal that started in memory moves to disk only on request.
        Run(
            ("journalctl", "--flush"),
            ("journalctl", "--version"),
            limit=60.0,
            undo_is_harmless=True,
        ),
        cures=cures,
        disruption=Disruption.RELOAD
        if journal.storage in ("volatile", "none")
        else Disruption.NONE,
        risk="it uses space in /var/log/journal, even after an undo",
    )


@repairs("SYS005")
def hold_packages(context: Context, upgrades: Upgrades, cluster: ClusterContext) -> Repairs:
    """Excludes only the packages of the cluster; all others are upgraded as before."""
    risk = "you must then install their security updates by hand, node by node"
    names = " ".join(f'"^{name}";' for name in upgrades.packages)
    text = f"// hadoctor:SYS005\nUnattended-Upgrade::Package-Blacklist {{ {names} }};\n"
    if upgrades.program == UNATTENDED_UPGRADES.program and not context.exists(_APT_FILE):
        yield context.repair(_EXCLUDE_TITLE, WriteFile(_APT_FILE, None, text.encode()), risk=risk)
    else:
        yield context.procedure(
            _EXCLUDE_TITLE,
            f"{_APT_FILE} already exists"
            if upgrades.program == UNATTENDED_UPGRADES.program
            else f"hadoctor does not change the settings of {upgrades.program}",
            "On every node:",
            *_exclude_lines(upgrades, text.splitlines()[1]),
            "Then install their security updates by hand, node by node:",
            while_stopped(cluster, ("UPGRADE",)),  # a placeholder for the upgrade command
        )


def _exclude_lines(upgrades: Upgrades, for_apt: str) -> Iterator[str]:
    patterns = [f"{name}*" for name in upgrades.packages]
    if upgrades.program == UNATTENDED_UPGRADES.program:
        yield sh("$ {} -- {}    # {}", EDITOR, _APT_FILE, for_apt)
    elif upgrades.program == DNF_AUTOMATIC.program:
        yield f"Add this line to the section [base] of {DNF_AUTOMATIC.conf}:"
        yield f"  exclude={' '.join(patterns)}"
    else:
        yield sh("$ zypper addlock -- {}    # to upgrade them: zypper removelock", patterns)
    if upgrades.program == OS_UPDATE.program:
        yield f"It also restarts services and reboots. To stop that, set in {OS_UPDATE.conf}:"
        yield "  RESTART_SERVICES=no REBOOT_CMD=none"


@repairs("SYS006")
def keep_hostname(
    context: Context, identity: Identity, corosync: Corosync | Unknown, cluster: ClusterContext
) -> Repairs:
    """Keeps the current name of the node, because a new name makes a new node."""
    names = [] if isinstance(corosync, Unknown) else [node.label for node in corosync.nodes]
    current, stored = identity.hostname, identity.stored_hostname
    data = context.world.read(HOSTNAME)
    if current in names and stored and not isinstance(data, Unknown):
        lines = data.decode("latin-1").splitlines(keepends=True)
        after = "".join(_replace_hostname(lines, stored, current)).encode("latin-1")
        if after != data:
            yield context.repair(
                f"keep the hostname {current} after a reboot",
                WriteFile(HOSTNAME, data, after),
                risk="cloud-init may overwrite it, unless /etc/cloud/cloud.cfg has preserve_hostname: true",
            )
            return
    yield context.procedure(
        "correct the hostname",
        "Proxmox VE finds the guests of a node by its name"
        if cluster.proxmox
        else "Pacemaker must be stopped first: it treats a new name as a new node",
        "Use this node's name in corosync.conf" + (f" ({either(names)}):" if names else ":"),
        "  hostnamectl set-hostname NAME && reboot    # this stops its guests"
        if cluster.proxmox
        else f"  systemctl stop pacemaker corosync && hostnamectl set-hostname NAME && {cluster.start}",
    )


def _replace_hostname(lines: list[str], stored: str, current: str) -> Iterator[str]:
    for line in lines:
        yield line.replace(stored, current, 1) if line.strip() == stored else line


AUTHKEY_ACCESS = Access(0o400)
"""The permissions with which corosync-keygen(8) creates the key."""
KEY_FOLDER_ACCESS = Access(0o755)


@repairs("SEC003")
def restrict_key(context: Context, key: Authkey) -> Repairs:
    steps = list(access_steps(key.file, AUTHKEY_ACCESS))
    if key.folder is not None and (key.folder.owner != "root" or key.folder.mode & 0o002):
        steps += access_steps(key.folder, KEY_FOLDER_ACCESS)
    yield context.repair(f"restrict {key.file.path} to root", *steps)


@repairs("RUN100")
def make_agents_executable(context: Context) -> Repairs:
    """Makes agents executable, but only if nobody else can have written them: they run as root."""
    for agent, cures in context.by_data(BrokenAgent):
        state = context.world.stat(agent.path)
        if agent.interpreter or isinstance(state, Unknown) or state.kind != "file":
            continue  # chmod does not help, e.g. if the agent's interpreter is missing
        if state.owner == "root" and not state.mode & 0o6022:  # no setuid, setgid or foreign writer
            before = Access(state.mode, state.owner, state.group)
            # Adds execute permission for the owner, and for group and others if they may read it.
            after = before._replace(mode=state.mode | 0o100 | (state.mode & 0o044) >> 2)
            yield context.repair(
                f"make {agent.path} executable",
                SetAccess(agent.path, before, after),
                cures=cures,
                disruption=Disruption.RESTART,
                risk="the cluster can then start and stop its resources here; after an undo they fail again",
            )


def chmod_exec(world: World, path: str) -> Iterator[Command]:
    state = world.stat(path)
    if not isinstance(state, Unknown) and state.kind == "file" and not state.mode & 0o111:
        yield sh("chmod 755 -- {}", path)


def access_steps(state: FileState, wanted: Access) -> Iterator[SetAccess]:
    before = Access(state.mode, state.owner, state.group)
    if before != wanted:
        yield SetAccess(state.path, before, wanted)


PLUGIN_DIR = "/etc/corosync/service.d/"
ENV_FILES = settings_files("corosync")
_START_LINE = re.compile(r"(?m)^[ \t]*START[ \t]*=.*(?:\n|\Z)")
REMOTE_KEY_ACCESS = Access(0o640, "root", "haclient")
TRUSTED_GROUPS = ("root", "hacluster", "haclient")


@repairs("COR011")
def remove_plugins(context: Context, corosync: Corosync) -> Repairs:
    """Removes plugin files from service.d. Plugins in corosync.conf have a fix for that file."""
    for reported in context.findings:
        source = reported.finding.at.source
        if source.name.startswith(PLUGIN_DIR) and _is_unchanged(context, source):
            yield context.repair(
                f"remove {source.name}, which corosync ignores",
                WriteFile(source.name, source.data, None),
                cures=(reported,),
            )


@repairs("SYS001")
def remove_start_line(context: Context) -> Repairs:
    for reported in context.findings:
        source = reported.finding.at.source
        after = _START_LINE.sub("", source.text).encode("latin-1")
        if source.name in ENV_FILES and _is_unchanged(context, source) and after != source.data:
            yield context.repair(
                f"remove the unused START line from {source.name}",
                WriteFile(source.name, source.data, after),
                cures=(reported,),
            )


def _is_unchanged(context: Context, source: Source) -> bool:
    """Returns whether the file is unchanged since the finding, and not a link."""
    state = context.world.stat(source.name)
    regular = not isinstance(state, Unknown) and state.kind == "file"
    return regular and context.world.read(source.name) == source.data


@repairs("SEC014")
def restrict_writers(context: Context, files: ClusterFiles) -> Repairs:
    for state in files.files:
        cures = tuple(
            hit
            for hit in context.findings
            if hit.finding.at.source.name == sh("ls -ld -- {}", state.path)
        )
        if cures:
            shared = state.path.startswith("/var/")
            title = "stop other users from changing" if shared else "allow only root to change"
            yield context.repair(
                f"{title} {state.path}", *access_steps(state, _safe_access(state)), cures=cures
            )


def _safe_access(state: FileState) -> Access:
    """Returns the access without foreign writers. In /var, daemons and system groups may write, too."""
    if state.path.startswith("/var/"):
        return Access(state.mode & ~0o002, state.owner, state.group)
    group = state.group if state.group in TRUSTED_GROUPS else "root"
    return Access(state.mode & ~0o022, "root", group)


@repairs("COR029")
def create_log_folder(context: Context, corosync: Corosync) -> Repairs:
    """Creates the folder of corosync's log and its parents, if only root can write there."""
    for reported in context.findings:
        for folder in (part.name for part in reported.finding.about if part.kind is ThingKind.FILE):
            missing = list(_missing_folders(context.world, os.path.normpath(folder)))
            if missing:
                yield context.repair(
                    f"create corosync's log folder {folder}",
                    *(MakeFolder(path) for path in missing),
                    cures=(reported,),
                )


def _missing_folders(world: World, folder: str) -> list[str]:
    """Returns the missing folders, outermost first; empty if they cannot be created safely."""
    missing: list[str] = []
    while folder not in ("/", ""):
        state = world.stat(folder)
        if not isinstance(state, Unknown):
            safe = state.kind == "folder" and state.owner == "root"
            return missing if safe and not state.mode & 0o002 else []
        missing.insert(0, folder)
        folder = os.path.dirname(folder)
    return missing


@repairs("SEC017")
def repair_remote_key(context: Context, files: ClusterFiles, cluster: ClusterContext) -> Repairs:
    """Corrects the permissions of the Pacemaker Remote key, or plans to copy it to all nodes."""
    path = files.remote_key
    state = files.get(path)
    if state is not None:
        title = f"allow only root and the group haclient to read {path}"
        yield context.repair(title, *access_steps(state, REMOTE_KEY_ACCESS))
        return
    folder = sh("mkdir -p --mode=0750 /etc/pacemaker; chgrp haclient /etc/pacemaker")
    copy, download = send(cluster.peers, path, "640"), fetch(cluster.peers, path, path, mode="640")
    # scp keeps the mode but not the group.
    group = sh("chgrp -- haclient {}", path)
    yield context.procedure(
        "copy the Pacemaker Remote key to all nodes",
        "it must be the same on all cluster nodes and remote nodes",
        sh("$ {}; {}", folder, on_each(cluster.peers, sh("{} && {} && break", download, group)))
        if cluster.peers
        else sh("$ {}", folder),
        "If no other node has it, create one for all nodes. This stops if a node has the key:",
        "$ "
        + fail_fast(
            sh("test ! -e {}", path),
            *([on_each(cluster.peers, remote(sh("test ! -e {}", path)))] if cluster.peers else []),
            sh("umask 077"),
            sh("dd if=/dev/urandom of={} bs=4096 count=1", path),
            group,
            sh("chmod -- 0640 {}", path),
            *(
                [on_each(cluster.peers, remote(folder), copy, remote(group))]
                if cluster.peers
                else []
            ),
        ),
        "Also copy it to the remote nodes, and restart pacemaker_remote there.",
    )


@repairs("RES028")
def allow_nonlocal_bind(context: Context, sysctls: Sysctls) -> Repairs:
    risk = f"any program can then bind any address; {EVERY_NODE}"
    for family in (4, 6):
        name = f"net.ipv{family}.ip_nonlocal_bind"
        title = f"let services bind an IPv{family} address that is on another node ({name})"
        if sysctls.get(name) == "0":
            label = f"ip{family}-nonlocal-bind"
            yield from _enable_sysctl(context, name, label, title, risk, Disruption.RELOAD)


@repairs("RES029")
def promote_secondaries(context: Context, sysctls: Sysctls) -> Repairs:
    name = "net.ipv4.conf.all.promote_secondaries"
    title = "keep the secondary addresses of a network when the primary one is removed"
    if sysctls.get(name) == "0":
        yield from _enable_sysctl(
            context, name, "promote-secondaries", title, EVERY_NODE, Disruption.NONE
        )


def _enable_sysctl(
    context: Context, name: str, label: str, title: str, risk: str, disruption: Disruption
) -> Repairs:
    """Sets a kernel parameter to 1, now and at boot. `label` is part of its file's name in sysctl.d."""
    path, cures = f"/etc/sysctl.d/60-hadoctor-{label}.conf", context.about(option(name))
    if not cures:
        return
    others = list(stored_sysctl(context.world, name))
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
        Run(("sysctl", "-w", f"{name}=1"), ("sysctl", "-w", f"{name}=0"), undo_is_harmless=True),
        cures=cures,
        disruption=disruption,
        risk=risk,
    )


HOSTS = "/etc/hosts"
_HOSTS_RISK = "the other nodes need the same lines"


@repairs("NET004", "NET009", "NET010", "NET011", "NET012")
def correct_hosts_file(
    context: Context,
    corosync: Corosync,
    hosts: Hosts,
    interfaces: Interfaces,
    identity: Identity,
    names: Names,
    running: RunningMap | Unknown,
    cluster: ClusterContext,
) -> Repairs:
    """Corrects the nodes' addresses in /etc/hosts, from the nodelist, corosync and the interfaces."""
    data = context.world.read(HOSTS)
    if isinstance(data, Unknown) or data != hosts.source.data:
        return
    entry = LocalNodeFinder(interfaces, identity, names).node(corosync)
    local = entry if isinstance(entry, NodelistNode) else None
    cmap = None if isinstance(running, Unknown) else running
    findings = tuple(item for item in context.findings if isinstance(item.finding.data, WrongHosts))
    if not findings:
        return
    edit = _HostsEdit(
        findings, corosync, CorrectAddresses(corosync, hosts, interfaces, cmap, local)
    )
    state = context.world.stat(HOSTS)
    is_link = not isinstance(state, Unknown) and state.kind == "link"
    after = hosts.source.text if is_link else edit.corrected(hosts.source.text)
    cured = tuple(edit.cured(Hosts(Source(HOSTS, after.encode("latin-1")))))
    if after != hosts.source.text and cured:
        managed = "cloud-init" in hosts.source.text or "manage_etc_hosts" in hosts.source.text
        yield context.repair(
            f"correct the addresses of the nodes in {HOSTS}",
            WriteFile(HOSTS, data, after.encode("latin-1")),
            cures=cured,
            may_disconnect=True,
            risk=_HOSTS_RISK + ("; cloud-init may overwrite the file at boot" if managed else ""),
        )
    unfixed = tuple(item for item in findings if item not in cured and edit.node_names((item,)))
    unsure = tuple(item for item in unfixed if _is_undecidable_conflict(item))
    for name in edit.node_names(unsure):
        yield context.procedure(
            f"find out which address {name} has",
            f"{HOSTS} and {CONF} have different ones, and either may be wrong",
            "The address that answers is right:",
            *(
                sh("$ ping -c 2 -- {}    # in {}", str(address), path)
                for address, path in edit.claims(name, hosts)
            ),
            f"Correct the wrong one: {HOSTS} on all nodes, or {cluster.conf_hint}, then restart corosync.",
            cures=tuple(item for item in unsure if name in edit.node_names((item,))),
        )
    missing = tuple(item for item in unfixed if item not in unsure)
    if missing:
        needed = edit.node_names(missing)
        yield context.procedure(
            f"add the addresses of the nodes to {HOSTS}",
            f"{HOSTS} is a symbolic link"
            if is_link
            else "hadoctor cannot know the right addresses",
            f"{HOSTS} needs these lines on every node, with the node's address on that link:",
            *edit.lines(needed),
            *(sh("$ getent ahosts -- {}", name) for name in needed),
            cures=missing,
        )


def _is_undecidable_conflict(reported: Reported) -> bool:
    return (reported.code, reported.severity) == ("NET010", Severity.WARNING)


def _wrong_hosts(reported: Reported) -> WrongHosts:
    assert isinstance(reported.finding.data, WrongHosts)
    return reported.finding.data


class _HostsEdit:
    """Edits the text of /etc/hosts so that the names in some findings get their right addresses."""

    def __init__(
        self, cures: tuple[Reported, ...], corosync: Corosync, correct: CorrectAddresses
    ) -> None:
        self._findings = tuple(item for item in cures if not _is_undecidable_conflict(item))
        self._corosync = corosync
        self._correct = correct
        # For each name of a node: the node, and its right address if that is known.
        self._names = {
            name: (node, address)
            for node in corosync.nodes
            for name, address in correct.of(node).items()
        }
        self._tag = f"hadoctor:{cures[0].code}"

    def node_names(self, findings: tuple[Reported, ...]) -> list[str]:
        names = dict.fromkeys(name for item in findings for name in _wrong_hosts(item).names)
        return [name for name in names if name in self._names]

    def lines(self, names: Iterable[str]) -> Iterator[str]:
        for name in names:
            yield f"  {self._names[name][1] or 'ADDRESS'} {name}"

    def claims(self, name: str, hosts: Hosts) -> Iterator[tuple[str, str]]:
        """Yields each address that /etc/hosts or corosync.conf gives a name, with the path of that file."""
        node, _ = self._names[name]
        yield from ((str(line.literal), HOSTS) for line in hosts.mappings(name))
        yield from (
            (entry.text, CONF) for entry in node.addresses.values() if not is_host_name(entry)
        )

    def corrected(self, text: str) -> str:
        gone: list[HostsPair] = []
        added: list[HostsPair] = []
        reported = self.node_names(self._findings)
        for name, (node, right_address) in self._names.items():
            if right_address is None:
                continue
            entries = [(line.address.text, line.literal) for line in self._correct.mappings(name)]
            wrong = [
                entry for entry in entries if self._is_wrong(name, node, entry[1], right_address)
            ]
            forms = {form: None for bad in wrong for form in host_name_forms(text, (bad[0], name))}
            # A short name stays on one line with the full name, as the host takes its domain from that line.
            shorter = [form for form in forms if name.lower().startswith(f"{form.lower()}.")]
            gone += [(bad[0], form) for bad in wrong for form in (name, *shorter)]
            needed = name in reported or wrong or name in self._link_names()
            # Also add a line if a short form of the name would otherwise no longer resolve.
            present = any(entry not in wrong and entry[1] == right_address for entry in entries)
            if needed and not (
                present and all(self._maps_to(form, right_address) for form in shorter)
            ):
                others = [form for form in forms if form.lower() != name.lower()]
                longer = [form for form in others if form not in shorter]
                added.append((str(right_address), " ".join((*longer, name, *shorter))))
        return add_hosts_lines(remove_host_names(text, gone, self._tag), added, self._tag)

    def _maps_to(self, name: str, address: IpLiteral) -> bool:
        return any(line.literal == address for line in self._correct.mappings(name))

    def _link_names(self) -> set[str]:
        nodes = self._corosync.nodes
        return {
            entry.text for node in nodes for entry in node.addresses.values() if is_host_name(entry)
        }

    def _is_wrong(
        self, name: str, node: NodelistNode, literal: IpLiteral, right_address: IpLiteral
    ) -> bool:
        if literal.loopback or self._correct.is_ruled_out(node, literal):
            return True
        owners = self._correct.owners().get(literal)
        if owners and node.position not in owners:
            return True
        faults = (_wrong_hosts(reported) for reported in self._findings)
        twice = any(fault.twice and name in fault.names for fault in faults)  # two addresses
        return twice and literal.family == right_address.family and literal != right_address

    def cured(self, hosts: Hosts) -> Iterator[Reported]:
        families = self._corosync.families
        resolved = {name: hosts.resolve(name, families) for name in self._names}
        for reported in self._findings:
            names = self.node_names((reported,))
            if reported.code == "NET004":
                fixed = bool(names) and not any(
                    line and line.literal.loopback for line in resolved.values()
                )
            elif reported.code == "NET011":
                fixed = all(resolved[name] for name in self._link_names())
            else:
                fixed = bool(names) and self._is_correct(hosts, names[0])
            if fixed:
                yield reported

    def _is_correct(self, hosts: Hosts, name: str) -> bool:
        node, right_address = self._names[name]
        ips = [line.literal for line in hosts.mappings(name)]
        return right_address in ips and not any(
            self._is_wrong(name, node, ip, right_address) for ip in ips
        )
