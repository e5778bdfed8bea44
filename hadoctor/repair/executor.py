"""Runs the steps of a repair on the machine, and undoes them: on request, after an interruption, or by
a timer."""

from __future__ import annotations

import contextlib
import grp
import json
import os
import pwd
import select
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

from hadoctor.collect.probe.system import find, run
from hadoctor.collect.probe.world import ENVIRONMENT, VARIABLES, Ran
from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.repair import disk
from hadoctor.repair.disk import Making, RefusedError
from hadoctor.repair.journal import Entry, Journal, State, Unreadable
from hadoctor.repair.step import (
    FILE,
    Access,
    AccessRecord,
    Argv,
    FileRecord,
    FolderRecord,
    MakeFolder,
    NftRecord,
    NftRule,
    Record,
    Run,
    RunRecord,
    Saved,
    SetAccess,
    Step,
    WayBack,
    WriteFile,
    of_records,
)

# The only place that changes the machine: it runs steps, and undoes them with their records.
#
# Commands come from a fixed list, are found in fixed folders and run with a fixed environment. A step
# is refused if the state is not as planned, and an undo if somebody has changed the state since.

COMMANDS = frozenset(
    "chronyc cibadmin corosync corosync-cfgtool crm_attribute crm_resource firewall-cmd ip6tables"
    " ip6tables-legacy ip6tables-legacy-restore ip6tables-nft ip6tables-restore iptables"
    " iptables-legacy iptables-legacy-restore iptables-nft iptables-restore journalctl nft stonith_admin"
    " sysctl systemctl timedatectl ufw".split()
)
"""Programs that a step may run."""
LIMIT = 15.0
"""Timeout in seconds of a command that only checks or reads."""


