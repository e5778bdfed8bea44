"""Plans to clear the failures of resources and of fencing, once their cause is gone."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor import thing
from hadoctor.collect.probe.applications.agents import FENCE_AGENT_FOLDER, OCF_FOLDER
from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.probe.world import World
from hadoctor.command import instruction, sh
from hadoctor.condition import Condition
from hadoctor.defect import FailedFencing
from hadoctor.diagnosis.graph import causal_role
from hadoctor.facts import Unknown
from hadoctor.facts.node.action_failures import effective_exit_code, explain_exit_code
from hadoctor.facts.node.cluster import ClusterState, Failure
from hadoctor.facts.node.fencing import FenceDevices
from hadoctor.facts.node.instances import Instances, by_resource
from hadoctor.finding import Reported, Severity
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.failures import nodes_with_failures
from hadoctor.repair.observe.status import why_busy
from hadoctor.repair.plan.cib_prediction import CibPrediction, predict_cib
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.node_steps import on_nodes
from hadoctor.repair.plan.planners.cluster_files import chmod_exec
from hadoctor.repair.work.cib_patch import wait_step
from hadoctor.repair.work.cleanups import cleanup_commands
from hadoctor.repair.work.procedure import Procedure
from hadoctor.repair.work.step import (
    EDITS_CIB,
    NO_EVENT,
    Disruption,
    Repair,
    Run,
)
from hadoctor.scheduler.history import without_failures

FAILURE_CODES = ("RUN006", "RUN008", "RUN110")
OCF_ERR_ARGS, OCF_ERR_PERM, OCF_ERR_INSTALLED, OCF_ERR_CONFIGURED = 2, 4, 5, 6
HARD_ERRORS = (OCF_ERR_ARGS, OCF_ERR_PERM, OCF_ERR_INSTALLED, OCF_ERR_CONFIGURED)
"""Exit codes of an agent whose cause somebody must fix first. If the probe after a cleanup gives 2 or 5,
Pacemaker assumes that the resource is stopped there, and may start a second copy."""
NOT_EXECUTED = "unable to execute file"
"""The text in Pacemaker's exit reason if it cannot run the agent."""
_CLEANUP_RISK = (
    "it will fail again unless the cause is fixed, and the failure history cannot be restored"
)


@repairs(*FAILURE_CODES, "RES", "OPS", "FEN")
def clear_failures(context: Context, state: ClusterState, cluster: ClusterContext) -> Repairs:
    """Clears failures, unless a rule finds an error. The cluster then probes the resource and may start
    it."""
    cib = live_cib(context.world)
    if isinstance(cib, Unknown) or why_busy(context.world, state):
        return
    for rsc in by_resource(state):
        related = [
            hit for hit in context.related if {*thing.resources(rsc.id)} & {*hit.finding.about}
        ]
        failures = [hit for hit in related if hit.within(FAILURE_CODES)]
        cures = tuple(
            item for item in failures if item in context.findings and not _is_only_stopped(item)
        )
        errors = [hit for hit in related if hit not in failures and hit.severity is Severity.ERROR]
        nodes = nodes_with_failures(rsc, state)
        if not cures or not nodes or errors:
            continue
        hard = [
            item
            for item in rsc.failures
            if effective_exit_code(item) in HARD_ERRORS
            and not _can_run(context, rsc, item, cluster)
        ]
        if hard:
            # The cause may be gone, and only a new start can show that.
            cleanups = _cleanup(context, cib, state, rsc, cures)
            cleanup = None if may_have_left_copy(rsc) else next(cleanups, None)
            cleanup = cleanup and cleanup._replace(is_proposed=True)
            if cleanup and not rsc.nodes:
                yield cleanup
            chmod = list(_chmod_lines(context, rsc, hard, cluster))
            why = explain_exit_code(hard[0])
            yield _cleanup_procedure(context, state, rsc, cures, why, chmod)._replace(
                cleanup=cleanup
            )
        else:
            yield from _cleanup(context, cib, state, rsc, cures)


def may_have_left_copy(resource: Instances) -> bool:
    """A copy may be left after a failed stop, or if the agent lost its program or its configuration while
    the service ran."""
    return any(
        item.task == "stop"
        or (item.task != "start" and effective_exit_code(item) in (OCF_ERR_ARGS, OCF_ERR_INSTALLED))
        for item in resource.failures
    )


def _is_only_stopped(reported: Reported) -> bool:
    """Returns whether a finding reports a stopped resource. A fail count below the threshold stops none."""
    return bool(causal_role(reported).shows & Condition.RESOURCE_STOPPED)


def _cleanup_procedure(
    context: Context,
    state: ClusterState,
    resource: Instances,
    cures: tuple[Reported, ...],
    why: str,
    first_lines: Sequence[str],
) -> Procedure:
    commands = cleanup_commands(resource, nodes_with_failures(resource, state), state)
    return context.procedure(
        f"get '{resource.id}' running again",
        f"the cause may still exist; when it failed, its exit code meant: {why}",
        *first_lines,
        "Only when the cause is fixed:",
        *(instruction("", sh("{}", command)) for command in commands),
        cures=cures,
    )._replace(is_cleanup=not first_lines)


