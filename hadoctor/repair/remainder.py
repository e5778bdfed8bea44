"""Says what is left when a run ends. `next_steps.py` chooses from that what the user does next."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from itertools import takewhile
from typing import NamedTuple

from hadoctor.command import in_order, instruction, sh, without_ssh_steps
from hadoctor.diagnosis.advice import nodes_to_confirm
from hadoctor.diagnosis.graph import endangers_takeover
from hadoctor.diagnosis.health import Operation, judge_operation
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.services import ServiceState, service_overview
from hadoctor.diagnosis.urgency import is_current_problem, when_of
from hadoctor.engine.diagnosis_results import Cause
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.finding import Reported, Severity
from hadoctor.phrase import FIX_COMMAND
from hadoctor.repair.achievements import has_quorum
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.outcome import Reason, RepairOutcome
from hadoctor.repair.permit.consent import Consent
from hadoctor.repair.permit.operator import RepairOperator
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.plan.node_plan import Plan
from hadoctor.repair.plan.planners.missing_nodes import is_search
from hadoctor.repair.verify.new_starts import MonitorResult, latest_starts
from hadoctor.repair.verify.outages import Outage
from hadoctor.repair.work.actions import Install, PeerCopy, flatten, nodes_of
from hadoctor.repair.work.procedure import Procedure, Urgency
from hadoctor.rule import When

_AGAIN = (instruction("Then repair again here", FIX_COMMAND),)
_KERNEL_SETTING_CODES = ("RES028", "RES029")
_DISAGREEMENT_CODES = ("RUN350",)
"""These rules find that two nodes have different settings. Only a node without quorum adopts those of the
other, so its own run is the only one that can help."""


class ManualWork(NamedTuple):
    """A procedure that no job has replaced."""

    procedure: Procedure
    node: str


class Referral(NamedTuple):
    """How a run without ssh goes on, as far as the other nodes are concerned."""

    nodes: tuple[str, ...]
    is_certain: bool = False
    """Whether the same command has work to do there, as this node has done its part."""
    is_awaited: bool = False
    """Whether this node waits for them."""
    may_need_ssh: bool = False
    """Whether this node had nothing to do, so that a run there may end in the same way."""
    manual_fix: str = ""
    """What to change by hand, if a run there cannot help."""


class Remainder(NamedTuple):
    """What a run leaves to the user."""

    referral: Referral | None = None
    to_follow: tuple[ManualWork, ...] = ()
    """The procedures that a person could follow now."""
    to_mention: tuple[ManualWork, ...] = ()
    """The other urgent procedures, which --select shows."""
    later_defects: tuple[str, ...] = ()
    """The defects that can wait, and whose repair was left out."""
    later_codes: tuple[str, ...] = ()
    """The codes with which --select plans that advice."""
    unrepaired: tuple[Reported, ...] = ()
    """The serious causes that remain in a working cluster. If there are none, the other causes, unless
    `later_defects` shows them."""
    to_confirm: tuple[str, ...] = ()
    """The lost nodes that cannot be fenced, and block everything until a person confirms them as off."""
    lists_all_steps: bool = False
    """Whether the user has asked for the steps of all procedures `to_follow`."""


def remaining_failures(diagnosis: Diagnosis) -> list[Reported]:
    """Returns the causes that are failures of resources. They stay in view, even if the service runs."""
    return [cause.finding for cause in diagnosis.report.causes if failed_nodes(cause)]


def failed_nodes(cause: Cause) -> dict[str, tuple[str, ...]]:
    """Returns the resources that have failed for this cause, with the nodes where they have."""
    findings = (item.finding for item in cause.findings)
    return {
        finding.about[0].name: finding.data.nodes
        for finding in findings
        if isinstance(finding.data, FailedOn) and finding.about
    }


def is_left_alone(outcome: RepairOutcome, diagnosis: Diagnosis) -> bool:
    """Returns whether all current problems are states that the run has left, as they may be intentional."""
    codes = {cure.code for job in outcome.jobs(Reason.LEFT_ALONE) for cure in job.cures}
    current = (cause for cause in diagnosis.report.causes if is_current_problem(cause.findings))
    return (
        bool(codes) and not outcome.failed and all(cause.finding.code in codes for cause in current)
    )


def has_worked(outcome: RepairOutcome, diagnosis: Diagnosis) -> bool:
    """Returns whether the cluster was seen to run after the changes of a run, and none is refused."""
    if any(work.procedure.unmet for work in manual_work(outcome.last_plan.by_hand)):
        return False
    operation = judge_operation(diagnosis.report, service_overview(diagnosis.snapshots))
    return bool(outcome.results) and not outcome.failed and operation.is_running


def codes_left_on_other_nodes(outcome: RepairOutcome, scope: Scope) -> list[str]:
    """Returns the rules whose repair a failover needs on every node, if the run has seen only this one."""
    done = (result.job for result in outcome.results if result.succeeded)
    cured = {symptom.code for job in done for symptom in job.cures}
    return sorted(cured.intersection(_KERNEL_SETTING_CODES)) if scope.is_local else []


def is_only_advice(reported: Reported) -> bool:
    """Returns whether a finding is a recommendation that can wait. An error never is, and neither is a
    present fault or a node that cannot take over."""
    return (
        reported.severity < Severity.ERROR
        and when_of(reported) in (When.SETUP, When.PAST)
        and not endangers_takeover(reported)
    )


def serious_causes(causes: Iterable[Cause]) -> list[Cause]:
    """Returns the causes that cannot wait, because of their own findings or their consequences."""
    return [cause for cause in causes if not all(map(is_only_advice, cause.findings))]


def unconfirmed_services(outcome: RepairOutcome) -> set[str]:
    """Returns the retried services that have not passed a monitor since their last start."""
    starts = latest_starts(start for result in outcome.results for start in result.starts)
    retried = {result.retry.resource for result in outcome.results if result.retry}
    retried.update(start.resource for start in starts)
    return retried - {start.resource for start in starts if start.monitor is MonitorResult.PASSED}


def remaining_outages(outcome: RepairOutcome, diagnosis: Diagnosis) -> list[Outage]:
    """Returns what ran before a job of this run, unless a later job has brought it back."""
    if not any(result.outages for result in outcome.results):
        return []
    services = service_overview(diagnosis.snapshots).services
    running = {service.name for service in services if service.state is ServiceState.RUNNING}
    *earlier, last = outcome.results
    outages = [
        item for result in earlier for item in result.outages if item.resource not in running
    ]
    return [*outages, *last.outages]


def remainder_of(
    outcome: RepairOutcome,
    diagnosis: Diagnosis,
    scope: Scope,
    *,
    has_selection: bool,
    with_all_steps: bool = False,
) -> Remainder:
    """Returns what is left. Steps are only shown for the first thing that must be done now, and that
    hadoctor cannot do; or for all that --select has asked for. `with_all_steps` shows all that cannot
    wait."""
    report = diagnosis.report
    lost = tuple(dict.fromkeys(node for cause in report.causes for node in nodes_to_confirm(cause)))
    referral = None if lost else _referral(outcome, diagnosis)
    remainder = _open_work(outcome, diagnosis, scope, referral, has_selection=has_selection)
    if with_all_steps and not (has_selection or outcome.failed):
        plan = outcome.last_plan
        manual = manual_work(plan.by_node if scope.is_local else plan.by_hand)
        steps = tuple(work for work in manual if work.procedure.urgency is not Urgency.LATER)
        remainder = remainder._replace(to_follow=steps, to_mention=(), lists_all_steps=True)
    elif not has_selection:
        left_out = outcome.jobs(Reason.NEEDS_REVIEW, Reason.OUT_OF_SCOPE)
        offered = {cure.key for job in left_out for cure in job.cures}
        own = (work for work in remainder.to_follow if not _is_offered(work.procedure, offered))
        remainder = remainder._replace(to_follow=tuple(own))
    if scope.is_local and remainder.lists_all_steps:
        remainder = remainder._replace(to_follow=tuple(map(_with_own_repair, remainder.to_follow)))
    if outcome.ssh_failed or outcome.ssh_denied:
        remainder = remainder._replace(
            to_follow=tuple(map(_without_ssh, remainder.to_follow)),
            to_mention=tuple(map(_without_ssh, remainder.to_mention)),
        )
    if lost:
        # Advice for later would only distract from the way out.
        return remainder._replace(to_confirm=lost, later_defects=(), later_codes=())
    return remainder


def _is_offered(procedure: Procedure, offered: Collection[object]) -> bool:
    """Returns whether a terminal would do this work. A refusal keeps its way forward."""
    keys = [cure.key for cure in procedure.cures]
    return bool(keys) and not procedure.unmet and all(key in offered for key in keys)


def _with_own_repair(work: ManualWork) -> ManualWork:
    """Begins the steps with the command that makes them needless, if hadoctor only lacks the other nodes."""
    procedure = work.procedure
    actions = flatten(action for rollout in procedure.rollouts for action in rollout.actions)
    nodes = {node for action in actions for node in nodes_of(action)}
    if len(nodes) < 2 or procedure.way_forward or not (procedure.steps and procedure.cures):
        return work
    codes = ",".join(dict.fromkeys(cure.code for cure in procedure.cures))
    command = sh("hadoctor diagnose --fix-cluster --select {}", codes)
    offer = instruction(
        "With SSH, hadoctor can take the steps below for you", command, needs_ssh=True
    )
    # Below the command, a quoted line would look like another one.
    quoted = tuple(takewhile(lambda step: step.startswith(" "), procedure.steps[:-1]))
    steps = (*quoted, offer, *procedure.steps[len(quoted) :])
    return work._replace(procedure=procedure._replace(steps=steps))


def _without_ssh(work: ManualWork) -> ManualWork:
    rest = work.procedure._replace(
        steps=without_ssh_steps(work.procedure.steps),
        way_forward=without_ssh_steps(work.procedure.way_forward),
    )
    return work._replace(procedure=rest)


def needs_all_steps(
    consent: Consent, operator: RepairOperator, scope: Scope, *, is_verbose: bool
) -> bool:
    """Returns whether a run prints the steps of all procedures.

    A script cannot be offered the work on the other nodes, so its dry run shows how to do that by hand.
    What --fix-cluster leaves can only be done by hand."""
    is_wanted = consent.dry_run or is_verbose or scope is Scope.CLUSTER
    return is_wanted and not consent.is_reviewed(operator)


def manual_work(plans: Mapping[str, Plan]) -> list[ManualWork]:
    manual: dict[tuple[str, str], ManualWork] = {}
    for node, plan in plans.items():
        for procedure in plan.procedures:
            manual.setdefault((procedure.title, procedure.why), ManualWork(procedure, node))
    return sorted(manual.values(), key=lambda work: work.procedure.urgency is not Urgency.FIRST)


def _open_work(
    outcome: RepairOutcome,
    diagnosis: Diagnosis,
    scope: Scope,
    referral: Referral | None,
    *,
    has_selection: bool,
) -> Remainder:
    plan, report = outcome.last_plan, diagnosis.report
    # What is still wrong on a node that waits ends with the other nodes' local rollouts.
    if outcome.failed or (referral and referral.is_awaited and not has_selection):
        return Remainder(referral)
    # The user who has selected a rule gets its steps, even if a job could replace them.
    urgent = manual_work(plan.by_node if has_selection else plan.by_hand)
    is_repaired = bool(outcome.results) and not has_problem(diagnosis)
    causes = tuple(cause.finding for cause in report.causes) if is_repaired else ()
    if has_selection:
        # The steps of a declined job would be the same change, without its prediction.
        declined = {cure.key for job in outcome.jobs(Reason.DECLINED) for cure in job.cures}
        asked = tuple(work for work in urgent if not _is_offered(work.procedure, declined))
        return Remainder(referral, asked, unrepaired=() if urgent else causes, lists_all_steps=True)
    later = [
        procedure
        for node_plan in plan.by_node.values()
        for procedure in node_plan.procedures
        if procedure.urgency is Urgency.LATER
    ]
    if is_repaired:
        later[:0] = (work.procedure for work in urgent if not work.procedure.unmet)
        urgent = [work for work in urgent if work.procedure.unmet]
    symptoms = [symptom for procedure in later for symptom in procedure.cures]
    codes = [symptom.code for symptom in symptoms]
    symptoms += (symptom for job in outcome.jobs(Reason.POSTPONED) for symptom in job.cures)
    codes += (code for job in outcome.jobs(Reason.POSTPONED) for code in job.selection.split(","))
    serious = serious_causes(report.causes)
    serious_codes = {reported.code for cause in serious for reported in cause.findings}
    advice = [symptom.message for symptom in symptoms if symptom.code not in serious_codes]
    first = tuple(cause.finding for cause in serious) if is_repaired else ()
    steps = _steps_to_follow(urgent, outcome, scope, referral)
    has_steps = any(work.procedure.steps for work in steps)
    return Remainder(
        # If there are steps for this node, the user is not sent to another node as well.
        referral=None if has_steps and referral and referral.may_need_ssh else referral,
        to_follow=steps,
        to_mention=tuple(work for work in urgent if work not in steps),
        later_defects=tuple(dict.fromkeys(advice)),
        later_codes=tuple(dict.fromkeys(codes)) if symptoms else (),
        unrepaired=first or (() if symptoms else causes),
    )


def _steps_to_follow(
    urgent: Sequence[ManualWork], outcome: RepairOutcome, scope: Scope, referral: Referral | None
) -> tuple[ManualWork, ...]:
    plan = outcome.last_plan
    # A refusal always comes with its way forward.
    if refused := [work for work in urgent if work.procedure.unmet]:
        return (refused[0],)
    # So does a question that the person could not answer with yes.
    for job in plan.jobs:
        if job.prediction.doubts and outcome.refusal(job):
            doubt = job.prediction.doubts[0]
            way = (*doubt.way_forward, *_AGAIN)
            procedure = Procedure(job.title, job.cures, doubt.why, way, way_forward=way)
            return (ManualWork(procedure, job.changed_nodes[0]),)
    # Open jobs come first, and so does the other node's half of a repair that this node has begun.
    if not urgent or plan.jobs or (plan.absent_nodes and outcome.results):
        return ()
    procedure = urgent[0].procedure
    # No run on another node can bring a file here.
    lacks_file = referral and any(
        isinstance(step, Install) and isinstance(step.content, PeerCopy)
        for step in procedure.actions
    )
    # A run on a missing node searches for the cause better than these steps do.
    if (referral and is_search(procedure)) or (
        scope.is_local and procedure.rollouts and not lacks_file
    ):
        return ()
    return (urgent[0],)


def _referral(outcome: RepairOutcome, diagnosis: Diagnosis) -> Referral | None:
    absent, results = outcome.last_plan.absent_nodes, outcome.results
    if not absent:
        edited = (node for result in results if result.succeeded for node in result.job.also_on)
        nodes = tuple(dict.fromkeys(edited))
        return Referral(nodes) if nodes else None
    if any(result.awaited for result in results):
        return Referral(absent, is_certain=True, is_awaited=True)
    if outcome.last_plan.jobs and not results:
        return None  # This node's own plan is still open.
    if {*absent} <= {*outcome.silent_nodes}:
        return None  # They may be switched off.
    for cause in diagnosis.report.causes:
        finding = cause.finding.finding
        if cause.finding.code in _DISAGREEMENT_CODES and finding.fix and not has_quorum(diagnosis):
            advice = finding.fix.with_all_nodes or finding.fix.title
            return Referral(absent, manual_fix=in_order(finding.why, advice))
    return Referral(absent, is_certain=bool(results), may_need_ssh=not results)


def has_problem(diagnosis: Diagnosis) -> bool:
    """Returns whether something is still down or disconnected."""
    operation = judge_operation(diagnosis.report, service_overview(diagnosis.snapshots))
    return operation in (Operation.OUTAGE, Operation.IMPAIRED)


def planned_copies(outcome: RepairOutcome) -> list[Transfer]:
    """Returns the copies of the first plan, also those that are left to the user."""
    if outcome.first_plan is None:
        return []
    return [
        copy
        for file in outcome.first_plan.proposals
        for copy in (*file.transfers, *(manual.transfer for manual in file.manual))
    ]
