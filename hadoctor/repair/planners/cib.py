"""Plans changes of the live CIB: the fixes of findings, and the end of forgotten standby and
maintenance."""

from __future__ import annotations

import re
import xml.etree.ElementTree as ET
from collections.abc import Iterable, Iterator

from hadoctor import thing
from hadoctor.collect.probe.applications import FENCE_AGENT_FOLDER, OCF_FOLDER
from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.defect import FailedFencing, KeptFromRunning, TransientNodeState
from hadoctor.diagnosis.graph import causal_role, may_be_deliberate
from hadoctor.edit import apply
from hadoctor.facts import Unknown
from hadoctor.facts.node.changes import Changes
from hadoctor.facts.node.cluster import (
    ClusterState,
    Failure,
    Instances,
    by_resource,
    effective_exit_code,
    explain_exit_code,
)
from hadoctor.facts.node.fencing import FenceDevices
from hadoctor.finding import Applicability, Reported, Severity
from hadoctor.phrase import INTENTIONAL, PREDICTION_HEADING
from hadoctor.repair import cib_patch
from hadoctor.repair.cib_patch import CibPrediction, patch_instructions, predict_cib, wait_step
from hadoctor.repair.planners.host import chmod_exec
from hadoctor.repair.planners.script import remote
from hadoctor.repair.planners.site import ClusterContext
from hadoctor.repair.procedure import Context, Procedure, Repairs, repairs, symptoms_of
from hadoctor.repair.status import why_busy
from hadoctor.repair.step import Disruption, Repair, Run, Step
from hadoctor.scheduler.status import without_attributes
from hadoctor.thing import ThingKind, option

LIVE_SOURCE = "cibadmin"
"""The prefix of the live CIB's source name; the CIB on disk gets no repairs."""
MAX_FIXES = 8
"""Maximum number of changes to suggest: the scheduler simulates each of them."""
MAX_CIB = 512 * 1024
"""With a CIB of more bytes, simulating the change is too slow for a suggestion."""
IF_HEALTHY = "Only if the cluster is healthy and idle:"
PAUSE_CODES = ("PCM004", "PCM005", "RES022", "FEN008")  # maintenance, standby and stops
CIB_CODES = ("PCM", "CON", "RES", "OPS", "FEN", "RUN006", "RUN008")
NO_EFFECT = "nothing moves, starts or stops"
UNMONITORED = "resources may start or move, because their monitors were off or ignored"
CHANGES_BEHAVIOUR = "it changes how the cluster behaves"
_FENCING_CODES = ("FEN",)
"""hadoctor does not change fencing itself: a mistake only shows when a node is fenced."""


@repairs("CON002", *CIB_CODES)  # CON002: a constraint that a move has left behind
def clear_moves(context: Context, state: ClusterState, cluster: ClusterContext) -> Repairs:
    for reported in context.with_code("CON002"):
        yield from plan_fix(context, reported, state, cluster, Disruption.NONE)


@repairs(*PAUSE_CODES, *CIB_CODES)
def end_forgotten_pauses(
    context: Context, state: ClusterState, cluster: ClusterContext, changes: Changes | Unknown
) -> Repairs:
    """Ends forgotten maintenance, standby and stops. These count as disruptive, so --yes is not enough."""
    for cure in context.with_code(*PAUSE_CODES):
        yield from plan_fix(
            context, cure, state, cluster, least_disruption(cure, changes), INTENTIONAL
        )


def least_disruption(reported: Reported, changes: Changes | Unknown) -> Disruption:
    """Returns FAILOVER if monitoring was recently off (`unwatched`): resources may have changed unnoticed."""
    recent = any(
        intent.unwatched and (isinstance(changes, Unknown) or not changes.is_forgotten(intent))
        for intent in reported.finding.intents
    )
    return Disruption.FAILOVER if recent else Disruption.RESTART


def preview_lines(reported: Reported, prediction: CibPrediction) -> tuple[str, ...]:
    if any(intent.unwatched for intent in reported.finding.intents):
        return *prediction.lines, UNMONITORED
    return prediction.lines or (NO_EFFECT,)


