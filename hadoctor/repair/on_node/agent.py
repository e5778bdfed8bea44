"""The only agent that changes a node. It is sent to the node and runs from memory, even on Python 3.6.

It records repairs in the node's journal, and rolls each back unless hadoctor confirms it over the same
connection. It also runs the steps of rollouts (changes of several nodes), and the probes' remote calls."""

from __future__ import annotations

import os
import threading
from collections.abc import Callable
from contextlib import ExitStack
from functools import wraps
from queue import Queue
from typing import Any

from hadoctor.collect.probe.outage.pollers import poll_for_drill
from hadoctor.collect.probe.programs import find_program, run_program
from hadoctor.collect.remote.agent import questions
from hadoctor.facts import Unknown
from hadoctor.facts.serialize import load
from hadoctor.repair.on_node import disk
from hadoctor.repair.on_node.agent_result import DrillResult, Result, Status
from hadoctor.repair.on_node.apply import apply
from hadoctor.repair.on_node.commit import saved_cibs
from hadoctor.repair.on_node.fallback import (
    arm,
    arm_start,
    disarm,
)
from hadoctor.repair.on_node.install import InstallOrder, install_repair
from hadoctor.repair.on_node.journal import EntryState, Journal, JournalEntry, Unreadable
from hadoctor.repair.on_node.records import (
    AccessRecord,
    CommitRecord,
    FileRecord,
    FolderRecord,
    Record,
    RunRecord,
)
from hadoctor.repair.on_node.rollback import (
    EntryInfo,
    list_entries,
    recover,
    undo,
    undo_or_stuck,
    why_held,
)
from hadoctor.repair.on_node.rollback_timer import remove_timer
from hadoctor.repair.on_node.saved_cibs import prepare_empty_cib, save_cib
from hadoctor.repair.on_node.sealed_key import KeyReceiver, SealedKey, seal
from hadoctor.repair.on_node.signals import StoppedError
from hadoctor.repair.on_node.standby_guard import StandbyGuard
from hadoctor.repair.on_node.store import Store, staged_path
from hadoctor.repair.on_node.system_log import RolloutLog
from hadoctor.repair.on_node.unmask import (
    is_same_but_for_comments,
    unmask_comments,
    unmask_step,
)
from hadoctor.repair.on_node.waiting import WAIT, wait_for_actions
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import Argv, Repair
from hadoctor.util.masks import KEY_MIN, Masks

KEY_SIZE = 256
TIMEOUT = 20.0
LOCK_WAIT = 2.0
"""Seconds to wait for the journal's lock, which an interrupted run holds until its rollback ends."""
_STATUS = {
    EntryState.KEPT: Status.KEPT,
    EntryState.UNDONE: Status.UNDONE,
    EntryState.APPLIED: Status.HELD,
}