class Executor:
    """Runs and undoes the steps of the repair with this ID in the journal."""

    def __init__(self, journal: Journal, identity: str) -> None:
        self.journal, self.identity = journal, identity
        self.temporary = f".hadoctor-{identity}"

    # --- before: the state, which must be as planned

    def look(self, step: Step, number: int) -> Record:
        """The record of a step before it runs. Changes nothing. Raises RefusedError if the state is
        not as planned."""
        kinds: dict[type, Callable[..., Record]] = {
            WriteFile: self._look_file,
            SetAccess: self._look_access,
            MakeFolder: self._look_folder,
            Run: self._look_run,
            NftRule: self._look_nft,
        }
        return kinds[type(step)](step, number)

    def _look_file(self, step: WriteFile, number: int) -> Record:
        found = self._saved(step.path, f"{number}")
        if (found and found.digest) != (None if step.before is None else disk.digest(step.before)):
            raise RefusedError(f"{step.path}: has changed since the plan")
        return FileRecord(step.path, found, None if step.after is None else disk.digest(step.after))

    def _look_access(self, step: SetAccess, number: int) -> Record:
        before, after = _numbers(step.before), _numbers(step.after)
        if disk.access(step.path) != before:
            raise RefusedError(f"{step.path}: its owner or mode has changed since the plan")
        return AccessRecord(step.path, before, after)

    def _look_folder(self, step: MakeFolder, number: int) -> Record:
        if os.path.lexists(step.path):
            raise RefusedError(f"{step.path}: already exists")
        return FolderRecord(step.path, *_numbers(step.access))

    def _look_run(self, step: Run, number: int) -> Record:
        if step.done and self._in_force(step.done):
            raise RefusedError(f"{sh('{}', step.do)}: already in effect")
        touched = [
            FileRecord(path, self._saved(path, f"{number}.{n}"), None)
            for n, path in enumerate(step.touches)
        ]
        return RunRecord(
            step.do,
            step.undo,
            step.done,
            step.limit,
            tuple(touched),
            step.links,
            harmless=step.harmless,
        )

    def _look_nft(self, step: NftRule, number: int) -> Record:
        if self._handles(step.table, step.chain, step.comment):
            raise RefusedError(f"{step.table} {step.chain}: the rule already exists")
        return NftRecord(step.table, step.chain, step.words, step.comment)

    def _saved(self, path: str, name: str) -> Saved | None:
        found = disk.look(path)
        if found is None:
            return None
        self.journal.keep(self.identity, name, found.data)
        return found.saved(name)

    # --- do

    def do(self, step: Step, record: Record) -> Record:
        """Runs a step and completes its record. Raises RefusedError if it fails; `undo` then
        reverses the part that was done."""
        kinds: dict[type, Callable[..., Record]] = {
            WriteFile: self._do_file,
            SetAccess: self._do_access,
            MakeFolder: self._do_folder,
            Run: self._do_run,
            NftRule: self._do_nft,
        }
        return kinds[type(step)](step, record)

    def _do_file(self, step: WriteFile, record: FileRecord) -> Record:
        if step.after is None:
            self._unchanged(step, record)
            disk.remove(step.path)
            return record
        like = _making(record.before, step.access)
        with disk.draft(step.path, self.temporary, step.after, like) as draft:
            if step.check:
                copy = os.path.join(os.path.dirname(step.path), self.temporary)
                self._must(tuple(word.replace(FILE, copy) for word in step.check), LIMIT)
            self._unchanged(step, record)
            draft.put()
        return record

    def _unchanged(self, step: WriteFile, record: FileRecord) -> None:
        found = disk.look(step.path)
        if (found and found.digest) != (record.before and record.before.digest):
            raise RefusedError(f"{step.path}: has changed since the plan")

    def _do_access(self, step: SetAccess, record: AccessRecord) -> Record:
        disk.set_access(step.path, record.after, [record.before])
        return record

    def _do_folder(self, step: MakeFolder, record: FolderRecord) -> Record:
        name = os.path.basename(step.path)
        with disk.folder_of(step.path, record.owner) as parent, disk.told(step.path):
            os.mkdir(name, 0o700, dir_fd=parent)
            # Relative to the opened folder, as its owner could replace it.
            handle = os.open(name, disk.FOLDER, dir_fd=parent)
            try:
                os.fchown(handle, record.owner, record.group)
                os.fchmod(handle, record.mode)
            finally:
                os.close(handle)
        return record

    def _do_run(self, step: Run, record: RunRecord) -> Record:
        before = disk.find_links(step.links)
        self._must(step.do, step.limit)
        changed = disk.link_changes(before, disk.find_links(step.links))
        found = ((one, disk.look(one.path)) for one in record.touched)
        touched = [one._replace(after=there and there.digest) for one, there in found]
        return record._replace(touched=tuple(touched), links=changed, ended=True)

    def _do_nft(self, step: NftRule, record: NftRecord) -> Record:
        self._must(step.command, LIMIT)
        return record

    # --- undo

    def may_undo(self, record: Record) -> None:
        """Raises RefusedError if somebody has changed it since."""
        if isinstance(record, FileRecord):
            found = disk.look(record.path)
            known = [record.before and record.before.digest, record.after]
            if (found and found.digest) not in known:
                raise RefusedError(f"{record.path}: changed since the repair")
        elif isinstance(record, AccessRecord) and disk.access(record.path) not in _between(record):
            raise RefusedError(f"{record.path}: its owner or mode has changed since the repair")
        elif isinstance(record, RunRecord):
            for link in record.links:
                if disk.link_target(link.link) not in (link.before, link.after):
                    raise RefusedError(f"{link.link}: changed since the repair")

    def undo(self, record: Record) -> None:
        """Reverses a step, even if it was done only in part or not at all. Can be repeated."""
        kinds: dict[type, Callable[..., None]] = {
            FileRecord: self._undo_file,
            AccessRecord: self._undo_access,
            FolderRecord: self._undo_folder,
            RunRecord: self._undo_run,
            NftRecord: self._undo_nft,
        }
        kinds[type(record)](record)

    def _undo_file(self, record: FileRecord) -> None:
        disk.forget(record.path, self.temporary)
        found = disk.look(record.path)
        if (found and found.digest) == (record.before and record.before.digest):
            return
        self.may_undo(record)
        self._put_back(record)

    def _put_back(self, record: FileRecord) -> None:
        if record.before is None:
            disk.remove(record.path)
        else:
            data = self.journal.fetch(self.identity, record.before.copy)
            if disk.digest(data) != record.before.digest:
                raise RefusedError(f"{record.path}: the saved copy is damaged")
            disk.put_file(record.path, self.temporary, data, Making.like(record.before))

    def _undo_access(self, record: AccessRecord) -> None:
        disk.set_access(record.path, record.before, _between(record))

    def _undo_folder(self, record: FolderRecord) -> None:
        if os.path.isdir(record.folder) and not os.path.islink(record.folder):
            with contextlib.suppress(OSError):  # it stays if somebody has put files there
                os.rmdir(record.folder)

    def _undo_run(self, record: RunRecord) -> None:
        # After the command, restore the exact contents of files that nobody has changed since.
        ours = [one for one in record.touched if record.ended and _digest(one.path) == one.after]
        there = disk.find_links(record.folders)
        certain = record.harmless or not record.done
        # Links are restored one by one, so the command may fail: a unit that was disabled by its alias no
        # longer has this name.
        by_links = record.ended and bool(record.folders)
        if record.undo and (certain or self._in_force(record.done)):
            if (record.harmless or record.done) and not by_links:
                self._must(record.undo, record.limit)
            else:
                self._run(record.undo, record.limit)
        if record.ended and disk.restore_links(record.links, there, record.folders, self.temporary):
            self._run(("systemctl", "daemon-reload"), record.limit)
        for one in ours:
            if _digest(one.path) != (one.before and one.before.digest) or not _dated(one):
                self._put_back(one)

    def _undo_nft(self, record: NftRecord) -> None:
        place = (*record.table.split(" ", 1), record.chain)
        for handle in self._handles(record.table, record.chain, record.comment):
            self._must(("nft", "delete", "rule", *place, "handle", str(handle)), LIMIT)

    # --- commands

    def _handles(self, table: str, chain: str, comment: str) -> list[int]:
        """The handles of the rules with a comment in a chain."""
        ran = self._run(("nft", "-j", "list", "chain", *table.split(" ", 1), chain), LIMIT)
        if isinstance(ran, Unknown) or not ran.ok:
            return []
        listed: list[dict[str, Any]] = json.loads(ran.out).get("nftables", [])
        rules = [one["rule"] for one in listed if "rule" in one]
        return [rule["handle"] for rule in rules if rule.get("comment") == comment]

    def _in_force(self, done: Argv) -> bool:
        ran = self._run(done, LIMIT)
        return not isinstance(ran, Unknown) and ran.ok

    def _must(self, command: Argv, limit: float) -> None:
        ran = self._run(command, limit)
        if isinstance(ran, Unknown):
            raise RefusedError(ran.why)
        if not ran.ok:
            said = (ran.err.strip() or ran.out.strip()).splitlines()
            # The last line of systemctl only says where to read more.
            why = said[0 if command[0] == "systemctl" else -1] if said else "no error message"
            raise RefusedError(f"{sh('{}', command)}: exit code {ran.code}: {why}")

    def _run(self, command: Argv, limit: float) -> Ran | Unknown:
        # Corosync 2 takes the path of its file only from a variable.
        start = 2 if command[0] == "env" and command[1].partition("=")[0] in VARIABLES else 0
        program = find(command[start], COMMANDS)
        if isinstance(program, Unknown):
            return program
        return run((*command[:start], program, *command[start + 1 :]), limit)


