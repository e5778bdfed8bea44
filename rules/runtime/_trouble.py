"""What is wrong with a resource or fence device, as Pacemaker reports it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from enum import Enum
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.logs.catalogue import Explanation, explained
from hadoctor.facts.logs.events import gist
from hadoctor.facts.node.cluster import (
    ClusterState,
    FailedOn,
    Failure,
    Instances,
    ResourceState,
    by_resource,
    combined,
    lacks_agent,
    meaning,
    plain,
    result,
)
from hadoctor.facts.node.cluster import said as told
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.wording import evidence
from hadoctor.facts.reasons import Waiting
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.phrase import listed
from hadoctor.rule import Condition
from hadoctor.source import Span
from hadoctor.thing import resources

NO_PERMISSION = 4
"""OCF_ERR_PERM: also if the agent itself is not executable."""

UNABLE = (2, 3, NO_PERMISSION, 5, 6)
"""Results of an agent that could not look at its service, for example as it is not installed."""

PACKAGES = {
    "ocf:heartbeat": "resource-agents",
    "ocf:linbit": "drbd-pacemaker or drbd-utils",
    "ocf:suse": "SAPHanaSR",
}
"""By the class and provider of an agent."""


class State(Enum):
    """The worst state first: a resource has only one."""

    BLOCKED = "is blocked"
    TWICE = "is active on several nodes"
    FAILED = "has failed"
    STOPPED = "is stopped"
    UNLISTED = "has failed, and may or may not run now"
    ORPHANED = "is no longer configured"
    BANNED = "may not run on some nodes any more"
    RECOVERED = "failed earlier"


class Trouble(NamedTuple):
    copies: Instances
    state: State
    agent: str = ""
    """From the configuration: a status does not show the agent of a clone."""

    @property
    def failures(self) -> tuple[Failure, ...]:
        """The one that explains the state first: a failed stop, if the resource is blocked."""
        blocked = self.state is State.BLOCKED
        return tuple(sorted(self.copies.failures, key=lambda f: not (blocked and f.task == "stop")))

    def finding(self, what: str, why: str = "", severity: Severity | None = None) -> Finding:
        """`what` is wrong, with the failures and how to clean them up. Without `why`, the meaning of the
        first failure."""
        failures = combined(self.failures)
        nodes = dict.fromkeys(
            one.node for some in (self.failures, self.copies.counts) for one in some
        )
        cleanup = sh("crm_resource --cleanup --resource={}", self.copies.id)
        known = self._explained
        cause = known.says if known else meaning(failures[0]) if failures else ""
        named = not self.copies.nodes and (known or any(map(lacks_agent, failures)))
        return Finding(
            what + (f": {told(failures[0])}" if failures else ""),
            at=shown(f'id="{self.copies.id}"'),
            notes=tuple(Note(shown("failures"), told(failure)) for failure in failures[1:]),
            why=why or cause,
            severity=severity,
            fix=guided(
                f"{self._correction}; then: {cleanup}"
                + (sh(" --node={}", next(iter(nodes))) if len(nodes) == 1 else "")
            )
            if nodes
            else None,
            about=resources(self.copies.id),
            data=FailedOn(tuple(nodes)),
            causes=Condition.RESOURCE_STOPPED if named else Condition.NONE,
        )

    @property
    def _explained(self) -> Explanation | None:
        """What the agent logged before its exit reason is nearer to the cause."""
        found = (
            explained(line, self.copies.id, first.node)
            for first in combined(self.failures)[:1]
            for line in (*first.logged, first.reason)
            if line
        )
        return next(filter(None, found), None)

    @property
    def _correction(self) -> str:
        name = self.copies.first.agent or self.agent
        agent = name.split(":")
        if known := self._explained:
            return known.do
        if lacking := [failure.node for failure in self.failures if lacks_agent(failure)]:
            what = "the unit" if agent[0] == "systemd" else "the agent"
            package = PACKAGES.get(name.rpartition(":")[0])
            return (
                f"install {f'{what} {name}' if name else 'its agent'}"
                + (f" (package {package})" if package else "")
                + f" on {listed([*dict.fromkeys(lacking)])}"
            )
        if self.copies.is_fencing:
            test = sh("stonith_admin --query={} && echo works", self.copies.id)
            return f"correct the device or its settings, and test it: {test}"
        if self.failures and result(self.failures[0]) == NO_PERMISSION and agent[0] == "ocf":
            path = "/".join(("/usr/lib/ocf/resource.d", *agent[1:]))
            return f"on {self.failures[0].node}, correct the mode and owner of {path} or its files"
        if self.failures and agent[0] == "systemd":
            return f"correct the cause (on {self.failures[0].node}: {sh('journalctl -u {} -n 20', agent[-1])})"
        if self.failures and self.failures[0].status.lower() == "timed out":
            return f"correct the cause, or raise its {self.failures[0].task} timeout"
        return "correct the cause"


def troubles(cluster: ClusterState, *states: State, fencing: bool = False) -> Iterator[Trouble]:
    """The resources in one of these states; `fencing`: the fence devices instead."""
    for copies in by_resource(cluster):
        if copies.is_fencing == fencing:
            state = _state(copies, cluster)
            if state in states:
                yield Trouble(copies, state)


def with_agent_error(found: Finding, failures: Sequence[Failure], log: Log | Unknown) -> Finding:
    """Many agents give Pacemaker no reason for a failure, or only a symptom. The log has more."""
    for failure in failures:
        if failure.logged:
            at = evidence(failure.log, " | ".join(failure.logged))
            note = Note(at, f"logged by the failed {failure.task} on {failure.node}")
            found = found.quoting(failure.node, gist(failure.logged))
            return found._replace(notes=(note, *found.notes))
    wanted = {
        (plain(failure.resource), failure.task.replace("probe", "monitor"))
        for failure in failures
        if not failure.reason
    }
    for one in () if isinstance(log, Unknown) else log.agent_errors:
        if (one.resource, one.action) in wanted:
            note = Note(evidence(one.origin, one.line), "the message of its agent on this node")
            return found._replace(notes=(note, *found.notes))
    return found


def waits(waiting: Waiting, name: str) -> Note:
    """For the finding on the resource that this one waits for."""
    return Note(shown(f'id="{name}" role="Stopped"'), f"'{name}' waits for it: {waiting.of(name)}")


def shown(line: str) -> Span:
    """What crm_mon prints of a resource, a node or the cluster."""
    return evidence("crm_mon -1 -r --output-as=xml", line)


def _state(copies: Instances, cluster: ClusterState) -> State | None:
    if not copies.first.role:
        return State.UNLISTED
    # Without quorum the cluster starts nothing. A pasted status does not show the policy.
    quorate = cluster.quorate or cluster.no_quorum_policy in ("ignore", "")
    starts = quorate and not cluster.stopped and not cluster.maintenance
    # Pacemaker counts a resource as active where its agent cannot tell.
    sure = cluster.sure - {failure.node for failure in copies.failures if result(failure) in UNABLE}
    # Whether it could, nobody knows if a pasted status ends before its failed actions.
    cut = cluster.unshown and not copies.failures
    twice = any(
        _twice(instance, sure) for instance in copies.instances if not (cut and instance.failed)
    )
    # multiple-active=block also blocks it.
    if any(instance.blocked for instance in copies.instances) and (copies.failures or not twice):
        return State.BLOCKED
    if twice:
        return State.TWICE
    if any(instance.failed and not instance.ignored for instance in copies.instances):
        return State.FAILED
    if copies.wanted and starts and not copies.nodes and (copies.banned or copies.failures):
        return State.STOPPED
    if copies.first.orphaned and copies.nodes:
        return State.ORPHANED
    if copies.banned:
        return State.BANNED
    # It has not recovered while no instance is promoted: RUN280 quotes that failure.
    waits = (
        cluster.unshown
        and copies.unpromoted
        and any(failure.task == "promote" for failure in copies.failures)
    )
    return State.RECOVERED if copies.failures and not waits else None


def _twice(one: ResourceState, sure: frozenset[str]) -> bool:
    """`sure`: the nodes whose state the cluster knows. Several nodes may use a fence device."""
    moving = one.role.lower() == "migrating"
    fencing = one.agent.startswith("stonith:")
    return not (one.copied or fencing or moving) and len(sure & set(one.nodes)) > 1
