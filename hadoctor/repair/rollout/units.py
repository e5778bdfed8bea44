"""Stops, starts and reloads the daemons of the cluster."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from functools import partial

from hadoctor.repair.disk import RefusedError
from hadoctor.repair.rollout import dangers, guards
from hadoctor.repair.rollout.actions import Start, WhileStopped
from hadoctor.repair.rollout.allowed import COROSYNC, PACEMAKER
from hadoctor.repair.rollout.look import DLM, View
from hadoctor.repair.rollout.rescue import START
from hadoctor.repair.rollout.waiting import LONGEST, Watch, refuse

START_LIMIT = 600.0
"""Seconds; SBD may delay a start by some minutes."""


def may_stop(watch: Watch, action: WhileStopped) -> View:
    view = watch.at_rest(action.nodes)
    refuse(guards.stopping(view, action))
    refuse(guards.starting(view, action))
    refuse(dangers.watchdogs(watch.access, view, action))
    refuse(dangers.fencing(watch.access, view))
    return view


def stop(watch: Watch, view: View, action: WhileStopped) -> None:
    """Each unit is gone on all nodes before the next one stops."""
    # Unless Pacemaker keeps running elsewhere, it must find all nodes.
    whole = set(view.running(PACEMAKER)) <= set(action.nodes)
    members = len(watch.nodes) if whole else 2
    watch.crew.ask_all(action.nodes, "arm_start", action.units, members)
    for unit in reversed(action.units):
        if unit == COROSYNC:
            refuse(guards.stopping(view, action))
            refuse(_running(action, (PACEMAKER, DLM), view))
        watch.crew.execute(action.nodes, ("systemctl", "stop", unit), LONGEST)
        view = watch.until(partial(_running, action, (unit,)))


def start(watch: Watch, action: Start | WhileStopped) -> None:
    """Pacemaker only starts on nodes that have joined the cluster."""
    crew, nodes = watch.crew, watch.crew.reached(action.nodes)
    for unit in action.units:
        if unit == PACEMAKER:
            view = watch.until(lambda view: _alone(view, action))
            refuse(guards.starting(view, action))
        # Fails for a unit that is not loaded.
        with suppress(RefusedError):
            crew.execute(nodes, ("systemctl", "reset-failed", unit))
        crew.execute(nodes, ("systemctl", "start", unit), START_LIMIT)
    if PACEMAKER in action.units:
        watch.at_rest(reasons=lambda view: _alone(view, action) or guards.offline(view, nodes))
    else:
        watch.until(lambda view: _alone(view, action))
    crew.ask_all(nodes, "disarm", START)


def may_reload(watch: Watch, first: str, changed: frozenset[str]) -> list[str]:
    """One node of each partition to reload. `changed`: the nodes with new files; one that has restarted
    meanwhile may be on its own."""
    view = watch.look()
    refuse(dangers.proxmox(watch.access, view))
    chosen: list[str] = []
    for name in (first, *sorted(changed)):
        if name in view.running(COROSYNC) and view.partition(name).isdisjoint(chosen):
            refuse(dangers.reloading(watch.access, view, name))
            chosen.append(name)
    return chosen


def reload(watch: Watch, nodes: list[str]) -> None:
    before = watch.look()
    for name in nodes:
        watch.crew.execute([name], ("corosync-cfgtool", "-R"))
    watch.until(partial(_weaker, before), times=3)


def _running(action: WhileStopped, units: tuple[str, ...], view: View) -> Iterator[str]:
    for unit in units:
        yield from (f"{unit} still runs on {n}" for n in view.running(unit) if n in action.nodes)


def _alone(view: View, action: Start | WhileStopped) -> list[str]:
    refuse(why for name, why in view.lost.items() if name in action.nodes)
    down = (one for one in action.nodes if one not in view.running(COROSYNC))
    refuse(f"corosync is not running on {one}" for one in down)
    return list(guards.apart(view, action.nodes))


def _weaker(before: View, after: View) -> Iterator[str]:
    for name, node in before.nodes.items():
        if left := sorted(before.partition(name) - after.partition(name)):
            yield f"{left[0]} has left the cluster"
        elif node.quorate and not after.nodes[name].quorate:
            yield f"{name} has lost quorum"