def _digest(path: str) -> str | None:
    try:
        found = disk.look(path)
    except RefusedError:
        return ""
    return found and found.digest


def _dated(one: FileRecord) -> bool:
    """Returns whether a file has its old modification time."""
    return one.before is None or os.stat(one.path).st_mtime_ns == one.before.modified


def _making(before: Saved | None, access: Access) -> Making:
    if before is not None:
        return Making(before.mode, before.owner, before.group, before.attributes)
    return Making(*_numbers(access))


def _between(record: AccessRecord) -> list[tuple[int, int, int]]:
    """The intermediate states while the access of a file is changed."""
    (mode, owner, group), (new_mode, new_owner, new_group) = record.before, record.after
    return [
        record.before,
        (new_mode, owner, group),
        (mode, new_owner, new_group),
        record.after,
    ]


def _numbers(access: Access) -> tuple[int, int, int]:
    return access.mode, _user(access.owner), _group(access.group)


def _user(name: str) -> int:
    if name.isdecimal():
        return int(name)
    try:
        return pwd.getpwnam(name).pw_uid
    except KeyError:
        raise RefusedError(f"user '{name}' does not exist") from None


def _group(name: str) -> int:
    if name.isdecimal():
        return int(name)
    try:
        return grp.getgrnam(name).gr_gid
    except KeyError:
        raise RefusedError(f"group '{name}' does not exist") from None


