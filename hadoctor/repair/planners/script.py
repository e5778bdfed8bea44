"""Turns actions into a rollout, and into the lines with which a human does the same.

New files get a line of their own, which only creates them next to the old ones. The line with the
changes fails without them: so it is safe to run both, even if the first one fails.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.command import Command, is_plain, sh
from hadoctor.engine.fix import difference
from hadoctor.model.reload import Needs
from hadoctor.repair.planners.shell import STOPS_IF, THE_FILE, Writer, all_or_nothing, new_name
from hadoctor.repair.planners.site import Site
from hadoctor.repair.procedure import Script
from hadoctor.repair.rollout.actions import (
    CONF,
    Action,
    Edited,
    Execute,
    Expect,
    InMaintenance,
    Install,
    Need,
    OnStandby,
    Reload,
    Require,
    Rollout,
    Start,
    WhileStopped,
    flattened,
    nodes_of,
)
from hadoctor.repair.step import Argv, Disruption


def script(site: Site, *actions: Action, asking: str = "") -> Script:
    """`asking`: the node on which the cluster's tools run, if they may not work on this one."""
    return Script(
        tuple(_lines(Writer(site, asking).suiting(actions), actions)), rollout(site, *actions)
    )


def here(site: Site, do: Argv, undo: Argv = ()) -> Script:
    """One command on this node."""
    return script(site, Execute((site.own,), do, undo))


def while_stopped(site: Site, *commands: Argv) -> Script:
    """Runs commands while the cluster is stopped on this node. They are shown after a condition,
    and so without `$`. They do nothing if another node is missing."""
    restart = emptied(site, site.own, *(Execute((site.own,), command) for command in commands))
    return script(site, Require(Need.MEMBERS, site.nodes), restart).after_a_decision()


def rollout(site: Site, *actions: Action) -> Rollout | None:
    """None on Proxmox VE, which has its own watchdog and copies corosync.conf itself, if a node has
    no name, and if a command has an unusual name in it."""
    named = {node for one in flattened(actions) for node in nodes_of(one)}
    words = [word for one in flattened(actions) if isinstance(one, Execute) for word in one.do]
    unusual = not all(is_plain(word.lstrip("-")) for word in words)
    if site.proxmox or unusual or not site.nodes or not named <= {*site.nodes}:
        return None
    return Rollout(site.nodes, actions, max(_disruption(site, one) for one in actions))


def shown(path: str, edit: Edited) -> list[str]:
    changes = difference(edit.before or b"", edit.after, path, f"{path}.new", 1)
    return [f"  {line}" for line in changes]


def _disruption(site: Site, action: Action) -> Disruption:
    if isinstance(action, Require | Expect):
        return Disruption.NONE
    if isinstance(action, InMaintenance):
        return Disruption.RESTART
    if isinstance(action, OnStandby):
        return Disruption.FAILOVER
    if isinstance(action, Start | WhileStopped):
        moves = site.pacemaker and action.units != ("corosync-qdevice",)
        return Disruption.FAILOVER if moves else Disruption.RESTART
    return Disruption.RELOAD


def _lines(writer: Writer, actions: Sequence[Action]) -> Iterator[str]:
    every = list(flattened(actions))
    named = [one for one in every if isinstance(one, Install)]
    files = [one for one in named if not one.only_compares]
    required = [one for one in actions if isinstance(one, Require)]
    name = [THE_FILE] if any(one.path == CONF for one in named) else []
    for one in files:
        yield from shown(one.path, one.content) if isinstance(one.content, Edited) else ()
    if writer.by_pcsd:
        yield "pcsd must run on all nodes, and know them (pcs host auth)."
    if files:
        yield _preparation(files, required)
        yield "$ " + all_or_nothing(
            *name,
            sh("rm -f -- {}", [new_name(one) for one in files]),
            *map(writer.required, required),
            *(check for one in files for check in writer.unchanged(one)),
            *map(writer.created, files),
        )
    yield from _announcement(writer.site, every)
    yield "$ " + _line([*name, *writer.all_of(actions)])
    if any(isinstance(one, Reload) for one in actions):
        yield "$ corosync-quorumtool -s"


