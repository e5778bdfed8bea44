"""Explains why a resource or node is in its state: changes a copy of the CIB, and asks the scheduler again.

A goal is a wanted state, such as "'web' runs on alpha". An obstacle is something in the CIB, such as a
ban, that may keep the cluster from reaching it. A claim is the statement to explain, such as "'web' is
stopped".

* `resource` and `node` describe a state, and choose the goals that explain it. `claims` completes their
  answers. `without_scheduler` answers if crm_simulate is missing.
* `answer` has the types. `goals` says when a goal is reached, and `reasons` orders the factors of a reason.
* `obstacles/` lists what may defeat a goal, with the commands that remove it.
* `search` finds the obstacles that matter, and checks their remedies. `simulator` runs its simulations.
* `down_reasons` searches for many stopped resources at once."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.command import sh
from hadoctor.facts.node.cluster import ClusterState, NodeState, without_instance_number
from hadoctor.facts.reasons import NOT_SEARCHED, DownExplainer, WhyDownQuestion
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.node_names import remote_name
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import listed, quoted
from hadoctor.scheduler.graph import idle_outcome
from hadoctor.scheduler.simulate import CRM_SIMULATE
from hadoctor.scheduler.transition import SummaryEntry
from hadoctor.scheduler.why.answer import (
    Aim,
    ExplainedClaim,
    Goal,
    WhyAnswer,
    constraint_distances,
    describe_placement,
    is_available,
    is_placed,
    is_reached,
    nodes_of,
    primitive_ids,
)
from hadoctor.scheduler.why.obstacles.history import ResourceFailure, history_obstacles
from hadoctor.scheduler.why.search import Search

MAX_COMPARED = 3
"""How many other nodes are explained for a running resource, or how many resources for an idle node."""
MAX_NOTES = 6
"""The maximum number of notes in an answer."""
_CAUSE_TEXTS = {"resource definition change": "its parameters have changed since it started"}
"""Plainer words for the causes that the scheduler gives."""
_NODE_STATE_TEXTS = {
    "fencing": "is about to be fenced",
    "unclean": "has to be fenced, but the cluster cannot do that",
    "maintenance": "is not managed",
}
ClaimsAndGoals = Sequence[tuple[str, Goal]]
"""Pairs of a claim and a goal. The reasons why the goal fails explain the claim."""


def explain_resource(search: Search, name: str, not_on: str = "") -> WhyAnswer:
    """Returns why a resource is in its state, or, with `not_on`, why it is not on that node."""
    resource = search.cluster.pacemaker.resources[name]
    question = _ResourceQuestion(search, resource)
    return question.explain_on(not_on) if not_on else question.explain()


def complete_answer(
    search: Search, partial_answer: WhyAnswer, goals: ClaimsAndGoals = (), *, remedies: bool = True
) -> WhyAnswer:
    """Returns the answer completed by the details of the search, and by an explained
    claim for each goal that is not reached."""
    explained = (
        ExplainedClaim(claim, search.explain(goal, remedies=remedies)) for claim, goal in goals
    )
    topics = tuple(topic for topic in explained if not topic.explanation.is_reached)
    simulator = search.simulator
    program = f"{CRM_SIMULATE} {simulator.version}".strip()
    return partial_answer._replace(
        topics=topics, assumed=simulator.assumed, scheduler=program, runs=simulator.runs
    )


def format_planned(entry: SummaryEntry) -> str:
    resource = f"'{entry.resource}' " if entry.resource else ""
    place = f"from {entry.node} to {entry.destination}" if entry.destination else f"on {entry.node}"
    action = f"{entry.task} {resource}{place if resource else entry.node}"
    cause = f": {_CAUSE_TEXTS.get(entry.cause, entry.cause)}" if entry.cause else ""
    return f"the scheduler {'cannot' if entry.blocked else 'plans to'} {action}{cause}"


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
        role = "promoted " if aim is Aim.PROMOTED else ""
        claim = f"{self.name} is not {role}on {node}"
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
            text = f"{self.state_text}, although it may only run once"
            claim_and_goal = f"the cluster leaves {self.name} alone", self.goal(Aim.MANAGED)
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
            state, text = "unclean", f"{self.name} may still run on the unclean node {listed(lost)}"
            claim = f"{self.name} is not recovered"
        elif any(instance.role == "Starting" for instance in states):
            state, text = "starting", f"the start of {self.name} has not finished"
        elif nodes_of(self.resource, self.outcome.now):
            down = [id_ for id_ in primitive_ids(self.resource) if id_ not in self.outcome.now]
            text = f"{self.name} runs without {quoted(down)}"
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
            yield "the CIB names no designated controller: nothing starts until one is elected"
        delay = self.pacemaker.property("transition-delay")
        if delay and values.interval(delay.value or "", self.pacemaker.target):
            yield f"the cluster waits for transition-delay={delay.value} before it acts"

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
                        goals.append((f"it is not on {node}", self.goal(Aim.RUNS, node)))
                elif self.promotable and not self.holds_now(Aim.PROMOTED, node):
                    goals.append((f"it is not promoted on {node}", self.goal(Aim.PROMOTED, node)))
        state = "promoted" if self.promotable else "running"
        answer = self.answer(state, self.state_text, *goals[:MAX_COMPARED], is_as_expected=True)
        if len(goals) <= 1:
            return answer
        command = sh("hadoctor why {} --not-on NODE", self.resource.id)
        return answer._replace(notes=(f"for one node, with commands: {command}",))


def explain_node(search: Search, name: str) -> WhyAnswer:
    cluster = search.cluster
    node = next((node for node in cluster.outcome.state.nodes if node.name == name), None)
    if node is None:
        text = f"{name} is in the CIB, but the scheduler does not use it as a node"
        return complete_answer(search, WhyAnswer(name, "node", "unknown", text, False))
    notes = [
        format_planned(entry)
        for entry in cluster.outcome.planned
        if entry.node == name and not entry.resource
    ]
    goal = Goal(Aim.AVAILABLE, "", name)
    if not is_reached(goal, cluster.pacemaker, cluster.outcome):
        state = "fencing" if name in cluster.outcome.fenced else unavailable_state(node)
        text = f"{name} {_NODE_STATE_TEXTS.get(state, 'cannot run resources')}"
        claim = text
        connection = next(
            (
                primitive
                for primitive in cluster.pacemaker.primitives
                if remote_name(primitive) == name
            ),
            None,
        )
        if connection and not node.online:
            goal, claim = Goal(Aim.RUNS, connection.id), f"'{connection.id}' does not run"
            needed = cluster.describe_resource(connection.id)
            text = f"the remote node {name} is {unavailable_state(node)}; it needs {needed}"
        return complete_answer(
            search, WhyAnswer(name, "node", state, text, False, tuple(notes)), [(claim, goal)]
        )
    services = [
        top
        for top in cluster.pacemaker.top_level_resources
        if not all(primitive.is_fencing for primitive in top.primitives())
    ]
    if running := [top.id for top in services if name in nodes_of(top, cluster.outcome.now)]:
        text = f"{name} is online and runs {quoted(running, 8)}"
        return complete_answer(search, WhyAnswer(name, "node", "online", text, True, tuple(notes)))
    # A remote node cannot run the resource that another remote or guest node depends on.
    others = [
        top for top in services if node.type != "remote" or not any(map(remote_name, top.walk()))
    ]
    # Explain the resources that run elsewhere before those that are stopped.
    others.sort(key=lambda top: not nodes_of(top, cluster.outcome.now))
    goals = [(f"'{top.id}' is not there", Goal(Aim.RUNS, top.id, name)) for top in others]
    notes += [
        format_planned(entry)
        for entry in cluster.outcome.planned
        if name in (entry.destination, entry.node)
    ]
    if goals[1:]:
        notes.append(sh("for one resource, with commands: hadoctor why RESOURCE --not-on {}", name))
    partial_answer = WhyAnswer(
        name,
        "node",
        "idle",
        f"{name} is online, but runs no service",
        True,
        tuple(notes[-MAX_NOTES:]),
    )
    return complete_answer(search, partial_answer, goals[:MAX_COMPARED], remedies=not goals[1:])


def unavailable_state(node: NodeState) -> str:
    """Returns one word for the state of a node that is not available."""
    states = {
        "unclean": node.unclean,
        "pending": node.pending,
        "offline": not node.online,
        "leaving": node.leaving,
        "maintenance": node.maintenance,
        "standby": node.standby,
    }
    return next((state for state, applies in states.items() if applies), "unhealthy")


def _fallback_notes(error: str) -> tuple[str, ...]:
    return (f"the scheduler was not asked, so reasons may be missing: {error}",)


def explain_resource_without_scheduler(
    pacemaker: Pacemaker, state: ClusterState, name: str, not_on: str, error: str
) -> WhyAnswer:
    resource, placement = pacemaker.resources[name], idle_outcome(state).now
    text, state_word = f"'{name}' {describe_placement(resource, placement)}", "running"
    down = [WhyDownQuestion(id_) for id_ in primitive_ids(resource) if id_ not in placement]
    if down:
        state_word = "stopped"
    elif not is_placed(Goal(Aim.RUNS, name, not_on), pacemaker, placement):
        text, state_word = f"{text}; no reason found why it is not on {not_on}", "elsewhere"
    elif resource.promotable:
        state_word = (
            "promoted"
            if is_placed(Goal(Aim.PROMOTED, name), pacemaker, placement)
            else "unpromoted"
        )
        if state_word == "unpromoted":
            down = [WhyDownQuestion(primitive_ids(resource)[0], promoted=True)]
    if down:
        text += f": {DownExplainer(pacemaker, state, NOT_SEARCHED).why(down[0])}"
    failures = (
        f"the {failure.task} of '{failure.resource}' failed on {failure.node}"
        f" ({failure.meaning or failure.status})"
        for failure in state.failures
        if without_instance_number(failure.resource) in primitive_ids(resource)
    )
    is_as_expected = state_word in ("running", "promoted")
    return WhyAnswer(
        name, "resource", state_word, text, is_as_expected, (*failures, *_fallback_notes(error))
    )


def explain_node_without_scheduler(state: ClusterState, name: str, error: str) -> WhyAnswer:
    node = next((node for node in state.nodes if node.name == name), None)
    state_word = (
        "unknown" if node is None else "online" if is_available(node) else unavailable_state(node)
    )
    return WhyAnswer(
        name,
        "node",
        state_word,
        f"the state of {name} is: {state_word}",
        state_word == "online",
        _fallback_notes(error),
    )