# Undoes a repair: on request, after an interruption, or by a timer if the operator has lost the
# connection.


class Listed(NamedTuple):
    """An entry, and how much of it can be undone now."""

    entry: Entry
    way: WayBack
    failed_at: float | None = None
    """On the node's clock; None unless it was started and has failed."""

    @property
    def identity(self) -> str:
        return self.entry.identity


def listed(journal: Journal) -> list[Listed | Unreadable]:
    """All entries, oldest first."""
    return [_listed(journal, one) if isinstance(one, Entry) else one for one in journal.listing()]


def _listed(journal: Journal, entry: Entry) -> Listed:
    # Without records, it was refused before its first step.
    failed_at = journal.written(entry) if entry.failed and entry.records else None
    return Listed(entry, of_records(entry.records), failed_at)


def undo(journal: Journal, entry: Entry, why: str = "") -> Entry:
    """Raises RefusedError, without any change, if somebody has changed a part of it since. An
    interrupted repair is undone as far as it got. `why`: empty if the user asked for it.

    The returned entry is UNDONE, or STUCK if a step failed or nothing of the repair can be undone.
    """
    hand = Executor(journal, entry.identity)
    for record in entry.records:
        hand.may_undo(record)
    entry = _noted(journal, entry._replace(state=State.UNDOING, why=why))
    left = _tried(hand, reversed(entry.records))
    # A stopped service may only start again under a name that the next record restores.
    failed = _tried(hand, (record for record, _ in left))
    way = of_records(entry.records)
    stays = "; ".join((*(text for _, text in failed), *way.lasting))
    state = State.STUCK if failed or not way.open else State.UNDONE
    why = "; ".join(text for text in (why, stays) if text)
    return _noted(journal, entry._replace(state=state, why=why))


def _tried(hand: Executor, records: Iterable[Record]) -> list[tuple[Record, str]]:
    """Undoes records; returns those that failed, and why."""
    failed = []
    for record in records:
        try:
            hand.undo(record)
        except RefusedError as error:
            failed.append((record, str(error)))
    return failed


def _noted(journal: Journal, entry: Entry) -> Entry:
    """Saves an entry if the journal can be written: a full disk must not prevent an undo. The next
    run then undoes the entry again and finds nothing left to do."""
    with contextlib.suppress(RefusedError):
        journal.save(entry)
    return entry


def undo_or_stuck(journal: Journal, entry: Entry, why: str) -> Entry:
    """The same if nobody can read an error message: it is saved in the entry."""
    try:
        return undo(journal, entry, why)
    except RefusedError as error:
        return _noted(journal, entry._replace(state=State.STUCK, why=f"{why}; {error}"))


def recover(journal: Journal) -> list[Entry]:
    """Undoes what killed runs have left half done, newest first."""
    left = [entry for entry in journal.entries() if entry.state.open]
    return [undo_or_stuck(journal, entry, "hadoctor was interrupted") for entry in reversed(left)]


# The dead man's timer: rolls a repair back unless it is stopped in time. It survives the end of the
# operator's session, as a separate process and as a transient timer of systemd.

