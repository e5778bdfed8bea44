"""Shows the plan for files that differ between nodes: their versions, the choice, and what each node
gets."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from hadoctor.collect.sudo_user import as_typed
from hadoctor.command import instruction, prefixed
from hadoctor.repair.choose.copies import ManualTransfer, Proposal
from hadoctor.repair.choose.transfer import Transfer, TransferCommands, transfer_commands
from hadoctor.repair.choose.versions import ChosenVersion, FileVersion
from hadoctor.repair.plan.cluster import ManualStep
from hadoctor.repair.plan.node_steps import IF_CHECKED, success_check
from hadoctor.report import repairs
from hadoctor.report.command_rows import instruction_lines
from hadoctor.report.text import Lines, Piece, difference, indented_line, printable


def distribution_document(proposal: Proposal) -> Lines:
    yield indented_line("code", proposal.symptom.message, 0)
    for version in proposal.versions:
        yield indented_line("plain", f"{version.names}: {_describe_version(version, proposal)}")
    if proposal.missing:
        yield indented_line("plain", f"{', '.join(proposal.missing)}: missing")
    choice = proposal.choice
    if isinstance(choice, ChosenVersion):
        yield indented_line(
            "good", f"proposed: the version from {choice.version.names}, because {choice.why}"
        )
    else:
        yield indented_line("warning", f"hadoctor cannot choose a version: {choice.why}")
    for excluded in proposal.excluded:
        yield indented_line("warning", f"not for {excluded.node}: {excluded.why}")
    yield []
    for manual in proposal.manual:
        yield from manual_lines(manual)
    for transfers in proposal.alternatives:
        source = transfers[0].order.origin.node
        yield indented_line(
            "code", f"to copy it manually, if {proposal.file} on {source} is correct:", 0
        )
        yield from _transfer_command_lines(transfers)


def manual_lines(manual: ManualTransfer) -> Lines:
    yield indented_line("code", f"manual repair: {manual.transfer.order.title}", 0)
    yield indented_line("dim", f"why not automatic: {manual.why}")
    yield from _transfer_command_lines([manual.transfer])


def remaining_steps(title: str, steps: Iterable[ManualStep]) -> Lines:
    yield indented_line("code", title, 0)
    for step in steps:
        yield indented_line("plain", prefixed(f"{step.node}: ", step.text))
        if step.command:
            yield _command(step.command)
    yield []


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
    if transfer.why_confirm:
        yield indented_line(
            "warning",
            f"note: {transfer.why_confirm}, so --yes needs --allow {transfer.disruption.word}"
            " (nothing will be restarted)",
        )
    yield indented_line(
        "dim", f"{node} will roll it back if verification fails or the connection is lost"
    )


def _transfer_command_lines(transfers: Iterable[Transfer]) -> Lines:
    groups: dict[TransferCommands, list[Transfer]] = {}
    for transfer in transfers:
        groups.setdefault(transfer_commands(transfer), []).append(transfer)
    for (copy, checks, install), group in groups.items():
        yield from _colored_changes(group[0])
        names = ", then on ".join(member.node for member in group)
        steps = (
            instruction(
                "Copy the file with scp or in another secure way, and check it",
                copy,
                *map(success_check, checks),
                node=names,
            ),
            instruction("", install, condition=IF_CHECKED.capitalize(), node=names),
        )
        yield from instruction_lines(steps)
    yield indented_line("plain", "If a check fails, install nothing, and diagnose again.")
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
    return [("plain", "     $ "), ("plain", as_typed(printable(text)))]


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
        "commands": transfer_commands(transfer).for_a_program,
    }
