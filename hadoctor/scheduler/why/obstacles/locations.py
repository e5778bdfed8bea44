"""Obstacles in location constraints, or in the lack of one."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial

from hadoctor.command import Instruction, mentioned
from hadoctor.facts.node.replication import DRBD_FENCE_PREFIX, VALID_FENCE
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.model.pacemaker.constraints import INFINITY, Location
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import listed, quoted
from hadoctor.scheduler.why.answer import Aim, Factor, FactorKind, Goal
from hadoctor.scheduler.why.obstacles import Obstacle, RemedyOption
from hadoctor.scheduler.why.obstacles.cib_draft import CibDraft
from hadoctor.scheduler.why.obstacles.cluster_view import ClusterView
from hadoctor.scheduler.why.obstacles.location_rules import (
    attribute_options,
    describe_attributes,
    describe_matching_nodes,
)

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
        clear = mentioned(cluster.shell.clear_move(moved.id))
        text = f"move it, and remove the constraint later with: {clear}"
        return [RemedyOption(Instruction(text, (cluster.shell.move(moved.id, goal.node),)), edit)]
    command = cluster.shell.locate(moved.id, goal.node, "INFINITY", promoted=promoted)
    return [RemedyOption(Instruction(f"make '{moved.id}' prefer {goal.node}", (command,)), edit)]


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

    @property
    def _is_valid_fence(self) -> bool:
        id_ = self.location.id
        return (
            id_.startswith(DRBD_FENCE_PREFIX)
            and id_ not in self.cluster.replications.leftover_fences
        )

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
            details.append("this constraint is left over from a move or ban")
        elif self._is_valid_fence:
            details.append(VALID_FENCE)
        elif location.id.startswith(DRBD_FENCE_PREFIX):
            details.append(
                "this constraint is left over: DRBD is connected, and all disks are up to date"
            )
        details += describe_attributes(self.cluster, relevant_rules)
        return self._factor(f"location '{location.id}' {text}", location.span, location.id, details)

    def remedy_options(self) -> Iterator[Sequence[RemedyOption]]:
        cluster, location = self.cluster, self.location
        if self._is_valid_fence:
            return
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
    """A resource in an opt-in cluster, which may only run where a location constraint allows it."""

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
        text = f"'{id_}' may only run where a location constraint allows it"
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
            Instruction(f"allow '{id_}' on {listed(nodes)}", commands), partial(self._allow, nodes)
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