def plan_fix(
    context: Context,
    reported: Reported,
    state: ClusterState,
    cluster: ClusterContext,
    min_disruption: Disruption,
    risk: str = "",
) -> Repairs:
    """Yields the repair that applies a finding's fix to the live CIB, or a procedure if that is unsafe."""
    steps, after = _fix_steps(reported)
    if not steps:
        return
    source = reported.finding.at.source
    prediction = why_busy(context.world, state) or predict_cib(source.data, after, context.world)
    if isinstance(prediction, str):
        yield _manual(context, reported, cluster, prediction)
        return
    # These findings name the resources that the fix lets start, so their errors count too.
    named = _resource_names(reported) if reported.code in ("RES022", "FEN008") else frozenset()
    if why := _objection(
        context, reported, prediction._replace(touched=prediction.touched | named)
    ):
        yield _manual(context, reported, cluster, why)
    else:
        yield _repair(context, reported, steps, prediction, min_disruption, risk)


def _repair(
    context: Context,
    reported: Reported,
    steps: tuple[Step, ...],
    prediction: CibPrediction,
    min_disruption: Disruption,
    risk: str,
) -> Repair:
    return context.repair(
        _title(reported),
        *steps,
        cures=_cured_findings(context, reported),
        disruption=max(min_disruption, prediction.disruption),
        preview=preview_lines(reported, prediction),
        risk=risk,
        settle_seconds=20.0,
    )


def _cured_findings(context: Context, reported: Reported) -> tuple[Reported, ...]:
    """Returns all findings about the same setting, such as the role of a group of fence devices."""
    keys = {intent.key for intent in reported.finding.intents}
    return reported, *(
        other
        for other in context.related
        if other is not reported
        and other.finding.intents
        and all(intent.key and intent.key in keys for intent in other.finding.intents)
    )


def _fix_steps(reported: Reported) -> tuple[tuple[Run, ...], bytes]:
    fix, source = reported.finding.fix, reported.finding.at.source
    if fix is None or not fix.edits or not source.name.startswith(LIVE_SOURCE):
        return (), b""
    after = apply(source.data, list(fix.edits))
    return cib_patch.patch_steps(source.data, after), after


def find_error(context: Context, cure: Reported, resources: frozenset[str]) -> Reported | None:
    """Returns an error of a resource that would start or move: it would fail, and could cause fencing."""
    for other in context.related:
        affected = bool(resources & _resource_names(other))
        is_only_kept_from_running = isinstance(other.finding.data, KeptFromRunning)
        if (
            affected
            and other != cure
            and other.severity is Severity.ERROR
            and not is_only_kept_from_running
        ):
            return other
    return None


def _resource_names(reported: Reported) -> frozenset[str]:
    return frozenset(
        part.name for part in reported.finding.about if part.kind is ThingKind.RESOURCE
    )


@repairs(*CIB_CODES)
def apply_safe_fixes(context: Context, state: ClusterState, cluster: ClusterContext) -> Repairs:
    """Applies the safe fixes of `check --fix`, if the scheduler confirms that they change nothing."""
    for reported in context.findings:
        fix = reported.finding.fix
        if fix is not None and fix.applicability is Applicability.SAFE:
            for work in plan_fix(context, reported, state, cluster, Disruption.NONE):
                if not isinstance(work, Procedure) and work.disruption is Disruption.NONE:
                    yield work


@repairs(*CIB_CODES)
def suggest_fixes(context: Context, state: ClusterState, cluster: ClusterContext) -> Repairs:
    """Suggests fixes that change the behaviour of the cluster: a human must decide, or allow it."""
    count = 0
    for cure in context.findings:
        fix = cure.finding.fix
        unsafe = fix is not None and fix.applicability is Applicability.UNSAFE
        skip = cure.code in ("CON002", *PAUSE_CODES) or cure.severity < Severity.WARNING
        steps, after = _fix_steps(cure) if unsafe and not skip and count < MAX_FIXES else ((), b"")
        if steps:
            count += 1
            before = cure.finding.at.source.data
            prediction = predict_cib(before, after, context.world) if len(before) < MAX_CIB else ""
            if isinstance(prediction, str):
                yield _manual(
                    context, cure, cluster, CHANGES_BEHAVIOUR, (prediction,) if prediction else ()
                )
                continue
            procedure = _manual(
                context, cure, cluster, CHANGES_BEHAVIOUR, prediction.lines or (NO_EFFECT,)
            )
            # A service must not stop just to follow advice about the configuration.
            risky = prediction.disruption > Disruption.RESTART or cure.within(_FENCING_CODES)
            blocked = may_be_deliberate(cure) or find_error(context, cure, prediction.touched)
            if not (risky or blocked or why_busy(context.world, state)):
                repair = _repair(
                    context, cure, steps, prediction, Disruption.RESTART, CHANGES_BEHAVIOUR
                )
                procedure = procedure._replace(repair=repair)
            yield procedure


