"""Checks that no resource and no node fails again and again."""

from __future__ import annotations

from itertools import pairwise

from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.breaches.breach import Breach, CheckResults, known_or_none
from hadoctor.facts.breaches.membership import NODE_GONE, STACK_DOWN
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import INFINITY, by_resource
from hadoctor.facts.node.links import LinkHealth
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.unstable_links import flapping
from hadoctor.facts.node.wording import ago
from hadoctor.finding import Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.thing import links, node, resources

MIN_FAILURES = 3
"""From this many failures on, something fails again and again."""
RECENT_SECONDS = 300
"""A series of failures counts as over if the last one is older than this, and older than twice the longest
time between the last ones."""


def check_failing_resources(facts: Facts) -> CheckResults:
    cluster, pacemaker = known_or_none(facts, ClusterState), known_or_none(facts, Pacemaker)
    if cluster is None:
        return
    log = facts.get(Log)
    for item in by_resource(cluster):
        recent = [
            count
            for count in item.fail_counts
            if count.failures < INFINITY
            and count.age is not None
            and 0 <= count.age <= RECENT_SECONDS
        ]
        numbers = [count.failures for count in recent]
        # The instances of a clone fail independently, so the highest count is used. Any other resource takes
        # its fault from node to node, so its counts are added up.
        times = max(numbers, default=0) if item.first.is_clone_instance else sum(numbers)
        age = float(min((count.age or 0 for count in recent), default=0))
        resource = pacemaker.resources.get(item.id) if pacemaker else None
        # With a failure-timeout the cluster forgets failures, and only the log has them.
        if times < MIN_FAILURES and resource and resource.meta("failure-timeout"):
            if isinstance(log, Unknown):
                yield log
                continue
            times, age = _recent_series(_logged_failures(log, item.id), log)
        if times >= MIN_FAILURES and not item.stopped:
            yield Breach(
                text=f"resource '{item.id}' has failed {times} times, the last time {ago(age)}",
                command=sh("journalctl -u pacemaker | grep fail-count"),
                explained_by=Condition.RESOURCE_FAULTY,
                about=resources(item.id),
                severity=Severity.WARNING,
                age=age,
            )


def _logged_failures(log: Log, name: str) -> list[float]:
    return [
        event.time
        for event in log.events_between(log.since)
        if event.kind == "fail-count" and event.values.get("resource") == name
        if event.values.get("value")
    ]


def _recent_series(times: list[float], log: Log) -> tuple[int, float]:
    """Returns the number of failures and the seconds since the last one; no failures if the series is over.

    Times that are less than two seconds apart are one failure, as several logs may have it."""
    ordered = sorted(filter(None, times))
    distinct = [later for earlier, later in pairwise((0.0, *ordered)) if later - earlier >= 2]
    pauses = [later - earlier for earlier, later in pairwise(distinct[-MIN_FAILURES:])]
    if not pauses or log.now - distinct[-1] > max(RECENT_SECONDS, 2 * max(pauses)):
        return 0, 0.0
    return len(distinct), log.now - distinct[-1]


def check_failing_nodes(facts: Facts) -> CheckResults:
    log, health = known_or_none(facts, Log), known_or_none(facts, LinkHealth)
    if log is None or log.pasted or health is None:
        return
    explained_by = Condition.LINK_DOWN | Condition.RING_UNSTABLE | Condition.PACKETS_LOST
    command = sh("journalctl -u corosync")
    for link in flapping(health.running, health.knet, log):
        text = f"link {link.state.link} to {link.name} went down {link.times} times"
        yield Breach(text, command, explained_by, links(link.state.link), Severity.WARNING)
    losses = [event for event in log.events_between(log.since) if event.kind == "left"]
    for entry in health.running.nodes:
        own = [item for item in losses if str(entry.nodeid) in item.values.get("id", "").split()]
        times, age = _recent_series([event.time for event in own], log)
        if times >= MIN_FAILURES and not (health.is_intact and log.has_ended(own)):
            yield Breach(
                text=f"{entry.name} has dropped out {times} times, the last time {ago(age)}",
                command=command,
                explained_by=explained_by | NODE_GONE | Condition.FENCED,
                about=(node(entry.name),),
                severity=Severity.WARNING,
                age=age,
            )
    # The current period of the log begins with corosync's last start, so it would hide earlier crashes.
    kills = [event for event in log.events_between(log.now - 3600) if event.kind == "killed"]
    for name in ("corosync", "pacemaker", "sbd"):
        times, age = _recent_series(
            [item.time for item in kills if item.values.get("daemon") == name], log
        )
        if times >= MIN_FAILURES:
            text = f"{name} has crashed or was killed {times} times, the last time {ago(age)}"
            command = sh("journalctl -u {}", name)
            explained_by = STACK_DOWN | Condition.DAEMON_KILLED
            yield Breach(
                text=text,
                command=command,
                explained_by=explained_by,
                about=(),
                severity=Severity.WARNING,
                age=age,
            )
