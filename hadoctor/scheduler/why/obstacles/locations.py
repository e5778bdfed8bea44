"""Obstacles in location constraints, or in the lack of one."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial

from hadoctor.command import sh
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import INFINITY, Location
from hadoctor.model.pacemaker.placement import ping_resources
from hadoctor.model.pacemaker.relations import is_promoted
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import listed, quoted
from hadoctor.scheduler.why.answer import Aim, Factor, FactorKind, Goal, RemedyStep, nodes_of
from hadoctor.scheduler.why.obstacles import (
    CibDraft,
    ClusterView,
    Obstacle,
    RemedyOption,
    mask_secret,
)
from hadoctor.syntax.element import Element

LEFTOVER_PREFIXES = ("cli-ban-", "cli-prefer-", "cli-standby-")
"""The prefixes of the ids of the locations that a move or ban leaves behind."""
PROMOTED = "Master"
"""The name of the promoted role. All releases of Pacemaker accept this older word."""


def location_obstacles(cluster: ClusterView, goal: Goal) -> Iterator[Obstacle]:
    pacemaker = cluster.pacemaker
    for location in pacemaker.locations:
        elsewhere = goal.node and (location.node or "").lower() != goal.node.lower()
        if _is_ban(location) or _is_exclusive(location) or (elsewhere and any(_scores(location))):
            yield LocationObstacle(cluster, location, goal)
    symmetric = pacemaker.property("symmetric-cluster")
    if symmetric and values.boolean(symmetric.value or "") is False:
        yield from (OptIn(cluster, resource, goal) for resource in pacemaker.top_level_resources)
    if goal.node and goal.resource:
        yield NoPreference(cluster, goal)


def _scores(location: Location) -> list[int]:
    """Returns the scores of a location. A score from an attribute can have any value, so it counts as
    negative."""
    rule_scores = (
        -1 if rule.get("score-attribute") else values.score(rule.get("score") or "0")
        for rule in location.rules
    )
    return [score or 0 for score in (rule_scores if location.rules else [location.score])]


def _is_ban(location: Location) -> bool:
    return min(_scores(location)) < 0


def _is_exclusive(location: Location) -> bool:
    return location.element.get("resource-discovery") == "exclusive"


def _resource_ids(cluster: ClusterView, location: Location) -> tuple[str, ...]:
    named = (cluster.pacemaker.resources_named(member.name) for member in location.members())
    return tuple(dict.fromkeys(resource.id for resources in named for resource in resources))


def move_options(cluster: ClusterView, goal: Goal) -> list[RemedyOption]:
    """Returns the remedy that moves the resource, which leaves a constraint.

    A clone can only have its promoted role moved."""
    resource, promoted = cluster.pacemaker.resources[goal.resource], goal.aim is Aim.PROMOTED
    moved = resource.outermost

    def edit(draft: CibDraft) -> None:
        if not moved.clone:
            draft.remove_constraint(f"cli-prefer-{moved.id}")
        draft.add_location(moved.id, goal.node, "INFINITY", PROMOTED if promoted else "")

    if not moved.clone:
        text = (
            f"move it, and remove the constraint later with: {cluster.shell.clear_move(moved.id)}"
        )
        return [RemedyOption(RemedyStep(text, (cluster.shell.move(moved.id, goal.node),)), edit)]
    command = cluster.shell.locate(moved.id, goal.node, "INFINITY", promoted=promoted)
    return [RemedyOption(RemedyStep(f"let '{moved.id}' prefer {goal.node}", (command,)), edit)]


class LocationObstacle(Obstacle):
    """A location constraint that bans a resource, or prefers another node."""

    def __init__(self, cluster: ClusterView, location: Location, goal: Goal) -> None:
        super().__init__(cluster)
        self.location, self.goal = location, goal
        self.resources, self.node = _resource_ids(cluster, location), location.node or ""
        self.kind = (
            FactorKind.BAN
            if _is_ban(location) or _is_exclusive(location)
            else FactorKind.PREFERENCE
        )
        if location.id.startswith(LEFTOVER_PREFIXES):
            self.kind = FactorKind.LEFTOVER

    def lift(self, draft: CibDraft) -> None:
        draft.remove_constraint(self.location.id)

    def as_factor(self) -> Factor:
        location = self.location
        names = [member.name for member in location.members()]
        subject = quoted(names) if names else f"resources that match '{location.pattern}'"
        if tags := [name for name in names if name not in self.cluster.pacemaker.resources]:
            kind = "tag" if tags[0] in self.cluster.pacemaker.tags else "template"
            subject = f"{quoted(self.resources)} (through {kind} {quoted(tags)})"
        roles = (location.role, *(member.role for member in location.members()))
        if any(map(is_promoted, (*roles, *(rule.get("role") for rule in location.rules)))):
            subject = f"the promoted role of {subject}"
        scores = _scores(location)
        score = min(scores) if _is_ban(location) else max(scores)
        relevant_rules = [
            rule
            for rule, points in zip(location.rules, scores, strict=False)
            if (points < 0) == (score < 0)
        ]
        nodes = location.node or describe_matching_nodes(relevant_rules)
        if attribute := next(
            filter(None, (rule.get("score-attribute") for rule in relevant_rules)), None
        ):
            text = f"scores {subject} by the attribute '{attribute}' on {nodes}"
        elif score <= -INFINITY:
            text = f"bans {subject} from {nodes}"
        elif score >= 0 and _is_exclusive(location):
            text = f"limits {subject} to {nodes} (resource-discovery=exclusive)"
        else:
            text = (
                f"gives {subject} the score {'INFINITY' if score >= INFINITY else score} on {nodes}"
            )
        details = []
        if self.kind is FactorKind.LEFTOVER:
            details.append("it is left over from a move or ban")
        details += describe_attributes(self.cluster, relevant_rules)
        return self._factor(f"location '{location.id}' {text}", location.span, location.id, details)

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        cluster, location = self.cluster, self.location
        if self.kind is FactorKind.PREFERENCE and self.goal.resource:
            yield move_options(cluster, self.goal)
        if self.kind is FactorKind.BAN:
            banning = [
                rule
                for rule, score in zip(location.rules, _scores(location), strict=False)
                if score < 0
            ]
            yield [*attribute_options(cluster, banning, self.goal.node)]
        command = cluster.shell.delete_constraint(location.id)
        name = location.element.get("rsc") or ""
        clearable_ids = f"cli-prefer-{name}", f"cli-ban-{name}-on-{location.node}"
        others = (other for other in cluster.pacemaker.locations if other is not location)
        # `clear_move` removes all constraints that moves and bans of the resource have left, so it is
        # proposed only if this is the only one.
        if location.id in clearable_ids and not any(
            other.id.startswith(LEFTOVER_PREFIXES) and other.element.get("rsc") == name
            for other in others
        ):
            command = cluster.shell.clear_move(name)
        yield self._lifting_option(f"remove location '{location.id}'", command)


class OptIn(Obstacle):
    """A resource in an opt-in cluster, which may only run where a location allows it."""

    kind = FactorKind.OPT_IN

    def __init__(self, cluster: ClusterView, resource: Resource, goal: Goal) -> None:
        super().__init__(cluster)
        self.resource, self.goal = resource, goal
        self.resources = (resource.id,)

    def lift(self, draft: CibDraft) -> None:
        self._allow([*self.cluster.hosts], draft)

    def _allow(self, nodes: Sequence[str], draft: CibDraft) -> None:
        for node in nodes:
            draft.add_location(self.resource.id, node, "0")

    def as_factor(self) -> Factor:
        cluster, id_ = self.cluster, self.resource.id
        ids = {member.id for member in self.resource.walk()}
        allowing = [
            location
            for location in cluster.pacemaker.locations
            if max(_scores(location)) >= 0 and not ids.isdisjoint(_resource_ids(cluster, location))
        ]
        details = [
            f"location '{location.id}' allows {location.node or describe_matching_nodes(location.rules)}"
            for location in allowing
        ]
        details += describe_attributes(
            cluster, [rule for location in allowing for rule in location.rules]
        )
        nodes = list(dict.fromkeys(location.node or "" for location in allowing))
        text = f"'{id_}' may only run where a location allows it"
        if (
            nodes
            and all(nodes)
            and not any(location.pattern for location in cluster.pacemaker.locations)
        ):
            text = f"'{id_}' may only run on {listed(nodes)}"
        setting = cluster.pacemaker.property("symmetric-cluster")
        text += " (opt-in cluster: symmetric-cluster=false)"
        return self._factor(text, setting.span if setting else None, "symmetric-cluster", details)

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        nodes = self.cluster.candidates(self.goal.node)
        yield [
            self._allow_option(allowed)
            for allowed in (*([node] for node in nodes), [*self.cluster.hosts])
        ]

    def _allow_option(self, nodes: Sequence[str]) -> RemedyOption:
        id_ = self.resource.id
        commands = tuple(self.cluster.shell.locate(id_, node, "0") for node in nodes)
        return RemedyOption(
            RemedyStep(f"allow '{id_}' on {listed(nodes)}", commands), partial(self._allow, nodes)
        )


class NoPreference(Obstacle):
    """The lack of a preference for the goal's node. Among equal nodes, the scheduler takes the one with the
    least load."""

    kind = FactorKind.NO_PREFERENCE

    def __init__(self, cluster: ClusterView, goal: Goal) -> None:
        super().__init__(cluster)
        self.goal, self.resources, self.node = goal, (goal.resource,), goal.node

    def lift(self, draft: CibDraft) -> None:
        top = self.cluster.pacemaker.resources[self.goal.resource].outermost
        draft.add_location(
            top.id, self.node, "1", PROMOTED if self.goal.aim is Aim.PROMOTED else ""
        )

    def as_factor(self) -> Factor:
        return self._factor(
            f"'{self.goal.resource}' does not prefer {self.node} to the other nodes",
            details=["among equal nodes, the scheduler spreads the load"],
        )

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        yield move_options(self.cluster, self.goal)


_OPERATOR_TEXTS = {"eq": "is", "ne": "is not", "lt": "<", "lte": "<=", "gt": ">", "gte": ">="}
_MAX_DEPTH = 8
"""The depth of nested rules up to which conditions are described."""


def describe_matching_nodes(rules: Sequence[Element]) -> str:
    """Describes the nodes that the rules match, such as `nodes where pingd <= 0`."""
    expressions = [
        element for rule in rules for element in rule.walk() if element.tag == "expression"
    ]
    condition = " or ".join(map(_describe_condition, rules))
    if not expressions:
        return f"all nodes while {condition}"
    if (
        len(expressions) == 1
        and expressions[0].get("attribute") == "#uname"
        and condition == _describe_condition(expressions[0])
    ):
        name = expressions[0].get("value") or ""
        by_operation = {"eq": name, "ne": f"all nodes except {name}", "defined": "all nodes"}
        return by_operation.get(expressions[0].get("operation") or "", f"nodes where {condition}")
    return f"nodes where {condition}"


def _describe_condition(element: Element, depth: int = 0) -> str:
    name, operation = element.get("attribute") or "", element.get("operation") or ""
    if element.tag == "rule" and depth < _MAX_DEPTH:
        parts = [_describe_condition(child, depth + 1) for child in element.children]
        text = (
            f" {element.get('boolean-op') or 'and'} ".join(parts)
            or f"rule '{element.get('id-ref')}' holds"
        )
        return f"({text})" if depth and parts[1:] else text
    if element.tag == "date_expression":
        return _describe_date(element)
    if element.tag != "expression":
        return f"'{element.id}' holds"
    if operation not in _OPERATOR_TEXTS:
        return f"{name} is {'set' if operation == 'defined' else 'not set'}"
    return f"{name} {_OPERATOR_TEXTS[operation]} {mask_secret(name, element.get('value') or '')}"


def _describe_date(expression: Element) -> str:
    fields = " ".join(
        f"{name}={value.text}"
        for child in expression.children
        for name, value in child.attributes.items()
        if name != "id"
    )
    if expression.get("operation") == "date_spec":
        return f"the date matches {fields}"
    start, end = expression.get("start"), expression.get("end")
    limits = start and f"after {start}", f"before {end}" if end else fields and f"within {fields}"
    return f"the date is {' and '.join(filter(None, limits))}"


def _expressions_by_attribute(rules: Sequence[Element]) -> dict[str, list[Element]]:
    """Returns the expressions by attribute, without the attributes that Pacemaker sets itself."""
    by_attribute: dict[str, list[Element]] = {}
    for element in (child for rule in rules for child in rule.walk()):
        # An element without an attribute gets `#`, so that it is skipped like `#uname`.
        name = element.get("attribute") or element.get("score-attribute") or "#"
        if not name.startswith("#"):
            by_attribute.setdefault(name, []).append(element)
    return by_attribute


def describe_attributes(cluster: ClusterView, rules: Sequence[Element]) -> Iterator[str]:
    """Yields the current values of the attributes that the rules read, and the resources that set them."""
    for name in _expressions_by_attribute(rules):
        by_value: dict[str, list[str]] = {}
        for node in cluster.hosts.values():
            if node.online:
                by_value.setdefault(cluster.format_attribute(node.name, name), []).append(node.name)
        if by_value:
            groups = (f"{value} on {listed(nodes)}" for value, nodes in by_value.items())
            yield f"{name} is {'; '.join(groups)}"
        yield from _other_spellings(cluster, name)
        if writer := cluster.pacemaker.cached(ping_resources).get(name):
            yield f"{name} is set by {cluster.describe_resource(writer.id)}"


def _other_spellings(cluster: ClusterView, name: str) -> Iterator[str]:
    """Yields the attributes that nodes have instead of `name`, and that differ from it only in case."""
    nodes: dict[str, list[str]] = {}
    for node, attributes in cluster.attributes.items():
        if name in attributes:
            continue
        for other in attributes:
            if other.lower() == name.lower():
                nodes.setdefault(other, []).append(node)
    for other, names in nodes.items():
        yield f"'{other}' on {listed(names)} does not count, as its case differs"


def attribute_options(
    cluster: ClusterView, rules: Sequence[Element], goal_node: str
) -> Iterator[RemedyOption]:
    """Yields, for each node, the changes of attributes after which no expression of the rules is true."""
    safe_values = {
        name: _non_matching_value(expressions)
        for name, expressions in _expressions_by_attribute(rules).items()
    }
    for node in cluster.candidates(goal_node):
        attributes = cluster.attributes[node]
        changes = {
            name: value for name, value in safe_values.items() if attributes.get(name) != value
        }
        # Try each change alone, then all together. Skip those whose command would show a secret.
        for subset in (
            *([change] for change in changes.items() if len(changes) > 1),
            [*changes.items()],
        ):
            if subset and all(
                mask_secret(name, value or "") == (value or "") for name, value in subset
            ):
                yield RemedyOption(
                    _attribute_step(cluster, node, dict(subset)),
                    partial(_apply_attributes, node, dict(subset)),
                )


def _non_matching_value(expressions: Sequence[Element]) -> str | None:
    """Returns a value for which the expressions are false, or None if the attribute must not be set."""
    for expression in expressions:
        operation, value = expression.get("operation"), expression.get("value") or ""
        if operation in ("ne", "lt", "gt"):
            return value
        if operation in ("lte", "gte") and (number := values.integer(value)) is not None:
            return str(number + (1 if operation == "lte" else -1))
    operations = {expression.get("operation") for expression in expressions}
    # Against `not_defined`, any value will do. A rule with `score-attribute` has no operation, and needs a
    # positive score. Against `eq` and `defined`, the attribute is removed.
    return "VALUE" if "not_defined" in operations else "1" if None in operations else None


def _apply_attributes(node: str, changes: dict[str, str | None], draft: CibDraft) -> None:
    for name, value in changes.items():
        if value is None:
            draft.remove_attributes(node, name.__eq__)
        else:
            draft.set_attribute(node, name, value)


def _attribute_step(cluster: ClusterView, node: str, changes: dict[str, str | None]) -> RemedyStep:
    """Returns the step that gives a node these attributes.

    It has no commands if an agent sets the attribute, as the agent would overwrite it."""
    wanted = listed(
        f"no {name}" if value is None else f"{name}={value}" for name, value in changes.items()
    )
    for name in changes:
        if writer := cluster.pacemaker.cached(ping_resources).get(name):
            if node not in nodes_of(writer, cluster.outcome.now):
                if node in nodes_of(writer, cluster.outcome.after):
                    return RemedyStep(f"wait until '{writer.id}' has started and has set {name}")
                command = sh("hadoctor why {} --not-on {}", writer.id, node)
                return RemedyStep(
                    f"get '{writer.id}' running on {node}, so that it sets {name}: {command}"
                )
            hosts = writer.param("host_list")
            return RemedyStep(
                f"restore the connection from {node} to {hosts.value if hosts else 'the hosts'}"
            )
        if any(cluster.has_transient(host, name) for host in cluster.hosts):
            return RemedyStep(
                f"find out why the agent that sets {name} does not give {node} {wanted}"
            )
    commands = tuple(cluster.shell.node_attribute(node, *change) for change in changes.items())
    return RemedyStep(f"if {node} really qualifies, let it have {wanted}", commands)
