"""Why a resource or node is in its state: changes a copy of the CIB, and asks the scheduler again.

* `answer` has the types; `goal` says when a goal is reached.
* `obstacles/` lists the facts that may stand in the way. Each can lift itself from a `draft` of the
  CIB, describe itself, and name the commands that remove it.
* `search` finds the obstacles that matter and checks their remedies; `chain` puts them in order.
* `question` chooses the goals for a resource or node, and describes its state.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.command import sh
from hadoctor.facts.node.cluster import ClusterState, NodeState, plain
from hadoctor.facts.reasons import NOT_SEARCHED, Explanation, Question
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.node_names import remote_name
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import listed, quoted
from hadoctor.scheduler.graph import at_rest
from hadoctor.scheduler.simulate import NAME
from hadoctor.scheduler.transition import Planned
from hadoctor.scheduler.why.answer import (
    Aim,
    Answer,
    Goal,
    Topic,
    available,
    distances,
    nodes_of,
    parts,
    placed,
    reached,
    where,
)
from hadoctor.scheduler.why.obstacles.history import Failed, history
from hadoctor.scheduler.why.search import Search

# Describes the state of a resource or node, and chooses the goals that explain it.

COMPARED = 3
"""How many other nodes are explained for a resource that runs, or resources for an idle node."""
NOTES = 6
_CAUSES = {"resource definition change": "its parameters have changed since it started"}
_TROUBLES = {
    "fencing": "is about to be fenced",
    "unclean": "has to be fenced, but the cluster cannot do that",
    "maintenance": "is not managed",
}
Asked = Sequence[tuple[str, Goal]]
"""Each goal with the claim that its failure explains."""


def question_about_resource(search: Search, name: str, not_on: str = "") -> Answer:
    resource = search.scene.pacemaker.resources[name]
    question = _ResourceQuestion(search, resource)
    return question.on(not_on) if not_on else question.anywhere()


def _answer(search: Search, head: Answer, asked: Asked = (), *, remedies: bool = True) -> Answer:
    found = (Topic(claim, search.explain(goal, remedies=remedies)) for claim, goal in asked)
    topics = tuple(one for one in found if not one.explanation.met)
    trials = search.trials
    program = f"{NAME} {trials.version}".strip()
    return head._replace(topics=topics, assumed=trials.assumed, scheduler=program, runs=trials.runs)


def _planned(one: Planned) -> str:
    whom = f"'{one.resource}' " if one.resource else ""
    place = f"from {one.node} to {one.destination}" if one.destination else f"on {one.node}"
    action = f"{one.task} {whom}{place if whom else one.node}"
    cause = f": {_CAUSES.get(one.cause, one.cause)}" if one.cause else ""
    return f"the scheduler {'cannot' if one.blocked else 'plans to'} {action}{cause}"


class _ResourceQuestion:
    def __init__(self, search: Search, resource: Resource) -> None:
        self.search, self.resource, self.name = search, resource, f"'{resource.id}'"
        self.pacemaker, self.outcome = search.scene.pacemaker, search.scene.outcome
        self.own = set(parts(resource))
        self.promotable = any(one.promotable for one in resource.primitives())
        self.is_now = f"{self.name} {where(resource, self.outcome.now)}"

    def goal(self, aim: Aim, node: str = "") -> Goal:
        return Goal(aim, self.resource.id, node)

    def has(self, aim: Aim, node: str = "") -> bool:
        return placed(self.goal(aim, node), self.pacemaker, self.outcome.now)

    def answer(self, state: str, text: str, *asked: tuple[str, Goal], well: bool = False) -> Answer:
        head = Answer(self.resource.id, "resource", state, text, well)
        found = _answer(self.search, head, asked, remedies=not (well and asked[1:]))
        explained = any(topic.explanation.reasons for topic in found.topics)
        notes = () if well else tuple(dict.fromkeys(self._notes(explained=explained)))
        return found._replace(notes=notes[:NOTES])

    def _notes(self, *, explained: bool) -> Iterator[str]:
        """What the scheduler says itself, where the search has nothing to add."""
        planned, goal = self.outcome.planned, self.goal(Aim.RUNS)
        for one in planned:
            if one.task == "fence" and (not explained or one.node in self._active()):
                yield _planned(one)
        if explained:
            return
        for obstacle in history(self.search.scene, goal):
            if isinstance(obstacle, Failed) and self.own.intersection(obstacle.resources):
                fact = obstacle.fact()
                yield "; ".join((fact.text, *fact.details))
        yield from (_planned(one) for one in planned if one.resource in self.own)
        related = distances(self.pacemaker, goal)
        others = (one for one in planned if one.resource in related and one.task != "start")
        yield from map(_planned, sorted(others, key=lambda one: related[one.resource]))

    def _active(self, *, failed: bool = False) -> list[str]:
        states = (
            resource for resource in self.outcome.state.resources if plain(resource.id) in self.own
        )
        return sorted(
            {node for state in states if state.failed or not failed for node in state.nodes}
        )

    def on(self, node: str) -> Answer:
        aim = Aim.PROMOTED if self.promotable and self.has(Aim.RUNS, node) else Aim.RUNS
        if self.has(aim, node):
            return self.anywhere(compare=False)
        role = "promoted " if aim is Aim.PROMOTED else ""
        claim = f"{self.name} is not {role}on {node}"
        found = self.answer("elsewhere", self.is_now, (claim, self.goal(aim, node)))
        return found if found.topics else found._replace(text=f"{claim} yet, but is about to be")

    def anywhere(self, *, compare: bool = True) -> Answer:
        if not self.has(Aim.RUNS):
            return self._down()
        if not self.resource.clone and any(len(self.outcome.now[id_]) > 1 for id_ in self.own):
            text = f"{self.is_now}, although it may only run once"
            asked = f"the cluster leaves {self.name} alone", self.goal(Aim.MANAGED)
            return self.answer("multiple", text, asked)
        if not self._stays(Aim.RUNS):
            text = f"{self.name} is about to stop"
            found = self.answer("stopping", self.is_now, (text, self.goal(Aim.RUNS)))
            if found.topics:
                return found
        if self.promotable and not (self.has(Aim.PROMOTED) and self._stays(Aim.PROMOTED)):
            return self._unpromoted()
        if not self._stays(Aim.MANAGED):
            claim = f"the cluster does not manage {self.name}"
            return self.answer("unmanaged", self.is_now, (claim, self.goal(Aim.MANAGED)))
        return self._changing() or self._running(compare=compare)

    def _stays(self, aim: Aim, node: str = "") -> bool:
        return reached(self.goal(aim, node), self.pacemaker, self.outcome)

    def _down(self) -> Answer:
        state, text, claim = "stopped", f"{self.name} is stopped", ""
        states = [
            resource for resource in self.outcome.state.resources if plain(resource.id) in self.own
        ]
        lost = [
            node.name
            for node in self.outcome.state.nodes
            if node.unclean and node.name in self._active()
        ]
        if failed := self._active(failed=True):
            state = "blocked" if any(state.blocked for state in states) else "failed"
            text = f"{self.name} has failed on {listed(failed)}"
            claim = f"{self.name} is {'blocked' if state == 'blocked' else 'not recovered'}"
        elif lost:
            state, text = "unclean", f"{self.name} may still run on the unclean node {listed(lost)}"
            claim = f"{self.name} is not recovered"
        elif any(state.role == "Starting" for state in states):
            state, text = "starting", f"the start of {self.name} has not finished"
        elif nodes_of(self.resource, self.outcome.now):
            down = [id_ for id_ in parts(self.resource) if id_ not in self.outcome.now]
            text = f"{self.name} runs without {quoted(down)}"
        found = self.answer(state, text, (claim or text, self.goal(Aim.RUNS)))
        if found.topics or state == "starting":
            return found
        rest = self.search.trials.outcome((), settled=True)
        text += f"; it is about to start on {listed(nodes_of(self.resource, rest.after))}"
        text += "".join(f", if {one}" for one in self.search.trials.relied_on(rest))
        return found._replace(state="starting", text=text, notes=(*self._delays(), *found.notes))

    def _delays(self) -> Iterator[str]:
        """What keeps the cluster from doing what its scheduler would."""
        if self.search.scene.cib.root.get("dc-uuid", "0") == "0":
            yield "the CIB names no designated controller: nothing starts until one is elected"
        delay = self.pacemaker.property("transition-delay")
        if delay and values.interval(delay.value or "", self.pacemaker.target):
            yield f"the cluster waits for transition-delay={delay.value} before it acts"

    def _unpromoted(self) -> Answer:
        how = "is about to be demoted" if self.has(Aim.PROMOTED) else "is not promoted"
        found = self.answer(
            "unpromoted", self.is_now, (f"{self.name} {how}", self.goal(Aim.PROMOTED))
        )
        text = f"{self.is_now}, and is about to be promoted"
        return found if found.topics else found._replace(state="promoting", text=text)

    def _changing(self) -> Answer | None:
        for aim in (Aim.RUNS, *[Aim.PROMOTED] * self.promotable):
            now, after = (
                nodes_of(self.resource, one, promoted=aim is Aim.PROMOTED)
                for one in (self.outcome.now, self.outcome.after)
            )
            if left := [one for one in now if one not in after]:
                new = listed(one for one in after if one not in now)
                how = f"move from {left[0]} to {new}" if new else f"leave {left[0]}"
                whom = f"the promoted role of {self.name}" if aim is Aim.PROMOTED else self.name
                claim = f"{whom} is about to {how}"
                found = self.answer("moving", self.is_now, (claim, self.goal(aim, left[0])))
                return found if found.topics else found._replace(text=claim)
        if self._stays(Aim.UNDISTURBED):
            return None
        claim = f"{self.name} is about to restart"
        found = self.answer("restarting", self.is_now, (claim, self.goal(Aim.UNDISTURBED)))
        # The search cannot undo a changed parameter, but the scheduler names it.
        if any(topic.explanation.reasons for topic in found.topics):
            return found._replace(notes=tuple(dict.fromkeys(self._notes(explained=False)))[:NOTES])
        how = "an instance is about to stop or" if self.resource.clone else "is about to"
        return found._replace(text=f"{self.is_now}, but {how} restart", topics=())

    def _running(self, *, compare: bool) -> Answer:
        local = any(one.is_fencing or remote_name(one) for one in self.resource.primitives())
        hosts = self.search.scene.hosts
        asked = []
        for node in self.search.scene.candidates("") if compare else ():
            if not self.has(Aim.RUNS, node):
                if not (local and hosts[node].type == "remote"):
                    asked.append((f"it is not on {node}", self.goal(Aim.RUNS, node)))
            elif self.promotable and not self.has(Aim.PROMOTED, node):
                asked.append((f"it is not promoted on {node}", self.goal(Aim.PROMOTED, node)))
        state = "promoted" if self.promotable else "running"
        found = self.answer(state, self.is_now, *asked[:COMPARED], well=True)
        more = sh("hadoctor why {} --not-on NODE", self.resource.id)
        return found._replace(notes=(f"for one node, with commands: {more}",) * (len(asked) > 1))


def question_about_node(search: Search, name: str) -> Answer:
    scene = search.scene
    node = next((node for node in scene.outcome.state.nodes if node.name == name), None)
    if node is None:
        text = f"{name} is in the CIB, but the scheduler does not use it as a node"
        return _answer(search, Answer(name, "node", "unknown", text, False))
    notes = [
        _planned(one) for one in scene.outcome.planned if one.node == name and not one.resource
    ]
    goal = Goal(Aim.AVAILABLE, "", name)
    if not reached(goal, scene.pacemaker, scene.outcome):
        state = "fencing" if name in scene.outcome.fenced else trouble(node)
        text = f"{name} {_TROUBLES.get(state, 'cannot run resources')}"
        claim = text
        behind = next(
            (
                primitive
                for primitive in scene.pacemaker.primitives
                if remote_name(primitive) == name
            ),
            None,
        )
        if behind and not node.online:
            goal, claim = Goal(Aim.RUNS, behind.id), f"'{behind.id}' does not run"
            text = f"the remote node {name} is {trouble(node)}; it needs {scene.which(behind.id)}"
        return _answer(
            search, Answer(name, "node", state, text, False, tuple(notes)), [(claim, goal)]
        )
    tops = [one for one in scene.pacemaker.top if not all(p.is_fencing for p in one.primitives())]
    if here := [top.id for top in tops if name in nodes_of(top, scene.outcome.now)]:
        text = f"{name} is online and runs {quoted(here, 8)}"
        return _answer(search, Answer(name, "node", "online", text, True, tuple(notes)))
    others = [top for top in tops if node.type != "remote" or not any(map(remote_name, top.walk()))]
    others.sort(key=lambda one: not nodes_of(one, scene.outcome.now))
    asked = [(f"'{one.id}' is not there", Goal(Aim.RUNS, one.id, name)) for one in others]
    notes += [_planned(one) for one in scene.outcome.planned if name in (one.destination, one.node)]
    if asked[1:]:
        notes.append(sh("for one resource, with commands: hadoctor why RESOURCE --not-on {}", name))
    head = Answer(
        name, "node", "idle", f"{name} is online, but runs no service", True, tuple(notes[-NOTES:])
    )
    return _answer(search, head, asked[:COMPARED], remedies=not asked[1:])


def trouble(node: NodeState) -> str:
    """The state of a node that is not available."""
    found = {
        "unclean": node.unclean,
        "pending": node.pending,
        "offline": not node.online,
        "leaving": node.leaving,
        "maintenance": node.maintenance,
        "standby": node.standby,
    }
    return next((state for state, true in found.items() if true), "unhealthy")


# The little that can be said without the scheduler: the state, and the reasons that are certain.


def _notes(error: str) -> tuple[str, ...]:
    return (f"the scheduler was not asked, so reasons may be missing: {error}",)


def fallback_about_resource(
    pacemaker: Pacemaker, state: ClusterState, name: str, not_on: str, error: str
) -> Answer:
    resource, places = pacemaker.resources[name], at_rest(state).now
    text, word = f"'{name}' {where(resource, places)}", "running"
    down = [Question(id_) for id_ in parts(resource) if id_ not in places]
    if down:
        word = "stopped"
    elif not placed(Goal(Aim.RUNS, name, not_on), pacemaker, places):
        text, word = f"{text}; no reason found why it is not on {not_on}", "elsewhere"
    elif resource.promotable:
        word = "promoted" if placed(Goal(Aim.PROMOTED, name), pacemaker, places) else "unpromoted"
        down = [Question(parts(resource)[0], promoted=True)] * (word == "unpromoted")
    if down:
        text += f": {Explanation(pacemaker, state, NOT_SEARCHED).why(down[0])}"
    failures = (
        f"the {failure.task} of '{failure.resource}' failed on {failure.node} ({failure.meaning or failure.status})"
        for failure in state.failures
        if plain(failure.resource) in parts(resource)
    )
    well = word in ("running", "promoted")
    return Answer(name, "resource", word, text, well, (*failures, *_notes(error)))


def fallback_about_node(state: ClusterState, name: str, error: str) -> Answer:
    node = next((node for node in state.nodes if node.name == name), None)
    word = "unknown" if node is None else "online" if available(node) else trouble(node)
    return Answer(
        name, "node", word, f"the state of {name} is: {word}", word == "online", _notes(error)
    )
