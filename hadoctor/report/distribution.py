"""The plan for files that differ: the versions of each file, the choice, and what each node gets."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from hadoctor.repair.distribute import Chosen, Manual, Proposal, Transfer, Version, commands
from hadoctor.repair.plan import Plan
from hadoctor.repair.procedure import Turn
from hadoctor.repair.wanted import Remaining
from hadoctor.report import plan as repairs
from hadoctor.report.difference import difference
from hadoctor.report.frame import HANG, Piece
from hadoctor.report.plan import Lines
from hadoctor.report.text import printable


def document(proposal: Proposal) -> Lines:
    yield _line("code", f"{proposal.file} is not the same on all nodes", 0)
    for version in proposal.versions:
        yield _line("plain", f"{version.names}: {_described(version, proposal)}")
    if proposal.missing:
        yield _line("plain", f"{', '.join(proposal.missing)}: missing")
    choice = proposal.choice
    if isinstance(choice, Chosen):
        yield _line("good", f"proposed: the version of {choice.version.names}; {choice.why}")
    else:
        yield _line("warning", f"hadoctor does not choose: {choice.why}")
    for unfit in proposal.unfit:
        yield _line("warning", f"not for {unfit.node}: {unfit.why}")
    yield []
    for transfer in proposal.transfers:
        yield _line("code", f"plan: {transfer.order.title}", 0)
        yield from details(transfer)
        yield []
    for manual in proposal.manual:
        yield from by_hand(manual)
    for transfers in proposal.alternatives:
        source = transfers[0].order.origin.node
        yield _line("code", f"by hand, if the {proposal.file} of {source} is correct:", 0)
        yield from _commands(transfers)


def by_hand(manual: Manual) -> Lines:
    yield _line("code", f"by hand: {manual.transfer.order.title}", 0)
    yield _line("dim", f"why not automatic: {manual.why}")
    yield from _commands([manual.transfer])


def still_to_do(title: str, steps: Iterable[Remaining]) -> Lines:
    yield _line("code", title, 0)
    for step in steps:
        yield _line("plain", f"{step.node}: {step.text}")
        if step.command:
            yield _command(step.command)
    yield []


def elsewhere(plans: Mapping[str, Plan]) -> Lines:
    """The plans of single nodes. What several nodes have in common is shown once."""
    nodes: dict[tuple[tuple[Piece, ...], ...], list[str]] = {}
    for name, plan in plans.items():
        urgent = tuple(one for one in plan.procedures if one.turn is not Turn.LATER)
        if lines := tuple(map(tuple, repairs.document(plan._replace(procedures=urgent)))):
            nodes.setdefault(lines, []).append(name)
    for lines, names in nodes.items():
        first, *others = names
        how = "follow these steps"
        if plans[first].repairs:
            how = f"run 'hadoctor diagnose --fix', or {how} without its verification and rollback"
        yield _line("note", f"on {first}, as root: {how}", 0)
        if others:
            yield _line("dim", f"then the same on {', '.join(others)}, if it is still needed", 0)
        yield from map(list, lines)


def _described(version: Version, proposal: Proposal) -> str:
    parts = (
        "another version" if proposal.versions.index(version) else "one version",
        f" (config_version {version.number})" if version.number else "",
        f"; {version.defect}" if version.defect else "",
    )
    return "".join(parts)


def details(transfer: Transfer) -> Lines:
    """What follows the title of a transfer."""
    node = transfer.node
    yield from _changes(transfer)
    if transfer.is_key:
        yield _line("dim", f"{node} fetches the key with its own ssh; hadoctor sees only a digest")
    if transfer.doubt:
        yield _line(
            "warning",
            f"note: {transfer.doubt}, so --yes needs --allow"
            f" {transfer.disruption.word}; nothing is restarted",
        )
    yield _line("dim", f"{node} rolls it back if verification fails or the connection is lost")


def _commands(transfers: Iterable[Transfer]) -> Lines:
    groups: dict[tuple[str, str], list[Transfer]] = {}
    for transfer in transfers:
        groups.setdefault(commands(transfer), []).append(transfer)
    for lines, group in groups.items():
        yield from _changes(group[0])
        names = ", then on ".join(one.node for one in group)
        yield _line("plain", f"As root on {names} (any secure way of copying can replace scp):")
        yield from map(_command, lines)
    yield _line(
        "plain", "If this does not print 'installed', nothing was replaced. Diagnose again."
    )
    yield []


def _changes(transfer: Transfer) -> Lines:
    return repairs.colored_lines(changes(transfer))


def changes(transfer: Transfer) -> list[str]:
    order = transfer.order
    old = printable(f"{transfer.node}:{order.path}")
    new = printable(f"{order.origin.node}:{order.origin.path}")
    if transfer.new is not None:
        return difference(transfer.old or b"", transfer.new, old, new)
    before = f"{order.before.size} bytes" if order.before else "missing"
    return [f"-{old} ({before})", f"+{new} ({order.after.size} bytes)"]


def _line(style: str, text: str, indent: int = 3) -> list[Piece]:
    return [("plain", " " * indent), HANG, (style, printable(text))]


def _command(text: str) -> list[Piece]:
    """Never wrapped, so that it can be copied."""
    return [("plain", f"     $ {printable(text)}")]


def machine(proposal: Proposal) -> dict[str, Any]:
    """The same for machines."""
    choice = proposal.choice
    return {
        "file": proposal.file,
        "versions": [
            {"nodes": one.nodes, "config_version": one.number or None, "defect": one.defect or None}
            for one in proposal.versions
        ],
        "missing": proposal.missing,
        "chosen": choice.version.nodes if isinstance(choice, Chosen) else None,
        "why": choice.why,
        "transfers": [_transfer_object(one) for one in proposal.transfers],
        "by_hand": [{**_transfer_object(one), "why": why} for one, why in proposal.manual],
        "left_out": [one._asdict() for one in proposal.unfit],
        "alternatives": [[*map(_transfer_object, some)] for some in proposal.alternatives],
    }


def _transfer_object(transfer: Transfer) -> dict[str, Any]:
    return {
        "title": transfer.order.title,
        "node": transfer.node,
        "from": transfer.order.origin.node,
        "path": transfer.order.path,
        "disruption": transfer.disruption.word,
        "shows": changes(transfer),
        "commands": commands(transfer),
    }
