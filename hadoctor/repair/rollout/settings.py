"""Changes in Pacemaker: properties, maintenance mode and standby."""

from __future__ import annotations

import time
import xml.etree.ElementTree as ET
from collections.abc import Callable, Iterator

from hadoctor.facts import Unknown
from hadoctor.phrase import listed
from hadoctor.probe.pacemaker import live_cib
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.drill import standby
from hadoctor.repair.drill.status import with_standby
from hadoctor.repair.rollout import dangers, guards
from hadoctor.repair.rollout.allowed import PACEMAKER, is_value
from hadoctor.repair.rollout.look import View
from hadoctor.repair.rollout.rescue import ONLINE
from hadoctor.repair.rollout.waiting import PAUSE_MAX, Watch, refuse

MAINTENANCE = "maintenance-mode"
ATTRIBUTES = 45.0
"""Seconds; longer than the usual delay with which attributes are written."""
_PAIRS = "configuration/crm_config/cluster_property_set/nvpair"


def value_of(watch: Watch, view: View, name: str) -> str:
    """Of a property; empty if it is not set."""
    cib = live_cib(watch.crew.world(_witness(view)))
    if isinstance(cib, Unknown):
        raise RefusedError(cib.why)
    try:
        pairs = ET.fromstring(cib).iterfind(_PAIRS)
    except ET.ParseError as error:
        raise RefusedError(f"cannot read the CIB: {error}") from error
    values = [one.get("value", "") for one in pairs if one.get("name") == name]
    if len(values) > 1 or not all(map(is_value, values)):
        raise RefusedError(f"{name} is set more than once, or to an unusual value")
    return "".join(values)


def set_property(watch: Watch, view: View, name: str, value: str) -> None:
    change = (f"--update={value}",) if value else ("--delete",)
    command = ("crm_attribute", "--type", "crm_config", "--name", name, *change)
    watch.crew.execute([_witness(view)], command)


def begin_maintenance(watch: Watch, view: View) -> None:
    if any(_managing(view)):
        set_property(watch, view, MAINTENANCE, "true")
        watch.at_rest(watch.nodes, _managing)


def end_maintenance(watch: Watch, before: str, tell: Callable[[str], None]) -> None:
    """Maintenance mode holds fencing back, so its end may be what fences a node."""
    view = watch.look()
    if value_of(watch, view, MAINTENANCE) != before:
        # After a restart, agents need a moment to set their attributes again, such as that of ping.
        deadline = time.monotonic() + ATTRIBUTES
        while (moves := _outages(watch, view)) and time.monotonic() < deadline:
            time.sleep(PAUSE_MAX)
            view = watch.look()
        if moves:
            tell(f"the cluster will now stop, move or demote {listed(moves)}")
        set_property(watch, view, MAINTENANCE, before)
    if not watch.lenient:
        watch.at_rest()


def may_leave(watch: Watch, node: str) -> View:
    view = watch.at_rest([node])
    refuse(dangers.fencing(watch.access, view, lambda cib: with_standby(cib, view.uname(node))))
    return view


def begin_standby(watch: Watch, view: View, node: str) -> None:
    """It lasts until Pacemaker restarts on the node, or the node loses hadoctor."""
    if node not in view.running(PACEMAKER):
        return
    name = view.uname(node)
    watch.crew.ask(node, "arm", ONLINE, standby.online(name))
    watch.crew.execute([_witness(view, node)], standby.away(name))
    watch.at_rest([node], lambda view: _occupied(view, node))


def end_standby(watch: Watch, node: str) -> None:
    view = watch.look()
    if view.running(PACEMAKER):
        watch.crew.execute([_witness(view, node)], standby.online(view.uname(node)))
    watch.crew.ask(node, "disarm", ONLINE)
    if not watch.lenient:
        watch.at_rest(reasons=lambda view: guards.offline(view, [node]))


def _outages(watch: Watch, view: View) -> list[str]:
    """The resources that the end of maintenance mode would interrupt."""
    outcome = dangers.planned(watch.access, view, _managed)
    refuse(dangers.fenced(outcome))
    assert not isinstance(outcome, Unknown)
    devices = {one.id for one in outcome.state.resources if one.agent.startswith("stonith:")}
    return [
        name
        for name, places in outcome.now.items()
        if name not in devices
        and any(outcome.after.get(name, {}).get(node, -1) < role for node, role in places.items())
    ]


def _witness(view: View, *avoid: str) -> str:
    found = view.witness(avoid)
    if found is None:
        raise RefusedError("Pacemaker does not answer on any node")
    return found[0]


def _managing(view: View) -> Iterator[str]:
    found = view.witness()
    if found is None or not found[1].cluster.maintenance:
        yield "the cluster is not in maintenance mode"


def _occupied(view: View, node: str) -> Iterator[str]:
    found = view.witness([node])
    if found is None:
        yield "Pacemaker does not answer on any node"
        return
    for one in found[1].cluster.resources:
        if one.managed and view.uname(node) in one.nodes:
            yield f"'{one.id}' still runs on {node}"


def _managed(cib: bytes) -> bytes:
    root = ET.fromstring(cib)
    for pair in root.iterfind(f"{_PAIRS}[@name='{MAINTENANCE}']"):
        pair.set("value", "false")
    return ET.tostring(root)
