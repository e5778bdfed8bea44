"""Finds the obstacles that defeat a goal, and checks the commands that remove them.

With all obstacles lifted, the goal is reached. They are put back until it fails again, which gives a
smallest set of facts that defeats it: a reason. So the search asks what must stay, not what must go.
If A waits for B and B is banned, the reason has both the order and the ban, and the remedy is the ban.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from copy import deepcopy
from itertools import islice
from xml.etree.ElementTree import ParseError, fromstring, tostring

from hadoctor.facts.node.shell import Shell
from hadoctor.model.cib.load import NAMES, first_with_schema, number
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import listed, quoted
from hadoctor.scheduler.graph import Outcome, at_rest, foresee
from hadoctor.scheduler.preview import Situation, settle, smallest
from hadoctor.scheduler.simulate import NAME, Scheduler, SchedulerError
from hadoctor.scheduler.start import FEATURE_SET
from hadoctor.scheduler.why import answer
from hadoctor.scheduler.why.answer import (
    Aim,
    Explanation,
    Goal,
    Kind,
    Remedy,
    nodes_of,
    reached,
    where,
)
from hadoctor.scheduler.why.obstacles import Draft, Edit, Obstacle, Scene, Way
from hadoctor.scheduler.why.obstacles.history import assume_scores, history
from hadoctor.scheduler.why.obstacles.locations import locations
from hadoctor.scheduler.why.obstacles.nodes import nodes
from hadoctor.scheduler.why.obstacles.settings import dependencies, settings
from hadoctor.target import leading_release

RUNS = 200
REMEDIES = 3
VARIANTS = 6
"""Of one way, e.g. nodes on which it is tried."""


class Search:
    """For any number of goals in one cluster, which share the limit of `runs`. Raises SchedulerError
    if the scheduler cannot read the CIB."""

    def __init__(
        self, scheduler: Scheduler, situation: Situation, shell: Shell = Shell.CRM, runs: int = RUNS
    ) -> None:
        self.trials = Trials(scheduler, situation, shell, runs)
        self.scene = self.trials.scene

    def explain(self, goal: Goal, *, remedies: bool = True) -> Explanation:
        """At a limit, it returns what has been confirmed so far."""
        case, limit = _Case(self.trials, goal), ""
        found: list[Remedy] = []
        try:
            if case.met():
                return Explanation(goal, met=True)
            case.find_reasons()
            if remedies and case.reasons and not case.lasting():
                case.find_reasons()
            for remedy in islice(case.remedies(), REMEDIES if remedies else 0):
                found.append(remedy)  # noqa: PERF402 - kept if the next one hits the limit
        except SchedulerError as error:
            limit = str(error)
        # Next to a real reason, the lack of a preference only matters for the remedy.
        every = [[one.fact() for one in some] for some in case.reasons.values()]
        chosen = [some for some in every if any(one.kind is not Kind.NO_PREFERENCE for one in some)]
        reasons = (answer.reason(self.scene.pacemaker, goal, some) for some in chosen or every)
        return Explanation(goal, False, tuple(reasons), tuple(found), limit)


class _Case:
    def __init__(self, trials: Trials, goal: Goal) -> None:
        self.trials, self.goal, self.pacemaker = trials, goal, trials.scene.pacemaker
        self.settled = False
        self.reasons: dict[Obstacle, list[Obstacle]] = {}
        """By the obstacle in each that one would rather remove."""

    def holds(self, edits: Sequence[Edit], *, settled: bool = False) -> bool:
        outcome = self.trials.outcome(edits, settled=settled or self.settled)
        return reached(self.goal, self.pacemaker, outcome)

    def without(self, obstacles: Sequence[Obstacle]) -> bool:
        return self.holds([obstacle.lift for obstacle in obstacles])

    def met(self) -> bool:
        """Some goals take several transitions; in a loop of orders, the planned actions never run."""
        first = self.holds([])
        if self.goal.aim not in (Aim.RUNS, Aim.PROMOTED):
            return first
        self.settled = first
        return self.holds([], settled=True)

    # Reasons

    def lasting(self) -> bool:
        """Returns whether the goal still holds when the cluster has come to rest without these reasons. If
        not, every further trial runs until then."""
        lasts = self.holds([reason.lift for reason in self.reasons], settled=self._lasts)
        self.settled = self.settled or not lasts
        return lasts

    def find_reasons(self) -> None:
        left = self._suspects()
        self.reasons = {} if left else self.reasons
        # Among equal nodes, anything can tip the balance; that would not be a useful reason.
        tie = [one for one in left if one.kind is Kind.NO_PREFERENCE]
        left = tie if tie and self.without(tie) else left
        lifted: list[Obstacle] = []

        def defeat(kept: Sequence[Obstacle]) -> bool:
            staying = set(kept)
            return not self.without([*lifted, *(one for one in left if one not in staying)])

        while left and not self.without(lifted):
            found = smallest(left, defeat)
            chosen = min(found, key=lambda one: one.kind)
            self.reasons[chosen] = found
            lifted.append(chosen)
            left.remove(chosen)
        # Lifting a later obstacle may have done away with an earlier reason too.
        for one in lifted[:-1]:
            if self.without([other for other in self.reasons if other is not one]):
                del self.reasons[one]

    def _suspects(self) -> list[Obstacle]:
        """Obstacles without which the goal is reached, the closest first; none if there are no such."""
        scene, goal = self.trials.scene, self.goal
        distances = answer.distances(self.pacemaker, goal)

        def distance(one: Obstacle) -> float:
            if one.kind is Kind.FAILURE and one.node == goal.node and not goal.resource:
                return 0
            return min((distances.get(id_, answer.FAR) for id_ in one.resources), default=0.5)

        every = [
            *history(scene, goal),
            *settings(scene, goal),
            *nodes(scene, [*distances]),
            *locations(scene, goal),
            *dependencies(scene),
        ]
        every.sort(key=lambda one: (distance(one), one.kind))
        related = [one for one in every if distance(one) < answer.FAR]
        # A resource that is freed can take the place of another one.
        causes = [one for one in related if distance(one) < 1 or one.kind.link]
        choices = (related, every, causes)
        found = next(filter(self.without, choices), None)
        if found is None and not self.settled:
            # The goal may take several transitions, so every further trial runs until rest.
            self.settled = True
            found = next(filter(self.without, choices), None)
        return found or []

    # Remedies

    def remedies(self) -> Iterator[Remedy]:
        """The best one; then others that differ in one step."""
        plan: dict[Obstacle, Way | None] = dict.fromkeys(self.reasons)
        for chosen in plan:
            plan[chosen] = next(self._ways(chosen, plan), None)
        if not plan or not all(plan.values()):
            return
        seen = set()
        for ways in self._plans(plan):
            for way in ways[::-1] if ways[1:] else ():
                rest = [one for one in ways if one is not way]
                ways = rest if rest and self.holds([one.edit for one in rest]) else ways
            edits, steps = [way.edit for way in ways], tuple(way.step for way in ways)
            if steps not in seen and self.holds(edits, settled=self._lasts):
                seen.add(steps)
                yield self._remedy(ways)

    @property
    def _lasts(self) -> bool:
        return self.goal.aim in (Aim.RUNS, Aim.PROMOTED)

    def _plans(self, best: dict[Obstacle, Way | None]) -> Iterator[list[Way]]:
        def steps(plan: dict[Obstacle, Way | None]) -> list[Way]:
            return list({way.step: way for way in plan.values() if way}.values())

        yield steps(best)
        for chosen, way in best.items():
            if len(best) == 1 or (way and not way.step.commands):
                yield from (steps({**best, chosen: one}) for one in self._ways(chosen, best))

    def _ways(self, chosen: Obstacle, plan: dict[Obstacle, Way | None]) -> Iterator[Way]:
        """The ways out of one reason that work together with the rest of the plan."""
        rest = [way.edit if way else one.lift for one, way in plan.items() if one is not chosen]
        obstacles = sorted(self.reasons[chosen], key=lambda one: one.kind)
        found = False
        for obstacle in obstacles:
            if obstacle.kind.link and found and not chosen.kind.link:
                return
            for variants in obstacle.ways():
                tried = (*variants[:-1][: VARIANTS - 1], *variants[-1:])
                if way := next((one for one in tried if self.holds([*rest, one.edit])), None):
                    found = True
                    yield way

    def _remedy(self, ways: Sequence[Way]) -> Remedy:
        edits, goal = [way.edit for way in ways], self.goal
        first, last = (self.trials.outcome(edits, settled=one) for one in (False, self._lasts))
        if goal.aim is Aim.AVAILABLE:
            result = f"{goal.node} can run resources"
        elif goal.aim is Aim.MANAGED:
            result = f"the cluster manages '{goal.resource}'"
        else:
            result = listed(f"'{one.id}' {where(one, last.after)}" for one in self._freed(last))
        steps = tuple(way.step for way in ways)
        return Remedy(steps, result, tuple(self._effects(first)), self.trials.relied_on(last))

    def _freed(self, outcome: Outcome) -> list[Resource]:
        """The resource of the goal, after the others in the reasons that start with it."""
        resources, now = self.pacemaker.resources, self.trials.scene.outcome.now
        own = resources[self.goal.resource]
        named = dict.fromkeys(resources[id_] for reason in self.reasons for id_ in reason.resources)
        down = (one for one in named if one.top is not own.top and not nodes_of(one, now))
        return [*[one for one in down if nodes_of(one, outcome.after)][:2], own]

    def _effects(self, outcome: Outcome) -> Iterator[str]:
        """What the remedy disturbs, beyond what the cluster does anyway."""
        resource = self.pacemaker.resources.get(self.goal.resource)
        own = {one.id for one in resource.walk()} if resource else set()
        anyway = {one[:3] for one in self.trials.outcome(()).planned if not one.blocked}
        by_task: dict[str, dict[str, None]] = {}
        for one in outcome.planned:
            harmless = (
                one.blocked or one.task in ("start", "promote", "reload") or one[:3] in anyway
            )
            if (
                not harmless
                and one.resource not in own
                and (one.resource or one.node in outcome.fenced)
            ):
                by_task.setdefault(one.task, {})[one.resource or one.node] = None
        return (f"{task}s {quoted([*names], 5)}" for task, names in by_task.items())


# Runs the scheduler on edited copies of one CIB, within a limit.

TRANSITIONS = 4
WORK_MAX = 8_000_000
"""Actions times the bytes of the CIB, which crm_simulate searches to record each of them. That takes
about half a second; a larger transition is judged by its graph alone."""


class Trials:
    """Raises SchedulerError if the scheduler cannot read the CIB, and later at a limit."""

    def __init__(self, scheduler: Scheduler, situation: Situation, shell: Shell, runs: int) -> None:
        self._scheduler, self._most = scheduler, runs
        self._known: dict[tuple[frozenset[Edit], bool], Outcome] = {}
        self._actions_max = WORK_MAX // len(situation.cib)
        self.runs = 0
        self.version = scheduler.version()
        self.assumed = situation.assumed
        try:
            self._root = fromstring(situation.cib)
        except (ParseError, ValueError) as error:
            raise SchedulerError(f"the CIB is not valid XML: {error}") from None
        if situation.taken:
            self._root.attrib.setdefault("execution-date", str(int(situation.taken)))
        self._fit_release()
        self._base = Draft(deepcopy(self._root))
        self.scene = Scene(situation.pacemaker, self._base, self.outcome(()), shell)
        self._scored = assume_scores(self.scene, Draft(self._root, "assumed"))
        if self._scored:
            self._known.clear()

    def _fit_release(self) -> None:
        """Validation takes half of the time of a run, and is only needed to upgrade an old CIB."""
        root, series = self._root, leading_release(self.version)
        schema = root.get("validate-with", "")
        root.set("crm_feature_set", FEATURE_SET)
        if schema not in NAMES or not series:
            return
        if number(schema)[0] > series[0]:
            root.set("validate-with", "none")
        if first_with_schema(schema)[:2] > series[:2]:
            self.assumed += (
                f"{NAME} {self.version} decides like the later release of the cluster",
            )

    def relied_on(self, outcome: Outcome) -> tuple[str, ...]:
        """The assumptions without which an outcome would be different."""
        ids = sorted({id_ for id_, node in self._scored if outcome.after.get(id_, {}).get(node)})
        return (f"the agent of {quoted(ids)} allows a promotion after the start",) if ids else ()

    def outcome(self, edits: Iterable[Edit], *, settled: bool = False) -> Outcome:
        """`settled`: after all transitions, which takes longer."""
        edits = tuple(dict.fromkeys(edits))
        key = frozenset(edits), settled
        if key not in self._known:
            first = self.outcome(edits) if settled else None
            if first and not 0 < first.size <= self._actions_max:
                return first
            self._known[key] = self._run(edits, settled)
        return self._known[key]

    def _run(self, edits: Iterable[Edit], settled: bool) -> Outcome:
        if self.runs >= self._most:
            raise SchedulerError(f"the limit of {self._most} simulations was reached")
        self.runs += 1
        draft = Draft(deepcopy(self._root))
        for edit in edits:
            edit(draft)
        cib = tostring(draft.root)
        if not settled:
            return foresee(self._scheduler, cib)
        rest = settle(self._scheduler, cib, steps=TRANSITIONS)
        stopping = (
            action.resource for action in rest.actions if action.task not in ("start", "promote")
        )
        return at_rest(rest.state)._replace(stopping=frozenset(stopping), fenced=rest.fenced)