class RepairRunner:
    """Applies and undoes repairs. A repair runs in its own thread, as it spans several remote calls."""

    def __init__(self, journal: Journal) -> None:
        self.journal = journal
        self._journal_lock: ExitStack | None = None
        self._results: Queue[Result] = Queue()  # from the repair's thread
        # For that thread: "" keeps the repair. An objection or an error rolls it back.
        self._decisions: Queue[str | StoppedError] = Queue()
        self._waiting = False  # whether a repair waits for `decide`
        self._busy = threading.Lock()

    def lock(self, for_drill: bool = False) -> list[JournalEntry] | str:
        """Locks the journal until the agent ends. Returns the recovered entries, or why it cannot lock."""
        with self._busy, ExitStack() as held:
            try:
                held.enter_context(self.journal.lock(LOCK_WAIT))
                recovered = recover(self.journal)
            except RefusedError as error:
                return str(error)
            self._journal_lock = held.pop_all()
        if for_drill:
            self.journal.system_log.begin_drill()
        return list(map(_redacted, recovered))

    def listing(self) -> list[EntryInfo | Unreadable]:
        """Returns the entries of the journal, without the parts that could reveal a secret."""
        return [
            item._replace(entry=_redacted(item.entry)) if isinstance(item, EntryInfo) else item
            for item in list_entries(self.journal)
        ]

    def begin(self, raw_repair: Any, *timer: Any) -> Result:
        """Starts a repair. `timer` is empty, or the script of the rollback timer and its seconds."""
        repair: Repair = load(Repair, raw_repair, "the repair")
        try:
            steps = tuple(map(unmask_step, repair.steps))
        except RefusedError as error:
            return Result(Status.UNCHANGED, str(error))
        return self.run(repair._replace(steps=steps), *timer)

    def install(self, raw_order: Any, data: bytes | None, old: bytes | None = None) -> Result:
        """Installs the file of another node. `data` is None for a key, which has arrived sealed. `old` is
        the present text as hadoctor knows it."""
        order: InstallOrder = load(InstallOrder, raw_order)
        if data is None:
            data = _key_receiver.take()
        try:
            data = unmask_comments(order.path, old, data)
            return self.run(install_repair(order, data))
        except RefusedError as error:
            return Result(Status.UNCHANGED, str(error))

    def run(self, repair: Repair, *timer: Any) -> Result:
        """Runs the steps of a repair. Returns WAITING if all succeeded; `decide` must follow."""
        if self._journal_lock is None or self._waiting:
            return Result(Status.UNCHANGED, "the node is not ready for a repair")
        threading.Thread(target=self._work, args=(repair, *timer), daemon=True).start()
        return self._next()

    def decide(self, objection: str) -> Result:
        """Keeps the repair, or rolls it back as failed if there is an objection."""
        return self._end(objection)

    def withdraw(self, why: str) -> Result:
        """Rolls back a repair that has not failed, so that it may be tried again."""
        return self._end(StoppedError(why))

    def _end(self, decision: str | StoppedError) -> Result:
        if not self._waiting:
            return Result(Status.UNCHANGED, "no repair is waiting")
        self._decisions.put(decision)
        return self._next()

    def undo_commands(self, identity: str) -> list[Argv]:
        """Returns the commands that an undo would run, without secrets."""
        entry = self.journal.get(identity)
        records = reversed(entry.records) if entry else ()
        commands = (record.undo for record in records if isinstance(record, RunRecord))
        masks = Masks(())  # hides secrets by their names, without the passwords of a CIB
        return [tuple(masks.text(word.encode()).decode() for word in words) for words in commands]

    def undo(self, identity: str) -> Result:
        if self._journal_lock is None or self._waiting:
            return Result(Status.UNCHANGED, "the node is not ready for an undo")
        with self._busy:
            entry = self.journal.get(identity)
            if entry is None:
                return Result(Status.UNCHANGED, f"unknown repair {identity!r}")
            if entry.state is EntryState.UNDONE:
                return Result(Status.UNDONE, entry=identity)
            held = why_held(entry)
            if held:
                return Result(Status.HELD, held, identity)
            try:
                return self._result(undo(self.journal, entry))
            except RefusedError as error:
                return Result(Status.UNCHANGED, _masked(str(error)), identity)

    def roll_back(self, identity: str, why: str, unchanged: list[str]) -> Result:
        """Repeats a rollback that was STUCK or HELD. `unchanged` is for `why_standby_stays`."""
        if self._journal_lock is None or self._waiting:
            return Result(Status.UNCHANGED, "the node is not ready for a rollback")
        with self._busy:
            entry = self.journal.get(identity)
            if entry is None:
                return Result(Status.UNCHANGED, f"unknown repair {identity!r}")
            if entry.state not in (EntryState.UNDONE, EntryState.KEPT):
                entry = undo_or_stuck(self.journal, entry, why, unchanged)
            if not entry.state.is_unfinished:
                remove_timer(identity, self.journal)
            return self._result(entry)

    def end_drill(self, result: str) -> None:
        self.journal.system_log.end_drill(result)

    def finish(self) -> None:
        self._decisions.put(StoppedError("hadoctor was interrupted, or its connection was lost"))
        # Waits for the rollback. Never released, so that no repair starts while the process ends.
        self._busy.acquire()
        self.end_drill(DrillResult.ABORTED.value)
        if self._journal_lock is not None:
            self._journal_lock.close()

    def _next(self) -> Result:
        result = self._results.get()
        self._waiting = result.status is Status.WAITING
        return result

    def _work(self, repair: Repair, *timer: Any) -> None:
        with self._busy:
            try:
                entry, why = apply(self.journal, repair, self._await_decision, *timer)
                result = self._result(entry) if entry else Result(Status.UNCHANGED, why)
            except Exception as error:  # a bug; `apply` has tried to roll back
                result = Result(Status.STUCK, _masked(f"{type(error).__name__}: {error}"))
        self._results.put(result)

    def _await_decision(self) -> str:
        self._results.put(Result(Status.WAITING))
        decision = self._decisions.get()
        if isinstance(decision, StoppedError):
            raise decision
        return decision

    def _result(self, entry: JournalEntry) -> Result:
        backups = (
            os.path.join(self.journal.folder, entry.identity, record.before.copy)
            for record in entry.records
            if isinstance(record, FileRecord) and record.before
        )
        status = _STATUS.get(entry.state, Status.STUCK)
        return Result(status, _masked(entry.why), entry.identity, next(backups, ""))


