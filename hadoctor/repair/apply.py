"""Applies one repair on its node, and rolls it back if it fails. It also runs under Python 3.6."""

from __future__ import annotations

import base64
import contextlib
import os
import re
import shlex
import signal
import stat
import threading
from collections.abc import Callable, Iterator
from difflib import SequenceMatcher
from typing import Any, NamedTuple

from hadoctor.collect.probe.system import find_program, run_program
from hadoctor.command import is_host
from hadoctor.facts import Unknown
from hadoctor.repair import disk
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.executor import Executor, RollbackTimer, undo_or_stuck
from hadoctor.repair.journal import EntryState, Journal, JournalEntry
from hadoctor.repair.step import Access, Argv, Repair, Run, SetAccess, Step, WriteFile

CONFIRM_TIMEOUT = 120
"""Seconds to confirm that the connection still works, after a repair that could have cut it."""


class ApplyResult(NamedTuple):
    """The result of `apply`. `entry` is None if nothing was started; `why` says why it was not kept."""

    entry: JournalEntry | None
    why: str = ""

    @property
    def kept(self) -> bool:
        return self.entry is not None and self.entry.state is EntryState.KEPT


def apply(
    journal: Journal,
    repair: Repair,
    verify: Callable[[], str],
    timer_script: bytes = b"",
    timer_seconds: int = CONFIRM_TIMEOUT,
) -> ApplyResult:
    """Runs a repair, and rolls it back if it fails or `verify` returns an objection.

    A repair that could cut the connection needs `timer_script`, the program that rolls it back after
    `timer_seconds` seconds, or as soon as this process ends."""
    try:
        entry = journal.begin(repair)
    except RefusedError as error:
        return ApplyResult(None, str(error))
    rollback_timer = RollbackTimer(entry.identity, journal, timer_script)
    with DeferSignals() as signals:
        try:
            try:
                if repair.may_disconnect:
                    rollback_timer.start(timer_seconds)
                entry = _run_steps(journal, repair, entry, signals)
                why = verify()
                failed = bool(why)
                with signals.deferring():
                    entry = journal.get(entry.identity) or entry
                    if not why and entry.state is EntryState.APPLIED:
                        return ApplyResult(journal.save(entry._replace(state=EntryState.KEPT)))
            except (RefusedError, StoppedError) as error:
                why, failed = str(error), isinstance(error, RefusedError)
            with signals.deferring(check=False):
                return ApplyResult(_roll_back(journal, entry.identity, why, failed=failed), why)
        except BaseException as error:
            with signals.deferring(check=False):
                _roll_back(journal, entry.identity, f"{type(error).__name__}: {error}")
            raise
        finally:
            # Stopped last: if this process is killed during the rollback, the timer finishes the rollback.
            rollback_timer.stop()


def _run_steps(
    journal: Journal, repair: Repair, entry: JournalEntry, signals: DeferSignals
) -> JournalEntry:
    executor = Executor(journal, entry.identity)
    for number, step in enumerate(repair.steps):
        with signals.deferring():
            record = executor.prepare(step, number)
            # On disk before the step begins, so that it can be undone whatever happens.
            entry = journal.save(entry._replace(records=(*entry.records, record)))
            completed = executor.do(step, record)
            entry = entry._replace(records=(*entry.records[:-1], completed))
    return journal.save(entry._replace(state=EntryState.APPLIED))


def _roll_back(
    journal: Journal, identity: str, why: str, *, failed: bool = False
) -> JournalEntry | None:
    """Undoes an entry that is still open. Reads it from disk again, as the timer may have changed it."""
    entry = journal.get(identity)
    if entry is None or not entry.state.is_unfinished:
        return entry
    return undo_or_stuck(journal, entry._replace(failed=failed), why)


class StoppedError(Exception):
    """The process was asked to end."""


class DeferSignals:
    """Turns a signal into an exception, so that a repair can be rolled back first. Inside `deferring` the
    signal is deferred, so that no command is left running."""

    NUMBERS = (signal.SIGTERM, signal.SIGHUP, signal.SIGINT)

    def __init__(self) -> None:
        self._is_deferring = False
        self._pending: int | None = None
        self._handlers: dict[int, Any] = {}

    def __enter__(self) -> DeferSignals:
        # Signals never interrupt other threads.
        if threading.current_thread() is threading.main_thread():
            self._handlers = {sig: signal.signal(sig, self._on_signal) for sig in self.NUMBERS}
        return self

    def __exit__(self, *_: object) -> None:
        for number, old in self._handlers.items():
            signal.signal(number, old)

    def _on_signal(self, number: int, _frame: Any) -> None:
        self._pending = number
        if not self._is_deferring:
            self._raise_pending()

    def _raise_pending(self) -> None:
        if self._pending is not None:
            number, self._pending = self._pending, None
            raise StoppedError(f"ended by {signal.Signals(number).name}")

    @contextlib.contextmanager
    def deferring(self, *, check: bool = True) -> Iterator[None]:
        """Defers signals. At the end, raises StoppedError for a deferred one if `check` is true."""
        self._is_deferring = True
        try:
            yield
        finally:
            self._is_deferring = False
        if check:
            self._raise_pending()


AFFECTS_SECRET = "it affects a secret, which does not leave the node"
_STAR = ord("*")
_STARS = re.compile(r'\*{3}|value="\*+"')


