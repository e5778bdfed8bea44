"""Runs the single steps of a repair, and undoes them. It also runs on the nodes, under Python 3.6.

Commands come from a fixed list, are found in fixed folders and run with a fixed environment. A step is
refused if the state is not as planned, and an undo if somebody has changed the state since."""

from __future__ import annotations

import contextlib
import grp
import json
import os
import pwd
from collections.abc import Callable, Iterable
from typing import Any

from hadoctor.collect.probe.programs import find_program, run_program
from hadoctor.collect.probe.world import KEPT_VARIABLES, CommandResult
from hadoctor.command import mentioned, sh
from hadoctor.facts import Unknown
from hadoctor.repair.on_node import disk
from hadoctor.repair.on_node.commit import Committer
from hadoctor.repair.on_node.disk import FileAttributes
from hadoctor.repair.on_node.fallback import START_UNIT, arm_start, disarm, joins_soon
from hadoctor.repair.on_node.journal import Journal
from hadoctor.repair.on_node.records import (
    AccessRecord,
    CommitRecord,
    FileRecord,
    FolderRecord,
    NftRecord,
    Record,
    RunRecord,
    SavedFile,
)
from hadoctor.repair.on_node.waiting import WAIT, wait_for_actions
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import (
    FILE_ARG,
    Access,
    Argv,
    Commit,
    MakeFolder,
    NftRule,
    Run,
    SetAccess,
    Step,
    WriteFile,
)

ALLOWED_PROGRAMS = frozenset(
    "chronyc cibadmin corosync crm_attribute crm_resource firewall-cmd ip6tables"
    " ip6tables-legacy ip6tables-legacy-restore ip6tables-nft ip6tables-restore iptables"
    " iptables-legacy iptables-legacy-restore iptables-nft iptables-restore journalctl nft stonith_admin"
    " hostname install mv sysctl systemctl timedatectl ufw".split()
)
TIMEOUT = 15.0