def _redacted(entry: JournalEntry) -> JournalEntry:
    """Returns an entry without its commands and the digests of its files, which may reveal a secret."""
    kept: list[Record] = []
    for record in entry.records:
        if isinstance(record, (AccessRecord, FolderRecord, CommitRecord)):
            kept.append(record)
        elif isinstance(record, FileRecord):
            before = record.before and record.before._replace(digest="", attributes={})
            kept.append(FileRecord(record.path, before, record.after and ""))
    return entry._replace(records=tuple(kept), why=_masked(entry.why))


def _masked(text: str) -> str:
    return Masks(()).line(text)  # finds secrets by their names; `()`: no known passwords


_runner = RepairRunner(Journal())
_store = Store()
_rollout_log = RolloutLog()
_key_receiver = KeyReceiver()
_guard = StandbyGuard()
_writing = threading.Lock()


def execute(command: list[str], limit: float) -> None:
    """Runs a command or raises RefusedError. `work.allowlist` limits what hadoctor sends."""
    program = find_program(command[0])
    if isinstance(program, Unknown):
        raise RefusedError(program.why)
    if tuple(command[:2]) == WAIT:
        proc = wait_for_actions(program, limit)
    else:
        proc = run_program((program, *command[1:]), limit)
    if isinstance(proc, Unknown):
        raise RefusedError(proc.why)
    if not proc.ok:
        lines = (proc.err.strip() or proc.out.strip()).splitlines() or [f"exit code {proc.code}"]
        # The last line of systemctl only says where to read more.
        line = lines[0 if command[0] == "systemctl" else -1].encode()
        raise RefusedError(f"{command[0]}: {Masks(()).messages(line).decode('utf-8', 'replace')}")


def holds(path: str, versions: list[bytes | None]) -> None:
    """Raises RefusedError unless the file has one of these contents."""
    file = disk.read_file(path)
    real = file.data if file else None
    if not any(is_same_but_for_comments(version, real) for version in versions):
        raise RefusedError(f"{path}: has changed since the plan, or contains a secret")


def text(path: str) -> bytes:
    """Returns the content of a file for another node. Raises RefusedError if it contains a secret."""
    file = disk.read_file(path)
    if file is None or Masks(()).text(file.data) != file.data:
        raise RefusedError(f"{path}: is missing, or contains a secret")
    return file.data


