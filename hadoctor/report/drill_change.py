"""Describes a failover drill as a change."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hadoctor.command import instruction
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.phrase import listed, quoted
from hadoctor.repair.drill.drill_permission import DrillPlan
from hadoctor.repair.work.step import Harm
from hadoctor.report.change import Change
from hadoctor.scheduler.moves import Move
from hadoctor.scheduler.objection import Risk, StopKind
from hadoctor.scheduler.plan.stop import on_standby

_MET_BY_STANDBY = (Risk.TAKEOVER, Risk.FAILED_STOP)
"""The objections that an option can override, and that apply to a standby as much as to a stop."""


def drill_change(plan: DrillPlan, *, is_refused: bool = False) -> Change:
    """If the drill `is_refused`, its ending has the objections."""
    node, answer = plan.node, plan.expected.answer
    is_kept = plan.kind is StopKind.DRAIN
    purpose = "for planned work" if is_kept else "for this test"
    afterwards = "keep it there" if is_kept else "bring it back online"
    risks = dict(_risks(plan, is_refused=is_refused))
    return Change(
        title=f"drill: put {node} in standby, and {afterwards}",
        notes=tuple(_notes(plan)),
        effects=tuple(_effects(plan)),
        risks=tuple(risks),
        action=f"put {node} in standby {purpose}",
        short_action="put the node in standby",
        outages=_interrupted(plan),
        is_outage_short=not (answer.objections or plan.handover.down),
        harms=frozenset(risks.values()),
    )


def _is_on_standby(plan: DrillPlan) -> bool:
    return bool(on_standby(plan.examination.cluster.state, [plan.node]))


def _interrupted(plan: DrillPlan) -> tuple[str, ...]:
    """Returns the services that clients lose. A group stands for its members."""
    handover = plan.handover
    names = {move.resource for move in (*handover.moves, *handover.moves_back)}
    names.update(down.resource for down in handover.down)
    return tuple(sorted({*names, *handover.restarted, *handover.restarted_on_return}))


def _notes(plan: DrillPlan) -> Iterator[str]:
    cluster = plan.examination.cluster
    for result in plan.examination.requests.of_clients:
        yield f"before the drill, {result.description}"
    if targets := dict.fromkeys(address.target for address in plan.addresses):
        yield f"the drill will measure {listed(targets, len(targets))}"
    if _is_on_standby(plan):
        command = cluster.typed(*cluster.end_of_standby(plan.node))
        yield instruction(
            f"'{plan.node}' is already in standby. To take it out of standby, run", command
        )
    else:
        yield from _safeguards(plan)
    yield f"the effects are predicted by {plan.expected.program}, and are not guaranteed"


def _safeguards(plan: DrillPlan) -> Iterator[str]:
    cluster = plan.examination.cluster
    quorum = cluster.facts.get(QuorumState)
    if isinstance(quorum, QuorumState):
        votes = f"{quorum.total} of {quorum.expected} votes, {quorum.quorum} needed"
        yield f"a node in standby keeps its vote: {votes}"
    if plan.handover.moves:
        yield "if a service does not work on its new node, a temporary constraint will move it back"
    if plan.kind is StopKind.DRAIN:
        yield f"if the services work, '{plan.node}' will stay in standby until Pacemaker stops there"
    if cluster.route:
        yield f"if this computer is cut off during the test, '{plan.runs_on}' will end the standby on its own"
    if plan.guard_route and cluster.state.fencing_enabled and not plan.primaries:
        yield (
            f"if '{plan.runs_on}' fails during the test and is fenced, '{plan.node}' will end the"
            " standby on its own"
        )


def _effects(plan: DrillPlan) -> Iterator[str]:
    answer, handover = plan.expected.answer, plan.handover
    yield from _move_sentences(handover.moves)
    for change in answer.changes:
        if change.action == "continue":
            yield f"{change.resource} will stop on {plan.node}, and keep running on {listed(change.nodes)}"
        elif change.action == "restart":
            yield f"{change.resource} will restart on {listed(change.nodes)}"
    yield from (f"{down.resource} will be down: {down.why}" for down in handover.down)
    yield from (
        f"when {plan.node} is back online, {text}" for text in _move_sentences(handover.moves_back)
    )
    yield from (
        f"when {plan.node} is back online, {resource} will restart"
        for resource in handover.restarted_on_return
    )
    yield from (item.text for item in answer.objections if item.risk is Risk.REJOIN)
    if answer.handover is None:
        yield "nothing can be predicted in this state"
    elif not (answer.objections or answer.unknown or plan.examination.unexamined):
        yield (
            "nothing will stay down"
            if handover.moves
            else "nothing will move, and nothing will stay down"
        )


def _move_sentences(moves: Iterable[Move]) -> Iterator[str]:
    for move in moves:
        origin = f" from {listed(move.origin, len(move.origin))}" if move.origin else ""
        verb = "will be promoted on" if move.promoted else f"will move{origin} to"
        yield f"{move.resource} {verb} {listed(move.to, len(move.to))}"


def _risks(plan: DrillPlan, *, is_refused: bool) -> Iterator[tuple[str, Harm]]:
    answer, unexamined = plan.expected.answer, plan.examination.unexamined
    if not _is_on_standby(plan):
        yield from _risks_of_standby(plan)
    if not is_refused:
        overridden = (item for item in answer.objections if item.risk in _MET_BY_STANDBY)
        yield from ((item.text, Harm.OUTAGE) for item in overridden)
    unseen = {why for change in answer.changes for why in change.unknown}
    for why in answer.unknown:
        # The last lines say once what is unknown for each resource of a node that was not examined.
        if answer.handover and not (unexamined and why in unseen):
            yield why, Harm.OUTAGE
    for change in answer.changes:
        if change.action == "promote" and change.unknown and not change.replica_current:
            yield (
                f"if the replica of {change.resource} lags, its promotion will lose writes",
                Harm.WRITES,
            )
    for node, why in unexamined.items():
        yield f"{node} was not checked, so services may not work there: {why}", Harm.OUTAGE


def _risks_of_standby(plan: DrillPlan) -> Iterator[tuple[str, Harm]]:
    if plan.examination.cluster.state.fencing_enabled:
        yield "if a resource doesn't stop in time, its node will be fenced", Harm.FENCING
    else:
        yield "if a resource doesn't stop in time, it will be blocked and stay down", Harm.OUTAGE
    yield from ((text, Harm.OTHER) for text in _lasting_standby(plan))


def _lasting_standby(plan: DrillPlan) -> Iterator[str]:
    """Yields why the standby would stay if another node failed."""
    node, is_elsewhere = plan.node, plan.runs_on != plan.node
    other = f"'{plan.runs_on}'" if is_elsewhere else "another node"
    stays = f"if {other} fails during the test, '{node}' will stay in standby"
    if is_elsewhere and not plan.guard_route:
        yield (
            f"{stays} until you bring it online, because hadoctor cannot start a guard there without"
            f" SSH. To avoid this, run the drill on '{node}'"
        )
    elif not plan.examination.cluster.state.fencing_enabled:
        yield f"{stays}, because fencing is disabled and the services could run twice"
    elif plan.primaries:
        yield (
            f"{stays} until there is a primary of {quoted(plan.primaries)} again, because the data on"
            f" '{node}' will lack the latest writes"
        )
