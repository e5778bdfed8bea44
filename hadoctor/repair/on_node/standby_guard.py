"""Ends a drill's standby if the node that runs the drill fails, and its rollback timer with it. This module
starts the guard on the node in standby, and is also the guard's program. It also runs under Python 3.6.

The guard is a process without a file. It ends with the standby, so it never touches a later one. It only acts
once hadoctor is gone, and either the drill's node has left the cluster or the rollback timer is overdue. A
lost connection alone is not enough, because Pacemaker may show a dead node as online for much longer.

It then waits as long as `standby_end.py` objects, and finally leaves the standby to a person."""

from __future__ import annotations

import contextlib
import json
import os
import select
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any, NamedTuple

from hadoctor.collect.probe.programs import find_program
from hadoctor.collect.probe.world import ENVIRONMENT
from hadoctor.facts import Unknown
from hadoctor.facts.serialize import load
from hadoctor.repair.on_node.crm_mon import read_status
from hadoctor.repair.on_node.standby_end import (
    PAUSE,
    StandbyWait,
    has_standby,
    online_nodes,
    run_tool,
    why_standby_stays,
)
from hadoctor.repair.on_node.system_log import acting_user
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import Argv, DrillStandby
from hadoctor.util.processes import end_programs

GUARD_MODULE = "hadoctor.repair.on_node.standby_guard"
GUARD_NAME = "hadoctor-standby-guard"
"""Its name in the list of processes, in systemd and in the system log."""
_SYSTEMD = "/run/systemd/system"
_BOOTSTRAP = "import sys;exec(sys.stdin.buffer.readline())"
_READY = "ready"
_TIMEOUT = 20.0


class GuardOrder(NamedTuple):
    """What the guard knows about the drill."""

    standby: DrillStandby
    """The guard runs on its node."""
    runs_on: str
    seconds: int
    """After this time, the rollback timer should have ended the standby."""
    end: Argv


class StandbyGuard:
    """The agent's handle on the guard, which outlives the agent unless it is disarmed."""

    def __init__(self) -> None:
        self._process: subprocess.Popen[bytes] | None = None

    def arm_guard(self, script: bytes, raw_order: Any) -> None:
        """Starts the guard, or raises RefusedError. `script` is GUARD_MODULE as one line."""
        command = [sys.executable, "-ISB", "-c", _BOOTSTRAP, GUARD_NAME]
        text = script + json.dumps(raw_order).encode() + b"\n"
        answer, systemd_run = "", find_program("systemd-run")
        if os.path.isdir(_SYSTEMD) and not isinstance(systemd_run, Unknown):
            # With KillUserProcesses, systemd ends all that stays in the scope of the SSH session.
            scope = [systemd_run, "--scope", "--quiet", f"--unit={GUARD_NAME}-{os.getpid()}"]
            answer = self._start([*scope, *command], text)
        answer = answer or self._start(command, text)
        if answer != _READY:
            raise RefusedError(answer or "the guard does not start")

    def disarm_guard(self) -> None:
        if self._process is not None:
            end_programs([self._process])
            with contextlib.suppress(OSError, subprocess.TimeoutExpired):
                self._process.communicate(timeout=PAUSE)
            self._process = None

    def _start(self, command: list[str], text: bytes) -> str:
        """Returns the guard's first line; nothing if it does not answer."""
        answer = ""
        with contextlib.suppress(OSError):
            self._process = process = subprocess.Popen(
                command,
                # Nothing follows `text`. The pipe closes when the agent ends.
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL,
                env={**ENVIRONMENT, "LC_ALL": "C.UTF-8", "SUDO_USER": acting_user()},
                cwd="/",
                start_new_session=True,
            )
            assert process.stdin is not None
            assert process.stdout is not None
            process.stdin.write(text)
            process.stdin.flush()
            if select.select([process.stdout], [], [], _TIMEOUT)[0]:
                answer = process.stdout.readline().decode("utf-8", "replace").strip()
        if answer != _READY:
            self.disarm_guard()
        return answer


def main(_name: str) -> None:
    """Runs the guard. Its order is on standard input, which closes when hadoctor is gone."""
    order: GuardOrder = load(GuardOrder, json.loads(sys.stdin.buffer.readline().decode()))
    why = refusal(order)
    os.write(sys.stdout.fileno(), f"{why or _READY}\n".encode())
    if not why:
        watch(order, lambda: bool(select.select([sys.stdin], [], [], 0)[0]))


def refusal(order: GuardOrder) -> str:
    """Returns why the guard cannot start here; nothing if it can."""
    node, answer = order.standby.node, run_tool(("crm_node", "-n"))
    if answer is None or not answer.ok or answer.out.strip() != node:
        return f"Pacemaker does not run as '{node}' there"
    is_set = has_standby(order.standby)
    if is_set is None or isinstance(read_status(), Unknown):
        return "Pacemaker does not answer"
    return "it is already in standby" if is_set else ""


def watch(order: GuardOrder, is_hadoctor_gone: Callable[[], bool]) -> None:
    """Returns when the standby has ended or will never begin, or when it is left to a person."""
    overdue_at = time.monotonic() + order.seconds
    has_begun = is_lost = False
    wait = StandbyWait(GUARD_NAME, f"put '{order.standby.node}' on standby for a drill")
    while True:
        is_alone = is_hadoctor_gone()
        is_set = has_standby(order.standby)
        if is_set is False and (has_begun or is_alone):
            return
        has_begun = has_begun or bool(is_set)
        status = read_status()
        if not isinstance(status, Unknown) and order.runs_on not in online_nodes(status):
            is_lost = True
        if is_alone and (is_lost or time.monotonic() >= overdue_at):
            why = _end_standby(order)
            if not why:
                cause = f"'{order.runs_on}' has failed" if is_lost else "nobody ended it in time"
                wait.log("rolled back", cause)
                return
            if not wait.goes_on(why):
                return
        time.sleep(PAUSE)


def _end_standby(order: GuardOrder) -> str:
    """Ends the standby if that is safe. Returns why it has not."""
    why = why_standby_stays(order.standby)
    if why or not has_standby(order.standby):
        return why or "the standby cannot be read"
    result = run_tool(order.end)
    return "" if result is not None and result.ok else f"{order.end[0]} has failed"
