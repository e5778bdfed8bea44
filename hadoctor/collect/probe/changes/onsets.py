"""Finds when the current problems of a node began. The kinds of events are defined, with the log lines
that they stand for, in facts/logs/messages/."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.facts.logs.events import SAME_EVENT_SECONDS, Event
from hadoctor.facts.node.changes import Onset, ProblemKind
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.links import KnetLinks, LinkState
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.recorded_operations import last_operations_in
from hadoctor.facts.node.running_corosync import RunningMap, RunningNode

SHUTDOWN_SECONDS = 120.0
"""Seconds within which all nodes stop if somebody stops the cluster."""
FAILURE_GAP_MAX = 300.0
"""Seconds between two failures that belong to the same problem."""
RECOVERY_SECONDS = 60.0
"""Seconds after which a resource that has started again counts as healthy."""


def find_onsets(node: NodeSnapshot, cib_xml: bytes, events: Sequence[Event]) -> Iterator[Onset]:
    """Yields when each current problem began: stopped daemons, missing nodes, broken links, failed
    resources and log symptoms."""
    stack, running = node.facts.get(Stack), node.facts.get(RunningMap)
    links, cluster, log = (node.facts.get(kind) for kind in (KnetLinks, ClusterState, Log))
    if isinstance(stack, Stack) and not stack.corosync:
        yield from _daemon_onset(
            ProblemKind.COROSYNC, events, ("ring-members",), "stopped", "exited", "start-refused"
        )
    if isinstance(stack, Stack) and not stack.pacemaker:
        yield from _daemon_onset(
            ProblemKind.PACEMAKER, events, ("joined",), "pacemaker-stopping", "corosync-lost"
        )
    if isinstance(running, RunningMap):
        for member in running.nodes:
            if member.nodeid not in running.member_ids:
                yield from _missing_node_onset(member, events)
    elif isinstance(cluster, ClusterState):
        offline = {node.name for node in cluster.nodes if not node.online}
        lost = {event.values["peer"]: event.time for event in events if event.kind == "lost"}
        for name in sorted(offline & lost.keys()):
            yield Onset(ProblemKind.NODE, name, lost[name], f"{name} went missing")
    if isinstance(links, KnetLinks):
        for link in links.links:
            if not link.connected:
                yield from _link_onset(link, events)
    if isinstance(cluster, ClusterState):
        yield from _resource_onsets(cluster, cib_xml, events)
    if isinstance(log, Log):
        for symptom in log.symptoms:
            if symptom.first:
                yield Onset(ProblemKind.LOG, symptom.kind, symptom.first, "the first such message")


def _daemon_onset(
    daemon: ProblemKind,
    events: Sequence[Event],
    working: Sequence[str],
    stopping: str,
    *failing: str,
) -> Iterator[Onset]:
    """Yields the first failure or stop of a daemon since it last worked; later ones are attempts to start
    it again.

    `working`, `stopping` and `failing` are the kinds of events that show each of these."""
    unit = f"{daemon.value}.service"
    working_since = max((event.time for event in events if event.kind in working), default=0.0)
    # Lines of the same second may be in any order.
    later = [event for event in events if event.time >= working_since - 1]
    failed = [
        event.time
        for event in later
        if event.kind in failing or (event.kind == "unit-failed" and event.values["unit"] == unit)
    ]
    stopped = [event.time for event in later if event.kind == stopping]
    # Prefers the first stop since the daemon worked, because a later `corosync -t` also logs "exiting
    # normally". If it is not known to have worked, the last stop is used.
    stopped = [time for time in stopped if time >= working_since > 0][:1] or stopped
    if failed or stopped:
        text = f"{daemon.value} {'failed' if failed else 'stopped'}"
        yield Onset(daemon, "", failed[0] if failed else stopped[-1], text, working_since)


def _missing_node_onset(node: RunningNode, events: Sequence[Event]) -> Iterator[Onset]:
    """Yields the time of the first membership without `node` since the last one with it.

    If this node's corosync restarts later, that time still counts. But it is discarded if `node` had left
    in an orderly way and this corosync stopped soon after, as then the whole cluster was being stopped."""
    since: float | None = None
    # A membership without the node only dates its absence if the log also has what came before: the start
    # of corosync (the event `corosync`), or a membership with the node. The event `left` means that a node
    # has vanished without a leave message.
    has_earlier_state, crashed, working_since, nodeid = False, 0.0, 0.0, str(node.nodeid)
    for event in events:
        if event.kind == "left":
            crashed = event.time
        elif event.kind == "corosync":
            has_earlier_state = True
        elif event.kind == "ring-members" and nodeid in event.values["ids"].split():
            since, has_earlier_state, working_since = None, True, event.time
        elif event.kind == "ring-members" and has_earlier_state:
            since = since or event.time
        elif event.kind == "stopped" and since and crashed < since - SAME_EVENT_SECONDS:
            since = None if event.time - since < SHUTDOWN_SECONDS else since
    lost = (
        event.time
        for event in events
        if event.kind == "left" and nodeid in event.values["id"].split()
    )
    if since := since or max(lost, default=None):
        yield Onset(ProblemKind.NODE, node.name, since, f"{node.name} went missing", working_since)


def _link_onset(link: LinkState, events: Sequence[Event]) -> Iterator[Onset]:
    """Yields when a link went down. A link that has never come up counts as down since the start of
    corosync."""
    wanted = "link", {"id": str(link.nodeid), "link": str(link.link)}
    start = max((event.time for event in events if event.kind == "corosync"), default=0.0)
    down = max(
        (event.time for event in events if (event.kind, event.values) == wanted), default=0.0
    )
    if start or down:
        # A link that went down later than right after the start must have worked from the start until then.
        text, working_since = (
            f"link {link.link} went down",
            start + SAME_EVENT_SECONDS if down > start + SAME_EVENT_SECONDS else 0.0,
        )
        yield Onset(ProblemKind.LINK, str(link.link), max(start, down), text, working_since)


def _resource_onsets(
    cluster: ClusterState, cib_xml: bytes, events: Sequence[Event]
) -> Iterator[Onset]:
    """Yields when each failed or stopped resource failed or stopped."""
    failed = {
        without_instance_number(failure.resource)
        for failure in (*cluster.failures, *cluster.failed_probes)
    }
    stopped = {
        without_instance_number(resource.id)
        for resource in cluster.resources
        if not resource.active
    }
    failures: dict[str, list[float]] = {}
    stops: dict[str, list[float]] = {}
    for operation in last_operations_in(cib_xml):
        # The entry for failures also records a probe that found the resource running (0) or promoted (8),
        # which is not a failure.
        if operation.is_failure_entry and operation.exit_code not in ("0", "8"):
            failures.setdefault(operation.resource, []).append(operation.time)
        elif operation.task == "stop":
            stops.setdefault(operation.resource, []).append(operation.time)
    for name in sorted((failed & failures.keys()) | ((stopped - failed) & stops.keys())):
        resource_events = [event for event in events if event.values.get("resource") == name]
        began = (
            _first_failure_time(failures[name], resource_events)
            if name in failed
            else max(stops[name])
        )
        starts = (
            event.time
            for event in resource_events
            if event.kind == "started" and event.time < began + 1
        )
        text = f"'{name}' {'failed' if name in failed else 'stopped'}"
        yield Onset(ProblemKind.RESOURCE, name, began, text, max(starts, default=0.0))


def _first_failure_time(recorded: Sequence[float], events: Sequence[Event]) -> float:
    """Returns the time of the first failure in the latest series. The CIB records only the last failure on
    each node."""
    earliest = max(recorded)
    logged_times = (
        event.time for event in events if event.kind == "failed" and event.time < earliest
    )
    starts = [event.time for event in events if event.kind == "started"]
    for time in sorted((*recorded, *logged_times), reverse=True):
        if earliest - time > FAILURE_GAP_MAX or any(
            time <= start < earliest - RECOVERY_SECONDS for start in starts
        ):
            break
        earliest = time
    return earliest
