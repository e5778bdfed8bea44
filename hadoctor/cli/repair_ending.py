"""The end of `diagnose --fix`: whether the services are back, what is still wrong, and what to do next."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from hadoctor.cli.repair_dialogue import RepairDialogue
from hadoctor.cli.repair_log import left_out_jobs, log_lines
from hadoctor.command import in_order, instruction, joined, sh
from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import conditions_of
from hadoctor.diagnosis.health import judge_operation
from hadoctor.diagnosis.member_view import best_member_view
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.services import service_overview
from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.finding import Reported
from hadoctor.phrase import listed
from hadoctor.repair.achievements import undo_offer
from hadoctor.repair.next_steps import NextSteps, choose_next_steps
from hadoctor.repair.outcome import Reason, RepairOutcome
from hadoctor.repair.permit.permissions import Scope
from hadoctor.repair.plan.cluster import manual_steps
from hadoctor.repair.planning import RepairPlanner
from hadoctor.repair.remainder import (
    ManualWork,
    Remainder,
    codes_left_on_other_nodes,
    failed_nodes,
    has_problem,
    is_left_alone,
    needs_all_steps,
    planned_copies,
    remainder_of,
    remaining_failures,
    remaining_outages,
    serious_causes,
    unconfirmed_services,
)
from hadoctor.repair.verify.disabled_units import units_to_enable
from hadoctor.repair.work.step import ClusterEvent
from hadoctor.report import jobs
from hadoctor.report.command_rows import instruction_lines
from hadoctor.report.diagnosis import short_causes, short_report_lines
from hadoctor.report.distribution import remaining_steps
from hadoctor.report.ending import Ending, ending_lines, with_outages
from hadoctor.report.job_change import job_name
from hadoctor.report.repairs import procedure_lines, selection_of
from hadoctor.report.services import state_sentences, unexamined_remark
from hadoctor.report.text import Lines, Piece, indented_line, plural

_MAX_SERIOUS_CAUSES = 3
"""The ending lists this many of the serious causes that remain, and counts the others."""


def print_ending(
    outcome: RepairOutcome, planner: RepairPlanner, dialogue: RepairDialogue, exit_code: int
) -> None:
    diagnosis = planner.diagnosis
    with_all_steps = needs_all_steps(
        dialogue.consent, dialogue, planner.scope, is_verbose=dialogue.is_verbose
    )
    remainder = remainder_of(
        outcome,
        diagnosis,
        planner.scope,
        has_selection=bool(dialogue.report_options.select),
        with_all_steps=with_all_steps,
    )
    is_brief = dialogue.is_brief
    has_plan = outcome.last_plan.jobs or outcome.failed
    has_steps = any(cause.steps for cause in diagnosis.report.causes)
    choices = [] if has_plan or has_steps else list(jobs.choice_lines(outcome.last_plan))
    way = choose_next_steps(outcome, diagnosis, remainder, dialogue.invocation)
    if outcome.shown:
        dialogue.say("")
    has_offer = bool(outcome.last_plan.jobs or remainder.to_follow or choices)
    _show_diagnosis(outcome, diagnosis, dialogue, way, has_offer=has_offer)
    before = next(iter(outcome.diagnoses_before), None)
    earlier = (item.snapshots for item in outcome.diagnoses_before)
    to_enable = units_to_enable(earlier, diagnosis.snapshots)
    ending = Ending(
        details=(*choices, *_steps_by_hand(outcome, remainder, way, planner, dialogue)),
        log=()
        if is_brief
        else tuple(log_lines(outcome, remainder, diagnosis, dialogue, exit_code)),
        state=(
            *_what_was_changed(outcome, diagnosis, dialogue),
            *_state(outcome, diagnosis, before, lasts=not to_enable),
        ),
        remarks=(
            *(_still_wrong(outcome, diagnosis, dialogue) if is_brief else ()),
            *_how_to_enable(to_enable),
            *_remarks(outcome, remainder, way, planner, dialogue),
        ),
        undo=undo_line(outcome, dialogue),
        later=tuple(_other_findings(outcome, diagnosis, dialogue)) if is_brief else (),
        steps=way.steps,
    )
    if outages := remaining_outages(outcome, diagnosis):
        ending = with_outages(ending, outages)
    dialogue.show(ending_lines(ending))


def _show_diagnosis(
    outcome: RepairOutcome,
    diagnosis: Diagnosis,
    dialogue: RepairDialogue,
    way: NextSteps,
    *,
    has_offer: bool,
) -> None:
    """Shows as much of the last diagnosis as is new.

    A person who has seen the changes only gets the news, among the remarks. A log gets what is still wrong,
    with its fix."""
    is_idle = not (outcome.results or outcome.failed or has_offer)
    is_urgent = has_problem(diagnosis) or bool(remaining_failures(diagnosis))
    if is_idle and not (dialogue.is_brief and (is_urgent or dialogue.has_shown_causes)):
        dialogue.show_diagnosis(diagnosis)
        return
    if not outcome.shown:
        # A fix that would not stand directly below its cause is left to the last line. So is a refused one.
        refused = way.work.procedure.cures if way.work and way.work.procedure.way_forward else ()
        codes = {cure.code for cure in refused}
        dialogue.summarize(
            diagnosis, needs_fix=lambda item: not (dialogue.has_shown(item) or item.code in codes)
        )
    elif not dialogue.is_brief and (outcome.failed or (outcome.results and is_urgent)):
        dialogue.show(short_report_lines(diagnosis, with_advice=not outcome.is_worse))
    if way.unrepaired and not dialogue.is_verbose and (dialogue.is_brief or not outcome.shown):
        dialogue.explain(diagnosis, way.unrepaired)
    dialogue.say_unreached(
        [item for item in diagnosis.snapshots.unreachable if item.kind.is_denial]
    )


def _steps_by_hand(
    outcome: RepairOutcome,
    remainder: Remainder,
    way: NextSteps,
    planner: RepairPlanner,
    dialogue: RepairDialogue,
) -> Lines:
    copies = planned_copies(outcome) if planner.scope is Scope.FILES else []
    # A run that may only copy files shows how the daemons come to use them.
    if copies and (steps := list(manual_steps(copies, planner.hosts()))):
        all_installed = {*planner.installed}.issuperset(copies)
        title = (
            "now that the files are installed"
            if all_installed
            else "only after all files are installed"
        )
        yield from remaining_steps(title, steps)
    for work in remainder.to_follow:
        procedure, place = work.procedure, _place(work, dialogue)
        is_last = work == way.work and bool(procedure.way_forward)
        if not procedure.steps:
            yield indented_line("plain", f"not done{place}: {procedure.title}: {procedure.why}", 0)
        elif not remainder.lists_all_steps or (is_last and dialogue.is_brief):
            continue
        elif procedure.way_forward and dialogue.is_brief:
            # The refused steps are left out, so that nobody types them.
            yield indented_line("warning", f"refused: {procedure.title}: {procedure.why}", 0)
            yield from instruction_lines(procedure.way_forward)
        else:
            yield indented_line("plain", f"next{place}, as root:", 0)
            yield from procedure_lines(procedure)


def _place(work: ManualWork, dialogue: RepairDialogue) -> str:
    return f" on {work.node}" if dialogue.names_nodes else ""


def _what_was_changed(
    outcome: RepairOutcome, diagnosis: Diagnosis, dialogue: RepairDialogue
) -> Iterator[Piece]:
    if outcome.results:
        return
    if outcome.why_no_changes and outcome.shown:
        yield "plain", f"Nothing was changed: {outcome.why_no_changes}."
    elif dialogue.consent.approved and not (outcome.missed or outcome.failed):
        yield "plain", "Nothing was changed: no approved work is left to do."
    elif diagnosis.report.findings and not outcome.shown and dialogue.report_options.select:
        yield (
            "plain",
            "Nothing was changed. If another problem must be repaired first, omit --select.",
        )
    elif (outcome.shown or diagnosis.report.causes) and not outcome.is_worse:
        yield "plain", "Nothing was changed."


def _state(
    outcome: RepairOutcome, diagnosis: Diagnosis, before: Diagnosis | None, *, lasts: bool
) -> list[Piece]:
    # A cluster that has lost its resources would pass for a working one.
    is_changed: Piece = "error", "The cluster is not as before."
    if remaining_outages(outcome, diagnosis):
        return [is_changed]
    unconfirmed = unconfirmed_services(outcome)
    if outcome.is_worse:
        is_down = bool(service_overview(diagnosis.snapshots).outages)
        sentences = state_sentences(diagnosis, before, unconfirmed=unconfirmed) if is_down else []
        return [*sentences, is_changed]
    problem = _intended_standby(outcome, diagnosis)
    return state_sentences(diagnosis, before, problem, unconfirmed=unconfirmed, lasts=lasts)


def _how_to_enable(to_enable: Mapping[str, tuple[str, ...]]) -> Iterator[str]:
    """Says that the next boot will stop the cluster on these nodes again, and how to prevent that."""
    for units in dict.fromkeys(to_enable.values()):
        nodes = listed(node for node in to_enable if to_enable[node] == units)
        verb = "are" if units[1:] else "is"
        yield f"{listed(units)} {verb} disabled on {nodes}, and will be down again after the next boot."
        yield in_order(f"To prevent that, run on {nodes}", sh("systemctl enable {}", units))


def _intended_standby(outcome: RepairOutcome, diagnosis: Diagnosis) -> str:
    """Returns a sentence about a standby, if that is all that the run has left."""
    view = best_member_view(diagnosis.snapshots)
    if (
        view is None
        or len(outcome.jobs(Reason.LEFT_ALONE)) > 1
        or not is_left_alone(outcome, diagnosis)
    ):
        return ""
    nodes = [node.name for node in view.state.nodes if node.standby]
    return f"{nodes[0]} is still in standby, which may be intentional." if len(nodes) == 1 else ""


def _still_wrong(
    outcome: RepairOutcome, diagnosis: Diagnosis, dialogue: RepairDialogue
) -> Iterator[str]:
    """Yields the problems that the top of the screen does not have. A failure is never left to the
    recommendations, as the next failover would meet its cause."""
    if not outcome.results:
        return
    retries = [result.retry for result in outcome.results if result.retry]
    is_unchanged = bool(retries) and all(item.has_failed_as_before for item in retries)
    is_down = bool(service_overview(diagnosis.snapshots).outages)
    kept = [] if is_down else [cause for cause in diagnosis.report.causes if failed_nodes(cause)]
    unfinished = {item.resource for item in retries if item.unfinished}
    for cause in kept:
        failures = failed_nodes(cause)
        if not (dialogue.has_explained(failures) and unfinished.isdisjoint(failures)):
            yield f"still wrong: {cause.finding.finding.message}"
            continue
        for resource, nodes in failures.items():
            yield f"still wrong: {resource} has failed on {listed(nodes)}, for the reason above"
    others = (cause for cause in diagnosis.report.causes if cause not in kept)
    current = {cause.finding.code for cause in others if is_current_problem(cause.findings)}
    for reported in (cause.reported for cause in short_causes(diagnosis)):
        is_repetition = is_unchanged and is_down and dialogue.has_advised_on(reported)
        if reported.code in current and not (is_repetition or dialogue.has_shown(reported)):
            yield f"still wrong: {reported.finding.message}"


def _remarks(
    outcome: RepairOutcome,
    remainder: Remainder,
    way: NextSteps,
    planner: RepairPlanner,
    dialogue: RepairDialogue,
) -> Iterator[str]:
    diagnosis = planner.diagnosis
    for result in outcome.results:
        if result.succeeded and result.job.is_temporary:
            yield f"change {dialogue.number(result.job)} will only last until the next reboot"
        if result.retry and (nodes := result.retry.still_untried(diagnosis.snapshots)):
            yield f"{result.retry.resource} has not been started on {listed(nodes)} since it failed there"
    if dialogue.is_brief:
        needless = (dialogue.number(change) for change in outcome.no_longer_needed)
        yield from (
            f"change {number} was no longer needed"
            for number in needless
            if number in dialogue.accepted
        )
    if remainder.referral and remainder.referral.is_awaited:
        yield f"this node will continue automatically as soon as it sees {listed(remainder.referral.nodes)}"
    yield from _doubt_after_join(outcome, dialogue)
    operation = judge_operation(diagnosis.report, service_overview(diagnosis.snapshots))
    if operation.is_running and (unexamined := unexamined_remark(diagnosis)):
        yield unexamined
    for item in outcome.announcements:
        if item.is_sent:
            yield f"announced to clients: {item.address} is on {item.node}"
        elif item.error:
            yield f"{item.address} could not be announced: {item.error}"
    if not _intended_standby(outcome, diagnosis):
        names = (
            job_name(job, with_node=dialogue.names_nodes) for job in outcome.jobs(Reason.LEFT_ALONE)
        )
        yield from (
            f"not done, because the current state may be intentional: {name}" for name in names
        )
    if codes := codes_left_on_other_nodes(outcome, planner.scope):
        command = dialogue.diagnose_command("--fix", "--select", ",".join(codes))
        yield in_order("before the next failover, run this on each of the other nodes", command)
    # While something is down, a person gets one step.
    if not (dialogue.is_brief and way.steps and has_problem(diagnosis)):
        with_steps = (work for work in remainder.to_follow if work.procedure.steps)
        unlisted = () if remainder.lists_all_steps else with_steps
        others = [work for work in (*unlisted, *remainder.to_mention) if work != way.work]
        yield from _left_to_do(others, dialogue)
    yield from left_out_lines(outcome, dialogue)
    for node_plan in outcome.last_plan.by_node.values():
        yield from (f"bug in hadoctor, please report it: {broken}" for broken in node_plan.broken)
    yield from _cleanups_to_type(outcome, dialogue)
    if way.work and way.work.procedure.way_forward:
        yield f"refused: {way.work.procedure.title}: {way.work.procedure.why}"


def _cleanups_to_type(outcome: RepairOutcome, dialogue: RepairDialogue) -> Iterator[str]:
    """Yields the cleanups that a person may want all the same, and warns of those in a script's log."""
    for cleanup in outcome.last_plan.typed_cleanups:
        if cleanup.is_suggested:
            warning = f" ({cleanup.warning})" if cleanup.warning else ""
            command = joined(" && ", (sh("{}", words) for words in cleanup.commands))
            yield instruction("", command, condition=f"if you know that the cause is gone{warning}")
        elif cleanup.warning and not dialogue.asks:
            yield f"before you run the cleanup of {cleanup.resource}: {cleanup.warning}"


