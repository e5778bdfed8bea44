"""Adds the events that explain a node's current trouble to its snapshot."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from typing import TYPE_CHECKING

from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.inputs.snapshot_secrets import mask_messages
from hadoctor.facts import Unknown
from hadoctor.facts.logs.events import LOOKBACK_SECONDS, Event
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.log import TROUBLE_KINDS, Log, RecentLog

if TYPE_CHECKING:
    from hadoctor.collect.probe.world import World


RECENT_LOG_TIMEOUT = 10.0
RECENT_SECONDS = 3600.0
"""An incident that is over is still explained for this many seconds. The logs are read starting this many
seconds before the last sign of the incident."""


def with_recent_log(world: World, node: NodeSnapshot) -> NodeSnapshot:
    """Returns the node with the events that explain its incidents, if a node is down or there has just been
    trouble."""
    from hadoctor.collect.probe.declarations import Probe
    from hadoctor.collect.probe.gather import gather
    from hadoctor.collect.probe.trouble import is_ring_troubled, shows_trouble

    log, cluster = node.facts.get(Log), node.facts.get(ClusterState)
    if not isinstance(log, Log):
        return node
    is_down = (
        is_ring_troubled(node.facts) or not all(member.is_steady_member for member in cluster.nodes)
        if isinstance(cluster, ClusterState)
        else shows_trouble(node.facts)
    )
    # If corosync is not running here, any event counts: the last one shows when the daemons stopped.
    signs = (
        event.time
        for event in log.events
        if event.kind in TROUBLE_KINDS
        or (is_down and (event.kind == "lost" or not log.corosync_running))
    )
    latest = min(log.now, max(filter(None, signs), default=log.now if is_down else 0.0))
    if not is_down and latest < log.now - RECENT_SECONDS:
        # Only the DC and the action's own node log a failure as such. The others log its fail count.
        if not (isinstance(cluster, ClusterState) and cluster.failures):
            return node
        latest = log.now
    # Later trouble must not hide why a node has been away for hours.
    departures = _departure_times(cluster, log) if isinstance(cluster, ClusterState) else ()
    since = min((latest, *departures)) - RECENT_SECONDS
    probe = Probe(RecentLog, "recent log", partial(_read_recent_log, since))
    found = gather(world, [probe], timeout=RECENT_LOG_TIMEOUT).facts
    return node._replace(facts={**node.facts, **mask_messages(node._replace(facts=found)).facts})


def _departure_times(cluster: ClusterState, log: Log) -> Iterator[float]:
    """Yields for each node without Pacemaker the earliest time at which it can have left. A node on which
    only Pacemaker was stopped is pending, and is not logged as lost."""
    for node in cluster.nodes:
        if node.type == "member" and not node.unclean and (node.pending or not node.online):
            times = (
                event.time
                for event in log.events
                if event.kind in ("joined", "lost") and event.values.get("peer") == node.name
            )
            unlogged = log.now - LOOKBACK_SECONDS if node.pending else log.now
            yield max(filter(None, times), default=unlogged)


def _read_recent_log(since: float, world: World) -> RecentLog | Unknown:
    """Returns the recent events. Facts are passed on to other people, so of the commands that were run with
    sudo, only the arguments of known programs are kept."""
    from hadoctor.collect.logs.live import read_recent_log
    from hadoctor.collect.probe.changes.logged import quotable_command

    def redacted(event: Event) -> Event:
        user, command = event.values["user"], event.values["command"]
        command = quotable_command(command) or command.partition(" ")[0]
        line = f"sudo: {user} : COMMAND={command}"
        return event._replace(line=line, values={"user": user, "command": command})

    log = read_recent_log(since, world)
    if isinstance(log, Unknown):
        return log
    events = (redacted(event) if event.kind == "sudo" else event for event in log.events)
    return log._replace(events=tuple(events))
