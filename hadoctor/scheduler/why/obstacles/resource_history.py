"""Obstacles that the status records for a resource on a node: failures, locks and promotion scores."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from xml.etree.ElementTree import Element

from hadoctor.command import in_order, instruction, sh
from hadoctor.facts.logs.headline import choose_headline
from hadoctor.facts.node.action_failures import EXIT_CODE_NAMES
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.facts.node.manual_promotion import how_to_find_newest, promotion_command
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import INFINITY
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import listed
from hadoctor.scheduler.outcome import TransitionOutcome
from hadoctor.scheduler.why.answer import Aim, Factor, FactorKind, Goal
from hadoctor.scheduler.why.obstacles import Obstacle, RemedyOption
from hadoctor.scheduler.why.obstacles.cib_draft import CibDraft
from hadoctor.scheduler.why.obstacles.cluster_view import ClusterView

_FAILURE_ATTRIBUTE = re.compile(r"(fail-count|last-failure)-([^#]+)(?:#.*)?")
"""A node attribute that records failures. The groups are its kind and the resource."""
_BUNDLE_MEMBER_ID = re.compile(r"(.+?)(?:-(?:docker|podman|rkt))?-\d+|(.+?)-ip-.+")
"""The id of a container, guest node or address that Pacemaker adds for a bundle. Either group is the
bundle."""
_OP_STATUS_TEXTS = {
    "2": "timed out",
    "3": "not supported",
    "4": "error",
    "5": "error",
    "7": "not installed",
}
"""The words for the values of `op-status` with which the agent's exit code says nothing."""
_FATAL_EXIT_CODE = "6"
"""OCF_ERR_CONFIGURED, after which Pacemaker runs the resource on no node."""


def history_obstacles(cluster: ClusterView, goal: Goal) -> Iterator[Obstacle]:
    for node in cluster.outcome.state.nodes:
        entries = _history_entries(cluster.cib, node.name)
        failed = [
            without_instance_number(entry.get("id", ""))
            for entry in entries
            if any(map(_has_failed, entry))
        ]
        counts = (_FAILURE_ATTRIBUTE.fullmatch(name) for name in cluster.attributes[node.name])
        failed += [
            without_instance_number(count[2])
            for count in counts
            if count and count[1] == "fail-count"
        ]
        for id_ in dict.fromkeys(failed):
            if resource := _configured_resource(cluster.pacemaker, id_):
                yield ResourceFailure(cluster, resource, id_, node.name, goal)
        for entry in entries:
            locked = entry.get("shutdown-lock", "0") != "0"
            if locked and (
                resource := _configured_resource(
                    cluster.pacemaker, without_instance_number(entry.get("id", ""))
                )
            ):
                yield ShutdownLock(cluster, resource, node.name)
    for resource in cluster.pacemaker.primitives:
        if not resource.promotable:
            continue
        for name in _active_nodes(resource, cluster.outcome):
            score = _promotion_score(cluster, resource, name)
            is_goal_node = goal.aim is Aim.PROMOTED and goal.node == _host_node(
                cluster.outcome, name
            )
            if is_goal_node or score is None or (values.score(score) or 0) <= 0:
                yield LowPromotionScore(cluster, resource, name, is_goal_node=is_goal_node)


def _history_entries(draft: CibDraft, node: str) -> list[Element]:
    return draft.state(node).findall("lrm/lrm_resources/lrm_resource")


def _has_failed(operation: Element) -> bool:
    code, status = operation.get("rc-code", "0"), operation.get("op-status", "0")
    if status in ("-1", "1"):  # pending or cancelled
        return False
    if operation.get("operation") == "monitor" and operation.get("interval", "0") == "0":
        # A probe may find the resource running (0), stopped (7) or promoted (8).
        return status != "0" or code not in ("0", "7", "8")
    # The third of the four fields of a transition key is the expected exit code.
    expected = operation.get("transition-key", "").split(":")[2:-1]
    return status != "0" or code not in (expected or ("0", "8"))


