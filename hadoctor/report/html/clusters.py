"""Finds the clusters of a run that get a picture on the page."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from enum import Enum
from itertools import islice, product
from typing import NamedTuple, TypeVar

from hadoctor.facts.groups import pair_configurations
from hadoctor.facts.node.cluster import ClusterState, ResourceState, by_resource
from hadoctor.facts.node.running import QuorumState
from hadoctor.facts.peers import group_peers
from hadoctor.facts.subject import NODE, PACEMAKER, Subject
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import NodelistNode
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import Colocation, ConstraintMember, Order
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.relations import constraint_pairs, is_promoted, make_name_resolver
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.scheduler.verdict import Loss, Placement, Verdict

T = TypeVar("T")


class DrawnCluster(NamedTuple):
    """A cluster that gets a picture on the page."""

    files: tuple[Subject, ...]
    """Its Pacemaker configuration and its corosync.conf, if they are known."""
    observed_nodes: tuple[Subject, ...] = ()
    """The nodes whose state is known. The picture shows what the first one sees."""
    verdict: Verdict | None = None
    """The scheduler's prediction for the loss of each node, if there is one."""
    has_problem: bool = False
    """Whether there is a current problem. Pacemaker may be unaware of it, as with a lost quorum device."""

    @property
    def corosync(self) -> Corosync | None:
        return first_fact(Corosync, *self.files)

    @property
    def pacemaker(self) -> Pacemaker | None:
        return first_fact(Pacemaker, *self.files)

    @property
    def state(self) -> ClusterState | None:
        return first_fact(ClusterState, *self.observed_nodes[:1])

    @property
    def degraded(self) -> bool:
        """Returns whether the cluster may be in a worse state than the predictions assume, which is that
        all nodes are online and nothing has failed. A cluster that is only known from files is not
        degraded."""
        state = self.state
        if state is None or self.has_problem:
            return bool(self.observed_nodes)
        all_nodes_ready = all(node.is_steady_member and not node.standby for node in state.nodes)
        return not (all_nodes_ready and state.quorate) or bool(
            state.failures or state.fail_counts or state.failed_probes
        )

    @property
    def path(self) -> str:
        return (*self.files, *self.observed_nodes)[0].input.path

    @property
    def name(self) -> str:
        setting = self.pacemaker.property("cluster-name") if self.pacemaker else None
        configured = self.corosync.text("totem.cluster_name") if self.corosync else None
        return configured or (setting.value if setting else None) or self.path

    def members(self) -> dict[str, NodelistNode | None]:
        """Returns the nodelist entry of each node that runs corosync, by its name in Pacemaker."""
        ids = (
            {member.name: member.id for member in self.pacemaker.members if member.name}
            if self.pacemaker
            else {}
        )
        if self.state:
            ids |= {node.name: node.id for node in self.state.nodes if node.type == "member"}
        by_id = {id_: name for name, id_ in ids.items()}
        spelled = {name.lower(): name for name in ids}
        entries: dict[str, NodelistNode | None] = {}
        for node in sorted(self.corosync.nodes if self.corosync else (), key=lambda n: n.position):
            # An entry is matched to Pacemaker's node by its name in any case, or by its id if it has no
            # name.
            unnamed = None if node.name else by_id.get(str(node.nodeid))
            entries.setdefault(spelled.get(node.label.lower()) or unnamed or node.label, node)
        others = (*ids, *(self.verdict.nodes if self.verdict else ()))
        return entries | {name: None for name in others if name not in entries}


def first_fact(kind: type[T], *subjects: Subject) -> T | None:
    """Returns the fact of this kind from the first subject that knows it, or None."""
    candidates = (subject.facts.get(kind) for subject in subjects)
    return next((value for value in candidates if isinstance(value, kind)), None)


def clusters_of(subjects: Sequence[Subject]) -> Iterator[DrawnCluster]:
    """Yields the clusters of a run: first those with the facts of nodes, then those that are only known from
    configuration files. A subject is an input with its facts."""
    nodes = [subject for subject in subjects if subject.scope == NODE]
    files = [subject for subject in subjects if subject.is_whole_configuration]
    for peers in _group_peers(nodes):
        observers = sorted(peers, key=_reliability, reverse=True)
        node_files = [
            file for file in files if file.saved_facts_path == observers[0].saved_facts_path
        ]
        node_files.sort(key=lambda file: file.scope != PACEMAKER)
        yield DrawnCluster(tuple(node_files), tuple(observers))
    saved = {node.saved_facts_path for node in nodes}
    seen: set[bytes] = set()
    for corosync, cib in pair_configurations(
        file for file in files if file.saved_facts_path not in saved
    ):
        pair = tuple(file for file in (cib, corosync) if file is not None)
        texts = {file.source.data for file in pair if file.source}
        # Each node has a copy of the same files, so files with a content that was seen before are not drawn
        # again.
        if not texts <= seen:
            seen |= texts
            yield DrawnCluster(pair)


