"""Carries out the single steps of a rollout on the nodes.

`ask_all(nodes, "name", …)` calls the function of that name in `agent` or `store` on each node.
Before a stop or a standby, each node starts a fallback service: a transient systemd service that reverts
the step if hadoctor's connection to the node ends."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from contextlib import suppress
from functools import partial

from hadoctor.collect.probe.tasks.digests import key_summary
from hadoctor.facts import Unknown
from hadoctor.phrase import listed
from hadoctor.repair.apply.key_relay import relay_key
from hadoctor.repair.apply.monitor import RunMonitor
from hadoctor.repair.apply.properties import property_command, read_property
from hadoctor.repair.apply.refresh import probe_again
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.objections import (
    stop_objections,
    waiting_nodes,
    why_not_idle,
    why_not_joined,
    why_offline,
)
from hadoctor.repair.observe.dependent_units import (
    UnitsByNode,
    confirmed_dependents,
    running_dependents,
    stopped_units,
    waiting_dependents,
)
from hadoctor.repair.observe.file_source import find_source
from hadoctor.repair.observe.health import LossKind, node_health, node_losses
from hadoctor.repair.observe.status import DLM, ClusterStatus
from hadoctor.repair.observe.waiting import MAX_WAIT, wait
from hadoctor.repair.on_node.fallback import JOIN_TIMEOUT, ONLINE_UNIT, START_UNIT
from hadoctor.repair.on_node.store import staged_path
from hadoctor.repair.work.actions import (
    COROSYNC,
    PACEMAKER,
    TEXT_FILES,
    Install,
    PeerCopy,
    Reload,
    Start,
    TextEdit,
    WhileStopped,
)
from hadoctor.repair.work.refusal import RefusedError, refuse_any
from hadoctor.repair.work.standby import online_command, standby_command
from hadoctor.repair.work.step import FILE_ARG, ClusterEvent
from hadoctor.scheduler.cib_xml import MAINTENANCE

START_TIMEOUT = 600.0
"""Seconds for a unit to start; SBD may delay a start by some minutes."""


def stage_file(monitor: RunMonitor, identity: str, number: int, action: Install) -> None:
    """Puts the new version into the run's folder. No file is replaced until all nodes have checked it."""
    sessions, content = monitor.sessions, action.content
    if isinstance(content, TextEdit):
        sessions.ask_all(action.nodes, "stage_edit", identity, number, action.path, *content)
    elif isinstance(content, PeerCopy):
        origin = find_source(action, content.sources, monitor.access, monitor.poll())
        if origin is None:
            raise RefusedError(f"no node on which corosync runs has a different {action.path}")
        if action.path in TEXT_FILES:
            text = sessions.ask(origin, "text", action.path)
            if not isinstance(text, bytes):
                raise RefusedError(f"{origin} sent an invalid answer")
            sessions.ask_all(action.nodes, "stage", identity, number, text)
        else:
            _stage_key(monitor, action.nodes, (identity, number), origin, action.path)
    else:
        sessions.ask(content.maker, "make_key", identity, number)
        others = tuple(node for node in action.nodes if node != content.maker)
        _stage_key(
            monitor, others, (identity, number), content.maker, staged_path(identity, number)
        )


def check_file(monitor: RunMonitor, identity: str, number: int, action: Install) -> None:
    if isinstance(action.content, TextEdit):
        # `content[:]` is both texts: an interrupted run may already have installed the new one.
        monitor.sessions.ask_all(action.nodes, "holds", action.path, action.content[:])
    if action.check:
        monitor.sessions.ask_all(action.nodes, "check", identity, number, action.check, FILE_ARG)


def install_file(monitor: RunMonitor, identity: str, number: int, action: Install) -> None:
    mode = 0o644 if action.path in TEXT_FILES else 0o400
    monitor.sessions.ask_all(action.nodes, "put", identity, number, action.path, mode)


