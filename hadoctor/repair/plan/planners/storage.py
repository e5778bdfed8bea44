"""Plans to give the cluster a place to write: its folders with their owner, free disk space, and a
persistent journal."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.collect.probe.files.permissions import AGENT_STATE_FOLDER, SHARED_MEMORY
from hadoctor.command import in_order, instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.capacity import Storage, largest_directories
from hadoctor.facts.node.files import ClusterFiles, FileState
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.log_storage import LogStorage
from hadoctor.phrase import FIX_COMMAND
from hadoctor.repair.observe.cluster_context import distribution_lines
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.planners.cluster_files import access_steps
from hadoctor.repair.plan.planners.systemd import and_reload
from hadoctor.repair.work.step import (
    NO_EVENT,
    Access,
    Disruption,
    MakeFolder,
    Run,
    SetAccess,
)
from hadoctor.thing import file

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
_JOURNALD = "/etc/systemd/journald.conf.d"
_PERSISTENT = b"# hadoctor:SYS008\n[Journal]\nStorage=persistent\n"
_RESTART_JOURNALD = ("systemctl", "restart", "systemd-journald.service")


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
            changes = (*access_steps(state, after), *_counter_steps(context, state))
            yield context.repair(title, *changes, cures=cures)


def _counter_steps(context: Context, cib: FileState) -> Iterator[SetAccess]:
    """Yields the step for cib.last, if it has the same wrong owner as the CIB. Pacemaker runs without it,
    but each backup of the CIB then replaces the one before."""
    if cib.path == CIB_PATH:
        path = f"{STATE_DIR}cib/cib.last"
        state = context.world.stat(path)
        if not isinstance(state, Unknown) and state.kind == "file" and state.owner == cib.owner:
            yield SetAccess(path, Access(state.mode, state.owner, state.group), CIB_ACCESS)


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
            sh("getent passwd hacluster; getent group haclient"),
            sh("chown -R hacluster:haclient {} /var/log/pacemaker", STATE_DIR),
            sh(
                "test ! -e /etc/pacemaker/authkey || chgrp haclient /etc/pacemaker /etc/pacemaker/authkey"
            ),
            in_order("Then, to start Pacemaker", FIX_COMMAND),
            cures=cures,
        )


_FREE_SHARED_MEMORY_LINES = (
    "Never delete the files qb-*, which the cluster's daemons use. The largest others:",
    sh("ls -lS /dev/shm | grep -v qb- | head"),
)
_FREE_LOGS_LINES = (
    instruction(
        "Old logs are usually safe to delete, the cluster's files in /var/lib never are",
        sh("journalctl --vacuum-size=200M"),
    ),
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
                sh("df -h -- {0}; df -i -- {0}", mount),
                largest_directories(mount),
                *(_FREE_SHARED_MEMORY_LINES if mount == "/dev/shm" else _FREE_LOGS_LINES),
                cures=cures,
            )
        read_only = tuple(hit for hit in context.about(file(space.path)) if hit.code == "SYS012")
        if read_only:
            yield context.procedure(
                f"make {space.path} writable again",
                "its disk may have failed: the kernel then makes the file system read-only",
                sh("findmnt --target {}", space.path),
                sh("journalctl --dmesg --priority=err"),
                instruction(
                    "If the disk is healthy (if not, move the node's resources away and replace it)",
                    sh("mount -o remount,rw -- {}", mount),
                ),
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
        *and_reload(_RESTART_JOURNALD, *context.new_file(path, _PERSISTENT), events=NO_EVENT),
        # A journal that started in memory moves to disk only on request.
        Run(
            ("journalctl", "--flush"),
            NO_EVENT,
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
