"""What the cluster's daemons need from the host: folders, disk space, an account, a hostname and a
journal; and no automatic upgrades."""

from collections.abc import Iterator

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import ClusterFiles, FileState
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.log import LogStorage
from hadoctor.facts.node.storage import Storage
from hadoctor.facts.node.upgrades import Upgrades
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import DNF_AUTOMATIC, EDITOR, OS_UPDATE, UNATTENDED_UPGRADES
from hadoctor.phrase import either
from hadoctor.probe.files import AGENTS, SHARED
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.planners.systemd import framed
from hadoctor.repair.procedures.packages import for_host
from hadoctor.repair.procedures.script import while_stopped
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.step import Access, Disruption, MakeFolder, Run, SetAccess, WriteFile
from hadoctor.thing import file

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
    lost = tuple(
        r
        for r in context.found
        if {file(path) for path in files.missing} & set(r.finding.about) and r.code == "SYS015"
    )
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
        cures = tuple(
            r for r in context.found if r.code in _CLOSED and file(state.path) in r.finding.about
        )
        after = _as_packaged(state)
        if cures and after is not None:
            before = Access(state.mode, state.owner, state.group)
            yield context.repair(
                f"allow Pacemaker to write to {state.path}",
                SetAccess(state.path, before, after),
                cures=cures,
            )


def _as_packaged(state: FileState) -> Access | None:
    if state.path in FOLDERS:
        return FOLDERS[state.path] if state.kind == "folder" else None
    if not f"{state.path}/".startswith(PACEMAKER):
        return None
    return {"folder": OF_PACEMAKER, "file": CIB_OF_PACEMAKER}.get(state.kind)


def _account(context: Context, identity: Identity | Unknown) -> Repairs:
    """The new IDs may differ from those that the files have."""
    cures = tuple(r for r in context.found if r.code == "SYS016")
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
        full = tuple(r for r in context.found if r.code in ("SYS010", "SYS011"))
        cures = tuple(r for r in full if file(mount) in r.finding.about)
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
        read_only = tuple(
            r for r in context.found if r.code == "SYS012" and file(one.path) in r.finding.about
        )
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
    cures = tuple(r for r in context.found if r.code == "SYS014")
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
        yield context.repair(
            _EXCLUDE,
            WriteFile(_APT, None, text.encode()),
            risk=risk,
        )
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
    names = [] if isinstance(corosync, Unknown) else [n.label for n in corosync.nodes]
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