@repairs(*CIB_CODES, upgrade=True)
def prepare_upgrade(context: Context, state: ClusterState, cluster: ClusterContext) -> Repairs:
    """Plans the fixes for an upgrade. They may restart a resource, as it would not run afterwards."""
    for reported in context.findings:
        for work in plan_fix(
            context, reported, state, cluster, Disruption.RESTART, CHANGES_BEHAVIOUR
        ):
            if isinstance(work, Procedure):
                yield work
                continue
            procedure = _manual(context, reported, cluster, CHANGES_BEHAVIOUR, work.preview)
            yield (
                procedure if reported.within(_FENCING_CODES) else procedure._replace(repair=work)
            )


def _title(reported: Reported) -> str:
    fix, about = reported.finding.fix, reported.finding.about
    if reported.code == "PCM004" and about[0].kind is ThingKind.OPTION:
        in_maintenance = about[0] == option("maintenance-mode")
        return "end maintenance mode" if in_maintenance else f"remove {about[0].name}"
    title = fix.title if fix else reported.name
    names = [part.name for part in about[:4]] or [reported.name]
    subject = ", ".join(name for name in names if name not in title.replace("'", "").split())
    return f"{title} ({subject})" if subject else title


def _manual(
    context: Context, cure: Reported, cluster: ClusterContext, why: str, lines: tuple[str, ...] = ()
) -> Procedure:
    (patch, _), after = _fix_steps(cure)
    return context.procedure(
        _title(cure),
        why,
        *((PREDICTION_HEADING, *(f"  {line}" for line in lines)) if lines else ()),
        "$ crm_mon --one-shot --inactive",
        "$ crm_simulate --live-check --simulate    # must show no pending actions",
        IF_HEALTHY,
        *patch_instructions(patch, cure.finding.at.source.data, after, cluster.shell),
        cures=(cure,),
    )


_TITLES = {"standby": "end the standby of '{}'", "maintenance": "end the maintenance of '{}'"}


@repairs("RUN014", *CIB_CODES)
def end_transient_pauses(
    context: Context, state: ClusterState, cluster: ClusterContext, changes: Changes | Unknown
) -> Repairs:
    """Ends a transient standby or maintenance. --yes is not enough, as somebody may be at work there."""
    paused = context.with_data(TransientNodeState)
    cib = live_cib(context.world) if paused else Unknown("")
    if isinstance(cib, Unknown):
        return
    for (node, name), (cure,) in paused:
        after = without_attributes(cib, [node], name.__eq__)
        steps = tuple(_unset_steps(context, cib, after, node, name))
        prediction = why_busy(context.world, state) or predict_cib(cib, after, context.world)
        why = prediction if isinstance(prediction, str) else _objection(context, cure, prediction)
        if not steps:
            continue
        if why or isinstance(prediction, str):
            yield context.procedure(
                _TITLES[name].format(node),
                why,
                "$ crm_mon --one-shot --inactive",
                IF_HEALTHY,
                f"  {cluster.shell.end_transient(node, name)}",
                cures=(cure,),
            )
        else:
            repair = _repair(
                context, cure, steps, prediction, least_disruption(cure, changes), INTENTIONAL
            )
            yield repair._replace(title=_TITLES[name].format(node), cures=symptoms_of((cure,)))


