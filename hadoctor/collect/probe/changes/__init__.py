"""Finds what has changed on a node, and when its problems began. This runs after all other probes, and
only if they show trouble (`collect/probe/node.py`).

* `search` puts the fact `Changes` together.
* `files` finds the changed files, and `dependencies` knows the files and units that each resource uses.
* `cib` finds the changes to the CIB, and `logged` those that the logs show.
* `onsets` finds when each current problem began.
* `origins` finds since when each temporary setting or orderly stop has been in effect, and who made it."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from hadoctor.collect.inputs.snapshot import (
    CIB,
    NodeSnapshot,
    NodeText,
    installed_targets,
    node_subjects,
)
from hadoctor.collect.probe.changes.cib import (
    CibVersion,
    attribute_origins,
    cib_changes,
    read_versions,
    setting_origins,
    stop_origins,
)
from hadoctor.collect.probe.changes.files import ROOTS, ResourceDependencies, file_changes
from hadoctor.collect.probe.changes.logged import logged_changes, read_change_events
from hadoctor.collect.probe.world import World
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.kinds import PacemakerFile
from hadoctor.facts.logs.events import LOOKBACK_SECONDS, SAME_EVENT_SECONDS, Event
from hadoctor.facts.node.changes import (
    Change,
    Changes,
    ChangeTopic,
    NodeChangeKind,
    Onset,
    Origin,
    ProblemKind,
)
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.links import KnetLinks, LinkState
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.running import RunningMap, RunningNode
from hadoctor.facts.node.services import Stack
from hadoctor.facts.subject import Subject
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.util.secrets import Masks

CHANGES_MAX = 60
"""How many of the latest changes are kept. In addition, this many are kept of the latest changes that concern
a resource or a known topic, such as corosync or the firewall."""
TICKS_PER_SECOND = 100
"""The rate of the clock that /proc/PID/stat counts in."""
BOOT_SECONDS_MIN = 2.0
"""The shortest time that a boot takes."""


def find_changes(
    world: World,
    node: NodeSnapshot,
    events: Sequence[Event] | None = None,
    roots: Sequence[str] = ROOTS,
    zone: int | None = None,
) -> Changes:
    """Returns the recent changes on a node, and the onsets of its problems.

    `events` are the events from `logged`, if the logs were read already. `roots` are the places to search
    for changed files. `zone` is the time zone of a bundle, in seconds east of UTC."""
    since, text = node.collected_at - LOOKBACK_SECONDS, node.texts.get(CIB)
    stored = text.data if isinstance(text, NodeText) else b""
    facts = _cib_facts(node)
    pacemaker = parsed if isinstance(parsed := facts.get(Pacemaker), Pacemaker) else None
    dependencies = ResourceDependencies(world, pacemaker)
    events = read_change_events(world, node) if events is None else events
    installs = [event.time for event in events if event.kind == "package"]
    versions, boot = read_versions(world, since, zone), _boot_time(world)
    sources = {
        "the CIB": versions
        if isinstance(versions, Unknown)
        else list(cib_changes(versions, pacemaker)),
        "files": file_changes(world, roots, dependencies, since, installs),
    }
    unread = {name: source for name, source in sources.items() if isinstance(source, Unknown)}
    all_changes = list(logged_changes(events, dependencies))
    all_changes += (
        change
        for source in sources.values()
        if not isinstance(source, Unknown)
        for change in source
    )
    all_changes = [
        change for change in _collapse_boot(all_changes, boot, events) if change.time >= since
    ]
    # A function that hides the CIB's passwords and other secrets in a line.
    mask = Masks([stored]).line
    all_changes.sort(key=lambda change: change.time)
    relevant = [
        change
        for change in all_changes
        if change.topic is not ChangeTopic.OTHER or change.concerns_resource
    ]
    latest = {*all_changes[-CHANGES_MAX:], *relevant[-CHANGES_MAX:]}
    kept = (
        change._replace(
            text=mask(change.text), name=mask(change.name), details=tuple(map(mask, change.details))
        )
        for change in all_changes
        if change in latest
    )
    origins = (
        *_setting_origins(facts, versions, node.collected_at),
        *attribute_origins(events, node.collected_at),
        *stop_origins(node, events, boot or 0.0),
    )
    return Changes(
        tuple(kept), tuple(find_onsets(node, stored, events)), node.collected_at, unread, origins
    )


def find_setting_origins(world: World, node: NodeSnapshot) -> Changes:
    """Returns only when and by whom the temporary settings, such as standby or a ban, were made. This is for
    a node without trouble, whose files and logs are not searched."""
    versions = read_versions(world, node.collected_at - LOOKBACK_SECONDS)
    return Changes(
        now=node.collected_at,
        origins=_setting_origins(_cib_facts(node), versions, node.collected_at),
    )


def _setting_origins(
    facts: Facts, versions: Sequence[CibVersion] | Unknown, now: float
) -> tuple[Origin, ...]:
    file = facts.get(PacemakerFile)
    if (
        isinstance(file, Unknown)
        or file.cib is None
        or isinstance(versions, Unknown)
        or not versions
    ):
        return ()
    return tuple(setting_origins(file.cib, versions, now))


def _cib_facts(node: NodeSnapshot) -> Facts:
    """Returns the facts that the node's CIB gives. The rules get the same model, so the CIB is still parsed
    only once."""
    cib_only = node._replace(texts={name: text for name, text in node.texts.items() if name == CIB})
    cib_subjects = (
        subject
        for subject in node_subjects(cib_only, installed_targets(node))
        if isinstance(subject, Subject)
    )
    return next(cib_subjects).facts


def _boot_time(world: World) -> float | None:
    """Returns when the first process started, which is also the right boot time in a container."""
    uptime, init_stat = world.read("/proc/uptime", 64), world.read("/proc/1/stat", 4096)
    if isinstance(uptime, Unknown) or isinstance(init_stat, Unknown):
        return None
    running = re.match(rb"\d+\.\d+", uptime)
    # The start time, in ticks since the kernel's boot, is the 20th field after the name in parentheses.
    started = re.search(rb"\) (?:\S+ ){19}(\d+) ", init_stat)
    if not running or not started:
        return None
    return world.now() - float(running[0]) + int(started[1]) / TICKS_PER_SECOND


def _collapse_boot(
    all_changes: list[Change], boot: float | None, events: Sequence[Event]
) -> list[Change]:
    """Replaces the changes that a shutdown and boot cause automatically with entries for the shutdown and
    the boot."""
    boot = boot or max((event.time for event in events if event.kind == "boot"), default=None)
    if boot is None:
        return all_changes
    # The event `boot` is the beginning of a boot, and `booted` is systemd's "Startup finished".
    ends = (event.time for event in events if event.kind == "booted" and event.time > boot)
    end = min(ends, default=boot + BOOT_SECONDS_MIN)
    shutdowns = (
        event.time for event in events if event.kind == "host-stopping" and event.time < boot
    )
    # A shutdown belongs to this boot if it began within the hour before.
    shutdown = max(
        (time for time in shutdowns if time > boot - 3600), default=boot - BOOT_SECONDS_MIN
    )
    made_by_every_boot = (
        NodeChangeKind.FILE,
        NodeChangeKind.FOLDER,
        NodeChangeKind.UNIT,
        NodeChangeKind.SETTING,
    )
    kept = [
        change
        for change in all_changes
        if change.kind not in made_by_every_boot or not shutdown <= change.time <= end
    ]
    if shutdown < boot - BOOT_SECONDS_MIN:
        kept.append(
            Change(NodeChangeKind.BOOT, shutdown, "the host was shut down", topic=ChangeTopic.HOST)
        )
    return [
        *kept,
        Change(
            NodeChangeKind.BOOT,
            boot,
            "the host was booted",
            topic=ChangeTopic.HOST,
            applies_edits=True,
        ),
    ]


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
    for tag in re.findall(rb"<lrm_rsc_op [^<>]*", cib_xml):
        attributes = dict(re.findall(r' ([\w-]+)="([^"]*)"', tag.decode("utf-8", "replace")))
        name, _, suffix = attributes.get("id", "").rpartition("_last_")
        time = attributes.get("last-rc-change", "")
        if re.fullmatch(r"[0-9]{1,11}", time):
            # `…_last_failure_0` also records a probe that found the resource running (0) or promoted (8),
            # which is no failure.
            if suffix == "failure_0" and attributes.get("rc-code") not in ("0", "8"):
                failures.setdefault(without_instance_number(name), []).append(float(time))
            elif attributes.get("operation") == "stop":
                stops.setdefault(without_instance_number(name), []).append(float(time))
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
