"""Finds the obstacles that defeat a goal, and checks the commands that remove them.

A goal is a wanted state, such as "'web' runs on alpha", and an obstacle is something like a ban or a failure.
With all obstacles lifted, which means edited out of a copy of the CIB, the goal is reached. They are put
back until it fails again, which gives a smallest set of obstacles that defeats it: a reason. So the search
asks which obstacles must stay for the goal to fail, not which must go for it to be reached. If A waits for
B and B is banned, the reason has both the order and the ban, and the remedy removes the ban."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cached_property
from itertools import islice

from hadoctor.facts.node.shell import Shell
from hadoctor.model.pacemaker.dependencies import prerequisites
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import listed, quoted
from hadoctor.scheduler.minimal_subset import minimal_subset
from hadoctor.scheduler.outcome import TransitionOutcome
from hadoctor.scheduler.simulate import Scheduler, SchedulerError
from hadoctor.scheduler.situation import Situation
from hadoctor.scheduler.why.answer import Aim, FactorKind, Goal, GoalExplanation, Remedy
from hadoctor.scheduler.why.failed_fencing import with_failed_fencing
from hadoctor.scheduler.why.goals import describe_placement, is_reached, nodes_of
from hadoctor.scheduler.why.harm import check_before_move, conditions_against_harm
from hadoctor.scheduler.why.obstacles import Obstacle, RemedyOption
from hadoctor.scheduler.why.obstacles.cib_draft import CibEdit
from hadoctor.scheduler.why.obstacles.dependencies import dependency_obstacles
from hadoctor.scheduler.why.obstacles.locations import location_obstacles
from hadoctor.scheduler.why.obstacles.nodes import node_obstacles
from hadoctor.scheduler.why.obstacles.resource_history import history_obstacles
from hadoctor.scheduler.why.obstacles.settings import setting_obstacles
from hadoctor.scheduler.why.reasons import UNRELATED_DISTANCE, build_reason, constraint_distances
from hadoctor.scheduler.why.simulator import CibSimulator

MAX_RUNS = 200
MAX_REMEDIES = 3
MAX_VARIANTS = 6
"""The maximum number of variants that are tried for one remedy, e.g. on different nodes."""


class Search:
    """Explains any number of goals in one cluster, with at most `max_runs` simulations in total.

    Raises SchedulerError if the scheduler cannot read the CIB."""

    def __init__(
        self,
        scheduler: Scheduler,
        situation: Situation,
        shell: Shell = Shell.CRM,
        max_runs: int = MAX_RUNS,
    ) -> None:
        self.simulator = CibSimulator(scheduler, situation, shell, max_runs)
        self.cluster = self.simulator.cluster
        self.unfenced = sorted(situation.failed_fencing & self.cluster.outcome.fenced)
        """The nodes that the scheduler wants to fence, although that has failed."""

    def explain(self, goal: Goal, max_remedies: int = MAX_REMEDIES) -> GoalExplanation:
        """Returns the reasons and remedies for a goal. At a limit, it returns what has been confirmed so
        far."""
        explanation = self._explain_by_simulation(goal, max_remedies)
        return with_failed_fencing(explanation, self.simulator, self.unfenced)

    def _explain_by_simulation(self, goal: Goal, max_remedies: int) -> GoalExplanation:
        goal_search, limit = _GoalSearch(self.simulator, goal), ""
        confirmed: list[Remedy] = []
        try:
            if goal_search.is_met():
                return GoalExplanation(goal, is_reached=True)
            goal_search.find_reasons()
            if max_remedies and goal_search.reasons and not goal_search.is_lasting():
                # The goal was reached only briefly. `is_lasting` has switched to settled simulations, so
                # search again.
                goal_search.find_reasons()
            for remedy in islice(goal_search.remedies(), max_remedies):
                confirmed.append(remedy)  # noqa: PERF402 - kept if the next one hits the limit
        except SchedulerError as error:
            limit = str(error)
        # Next to a real reason, the lack of a preference only matters for the remedy.
        all_factors = [
            [obstacle.as_factor() for obstacle in obstacles]
            for obstacles in goal_search.reasons.values()
        ]
        if all_factors and goal_search.stale_replica and not confirmed:
            last = all_factors[-1][-1]
            all_factors[-1][-1] = last._replace(details=(*last.details, goal_search.stale_replica))
        relevant = [
            factors
            for factors in all_factors
            if any(factor.kind is not FactorKind.NO_PREFERENCE for factor in factors)
        ]
        reasons = (
            build_reason(self.cluster.pacemaker, goal, factors)
            for factors in relevant or all_factors
        )
        return GoalExplanation(goal, False, tuple(reasons), tuple(confirmed), limit)


class _GoalSearch:
    """The search for one goal."""

    def __init__(self, simulator: CibSimulator, goal: Goal) -> None:
        self.simulator, self.goal, self.pacemaker = simulator, goal, simulator.cluster.pacemaker
        self.settled = False
        """Whether each simulation runs until the cluster has settled, and not only for one transition."""
        self.reasons: dict[Obstacle, list[Obstacle]] = {}
        """All obstacles of each reason. The key is the one among them that is best removed."""

    def holds(self, edits: Sequence[CibEdit], *, settled: bool = False) -> bool:
        """Returns whether the goal is reached after the edits."""
        outcome = self.simulator.outcome(edits, settled=settled or self.settled)
        return is_reached(self.goal, self.pacemaker, outcome)

    def holds_without(self, obstacles: Sequence[Obstacle]) -> bool:
        """Returns whether the goal is reached with these obstacles lifted."""
        return self.holds([obstacle.lift for obstacle in obstacles])

    def is_met(self) -> bool:
        """Returns whether the cluster reaches the goal by itself.

        One transition does not tell whether a resource will run or be promoted: that may take several, and
        in a loop of orders the planned actions never run. So these goals are judged once the cluster has
        settled."""
        at_once = self.holds([])
        if self.goal.aim not in (Aim.RUNS, Aim.PROMOTED):
            return at_once
        # If the goal holds after one transition and fails later, only settled simulations can show why.
        self.settled = at_once
        return self.holds([], settled=True)

    def is_lasting(self) -> bool:
        """Returns whether the goal still holds once the cluster has settled without these reasons.

        If not, every further simulation runs until the cluster has settled."""
        lasts = self.holds([reason.lift for reason in self.reasons], settled=self._must_last)
        self.settled = self.settled or not lasts
        return lasts

    def find_reasons(self) -> None:
        """Fills `reasons`: finds a minimal set of obstacles that defeats the goal, lifts one of them, and
        repeats that until the goal is reached."""
        remaining = self._suspects()
        self.reasons = {} if remaining else self.reasons
        # If a slight preference for the node is enough, the nodes are equal. Lifting any obstacle could
        # then tip the balance, which would not be a useful reason, so only the lack of a preference is
        # kept.
        tie = [obstacle for obstacle in remaining if obstacle.kind is FactorKind.NO_PREFERENCE]
        remaining = tie if tie and self.holds_without(tie) else remaining
        lifted: list[Obstacle] = []

        def defeat(kept: Sequence[Obstacle]) -> bool:
            staying = set(kept)
            return not self.holds_without(
                [*lifted, *(obstacle for obstacle in remaining if obstacle not in staying)]
            )

        while remaining and not self.holds_without(lifted):
            minimal = minimal_subset(remaining, defeat)
            chosen = min(minimal, key=lambda obstacle: obstacle.kind)
            self.reasons[chosen] = minimal
            lifted.append(chosen)
            remaining.remove(chosen)
        # Lifting a later obstacle may have removed an earlier reason too.
        for obstacle in lifted[:-1]:
            if self.holds_without([other for other in self.reasons if other is not obstacle]):
                del self.reasons[obstacle]

    def _suspects(self) -> list[Obstacle]:
        """Returns obstacles without which the goal is reached, the closest first; empty if there is no such
        set."""
        cluster, goal = self.simulator.cluster, self.goal
        distances = constraint_distances(self.pacemaker, goal)

        def distance(obstacle: Obstacle) -> float:
            # For a goal of a node, the failures on that node are closest.
            if (
                obstacle.kind is FactorKind.FAILURE
                and obstacle.node == goal.node
                and not goal.resource
            ):
                return 0
            # An obstacle without resources, such as a standby, comes after those of the goal's resource
            # (0), and before those of its neighbours (1).
            return min(
                (distances.get(id_, UNRELATED_DISTANCE) for id_ in obstacle.resources),
                default=0.5,
            )

        obstacles = [
            *history_obstacles(cluster, goal),
            *setting_obstacles(cluster, goal),
            *node_obstacles(cluster, [*distances]),
            *location_obstacles(cluster, goal),
            *dependency_obstacles(cluster),
        ]
        obstacles.sort(key=lambda obstacle: (distance(obstacle), obstacle.kind))
        related = [obstacle for obstacle in obstacles if distance(obstacle) < UNRELATED_DISTANCE]
        # Lifting the obstacles of other resources may let them start and take the place of the goal's
        # resource. So the last choice lifts only the dependencies, and the obstacles that are closer than
        # any neighbour.
        causes = [
            obstacle
            for obstacle in related
            if distance(obstacle) < 1 or obstacle.kind.is_dependency
        ]
        choices = (related, obstacles, causes)
        sufficient = next(filter(self.holds_without, choices), None)
        if sufficient is None and not self.settled:
            # The goal may take several transitions, so every further simulation runs until the cluster has
            # settled.
            self.settled = True
            sufficient = next(filter(self.holds_without, choices), None)
        return sufficient or []

    def remedies(self) -> Iterator[Remedy]:
        """Yields the best remedy, and then others that differ from it in one step."""
        plan: dict[Obstacle, RemedyOption | None] = dict.fromkeys(self.reasons)
        for chosen in plan:
            plan[chosen] = next(self._working_options(chosen, plan), None)
        if not plan or not all(plan.values()):
            return
        seen = set()
        for options in self._plans(plan):
            # Drop each step without which the goal is still reached.
            for option in options[::-1]:
                others = [other for other in options if other is not option]
                options = (
                    others if others and self.holds([other.edit for other in others]) else options
                )
            edits, steps = (
                [option.edit for option in options],
                tuple(option.step for option in options),
            )
            if (
                steps not in seen
                and self.holds(edits, settled=self._must_last)
                and self._is_safe(options)
            ):
                seen.add(steps)
                yield self._remedy(options)

    @cached_property
    def stale_replica(self) -> str:
        """Returns a clause if the goal needs a promotion on its node, and the replica there must not be
        promoted. Otherwise returns an empty string."""
        objections = self.simulator.cluster.replications.objections()
        resource = self.pacemaker.resources.get(self.goal.resource)
        if not (resource and any(node == self.goal.node for _, node in objections)):
            return ""
        needed = (
            other.id
            for primitive in resource.primitives()
            for other in prerequisites(self.pacemaker, primitive)
        )
        clauses = (
            f"repair the replica of '{id_}' on {self.goal.node} first: {why}"
            for id_ in needed
            if (why := objections.get((id_, self.goal.node)))
        )
        return next(clauses, "")

    def _is_safe(self, options: Sequence[RemedyOption]) -> bool:
        """Returns whether the commands of these steps, typed as they are, promote no replica against which
        its agent or its service objects."""
        objections = self.simulator.cluster.replications.objections()
        edits = [option.edit for option in options if option.step.commands]
        if not (objections and edits):
            return True
        # If the goal needs such a promotion, a remedy could only avoid it by separating the resource from
        # the primary that it needs, which is not safe either.
        if self.stale_replica:
            return False
        after, anyway = (self.simulator.outcome(some, settled=True).after for some in (edits, ()))
        return not any(
            after.get(id_, {}).get(node) and not anyway.get(id_, {}).get(node)
            for id_, node in objections
        )

    @property
    def _must_last(self) -> bool:
        """Returns whether the goal must still hold once the cluster has settled."""
        return self.goal.aim in (Aim.RUNS, Aim.PROMOTED)

    def _plans(self, best: dict[Obstacle, RemedyOption | None]) -> Iterator[list[RemedyOption]]:
        """Yields the steps of the best plan, then those of plans with another way to remove one reason.

        Alternatives are tried only if there is a single reason, or for a step that has no commands."""

        def steps(plan: dict[Obstacle, RemedyOption | None]) -> list[RemedyOption]:
            return list({option.step: option for option in plan.values() if option}.values())

        yield steps(best)
        for chosen, option in best.items():
            if len(best) == 1 or (option and not option.step.commands):
                yield from (
                    steps({**best, chosen: alternative})
                    for alternative in self._working_options(chosen, best)
                )

    def _working_options(
        self, chosen: Obstacle, plan: dict[Obstacle, RemedyOption | None]
    ) -> Iterator[RemedyOption]:
        """Yields the ways to remove one reason that work together with the rest of the plan."""
        other_edits = [
            option.edit if option else obstacle.lift
            for obstacle, option in plan.items()
            if obstacle is not chosen
        ]
        obstacles = sorted(self.reasons[chosen], key=lambda obstacle: obstacle.kind)
        has_option = False
        for obstacle in obstacles:
            # A dependency is usually intended, so its removal is not proposed if something else works.
            if obstacle.kind.is_dependency and has_option and not chosen.kind.is_dependency:
                return
            for variants in obstacle.remedy_options():
                # Try the first variants and always the last one, which may be the widest, such as all
                # nodes.
                tried = (*variants[:-1][: MAX_VARIANTS - 1], *variants[-1:])
                if option := next(
                    (
                        variant
                        for variant in tried
                        if self.holds([*other_edits, variant.edit]) and self._is_safe([variant])
                    ),
                    None,
                ):
                    has_option = True
                    yield option

    def _remedy(self, options: Sequence[RemedyOption]) -> Remedy:
        edits, goal = [option.edit for option in options], self.goal
        first, last = (
            self.simulator.outcome(edits, settled=settled) for settled in (False, self._must_last)
        )
        if goal.aim is Aim.AVAILABLE:
            result = f"{goal.node} will be able to run resources"
        elif goal.aim is Aim.MANAGED:
            result = f"the cluster will manage '{goal.resource}'"
        else:
            result = listed(
                f"'{resource.id}' {describe_placement(resource, last.after, is_predicted=True)}"
                for resource in self._started_resources(last)
            )
        steps = tuple(option.step for option in options)
        cluster = self.simulator.cluster
        conditions = conditions_against_harm(
            self.pacemaker, cluster.replications, cluster.outcome.now, last
        )
        assumed = self.simulator.assumptions_for(last)
        check = check_before_move(goal, self.pacemaker, cluster.outcome.now, last)
        return Remedy(steps, result, tuple(self._effects(first)), assumed, tuple(conditions), check)

    def _started_resources(self, outcome: TransitionOutcome) -> list[Resource]:
        """Returns up to two other resources of the reasons that now start, followed by the resource of the
        goal."""
        resources, current = self.pacemaker.resources, self.simulator.cluster.outcome.now
        goal_resource = resources[self.goal.resource]
        named = dict.fromkeys(resources[id_] for reason in self.reasons for id_ in reason.resources)
        down = (
            resource
            for resource in named
            if resource.outermost is not goal_resource.outermost and not nodes_of(resource, current)
        )
        return [
            *[resource for resource in down if nodes_of(resource, outcome.after)][:2],
            goal_resource,
        ]

    def _effects(self, outcome: TransitionOutcome) -> Iterator[str]:
        """Describes what the remedy disturbs, beyond what the cluster does anyway."""
        resource = self.pacemaker.resources.get(self.goal.resource)
        goal_ids = {member.id for member in resource.walk()} if resource else set()
        pending = {
            (entry.task, entry.resource, entry.node)
            for entry in self.simulator.outcome(()).planned
            if not entry.blocked
        }
        by_task: dict[str, dict[str, None]] = {}
        for entry in outcome.planned:
            harmless = (
                entry.blocked
                or entry.task in ("start", "promote", "reload")
                or (entry.task, entry.resource, entry.node) in pending
            )
            if (
                not harmless
                and entry.resource not in goal_ids
                and (entry.resource or entry.node in outcome.fenced)
            ):
                by_task.setdefault(entry.task, {})[entry.resource or entry.node] = None
        return (f"{task} {quoted([*names], 5)}" for task, names in by_task.items())
