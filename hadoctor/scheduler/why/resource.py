"""Describes the state of a resource, and chooses the goals that explain it."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.command import in_order, sh
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.facts.node.fencing import blocked_recovery
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.node_names import remote_name
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import listed, quoted
from hadoctor.scheduler.why.answer import Aim, Goal, WhyAnswer
from hadoctor.scheduler.why.claims import MAX_COMPARED, MAX_NOTES, complete_answer, format_planned
from hadoctor.scheduler.why.goals import (
    describe_placement,
    is_placed,
    is_reached,
    nodes_of,
    primitive_ids,
)
from hadoctor.scheduler.why.obstacles.resource_history import ResourceFailure, history_obstacles
from hadoctor.scheduler.why.reasons import constraint_distances
from hadoctor.scheduler.why.search import Search


def explain_resource(search: Search, name: str, not_on: str = "") -> WhyAnswer:
    """Returns why a resource is in its state, or, with `not_on`, why it is not on that node."""
    resource = search.cluster.pacemaker.resources[name]
    question = _ResourceQuestion(search, resource)
    return question.explain_on(not_on) if not_on else question.explain()


class _ResourceQuestion:
    """Builds the answer for one resource."""

    def __init__(self, search: Search, resource: Resource) -> None:
        self.search, self.resource, self.name = search, resource, f"'{resource.id}'"
        self.pacemaker, self.outcome = search.cluster.pacemaker, search.cluster.outcome
        self.primitive_ids = set(primitive_ids(resource))
        self.promotable = any(primitive.promotable for primitive in resource.primitives())
        self.state_text = f"{self.name} {describe_placement(resource, self.outcome.now)}"

    def goal(self, aim: Aim, node: str = "") -> Goal:
        return Goal(aim, self.resource.id, node)

    def holds_now(self, aim: Aim, node: str = "") -> bool:
        """Returns whether the resource has this role, and runs on this node, before the next transition."""
        return is_placed(self.goal(aim, node), self.pacemaker, self.outcome.now)

    def answer(
        self, state: str, text: str, *goals: tuple[str, Goal], is_as_expected: bool = False
    ) -> WhyAnswer:
        """Returns the answer with a state and its text, and explains each goal that is not met.

        If the resource is as expected and several nodes are compared, no remedies are searched."""
        partial_answer = WhyAnswer(self.resource.id, "resource", state, text, is_as_expected)
        answer = complete_answer(
            self.search, partial_answer, goals, remedies=not (is_as_expected and goals[1:])
        )
        explained = any(topic.explanation.reasons for topic in answer.topics)
        notes = () if is_as_expected else tuple(dict.fromkeys(self._notes(explained=explained)))
        return answer._replace(notes=notes[:MAX_NOTES])

    def _notes(self, *, explained: bool) -> Iterator[str]:
        """Yields the scheduler's own plans and the failures. If the search has found reasons, it yields
        only fencing."""
        planned, goal = self.outcome.planned, self.goal(Aim.RUNS)
        if self.search.unfenced:
            # The scheduler's plans are not carried out.
            if not explained:
                yield f"fencing has failed, and {blocked_recovery(self.search.unfenced)}"
            return
        for entry in planned:
            if entry.task == "fence" and (not explained or entry.node in self._active_nodes()):
                yield format_planned(entry)
        if explained:
            return
        for obstacle in history_obstacles(self.search.cluster, goal):
            if isinstance(obstacle, ResourceFailure) and self.primitive_ids.intersection(
                obstacle.resources
            ):
                factor = obstacle.as_factor()
                yield "; ".join((factor.text, *factor.details))
        yield from (
            format_planned(entry) for entry in planned if entry.resource in self.primitive_ids
        )
        related = constraint_distances(self.pacemaker, goal)
        others = (entry for entry in planned if entry.resource in related and entry.task != "start")
        yield from map(format_planned, sorted(others, key=lambda entry: related[entry.resource]))

    def _active_nodes(self, *, failed: bool = False) -> list[str]:
        """Returns the nodes where the resource is active; with `failed`, only where it has failed."""
        states = (
            instance
            for instance in self.outcome.state.resources
            if without_instance_number(instance.id) in self.primitive_ids
        )
        return sorted(
            {node for state in states if state.failed or not failed for node in state.nodes}
        )

    def explain_on(self, node: str) -> WhyAnswer:
        """Returns why the resource does not run, or is not promoted, on a node."""
        aim = Aim.PROMOTED if self.promotable and self.holds_now(Aim.RUNS, node) else Aim.RUNS
        if self.holds_now(aim, node):
            return self.explain(compare=False)
        role = "promoted" if aim is Aim.PROMOTED else "running"
        claim = f"{self.name} is not {role} on {node}"
        answer = self.answer("elsewhere", self.state_text, (claim, self.goal(aim, node)))
        return answer if answer.topics else answer._replace(text=f"{claim} yet, but is about to be")

    def explain(self, *, compare: bool = True) -> WhyAnswer:
        """Returns the state of the resource with its reasons. With `compare`, it also explains other
        nodes."""
        if not self.holds_now(Aim.RUNS):
            return self._explain_stopped()
        if not self.resource.clone and any(
            len(self.outcome.now[id_]) > 1 for id_ in self.primitive_ids
        ):
            text = f"{self.state_text}, although only one instance is allowed"
            claim_and_goal = f"the cluster takes no action on {self.name}", self.goal(Aim.MANAGED)
            return self.answer("multiple", text, claim_and_goal)
        if not self._holds_afterwards(Aim.RUNS):
            text = f"{self.name} is about to stop"
            answer = self.answer("stopping", self.state_text, (text, self.goal(Aim.RUNS)))
            if answer.topics:
                return answer
        if self.promotable and not (
            self.holds_now(Aim.PROMOTED) and self._holds_afterwards(Aim.PROMOTED)
        ):
            return self._explain_unpromoted()
        if not self._holds_afterwards(Aim.MANAGED):
            claim = f"the cluster does not manage {self.name}"
            return self.answer("unmanaged", self.state_text, (claim, self.goal(Aim.MANAGED)))
        return self._explain_change() or self._explain_running(compare=compare)

    def _holds_afterwards(self, aim: Aim, node: str = "") -> bool:
        """Returns whether the goal holds after the next transition."""
        return is_reached(self.goal(aim, node), self.pacemaker, self.outcome)

    def _explain_stopped(self) -> WhyAnswer:
        state, text, claim = "stopped", f"{self.name} is stopped", ""
        states = [
            instance
            for instance in self.outcome.state.resources
            if without_instance_number(instance.id) in self.primitive_ids
        ]
        lost = [
            node.name
            for node in self.outcome.state.nodes
            if node.unclean and node.name in self._active_nodes()
        ]
        if failed := self._active_nodes(failed=True):
            state = "blocked" if any(instance.blocked for instance in states) else "failed"
            text = f"{self.name} has failed on {listed(failed)}"
            claim = f"{self.name} is {'blocked' if state == 'blocked' else 'not recovered'}"
        elif lost:
            state, text = (
                "unclean",
                f"{self.name} may still be running on the unclean node {listed(lost)}",
            )
            claim = f"{self.name} is not recovered"
        elif any(instance.role == "Starting" for instance in states):
            state, text = "starting", f"the start of {self.name} has not finished"
        elif nodes_of(self.resource, self.outcome.now):
            down = [id_ for id_ in primitive_ids(self.resource) if id_ not in self.outcome.now]
            text = f"{self.name} is running without {quoted(down)}"
        answer = self.answer(state, text, (claim or text, self.goal(Aim.RUNS)))
        # Without a topic the goal is met, so the cluster is about to start the resource by itself.
        if answer.topics or state == "starting":
            return answer
        settled = self.search.simulator.outcome((), settled=True)
        text += f"; it is about to start on {listed(nodes_of(self.resource, settled.after))}"
        text += "".join(
            f", if {assumption}" for assumption in self.search.simulator.assumptions_for(settled)
        )
        return answer._replace(state="starting", text=text, notes=(*self._delays(), *answer.notes))

    def _delays(self) -> Iterator[str]:
        """Yields what keeps the cluster from doing what its scheduler plans."""
        if self.search.cluster.cib.root.get("dc-uuid", "0") == "0":
            yield "the cluster has no designated controller (DC), so nothing will start until one is elected"
        delay = self.pacemaker.property("transition-delay")
        if delay and values.interval(delay.value or "", self.pacemaker.target):
            yield f"the cluster will wait for transition-delay={delay.value} before it acts"

    def _explain_unpromoted(self) -> WhyAnswer:
        predicate = "is about to be demoted" if self.holds_now(Aim.PROMOTED) else "is not promoted"
        answer = self.answer(
            "unpromoted", self.state_text, (f"{self.name} {predicate}", self.goal(Aim.PROMOTED))
        )
        text = f"{self.state_text}, and is about to be promoted"
        return answer if answer.topics else answer._replace(state="promoting", text=text)

    def _explain_change(self) -> WhyAnswer | None:
        """Returns the answer for a resource that is about to move or restart, or None."""
        aims = [Aim.RUNS, Aim.PROMOTED] if self.promotable else [Aim.RUNS]
        for aim in aims:
            before, after = (
                nodes_of(self.resource, placement, promoted=aim is Aim.PROMOTED)
                for placement in (self.outcome.now, self.outcome.after)
            )
            if leaving := [node for node in before if node not in after]:
                new = listed(node for node in after if node not in before)
                how = f"move from {leaving[0]} to {new}" if new else f"leave {leaving[0]}"
                subject = f"the promoted role of {self.name}" if aim is Aim.PROMOTED else self.name
                claim = f"{subject} is about to {how}"
                answer = self.answer("moving", self.state_text, (claim, self.goal(aim, leaving[0])))
                return answer if answer.topics else answer._replace(text=claim)
        if self._holds_afterwards(Aim.UNDISTURBED):
            return None
        claim = f"{self.name} is about to restart"
        answer = self.answer("restarting", self.state_text, (claim, self.goal(Aim.UNDISTURBED)))
        # The search cannot undo a changed parameter, so its reasons may not be the only ones. The notes add
        # the scheduler's own plans, which name such a change.
        if any(topic.explanation.reasons for topic in answer.topics):
            return answer._replace(
                notes=tuple(dict.fromkeys(self._notes(explained=False)))[:MAX_NOTES]
            )
        how = "an instance is about to stop or" if self.resource.clone else "is about to"
        return answer._replace(text=f"{self.state_text}, but {how} restart", topics=())

    def _explain_running(self, *, compare: bool) -> WhyAnswer:
        needs_cluster_node = any(
            primitive.is_fencing or remote_name(primitive)
            for primitive in self.resource.primitives()
        )
        hosts = self.search.cluster.hosts
        goals = []
        if compare:
            for node in self.search.cluster.candidates():
                if not self.holds_now(Aim.RUNS, node):
                    if not (needs_cluster_node and hosts[node].type == "remote"):
                        goals.append((f"it is not running on {node}", self.goal(Aim.RUNS, node)))
                elif self.promotable and not self.holds_now(Aim.PROMOTED, node):
                    goals.append((f"it is not promoted on {node}", self.goal(Aim.PROMOTED, node)))
        state = "promoted" if self.promotable else "running"
        answer = self.answer(state, self.state_text, *goals[:MAX_COMPARED], is_as_expected=True)
        if len(goals) <= 1:
            return answer
        command = sh("hadoctor why {} --not-on NODE", self.resource.id)
        return answer._replace(notes=(in_order("to get the commands for one node", command),))