def _group_peers(nodes: Sequence[Subject]) -> Iterator[list[Subject]]:
    """Yields the nodes grouped by cluster. A node that belongs to no cluster forms a group of its own."""
    ungrouped = {node.saved_facts_path: node for node in nodes}
    if len(nodes) > 1:
        for peers in group_peers(nodes).clusters:
            files = (member.file for member in (*peers.members, *peers.unconfigured))
            yield [ungrouped.pop(file) for file in files if file in ungrouped]
    yield from ([node] for node in ungrouped.values())


def _reliability(node: Subject) -> tuple[bool, bool, int, bool]:
    """Returns a sort key for how reliable a node's view is. The largest partition with quorum knows best
    what runs."""
    quorum = first_fact(QuorumState, node) or QuorumState(quorate=False)
    state = first_fact(ClusterState, node)
    return bool(state), (state or quorum).quorate, quorum.total, bool(first_fact(Corosync, node))


CONTAINER_AGENT_SUFFIXES = (":docker", ":podman", ":rkt")
"""The endings of the agents that run the container of a bundle."""


class Mark(Enum):
    """The state of a resource in a table cell. The value is the text shown, and the name is the CSS
    class."""

    RUNS = "runs"
    PROMOTED = "promoted"
    LEFT = "was here"
    """The resource ran on this node before the loss."""
    STARTS = "starts"
    """The resource starts on this node because of the loss."""
    MOVES = "moves too"
    """The resource moves to this node, although it did not run on the lost one."""
    TAKES_OVER = "promotes"
    DEMOTED = "demotes"
    FAILED = "failed"
    BUSY = "pending"
    UNKNOWN = "last seen"
    DOWN = "down"
    STOPPED = "stopped"
    UNPROMOTED = "not promoted"


class Cells(NamedTuple):
    """One resource in one view."""

    nodes: dict[str, Mark]
    """The mark in the column of each node."""
    status: Mark | None = None
    """The mark next to the name, if the resource runs nowhere or has lost its promoted instance."""


class View(NamedTuple):
    """One state of the table: now, with all nodes online, or without one node."""

    key: str
    """The name of the view in the URL of the page."""
    cells: dict[str, Cells]
    """The cells of each resource, by its id."""
    loss: Loss | None = None
    """The simulated loss of a node that the view shows, if any."""


def views(cluster: DrawnCluster) -> Iterator[View]:
    """Yields the views of a cluster. The page opens with the first."""
    if cluster.observed_nodes:
        yield View("now", _current_cells(cluster.state) if cluster.state else {})
    verdict = cluster.verdict
    if verdict is None or verdict.unchecked:
        return
    resources = cluster.pacemaker.resources if cluster.pacemaker else {}
    left_inactive = {id_ for id_, resource in resources.items() if resource.is_left_inactive}
    yield View(
        "online",
        {
            placed.resource: _placement_cells(placed, placed.resource in left_inactive)
            for placed in verdict.placement
        },
    )
    for loss in verdict.losses:
        yield View(
            f"without-{loss.node}", dict(_cells_after_loss(loss, verdict, left_inactive)), loss
        )


def _placement_cells(placed: Placement, left_inactive: bool) -> Cells:
    if not placed.nodes:
        return Cells({}, Mark.STOPPED if left_inactive else Mark.DOWN)
    return Cells(
        {node: Mark.PROMOTED if node in placed.promoted else Mark.RUNS for node in placed.nodes}
    )


def _cells_after_loss(
    loss: Loss, verdict: Verdict, left_inactive: set[str]
) -> Iterator[tuple[str, Cells]]:
    before = {placed.resource: placed for placed in verdict.placement}
    for new in loss.placement:
        old = before.get(new.resource, Placement(new.resource))
        marks, status = _placement_cells(new, new.resource in left_inactive and not old.nodes)
        for node in new.nodes:
            if (node in new.promoted) != (node in old.promoted):
                marks[node] = Mark.TAKES_OVER if node in new.promoted else Mark.DEMOTED
            elif node not in old.nodes:
                marks[node] = (
                    Mark.MOVES if old.nodes and loss.node not in old.nodes else Mark.STARTS
                )
        if new.nodes and old.promoted and not new.promoted:
            status = Mark.UNPROMOTED
        yield new.resource, Cells(dict.fromkeys(old.nodes, Mark.LEFT) | marks, status)