def _doubt_after_join(outcome: RepairOutcome, dialogue: RepairDialogue) -> Iterator[str]:
    """Yields what may run twice unnoticed after a join.

    Pacemaker has probed all nodes since, and a person has accepted the rest with the join."""
    done = (result.job for result in outcome.results if result.succeeded)
    joins = [join for job in done for join in job.prediction.joins if join.has_services]
    if nodes := sorted({name for join in joins for name in join.unread_nodes}):
        if outcome.ssh_failed:
            yield (
                f"hadoctor could not check {listed(nodes)}, so a second instance of a service"
                " might be running there"
            )
        else:
            doubt = f"A second instance of a service might be running on {listed(nodes)}."
            yield in_order(f"{doubt} To check, run", dialogue.all_nodes_command)
    services = sorted({id_ for join in joins for id_ in join.unsearched_services})
    if services and (not dialogue.asks or any(join.unchecked_starts for join in joins)):
        yield f"hadoctor could not check whether a second instance of {listed(services)} is running"


def _left_to_do(works: Sequence[ManualWork], dialogue: RepairDialogue) -> Iterator[str]:
    for work in works:
        procedure, place = work.procedure, _place(work, dialogue)
        if procedure.way_forward:
            yield f"refused{place}: {procedure.title}: {procedure.why}"
        elif procedure.cures:
            command = dialogue.diagnose_command("--fix", "--select", selection_of(procedure))
            yield in_order(f"left to do{place}: {procedure.title}", command)
        else:
            yield f"left to do{place}: {procedure.title}"


