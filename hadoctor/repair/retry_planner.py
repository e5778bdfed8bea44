"""Plans the retry of a failed resource: a cleanup, after which Pacemaker starts the resource again.

A retry clears the failures on each node where hadoctor no longer sees their cause. Replicas are retried one
after the other, the one with the newest data first. `docs/decisions.md` has the reasons."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.snapshots import Snapshots
from hadoctor.diagnosis.member_view import MemberView, best_member_view, pacemaker_name
from hadoctor.facts import Unknown
from hadoctor.facts.node.action_failures import effective_exit_code
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.facts.node.instances import Instances
from hadoctor.repair.gate.cib_effects import cleanups_of
from hadoctor.repair.observe.failures import instances_of
from hadoctor.repair.observe.health import ResourceHealth, partition_health
from hadoctor.repair.observe.last_primary import data_ages
from hadoctor.repair.observe.status import NodeAccess
from hadoctor.repair.observe.strays import ruled_out
from hadoctor.repair.plan.cib_prediction import CibPrediction
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.plan.planners.failures import (
    OCF_ERR_CONFIGURED,
    cleanup_title,
    predict_cleanup,
)
from hadoctor.repair.plan.retry_offer import RetryOffer, nodes_to_retry, retry_offer
from hadoctor.repair.work.cleanups import cleanup_commands
from hadoctor.repair.work.step import Disruption, Repair, Run


def with_retries(plan: Plan, snapshots: Snapshots, access: NodeAccess) -> Plan:
    """Returns the plan with retries in place of its cleanups, including those that only a procedure has."""
    held_back = (procedure.cleanup for procedure in plan.procedures if procedure.cleanup)
    view = best_member_view(snapshots)
    repairs: list[Repair] = []
    retries: list[Repair] = []
    for repair in dict.fromkeys((*plan.repairs, *held_back)):
        cleanups = cleanups_of(repair)
        resource = instances_of(cleanups[0].resource, snapshots) if cleanups else None
        if resource and view:
            retries += _RetryPlanner(repair, resource, snapshots, view, access).retries()
        else:
            repairs.append(repair)
    return plan._replace(repairs=(*repairs, *retries), retries=tuple(retries))


class _RetryPlanner:
    """Plans the retries that replace the cleanup of one resource on all nodes where it has failed."""

    def __init__(
        self,
        cleanup: Repair,
        resource: Instances,
        snapshots: Snapshots,
        view: MemberView,
        access: NodeAccess,
    ) -> None:
        self._cleanup = cleanup
        self._resource = resource
        self._snapshots = snapshots
        self._view = view
        self._access = access
        self._failed = [item.node for item in cleanups_of(cleanup)]

    def retries(self) -> list[Repair]:
        """Returns them in the order in which to try them."""
        name = self._resource.id
        retryable = [node for node in self._failed if node in nodes_to_retry(name, self._snapshots)]
        is_down = not self._resource.nodes or self._resource.unpromoted
        turns: Sequence[Sequence[str]] = ()
        if retryable and retry_offer(name, self._snapshots) is RetryOffer.NOW:
            turns = self._turns_in_outage(retryable) if is_down else [retryable]
        elif is_down and not retryable and self._would_start_elsewhere():
            turns = [self._failed]
        return [self._retry(nodes) for nodes in turns]

    def _turns_in_outage(self, retryable: list[str]) -> list[list[str]]:
        """Returns the nodes that each retry clears."""
        name, view = self._resource.id, self._view
        if len(self._failed) == 1:
            return [retryable]
        state = partition_health(self._access, view.member.name, view.state)
        if not isinstance(state, ResourceHealth) or name not in state.pacemaker.resources:
            return [self._failed]
        if state.pacemaker.resources[name].has_single_primary:
            # The first replica to start becomes the primary. If none is known to be right, its agent chooses.
            ages = data_ages(state, name)
            if not ages.newest:
                return [retryable if ages.followers and len(retryable) == 1 else self._failed]
            in_order = sorted(
                retryable, key=lambda node: (node not in ages.newest, node not in ages.followers)
            )
            return [[node] for node in in_order]
        if retryable == self._failed:
            return [retryable]
        # A cleanup lets Pacemaker find a copy that was started by hand, but only on the nodes that it clears.
        # After a command for one node, the start may also come before the probe on the next.
        unprobed = set(self._failed) - set(retryable) if len(retryable) == 1 else set(self._failed)
        return [retryable if unprobed <= self._nodes_without_copy(state) else self._failed]

    def _nodes_without_copy(self, state: ResourceHealth) -> set[str]:
        return {
            pacemaker_name(member, self._view.state)
            for member in self._snapshots.members
            if self._resource.id in ruled_out(self._access.world(member.name), state.pacemaker)
        }

    def _would_start_elsewhere(self) -> bool:
        """Returns whether the cleanup lets a sound node start the resource. The error "not configured" on
        one node keeps it off all others too."""
        if OCF_ERR_CONFIGURED not in map(effective_exit_code, self._resource.failures):
            return False
        prediction = self._predict(self._failed)
        return prediction is not None and any(
            without_instance_number(id_) == self._resource.id and node not in self._failed
            for id_, node in prediction.starts
        )

    def _predict(self, nodes: Sequence[str]) -> CibPrediction | None:
        world = self._access.world(self._view.member.name)
        cib = live_cib(world)
        if isinstance(cib, Unknown):
            return None
        prediction = predict_cleanup(world, cib, self._resource, nodes)
        return None if isinstance(prediction, str) else prediction

    def _retry(self, nodes: Sequence[str]) -> Repair:
        """Returns the cleanup of these nodes, without a step that waits. The verification diagnoses
        meanwhile, and so sees what a hanging agent waits for."""
        retry, step, is_whole = self._cleanup, self._cleanup.steps[0], nodes == self._failed
        assert isinstance(step, Run)
        if not is_whole:
            # The gate predicts the first start. Only the planner knows what follows if that fails again.
            prediction = self._predict(nodes) if len(nodes) > 1 else None
            prediction = prediction or CibPrediction((), Disruption.NONE)
            nodes = sorted(nodes, key=lambda node: node not in prediction.start_nodes)
            retry = retry._replace(
                preview=prediction.lines,
                affected=tuple(sorted(prediction.affected)),
                disruption=max(prediction.disruption, Disruption.RESTART),
            )
        commands = cleanup_commands(self._resource, nodes, self._view.state, at_once=is_whole)
        return retry._replace(
            title=cleanup_title(self._resource.id, nodes),
            steps=tuple(step._replace(do=command) for command in commands),
            cleared_nodes=tuple(nodes),
        )
