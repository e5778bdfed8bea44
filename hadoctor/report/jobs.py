"""Shows the plan of `diagnose --fix-cluster`, and the plans that are left for single nodes."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from hadoctor.phrase import PREDICTION_HEADING
from hadoctor.repair.distribute import (
    ChosenVersion,
    FileVersion,
    ManualTransfer,
    Proposal,
    Transfer,
    transfer_commands,
)
from hadoctor.repair.jobs import Job, RepairPlan
from hadoctor.repair.plan import Plan
from hadoctor.repair.procedure import Urgency
from hadoctor.repair.rollout.actions import Install, PeerCopy, Rollout, flatten
from hadoctor.repair.step import Repair
from hadoctor.repair.wanted import ManualStep
from hadoctor.report import repairs
from hadoctor.report.text import HANG, Lines, Piece, difference, indented_line, plural, printable


def choice_lines(planned: RepairPlan) -> Lines:
    """Yields, for each file that differs between nodes, which version is chosen and why. A file is left out
    if a job already cures the finding about it. The transfers are left out too, as `jobs_document` shows
    them."""
    settled = {symptom.code for job in planned.jobs for symptom in job.cures}
    rollouts = (job.work for job in planned.jobs if isinstance(job.work, Rollout))
    actions = (action for rollout in rollouts for action in flatten(rollout.actions))
    paths = {
        action.path
        for action in actions
        if isinstance(action, Install) and isinstance(action.content, PeerCopy)
    }
    for proposal in planned.proposals:
        installed = any(path.endswith(proposal.file) for path in paths)
        # If no version was chosen, a rollout may still copy one for a reason of its own, and then "hadoctor
        # does not choose" must not be shown.
        if proposal.code not in settled and (
            isinstance(proposal.choice, ChosenVersion) or not installed
        ):
            yield from distribution_document(proposal._replace(transfers=()))


def job_title(job: Job) -> str:
    return f"on {job.node}: {job.title}" if isinstance(job.work, Repair) else job.title


def jobs_document(jobs: Sequence[Job], first: int = 1) -> Lines:
    """Yields the numbered plan. `first` is the number of the first job."""
    if not jobs:
        return
    yield [("plain", f"plan: {plural(len(jobs), 'more change' if first > 1 else 'change')}")]
    yield []
    for number, job in enumerate(jobs, first):
        yield [("code", f"{number}. "), HANG, ("code", printable(job_title(job)))]
        if isinstance(job.work, Repair):
            yield from repairs.repair_details(job.work)
        elif isinstance(job.work, Rollout):
            yield from _rollout_lines(job, job.work)
        else:
            yield from transfer_details(job.work)
        if job.intent:
            yield indented_line("warning", f"note: {job.intent}, so --yes needs --select")
        yield []


def postponed_codes(planned: RepairPlan) -> str:
    """Returns the codes of the findings whose procedures can wait, as a value for --select. Such procedures
    are only planned if the user selects them."""
    procedures = (procedure for node in planned.by_node.values() for procedure in node.procedures)
    later = (procedure for procedure in procedures if procedure.urgency is Urgency.LATER)
    return ",".join(dict.fromkeys(cure.code for procedure in later for cure in procedure.cures))


def nothing_planned(planned: RepairPlan) -> str:
    """Returns the message for a cluster that has problems but no planned repair."""
    if codes := postponed_codes(planned):
        return f"nothing is planned: follow the 'fix' lines above, or add --select {codes}"
    return "--fix-cluster has no repair for this: follow the 'fix' lines above"


def _rollout_lines(job: Job, work: Rollout) -> Lines:
    codes = ", ".join(dict.fromkeys(cure.code for cure in job.cures))
    disruption = repairs.describe_disruption(job.disruption)
    yield indented_line("dim", f"for {codes}; {disruption}" if codes else disruption)
    yield from repairs.rollout_document(work)
    if job.preview:
        yield indented_line("note", PREDICTION_HEADING)
        yield from (indented_line("plain", line, 5) for line in job.preview)
    if job.stops_cluster:
        yield indented_line("warning", "note: this stops the cluster on all nodes at once")
    yield indented_line("dim", "each step is checked first; at any surprise, hadoctor goes back")


def job_object(job: Job) -> dict[str, Any]:
    return {
        "title": job.title,
        "node": job.node or None,
        "cures": [{"code": cure.code, "message": cure.message} for cure in job.cures],
        "disruption": job.disruption.word,
        "stops_cluster": job.stops_cluster,
        "intent": job.intent or None,
        "preview": list(job.preview),
        "shows": _work_lines(job.work),
    }


def _work_lines(work: Transfer | Repair | Rollout) -> list[str]:
    if isinstance(work, Repair):
        return [line for step in work.steps for line in repairs.step_lines(step)]
    if isinstance(work, Rollout):
        return [
            line for step in repairs.rollout_steps(work) for line in (step.text, *step.difference)
        ]
    return transfer_changes(work)


def distribution_document(proposal: Proposal) -> Lines:
    yield indented_line("code", f"{proposal.file} is not the same on all nodes", 0)
    for version in proposal.versions:
        yield indented_line("plain", f"{version.names}: {_describe_version(version, proposal)}")
    if proposal.missing:
        yield indented_line("plain", f"{', '.join(proposal.missing)}: missing")
    choice = proposal.choice
    if isinstance(choice, ChosenVersion):
        yield indented_line(
            "good", f"proposed: the version of {choice.version.names}; {choice.why}"
        )
    else:
        yield indented_line("warning", f"hadoctor does not choose: {choice.why}")
    for excluded in proposal.excluded:
        yield indented_line("warning", f"not for {excluded.node}: {excluded.why}")
    yield []
    for transfer in proposal.transfers:
        yield indented_line("code", f"plan: {transfer.order.title}", 0)
        yield from transfer_details(transfer)
        yield []
    for manual in proposal.manual:
        yield from manual_lines(manual)
    for transfers in proposal.alternatives:
        source = transfers[0].order.origin.node
        yield indented_line("code", f"by hand, if the {proposal.file} of {source} is correct:", 0)
        yield from _transfer_command_lines(transfers)


def manual_lines(manual: ManualTransfer) -> Lines:
    yield indented_line("code", f"by hand: {manual.transfer.order.title}", 0)
    yield indented_line("dim", f"why not automatic: {manual.why}")
    yield from _transfer_command_lines([manual.transfer])


def remaining_steps(title: str, steps: Iterable[ManualStep]) -> Lines:
    yield indented_line("code", title, 0)
    for step in steps:
        yield indented_line("plain", f"{step.node}: {step.text}")
        if step.command:
            yield _command(step.command)
    yield []


def node_plan_lines(plans: Mapping[str, Plan]) -> Lines:
    """Yields the plans to carry out on individual nodes. A plan that several nodes share is shown once."""
    nodes: dict[tuple[tuple[Piece, ...], ...], list[str]] = {}
    for name, plan in plans.items():
        urgent = tuple(
            procedure for procedure in plan.procedures if procedure.urgency is not Urgency.LATER
        )
        if lines := tuple(map(tuple, repairs.plan_document(plan._replace(procedures=urgent)))):
            nodes.setdefault(lines, []).append(name)
    for lines, names in nodes.items():
        first, *others = names
        how = "follow these steps"
        if plans[first].repairs:
            how = f"run 'hadoctor diagnose --fix', or {how} without its verification and rollback"
        yield indented_line("note", f"on {first}, as root: {how}", 0)
        if others:
            yield indented_line(
                "dim", f"then the same on {', '.join(others)}, if it is still needed", 0
            )
        yield from map(list, lines)


def _describe_version(version: FileVersion, proposal: Proposal) -> str:
    parts = (
        "another version" if proposal.versions.index(version) else "one version",
        f" (config_version {version.number})" if version.number else "",
        f"; {version.defect}" if version.defect else "",
    )
    return "".join(parts)


def transfer_details(transfer: Transfer) -> Lines:
    """Yields the lines below the title of a transfer, which copies a file from one node to another."""
    node = transfer.node
    yield from _colored_changes(transfer)
    if transfer.is_key:
        yield indented_line(
            "dim", f"{node} fetches the key with its own ssh; hadoctor sees only a digest"
        )
    if transfer.why_confirm:
        yield indented_line(
            "warning",
            f"note: {transfer.why_confirm}, so --yes needs --allow"
            f" {transfer.disruption.word}; nothing is restarted",
        )
    yield indented_line(
        "dim", f"{node} rolls it back if verification fails or the connection is lost"
    )


def _transfer_command_lines(transfers: Iterable[Transfer]) -> Lines:
    groups: dict[tuple[str, str], list[Transfer]] = {}
    for transfer in transfers:
        groups.setdefault(transfer_commands(transfer), []).append(transfer)
    for lines, group in groups.items():
        yield from _colored_changes(group[0])
        names = ", then on ".join(member.node for member in group)
        yield indented_line(
            "plain", f"As root on {names} (any secure way of copying can replace scp):"
        )
        yield from map(_command, lines)
    yield indented_line(
        "plain", "If this does not print 'installed', nothing was replaced. Diagnose again."
    )
    yield []


def _colored_changes(transfer: Transfer) -> Lines:
    return repairs.colored_lines(transfer_changes(transfer))


def transfer_changes(transfer: Transfer) -> list[str]:
    """Returns what a transfer changes: a diff, or only the sizes if the new content is not known, as for a
    key."""
    order = transfer.order
    old = printable(f"{transfer.node}:{order.path}")
    new = printable(f"{order.origin.node}:{order.origin.path}")
    if transfer.new is not None:
        return difference(transfer.old or b"", transfer.new, old, new)
    before = f"{order.before.size} bytes" if order.before else "missing"
    return [f"-{old} ({before})", f"+{new} ({order.after.size} bytes)"]


def _command(text: str) -> list[Piece]:
    """Returns the line for a command. It is never wrapped, so that it can be copied."""
    return [("plain", f"     $ {printable(text)}")]


def distribution_object(proposal: Proposal) -> dict[str, Any]:
    """Returns the proposal for a file as a JSON object."""
    choice = proposal.choice
    return {
        "file": proposal.file,
        "versions": [
            {
                "nodes": version.nodes,
                "config_version": version.number or None,
                "defect": version.defect or None,
            }
            for version in proposal.versions
        ],
        "missing": proposal.missing,
        "chosen": choice.version.nodes if isinstance(choice, ChosenVersion) else None,
        "why": choice.why,
        "transfers": [_transfer_object(transfer) for transfer in proposal.transfers],
        "by_hand": [
            {**_transfer_object(transfer), "why": why} for transfer, why in proposal.manual
        ],
        "left_out": [excluded._asdict() for excluded in proposal.excluded],
        "alternatives": [
            [*map(_transfer_object, transfers)] for transfers in proposal.alternatives
        ],
    }


def _transfer_object(transfer: Transfer) -> dict[str, Any]:
    return {
        "title": transfer.order.title,
        "node": transfer.node,
        "from": transfer.order.origin.node,
        "path": transfer.order.path,
        "disruption": transfer.disruption.word,
        "shows": transfer_changes(transfer),
        "commands": transfer_commands(transfer),
    }