UNATTENDED = "hadoctor.repair.executor"
SCRIPT = "timer.py"
"""The timer's program, in the folder of the entry: a node may not have hadoctor."""
_LOCALE = {"LC_ALL": "C.UTF-8"}
"""Python 3.6 takes the encoding of file names from the locale."""
WATCHED = "watched"
_UNIT = "hadoctor-undo-{}"
_SYSTEMD = "/run/systemd/system"
_COMMANDS = frozenset(("systemd-run", "systemctl"))
_LIMIT = 10.0
"""Timeout of systemd's commands in seconds."""


class Timer:
    """`script`: UNATTENDED as a single file."""

    def __init__(self, identity: str, journal: Journal, script: bytes) -> None:
        self.identity, self.journal, self._script = identity, journal, script
        self._process: subprocess.Popen[bytes] | None = None
        self._started = False

    def start(self, seconds: int) -> None:
        """Starts a process that watches this one, and a timer of systemd in case both are killed.
        Raises RefusedError if that fails: then nothing may be changed."""
        self.journal.keep(self.identity, SCRIPT, self._script)
        self._started = True
        if os.path.isdir(_SYSTEMD):
            self._by_systemd(seconds)
        try:
            self._process = subprocess.Popen(
                [*self._command(seconds), WATCHED],
                # Nothing is ever written to the pipe; it closes when this process ends.
                stdin=subprocess.PIPE,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                env={**ENVIRONMENT, **_LOCALE},
                cwd="/",
                start_new_session=True,
            )
        except OSError as error:
            raise RefusedError(f"cannot start the rollback timer: {error.strerror}") from error

    def _by_systemd(self, seconds: int) -> None:
        options = (f"--on-active={seconds}", f"--unit={_UNIT.format(self.identity)}", "--collect")
        variables = (f"--setenv={name}={value}" for name, value in _LOCALE.items())
        settings = (*variables, "--quiet", "--timer-property=AccuracySec=1s")
        _try("systemd-run", *options, *settings, *self._command(0))

    def stop(self) -> None:
        if self._process is not None:
            with contextlib.suppress(OSError):
                os.killpg(self._process.pid, signal.SIGKILL)
            self._process.communicate()
        if self._started:
            dismiss(self.identity, self.journal)

    def _command(self, seconds: int) -> list[str]:
        path = os.path.join(self.journal.folder, self.identity, SCRIPT)
        return [sys.executable, "-ISB", path, self.identity, str(seconds), self.journal.base]


def dismiss(identity: str, journal: Journal) -> None:
    """Stops the timer of systemd, and deletes its program."""
    if os.path.isdir(_SYSTEMD):
        _try("systemctl", "stop", f"{_UNIT.format(identity)}.timer")
    journal.drop(identity, SCRIPT)


def _try(*command: str) -> None:
    program = find(command[0], _COMMANDS)
    if not isinstance(program, Unknown):
        run((program, *command[1:]), _LIMIT)


# The program of the dead man's timer. It rolls a repair back if nobody has confirmed it in time;
# `watched`: also as soon as standard input closes, which happens when the repairing process ends.

PATIENCE = 30.0
"""Seconds to wait for the lock of the repairing process. If that process hangs, the operator must
not stay cut off."""
ORPHAN = 2.0
"""Seconds for the last command of the dead process to end, so that the rollback comes after it."""
TRIES = 12
BETWEEN = 5.0
"""Seconds between two attempts to roll back."""


def main(identity: str, seconds: str, base: str, *watched: str) -> None:
    why = "nobody confirmed it in time"
    if watched:
        gone, _, _ = select.select([sys.stdin], [], [], float(seconds))
        if gone:
            why = "hadoctor ended unexpectedly"
            time.sleep(ORPHAN)
    else:
        time.sleep(float(seconds))
    journal = Journal(base)
    with contextlib.ExitStack() as held:
        held.callback(dismiss, identity, journal)
        with contextlib.suppress(RefusedError):
            held.enter_context(journal.lock(PATIENCE))
        entry = journal.get(identity)
        if entry is None or not entry.state.open:
            return
        for _ in range(TRIES):
            if undo_or_stuck(journal, entry, why).state is not State.STUCK:
                return
            time.sleep(BETWEEN)
