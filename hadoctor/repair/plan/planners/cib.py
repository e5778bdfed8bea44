"""Plans changes of the live CIB: the fixes of findings, and the end of standby and maintenance."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.command import instruction, sh
from hadoctor.condition import Condition
from hadoctor.defect import EndsLoneStart, KeptFromRunning, TransientNodeState
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.services import overview_of_status
from hadoctor.diagnosis.urgency import may_be_deliberate
from hadoctor.edit import apply
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.finding import Applicability, Reported, Severity
from hadoctor.phrase import INTENTIONAL, PREDICTION_HEADING, either, listed
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.down_services import down_among
from hadoctor.repair.observe.status import why_busy
from hadoctor.repair.observe.unwatched import unwatched
from hadoctor.repair.plan.cib_prediction import CibPrediction, predict_cib
from hadoctor.repair.plan.context import Context, Repairs, repairs, symptoms_of
from hadoctor.repair.plan.healthy_peers import HealthyPeers
from hadoctor.repair.work import cib_patch
from hadoctor.repair.work.cib_commands import patch_instructions, shell_commands
from hadoctor.repair.work.procedure import PROBE_AGAIN, Procedure
from hadoctor.repair.work.step import (
    EDITS_CIB,
    ClusterEvent,
    Disruption,
    Harm,
    Repair,
    Run,
    Step,
)
from hadoctor.scheduler.cib_xml import without_attributes
from hadoctor.thing import ThingKind, option

LIVE_SOURCE = "cibadmin"
"""The prefix of the live CIB's source name; the CIB on disk gets no repairs."""
MAX_FIXES = 8
"""Maximum number of changes to suggest: the scheduler simulates each of them."""
MAX_CIB = 512 * 1024
"""With a CIB of more bytes, simulating the change is too slow for a suggestion."""
IF_HEALTHY = "Only if the cluster is healthy and idle:"
_CHECK_IDLE = sh("crm_simulate --live-check --simulate    # must show no pending actions")
_IF_FENCING_IS_WANTED = "Only if the device itself works, and the cluster may fence {} at once:"
_IF_RESTART_IS_ACCEPTED = "Only if you accept that restart, or a move to where it was started:"
PAUSE_CODES = ("PCM004", "PCM005", "RES022", "FEN008")  # maintenance, standby and stops
CIB_CODES = ("PCM", "CON", "RES", "OPS", "FEN", "RUN006", "RUN008")
NO_EFFECT = "nothing moves, starts or stops"
UNMONITORED = "resources may start or move, because their monitors were off or ignored"
CHANGES_BEHAVIOUR = "it changes how the cluster behaves"
_ACTS_LATER = (
    "the prediction assumes that every action succeeds, but with this setting a later monitor or failover"
    " may stop a service"
)
_ACTS_LATER_SENTENCE = (
    "a later monitor or failover will use the new setting, and may stop a service"
    " that the setting does not suit"
)
_FENCING_CODES = ("FEN",)
"""hadoctor does not change fencing itself: a mistake only shows when a node is fenced."""


class _Restart(NamedTuple):
    """A warning of a restart, with the finding that shows the failure, and without it."""

    text: str
    sentence: str


@repairs("CON002", *CIB_CODES)  # CON002: a constraint that a move has left behind
def clear_moves(context: Context, state: ClusterState, cluster: ClusterContext) -> Repairs:
    for reported in context.with_code("CON002"):
        yield from plan_fix(context, reported, state, cluster, Disruption.NONE)


@repairs(*PAUSE_CODES, *CIB_CODES)
def end_pauses(
    context: Context,
    state: ClusterState,
    cluster: ClusterContext,
    peers: HealthyPeers,
) -> Repairs:
    """Ends maintenance, standby and stops. These count as disruptive, so --yes is not enough."""
    for cure in context.with_code(*PAUSE_CODES):
        disruption = least_disruption(cure)
        restart = _unpredicted_restart(cure, state, (*context.related, *peers.cluster_findings))
        for work in plan_fix(context, cure, state, cluster, disruption, INTENTIONAL, restart):
            # A setting such as a disabled monitor has no known author to ask about.
            if isinstance(work, Repair) and not cure.finding.intents:
                yield _as_advice(work)
            else:
                yield work