def _current_cells(state: ClusterState) -> dict[str, Cells]:
    # A resource in a bundle runs on a guest node, which is named like the bundle's connection resource. It
    # is drawn in the column of the cluster node that has this connection.
    hosts = {
        resource.id: resource.nodes[0]
        for resource in state.resources
        if resource.parent_kind == "bundle" and resource.nodes
    }
    online_nodes = state.online_names
    cells: dict[str, Cells] = {}
    for instances_of_resource in by_resource(state):
        name, first = instances_of_resource.id, instances_of_resource.first
        # The container stands for the bundle. The connection and the address that Pacemaker creates for a
        # bundle get no row.
        if first.parent_kind == "bundle" and first.parents:
            bundle = first.parents[0]
            if first.agent.endswith(CONTAINER_AGENT_SUFFIXES):
                name = bundle
            elif first.agent.endswith(":remote") or name.startswith(f"{bundle}-ip-"):
                continue
        marks = cells[name].nodes if name in cells else {}
        for instance in instances_of_resource.instances:
            for node in instance.nodes:
                host = hosts.get(node, node)
                marks[host] = _mark(instance) if host in online_nodes else Mark.UNKNOWN
        idle = Mark.DOWN if instances_of_resource.should_run else Mark.STOPPED
        cells[name] = Cells(marks, None if marks else idle)
    return cells


def _mark(instance: ResourceState) -> Mark:
    if instance.failed:
        return Mark.FAILED
    # A role such as Starting or Stopping means that an action is under way.
    if instance.role.endswith("ing"):
        return Mark.BUSY
    return Mark.PROMOTED if is_promoted(instance.role) else Mark.RUNS


MAX_LANES = 4
"""The number of constraint lines that fit next to the names. Further constraints are only shown as text."""
MAX_DEPENDENCIES = 20_000
"""The maximum number of pairs of dependent resources that `rows` considers. Large resource sets have very
many."""


class Row(NamedTuple):
    """A row of the table, for a primitive, group or bundle."""

    id: str
    kind: str
    """The agent, or `group`, with the clone around it."""
    clone_ids: tuple[str, ...] = ()
    """The ids of the clones that this row also represents."""
    is_group: bool = False
    """Whether this is a group, of which only the members have cells."""
    is_nested: bool = False
    """Whether the resource is inside a group or bundle, and therefore indented."""
    constraints: tuple[str, ...] = ()
    """The constraints of the resource as text."""
    line_classes: tuple[str, ...] = ()
    """The CSS classes of each segment of a constraint line in this row."""


class RowDependency(NamedTuple):
    """An order or colocation between two resources. `line_class` is empty if no line is drawn for it."""

    dependent: Resource
    primary: Resource
    words: str
    """The constraint as text, such as `after db`."""
    line_class: str


def rows(pacemaker: Pacemaker) -> list[Row]:
    dependencies = list(dict.fromkeys(islice(_dependencies(pacemaker), MAX_DEPENDENCIES)))
    table_rows = [
        _row(resource)
        for top in _sort_resources(pacemaker, dependencies)
        for resource in top.walk()
        if not _is_clone(resource)
    ]
    index = {name: n for n, row in enumerate(table_rows) for name in (row.id, *row.clone_ids)}
    words: list[list[str]] = [[] for _ in table_rows]
    spans = set()
    for dependency in dependencies:
        if dependency.dependent.id in index and dependency.primary.id in index:
            start, end = index[dependency.primary.id], index[dependency.dependent.id]
            words[end].append(dependency.words)
            if dependency.line_class and start != end:
                spans.add((abs(end - start), start, end, dependency.line_class))
    lanes: list[dict[int, str]] = [{} for _ in range(MAX_LANES)]
    # A span begins with its length, so short lines get the lanes first.
    for _, start, end, style in sorted(spans):
        _draw_line(lanes, start, end, style)
    return [
        row._replace(
            constraints=tuple(words[n]), line_classes=tuple(lane[n] for lane in lanes if n in lane)
        )
        for n, row in enumerate(table_rows)
    ]


