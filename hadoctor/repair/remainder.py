"""Says what is left when a run on a terminal ends: what the user does next, and what can wait."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.repair.jobs import Scope
from hadoctor.repair.loop import RepairOutcome
from hadoctor.repair.procedure import Procedure, Urgency


class ManualWork(NamedTuple):
    """A procedure that no job has replaced."""

    procedure: Procedure
    node: str


class Remainder(NamedTuple):
    """What a run leaves to the user."""

    to_follow: tuple[ManualWork, ...]
    """The procedures whose steps are shown."""
    to_mention: tuple[ManualWork, ...]
    """The other urgent procedures, which --select shows."""
    later_titles: tuple[str, ...] = ()
    """The titles of the advice that was left out."""
    later_codes: tuple[str, ...] = ()
    """The codes with which --select plans that advice."""


def remainder_of(
    outcome: RepairOutcome, scope: Scope, *, has_problem: bool, has_selection: bool
) -> Remainder:
    """Returns what is left. `has_problem` says whether something is still down or disconnected.

    Steps are only shown for the first thing that must be done now, and that hadoctor cannot do; or for all
    that --select has asked for."""
    plan = outcome.last_plan
    manual: dict[tuple[str, str], ManualWork] = {}
    # The user who has selected a rule gets its steps, even if a job could replace them.
    for node, node_plan in (plan.by_node if has_selection else plan.by_hand).items():
        for procedure in node_plan.procedures:
            manual.setdefault((procedure.title, procedure.why), ManualWork(procedure, node))
    urgent = sorted(manual.values(), key=lambda work: work.procedure.urgency is not Urgency.FIRST)
    later = [
        procedure
        for node_plan in plan.by_node.values()
        for procedure in node_plan.procedures
        if procedure.urgency is Urgency.LATER
    ]
    if has_selection:
        return Remainder(tuple(urgent), ())
    if plan.nodes_with_share and any(result.awaited for result in outcome.results):
        # What is still wrong here ends with the other nodes' shares.
        return Remainder((), ())
    if outcome.results and not has_problem:
        later, urgent = [*(work.procedure for work in urgent), *later], []
    titles = [*(procedure.title for procedure in later), *(job.title for job in outcome.postponed)]
    codes = [cure.code for procedure in later for cure in procedure.cures]
    codes += (code for job in outcome.postponed for code in job.selection.split(","))
    # Open jobs come first, and so does the other node's half of a repair that this node has begun.
    has_next_run = bool(plan.jobs or (plan.nodes_with_share and outcome.results))
    steps = [
        work
        for work in urgent[:1]
        if not has_next_run and not (scope.is_local and work.procedure.rollouts)
    ]
    return Remainder(
        tuple(steps),
        tuple(urgent[len(steps) :]),
        tuple(dict.fromkeys(titles)),
        tuple(dict.fromkeys(codes)),
    )