def left_out_lines(outcome: RepairOutcome, dialogue: RepairDialogue) -> Iterator[str]:
    for job, why in left_out_jobs(outcome, Reason.NEEDS_REVIEW, Reason.OUT_OF_SCOPE):
        doubts = "".join(f"; {doubt.why}" for doubt in job.prediction.doubts)
        yield f"skipped, because {why}: {job_name(job, with_node=dialogue.names_nodes)}{doubts}"
    for change, why in outcome.missed:
        place = f" on {change.node}" if change.node and dialogue.names_nodes else ""
        yield f"approved, but not done{place}: {change.title}: {why}"


def _delay_remark(reported: Reported, outcome: RepairOutcome) -> str:
    """Returns a remark for a clock that is not synchronised yet, if the run has restored that node's time
    source. An NTP service only notices that when it next polls its sources."""
    restored = {
        node
        for result in outcome.results
        if ClusterEvent.TIME_SOURCE in result.job.events
        for node in result.job.changed_nodes
    }
    nodes = reported.on or tuple(sorted(restored))
    is_about_clock = conditions_of(reported) == Condition.CLOCK_UNSYNCHRONISED
    if not (is_about_clock and restored and restored.issuperset(nodes)):
        return ""
    return (
        f". After the repair on {listed(nodes)}, this can last until the NTP service"
        " polls its sources again"
    )


