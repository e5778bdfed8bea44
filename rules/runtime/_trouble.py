"""Classifies what is wrong with a resource or fence device, as Pacemaker reports it."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from enum import Enum
from functools import lru_cache
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.logs.agent_output import informative_reason
from hadoctor.facts.logs.explanations import (
    MessageExplanation,
    advice_for_service_error,
    explain_message,
)
from hadoctor.facts.logs.failed_actions import CRASHED, STOPPED
from hadoctor.facts.logs.quoting import quote_line
from hadoctor.facts.node.action_failures import (
    FailedOn,
    effective_exit_code,
    explain_exit_code,
    lacks_agent,
    merge_failures,
    summarize_failure,
)
from hadoctor.facts.node.cluster import (
    ClusterState,
    Failure,
    ResourceState,
    without_instance_number,
)
from hadoctor.facts.node.instances import Instances, by_resource
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.wording import evidence
from hadoctor.facts.waits import WaitFinder
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.phrase import listed
from hadoctor.rule import Condition
from hadoctor.source import Span
from hadoctor.thing import resources

NO_PERMISSION = 4
"""OCF_ERR_PERM, which Pacemaker also reports if the agent itself is not executable."""

INCONCLUSIVE_CODES = (2, 3, NO_PERMISSION, 5, 6)
"""The exit codes of an agent that could not check its service, for example because it is not installed."""

UNFENCING_AGENTS = ("stonith:fence_scsi", "stonith:fence_mpath")
MAX_LOST_NODES = 32
"""The number of unclean nodes for which a device to blame is searched. The limit bounds the time for a huge
pasted status."""

PACKAGES = {
    "ocf:heartbeat": "resource-agents",
    "ocf:linbit": "drbd-pacemaker or drbd-utils",
    "ocf:suse": "SAPHanaSR",
}
"""The package that contains an agent, by its class and provider."""


_CAUSE_BY_SERVICE_ENDING = {
    STOPPED: "it was stopped outside the cluster, and did not crash",
    CRASHED: "the service has crashed",
}
"""Why a monitor did not find a service, by how the service ended according to the logs (`Failure.ending`)."""


def describe_failure(failure: Failure, mentioned_nodes: str = "") -> str:
    """Returns a failure as a clause about its resource: `its start failed on n1 (result: exit reason)`.

    `mentioned_nodes` is the text with which the sentence has named nodes already. If that is just the node of
    the failure, the clause says "there" instead of "on n1"."""
    place = "there" if failure.node == mentioned_nodes else f"on {failure.node}"
    action = failure.task if failure.task not in ("promote", "demote") else f"{failure.task} action"
    # The summary ends with the result in Pacemaker's words, such as "not installed".
    outcome = summarize_failure(failure._replace(reason="")).rpartition(": ")[2]
    # The exit reason of the agent; empty if it explains nothing.
    reason = informative_reason(failure.reason)
    if outcome == "timed out":
        text, outcome = f"its {action} timed out {place}", ""
    elif (failure.task, outcome) == ("monitor", "not running"):
        text, outcome = f"its monitor found it not running {place}", ""
    else:
        text = f"its {action} failed {place}"
    is_general = outcome in ("error", "unknown error", "error occurred")
    details = ": ".join(filter(None, ("" if is_general else outcome, reason)))
    return f"{text} ({details})" if details else text


class TroubleKind(Enum):
    """The kinds of trouble, the worst first. A resource has only one of them."""

    BLOCKED = "is blocked"
    ACTIVE_ON_SEVERAL_NODES = "is active on several nodes"
    FAILED = "has failed"
    STOPPED = "is stopped"
    FAILED_STATE_UNKNOWN = "has failed, and may or may not run now"
    ORPHANED = "is no longer configured"
    BANNED = "may not run on some nodes any more"
    RECOVERED = "failed earlier"


class ResourceTrouble(NamedTuple):
    """A resource with all its instances, and the kind of trouble that it is in."""

    instances: Instances
    kind: TroubleKind
    agent: str = ""
    """The agent according to the configuration. A status does not show the agent of a clone."""
    pasted: bool = False
    """Whether it comes from a pasted status. The message then names all failures, because the short forms
    of a finding have no notes."""

    @property
    def failures(self) -> tuple[Failure, ...]:
        """Returns the failures, first the one that explains the trouble: a failed stop, if the resource is
        blocked."""
        blocked = self.kind is TroubleKind.BLOCKED
        return tuple(
            sorted(
                self.instances.failures,
                key=lambda failure: not (blocked and failure.task == "stop"),
            )
        )

    def finding(
        self,
        message: str,
        why: str = "",
        severity: Severity | None = None,
        describe: Callable[[Failure], str] = summarize_failure,
    ) -> Finding:
        """Returns a finding with the message, the failures, and the command that cleans them up.

        `why` defaults to the meaning of the first failure."""
        failures = merge_failures(self.failures)
        nodes = dict.fromkeys(
            record.node
            for records in (self.failures, self.instances.fail_counts)
            for record in records
        )
        cleanup = sh("crm_resource --cleanup --resource={}", self.instances.id)
        explanation = self._explanation
        cause = (
            explanation.sentence
            if explanation
            else explain_exit_code(failures[0])
            if failures
            else ""
        )
        explains_stop = not self.instances.nodes and (
            explanation or any(map(lacks_agent, failures))
        )
        shown_failures = failures if self.pasted else failures[:1]
        # An error that the service itself logged outranks the exit code.
        if shown_failures and shown_failures[0].by_service and not explanation:
            cause = _CAUSE_BY_SERVICE_ENDING.get(shown_failures[0].ending, "")
        clauses = "; ".join(map(describe, shown_failures))
        finding = Finding(
            f"{message}: {clauses}" if shown_failures else message,
            at=crm_mon_evidence(f'id="{self.instances.id}"'),
            notes=tuple(
                Note(crm_mon_evidence("failures"), summarize_failure(failure))
                for failure in failures[len(shown_failures) :]
            ),
            why=why or cause,
            severity=severity,
            fix=guided(
                f"{self._correction}; then: {cleanup}"
                + (sh(" --node={}", next(iter(nodes))) if len(nodes) == 1 else "")
            )
            if nodes
            else None,
            about=resources(self.instances.id),
            data=FailedOn(tuple(nodes), self.failures if self.pasted else ()),
            causes=Condition.RESOURCE_STOPPED if explains_stop else Condition.NONE,
        )
        for failure in (failure for failure in self.failures if failure.logged_before):
            logged = quote_line(failure.logged_before[0])
            note = Note(
                evidence(failure.log or "the logs", " | ".join(failure.logged_before)),
                f"logged when its monitor failed on {failure.node}",
            )
            return finding._replace(
                message=f"{message}: first its monitor failed on {failure.node} ({logged}); then {clauses}",
                # Only the node itself has the logs, and `common` is what all nodes report.
                common=finding.message,
                notes=(note, *finding.notes),
            )
        return finding

    @property
    def _explanation(self) -> MessageExplanation | None:
        """Returns the explanation of the first failure, if hadoctor knows its message.

        What the agent logged comes before its exit reason, because it is closer to the cause. An error of the
        service itself outranks both."""
        explanations = (
            explain_message(line, self.instances.id, failure.node)
            for failure in merge_failures(self.failures)[:1]
            for line in (
                failure.logged[:1] if failure.by_service else (*failure.logged, failure.reason)
            )
            if line
        )
        return next(filter(None, explanations), None)

    @property
    def _correction(self) -> str:
        """Returns what to do before the cleanup."""
        name = self.instances.first.agent or self.agent
        agent = name.split(":")
        usual_advice = explanation.next_step if (explanation := self._explanation) else ""
        for failure in (failure for failure in self.failures if failure.by_service):
            advice = advice_for_service_error(
                failure.logged[0], failure.ending, failure.node, usual_advice
            )
            # This node cannot read the logs of the others, so their cause may differ.
            nodes_failing_alike = dict.fromkeys(
                other.node
                for other in self.failures
                if other.node != failure.node and other.task == failure.task != "monitor"
            )
            return (
                f"{advice}, and check the same on {listed(nodes_failing_alike)}"
                if nodes_failing_alike
                else advice
            )
        if usual_advice:
            return usual_advice
        if nodes_without_agent := [
            failure.node for failure in self.failures if lacks_agent(failure)
        ]:
            noun = "the unit" if agent[0] == "systemd" else "the agent"
            package = PACKAGES.get(name.rpartition(":")[0])
            return (
                f"install {f'{noun} {name}' if name else 'its agent'}"
                + (f" (package {package})" if package else "")
                + f" on {listed([*dict.fromkeys(nodes_without_agent)])}"
            )
        if self.instances.is_fencing:
            test = sh("stonith_admin --query={} && echo works", self.instances.id)
            return f"correct the device or its settings, and test it: {test}"
        if (
            self.failures
            and effective_exit_code(self.failures[0]) == NO_PERMISSION
            and agent[0] == "ocf"
        ):
            path = "/".join(("/usr/lib/ocf/resource.d", *agent[1:]))
            return f"on {self.failures[0].node}, correct the mode and owner of {path} or its files"
        if self.failures and agent[0] == "systemd":
            return f"correct the cause (on {self.failures[0].node}: {sh('journalctl -u {} -n 20', agent[-1])})"
        if self.failures and self.failures[0].status.lower() == "timed out":
            return f"correct the cause, or raise its {self.failures[0].task} timeout"
        return "correct the cause"


def find_troubles(
    cluster: ClusterState, *kinds: TroubleKind, of_fence_devices: bool = False
) -> Iterator[ResourceTrouble]:
    """Yields the resources with one of these kinds of trouble. With `of_fence_devices`, yields the fence
    devices instead."""
    for trouble in _all_troubles(cluster):
        if trouble.kind in kinds and trouble.instances.is_fencing == of_fence_devices:
            yield trouble


@lru_cache(maxsize=4)
def _all_troubles(cluster: ClusterState) -> tuple[ResourceTrouble, ...]:
    """Returns all resources in trouble, with a cache because each kind has its own rule."""
    online = cluster.online_names
    return tuple(
        ResourceTrouble(instances, kind, pasted=cluster.is_pasted)
        for instances in by_resource(cluster)
        if (kind := _classify(instances, cluster, online))
    )


def unfenceable_nodes(cluster: ClusterState) -> dict[str, str]:
    """Returns the unclean nodes of a pasted status that cannot be fenced, each with the device to blame.

    A status does not show which device fences which node. So a failed device is only blamed if it is named
    after the node, or if no device works."""
    lost = [node.name for node in cluster.nodes if node.unclean]
    if not (cluster.is_pasted and cluster.quorate and lost):
        return {}
    online = cluster.online_names
    devices = [device for device in by_resource(cluster) if device.is_fencing]
    working = {
        device.id
        for device in devices
        for instance in device.instances
        if not instance.failed and online.intersection(instance.nodes)
    }
    failed = [
        device.id
        for device in devices
        if device.id not in working
        and (device.failures or any(instance.failed for instance in device.instances))
    ]
    blamed = {}
    for name in lost[:MAX_LOST_NODES]:
        # Matches the short name of the node where no letter or digit is next to it, as in "fence_node1".
        word = re.compile(rf"(?<![^\W_]){re.escape(name.partition('.')[0])}(?![^\W_])")
        if suspects := [*filter(word.search, failed)] or ([] if working else failed):
            blamed[name] = suspects[0]
    return blamed


def stopped_unfencing_device(cluster: ClusterState) -> str:
    """Returns the device that must unfence a node before anything starts there, if a pasted status shows
    that neither it nor any other resource runs. Otherwise returns an empty string."""
    statuses = by_resource(cluster)
    if not cluster.is_pasted or any(status.nodes for status in statuses):
        return ""
    return next((status.id for status in statuses if status.first.agent in UNFENCING_AGENTS), "")


def with_agent_error(
    finding: Finding, failures: Sequence[Failure], log: Log | Unknown, mentioned_nodes: str = ""
) -> Finding:
    """Returns the finding with what the agent or its service logged, in a note and, for the log of a failed
    action, also in the message. `mentioned_nodes` is as for `describe_failure`.

    Many agents give Pacemaker no reason for a failure, or only a symptom."""
    # Failures for which the service itself logged an error come first: a failed stop often only follows from
    # a failed start, whose log has the cause.
    for failure in sorted(failures, key=lambda failure: not failure.by_service):
        if failure.logged:
            at = evidence(failure.log, " | ".join(failure.logged))
            note = Note(at, f"logged by the failed {failure.task} on {failure.node}")
            if failure.ending:
                note = Note(at, f"logged on {failure.node} before the monitor failed")
            if failure.ending == STOPPED:
                message = f"{finding.message}; someone had stopped it outside the cluster"
                finding = finding._replace(message=message, common=finding.message)
            else:
                program = "the service" if failure.by_service else "its agent"
                source = program if failure.node == mentioned_nodes else failure.node
                common = finding.common or finding.message
                quoted = finding.quoting(source, quote_line(failure.logged[0]))
                finding = quoted._replace(common=common)
            return finding._replace(notes=(note, *finding.notes))
    unexplained = {
        (without_instance_number(failure.resource), failure.task.replace("probe", "monitor"))
        for failure in failures
        if not failure.reason
    }
    if isinstance(log, Unknown):
        return finding
    for error in log.agent_errors:
        if (error.resource, error.action) in unexplained:
            note = Note(evidence(error.origin, error.line), "the message of its agent on this node")
            return finding._replace(notes=(note, *finding.notes))
    return finding


def waiting_note(waiting: WaitFinder, name: str) -> Note:
    """Returns a note that the resource `name` waits, for the finding about the resource that it waits
    for."""
    return Note(
        crm_mon_evidence(f'id="{name}" role="Stopped"'),
        f"'{name}' waits for it: {waiting.of(name)}",
    )


def crm_mon_evidence(line: str) -> Span:
    """Returns a line of crm_mon's output as evidence."""
    return evidence("crm_mon -1 -r --output-as=xml", line)