def restore_file(monitor: RunMonitor, identity: str, number: int, action: Install) -> None:
    """Puts the earlier file back, after `untouched` has checked that nobody else has edited it since."""
    for call in ("untouched", "put_back"):
        monitor.sessions.ask_all(action.nodes, call, identity, number, action.path)


def _stage_key(
    monitor: RunMonitor, nodes: tuple[str, ...], task: tuple[str, int], origin: str, path: str
) -> None:
    """Stages the key of `origin` on each node. `task` is the run ID and task number."""
    key = monitor.access.world(origin).on_node(key_summary, path)
    if isinstance(key, Unknown) or not key.digest:
        raise RefusedError(f"{origin} has no usable key in {path}")
    ask = monitor.sessions.ask
    for node in nodes:
        relay_key(partial(ask, origin), partial(ask, node), path, key.digest)
        ask(node, "stage_key", *task, key.digest)


def note_dependents(
    monitor: RunMonitor, action: Start | WhileStopped, earlier: UnitsByNode
) -> dict[str, tuple[str, ...]]:
    """Adds the units that must start after this action to the `earlier` ones, which may be down by now."""
    noted = dict(earlier)
    waiting = set(waiting_nodes(monitor.access, monitor.latest))
    for node in action.nodes:
        world = monitor.access.world(node)
        units = set(earlier.get(node, ()))
        if isinstance(action, WhileStopped):
            units.update(_known_units(monitor, node, running_dependents(world, action.units)))
        if PACEMAKER in action.units and node in waiting:
            # This action replaces the fallback service that would have started them.
            units.update(_known_units(monitor, node, waiting_dependents(world)))
        if units:
            noted[node] = tuple(sorted(units))
    return noted


def _confirmed_units(monitor: RunMonitor, node: str, names: tuple[str, ...]) -> tuple[str, ...]:
    return _known_units(monitor, node, confirmed_dependents(monitor.access.world(node), names))


def _known_units(
    monitor: RunMonitor, node: str, units: tuple[str, ...] | Unknown
) -> tuple[str, ...]:
    """Lets the run go on if systemd does not answer. The verification then names each unit that stays down,
    or says that it could not check them."""
    if isinstance(units, Unknown):
        monitor.notify(f"not checked: which units stop with the cluster on {node} ({units.why})")
        return ()
    return units


def stop(monitor: RunMonitor, action: WhileStopped, dependents: UnitsByNode) -> None:
    """Stops each unit on all of the nodes before the next one."""
    # A Pacemaker that keeps running may be in another partition, so it does not shorten the wait.
    members = len(monitor.nodes) + len(monitor.rollout.peers)
    for node in action.nodes:
        others = _confirmed_units(monitor, node, dependents.get(node, ()))
        monitor.sessions.ask(node, "arm_start", (*action.units, *others), members)
    for unit in reversed(action.units):
        if unit == COROSYNC:
            refuse_any(stop_objections(monitor.latest, action))
            refuse_any(_running(action, (PACEMAKER, DLM), monitor.latest))
            # Pacemaker may have taken long to stop, and a vote may be gone by now.
            refuse_any(
                Gate(monitor.access, monitor.nodes, monitor.latest).stop_of_corosync(action.nodes)
            )
        monitor.sessions.execute(action.nodes, ("systemctl", "stop", unit), MAX_WAIT)
        monitor.wait_until(partial(_running, action, (unit,)))


