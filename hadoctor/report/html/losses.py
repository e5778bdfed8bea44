"""The verdict in words: above the table for the chosen view, and below it for all nodes."""

from __future__ import annotations

from hadoctor.report.frame import Piece
from hadoctor.report.html.clusters import Cluster
from hadoctor.report.html.markup import Html, bullets, folded, join, styled, tag
from hadoctor.report.html.views import Mark, View
from hadoctor.report.text import plural
from hadoctor.report.verdict import destinations, outcome, reasons
from hadoctor.scheduler.moves import Down
from hadoctor.verdict.types import Loss

ALL = 1_000_000
CHANGES = {
    Mark.STARTS: "started elsewhere",
    Mark.TAKES_OVER: "promoted elsewhere",
    Mark.MOVES: "moved from other nodes",
}


def result(loss: Loss) -> Piece:
    if loss.unchecked:
        return "warning", "not checked"
    # No number: the verdict counts a group once, and the table shows each member.
    return ("error", "outage") if loss.down and loss.running else outcome(loss)


def caption(view: View, cluster: Cluster) -> Html:
    loss = view.loss
    if view.key == "now":
        witness = cluster.witnesses[0]
        name = witness.input.path.removeprefix(witness.prefix)
        doubt = ""
        if cluster.pacemaker and not cluster.state:
            doubt = " Where resources run is unknown."
        elif cluster.state and not cluster.state.quorate:
            doubt = " It has no quorum, so resources may be running on nodes that it cannot see."
        return tag("p", f"As {name} sees it.", doubt)
    if loss is None:
        never = cluster.verdict.never if cluster.verdict else ()
        return join(tag("p", "Predicted with all nodes online."), _down(never))
    counts = (
        (sum(mark in cells.nodes.values() for cells in view.cells.values()), words)
        for mark, words in CHANGES.items()
    )
    changes = "".join(f"; {plural(n, 'resource')} {words}" for n, words in counts if n)
    fenced = f" {loss.node} is fenced first." if loss.fenced else ""
    return join(_warning(cluster), _loss(loss, f"{changes}.{fenced}"))


def details(cluster: Cluster) -> Html:
    verdict = cluster.verdict
    if verdict is None or verdict.unchecked:
        why = verdict.unchecked if verdict else "no Pacemaker configuration is known"
        return tag("p", f"The loss of a node was not simulated: {why}.", class_="dim")
    assumed = ["all nodes are online and nothing has failed", *verdict.assumed]
    each = (_loss(loss, destinations(loss.moves, ALL)) for loss in verdict.losses)
    return join(
        tag("p", f"Predictions are by {verdict.program}, and assume:", class_="dim"),
        bullets(assumed, "dim"),
        folded("The loss of each node, as text", _warning(cluster), *each),
    )


def _warning(cluster: Cluster) -> Html:
    text = "This assumes that all nodes are online and healthy. It may not hold now."
    return tag("p", tag("b", text), class_="warning") if cluster.degraded else Html()


def _loss(loss: Loss, more: str) -> Html:
    said = {one.why for one in loss.down}
    notes = [note for note in (loss.unchecked, *loss.notes) if note and note not in said]
    head = tag("b", f"Without {loss.node}: ", styled([result(loss)]))
    return join(tag("p", head, more), _down(loss.down), bullets(notes))


def _down(down: tuple[Down, ...]) -> Html:
    lines = list(reasons(down, ALL))
    return join(bullets(lines[:4]), folded(f"{len(lines) - 4} more", bullets(lines[4:])))
