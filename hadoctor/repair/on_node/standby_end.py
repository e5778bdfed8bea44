"""Decides whether a drill's standby may end without a person. Every rollback of the standby and the guard
ask `why_standby_stays`. It also runs on the nodes, under Python 3.6.

The standby stays while a service could run twice or lose writes. The replica on the node in standby has
stopped, so it lacks all writes since, and Pacemaker would promote it if there were no other primary."""

from __future__ import annotations

import time
import xml.etree.ElementTree as ET
from collections.abc import Collection, Iterator

from hadoctor.collect.probe.programs import find_program, run_program
from hadoctor.collect.probe.world import CommandResult
from hadoctor.facts import Unknown
from hadoctor.repair.on_node.crm_mon import read_status
from hadoctor.repair.on_node.system_log import ChangeLog
from hadoctor.repair.on_node.waiting import controller_state, is_between_transitions
from hadoctor.repair.work.step import Argv, DrillStandby

PATIENCE = 1800.0
"""Seconds to wait for a safe state, in which a fenced node can boot. Later, a person may rely on the
standby."""
PAUSE = 1.0
_TIMEOUT = 20.0
_NO_SUCH_ATTRIBUTE = 105


class StandbyWait:
    """Limits the wait for a safe state, and logs each new reason for it."""

    def __init__(self, identity: str, title: str) -> None:
        self._identity, self._title = identity, title
        self._since: float | None = None
        self._logged = ""

    def goes_on(self, why: str) -> bool:
        """Returns False once the standby must be left to a person."""
        if self._since is None:
            self._since = time.monotonic()
        if time.monotonic() - self._since >= PATIENCE:
            self.log("not rolled back", why)
            return False
        if why != self._logged:
            self.log("waiting", why)
            self._logged = why
        return True

    def log(self, result: str, why: str) -> None:
        ChangeLog().write(self._identity, self._title, result, why)


def why_standby_stays(standby: DrillStandby, unchanged: Collection[str] = ()) -> str:
    """Returns nothing if the standby may end now, or is already over. `unchanged` are the primaries that
    hadoctor has watched, and that no other node has taken over. Their latest data is on the node itself."""
    why = _first_obstacle(standby, unchanged)
    return "" if why and has_standby(standby) is False else why


def _first_obstacle(standby: DrillStandby, unchanged: Collection[str]) -> str:
    status = read_status()
    why = next(obstacles(standby, status, unchanged), "")
    if why or isinstance(status, Unknown):
        return why
    online = online_nodes(status)
    if standby.primaries:
        # Until corosync's token times out, Pacemaker still shows a dead node as a working primary.
        for name in sorted(online.intersection(standby.members) - {standby.node}):
            if not controller_state(name):
                return f"'{name}' does not answer"
    if online.issuperset(standby.members):
        return ""
    if not is_between_transitions():
        return "the cluster is busy"
    # The first status may be from before the controller's last actions.
    return next(obstacles(standby, read_status()), "")


def obstacles(
    standby: DrillStandby, status: ET.Element | Unknown, unchanged: Collection[str] = ()
) -> Iterator[str]:
    """Yields why the standby must stay for now. `status` is the XML of crm_mon."""
    if isinstance(status, Unknown) or status.find("summary/current_dc[@present='true']") is None:
        yield "Pacemaker does not answer, or has no DC"
        return

    def has_option(name: str, value: str) -> bool:
        return status.find(f"summary/cluster_options[@{name}='{value}']") is not None

    online, can_fence = online_nodes(status), has_option("stonith-enabled", "true")
    lost = set(standby.members) - online
    nodes = {node.get("name", ""): node for node in status.iterfind("nodes/node")}
    # Without fencing, Pacemaker shows a node as cleanly offline although it may still run its services.
    down = {
        name for name, node in nodes.items() if can_fence and node.get("expected_up") == "false"
    }
    unclean = {name for name, node in nodes.items() if node.get("unclean") == "true"}
    for name in sorted(unclean | (lost - down)):
        yield f"'{name}' has not been fenced, and may still run services"
    if lost:
        is_quorate = status.find("summary/current_dc[@with_quorum='true']") is not None
        if not (is_quorate or has_option("no-quorum-policy", "ignore")):
            yield "the cluster has no quorum"
        if has_option("maintenance-mode", "true"):
            yield "the cluster is in maintenance mode"
    # A lost node may have been promoted just before it failed.
    safe = {*_primaries(status, online - {standby.node}), *(() if lost else unchanged)}
    for resource in standby.primaries:
        if resource not in safe:
            yield f"'{resource}' has no primary, and its data on '{standby.node}' may lack writes"


def online_nodes(status: ET.Element) -> set[str]:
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


def has_standby(standby: DrillStandby) -> bool | None:
    """Returns None if Pacemaker does not answer."""
    result = run_tool(standby.query)
    if result is None or result.code not in (0, _NO_SUCH_ATTRIBUTE):
        return None
    # A person may end the standby with another value, instead of removing the attribute.
    return result.ok and result.out.strip() == "on"


def run_tool(command: Argv) -> CommandResult | None:
    program = find_program(command[0])
    if isinstance(program, Unknown):
        return None
    result = run_program((program, *command[1:]), _TIMEOUT)
    return None if isinstance(result, Unknown) else result