def start(
    monitor: RunMonitor,
    action: Start | WhileStopped,
    dependents: UnitsByNode,
    *,
    alone: bool = False,
    may_stay_alone: bool = False,
) -> None:
    """Starts the units, and then their `dependents`. Pacemaker only starts on nodes that have joined the
    cluster. `alone` says that they are predicted not to join; then Pacemaker is left to the fallback service,
    which keeps waiting. The same holds for a local rollout, if the other nodes do not appear, and with
    `may_stay_alone` if the nodes do not join soon."""
    sessions, nodes = monitor.sessions, monitor.sessions.reached(action.nodes)
    for unit in action.units:
        if unit == PACEMAKER and (alone or (may_stay_alone and not _joins_soon(monitor, action))):
            return
        if unit == PACEMAKER and (peers := monitor.rollout.peers):
            (node,) = action.nodes
            if not _meets_peers(monitor, action):
                others = _confirmed_units(monitor, node, dependents.get(node, ()))
                sessions.ask(node, "arm_start", (PACEMAKER, *others), len(peers) + 1)
                return
        if unit == PACEMAKER:
            monitor.wait_until(partial(_unjoined, action))
            monitor.require(Start(action.nodes, (PACEMAKER,)), (ClusterEvent.JOIN,))
        # `reset-failed` fails for a unit that is not loaded, which does no harm.
        with suppress(RefusedError):
            sessions.execute(nodes, ("systemctl", "reset-failed", unit))
        sessions.execute(nodes, ("systemctl", "start", unit), START_TIMEOUT)
    for node in nodes:
        _start_dependents(monitor, node, dependents.get(node, ()))
    if PACEMAKER in action.units:
        monitor.wait_until(partial(_unsettled, action, nodes), times=2)
    elif monitor.rollout.peers:
        _meets_peers(monitor, action)
    elif not (alone or may_stay_alone):
        monitor.wait_until(partial(_unjoined, action))
    sessions.ask_all(nodes, "disarm", START_UNIT)


def _unsettled(
    action: Start | WhileStopped, nodes: Collection[str], status: ClusterStatus
) -> list[str]:
    """Returns why the start of Pacemaker is not over. A member without Pacemaker stays pending until
    somebody starts it, so a plain start only waits for the nodes that are seen to run it."""
    expected = {status.uname(name) for name in status.running(PACEMAKER)}
    views = (node.cluster for node in status.nodes.values() if node.cluster)
    absent = {node.name for view in views for node in view.nodes} - expected
    excused = absent if isinstance(action, Start) else ()
    return [
        *(_unjoined(action, status) or why_offline(status, nodes)),
        *why_not_idle(status, excused),
    ]


def _joins_soon(monitor: RunMonitor, action: Start | WhileStopped) -> bool:
    return not wait(lambda: next(iter(_unjoined(action, monitor.poll())), ""), JOIN_TIMEOUT)


def _meets_peers(monitor: RunMonitor, action: Start | WhileStopped) -> bool:
    """Returns whether the node of a local rollout soon has quorum together with all other nodes."""
    peers = monitor.rollout.peers

    def obstacle() -> str:
        status = monitor.poll()
        if unjoined := _unjoined(action, status):
            return unjoined[0]
        node = status.nodes[action.nodes[0]]
        is_complete = node.quorate and len(node.members) > len(peers)
        return "" if is_complete else f"corosync does not see {listed(peers)}"

    return not wait(obstacle, JOIN_TIMEOUT, monitor.notify)


def _start_dependents(monitor: RunMonitor, node: str, names: tuple[str, ...]) -> None:
    """Starts the units that have stopped with the cluster. A failure does not end the run, as going back
    would not start the unit either; the verification names it."""
    stopped = stopped_units(monitor.access.world(node), _confirmed_units(monitor, node, names))
    for unit in _known_units(monitor, node, stopped):
        monitor.notify(f"starting {unit} on {node}")
        try:
            monitor.sessions.execute([node], ("systemctl", "start", unit), START_TIMEOUT)
        except RefusedError as error:
            monitor.notify(str(error))


def nodes_to_reload(monitor: RunMonitor, first: str, changed: frozenset[str]) -> list[str]:
    """Returns one node per partition: a node with a `changed` file may be alone after its restart."""
    status = monitor.latest
    chosen: list[str] = []
    for name in (first, *sorted(changed)):
        if name in status.running(COROSYNC) and status.partition(name).isdisjoint(chosen):
            monitor.require(Reload(name), (ClusterEvent.RELOAD,))
            chosen.append(name)
    return chosen


