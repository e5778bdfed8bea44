"""Shows whether the cluster survives the loss of each node, and why not."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING

from hadoctor.report.text import Piece, plural, printable

if TYPE_CHECKING:
    from hadoctor.finding import Reported
    from hadoctor.scheduler.moves import Move
    from hadoctor.scheduler.stopped import DownResource
    from hadoctor.scheduler.verdict import Loss, Verdict


MAX_NAMES = 8
"""The maximum number of moves, and of resources with the same reason, shown without -v."""


def verdict_lines(
    verdicts: Iterable[Verdict], verbose: bool, displayed: Iterable[Reported] = ()
) -> Iterator[list[Piece]]:
    """Yields the verdicts. A reason that one of the `displayed` findings gives is not repeated."""
    verdicts, displayed = list(verdicts), list(displayed)
    if not verdicts:
        yield [("plain", "verdict: "), ("dim", "no Pacemaker configuration given")]
    for verdict in verdicts:
        yield []
        shortened = _with_references(verdict, displayed)
        yield from _cluster_verdict_lines(shortened, 1_000_000 if verbose else MAX_NAMES)


def _with_references(verdict: Verdict, displayed: Iterable[Reported]) -> Verdict:
    """Returns the verdict with a reference to a finding instead of each reason that the finding gives."""
    from hadoctor.facts.simulation import Outage

    references = {
        (data.lost_node, name): f"see {reported.code} above"
        for reported in displayed
        if isinstance(data := reported.finding.data, Outage)
        and reported.finding.at.source.name == verdict.path
        for name in data.resources
    }

    def shortened(down: tuple[DownResource, ...], lost: str) -> tuple[DownResource, ...]:
        return tuple(
            entry._replace(why=references.get((lost, entry.resource), entry.why)) for entry in down
        )

    losses = (
        loss._replace(
            down=shortened(loss.down, loss.node),
            notes=tuple(
                note for note in loss.notes if all(note != entry.why for entry in loss.down)
            ),
        )
        for loss in verdict.losses
    )
    return verdict._replace(always_down=shortened(verdict.always_down, ""), losses=tuple(losses))


def _cluster_verdict_lines(verdict: Verdict, limit: int) -> Iterator[list[Piece]]:
    path = printable(verdict.path)
    if verdict.unchecked:
        yield [
            ("path", path),
            ("plain", ": verdict: "),
            ("warning", "not checked"),
            ("plain", f": {printable(verdict.unchecked)}"),
        ]
        return
    nodes = plural(len(verdict.nodes), "node")
    yield [
        ("path", path),
        ("plain", f": verdict of {printable(verdict.program)}, with {nodes} online"),
    ]
    for down in down_reasons(verdict.always_down, limit):
        yield [("warning", "  never starts"), ("plain", f": {printable(down)}")]
    for loss in verdict.losses:
        yield from _loss_lines(loss, limit)
    if not verdict.losses:
        yield [("plain", "  no resource is running, so the loss of a node will affect nothing")]
    for assumed in verdict.assumed:
        yield [("dim", f"  assumes: {printable(assumed)}")]


def _loss_lines(loss: Loss, limit: int) -> Iterator[list[Piece]]:
    head: Piece = ("code", f"  if {printable(loss.node)} fails")
    if loss.unchecked:
        yield [head, ("plain", ": "), ("warning", "not checked")]
        yield [("plain", f"    {printable(loss.unchecked)}")]
        return
    yield [head, ("plain", ": "), _loss_outcome(loss), ("plain", describe_moves(loss.moves, limit))]
    for down in down_reasons(loss.down, limit):
        yield [("plain", f"    down: {printable(down)}")]
    for note in loss.notes:
        yield [("dim", f"    {printable(note)}")]
    for doubt in loss.unverified[:limit]:
        yield [("dim", f"    not checked: {printable(doubt)}")]
    if more := loss.unverified[limit:]:
        yield [("dim", f"    not checked: {len(more)} more (-v shows them)")]


def _loss_outcome(loss: Loss) -> Piece:
    if loss.survived:
        caveat = ", as far as checked" if loss.unverified else ""
        return "good", f"the cluster will survive{caveat}"
    if not loss.down:
        return "error", "there will be an outage"
    if not loss.running:
        return "error", "everything will stop"
    return "error", f"{plural(len(loss.down), 'resource')} will be down"


def describe_moves(moves: tuple[Move, ...], limit: int) -> str:
    """Returns a suffix that says where the resources move, such as `; web, db will move to beta`."""
    by_target: dict[tuple[tuple[str, ...], bool], list[str]] = {}
    for move in moves:
        by_target.setdefault((move.to, move.promoted), []).append(move.resource)
    words = [
        f"{_format_names(names, limit)} will {'be promoted on' if promoted else 'move to'} {', '.join(to)}"
        for (to, promoted), names in by_target.items()
    ]
    if words[limit:]:
        words[limit:] = [f"and moves to {len(words) - limit} more places"]
    return printable(f"; {'; '.join(words)}" if words else "")


def down_reasons(down: tuple[DownResource, ...], limit: int) -> Iterator[str]:
    """Yields a line for each reason, with the resources that are down because of it."""
    by_reason: dict[str, list[str]] = {}
    for entry in down:
        by_reason.setdefault(entry.why, []).append(entry.resource)
    for number, (why, names) in enumerate(by_reason.items()):
        if number == limit:
            yield f"and more, for {len(by_reason) - limit} other reasons (-v shows them)"
            return
        yield f"{_format_names(names, limit)}: {why}"


def _format_names(names: list[str], limit: int) -> str:
    shown = ", ".join(names[:limit])
    return f"{shown} and {len(names) - limit} more" if names[limit:] else shown