def _draw_line(lanes: list[dict[int, str]], start: int, end: int, style: str) -> None:
    """Draws a line in the first lane that is free in all its rows, or not at all if there is none.

    Each row has its own segment, so that lines survive wrapped text and page breaks. A lane maps row
    numbers to classes of page.css: `l0` to `l3` is the lane, `top` and `end` are the outer segments, and
    `tip` has the arrowhead of an order."""
    span = range(min(start, end), max(start, end) + 1)
    for number, lane in enumerate(lanes):
        if not any(row in lane for row in span):
            lane.update(dict.fromkeys(span, f"{style} l{number}"))
            lane[span[0]] += " top"
            lane[span[-1]] += " end"
            lane[end] += " tip"
            return


def _is_clone(resource: Resource) -> bool:
    return resource.kind not in ("primitive", "group", "bundle")


def _row(resource: Resource) -> Row:
    kind = resource.agent.type if resource.agent else resource.kind
    parent = resource.parent
    clone = parent if parent is not None and _is_clone(parent) else None
    return Row(
        resource.id,
        f"{kind}, clone {clone.id}" if clone else kind,
        (clone.id,) if clone else (),
        is_group=resource.kind == "group",
        # `clone` is the parent or None, so the two only differ if the parent is not a clone.
        is_nested=parent is not clone,
    )


def _dependencies(pacemaker: Pacemaker) -> Iterator[RowDependency]:
    resolve_name = make_name_resolver(pacemaker)
    for order in pacemaker.orders:
        for first, second in constraint_pairs(order):
            for later, earlier in product(resolve_name(second.name), resolve_name(first.name)):
                yield RowDependency(later, earlier, *_describe_order(order, first, second))
    for colocation in pacemaker.colocations:
        if not colocation.score:
            continue
        for dependent, primary in constraint_pairs(colocation):
            for follower, leader in product(
                resolve_name(dependent.name), resolve_name(primary.name)
            ):
                yield RowDependency(
                    follower, leader, *_describe_colocation(colocation, dependent, primary)
                )


def _describe_order(
    order: Order, first: ConstraintMember, second: ConstraintMember
) -> tuple[str, str]:
    """Returns the text of an order, and the CSS class of its line. Only a mandatory order gets a line."""
    mode = order.mode.lower()
    action = (first.role or "start").lower()
    then_action = (second.role or action).lower()
    words = f"after {first.name}" if action == "start" else f"after {action} of {first.name}"
    words = words if then_action == "start" else f"{then_action} {words}"
    return (words, "order") if mode == "mandatory" else (f"{words} ({mode})", "")


def _describe_colocation(
    colocation: Colocation, dependent: ConstraintMember, primary: ConstraintMember
) -> tuple[str, str]:
    """Returns the text of a colocation, and the CSS class of its line. Only a mandatory colocation on the
    same node gets a line."""
    score = colocation.score or 0
    attribute = colocation.element.get("node-attribute")
    words = (
        _role(dependent),
        "preferably" if abs(score) < values.INFINITY else "",
        "with" if score > 0 else "not with",
        _role(primary),
        primary.name,
        f"(by {attribute})" if attribute else "",
    )
    drawn = score >= values.INFINITY and not attribute
    return " ".join(filter(None, words)), "with" if drawn else ""


def _role(member: ConstraintMember) -> str:
    role = (member.role or "").lower()
    return "" if role == "started" else role


def _sort_resources(
    pacemaker: Pacemaker, dependencies: Sequence[RowDependency]
) -> Iterator[Resource]:
    """Yields each top-level resource after those that it needs, followed by those that need it. Cycles are
    cut."""
    prerequisites: dict[Resource, list[Resource]] = {}
    dependents: dict[Resource, list[Resource]] = {}
    for dependency in dependencies:
        dependent, primary = dependency.dependent.outermost, dependency.primary.outermost
        # `_dependencies` yields the orders first, so an order wins against a colocation in the other
        # direction.
        if dependency.line_class and dependent not in prerequisites.get(primary, ()):
            prerequisites.setdefault(dependent, []).append(primary)
            dependents.setdefault(primary, []).append(dependent)
    # `waiting` is a stack, with the fence devices at the bottom so that they come last. `path` follows the
    # prerequisites depth first.
    waiting = sorted(pacemaker.top_level_resources, key=lambda resource: resource.is_fencing)[::-1]
    seen: set[Resource] = set()
    while waiting:
        path = [] if (first := waiting.pop()) in seen else [first]
        while path:
            seen.add(path[-1])
            earlier = next(
                (resource for resource in prerequisites.get(path[-1], ()) if resource not in seen),
                None,
            )
            if earlier is None:
                waiting += reversed(dependents.get(path[-1], ()))
                yield path.pop()
            else:
                path.append(earlier)