def _configured_resource(pacemaker: Pacemaker, id_: str) -> Resource | None:
    """Returns the configured resource for an id, also for those that Pacemaker adds to bundles and guest
    nodes."""
    if id_ in pacemaker.resources:
        return pacemaker.resources[id_]
    if match := _BUNDLE_MEMBER_ID.fullmatch(id_):
        bundle = pacemaker.resources.get(match[1] or match[2])
        if bundle and bundle.kind == "bundle":
            return bundle
    guests = (
        (primitive, primitive.own_meta.get("remote-node")) for primitive in pacemaker.primitives
    )
    return next((primitive for primitive, name in guests if name and name.value == id_), None)


class ResourceFailure(Obstacle):
    """A failure or a fail count of a resource on a node."""

    kind = FactorKind.FAILURE

    def __init__(
        self, cluster: ClusterView, resource: Resource, id_: str, node: str, goal: Goal
    ) -> None:
        super().__init__(cluster)
        self.resource, self.id, self.node, self.goal = resource, id_, node, goal
        self.resources = (resource.id,)

    def _resource_entries(self, draft: CibDraft) -> list[Element]:
        return [
            entry
            for entry in _history_entries(draft, self.node)
            if without_instance_number(entry.get("id", "")) == self.id
        ]

    def _is_failure_attribute(self, name: str) -> bool:
        """Returns whether a node attribute is a fail count or last failure of this resource."""
        counted = _FAILURE_ATTRIBUTE.fullmatch(name)
        return counted is not None and without_instance_number(counted[2]) == self.id

    def lift(self, draft: CibDraft) -> None:
        """Removes the failures as a cleanup does.

        If the resource has recovered, the probe after a cleanup would find it running, so its successful
        operations are kept. Otherwise its whole history on the node is removed."""
        recovered = self.goal.aim is Aim.UNDISTURBED or any(
            without_instance_number(resource.id) == self.id
            and self.node in resource.nodes
            and not resource.failed
            for resource in self.cluster.outcome.state.resources
        )
        for entry in self._resource_entries(draft):
            entry[:] = [op for op in entry if recovered and not _has_failed(op)]
            if len(entry) == 0:
                for parent in draft.state(self.node).iter("lrm_resources"):
                    parent[:] = [child for child in parent if child is not entry]
        draft.remove_attributes(self.node, self._is_failure_attribute)

    def as_factor(self) -> Factor:
        failures = [
            op
            for entry in self._resource_entries(self.cluster.cib)
            for op in entry
            if _has_failed(op)
        ]
        last = max(
            failures, key=lambda op: values.integer(op.get("call-id", "")) or 0, default=None
        )
        text, details, at = f"'{self.id}' has failed on {self.node}", [], None
        if last is not None:
            task, code = last.get("operation", "?"), last.get("rc-code", "")
            probe = task == "monitor" and last.get("interval", "0") == "0"
            meaning = f"exit code {code}"
            if name := EXIT_CODE_NAMES.get(values.integer(code) or 0):
                meaning += f": {name}"
            meaning = "unexpectedly running" if code == "0" and task == "monitor" else meaning
            meaning = _OP_STATUS_TEXTS.get(last.get("op-status", ""), meaning)
            text = (
                f"the {'probe' if probe else task} of '{self.id}' failed on {self.node} ({meaning})"
            )
            if exit_reason := last.get("exit-reason"):
                is_unit = self.resource.agent and self.resource.agent.class_ in (
                    "systemd",
                    "service",
                )
                source = "systemd reported" if is_unit else "the agent said"
                details.append(f"{source}: {self.cluster.mask_message(exit_reason)}")
            if code == _FATAL_EXIT_CODE:
                details.append("this error keeps it off all nodes")
            for operation in self.resource.operations:
                if operation.name == task and (policy := operation.element.get("on-fail")):
                    details.append(f"the operation has on-fail={policy}")
                    at = operation.element.span
                    break
            if task == "stop" and self.cluster.pacemaker.is_fencing_enabled is False:
                details.append("without fencing, a failed stop blocks the resource")
        if pause := self.resource.param("reconnect_interval"):
            details.append(f"the cluster will try again after reconnect_interval={pause.value}")
        elif expiry := self.resource.meta("failure-timeout"):
            details.append(f"failures expire after failure-timeout={expiry.value}")
        attributes = self.cluster.attributes[self.node].items()
        counts = (
            value
            for name, value in attributes
            if name.startswith("fail-") and self._is_failure_attribute(name)
        )
        count = sum(values.score(value) or 0 for value in counts)
        limit = self.resource.meta("migration-threshold")
        if count >= INFINITY:
            details.append(f"its fail count on {self.node} is INFINITY")
        elif limit and 0 < (values.score(limit.value or "") or 0) <= count:
            details.append(
                f"its fail count of {count} has reached migration-threshold={limit.value}"
            )
            at = limit.span
        return self._factor(text, at, details=details)

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        name = self.id if self.resource.kind == "primitive" else self.resource.id
        look = instruction("find the cause", sh("hadoctor diagnose"), node=self.node)
        text = in_order(look, "correct it, then clean up the failure")
        if advice := self._advice_for_exit_reason():
            text = in_order(advice, "then clean up the failure")
        yield self._lifting_option(text, self.cluster.shell.cleanup(name, self.node))

    def _advice_for_exit_reason(self) -> str:
        entries = self._resource_entries(self.cluster.cib)
        reasons = (op.get("exit-reason") for entry in entries for op in entry if _has_failed(op))
        for reason in filter(None, reasons):
            headline = choose_headline((), self.cluster.mask_message(reason), self.id, self.node)
            if headline and headline.advice:
                return headline.advice
        return ""


