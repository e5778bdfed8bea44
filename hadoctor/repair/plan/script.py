"""Turns actions into a rollout, which hadoctor runs, and into shell lines with which a human does the same.

A change of files is printed as two shell lines. The first only creates the new files next to the old ones.
The second makes the changes and fails without these files, so it is safe to run even if the first has failed.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.command import Command, in_order, is_plain, sh
from hadoctor.finding import Reported
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.activation import drain_restart, with_standby
from hadoctor.repair.plan.context import symptoms_of
from hadoctor.repair.plan.node_steps import diff_lines, steps_on_each_node
from hadoctor.repair.plan.shell_writer import SET_PATH, STOPS_IF, ShellWriter, new_path
from hadoctor.repair.work.actions import (
    CONF,
    Action,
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
    TextEdit,
    WhileStopped,
    flatten,
    nodes_of,
)
from hadoctor.repair.work.procedure import Procedure, Script
from hadoctor.repair.work.remote_shell import fail_fast
from hadoctor.repair.work.step import Argv, Disruption


def script(cluster: ClusterContext, *actions: Action, tool_node: str = "") -> Script:
    """Returns lines and rollout for actions. The cluster's tools run on the node `tool_node`, if given."""

    def lines(steps: Sequence[Action]) -> tuple[str, ...]:
        writer = ShellWriter(cluster, tool_node).choose_transport(steps)
        if writer.needs_ssh(steps) and not cluster.has_ssh:
            return tuple(steps_on_each_node(steps))
        return tuple(_all_lines(writer, steps))

    rollout = make_rollout(cluster, *actions)
    variant = with_standby(rollout) if rollout else None
    return Script(lines(actions), rollout, lines(variant.actions) if variant else (), actions)


def run_local(cluster: ClusterContext, do: Argv, undo: Argv = ()) -> Script:
    return script(cluster, Execute((cluster.local,), do, undo))


def while_stopped(cluster: ClusterContext, *commands: Argv) -> Script:
    """Returns a script that runs commands while the cluster is stopped on this node. Only a human may run
    it, after checking the condition printed above it. It does nothing if another node is missing."""
    restart = drain_restart(
        cluster, cluster.local, *(Execute((cluster.local,), command) for command in commands)
    )
    return script(cluster, Require(Need.MEMBERS, cluster.nodes), restart).for_human_only()


def make_rollout(cluster: ClusterContext, *actions: Action) -> Rollout | None:
    """Returns the rollout for actions, or None if a node is unknown or a word of a command needs quoting. On
    Proxmox VE, which has its own watchdog and copies corosync.conf itself, only an outsider may rejoin."""
    named = {node for step in flatten(actions) for node in nodes_of(step)}
    words = [word for step in flatten(actions) if isinstance(step, Execute) for word in step.do]
    unusual = not all(is_plain(word.lstrip("-")) for word in words)
    if unusual or not cluster.nodes or not named <= {*cluster.nodes}:
        return None
    if cluster.proxmox and not all(_only_rejoins(cluster, step) for step in flatten(actions)):
        return None
    return Rollout(cluster.nodes, actions, max(_disruption(cluster, step) for step in actions))


def _only_rejoins(cluster: ClusterContext, action: Action) -> bool:
    is_start = isinstance(action, Start | WhileStopped) and cluster.may_rejoin >= {*action.nodes}
    return is_start or (isinstance(action, Require) and bool(cluster.may_rejoin))


def rollout_procedure(
    title: str, cures: Sequence[Reported], cluster: ClusterContext, *actions: Action
) -> Procedure:
    """Returns a procedure that only hadoctor carries out: it has no lines for a human."""
    run = make_rollout(cluster, *actions)
    return Procedure(title, symptoms_of(tuple(cures)), "", (), rollouts=(run,) if run else ())


def _disruption(cluster: ClusterContext, action: Action) -> Disruption:
    if isinstance(action, Require | Expect):
        return Disruption.NONE
    if isinstance(action, InMaintenance):
        return Disruption.RESTART
    if isinstance(action, OnStandby):
        return Disruption.FAILOVER
    if isinstance(action, Start | WhileStopped):
        moves = cluster.pacemaker and action.units != ("corosync-qdevice",)
        return Disruption.FAILOVER if moves else Disruption.RESTART
    return Disruption.RELOAD


def _all_lines(writer: ShellWriter, actions: Sequence[Action]) -> Iterator[str]:
    flat = list(flatten(actions))
    installs = [action for action in flat if isinstance(action, Install)]
    files = [install for install in installs if not install.only_compares]
    required = [action for action in actions if isinstance(action, Require)]
    variable = [SET_PATH] if any(install.path == CONF for install in installs) else []
    for file in files:
        if isinstance(file.content, TextEdit):
            yield from diff_lines(file.path, file.content)
    if writer.by_pcsd:
        yield "pcsd must run on all nodes, and know them (pcs host auth)."
        key = writer.cluster.key_file
        reloads = any(isinstance(action, Reload) for action in flat)
        if key and reloads and all(file.path != key for file in files):
            yield in_order(
                "First check that this prints the same on all nodes", sh("sha256sum {}", key)
            )
    if files:
        yield _preparation_heading(files, required)
        yield fail_fast(
            *variable,
            sh("rm -f -- {}", [new_path(file) for file in files]),
            *map(writer.requirement_check, required),
            *(check for file in files for check in writer.unchanged_check(file)),
            *map(writer.create_file, files),
        )
    yield from _announcement(writer.cluster, flat)
    yield _join_commands([*variable, *writer.commands(actions)])
    if any(isinstance(action, Reload) for action in actions):
        yield sh("corosync-quorumtool -s")


def _join_commands(commands: list[Command]) -> Command:
    return fail_fast(*commands) if commands[1:] else commands[0]


def _preparation_heading(files: list[Install], required: list[Require]) -> str:
    reasons = [STOPS_IF[condition.need] for condition in required]
    if any(isinstance(file.content, TextEdit) and file.nodes[1:] for file in files):
        reasons.append("the nodes have different files")
    text = f"Prepare the new {'files' if files[1:] else 'file'}"
    return f"{text}. This stops if {' or '.join(reasons)}:" if reasons else f"{text}:"


def _announcement(cluster: ClusterContext, steps: list[Action]) -> Iterator[str]:
    """Yields what the line with the changes does, and what it leaves behind if it stops halfway."""
    kinds = {type(action) for action in steps}
    stops = [step for step in steps if isinstance(step, WhileStopped) and "corosync" in step.units]
    full_stop = any(stop.nodes == cluster.nodes for stop in stops)
    if InMaintenance in kinds:
        yield "Services keep running, but Pacemaker does not monitor them in maintenance mode."
        if not cluster.maintenance:
            yield "If the next command stops halfway, end that mode once all nodes are back."
    elif OnStandby in kinds:
        yield "Services move away first. If the next command stops halfway, a node will stay in standby."
        if cluster.primaries:
            yield "Before each standby, it waits until another node can take over every primary."
    elif full_stop and cluster.pacemaker:
        yield "This will stop all of the cluster's services."
    if full_stop:
        yield "Stop corosync on all nodes, and start it again:"
    elif stops[1:]:
        yield "Restart one node after the other:"
    elif any(isinstance(step, Install) and not step.only_compares for step in steps):
        reload = " and reload it" if Reload in kinds else ""
        start = " and start the cluster" if Start in kinds else ""
        yield f"Install it{reload}{start}:"
