"""Ends a drill's standby if the node that runs the drill fails, and its rollback timer with it. This module
starts the guard on the node in standby, and is also the guard's program. It also runs under Python 3.6.

The guard is a process without a file. It ends with the standby, so it never touches a later one. It only acts
once hadoctor is gone, and either the drill's node has left the cluster or the rollback timer is overdue. A
lost connection alone is not enough, because Pacemaker may show a dead node as online for much longer.

It then waits while a service could run twice or lose writes, and finally leaves the standby to a person."""

from __future__ import annotations

import contextlib
import json
import os
import select
import subprocess
import sys
import time
import xml.etree.ElementTree as ET
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from hadoctor.collect.probe.programs import find_program, run_program
from hadoctor.collect.probe.world import ENVIRONMENT, CommandResult
from hadoctor.facts import Unknown
from hadoctor.facts.serialize import load
from hadoctor.repair.on_node.system_log import ChangeLog, acting_user
from hadoctor.repair.on_node.waiting import is_controller_idle
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import Argv
from hadoctor.util.processes import end_programs

GUARD_MODULE = "hadoctor.repair.on_node.standby_guard"
GUARD_NAME = "hadoctor-standby-guard"
"""Its name in the list of processes, in systemd and in the system log."""
PATIENCE = 1800.0
"""Seconds that it waits for a safe state, in which a fenced node can boot. Later, a person may rely on the
standby."""
PAUSE = 1.0
_SYSTEMD = "/run/systemd/system"
_BOOTSTRAP = "import sys;exec(sys.stdin.buffer.readline())"
_READY = "ready"
_TIMEOUT = 20.0
_NO_SUCH_ATTRIBUTE = 105


class GuardOrder(NamedTuple):
    """What the guard knows about the drill."""

    node: str
    """The node in standby, on which the guard runs."""
    runs_on: str
    members: tuple[str, ...]
    """The nodes that were online before the drill."""
    primaries: tuple[str, ...]
    """The primitives that have a promoted instance. The standby stops their replicas on `node`."""
    seconds: int
    """After this time, the rollback timer should have ended the standby."""
    query: Argv
    """The command that succeeds while the standby is set."""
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
    if _output(("crm_node", "-n")).strip() != order.node:
        return f"Pacemaker does not run as '{order.node}' there"
    has_standby = _has_standby(order)
    if has_standby is None or _read_status() is None:
        return "Pacemaker does not answer"
    return "it is already in standby" if has_standby else ""


def watch(order: GuardOrder, is_hadoctor_gone: Callable[[], bool]) -> None:
    """Returns when the standby has ended or will never begin, or after PATIENCE."""
    overdue_at = time.monotonic() + order.seconds
    has_begun = is_lost = False
    waiting_since, logged = None, ""
    while True:
        is_alone = is_hadoctor_gone()
        has_standby = _has_standby(order)
        if has_standby is False and (has_begun or is_alone):
            return
        has_begun = has_begun or bool(has_standby)
        status = _read_status()
        is_lost = is_lost or (status is not None and order.runs_on not in _online(status))
        if is_alone and (is_lost or time.monotonic() >= overdue_at):
            why = _end_standby(order, status)
            if not why:
                cause = f"'{order.runs_on}' has failed" if is_lost else "nobody ended it in time"
                _log(order, "rolled back", cause)
                return
            waiting_since = waiting_since or time.monotonic()
            if time.monotonic() - waiting_since >= PATIENCE:
                _log(order, "not rolled back", why)
                return
            if why != logged:
                _log(order, "waiting", why)
                logged = why
        time.sleep(PAUSE)


def _end_standby(order: GuardOrder, status: ET.Element | None) -> str:
    """Ends the standby if that is safe. Returns why it has not."""
    why = next(obstacles(order, status), "")
    if why or not is_controller_idle():
        return why or "the cluster is busy"
    # The first status may be from before the controller's last actions.
    why = next(obstacles(order, _read_status()), "")
    if why or not _has_standby(order):
        return why or "the standby cannot be read"
    result = _run(order.end)
    return "" if result is not None and result.ok else f"{order.end[0]} has failed"


def obstacles(order: GuardOrder, status: ET.Element | None) -> Iterator[str]:
    """Yields why the standby must stay for now. `status` is the XML of crm_mon."""
    if status is None or status.find("summary/current_dc[@present='true']") is None:
        yield "Pacemaker does not answer, or has no DC"
        return

    def has_option(name: str, value: str) -> bool:
        return status.find(f"summary/cluster_options[@{name}='{value}']") is not None

    online, can_fence = _online(status), has_option("stonith-enabled", "true")
    nodes = {node.get("name", ""): node for node in status.iterfind("nodes/node")}
    # Without fencing, Pacemaker shows a node as cleanly offline although it may still run its services.
    down = {
        name for name, node in nodes.items() if can_fence and node.get("expected_up") == "false"
    }
    unclean = {name for name, node in nodes.items() if node.get("unclean") == "true"}
    for name in sorted(unclean | (set(order.members) - online - down)):
        yield f"'{name}' has not been fenced, and may still run services"
    is_quorate = status.find("summary/current_dc[@with_quorum='true']") is not None
    if not (is_quorate or has_option("no-quorum-policy", "ignore")):
        yield "the cluster has no quorum"
    if has_option("maintenance-mode", "true"):
        yield "the cluster is in maintenance mode"
    served = set(_primaries(status, online - {order.node}))
    for resource in order.primaries:
        if resource not in served:
            yield f"'{resource}' has no primary, and its data on '{order.node}' may lack writes"


def _online(status: ET.Element) -> set[str]:
    return {
        node.get("name", "")
        for node in status.iterfind("nodes/node[@online='true']")
        if "true" not in (node.get("unclean"), node.get("pending"))
    }


def _primaries(status: ET.Element, nodes: set[str]) -> Iterator[str]:
    """Yields the primitives that work as a primary on one of these nodes."""
    for resource in status.iterfind("resources//resource"):
        is_primary = resource.get("role") in ("Promoted", "Master")
        is_there = any(node.get("name") in nodes for node in resource.iterfind("node"))
        if is_primary and is_there and resource.get("failed") != "true":
            yield resource.get("id", "").partition(":")[0]


def _has_standby(order: GuardOrder) -> bool | None:
    """Returns None if Pacemaker does not answer."""
    result = _run(order.query)
    if result is None or result.code not in (0, _NO_SUCH_ATTRIBUTE):
        return None
    # A person may end the standby with another value, instead of removing the attribute.
    return result.ok and result.out.strip() == "on"


def _read_status() -> ET.Element | None:
    # Before Pacemaker 2.0.3, only the second option exists.
    for option in ("--output-as=xml", "--as-xml"):
        with contextlib.suppress(ET.ParseError):
            return ET.fromstring(_output(("crm_mon", "-1", option)))
    return None


def _run(command: Argv) -> CommandResult | None:
    program = find_program(command[0])
    if isinstance(program, Unknown):
        return None
    result = run_program((program, *command[1:]), _TIMEOUT)
    return None if isinstance(result, Unknown) else result


def _output(command: Argv) -> str:
    result = _run(command)
    return result.out if result is not None and result.ok else ""


def _log(order: GuardOrder, result: str, why: str) -> None:
    ChangeLog().write(GUARD_NAME, f"put '{order.node}' on standby for a drill", result, why)
