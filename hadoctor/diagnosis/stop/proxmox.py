"""Answers `plan --stop` for Proxmox VE, from the votes and the HA manager."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.command import Command, Instructions, commands_in, sh
from hadoctor.diagnosis.proxmox import may_only_look_writable
from hadoctor.diagnosis.proxmox.evidence import unexamined_members
from hadoctor.diagnosis.proxmox.nodes import PveNode, ha_status_of
from hadoctor.diagnosis.stop import ResourceChange, StopAnswer, StopCommand, StopPlan
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, NodeState
from hadoctor.facts.node.dangerous_steps import ha_pause
from hadoctor.facts.node.proxmox_ve import FolderState, HaStatus, may_use_ha, needed_daemons
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.phrase import listed
from hadoctor.scheduler.objection import Objection, Risk
from hadoctor.scheduler.remaining_quorum import RemainingQuorum, quorum_after_stop

_UNCHECKED = (
    "the guests without HA, which stop with their node",
    "Ceph and other storage that the node provides",
)
_MOVE_SECONDS = 1800


def cluster_state(nodes: Sequence[PveNode]) -> ClusterState:
    """Returns the nodes of the cluster, as the one with the most members sees them."""
    best = _best(nodes)
    states = (
        NodeState(name, online=node.nodeid in best.member_ids, id=str(node.nodeid))
        for name, node in best.nodelist.items()
    )
    return ClusterState("", quorate=best.quorate, nodes=tuple(states))


def _best(nodes: Sequence[PveNode]) -> PveNode:
    return max(nodes, key=lambda node: (node.quorate, len(node.member_ids), len(node.nodelist)))


def plan_proxmox_stop(nodes: Sequence[PveNode], leaving: Sequence[str], *, live: bool) -> StopPlan:
    """Returns whether these nodes may be stopped together."""
    state, facts, status = cluster_state(nodes), _best(nodes).facts, ha_status_of(nodes)
    staying = tuple(node.name for node in state.nodes if node.online and node.name not in leaving)
    votes = facts.get(QuorumState)
    quorum = votes if isinstance(votes, Unknown) else quorum_after_stop(facts, state, leaving)
    guests = [] if isinstance(status, Unknown) else [*(map(status.guests_on, leaving))]
    changes = tuple(
        ResourceChange(guest, "move", staying, unknown=(_room_for(guest),))
        for own in guests
        for guest in own
    )
    outside = [node.name for node in state.nodes if node.name in leaving and not node.online]
    doubts = list(_doubts(quorum, status, changes, outside))
    # Any member sees the process group of all members.
    if staying and may_only_look_writable(facts):
        doubts.append(f"whether pmxcfs still shares /etc/pve on {listed(staying)}")
    doubts += _unconfirmed(nodes, staying)
    plan = StopPlan(
        tuple(leaving),
        live,
        objections=tuple(_objections(nodes, staying, quorum, status)),
        unknown=tuple(doubts),
        quorum=None if isinstance(quorum, Unknown) else quorum,
        changes=changes,
        unchecked=(*([_room_for("the HA guests")] if changes else ()), *_UNCHECKED),
        is_proxmox=True,
    )
    if plan.answer > StopAnswer.MOVES:
        return plan
    return _with_commands(plan, status)


def _room_for(guest: str) -> str:
    return f"whether {guest} can run on the other nodes: memory, storage, devices, and HA groups or rules"


def _objections(
    nodes: Sequence[PveNode],
    staying: Sequence[str],
    quorum: RemainingQuorum | Unknown,
    status: HaStatus | Unknown,
) -> Iterator[Objection]:
    if not staying:
        yield Objection(Risk.NOT_READY, "", "no other node is a member")
    elif isinstance(quorum, RemainingQuorum) and not quorum.quorate:
        why = f"{listed(staying)} would have no quorum ({quorum.votes}), so /etc/pve is read-only"
        if may_use_ha(status):
            why += ", and the HA watchdog resets each node that has HA guests"
        yield Objection(Risk.QUORUM, "", why)
    faults = (FolderState.SEPARATE, FolderState.FROZEN, FolderState.DOWN)
    broken = {node.name for node in nodes if node.folder in faults or node.pmxcfs.is_cut_off}
    broken.update(name for node in nodes for name in node.pmxcfs.silent_peers)
    if names := sorted(broken.intersection(staying)):
        yield Objection(Risk.NOT_READY, "", f"/etc/pve does not work on {listed(names)}")
    if names := [node.name for node in nodes if node.folder is FolderState.BLOCKED]:
        yield Objection(Risk.NOT_READY, "", f"writes to /etc/pve hang on {listed(names)}")
    # Any node that stays may get the HA guests of the others.
    guests = () if isinstance(status, Unknown) else status.services
    has_moves = any(guest.node not in staying and not guest.is_stopped for guest in guests)
    for node in (node for node in nodes if node.name in staying):
        for daemon in node.pmxcfs.daemons or ():
            if daemon.trouble and (has_moves or daemon.name in needed_daemons(node.name, status)):
                yield Objection(
                    Risk.NOT_READY, "", f"{daemon.name} {daemon.trouble} on {node.name}"
                )


def _unconfirmed(nodes: Sequence[PveNode], staying: Sequence[str]) -> Iterator[str]:
    """A stop starts a synchronisation. One pmxcfs that hangs then blocks the writes on all nodes."""
    if names := [name for name in unexamined_members(nodes) if name in staying]:
        yield f"whether pmxcfs answers on {listed(names)}, which only a login there shows"
    names = [
        node.name
        for node in nodes
        if node.name in staying and node.pmxcfs.synchronisation is None
        if node.folder in (None, FolderState.WRITABLE)
    ]
    if names:
        yield f"whether /etc/pve accepts writes on {listed(names)}"


def _doubts(
    quorum: RemainingQuorum | Unknown,
    status: HaStatus | Unknown,
    changes: Sequence[ResourceChange],
    outside: Sequence[str],
) -> Iterator[str]:
    if isinstance(quorum, Unknown):
        yield f"whether quorum holds: {quorum.why}"
    if isinstance(status, Unknown):
        yield f"whether the HA manager has guests there, and a watchdog: {status.why}"
        return
    if stranded := [name for name in outside if status.guests_on(name)]:
        yield f"whether the HA guests leave {listed(stranded)}, outside the cluster"
    settled = (service for service in status.services if service.state == "started")
    started = {service.id for service in settled}
    if others := [change.resource for change in changes if change.resource not in started]:
        yield f"whether the HA manager moves {listed(others)}, which it does not show as started"
    masters = (part for part in status.managers if part.kind == "master")
    if changes and (status.fencing.startswith("disarm") or all(part.is_dead for part in masters)):
        yield "whether the HA guests move: the HA manager is disarmed, or has no master"


def _with_commands(plan: StopPlan, status: HaStatus | Unknown) -> StopPlan:
    """The guests leave first. The managers of a node then release its watchdog, while it has quorum."""
    stops: list[StopCommand] = []
    returns = [StopCommand(sh("systemctl start corosync"), name) for name in plan.nodes]
    emptied = [
        name for name in plan.nodes if isinstance(status, HaStatus) and status.guests_on(name)
    ]
    maintenance = sh("ha-manager crm-command node-maintenance")
    # All of them refuse guests before any is awaited.
    starts = [StopCommand(sh("{} enable -- {}", maintenance, name), name) for name in emptied]
    looks = (sh("{}    # repeat until it shows nothing", _guests_on(name)) for name in emptied)
    waits = (_wait_for_guests(name) for name in emptied)
    notes: tuple[str, ...] = ()
    if may_use_ha(status):
        pause = ha_pause(listed(plan.nodes))
        notes = (pause.warning,)
        stops += _on_each(plan.nodes, pause.begin)
        returns += _on_each(plan.nodes, pause.end)
    stops += (StopCommand(sh("systemctl stop corosync"), name) for name in plan.nodes)
    ends = [sh("{} disable -- {}", maintenance, name) for name in emptied]
    # A node that has just started cannot write /etc/pve yet.
    peer = next(iter(plan.changes[0].nodes)) if plan.changes else ""
    retreat = tuple(StopCommand(command, peer) for command in ends)
    return plan._replace(
        notes=notes,
        guest_commands=(*starts, *map(StopCommand, looks, emptied)),
        stop_commands=tuple(stops),
        unattended_stop_commands=(*starts, *map(StopCommand, waits, emptied), *stops),
        retreat_commands=retreat,
        return_commands=(*returns, *retreat),
    )


def _guests_on(name: str) -> Command:
    states = [
        word for state in ("started", "migrate", "relocate") for word in ("-e", f"{name},.{state}")
    ]
    return sh("ha-manager status | grep -w {}", states)


def _wait_for_guests(name: str) -> Command:
    """Returns the wait for a program, which cannot follow a comment. Proxmox VE has no command for it."""
    loop = sh("while {} -q; do sleep 5; done", _guests_on(name))
    return sh("timeout {} sh -c {}", _MOVE_SECONDS, str(loop))


def _on_each(nodes: Sequence[str], steps: Instructions) -> list[StopCommand]:
    """Returns the commands of some steps. Each runs on all these nodes before the next one."""
    return [StopCommand(command, name) for command in commands_in(steps) for name in nodes]