def reload(monitor: RunMonitor, nodes: list[str]) -> None:
    before = node_health(monitor.access, monitor.poll())

    def member_losses(status: ClusterStatus) -> Iterator[str]:
        losses = node_losses(before, node_health(monitor.access, status))
        return (loss.text for loss in losses if loss.kind is LossKind.MEMBER)

    for name in nodes:
        monitor.sessions.execute([name], ("corosync-cfgtool", "-R"))
    monitor.wait_until(member_losses, times=3)


def _running(action: WhileStopped, units: tuple[str, ...], status: ClusterStatus) -> Iterator[str]:
    for unit in units:
        yield from (f"{unit} still runs on {n}" for n in status.running(unit) if n in action.nodes)


def _unjoined(action: Start | WhileStopped, status: ClusterStatus) -> list[str]:
    """Returns why the nodes have not joined yet. Raises RefusedError if one is lost or has no corosync."""
    refuse_any(why for name, why in status.lost.items() if name in action.nodes)
    down = (name for name in action.nodes if name not in status.running(COROSYNC))
    refuse_any(f"corosync is not running on {name}" for name in down)
    return list(why_not_joined(status, action.nodes))


def get_property(monitor: RunMonitor, name: str) -> str:
    return read_property(monitor.access.world(_pacemaker_node(monitor)), name)


def set_property(monitor: RunMonitor, name: str, value: str) -> None:
    monitor.sessions.execute([_pacemaker_node(monitor)], property_command(name, value))


def begin_maintenance(monitor: RunMonitor) -> None:
    if any(_not_in_maintenance(monitor.latest)):
        set_property(monitor, MAINTENANCE, "true")
        monitor.wait_idle(monitor.nodes, _not_in_maintenance)


def end_maintenance(monitor: RunMonitor, before: str, *, is_resumed: bool) -> None:
    """Restores the earlier value, unless the cluster would then fence a node or do unplanned harm."""
    monitor.poll()
    if get_property(monitor, MAINTENANCE) != before:
        if is_resumed:
            pending = Gate(monitor.access, monitor.nodes, monitor.latest).end_of_maintenance()
            probe_again(monitor.sessions, pending.affected, monitor.notify)
            monitor.poll()
        monitor.pass_gate(Gate.end_of_maintenance, patient=True)
        set_property(monitor, MAINTENANCE, before)
    if not monitor.lenient:
        monitor.wait_idle()


def begin_standby(monitor: RunMonitor, node: str) -> None:
    """Begins a standby that lasts until Pacemaker restarts on the node, or hadoctor's connection ends."""
    if node in monitor.latest.running(PACEMAKER):
        name = monitor.latest.uname(node)
        monitor.sessions.ask(node, "arm", ONLINE_UNIT, online_command(name))
        monitor.sessions.execute([_pacemaker_node(monitor, node)], standby_command(name))
        monitor.wait_idle([node], partial(_resources_left, node))


def end_standby(monitor: RunMonitor, node: str) -> None:
    if monitor.poll().running(PACEMAKER):
        online = online_command(monitor.latest.uname(node))
        monitor.sessions.execute([_pacemaker_node(monitor, node)], online)
    monitor.sessions.ask(node, "disarm", ONLINE_UNIT)
    if not monitor.lenient:
        monitor.wait_idle(obstacles=lambda status: why_offline(status, [node]))


def _pacemaker_node(monitor: RunMonitor, *avoid: str) -> str:
    answer = monitor.latest.pacemaker(avoid)
    if answer is None:
        raise RefusedError("Pacemaker does not answer on any node")
    return answer[0]


def _not_in_maintenance(status: ClusterStatus) -> Iterator[str]:
    answer = status.pacemaker()
    if answer is None or not answer[1].cluster.maintenance:
        yield "the cluster is not in maintenance mode"


def _resources_left(node: str, status: ClusterStatus) -> Iterator[str]:
    answer = status.pacemaker([node])
    if answer is None:
        yield "Pacemaker does not answer on any node"
        return
    for resource in answer[1].cluster.resources:
        if resource.managed and status.uname(node) in resource.nodes:
            yield f"'{resource.id}' still runs on {node}"