def _line(commands: list[Command]) -> Command:
    return all_or_nothing(*commands) if commands[1:] else commands[0]


def _preparation(files: list[Install], required: list[Require]) -> str:
    reasons = [STOPS_IF[condition.need] for condition in required]
    if any(isinstance(one.content, Edited) and one.nodes[1:] for one in files):
        reasons.append("the nodes have different files")
    text = f"Prepare the new {'files' if files[1:] else 'file'}"
    return f"{text}. This stops if {' or '.join(reasons)}:" if reasons else f"{text}:"


def _announcement(site: Site, every: list[Action]) -> Iterator[str]:
    """What the line with the changes does, and what it leaves behind if it stops halfway."""
    kinds = {type(one) for one in every}
    stops = [one for one in every if isinstance(one, WhileStopped) and "corosync" in one.units]
    whole = any(one.nodes == site.nodes for one in stops)
    if InMaintenance in kinds:
        yield "Services keep running, but Pacemaker does not monitor them in maintenance mode."
        if not site.maintenance:
            yield "If the next command stops halfway, end that mode once all nodes are back."
    elif OnStandby in kinds:
        yield "Services move away first. If the next command stops halfway, a node stays on standby."
        if site.primaries:
            yield "Before each standby, it waits until another node can take over every primary."
    elif whole and site.pacemaker:
        yield "This stops all services of the cluster."
    if whole:
        yield "Stop corosync on all nodes, and start it again:"
    elif stops[1:]:
        yield "Restart one node after the other:"
    elif any(isinstance(one, Install) and not one.only_compares for one in every):
        then = " and reload it" * (Reload in kinds) + " and start the cluster" * (Start in kinds)
        yield f"Install it{then}:"


# The ways to make a change take effect, each with as little disruption as the cluster allows.


def in_effect(site: Site, needs: Needs, *changes: Action) -> tuple[Action, ...]:
    """Changes of corosync's files, and what makes it use them. All nodes are members."""
    if needs <= Needs.DEVICE_RESTART:
        devices = site.nodes if needs is Needs.DEVICE_RESTART else ()
        restarts = (WhileStopped((node,), ("corosync-qdevice",)) for node in devices)
        return *changes, Reload(site.nodes[0]), *restarts
    if needs is Needs.ROLLING_RESTART and site.can_spare_a_node:
        return *changes, *in_turn(site, site.nodes)
    return all_stopped(site, *changes)


def in_turn(site: Site, nodes: tuple[str, ...]) -> tuple[Action, ...]:
    """Restarts the cluster on one node after the other."""
    if site.tied:
        return tuple(emptied(site, node) for node in nodes)
    return _unmanaged(site, *(WhileStopped((node,), site.units) for node in nodes))


def all_stopped(site: Site, *changes: Action) -> tuple[Action, ...]:
    return _unmanaged(site, WhileStopped(site.nodes, site.units, changes))


def emptied(site: Site, node: str, *changes: Action) -> Action:
    """Restarts the cluster on a node, after its resources have left."""
    restart = WhileStopped((node,), site.units, changes)
    return OnStandby(node, (restart,)) if site.pacemaker else restart


def started_with(site: Site, file: Install) -> tuple[Action, ...]:
    """For a node on which corosync cannot start without this file."""
    return Require(Need.DOWN, file.nodes), file, Start(file.nodes, site.units)


def unmask(site: Site, unit: str) -> Action:
    return Execute((site.own,), ("systemctl", "unmask", unit), ("systemctl", "mask", unit))


def _unmanaged(site: Site, *stops: Action) -> tuple[Action, ...]:
    """Resources keep running through the stops, if they can."""
    return (InMaintenance(stops),) if site.pacemaker and not site.tied else stops
