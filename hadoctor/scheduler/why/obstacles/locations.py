"""Location constraints, and the lack of one."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial

from hadoctor.command import sh
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import INFINITY, Location
from hadoctor.model.pacemaker.placement import writers
from hadoctor.model.pacemaker.relations import is_promoted
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import listed, quoted
from hadoctor.scheduler.why.answer import Aim, Fact, Goal, Kind, Step, nodes_of
from hadoctor.scheduler.why.obstacles import Draft, Obstacle, Scene, Way, hidden
from hadoctor.syntax.element import Element

LEFTOVERS = ("cli-ban-", "cli-prefer-", "cli-standby-")
PROMOTED = "Master"
"""The name of the role that all releases accept."""


def locations(scene: Scene, goal: Goal) -> Iterator[Obstacle]:
    pacemaker = scene.pacemaker
    for location in pacemaker.locations:
        elsewhere = goal.node and (location.node or "").lower() != goal.node.lower()
        if _bans(location) or _exclusive(location) or (elsewhere and any(_scores(location))):
            yield Located(scene, location, goal)
    symmetric = pacemaker.property("symmetric-cluster")
    if symmetric and values.boolean(symmetric.value or "") is False:
        yield from (OptIn(scene, one, goal) for one in pacemaker.top)
    if goal.node and goal.resource:
        yield NoPreference(scene, goal)


def _scores(location: Location) -> list[int]:
    """One that comes from an attribute can have any value."""
    found = (
        -1 if rule.get("score-attribute") else values.score(rule.get("score") or "0")
        for rule in location.rules
    )
    return [score or 0 for score in (found if location.rules else [location.score])]


def _bans(location: Location) -> bool:
    return min(_scores(location)) < 0


def _exclusive(location: Location) -> bool:
    return location.element.get("resource-discovery") == "exclusive"


def _names(scene: Scene, location: Location) -> tuple[str, ...]:
    named = (scene.pacemaker.named(member.name) for member in location.members())
    return tuple(dict.fromkeys(one.id for some in named for one in some))


def moving(scene: Scene, goal: Goal) -> list[Way]:
    """The move command, which leaves a constraint. A clone can only have its promoted role moved."""
    resource, promoted = scene.pacemaker.resources[goal.resource], goal.aim is Aim.PROMOTED
    moved = resource.top

    def edit(draft: Draft) -> None:
        if not moved.clone:
            draft.remove_constraint(f"cli-prefer-{moved.id}")
        draft.locate(moved.id, goal.node, "INFINITY", PROMOTED if promoted else "")

    if not moved.clone:
        text = f"move it, and remove the constraint later with: {scene.shell.clear(moved.id)}"
        return [Way(Step(text, (scene.shell.move(moved.id, goal.node),)), edit)]
    command = scene.shell.locate(moved.id, goal.node, "INFINITY", promoted=promoted)
    return [Way(Step(f"let '{moved.id}' prefer {goal.node}", (command,)), edit)]


class Located(Obstacle):
    def __init__(self, scene: Scene, location: Location, goal: Goal) -> None:
        super().__init__(scene)
        self.location, self.goal = location, goal
        self.resources, self.node = _names(scene, location), location.node or ""
        self.kind = Kind.BAN if _bans(location) or _exclusive(location) else Kind.PREFERENCE
        if location.id.startswith(LEFTOVERS):
            self.kind = Kind.LEFTOVER

    def lift(self, draft: Draft) -> None:
        draft.remove_constraint(self.location.id)

    def fact(self) -> Fact:
        location = self.location
        given = [member.name for member in location.members()]
        whom = quoted(given) if given else f"resources that match '{location.pattern}'"
        if tags := [one for one in given if one not in self.scene.pacemaker.resources]:
            kind = "tag" if tags[0] in self.scene.pacemaker.tags else "template"
            whom = f"{quoted(self.resources)} (through {kind} {quoted(tags)})"
        roles = (location.role, *(one.role for one in location.members()))
        if any(map(is_promoted, (*roles, *(rule.get("role") for rule in location.rules)))):
            whom = f"the promoted role of {whom}"
        scores = _scores(location)
        score = min(scores) if _bans(location) else max(scores)
        chosen = [
            r for r, one in zip(location.rules, scores, strict=False) if (one < 0) == (score < 0)
        ]
        nodes = location.node or rules_nodes(chosen)
        if by := next(filter(None, (one.get("score-attribute") for one in chosen)), None):
            text = f"scores {whom} by the attribute '{by}' on {nodes}"
        elif score <= -INFINITY:
            text = f"bans {whom} from {nodes}"
        elif score >= 0 and _exclusive(location):
            text = f"limits {whom} to {nodes} (resource-discovery=exclusive)"
        else:
            text = f"gives {whom} the score {'INFINITY' if score >= INFINITY else score} on {nodes}"
        details = ["it is left over from a move or ban"] * (self.kind is Kind.LEFTOVER)
        details += evidence(self.scene, chosen)
        return self._fact(f"location '{location.id}' {text}", location.span, location.id, details)

    def ways(self) -> Iterator[Sequence[Way]]:
        scene, location = self.scene, self.location
        if self.kind is Kind.PREFERENCE and self.goal.resource:
            yield moving(scene, self.goal)
        if self.kind is Kind.BAN:
            banning = [
                r for r, one in zip(location.rules, _scores(location), strict=False) if one < 0
            ]
            yield [*escapes(scene, banning, self.goal.node)]
        command = scene.shell.delete_constraint(location.id)
        name = location.element.get("rsc") or ""
        usual = f"cli-prefer-{name}", f"cli-ban-{name}-on-{location.node}"
        others = (one for one in scene.pacemaker.locations if one is not location)
        # The command clears all such constraints of the resource.
        if location.id in usual and not any(
            one.id.startswith(LEFTOVERS) and one.element.get("rsc") == name for one in others
        ):
            command = scene.shell.clear(name)
        yield self._lifting(f"remove location '{location.id}'", command)


class OptIn(Obstacle):
    kind = Kind.OPT_IN

    def __init__(self, scene: Scene, resource: Resource, goal: Goal) -> None:
        super().__init__(scene)
        self.resource, self.goal = resource, goal
        self.resources = (resource.id,)

    def lift(self, draft: Draft) -> None:
        self._allow([*self.scene.hosts], draft)

    def _allow(self, nodes: Sequence[str], draft: Draft) -> None:
        for node in nodes:
            draft.locate(self.resource.id, node, "0")

    def fact(self) -> Fact:
        scene, id_ = self.scene, self.resource.id
        own = {one.id for one in self.resource.walk()}
        allowing = [
            location
            for location in scene.pacemaker.locations
            if max(_scores(location)) >= 0 and not own.isdisjoint(_names(scene, location))
        ]
        details = [
            f"location '{one.id}' allows {one.node or rules_nodes(one.rules)}" for one in allowing
        ]
        details += evidence(scene, [rule for one in allowing for rule in one.rules])
        nodes = list(dict.fromkeys(one.node or "" for one in allowing))
        text = f"'{id_}' may only run where a location allows it"
        if (
            nodes
            and all(nodes)
            and not any(location.pattern for location in scene.pacemaker.locations)
        ):
            text = f"'{id_}' may only run on {listed(nodes)}"
        setting = scene.pacemaker.property("symmetric-cluster")
        text += " (opt-in cluster: symmetric-cluster=false)"
        return self._fact(text, setting.span if setting else None, "symmetric-cluster", details)

    def ways(self) -> Iterator[Sequence[Way]]:
        nodes = self.scene.candidates(self.goal.node)
        yield [self._allowing(some) for some in (*([node] for node in nodes), [*self.scene.hosts])]

    def _allowing(self, nodes: Sequence[str]) -> Way:
        id_ = self.resource.id
        commands = tuple(self.scene.shell.locate(id_, node, "0") for node in nodes)
        return Way(Step(f"allow '{id_}' on {listed(nodes)}", commands), partial(self._allow, nodes))


class NoPreference(Obstacle):
    """Among equal nodes, the scheduler takes the one with the least load."""

    kind = Kind.NO_PREFERENCE

    def __init__(self, scene: Scene, goal: Goal) -> None:
        super().__init__(scene)
        self.goal, self.resources, self.node = goal, (goal.resource,), goal.node

    def lift(self, draft: Draft) -> None:
        top = self.scene.pacemaker.resources[self.goal.resource].top
        draft.locate(top.id, self.node, "1", PROMOTED if self.goal.aim is Aim.PROMOTED else "")

    def fact(self) -> Fact:
        return self._fact(
            f"'{self.goal.resource}' does not prefer {self.node} to the other nodes",
            details=["among equal nodes, the scheduler spreads the load"],
        )

    def ways(self) -> Iterator[Sequence[Way]]:
        yield moving(self.scene, self.goal)


# The rules of a location: their words, the values that they read, and how a node escapes them.
# Only the scheduler evaluates them.

_SIGNS = {"eq": "is", "ne": "is not", "lt": "<", "lte": "<=", "gt": ">", "gte": ">="}
_DEPTH_MAX = 8


def rules_nodes(rules: Sequence[Element]) -> str:
    """`nodes where pingd <= 0`"""
    parts = [one for rule in rules for one in rule.walk() if one.tag == "expression"]
    whole = " or ".join(map(_words, rules))
    if not parts:
        return f"all nodes while {whole}"
    if len(parts) == 1 and parts[0].get("attribute") == "#uname" and whole == _words(parts[0]):
        name = parts[0].get("value") or ""
        named = {"eq": name, "ne": f"all nodes except {name}", "defined": "all nodes"}
        return named.get(parts[0].get("operation") or "", f"nodes where {whole}")
    return f"nodes where {whole}"


def _words(one: Element, depth: int = 0) -> str:
    name, operation = one.get("attribute") or "", one.get("operation") or ""
    if one.tag == "rule" and depth < _DEPTH_MAX:
        parts = [_words(child, depth + 1) for child in one.children]
        text = (
            f" {one.get('boolean-op') or 'and'} ".join(parts) or f"rule '{one.get('id-ref')}' holds"
        )
        return f"({text})" if depth and parts[1:] else text
    if one.tag == "date_expression":
        return _date(one)
    if one.tag != "expression":
        return f"'{one.id}' holds"
    if operation not in _SIGNS:
        return f"{name} is {'set' if operation == 'defined' else 'not set'}"
    return f"{name} {_SIGNS[operation]} {hidden(name, one.get('value') or '')}"


def _date(one: Element) -> str:
    fields = " ".join(
        f"{name}={value.text}"
        for child in one.children
        for name, value in child.attributes.items()
        if name != "id"
    )
    if one.get("operation") == "date_spec":
        return f"the date matches {fields}"
    start, end = one.get("start"), one.get("end")
    limits = start and f"after {start}", f"before {end}" if end else fields and f"within {fields}"
    return f"the date is {' and '.join(filter(None, limits))}"


def _read(rules: Sequence[Element]) -> dict[str, list[Element]]:
    """The expressions by attribute, without those that Pacemaker sets itself."""
    found: dict[str, list[Element]] = {}
    for one in (one for rule in rules for one in rule.walk()):
        name = one.get("attribute") or one.get("score-attribute") or "#"
        if not name.startswith("#"):
            found.setdefault(name, []).append(one)
    return found


def evidence(scene: Scene, rules: Sequence[Element]) -> Iterator[str]:
    for name in _read(rules):
        by_value: dict[str, list[str]] = {}
        for node in scene.hosts.values():
            if node.online:
                by_value.setdefault(scene.shown(node.name, name), []).append(node.name)
        if by_value:
            found = (f"{value} on {listed(some)}" for value, some in by_value.items())
            yield f"{name} is {'; '.join(found)}"
        if writer := scene.pacemaker.once(writers).get(name):
            yield f"{name} is set by {scene.which(writer.id)}"


def escapes(scene: Scene, rules: Sequence[Element], wanted: str) -> Iterator[Way]:
    """For each node: the attributes with which no expression of the rules is true."""
    every = {name: _escape(some) for name, some in _read(rules).items()}
    for node in scene.candidates(wanted):
        has = scene.attributes[node]
        changes = {name: value for name, value in every.items() if has.get(name) != value}
        for some in (*([one] for one in changes.items() if len(changes) > 1), [*changes.items()]):
            if some and all(hidden(name, value or "") == (value or "") for name, value in some):
                yield Way(_step(scene, node, dict(some)), partial(_set, node, dict(some)))


def _escape(expressions: Sequence[Element]) -> str | None:
    """None if the attribute must not be set."""
    for expression in expressions:
        operation, value = expression.get("operation"), expression.get("value") or ""
        if operation in ("ne", "lt", "gt"):
            return value
        if operation in ("lte", "gte") and (number := values.integer(value)) is not None:
            return str(number + (1 if operation == "lte" else -1))
    operations = {expression.get("operation") for expression in expressions}
    return "VALUE" if "not_defined" in operations else "1" if None in operations else None


def _set(node: str, changes: dict[str, str | None], draft: Draft) -> None:
    for name, value in changes.items():
        if value is None:
            draft.remove_attributes(node, name.__eq__)
        else:
            draft.set_attribute(node, name, value)


def _step(scene: Scene, node: str, changes: dict[str, str | None]) -> Step:
    """An agent would overwrite what a command sets."""
    wanted = listed(f"no {name}" if to is None else f"{name}={to}" for name, to in changes.items())
    for name in changes:
        if writer := scene.pacemaker.once(writers).get(name):
            if node not in nodes_of(writer, scene.outcome.now):
                if node in nodes_of(writer, scene.outcome.after):
                    return Step(f"wait until '{writer.id}' has started and has set {name}")
                asked = sh("hadoctor why {} --not-on {}", writer.id, node)
                return Step(f"get '{writer.id}' running on {node}, so that it sets {name}: {asked}")
            hosts = writer.param("host_list")
            return Step(
                f"restore the connection from {node} to {hosts.value if hosts else 'the hosts'}"
            )
        if any(scene.transient(host, name) for host in scene.hosts):
            return Step(f"find out why the agent that sets {name} does not give {node} {wanted}")
    commands = tuple(scene.shell.node_attribute(node, *one) for one in changes.items())
    return Step(f"if {node} really qualifies, let it have {wanted}", commands)
