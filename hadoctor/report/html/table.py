"""The picture of one cluster: a table with a row for each resource and a column for each node."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence

from hadoctor.finding import Severity
from hadoctor.report.html.captions import caption, loss_result, prediction_details
from hadoctor.report.html.clusters import DrawnCluster
from hadoctor.report.html.markup import Html, bullets, join, styled, tag
from hadoctor.report.html.membership import EMPTY_CELL, membership
from hadoctor.report.html.rows import Row, rows
from hadoctor.report.html.views import Cells, Mark, View, views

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
