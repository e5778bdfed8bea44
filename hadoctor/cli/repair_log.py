"""What the end of a script's log repeats: each result, what was wrong, and the reason for the exit code.
A person gets it with -v."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.cli.exit import Exit
from hadoctor.cli.exit_code import failing_severity
from hadoctor.cli.repair_dialogue import RepairDialogue
from hadoctor.command import in_order
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.urgency import when_of
from hadoctor.phrase import listed
from hadoctor.repair.achievements import repaired_causes
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.outcome import Reason, RepairOutcome
from hadoctor.repair.remainder import Remainder, has_worked, is_only_advice
from hadoctor.report.job_result import failure_state
from hadoctor.rule import When

_WHY_LEFT_OUT = {
    Reason.NEEDS_REVIEW: "it needs a terminal without --yes, or an approved plan",
    Reason.OUT_OF_SCOPE: "it needs --fix-cluster",
    Reason.POSTPONED: "it can wait until the service is restored",
    Reason.LEFT_ALONE: "the service is running without it",
    Reason.WITHHELD: "it would interrupt a running service, so it needs --select",
    Reason.SAME_ERROR: "it may lose writes, and a retry has failed with the same error",
}


def left_out_jobs(outcome: RepairOutcome, *reasons: Reason) -> Iterator[tuple[Job, str]]:
    """Yields the jobs that the run has not offered for these reasons, or for any, each with its reason."""
    for reason in reasons or _WHY_LEFT_OUT:
        yield from ((job, _WHY_LEFT_OUT[reason]) for job in outcome.jobs(reason))


def log_lines(
    outcome: RepairOutcome,
    remainder: Remainder,
    diagnosis: Diagnosis,
    dialogue: RepairDialogue,
    exit_code: int,
) -> Iterator[str]:
    yield from _results(outcome, dialogue)
    for cause in repaired_causes(outcome, diagnosis.report):
        nodes = f"each of {listed(cause.nodes)}" if cause.nodes[1:] else listed(cause.nodes)
        place = f" on {nodes}" if cause.nodes and dialogue.names_nodes else ""
        yield f"was wrong{place}: {cause.message}"
    if remainder.unrepaired:
        is_past = when_of(remainder.unrepaired[0]) is When.PAST
        label = "reported about the past" if is_past else "still found"
        yield f"{label}: {_first_of([str(item) for item in remainder.unrepaired])}"
    if remainder.later_defects:
        yield f"for later: {_first_of(remainder.later_defects)}"
    if remainder.later_codes:
        command = dialogue.diagnose_command("--fix", "--select", ",".join(remainder.later_codes))
        label = "to repair that" if remainder.later_defects else "to repair what is left"
        yield in_order(label, command)
    if exit_code and (outcome.failed or not outcome.why_no_changes):
        yield f"exit code {exit_code:d}: {_why_not_clean(exit_code, outcome, diagnosis, dialogue)}"


def _results(outcome: RepairOutcome, dialogue: RepairDialogue) -> Iterator[str]:
    """Yields one line for each change that was planned."""

    def name(title: str, node: str) -> str:
        needs_node = node and dialogue.names_nodes and not title.endswith(f" on {node}")
        return f"{title} (on {node})" if needs_node else title

    for result in outcome.results:
        title = name(result.job.title, result.job.node)
        if not (result.succeeded or result.resumed):
            yield f"failed: {title}"
            yield f"  {failure_state(result)}; the reason is above"
        elif result.awaited:
            yield f"done as far as possible without {listed(result.awaited)}: {title}"
        else:
            yield f"done: {title}"
    for change in outcome.no_longer_needed:
        yield f"no longer needed: {name(change.title, change.node)}"
    if any(item.refusal for item in outcome.not_run.values()) and not outcome.results:
        return  # The lines right above say why nothing was applied.
    for change, why in outcome.not_tried:
        yield f"skipped: {name(change.title, change.node)}: {why}"


def _why_not_clean(
    exit_code: int, outcome: RepairOutcome, diagnosis: Diagnosis, dialogue: RepairDialogue
) -> str:
    if outcome.is_worse:
        return "a change had an effect that you did not accept, or its effect could not be checked"
    if outcome.failed:
        return "a change has failed, or could not be made"
    if outcome.missed:
        return "an approved change was not made"
    if exit_code == Exit.INTERNAL:
        return "a rule has crashed"
    lowest = failing_severity(dialogue.report_options)
    if exit_code != Exit.FINDINGS or lowest is None:
        return "not everything could be checked"
    left = [item for item in diagnosis.report.with_changes().findings if item.severity >= lowest]
    if has_worked(outcome, diagnosis):
        if all(map(is_only_advice, left)):
            return "recommendations remain, but the repair has worked"
        return "another problem remains, but the repair has worked"
    codes = list(dict.fromkeys(item.code for item in left))
    return f"{listed(codes)} {'is' if len(codes) == 1 else 'are'} still found"


def _first_of(texts: Sequence[str]) -> str:
    return f"{texts[0]} (and {len(texts) - 1} more)" if texts[1:] else texts[0]