def _classify(
    resource: Instances, cluster: ClusterState, online: frozenset[str]
) -> TroubleKind | None:
    """Returns the worst kind of trouble that a resource has, or None if there is nothing to report."""
    if not resource.first.role:
        return TroubleKind.FAILED_STATE_UNKNOWN
    # Without quorum the cluster starts nothing, unless its policy is to ignore that. The policy is empty
    # for a pasted status, which does not show it.
    quorate = cluster.quorate or cluster.no_quorum_policy in ("ignore", "")
    may_start = quorate and not cluster.stop_all_resources and not cluster.maintenance
    # Pacemaker also counts a resource as active on a node where its agent could not check it. Such nodes do
    # not show that it runs twice.
    known_nodes = online - {
        failure.node
        for failure in resource.failures
        if effective_exit_code(failure) in INCONCLUSIVE_CODES
    }
    # A pasted status may end before its failed actions. It is then unknown whether the agent could check
    # the resource, so failed instances do not count.
    is_truncated = cluster.is_pasted and not resource.failures
    active_twice = any(
        _is_active_twice(instance, known_nodes)
        for instance in resource.instances
        if not (is_truncated and instance.failed)
    )
    # With multiple-active=block, a resource that is active twice is also blocked.
    if any(instance.blocked for instance in resource.instances) and (
        resource.failures or not active_twice
    ):
        return TroubleKind.BLOCKED
    if active_twice:
        return TroubleKind.ACTIVE_ON_SEVERAL_NODES
    if any(instance.failed and not instance.ignored for instance in resource.instances):
        return TroubleKind.FAILED
    if (
        resource.should_run
        and may_start
        and not resource.nodes
        and (resource.fail_counts_at_threshold or resource.failures)
    ):
        return TroubleKind.STOPPED
    if resource.first.orphaned and resource.nodes:
        return TroubleKind.ORPHANED
    if resource.fail_counts_at_threshold:
        return TroubleKind.BANNED
    # A failed promote is not RECOVERED while no instance is promoted. For a pasted status, RUN280 reports
    # the resource and quotes that failure.
    awaits_promotion = (
        cluster.is_pasted
        and resource.unpromoted
        and any(failure.task == "promote" for failure in resource.failures)
    )
    return TroubleKind.RECOVERED if resource.failures and not awaits_promotion else None


def _is_active_twice(instance: ResourceState, known_nodes: frozenset[str]) -> bool:
    """Returns whether an instance that may run only once is active on several nodes.

    `known_nodes` are the nodes whose state the cluster knows. Several nodes may use a fence device."""
    moving = instance.role.lower() == "migrating"
    fencing = instance.agent.startswith("stonith:")
    return (
        not (instance.is_clone_instance or fencing or moving)
        and len(known_nodes & set(instance.nodes)) > 1
    )
