"""Puts the verdict into words: above a cluster's table for the chosen view, and below it for all nodes."""

from __future__ import annotations

from hadoctor.report.html.clusters import DrawnCluster
from hadoctor.report.html.markup import Html, bullets, collapsible, join, styled, tag
from hadoctor.report.html.views import Mark, View
from hadoctor.report.text import Piece, plural
from hadoctor.report.verdict import describe_moves, down_reasons
from hadoctor.scheduler.stopped import DownResource
from hadoctor.scheduler.verdict import Loss

NO_LIMIT = 1_000_000
CHANGES = {
    Mark.STARTS: "started elsewhere",
    Mark.TAKES_OVER: "promoted elsewhere",
    Mark.MOVES: "moved from other nodes",
}


def loss_result(loss: Loss) -> Piece:
    if loss.unchecked:
        return "warning", "not checked"
    if loss.survived:
        return "good", "survives, as far as checked" if loss.unverified else "survives"
    # The number of resources that are down is left out. The verdict counts a group once, while the table
    # shows each member, so the number would not match the rows.
    return "error", "everything stops" if loss.down and not loss.running else "outage"


def caption(view: View, cluster: DrawnCluster) -> Html:
    loss = view.loss
    if view.key == "now":
        observer = cluster.observed_nodes[0]
        name = observer.input.path.removeprefix(observer.prefix)
        caveat = ""
        if cluster.pacemaker and not cluster.state:
            caveat = " Where resources run is unknown."
        elif cluster.state and not cluster.state.quorate:
            caveat = " It has no quorum, so resources may be running on nodes that it cannot see."
        return tag("p", f"As {name} sees it.", caveat)
    if loss is None:
        never = cluster.verdict.always_down if cluster.verdict else ()
        return join(tag("p", "Predicted with all nodes online."), _down_list(never))
    counts = (
        (sum(mark in cells.nodes.values() for cells in view.cells.values()), words)
        for mark, words in CHANGES.items()
    )
    changes = "".join(f"; {plural(n, 'resource')} {words}" for n, words in counts if n)
    fenced = f" {loss.node} is fenced first." if loss.fenced else ""
    return join(_degraded_warning(cluster), _loss_details(loss, f"{changes}.{fenced}"))


def prediction_details(cluster: DrawnCluster) -> Html:
    """Returns the text below the table: the assumptions, and the result of losing each node."""
    verdict = cluster.verdict
    if verdict is None or verdict.unchecked:
        why = verdict.unchecked if verdict else "no Pacemaker configuration is known"
        return tag("p", f"The loss of a node was not simulated: {why}.", class_="dim")
    assumed = ["all nodes are online and nothing has failed", *verdict.assumed]
    losses = (_loss_details(loss, describe_moves(loss.moves, NO_LIMIT)) for loss in verdict.losses)
    return join(
        tag("p", f"Predictions are by {verdict.program}, and assume:", class_="dim"),
        bullets(assumed, "dim"),
        collapsible("The loss of each node, as text", _degraded_warning(cluster), *losses),
    )


def _degraded_warning(cluster: DrawnCluster) -> Html:
    text = "This assumes that all nodes are online and healthy. It may not hold now."
    return tag("p", tag("b", text), class_="warning") if cluster.degraded else Html()


def _loss_details(loss: Loss, more: str) -> Html:
    explained = {down.why for down in loss.down}
    notes = [note for note in (loss.unchecked, *loss.notes) if note and note not in explained]
    notes += (f"not checked: {doubt}" for doubt in loss.unverified)
    head = tag("b", f"Without {loss.node}: ", styled([loss_result(loss)]))
    return join(tag("p", head, more), _down_list(loss.down), bullets(notes))


def _down_list(down: tuple[DownResource, ...]) -> Html:
    lines = list(down_reasons(down, NO_LIMIT))
    return join(bullets(lines[:4]), collapsible(f"{len(lines) - 4} more", bullets(lines[4:])))
