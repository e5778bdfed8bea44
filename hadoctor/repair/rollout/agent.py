"""Runs on the node, from memory: the questions of probes and repairs, and those of a rollout."""

from __future__ import annotations

import os
import threading
from collections.abc import Callable
from functools import wraps
from typing import Any

from hadoctor.facts import Unknown
from hadoctor.probe.command import find, run
from hadoctor.probe.process_list import ProcessList
from hadoctor.probe.procfs import details
from hadoctor.remote.agent import questions as probes
from hadoctor.repair import disk
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.distribute import agent as repairs
from hadoctor.repair.distribute.messages import Origin
from hadoctor.repair.rollout import rescue
from hadoctor.repair.rollout.store import Store, staged
from hadoctor.util.masking import KEY_MIN, Masks

KEY_SIZE = 256
"""As corosync-keygen makes it."""
LIMIT = 20.0
_store = Store()
_writing = threading.Lock()


def execute(command: list[str], limit: float) -> None:
    """`allowed` has limited what hadoctor sends."""
    program = find(command[0])
    ran = program if isinstance(program, Unknown) else run((program, *command[1:]), limit)
    if isinstance(ran, Unknown):
        raise RefusedError(ran.why)
    if not ran.ok:
        said = (ran.err.strip() or ran.out.strip()).splitlines() or [f"exit code {ran.code}"]
        # The last line of systemctl only says where to read more.
        line = said[0 if command[0] == "systemctl" else -1].encode()
        raise RefusedError(f"{command[0]}: {Masks(()).messages(line).decode('utf-8', 'replace')}")


def disarm(name: str) -> None:
    for verb in ("stop", "reset-failed"):
        # Both fail if there is no such service.
        _answered(execute)(["systemctl", verb, name], LIMIT)
    if name == rescue.START:
        rescue.forget()


def arm_start(units: list[str], members: int) -> None:
    disarm(rescue.START)
    execute(rescue.starting(units, members), LIMIT)


def arm(name: str, command: list[str]) -> None:
    disarm(name)
    execute(rescue.armed(name, rescue.unlocked(command)), LIMIT)


def holds(path: str, versions: list[bytes | None]) -> None:
    found = disk.look(path)
    if (found.data if found else None) not in versions:
        raise RefusedError(f"{path}: has changed since the plan, or contains a secret")


def text(path: str) -> bytes:
    found = disk.look(path)
    if found is None or Masks(()).text(found.data) != found.data:
        raise RefusedError(f"{path}: is missing, or contains a secret")
    return found.data


def make_key(identity: str, number: int) -> None:
    if _store.new(identity, number) is None:
        _store.stage(identity, number, os.urandom(KEY_SIZE))


def fetch_key(identity: str, number: int, origin: list[Any], digest: str) -> None:
    data = repairs.fetched(Origin(*origin))
    if len(data) < KEY_MIN or not disk.digest(data).startswith(digest):
        raise RefusedError(f"the key from {origin[0]} is not the one that was compared")
    _store.stage(identity, number, data)


def check(identity: str, number: int, command: list[str], placeholder: str) -> None:
    execute([word.replace(placeholder, staged(identity, number)) for word in command], LIMIT)


def processes(names: list[str]) -> Any:
    """Those of this moment; the probes' own list is that of the login. Only daemons are asked for,
    whose arguments have no secrets."""
    return ProcessList(details).named(names)


def finish() -> None:
    # Never released: no file is changed while the process ends.
    _writing.acquire()
    probes.finish()
    repairs.finish()


def _answered(function: Callable[..., Any]) -> Callable[..., Any]:
    """The answer is the refusal, which is empty after a success, and the result."""

    @wraps(function)
    def answer(*arguments: Any) -> tuple[str, Any]:
        try:
            return "", function(*arguments)
        except RefusedError as error:
            return str(error), None

    return answer


def _whole(function: Callable[..., None]) -> Callable[..., None]:
    @wraps(function)
    def write(*arguments: Any) -> None:
        with _writing:
            function(*arguments)

    return write


_WRITING: list[Callable[..., None]] = [arm_start, arm, make_key]
_WRITING += [_store.save, _store.stage, _store.put, _store.put_back]
_OTHERS: list[Callable[..., Any]] = [execute, disarm, holds, text, fetch_key, check]
_OTHERS += [_store.records, _store.untouched]
QUESTIONS: dict[str, Any] = {
    **probes.QUESTIONS,
    **repairs.QUESTIONS,
    **{f"rollout {one.__name__}": _answered(one) for one in (*map(_whole, _WRITING), *_OTHERS)},
    "processes": processes,
}
