"""Runs `crm_resource --wait` only while the cluster acts. It also runs on the nodes, under Python 3.6.

That command can wait for an action that never comes, such as the stop of an unmanaged resource."""

from __future__ import annotations

import re
import time

from hadoctor.collect.probe.programs import find_program, run_program
from hadoctor.collect.probe.world import CommandResult
from hadoctor.facts import Unknown

WAIT = ("crm_resource", "--wait")
_SLICE = 10
"""Seconds after which the controller is asked whether it still has work."""
_TIMED_OUT = 124
_MARGIN = 5.0


def wait_for_actions(program: str, limit: float) -> CommandResult | Unknown:
    """`program` is the path of crm_resource."""
    end = time.monotonic() + limit
    while True:
        result = run_program((program, "--wait", f"--timeout={_SLICE}s"), end - time.monotonic())
        is_late = time.monotonic() + _SLICE + _MARGIN > end
        if isinstance(result, Unknown) or result.code != _TIMED_OUT or is_late:
            return result
        if is_controller_idle():
            return CommandResult(0, "", "")


def is_controller_idle() -> bool:
    # The controller also calls itself idle while it delays a transition.
    delay = _output("crm_attribute", "--query", "--quiet", "--name=transition-delay", "--default=0")
    return delay.strip() in ("0", "0s") and is_between_transitions()


def is_between_transitions() -> bool:
    """Returns whether no action is under way, although a delayed transition may follow."""
    coordinator = _output("crmadmin", "--dc_lookup").split()[-1:]
    return bool(coordinator) and controller_state(coordinator[0]) == "S_IDLE"


def controller_state(node: str) -> str:
    """Returns the state of a node's controller, such as S_IDLE; nothing if it does not answer."""
    states = re.findall(r"\bS_[A-Z_]+\b", _output("crmadmin", f"--status={node}"))
    return states[-1] if states else ""


def _output(name: str, *options: str) -> str:
    program = find_program(name)
    result = program if isinstance(program, Unknown) else run_program((program, *options), _MARGIN)
    # Before Pacemaker 2.1, crmadmin prints to standard error.
    return "" if isinstance(result, Unknown) or not result.ok else result.out + result.err