def _as_advice(repair: Repair) -> Repair:
    if repair.later_effect:
        return repair
    return repair._replace(later_effect=_ACTS_LATER, later_sentence=_ACTS_LATER_SENTENCE)


def least_disruption(reported: Reported) -> Disruption:
    """Returns FAILOVER if monitoring was off: resources may have changed unnoticed."""
    return Disruption.FAILOVER if _resumes_monitors(reported) else Disruption.RESTART


def _resumes_monitors(reported: Reported) -> bool:
    return any(intent.unwatched for intent in reported.finding.intents)


def preview_lines(reported: Reported, prediction: CibPrediction) -> tuple[str, ...]:
    if _resumes_monitors(reported):
        return *prediction.lines, UNMONITORED
    return prediction.lines or (NO_EFFECT,)


def plan_fix(
    context: Context,
    reported: Reported,
    state: ClusterState,
    cluster: ClusterContext,
    min_disruption: Disruption,
    risk: str = "",
    unpredicted_restart: _Restart | None = None,
) -> Repairs:
    """Yields the repair that applies a finding's fix to the live CIB, or a procedure if that is unsafe.

    `unpredicted_restart` warns of a restart that the scheduler cannot see."""
    steps, after = _fix_steps(reported)
    if not steps:
        return
    source = reported.finding.at.source
    prediction = why_busy(context.world, state) or predict_cib(source.data, after, context.world)
    if isinstance(prediction, str):
        condition = _fencing_condition(reported, state)
        yield _manual_procedure(context, reported, cluster, prediction, condition=condition)
        return
    # These findings name the resources that the fix lets start, so their errors count too.
    named = _resource_names(reported) if reported.code in ("RES022", "FEN008") else frozenset()
    prediction = prediction._replace(touched=prediction.touched | named)
    if why := _objection(context, reported, prediction, state):
        yield _manual_procedure(context, reported, cluster, why)
        would_fence = prediction.disruption is Disruption.FENCE_RISK
        if would_fence and _resumes_monitors(reported):
            # The gate refuses this, and knows the steps for a resource that was stopped by hand.
            repair = _repair(context, reported, steps, prediction, min_disruption, risk)
            yield repair._replace(is_proposed=True)
    elif unpredicted_restart:
        yield _manual_procedure(
            context, reported, cluster, unpredicted_restart.text, condition=_IF_RESTART_IS_ACCEPTED
        )
        # The resource has failed already, so a person may well want that restart.
        repair = _repair(context, reported, steps, prediction, min_disruption, risk)
        yield repair._replace(
            is_proposed=True,
            later_effect=unpredicted_restart.text,
            later_harm=Harm.OUTAGE,
            later_sentence=unpredicted_restart.sentence,
        )
    else:
        repair = _repair(context, reported, steps, prediction, min_disruption, risk)
        yield _despite_error(repair, find_error(context, reported, prediction.touched), prediction)


def _fencing_condition(cure: Reported, state: ClusterState) -> str:
    """Returns the condition for a fix of the fencing, if the cluster waits for that, and so is not idle."""
    lost = [node.name for node in state.nodes if node.unclean]
    return (
        _IF_FENCING_IS_WANTED.format(listed(lost)) if lost and cure.within(_FENCING_CODES) else ""
    )