class Executor:
    def __init__(self, journal: Journal, identity: str) -> None:
        self.journal, self.identity = journal, identity
        self.temp_name = f".hadoctor-{identity}"  # the name under which a new file is written
        self.committer = Committer(journal, identity)

    def prepare(self, step: Step, number: int) -> Record:
        """Returns the undo record of a step before it runs. Raises RefusedError if not as planned."""
        handlers: dict[type, Callable[..., Record]] = {
            WriteFile: self._prepare_file,
            SetAccess: self._prepare_access,
            MakeFolder: self._prepare_folder,
            Run: self._prepare_run,
            NftRule: self._prepare_nft,
            Commit: lambda commit, _: self.committer.prepare(commit),
        }
        return handlers[type(step)](step, number)

    def _prepare_file(self, step: WriteFile, number: int) -> Record:
        saved = self._back_up(step.path, f"{number}")
        if (saved and saved.digest) != (None if step.before is None else disk.digest(step.before)):
            raise RefusedError(f"{step.path}: has changed since the plan")
        return FileRecord(step.path, saved, None if step.after is None else disk.digest(step.after))

    def _prepare_access(self, step: SetAccess, number: int) -> Record:
        before, after = _numeric_access(step.before), _numeric_access(step.after)
        if disk.access(step.path) != before:
            raise RefusedError(f"{step.path}: its owner or mode has changed since the plan")
        return AccessRecord(step.path, before, after)

    def _prepare_folder(self, step: MakeFolder, number: int) -> Record:
        if os.path.lexists(step.path):
            raise RefusedError(f"{step.path}: already exists")
        return FolderRecord(step.path, *_numeric_access(step.access))

    def _prepare_run(self, step: Run, number: int) -> Record:
        if step.done_query and self._succeeds(step.done_query):
            raise RefusedError(f"{mentioned(sh('{}', step.do))}: already in effect")
        files = [
            FileRecord(path, self._back_up(path, f"{number}.{n}"), None)
            for n, path in enumerate(step.written_files)
        ]
        return RunRecord(
            do=step.do,
            undo=step.undo,
            done_query=step.done_query,
            limit=step.limit,
            written_files=tuple(files),
            link_folders=step.link_folders,
            undo_is_harmless=step.undo_is_harmless,
        )

    def _prepare_nft(self, step: NftRule, number: int) -> Record:
        if self._nft_handles(step.table, step.chain, step.comment):
            raise RefusedError(f"{step.table} {step.chain}: the rule already exists")
        return NftRecord(step.table, step.chain, step.words, step.comment)

    def _back_up(self, path: str, name: str) -> SavedFile | None:
        file = disk.read_file(path)
        if file is None:
            return None
        self.journal.save_file(self.identity, name, file.data)
        return file.as_saved_file(name)

    def do(self, step: Step, record: Record) -> Record:
        """Runs a step and completes its record. After a RefusedError, `undo` reverses the part done."""
        handlers: dict[type, Callable[..., Record]] = {
            WriteFile: self._do_file,
            SetAccess: self._do_access,
            MakeFolder: self._do_folder,
            Run: self._do_run,
            NftRule: self._do_nft,
            Commit: self._do_commit,
        }
        return handlers[type(step)](step, record)

    def _do_file(self, step: WriteFile, record: FileRecord) -> Record:
        if step.after is None:
            self._check_unchanged(step, record)
            disk.remove(step.path)
            return record
        attributes = _file_attributes(record.before, step.access)
        with disk.temp_file(step.path, self.temp_name, step.after, attributes) as draft:
            if step.check:
                copy = os.path.join(os.path.dirname(step.path), self.temp_name)
                self._execute(tuple(word.replace(FILE_ARG, copy) for word in step.check), TIMEOUT)
            self._check_unchanged(step, record)
            draft.put()
        return record

    def _check_unchanged(self, step: WriteFile, record: FileRecord) -> None:
        file = disk.read_file(step.path)
        if (file and file.digest) != (record.before and record.before.digest):
            raise RefusedError(f"{step.path}: has changed since the plan")

    def _do_access(self, step: SetAccess, record: AccessRecord) -> Record:
        disk.set_access(step.path, record.after, [record.before])
        return record

    def _do_folder(self, step: MakeFolder, record: FolderRecord) -> Record:
        name = os.path.basename(step.path)
        with disk.open_parent(step.path, record.owner) as parent, disk.os_errors(step.path):
            os.mkdir(name, 0o700, dir_fd=parent)
            # Relative to the opened folder, as its owner could replace it.
            handle = os.open(name, disk.FOLDER_FLAGS, dir_fd=parent)
            try:
                os.fchown(handle, record.owner, record.group)
                os.fchmod(handle, record.mode)
            finally:
                os.close(handle)
        return record

    def _do_run(self, step: Run, record: RunRecord) -> Record:
        if step.awaited_members > 1:
            if not joins_soon(step.awaited_members):
                arm_start([step.do[-1]], step.awaited_members)
                return record._replace(succeeded=True)
            disarm(START_UNIT)
        before = disk.find_links(step.link_folders)
        self._execute(step.do, step.limit)
        changed = disk.link_changes(before, disk.find_links(step.link_folders))
        files = ((file, disk.read_file(file.path)) for file in record.written_files)
        touched = [file._replace(after=current and current.digest) for file, current in files]
        return record._replace(written_files=tuple(touched), links=changed, succeeded=True)

    def _do_nft(self, step: NftRule, record: NftRecord) -> Record:
        self._execute(step.command, TIMEOUT)
        return record

    def _do_commit(self, step: Commit, record: CommitRecord) -> Record:
        self.committer.commit(step)
        return record

    def has_committed(self, records: Iterable[Record]) -> bool:
        """Returns whether a change of the CIB is in effect, which the node must not revert by itself."""
        is_commit = any(isinstance(record, CommitRecord) for record in records)
        return is_commit and self.committer.is_committed()

    def check_undo(self, record: Record) -> None:
        """Raises RefusedError if somebody has changed what the record covers since the repair."""
        if isinstance(record, FileRecord):
            file = disk.read_file(record.path)
            known = [record.before and record.before.digest, record.after]
            if (file and file.digest) not in known:
                raise RefusedError(f"{record.path}: changed since the repair")
        elif isinstance(record, AccessRecord) and disk.access(record.path) not in _access_stages(
            record
        ):
            raise RefusedError(f"{record.path}: its owner or mode has changed since the repair")
        elif isinstance(record, RunRecord):
            for link in record.links:
                if disk.link_target(link.link) not in (link.before, link.after):
                    raise RefusedError(f"{link.link}: changed since the repair")

    def undo(self, record: Record) -> None:
        """Reverses a step, even if it was done only in part or not at all. Can be repeated."""
        handlers: dict[type, Callable[..., None]] = {
            FileRecord: self._undo_file,
            AccessRecord: self._undo_access,
            FolderRecord: self._undo_folder,
            RunRecord: self._undo_run,
            NftRecord: self._undo_nft,
            CommitRecord: self.committer.take_back_stop,
        }
        handlers[type(record)](record)

    def _undo_file(self, record: FileRecord) -> None:
        disk.remove_temp_file(record.path, self.temp_name)
        file = disk.read_file(record.path)
        if (file and file.digest) == (record.before and record.before.digest):
            return
        self.check_undo(record)
        self._restore_file(record)

    def _restore_file(self, record: FileRecord) -> None:
        if record.before is None:
            disk.remove(record.path)
        else:
            data = self.journal.fetch(self.identity, record.before.copy)
            if disk.digest(data) != record.before.digest:
                raise RefusedError(f"{record.path}: the saved copy is damaged")
            disk.put_file(record.path, self.temp_name, data, FileAttributes.like(record.before))

    def _undo_access(self, record: AccessRecord) -> None:
        disk.set_access(record.path, record.before, _access_stages(record))

    def _undo_folder(self, record: FolderRecord) -> None:
        if os.path.isdir(record.folder) and not os.path.islink(record.folder):
            with contextlib.suppress(OSError):  # it stays if somebody has put files there
                os.rmdir(record.folder)

    def _undo_run(self, record: RunRecord) -> None:
        # After the command, restore the exact contents of files that nobody has changed since.
        intact = [
            old
            for old in record.written_files
            if record.succeeded and _digest(old.path) == old.after
        ]
        links = disk.find_links(record.link_folders)
        always_undo = record.undo_is_harmless or not record.done_query
        # If the links are known, `restore_links` restores them, so a failure of the undo command is ignored.
        # It fails for a unit that was disabled by its alias, as that name no longer exists.
        by_links = record.succeeded and bool(record.link_folders)
        if record.undo and (always_undo or self._succeeds(record.done_query)):
            if (record.undo_is_harmless or record.done_query) and not by_links:
                self._execute(record.undo, record.limit)
            else:
                self._run(record.undo, record.limit)
        if record.succeeded and disk.restore_links(
            record.links, links, record.link_folders, self.temp_name
        ):
            self._run(("systemctl", "daemon-reload"), record.limit)
        for old in intact:
            if _digest(old.path) != (old.before and old.before.digest) or not _same_mtime(old):
                self._restore_file(old)

    def _undo_nft(self, record: NftRecord) -> None:
        place = (*record.table.split(" ", 1), record.chain)
        for handle in self._nft_handles(record.table, record.chain, record.comment):
            self._execute(("nft", "delete", "rule", *place, "handle", str(handle)), TIMEOUT)

    def _nft_handles(self, table: str, chain: str, comment: str) -> list[int]:
        proc = self._run(("nft", "-j", "list", "chain", *table.split(" ", 1), chain), TIMEOUT)
        if isinstance(proc, Unknown) or not proc.ok:
            return []
        items: list[dict[str, Any]] = json.loads(proc.out).get("nftables", [])
        rules = [item["rule"] for item in items if "rule" in item]
        return [rule["handle"] for rule in rules if rule.get("comment") == comment]

    def _succeeds(self, query: Argv) -> bool:
        result = self._run(query, TIMEOUT)
        return not isinstance(result, Unknown) and result.ok

    def _execute(self, command: Argv, limit: float) -> None:
        result = self._run(command, limit)
        if isinstance(result, Unknown):
            raise RefusedError(result.why)
        if not result.ok:
            lines = (result.err.strip() or result.out.strip()).splitlines()
            # The last line of systemctl only says where to read more.
            why = lines[0 if command[0] == "systemctl" else -1] if lines else "no error message"
            raise RefusedError(f"{mentioned(sh('{}', command))}: exit code {result.code}: {why}")

    def _run(self, command: Argv, limit: float) -> CommandResult | Unknown:
        # Corosync 2 takes the path of its file only from a variable.
        start = 2 if command[0] == "env" and command[1].partition("=")[0] in KEPT_VARIABLES else 0
        program = find_program(command[start], ALLOWED_PROGRAMS)
        if isinstance(program, Unknown):
            return program
        if command[:2] == WAIT:
            return wait_for_actions(program, limit)
        return run_program((*command[:start], program, *command[start + 1 :]), limit)