@repairs("RUN014")
def clear_health_attributes(context: Context) -> Repairs:
    for reported in context.findings:
        if isinstance(reported.finding.data, TransientNodeState):
            continue
        node = reported.finding.about[0].name
        yield context.procedure(
            f"let the cluster use '{node}' again",
            "hadoctor cannot know whether the node is healthy",
            "See which attributes that begin with #health mark it as unhealthy:",
            "$ crm_mon --one-shot --show-node-attributes",
            "Delete those that a person has set (temporary ones also need --lifetime reboot):",
            sh("  crm_attribute --node {} --name '#health-NAME' --delete", node),
            cures=(reported,),
        )


def _objection(context: Context, reported: Reported, prediction: CibPrediction) -> str:
    if prediction.disruption is Disruption.FENCE_RISK:
        return f"it would {prediction.lines[0]}"
    other = find_error(context, reported, prediction.touched)
    return f"fix this first: {other}" if other else ""


def _unset_steps(
    context: Context, before: bytes, after: bytes, node: str, name: str
) -> Iterator[Step]:
    """Yields steps that delete a transient attribute: through pacemaker-attrd if that daemon knows it, as it
    would restore the value otherwise, and with a patch if crmsh wrote it directly to the CIB."""
    words = ("--node", node, "--name", name)
    query = context.world.run("attrd_updater", "--query", *words)
    value = None if isinstance(query, Unknown) else re.search(r'value="([^"]*)"', query.out)
    if value is None or not value[1]:
        yield from cib_patch.patch_steps(before, after, cib_patch.STATUS)
        return
    command = ("crm_attribute", *words, "--lifetime", "reboot")
    yield Run(
        (*command, "--delete"), (*command, "--update", value[1]), limit=30.0, undo_is_harmless=True
    )
    yield cib_patch.wait_step()


_CLEANUP = ("crm_resource", "--cleanup", "--force")
"""--force limits the cleanup to the named resource; otherwise it covers the whole group or clone."""
OCF_ERR_ARGS, OCF_ERR_PERM, OCF_ERR_INSTALLED, OCF_ERR_CONFIGURED = 2, 4, 5, 6
HARD_ERRORS = (OCF_ERR_ARGS, OCF_ERR_PERM, OCF_ERR_INSTALLED, OCF_ERR_CONFIGURED)
"""Exit codes of an agent whose cause somebody must fix first. If the probe after a cleanup gives 2 or 5,
Pacemaker assumes that the resource is stopped there, and may start a second copy."""
NOT_EXECUTED = "unable to execute file"
"""The text in Pacemaker's exit reason if it cannot run the agent."""
_CLEANUP_RISK = "it fails again unless the cause is fixed; the failure history cannot be restored"


@repairs("RUN006", "RUN008", "RUN110", "RES", "OPS", "FEN")
def clear_failures(context: Context, state: ClusterState, cluster: ClusterContext) -> Repairs:
    """Clears failures, unless the error still exists. The cluster then probes the resource and may start
    it."""
    cib = live_cib(context.world)
    if isinstance(cib, Unknown) or why_busy(context.world, state):
        return
    for rsc in by_resource(state):
        related = [
            hit for hit in context.related if {*thing.resources(rsc.id)} & {*hit.finding.about}
        ]
        failures = [hit for hit in related if hit.within(("RUN006", "RUN008", "RUN110"))]
        cures = tuple(
            item for item in failures if item in context.findings and not _is_only_stopped(item)
        )
        errors = [hit for hit in related if hit not in failures and hit.severity is Severity.ERROR]
        failed = [item.node for item in rsc.failures] + [count.node for count in rsc.fail_counts]
        nodes = [node for node in dict.fromkeys(failed) if node in state.online_names]
        if not cures or not nodes or errors:
            continue
        lasting = [
            item
            for item in rsc.failures
            if effective_exit_code(item) in HARD_ERRORS
            and not _can_run(context, rsc, item, cluster)
        ]
        if lasting:
            chmod = _chmod_lines(context, rsc, lasting, cluster)
            yield _cleanup_procedure(
                context, rsc, nodes, cures, explain_exit_code(lasting[0]), chmod
            )
        else:
            yield from _cleanup(context, cib, rsc, nodes, cures)


def _is_only_stopped(reported: Reported) -> bool:
    """Returns whether a finding reports a stopped resource. A fail count below the threshold stops none."""
    return bool(causal_role(reported).shows & Condition.RESOURCE_STOPPED)


