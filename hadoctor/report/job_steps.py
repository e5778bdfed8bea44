"""Shows the steps of a job: each command, and each line that is written. The full form adds the checks and
the means of rollback."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import groupby

from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.work.actions import Rollout
from hadoctor.repair.work.cib_patch import wait_step
from hadoctor.repair.work.step import NO_OP, Repair, Run, WriteFile
from hadoctor.report import repairs
from hadoctor.report.distribution import transfer_changes, transfer_details
from hadoctor.report.rollout import rollout_document, rollout_steps
from hadoctor.report.text import Lines, indented_line


def short_steps(job: Job) -> Lines:
    work = job.work
    if isinstance(work, Repair):
        yield from _repair_steps(work)
    elif isinstance(work, Rollout):
        yield from _rollout_steps(work, job.title)
    elif not work.is_key:  # A key has no lines to show.
        yield from _changed_lines(transfer_changes(work))


def full_steps(job: Job) -> Lines:
    work = job.work
    if isinstance(work, Repair):
        yield from repairs.repair_details(work)
    elif isinstance(work, Rollout):
        codes = ", ".join(dict.fromkeys(cure.code for cure in job.cures))
        disruption = repairs.describe_disruption(job.disruption)
        yield indented_line("dim", f"for {codes}; {disruption}" if codes else disruption)
        yield from rollout_document(work)
        yield indented_line(
            "dim", "hadoctor checks each step first, and rolls back if anything unexpected happens"
        )
    else:
        yield from transfer_details(work)
    for item in job.prediction.not_predicted:
        if item.is_postponed:
            yield indented_line("dim", f"not predicted yet: {item.why}")
    if job.intent or job.needs_person:
        limit = "does not apply it" if job.needs_person else "needs --select"
        yield indented_line("dim", f"--yes {limit}")


def _repair_steps(repair: Repair) -> Lines:
    for step in repair.steps:
        if isinstance(step, WriteFile):
            verb = "create" if step.before is None else "delete" if step.after is None else "change"
            yield indented_line("plain", f"{verb} {step.path}:")
            yield from _changed_lines(repairs.step_lines(step))
        elif not (isinstance(step, Run) and step.do in (NO_OP, wait_step().do)):
            yield from repairs.colored_step(step)


def _rollout_steps(rollout: Rollout, title: str) -> Lines:
    """Yields the steps that change something. Those without a diff or a command share a line."""
    steps = [step for step in rollout_steps(rollout) if not step.only_checks]
    if len(steps) == 1 and not steps[0].difference and steps[0].text == title:
        return
    for stands_alone, group in groupby(
        steps, lambda step: bool(step.difference) or step.has_command
    ):
        if not stands_alone:
            yield indented_line("plain", "; ".join(step.text for step in group))
            continue
        for step in group:
            yield indented_line("plain", f"{step.text}:" if step.difference else step.text)
            yield from _changed_lines(step.difference)


def _changed_lines(diff: Sequence[str]) -> Lines:
    """Yields the lines that a diff removes and adds, without its header and the lines around them."""
    body: Iterable[str] = diff[2:] if diff and diff[0].startswith("--- ") else diff
    return repairs.colored_lines(line for line in body if line.startswith(("-", "+")))