class ShutdownLock(Obstacle):
    """A resource that `shutdown-lock` ties to a node that was shut down."""

    kind = FactorKind.LOCK

    def __init__(self, cluster: ClusterView, resource: Resource, node: str) -> None:
        super().__init__(cluster)
        self.resources, self.node = (resource.id,), node

    def lift(self, draft: CibDraft) -> None:
        for entry in _history_entries(draft, self.node):
            if without_instance_number(entry.get("id", "")) in self.resources:
                entry.attrib.pop("shutdown-lock", None)

    def as_factor(self) -> Factor:
        setting = self.cluster.pacemaker.property("shutdown-lock")
        text = (
            f"'{self.resources[0]}' is locked to {self.node}, which was shut down (shutdown-lock)"
        )
        return self._factor(text, setting.span if setting else None, "shutdown-lock")

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        command = sh("crm_resource --refresh --resource {} --node {}", self.resources, self.node)
        yield self._lifting_option("release the lock", command)


def _active_nodes(resource: Resource, outcome: TransitionOutcome) -> list[str]:
    states = (
        instance
        for instance in outcome.state.resources
        if without_instance_number(instance.id) == resource.id
    )
    return list(dict.fromkeys(node for state in states for node in state.nodes))


def _host_node(outcome: TransitionOutcome, node: str) -> str:
    """Returns the node that runs the replica of a bundle; for any other node, the node itself."""
    replicas = (
        resource for resource in outcome.state.resources if resource.parent_kind == "bundle"
    )
    return next(
        (replica.nodes[0] for replica in replicas if replica.id == node and replica.nodes), node
    )


def _promotion_score(cluster: ClusterView, resource: Resource, node: str) -> str | None:
    attribute_maps = (
        cluster.attributes.get(name, {}) for name in (node, _host_node(cluster.outcome, node))
    )
    scores = (
        value
        for attributes in attribute_maps
        for name, value in attributes.items()
        if without_instance_number(name) == f"master-{resource.id}"
    )
    return next(scores, None)


def _set_score(
    draft: CibDraft, outcome: TransitionOutcome, resource: Resource, node: str, score: int
) -> None:
    """Sets the promotion score on a node, also for the instances of a unique clone, which have their own
    attributes."""
    names = (
        instance.id
        for instance in outcome.state.resources
        if without_instance_number(instance.id) == resource.id
    )
    draft.remove_attributes(
        node, lambda name: without_instance_number(name) == f"master-{resource.id}"
    )
    for name in dict.fromkeys((resource.id, *names)):
        draft.set_attribute(node, f"master-{name}", str(score))