def _cleanup_procedure(
    context: Context,
    resource: Instances,
    nodes: list[str],
    cures: tuple[Reported, ...],
    why: str,
    first_lines: Iterable[str],
) -> Procedure:
    return context.procedure(
        f"get '{resource.id}' running again",
        f"it fails again until this is fixed: {why}",
        *first_lines,
        "Only when the cause is fixed:",
        *(
            sh("  crm_resource --cleanup --resource={} --node={}", resource.id, node)
            for node in nodes
        ),
        cures=cures,
    )


def _agent_path(resource: Instances) -> str:
    kind, _, name = resource.first.agent.partition(":")
    return {
        "stonith": f"{FENCE_AGENT_FOLDER}/{name}",
        "ocf": f"{OCF_FOLDER}/{name.replace(':', '/')}",
    }.get(kind, "")


def _can_run(context: Context, rsc: Instances, failure: Failure, cluster: ClusterContext) -> bool:
    """Returns whether Pacemaker could not execute the agent on this node, but could now."""
    is_local = failure.node == cluster.uname(cluster.local)
    if not (
        is_local and effective_exit_code(failure) == OCF_ERR_PERM and NOT_EXECUTED in failure.reason
    ):
        return False
    state = context.world.stat(context.world.real(_agent_path(rsc)))
    return not isinstance(state, Unknown) and state.kind == "file" and bool(state.mode & 0o111)


def _chmod_lines(
    context: Context, resource: Instances, failures: list[Failure], cluster: ClusterContext
) -> Iterator[str]:
    """Yields lines that make the agent executable: a missing execute bit shows as OCF_ERR_PERM."""
    path = _agent_path(resource)
    nodes = {failure.node for failure in failures if effective_exit_code(failure) == OCF_ERR_PERM}
    if not path or not nodes:
        return
    if cluster.uname(cluster.local) in nodes:
        yield from (sh("$ {}", command) for command in chmod_exec(context.world, path))
    for node in sorted(nodes - {cluster.uname(cluster.local)}):
        yield f"Is the agent executable on {node}? If not: " + sh("chmod 755 -- {}", path)
        yield "$ " + remote(sh("ls -l -- {}", path), node)


def _cleanup(
    context: Context, cib: bytes, rsc: Instances, nodes: list[str], cures: tuple[Reported, ...]
) -> Repairs:
    prediction = predict_cib(cib, _without_failures(cib, rsc, nodes), context.world)
    if isinstance(prediction, str) or prediction.disruption is Disruption.FENCE_RISK:
        return
    yield context.repair(
        f"clear the failures of '{rsc.id}' on {', '.join(nodes)}",
        *(Run((*_CLEANUP, f"--resource={rsc.id}", f"--node={node}"), limit=30.0) for node in nodes),
        wait_step(),
        cures=cures,
        disruption=max(prediction.disruption, Disruption.RESTART),
        preview=prediction.lines,
        risk=_CLEANUP_RISK,
        settle_seconds=25.0,
    )


def _without_failures(cib: bytes, resource: Instances, nodes: list[str]) -> bytes:
    """Returns the CIB after the cleanup. Where the resource does not run, it will be probed again."""
    root = ET.fromstring(cib)
    counts = (f"fail-count-{resource.id}#", f"last-failure-{resource.id}#")
    for node_state in root.iterfind("status/node_state"):
        if node_state.get("uname") not in nodes:
            continue
        active = node_state.get("uname") in resource.nodes
        for parent in list(node_state.iter()):
            for child in list(parent):
                name, identity = child.get("name") or "", child.get("id") or ""
                counted = child.tag == "nvpair" and name.startswith(counts)
                failure = identity.startswith(f"{resource.id}_last_failure_")
                history = child.tag == "lrm_resource" and identity.split(":")[0] == resource.id
                if counted or (failure if active else history):
                    parent.remove(child)
    return ET.tostring(root)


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
                Run(("stonith_admin", "--cleanup", f"--history={target}")),
                cures=(cure,),
                disruption=Disruption.RELOAD,
                risk="first find out why it failed and test the device by hand: this deletes the"
                " fencing history, which cannot be restored",
            )
