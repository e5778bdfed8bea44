"""The picture of one cluster: a table with a row for each resource and a column for each node."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence

from hadoctor.facts.node.cluster import NodeState
from hadoctor.facts.node.links import KnetLinks
from hadoctor.facts.node.running import QuorumState, RunningMap
from hadoctor.finding import Severity
from hadoctor.model.links import NodelistNode
from hadoctor.model.votes import Votes
from hadoctor.phrase import listed
from hadoctor.report.html.clusters import (
    Cells,
    DrawnCluster,
    Mark,
    Row,
    View,
    first_fact,
    rows,
    views,
)
from hadoctor.report.html.markup import Html, bullets, collapsible, join, styled, tag
from hadoctor.report.human import describe_moves, down_reasons, loss_outcome
from hadoctor.report.text import Piece, plural
from hadoctor.scheduler.moves import DownResource
from hadoctor.scheduler.verdict import Loss

MAX_CELLS = 200_000
"""The size above which no table is drawn; see `picture`."""
MAX_CONSTRAINTS = 6
"""The maximum number of constraints that are listed below the name of a resource."""
LETTERS = {None: "-"} | {mark: chr(ord("a") + number) for number, mark in enumerate(Mark)}
"""The letter for each mark. page.js gets a row as one letter for its status and one for each node."""
BUTTONS = {"now": "Now", "online": "All nodes online"}
LEGEND = {
    Mark.STARTS: "here instead",
    Mark.MOVES: "although its node is not lost",
    Mark.TAKES_OVER: "takes over the promoted role",
    Mark.UNKNOWN: "on a node whose state is unknown",
}
NO_CELLS = Cells({})
"""The cells of a resource that a view does not have."""


def picture(cluster: DrawnCluster, severities: Mapping[str, Severity]) -> Html:
    """Returns the section for a cluster. `severities` has the worst severity of each resource with
    findings."""
    all_views = list(views(cluster))
    columns = cluster.members()
    table_rows = rows(cluster.pacemaker) if cluster.pacemaker else []
    first_view_cells = all_views[0].cells if all_views else {}
    known = {row.id for row in table_rows}
    table_rows += [Row(id_, "") for id_ in first_view_cells if id_ not in known]
    used = (node for view in all_views for cells in view.cells.values() for node in cells.nodes)
    columns |= {node: None for node in used if node not in columns}
    if not columns and not table_rows:
        return Html()
    # The table has a cell for each node and resource. The square of the nodes is added so that a cluster
    # with very many nodes is too large even without resources.
    if len(columns) * (len(table_rows) + len(columns)) > MAX_CELLS:
        return join(tag("p", "This cluster is too large to draw."), prediction_details(cluster))
    names = list(columns)
    heads = (_node_heading(name, all_views, degraded=cluster.degraded) for name in names)
    body = (
        _table_row(row, first_view_cells.get(row.id, NO_CELLS), names, severities)
        for row in table_rows
    )
    table = tag(
        "table",
        tag("thead", tag("tr", tag("th", tag("small", "node"), scope="col"), *heads)),
        tag("tbody", *membership(cluster, columns), class_="membership"),
        tag("tbody", *body, class_="resources"),
        aria_label=f"Resources and nodes of {cluster.name}",
    )
    captions = (
        tag("div", caption(view, cluster), hidden=view is not all_views[0]) for view in all_views
    )
    return tag(
        "section",
        tag("div", tag("h2", cluster.name), _controls(all_views), class_="bar"),
        tag("div", *captions, class_="captions", aria_live="polite"),
        tag("div", table, class_="scroll", tabindex=0, role="group", aria_label="Table"),
        _legend(all_views, table_rows),
        prediction_details(cluster),
        _script_data(all_views, table_rows, names),
        class_="cluster",
    )


def _button(number: int, *children: str) -> Html:
    return tag("button", *children, data_view=number, disabled=True)


def _controls(all_views: Sequence[View]) -> Html:
    if len(all_views) < 2:
        return Html()
    buttons = (_button(n, BUTTONS[view.key]) for n, view in enumerate(all_views) if not view.loss)
    hint = tag("small", "or choose a node to lose") if all_views[-1].loss else ""
    only = tag("label", tag("input", type="checkbox"), " only changes", hidden=True)
    return tag("div", *buttons, hint, only, class_="controls", hidden=True)


def _node_heading(name: str, all_views: Sequence[View], *, degraded: bool) -> Html:
    """Returns the column heading of a node.

    It shows the predicted result of losing the node, unless the cluster is `degraded`, which means that it
    has a problem already. "survives" above the last remaining node would invite someone to reboot it."""
    for number, view in enumerate(all_views):
        if view.loss and view.loss.node == name:
            result = tag("small", "if lost: ", styled([loss_result(view.loss)]))
            return tag(
                "th", _button(number, tag("b", name), " ", "" if degraded else result), scope="col"
            )
    return tag("th", tag("b", name), scope="col")


def _table_row(
    row: Row, cells: Cells, columns: Sequence[str], severities: Mapping[str, Severity]
) -> Html:
    ids = [name for name in (row.id, *row.clone_ids) if name in severities]
    flag = ""
    if ids:
        worst = max(severities[name] for name in ids)
        flag = tag(
            "button",
            "i" if worst is Severity.INFO else "!",
            class_=worst.word,
            value=" ".join(ids),
            title=f"Findings about {row.id}",
            aria_label=f"{worst.word} findings",
        )
    more = (
        [f"{len(row.constraints) - MAX_CONSTRAINTS} more"]
        if row.constraints[MAX_CONSTRAINTS:]
        else []
    )
    head = tag(
        "th",
        *(tag("i", class_=line) for line in row.line_classes),
        tag("span", row.id),
        " ",
        _mark("em", cells.status),
        flag,
        " ",
        tag("small", "; ".join((row.kind, *row.constraints[:MAX_CONSTRAINTS], *more))),
        scope="row",
    )
    marks = (
        _mark("td", cells.nodes[column]) if column in cells.nodes else EMPTY_CELL
        for column in columns
    )
    row_class = "group" if row.is_group else "inner" if row.is_nested else ""
    return tag("tr", head, *marks, class_=row_class)


def _mark(element: str, mark: Mark | None) -> Html:
    return tag(element, mark.value, class_=mark.name.lower()) if mark else tag(element)


def _legend(all_views: Sequence[View], table_rows: Sequence[Row]) -> Html:
    used = {
        mark for view in all_views for cells in view.cells.values() for mark in cells.nodes.values()
    }
    items = [
        join(_mark("span", mark), " ", words) for mark, words in LEGEND.items() if mark in used
    ]
    if any(row.line_classes for row in table_rows):
        items += [
            join(tag("i", class_="order"), "order"),
            join(tag("i", class_="with"), "colocation"),
        ]
    return bullets(items, "legend")


def _script_data(
    all_views: Sequence[View], table_rows: Sequence[Row], columns: Sequence[str]
) -> Html:
    """Returns the data from which page.js fills the table when the user switches to another view."""

    def letters(cells: Cells) -> str:
        marks = (cells.status, *map(cells.nodes.get, columns))
        return "".join(LETTERS[mark] for mark in marks).rstrip("-")

    data = {
        "marks": {LETTERS[mark]: (mark.name.lower(), mark.value) for mark in Mark},
        "views": [
            {
                "key": view.key,
                # Column 0 has the names of the resources.
                "lost": columns.index(view.loss.node) + 1 if view.loss else None,
                "rows": [letters(view.cells.get(row.id, NO_CELLS)) for row in table_rows],
            }
            for view in all_views
        ],
    }
    # A `<` in a name could end the script element.
    text = json.dumps(data, separators=(",", ":")).replace("<", "\\u003c")
    return tag("script", Html(text), type="application/json")


EMPTY_CELL = tag("td")


def membership(cluster: DrawnCluster, columns: Mapping[str, NodelistNode | None]) -> Iterator[Html]:
    # A cluster from files has no observed nodes.
    if cluster.observed_nodes:
        yield _membership_row(
            "state now", "", (_state_cell(cluster, *column) for column in columns.items())
        )
    corosync = cluster.corosync
    if corosync is None or not corosync.nodes:
        return
    names = {node.nodeid: name for name, node in columns.items() if node}
    down_links = set(_down_links(cluster))
    for link in sorted({number for node in corosync.nodes for number in node.addresses}):
        cells = []
        for node in columns.values():
            if node is None or link not in node.addresses:
                cells.append(EMPTY_CELL)
                continue
            lost = [name for id_, name in names.items() if (link, node.nodeid, id_) in down_links]
            words = "down" if len(lost) == len(names) - 1 else f"down to {listed(lost)}"
            note = tag("b", words, class_="error") if lost else ""
            cells.append(tag("td", node.addresses[link].text, " ", note, class_="link"))
        yield _membership_row(f"link {link}", corosync.transport, cells)
    if corosync.votes.uses_votequorum:
        votes = (tag("td", str(node.votes)) if node else EMPTY_CELL for node in columns.values())
        yield _membership_row("votes", _quorum(corosync.votes), votes)


def _membership_row(name: str, note: str, cells: Iterable[Html]) -> Html:
    return tag("tr", tag("th", name, " ", tag("small", note), scope="row"), *cells)


def _quorum(votes: Votes) -> str:
    if votes.device:
        return "plus a quorum device"
    if votes.two_node_in_force:
        return "two_node: 1 is enough"
    tie_breaker = ", tie breaker" if votes.tie_breaking else ""
    return f"quorum: {votes.quorum} of {votes.expected_at_startup}{tie_breaker}"


def _down_links(cluster: DrawnCluster) -> Iterator[tuple[int, int, int]]:
    """Yields each link that a node reports as down, with the ids of its ends in both orders."""
    for observer in cluster.observed_nodes:
        links, running = first_fact(KnetLinks, observer), first_fact(RunningMap, observer)
        if links and running and running.local_node:
            for link in links.links:
                if link.enabled and not link.connected:
                    yield link.link, running.local_node.nodeid, link.nodeid
                    yield link.link, link.nodeid, running.local_node.nodeid


def _state_cell(cluster: DrawnCluster, name: str, node: NodelistNode | None) -> Html:
    quorums = [first_fact(QuorumState, observer) for observer in cluster.observed_nodes]
    status = (
        next((node_state for node_state in cluster.state.nodes if node_state.name == name), None)
        if cluster.state
        else None
    )
    if status is None and node and node.nodeid and quorums[0] and quorums[0].voters:
        status = NodeState(name, any(voter.nodeid == node.nodeid for voter in quorums[0].voters))
    if status is None:
        return tag("td", "unknown", class_="dim")
    errors = {
        "unclean": status.unclean,
        "offline": not status.online and not status.unclean,
        "no quorum": any(
            quorum and node and quorum.nodeid == node.nodeid and not quorum.quorate
            for quorum in quorums
        ),
    }
    warnings = {
        "pending": status.pending,
        "standby": status.standby,
        "maintenance": status.maintenance,
    }
    words = [word for word, holds in (errors | warnings).items() if holds]
    style = "error" if any(errors.values()) else "warning" if words else "good"
    return tag("td", ", ".join(words) or "online", class_=style)


NO_LIMIT = 1_000_000
CHANGES = {
    Mark.STARTS: "started elsewhere",
    Mark.TAKES_OVER: "promoted elsewhere",
    Mark.MOVES: "moved from other nodes",
}


def loss_result(loss: Loss) -> Piece:
    if loss.unchecked:
        return "warning", "not checked"
    # `loss_outcome` would give the number of resources that are down. The verdict counts a group once, while the
    # table shows each member, so the number would not match the rows.
    return ("error", "outage") if loss.down and loss.running else loss_outcome(loss)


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
    head = tag("b", f"Without {loss.node}: ", styled([loss_result(loss)]))
    return join(tag("p", head, more), _down_list(loss.down), bullets(notes))


def _down_list(down: tuple[DownResource, ...]) -> Html:
    lines = list(down_reasons(down, NO_LIMIT))
    return join(bullets(lines[:4]), collapsible(f"{len(lines) - 4} more", bullets(lines[4:])))