def has_stars(step: Step) -> bool:
    """Returns whether a command or its undo, such as a CIB patch, would write stars for a secret."""
    return isinstance(step, Run) and any(map(_STARS.search, (*step.do, *step.undo)))


def unmask_step(step: Step) -> Step:
    """Returns the step for the unmasked file. Raises RefusedError if it changes a line with a secret."""
    if has_stars(step):
        raise RefusedError(AFFECTS_SECRET)
    if not isinstance(step, WriteFile) or step.before is None or _STAR not in step.before:
        return step
    file = disk.read_file(step.path)
    if file is None or file.data == step.before or not _is_masked_copy(step.before, file.data):
        return step
    if step.after is None:
        return step._replace(before=file.data)
    real, masked, wanted = (data.split(b"\n") for data in (file.data, step.before, step.after))
    hidden = {line for number, line in enumerate(masked) if line != real[number]}
    lines = []
    for kind, start, end, first, last in SequenceMatcher(None, masked, wanted, False).get_opcodes():
        if kind == "equal":
            lines += real[start:end]
        elif hidden.intersection(masked[start:end] + wanted[first:last]):
            raise RefusedError(
                f"{step.path}: the change affects a line with a secret, which does not leave the node;"
                " edit the file there"
            )
        else:
            lines += wanted[first:last]
    return step._replace(before=file.data, after=b"\n".join(lines))


def _is_masked_copy(masked: bytes, real: bytes) -> bool:
    """Returns whether `masked` is `real` with stars. Masking keeps the length of each line."""
    same_lines = list(map(len, masked.split(b"\n"))) == list(map(len, real.split(b"\n")))
    return same_lines and all(byte in (_STAR, real[at]) for at, byte in enumerate(masked))


SSH_OPTIONS = (
    "-T",
    "-oBatchMode=yes",
    "-oConnectTimeout=3",
    # Leave nothing behind: no master process, no additional host keys.
    "-oControlPath=none",
    "-oUpdateHostKeys=no",
    "-lroot",
)
FETCH_TIMEOUT = 8.0
"""Seconds for each address of the node that has the key."""


class Fingerprint(NamedTuple):
    """Identifies the content of a file without revealing it."""

    size: int
    digest: str
    """A prefix of the content's SHA-256, or all of it; empty for a very short key, or a masked text."""


class FileOrigin(NamedTuple):
    node: str
    path: str
    addresses: tuple[str, ...] = ()
    """The addresses to try if ssh does not reach the node by its name."""


class InstallOrder(NamedTuple):
    """A request to install the file of another node. A node fetches a key itself, never through hadoctor."""

    title: str
    path: str
    before: Fingerprint | None
    """The present content; None if the file does not exist."""
    after: Fingerprint
    origin: FileOrigin
    mode: int
    """The mode of a new file. An existing key also gets it, if other users can read that key."""
    check: Argv = ()  # the command that must accept the new file first


def install_repair(order: InstallOrder, data: bytes) -> Repair:
    file = disk.read_file(order.path)
    before = file.data if file else None
    if not _matches(before, order.before):
        raise RefusedError(f"{order.path}: has changed since the plan")
    if not _matches(data, order.after):
        raise RefusedError(f"the file from {order.origin.node} is not the one that was compared")
    access = Access(order.mode, str(os.geteuid()), str(os.getegid()))
    write = WriteFile(order.path, before, data, access, order.check)
    if file is None or order.mode & 0o077:  # the file is new, or public like corosync.conf
        return Repair(order.title, (), (write,))
    state = file.state
    old = Access(stat.S_IMODE(state.st_mode), str(state.st_uid), str(state.st_gid))
    if old.mode & 0o077 or old.owner != access.owner:
        # The new file inherits the permissions, which would reveal the cluster's key.
        return Repair(order.title, (), (SetAccess(order.path, old, access), write))
    return Repair(order.title, (), (write,))


def _matches(data: bytes | None, content: Fingerprint | None) -> bool:
    if data is None or content is None:
        return data is None and content is None
    return len(data) == content.size and disk.digest(data).startswith(content.digest)


def download_key(origin: FileOrigin) -> bytes:
    """Fetches a key with this node's own ssh. No error message contains ssh's standard output."""
    ssh = find_program("ssh", frozenset(("ssh",)))
    if isinstance(ssh, Unknown):
        raise RefusedError(ssh.why)
    # On a line of its own, as the login shell may print a greeting.
    command = f"echo; base64 -w0 -- {shlex.quote(origin.path)}"
    alias = f"-oHostKeyAlias={origin.node}"
    by_address = ((alias, "--", address) for address in origin.addresses if is_host(address))
    failures = []
    for destination in (("--", origin.node), *by_address):
        proc = run_program((ssh, *SSH_OPTIONS, *destination, command), FETCH_TIMEOUT)
        if isinstance(proc, Unknown):
            failures.append(proc.why)
        elif not proc.ok:
            failures.append(proc.err.strip().rpartition("\n")[2][:200] or f"exit code {proc.code}")
        else:
            try:
                return base64.b64decode(proc.out.rpartition("\n")[2], validate=True)
            except ValueError:
                failures.append("the answer is not a key")
    raise RefusedError(failures[0])
