"""Runs on the node, from memory: installs one file as an ordinary repair, and rolls it back unless
hadoctor confirms it over the same connection."""

from __future__ import annotations

import base64
import os
import shlex
import stat
import threading
from collections.abc import Callable
from queue import Empty, SimpleQueue
from typing import Any

from hadoctor.distribute.messages import Content, Order, Result, Status
from hadoctor.facts import Unknown
from hadoctor.facts.serialize import dump, load
from hadoctor.probe.command import find, run
from hadoctor.remote.route import is_host
from hadoctor.repair import disk
from hadoctor.repair.apply import CONFIRMED_WITHIN, Applied, apply
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.journal import Journal, State
from hadoctor.repair.record import FileRecord
from hadoctor.repair.step import Access, Repair, SetAccess, Step, WriteFile
from hadoctor.repair.undo import recover

SSH = (
    "-T",
    "-oBatchMode=yes",
    "-oConnectTimeout=3",
    # Leave nothing behind: no master process, no additional host keys.
    "-oControlPath=none",
    "-oUpdateHostKeys=no",
    "-lroot",
)
FETCH_LIMIT = 8.0
"""Seconds for each address of the node that has the key."""
LOCK_WAIT = 2.0
"""Seconds for an interrupted run to finish its rollback."""


class Installation:
    """The repair runs in a thread of its own, because it lasts from one question to the next."""

    def __init__(self, journal: Journal) -> None:
        self._journal = journal
        self._results: SimpleQueue[Result] = SimpleQueue()
        self._verdicts: SimpleQueue[str] = SimpleQueue()
        self._busy = threading.Lock()

    def install(self, ordered: Any, data: bytes | None) -> Any:
        """`data` is None for a key: the node fetches that itself."""
        order: Order = load(Order, ordered)
        if data is None:
            try:
                data = _fetched(order)
            except RefusedError as error:
                return dump(Result(Status.NO_ROUTE, str(error)))
        threading.Thread(target=self._work, args=(order, data), daemon=True).start()
        return dump(self._results.get())

    def decide(self, objection: str) -> Any:
        """Keeps the file, or rolls it back if there is an objection."""
        self._verdicts.put(objection)
        return dump(self._results.get())

    def finish(self) -> None:
        self._verdicts.put("the connection to hadoctor was lost")
        # Waits for the rollback. Never released, so that no repair starts while the process ends.
        self._busy.acquire()

    def _work(self, order: Order, data: bytes) -> None:
        try:
            with self._busy, self._journal.lock(LOCK_WAIT):
                if left := recover(self._journal):
                    raise RefusedError(
                        f"an interrupted repair was found, and is now {left[0].state.value}:"
                        f" {left[0].title}; run hadoctor again"
                    )
                repair = Repair(order.title, (), _steps(order, data))
                result = self._result(apply(self._journal, repair, self._verdict))
        except RefusedError as error:
            result = Result(Status.UNCHANGED, str(error))
        self._results.put(result)

    def _verdict(self) -> str:
        self._results.put(Result(Status.WAITING))
        try:
            return self._verdicts.get(timeout=CONFIRMED_WITHIN)
        except Empty:
            return "hadoctor did not confirm it in time"

    def _result(self, applied: Applied) -> Result:
        entry = applied.entry
        if entry is None:
            return Result(Status.UNCHANGED, applied.why)
        status = {State.KEPT: Status.KEPT, State.UNDONE: Status.UNDONE}
        backups = (
            os.path.join(self._journal.folder, entry.identity, one.before.copy)
            for one in entry.records
            if isinstance(one, FileRecord) and one.before
        )
        return Result(
            status.get(entry.state, Status.STUCK), entry.why, entry.identity, next(backups, "")
        )


def _steps(order: Order, data: bytes) -> tuple[Step, ...]:
    found = disk.look(order.path)
    before = found.data if found else None
    if not _matches(before, order.before):
        raise RefusedError(f"{order.path}: has changed since the plan")
    if not _matches(data, order.after):
        raise RefusedError(f"the file from {order.origin.node} is not the one that was compared")
    access = Access(order.mode, str(os.geteuid()), str(os.getegid()))
    write = WriteFile(order.path, before, data, access, order.check)
    if found is None or order.mode & 0o077:
        return (write,)
    state = found.state
    old = Access(stat.S_IMODE(state.st_mode), str(state.st_uid), str(state.st_gid))
    if old.mode & 0o077 or old.owner != access.owner:
        # The new file inherits the permissions, which would reveal the cluster's key.
        return SetAccess(order.path, old, access), write
    return (write,)


def _matches(data: bytes | None, content: Content | None) -> bool:
    if data is None or content is None:
        return data is None and content is None
    return len(data) == content.size and disk.digest(data).startswith(content.digest)


def _fetched(order: Order) -> bytes:
    """The key, through this node's own ssh. What ssh prints on standard output never gets into a
    message."""
    ssh, origin = find("ssh", frozenset(("ssh",))), order.origin
    if isinstance(ssh, Unknown):
        raise RefusedError(ssh.why)
    # On a line of its own, as the login shell may print a greeting.
    command = f"echo; base64 -w0 -- {shlex.quote(origin.path)}"
    alias = f"-oHostKeyAlias={origin.node}"
    by_address = ((alias, "--", one) for one in origin.addresses if is_host(one))
    failures = []
    for destination in (("--", origin.node), *by_address):
        ran = run((ssh, *SSH, *destination, command), FETCH_LIMIT)
        if isinstance(ran, Unknown):
            failures.append(ran.why)
        elif not ran.ok:
            failures.append(ran.err.strip().rpartition("\n")[2][:200] or f"exit code {ran.code}")
        else:
            try:
                return base64.b64decode(ran.out.rpartition("\n")[2], validate=True)
            except ValueError:
                failures.append("the answer is not a key")
    raise RefusedError(failures[0])


_installation = Installation(Journal())
QUESTIONS: dict[str, Callable[..., Any]] = {
    "install": _installation.install,
    "decide": _installation.decide,
}
finish = _installation.finish