def stage_edit(identity: str, number: int, path: str, before: bytes | None, after: bytes) -> None:
    """Stages the new text of a file, for task `number` of the run `identity`."""
    file = disk.read_file(path)
    if file and is_same_but_for_comments(after, file.data):
        _store.stage(identity, number, file.data)  # It already has the new text.
    else:
        _store.stage(identity, number, unmask_comments(path, before, after))


def make_key(identity: str, number: int) -> None:
    """Creates the random key for task `number` of the run `identity`, unless it is already stored."""
    if _store.staged(identity, number) is None:
        _store.stage(identity, number, os.urandom(KEY_SIZE))


def seal_key(path: str, digest: str, receiver: bytes) -> SealedKey:
    """Returns a key for the node with the public number `receiver`."""
    # Like corosync, this follows a symbolic link.
    file = disk.read_file(os.path.realpath(path))
    return seal(_checked_key(file.data if file else b"", digest), receiver)


def stage_key(identity: str, number: int, digest: str) -> None:
    """Stages the key that has arrived, for task `number` of the run `identity`."""
    _store.stage(identity, number, _checked_key(_key_receiver.take(), digest))


def _checked_key(data: bytes, digest: str) -> bytes:
    if len(data) < KEY_MIN or not disk.digest(data).startswith(digest):
        raise RefusedError("the key is not the one that was compared")
    return data


def check(identity: str, number: int, command: list[str], placeholder: str) -> None:
    """Runs a command on the staged version of a file, whose path replaces `placeholder`."""
    execute([word.replace(placeholder, staged_path(identity, number)) for word in command], TIMEOUT)


def cibs_of_change(identity: str, key: str) -> tuple[bytes, bytes]:
    return saved_cibs(_runner.journal, identity, key)


def finish() -> None:
    # Never released: no file is changed while the process ends.
    _writing.acquire()
    _rollout_log.log_result("interrupted")
    questions.finish()
    _runner.finish()


def _with_refusal(function: Callable[..., Any]) -> Callable[..., Any]:
    """Wraps a function so that it returns the reason for a refusal (or an empty string) and its result."""

    @wraps(function)
    def answer(*arguments: Any) -> tuple[str, Any]:
        try:
            return "", function(*arguments)
        except RefusedError as error:
            return str(error), None

    return answer


def _uninterrupted(function: Callable[..., None]) -> Callable[..., None]:
    """Wraps a function so that `finish` waits for it, and no write is left half done."""

    @wraps(function)
    def write(*arguments: Any) -> None:
        with _writing:
            function(*arguments)

    return write


_WRITE_STEPS: list[Callable[..., None]] = [
    arm_start,
    arm,
    make_key,
    stage_key,
    stage_edit,
    prepare_empty_cib,
]
_WRITE_STEPS += [_store.save, _store.stage, _store.put, _store.put_back]
_STEPS: list[Callable[..., Any]] = [execute, disarm, holds, text, check, save_cib, cibs_of_change]
_STEPS += [_rollout_log.note_change, _rollout_log.log_result]
_STEPS += [_guard.arm_guard, _guard.disarm_guard]
_STEPS += [seal_key, _key_receiver.expect_key, _key_receiver.receive_key]
_STEPS += [_store.records, _store.untouched, *map(_uninterrupted, _WRITE_STEPS)]
_REPAIRS: list[Callable[..., Any]] = [_runner.lock, _runner.listing, _runner.begin, _runner.install]
_REPAIRS += [
    _runner.decide,
    _runner.withdraw,
    _runner.undo_commands,
    _runner.undo,
    _runner.roll_back,
    _runner.end_drill,
]
# The remote calls, by name. `sessions.py` makes them.
QUESTIONS: dict[str, Any] = {
    **questions.QUESTIONS,
    **{function.__name__: function for function in (*_REPAIRS, poll_for_drill)},
    **{f"rollout {function.__name__}": _with_refusal(function) for function in _STEPS},
}