def _digest(path: str) -> str | None:
    try:
        file = disk.read_file(path)
    except RefusedError:
        return ""  # unreadable; differs from every digest, and from the None of a missing file
    return file and file.digest


def _same_mtime(file: FileRecord) -> bool:
    return file.before is None or os.stat(file.path).st_mtime_ns == file.before.modified


def _file_attributes(before: SavedFile | None, access: Access) -> FileAttributes:
    if before is not None:
        return FileAttributes(before.mode, before.owner, before.group, before.attributes)
    return FileAttributes(*_numeric_access(access))


def _access_stages(record: AccessRecord) -> list[tuple[int, int, int]]:
    """Returns every mode, owner and group that a file passes through while its access is changed."""
    (mode, owner, group), (new_mode, new_owner, new_group) = record.before, record.after
    return [record.before, (new_mode, owner, group), (mode, new_owner, new_group), record.after]


def _numeric_access(access: Access) -> tuple[int, int, int]:
    return access.mode, _uid(access.owner), _gid(access.group)


def _uid(name: str) -> int:
    if name.isdecimal():
        return int(name)
    try:
        return pwd.getpwnam(name).pw_uid
    except KeyError:
        raise RefusedError(f"user '{name}' does not exist") from None


def _gid(name: str) -> int:
    if name.isdecimal():
        return int(name)
    try:
        return grp.getgrnam(name).gr_gid
    except KeyError:
        raise RefusedError(f"group '{name}' does not exist") from None