def _despite_error(repair: Repair, error: Reported | None, prediction: CibPrediction) -> Repair:
    """Leaves it to a person to start a resource that is down, and has an error."""
    if error is None:
        return repair
    resources, nodes = listed(sorted(_resource_names(error))), sorted(prediction.start_nodes)
    node = either(nodes or ["a node"])
    fenced = node if len(nodes) == 1 else "that node"
    data = error.finding.data
    named = (part.name for part in error.finding.about if part.kind is ThingKind.NODE)
    faulty = data.nodes if isinstance(data, FailedOn) else named
    # A failure on another node says little about this start, and must not frighten people off the cure.
    is_likely = not prediction.start_nodes.isdisjoint(faulty)
    return repair._replace(
        is_proposed=True,
        later_effect=f"the start may fail, and a failed stop after it can get the node fenced: {error}",
        later_harm=Harm.FENCING if is_likely else Harm.OTHER,
        later_sentence=(
            f"{resources} may fail to start on {node}. If the following stop also fails, {fenced}"
            " will be fenced"
        ),
    )


def _repair(
    context: Context,
    reported: Reported,
    steps: tuple[Step, ...],
    prediction: CibPrediction,
    min_disruption: Disruption,
    risk: str,
) -> Repair:
    if _resumes_monitors(reported):
        edit, *others = steps
        assert isinstance(edit, Run)
        steps = edit._replace(events=(*edit.events, ClusterEvent.END_OF_MAINTENANCE)), *others
    repair = context.repair(
        _title(reported),
        *steps,
        cures=_cured_findings(context, reported),
        disruption=max(min_disruption, prediction.disruption),
        preview=preview_lines(reported, prediction),
        affected=prediction.affected,
        risk=risk,
        settle_seconds=20.0,
    )
    if reported.code == "PCM005":
        nodes = [part.name for part in reported.finding.about if part.kind is ThingKind.NODE]
        return repair._replace(name=f"take {listed(nodes)} out of standby" if nodes else "")
    return repair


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
    """Suggests fixes that change the behaviour of the cluster: a human must confirm or select each."""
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
            condition = _fencing_condition(cure, state)
            if isinstance(prediction, str):
                lines = (prediction,) if prediction else ()
                yield _manual_procedure(context, cure, cluster, CHANGES_BEHAVIOUR, lines, condition)
                continue
            procedure = _manual_procedure(
                context,
                cure,
                cluster,
                CHANGES_BEHAVIOUR,
                prediction.lines or (NO_EFFECT,),
                condition,
            )
            # A service must not stop just to follow advice about the configuration.
            risky = prediction.disruption > Disruption.RESTART or cure.within(_FENCING_CODES)
            blocked = may_be_deliberate(cure) or find_error(context, cure, prediction.touched)
            if not (risky or blocked or why_busy(context.world, state)):
                repair = _repair(
                    context, cure, steps, prediction, Disruption.RESTART, CHANGES_BEHAVIOUR
                )
                procedure = procedure._replace(repair=_with_its_price(_as_advice(repair), cure))
            yield procedure


def _with_its_price(repair: Repair, cure: Reported) -> Repair:
    """Returns the repair with what its setting costs later, if that is known."""
    if not isinstance(cure.finding.data, EndsLoneStart):
        return repair
    return repair._replace(
        name="remove no-quorum-policy=ignore",
        later_harm=Harm.OUTAGE,
        later_sentence="with two_node, a node that boots alone will then wait for the other. After a power"
        " cut, the services will stay down until both nodes are back, or until you cancel the"
        " wait manually",
    )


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
            procedure = _manual_procedure(
                context, reported, cluster, CHANGES_BEHAVIOUR, work.preview
            )
            if not reported.within(_FENCING_CODES):
                procedure = procedure._replace(repair=_as_advice(work))
            yield procedure


def _title(reported: Reported) -> str:
    fix, about = reported.finding.fix, reported.finding.about
    if reported.code == "PCM004" and about[0].kind is ThingKind.OPTION:
        in_maintenance = about[0] == option("maintenance-mode")
        return "end maintenance mode" if in_maintenance else f"remove {about[0].name}"
    title = fix.title if fix else reported.name
    names = [part.name for part in about[:4]] or [reported.name]
    subject = ", ".join(name for name in names if name not in title.replace("'", "").split())
    return f"{title} ({subject})" if subject else title