def _other_findings(
    outcome: RepairOutcome, diagnosis: Diagnosis, dialogue: RepairDialogue
) -> Iterator[str]:
    """Yields what else is wrong. While a problem lasts, only the repairs that wait for its end get a line."""
    causes = diagnosis.report.causes
    is_urgent = any(is_current_problem(cause.findings) for cause in causes)
    if is_urgent and (postponed := outcome.jobs(Reason.POSTPONED)):
        codes = [*dict.fromkeys(job.selection for job in postponed)]
        count, them = plural(len(codes), "unrelated repair"), "them" if codes[1:] else "it"
        yield f"{count} can wait; --select {','.join(codes)} offers {them} now"
    if not outcome.results or outcome.failed or is_urgent:
        return
    rest = [cause for cause in causes if cause.finding not in remaining_failures(diagnosis)]
    serious = serious_causes(rest)
    for cause in serious[:_MAX_SERIOUS_CAUSES]:
        yield f"also wrong: {cause.finding.finding.message}{_delay_remark(cause.finding, outcome)}"
    if unlisted := serious[_MAX_SERIOUS_CAUSES:]:
        yield f"also wrong: {plural(len(unlisted), 'more problem')}"
    command = dialogue.diagnose_command()
    recommendations = plural(len(rest) - len(serious), "recommendation")
    if serious:
        more = f", and {recommendations}" if rest != serious else ""
        yield in_order(f"to see what to do about that{more}", command)
    elif rest:
        yield in_order(f"{recommendations} can wait", command)


def undo_line(outcome: RepairOutcome, dialogue: RepairDialogue) -> str:
    """Returns the one command that undoes the changes of this run, the latest first."""
    offer = undo_offer(outcome)
    if not offer.reversible:
        return ""
    numbers = [str(dialogue.number(result.job)) for result in offer.lasting]
    limits = [f"except change {listed(numbers)}"] if numbers else []
    if offer.may_cut_off:
        limits.append("refused if it would cut a node off")
    if offer.needs_no_quorum:
        limits.append("refused while the cluster has quorum")
    label = f"undo ({'; '.join(limits)})" if limits else "undo"
    return in_order(label, dialogue.undo_of(offer.reversible))