def assume_scores(cluster: ClusterView, draft: CibDraft) -> set[tuple[str, str]]:
    """Sets the lowest promotion score where an instance could start, and returns these resources and nodes.

    No agent runs in a simulation, so an instance that starts would otherwise never be promoted."""
    scored = set()
    # Skip the nodes that are offline and unclean. Setting a score adds a `node_state` if there is none, and
    # to the scheduler a node that was never seen would then look as if it had left.
    nodes = cluster.outcome.state.nodes
    known = [node.name for node in nodes if node.online or not node.unclean]
    for resource in cluster.pacemaker.primitives:
        if resource.promotable:
            active = _active_nodes(resource, cluster.outcome)
            active += [_host_node(cluster.outcome, name) for name in active]
            for node in known:
                if node not in active and _promotion_score(cluster, resource, node) is None:
                    _set_score(draft, cluster.outcome, resource, node, 1)
                    scored.add((resource.id, node))
    return scored


class LowPromotionScore(Obstacle):
    """A promotion score that is missing or too low."""

    kind = FactorKind.PROMOTION_SCORE

    def __init__(
        self, cluster: ClusterView, resource: Resource, node: str, *, is_goal_node: bool
    ) -> None:
        super().__init__(cluster)
        self.resource, self.instance_node, self.is_goal_node = resource, node, is_goal_node
        self.resources, self.node = (resource.id,), _host_node(cluster.outcome, node)

    def _other_scores(self) -> dict[str, int]:
        """Returns the promotion scores on the other nodes where the resource is active."""
        nodes = (
            node
            for node in _active_nodes(self.resource, self.cluster.outcome)
            if node != self.instance_node
        )
        return {
            node: values.score(_promotion_score(self.cluster, self.resource, node) or "") or 0
            for node in nodes
        }

    def lift(self, draft: CibDraft) -> None:
        # To be promoted on this very node, the instance must beat all others. Otherwise any positive score
        # will do.
        score = max((0, *self._other_scores().values())) + 1 if self.is_goal_node else 1
        for node in {self.node, self.instance_node}:
            _set_score(draft, self.cluster.outcome, self.resource, node, score)

    def as_factor(self) -> Factor:
        id_, score = (
            self.resource.id,
            _promotion_score(self.cluster, self.resource, self.instance_node),
        )
        score_text = "no promotion score" if score is None else f"the promotion score {score}"
        own_score = values.score(score or "") or 0
        higher = [
            f"{node} has {other_score}"
            for node, other_score in self._other_scores().items()
            if other_score > max(own_score, 0)
        ]
        details = [f"its agent sets the node attribute master-{id_}"]
        if self.is_goal_node:
            details += higher
        if state := self._replica_state():
            details.insert(0, f"{state}, so promoting it may lose data")
            replication = self.cluster.replications.by_id[id_]
            if replication.current and not replication.primaries:
                details.insert(
                    1, f"the newest data is on {listed(replication.current)}: do not overwrite it"
                )
        return self._factor(
            f"'{id_}' has {score_text} on {self.node}", id_=f"master-{id_}", details=details
        )

    def _replica_state(self) -> str:
        """Returns what is known to be wrong with the replica, or an empty string."""
        replication = self.cluster.replications.by_id.get(self.resource.id)
        replicas = replication.replicas if replication else ()
        return next((copy.report.text for copy in replicas if copy.node == self.instance_node), "")

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        replication = self.cluster.replications.by_id.get(self.resource.id)
        if replication and replication.current and self._replica_state():
            # Without a primary, nothing is proposed here: the copy with the newest data must be started.
            if primaries := listed(replication.primaries):
                yield self._lifting_option(
                    f"repair the replication from {primaries} to {self.node}; do not force the promotion"
                )
            return
        if replication and (compare := how_to_find_newest(replication, self.cluster.outcome.state)):
            yield self._lifting_option(
                in_order(
                    compare, f"promote {self.node} only if none is higher, or you will lose writes"
                ),
                promotion_command(replication, self.node),
            )
            return
        yield self._lifting_option(
            f"find out why the agent of '{self.resource.id}' does not offer {self.node} for promotion;"
            " check its log and the replication"
        )