def agent_path(resource: Instances) -> str:
    # Pacemaker 2.0 prints ocf::heartbeat:Dummy.
    kind, _, name = resource.first.agent.replace("::", ":").partition(":")
    return {
        "stonith": f"{FENCE_AGENT_FOLDER}/{name}",
        "ocf": f"{OCF_FOLDER}/{name.replace(':', '/')}",
    }.get(kind, "")


def was_not_executed(failure: Failure) -> bool:
    """Returns whether an action has failed because Pacemaker could not execute its agent."""
    return effective_exit_code(failure) == OCF_ERR_PERM and NOT_EXECUTED in failure.reason


def _can_run(context: Context, rsc: Instances, failure: Failure, cluster: ClusterContext) -> bool:
    """Returns whether Pacemaker could not execute the agent on this node, but could now."""
    is_local = failure.node == cluster.uname(cluster.local)
    if not (is_local and was_not_executed(failure)):
        return False
    state = context.world.stat(context.world.real(agent_path(rsc)))
    return not isinstance(state, Unknown) and state.kind == "file" and bool(state.mode & 0o111)


def _chmod_lines(
    context: Context, resource: Instances, failures: list[Failure], cluster: ClusterContext
) -> Iterator[str]:
    """Yields lines that make the agent executable: a missing execute bit shows as OCF_ERR_PERM."""
    path = agent_path(resource)
    nodes = {failure.node for failure in failures if effective_exit_code(failure) == OCF_ERR_PERM}
    if not path or not nodes:
        return
    if cluster.uname(cluster.local) in nodes:
        yield from (sh("{}", command) for command in chmod_exec(context.world, path))
    for node in sorted(nodes - {cluster.uname(cluster.local)}):
        yield on_nodes([node], "See whether the agent is executable", sh("ls -l -- {}", path))
        yield on_nodes([node], "", sh("chmod 755 -- {}", path), condition="If it is not")


def is_cleanup(work: object) -> bool:
    """Returns whether work does nothing but clear failures."""
    if not isinstance(work, Repair):
        return False
    steps = [step for step in work.steps if step != wait_step()]
    return bool(steps) and all(
        isinstance(step, Run) and not {"--cleanup", "--refresh"}.isdisjoint(step.do)
        for step in steps
    )


def cleanup_title(resource: str, nodes: Sequence[str]) -> str:
    return f"clear the failures of '{resource}' on {', '.join(nodes)}"


def _cleanup(
    context: Context, cib: bytes, state: ClusterState, rsc: Instances, cures: tuple[Reported, ...]
) -> Iterator[Repair]:
    nodes = nodes_with_failures(rsc, state)
    prediction = predict_cleanup(context.world, cib, rsc, nodes)
    if isinstance(prediction, str) or prediction.disruption is Disruption.FENCE_RISK:
        return
    # The cluster reacts to each command. With another node first, it would begin to move a group there.
    order = sorted(nodes, key=lambda node: node not in prediction.start_nodes)
    yield context.repair(
        cleanup_title(rsc.id, nodes),
        *(Run(command, EDITS_CIB, limit=30.0) for command in cleanup_commands(rsc, order, state)),
        wait_step(),
        cures=cures,
        disruption=max(prediction.disruption, Disruption.RESTART),
        preview=prediction.lines,
        affected=prediction.affected,
        risk=_CLEANUP_RISK,
        settle_seconds=25.0,
    )


def predict_cleanup(
    world: World, cib: bytes, rsc: Instances, nodes: Sequence[str]
) -> CibPrediction | str:
    """Returns the actions after a cleanup, and those that follow if the start fails again.

    The cluster then tries the remaining nodes, and takes along what must run with the resource."""
    success = predict_cib(cib, without_failures(cib, rsc, nodes), world)
    if isinstance(success, str):
        return success
    remaining = [node for node in nodes if node not in success.start_nodes]
    if len(remaining) in (0, len(nodes)):
        return success
    failure = predict_cib(cib, without_failures(cib, rsc, remaining), world)
    if isinstance(failure, str):
        return failure
    if failure.disruption < Disruption.FAILOVER:
        return success
    return success._replace(
        lines=(*success.lines, *(f"if it fails again: {line}" for line in failure.lines)),
        disruption=max(success.disruption, failure.disruption),
        affected=success.affected | failure.affected,
    )


@repairs("RUN008")
def clear_fencing(context: Context, state: ClusterState, devices: FenceDevices) -> Repairs:
    """Clears a failed fencing if a device for the node now runs without failures, or the node is gone."""
    if not state.fencing_enabled or why_busy(context.world, state):
        return
    nodes = {node.name for node in state.nodes}
    good = {
        rsc.id for rsc in by_resource(state) if rsc.nodes and not (rsc.failures or rsc.fail_counts)
    }
    usable = {
        entry.node for entry in devices.coverage if good & set(entry.devices)
    } & state.online_names
    for cure in context.findings:
        target = cure.finding.data.target if isinstance(cure.finding.data, FailedFencing) else ""
        others = [
            other
            for other in context.related
            if thing.node(target) in other.finding.about and other != cure
        ]
        if target and not others and (target in usable or target not in nodes):
            yield context.repair(
                f"clear the failed fencing of '{target}'",
                Run(("stonith_admin", "--cleanup", f"--history={target}"), NO_EVENT),
                cures=(cure,),
                disruption=Disruption.RELOAD,
                risk="first find out why it failed and test the device manually, because this deletes the"
                " fencing history, which cannot be restored",
            )