def _manual_procedure(
    context: Context,
    cure: Reported,
    cluster: ClusterContext,
    why: str,
    lines: tuple[str, ...] = (),
    condition: str = "",
) -> Procedure:
    (patch, _), after = _fix_steps(cure)
    before = cure.finding.at.source.data
    procedure = context.procedure(
        _title(cure),
        why,
        *((PREDICTION_HEADING, *(f"  {line}" for line in lines)) if lines else ()),
        *([PROBE_AGAIN] if _resumes_monitors(cure) else []),
        sh("crm_mon --one-shot --inactive"),
        *((condition,) if condition else (_CHECK_IDLE, IF_HEALTHY)),
        *patch_instructions(patch, before, after, cluster.shell),
        cures=(cure,),
    )
    return procedure._replace(edit_commands=tuple(shell_commands(patch.do, before, cluster.shell)))


_TITLES = {"standby": "end the standby of '{}'", "maintenance": "end the maintenance of '{}'"}


@repairs("RUN014", *CIB_CODES)
def end_transient_pauses(context: Context, state: ClusterState, cluster: ClusterContext) -> Repairs:
    """Ends a transient standby or maintenance. --yes is not enough, as somebody may be at work there."""
    paused = context.with_data(TransientNodeState)
    cib = live_cib(context.world) if paused else Unknown("")
    if isinstance(cib, Unknown):
        return
    for (node, name), (cure,) in paused:
        after = without_attributes(cib, [node], name.__eq__)
        steps = tuple(_unset_steps(context, cib, after, node, name))
        prediction = why_busy(context.world, state) or predict_cib(cib, after, context.world)
        why = (
            prediction
            if isinstance(prediction, str)
            else _objection(context, cure, prediction, state)
        )
        if not steps:
            continue
        if why or isinstance(prediction, str):
            yield context.procedure(
                _TITLES[name].format(node),
                why,
                *([PROBE_AGAIN] if _resumes_monitors(cure) else []),
                sh("crm_mon --one-shot --inactive"),
                IF_HEALTHY,
                instruction("", *cluster.shell.end_transient(node, name)),
                cures=(cure,),
            )
        else:
            repair = _repair(context, cure, steps, prediction, least_disruption(cure), INTENTIONAL)
            repair = _despite_error(
                repair, find_error(context, cure, prediction.touched), prediction
            )
            yield repair._replace(
                title=_TITLES[name].format(node),
                name=f"take {node} out of {name}",
                cures=symptoms_of((cure,)),
            )


def _objection(
    context: Context, reported: Reported, prediction: CibPrediction, state: ClusterState
) -> str:
    if prediction.disruption is Disruption.FENCE_RISK:
        return f"it would {prediction.lines[0]}"
    down = down_among(overview_of_status(state, Facts({})).services, context.related)
    other = find_error(context, reported, prediction.touched - down)
    return f"fix this first: {other}" if other else ""


def _unpredicted_restart(
    cure: Reported, state: ClusterState, findings: Iterable[Reported]
) -> _Restart | None:
    """Returns a warning if the fix resumes the monitors of a resource that has failed meanwhile.
    The scheduler cannot predict its recovery, as the cluster still treats it as working."""
    if not _resumes_monitors(cure):
        return None
    taken_for_working = {rsc.id for rsc in unwatched(state) if not rsc.failures}
    for other in findings:
        failed = sorted(taken_for_working & _resource_names(other))
        is_error = other.severity is Severity.ERROR
        if failed and is_error and causal_role(other).shows & Condition.RESOURCE_FAULTY:
            effect = f"the cluster may then restart {listed(failed)}, and what depends on it"
            return _Restart(
                f"{effect}: {other}", f"{effect}, because it has failed in the meantime"
            )
    return None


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
        (*command, "--delete"),
        EDITS_CIB,
        (*command, "--update", value[1]),
        limit=30.0,
        undo_is_harmless=True,
    )
    yield cib_patch.wait_step()
