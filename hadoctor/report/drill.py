"""Shows the prediction and the result of a failover drill, for the terminal and as JSON.

A drill puts a node on standby (the phase `away`) and brings it online again (`back`). For each floating
address or port, a `DrillOutage` holds the longest time without a reply (`Silence`) in both phases."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any

from hadoctor.facts.node.requests import Outcome
from hadoctor.phrase import listed, quoted
from hadoctor.report.text import HANG, Lines, Piece, printable

if TYPE_CHECKING:
    from hadoctor.collect.probe.outage.meter import DrillOutage
    from hadoctor.collect.probe.outage.pollers import Silence
    from hadoctor.repair.drill.drill import DrillOutcome, DrillPhase, DrillPlan
    from hadoctor.scheduler.moves import Move
    from hadoctor.scheduler.stopped import DownResource


def preview_lines(plan: DrillPlan, notes: Iterable[str]) -> Lines:
    answer, handover = plan.expected.answer, plan.handover
    yield [("code", f"drill of {printable(plan.node)}")]
    yield [("plain", f"  prediction by {plan.expected.program} (not guaranteed):")]
    for text in _predicted_actions(plan):
        yield [HANG, ("plain", f"    {printable(text)}")]
    for down in handover.down:
        yield [("warning", "    down"), ("plain", ": "), HANG, ("plain", _format_down(down))]
    if answer.handover is None:
        yield [("plain", "    none in this state")]
    elif not (answer.objections or answer.unknown or plan.examination.unexamined):
        moves = "" if handover.moves else "nothing moves, "
        yield [("plain", f"    {moves}nothing stays down")]
    for address in plan.addresses:
        yield [("dim", f"  measured: {address.target} ({printable(address.resource)})")]
    for result in plan.examination.requests.of_clients:
        yield [("dim", "  now: "), HANG, ("dim", printable(result.description))]
    for note in notes:
        yield [("dim", "  note: "), HANG, ("dim", printable(note))]
    unseen = {why for change in answer.changes for why in change.unknown}
    for why in answer.unknown:
        # The last lines say once what is unknown for each resource of a node that was not examined.
        if answer.handover and not (plan.examination.unexamined and why in unseen):
            yield [("warning", "  unknown: "), HANG, ("plain", printable(why))]
    for node, why in plan.examination.unexamined.items():
        text = f"{node} was not examined, so services may not work there: {why}"
        yield [("warning", "  warning: "), HANG, ("plain", printable(text))]


def _predicted_actions(plan: DrillPlan) -> Iterator[str]:
    handover, changes = plan.handover, plan.expected.answer.changes
    yield from map(_format_move, handover.moves)
    for change in changes:
        if change.action == "continue":
            yield f"{change.resource} stops on {plan.node}, and runs on {listed(change.nodes)}"
        elif change.action == "restart":
            yield f"{change.resource} restarts on {listed(change.nodes)}"
    yield from (f"on return: {_format_move(move)}" for move in handover.moves_back)
    yield from (f"on return: {resource} restarts" for resource in handover.restarted_on_return)


def outcome_lines(outcome: DrillOutcome) -> Lines:
    node = printable(outcome.node)
    if outcome.away is not None:
        yield from _phase_lines(f"{node} on standby", outcome.away)
        yield from (_outage_line(gap, gap.away, gap.seen_from) for gap in outcome.gaps)
    if outcome.back is not None:
        yield from _phase_lines(f"{node} online again", outcome.back)
        for gap in outcome.gaps:
            if gap.back is not None:
                # A remark may follow the name of the node after a comma; it only applies to the first phase,
                # so it is dropped here.
                yield _outage_line(gap, gap.back, gap.seen_from.partition(",")[0])
        for move in outcome.elsewhere:
            previous = f" (was on {', '.join(move.origin)})" if move.origin else ""
            role = "promoted on" if move.promoted else "on"
            stays = f"  {move.resource} stays {role} {', '.join(move.to)}{previous}"
            yield [
                HANG,
                ("plain", printable(stays)),
                ("dim", ": the cluster does not move it back"),
            ]
    for problem in outcome.problems:
        yield [("error", "  problem"), ("plain", ": "), HANG, ("plain", printable(problem))]
    for move in outcome.brought_back:
        yield [HANG, ("plain", f"  then moved back: {_format_move(move)}")]
    if outcome.home:
        yield from _answer_lines(outcome.home)
    for gap in outcome.answering_again:
        yield [HANG, ("plain", f"  {gap.target} ({printable(gap.resource)}) answers again")]
    style, verdict = _verdict(outcome)
    if outcome.passed and not outcome.has_tried_requests:
        verdict += "; no request was tried, so clients may still be refused"
    elif outcome.passed and outcome.untried:
        verdict += f"; no request has passed for {printable(quoted(outcome.untried))}"
    if outcome.unexamined and not outcome.refused:
        verdict += f"; not examined: {printable(listed(list(outcome.unexamined)))}"
    yield [HANG, (style, verdict)]


def _phase_lines(title: str, phase: DrillPhase) -> Lines:
    """Yields the lines for one half of the drill: going into standby, or coming back online."""
    yield [("code", title), ("plain", f": settled after {phase.seconds:.1f} s")]
    for move, seconds in phase.move_times.items():
        after = "" if seconds is None else f" after {seconds:.1f} s"
        yield [HANG, ("plain", f"  {_format_move(move)}{after}")]
    for down in phase.down:
        yield [("warning", "  down"), ("plain", ": "), HANG, ("plain", _format_down(down))]
    yield from _answer_lines(phase)


def _answer_lines(phase: DrillPhase) -> Lines:
    """Yields the requests that were not refused. The others are among the problems."""
    for result in phase.requests.of_clients:
        if result.outcome is not Outcome.REFUSED:
            yield [HANG, ("plain", f"  {printable(result.description)}")]


def _outage_line(gap: DrillOutage, silence: Silence | None, seen_from: str) -> list[Piece]:
    """Returns the line that says how long a floating address or a port did not answer."""
    head = f"  {gap.target} ({printable(gap.resource)}): "
    if silence is None:
        return [HANG, ("plain", f"{head}not measured: {printable(gap.why)}")]
    longest = f"{silence.longest:.2f} s"
    end = "" if silence.ended else ", and still none"
    result = f"no answer for {longest}{end}" if silence.is_outage else f"no gap above {longest}"
    return [
        ("plain", f"{head}{result}"),
        HANG,
        ("dim", f" (resolution {silence.resolution:.2f} s; from {printable(seen_from)})"),
    ]


def _verdict(outcome: DrillOutcome) -> Piece:
    node = printable(outcome.node)
    if outcome.refused:
        return "warning", f"refused: {printable(outcome.refused)}"
    if outcome.stuck:
        return (
            "error",
            f"FAILED, and {node} is still on standby: {printable(outcome.stuck)}",
        )
    if outcome.aborted:
        return "error", f"aborted, {node} is online again: {printable(outcome.aborted)}"
    if outcome.problems:
        return "error", f"drill failed: {printable(outcome.problems[0])}"
    return "good", "drill passed: the node is online again and the configuration is unchanged"


def _format_move(move: Move) -> str:
    to = ", ".join(move.to)
    if move.promoted:
        return printable(f"{move.resource} promoted on {to}")
    origin = f" from {', '.join(move.origin)}" if move.origin else ""
    return printable(f"{move.resource}{origin} to {to}")


def _format_down(down: DownResource) -> str:
    return printable(f"{down.resource}: {down.why}")


def preview_object(plan: DrillPlan) -> dict[str, Any]:
    return {
        "scheduler": plan.expected.program,
        "moves": [move._asdict() for move in plan.handover.moves],
        "down": [down._asdict() for down in plan.handover.down],
    }


def outcome_object(outcome: DrillOutcome) -> dict[str, Any]:
    return {
        "passed": None if outcome.refused else outcome.passed,
        "away": _phase_object(outcome.away),
        "back": _phase_object(outcome.back),
        "addresses": [_gap_object(gap) for gap in outcome.gaps if not gap.port],
        "ports": [{**_gap_object(gap), "port": gap.port} for gap in outcome.gaps if gap.port],
        "elsewhere": [move._asdict() for move in outcome.elsewhere],
        "moved_back": [move._asdict() for move in outcome.brought_back],
        "requests_after_moving_back": _request_objects(outcome.home) if outcome.home else [],
        "request_tried": outcome.has_tried_requests,
        "not_tried": list(outcome.untried),
        "not_examined": dict(outcome.unexamined),
        "aborted": outcome.aborted or None,
        "refused": [outcome.refused] if outcome.refused else [],
        "stuck": outcome.stuck or None,
        "problems": list(outcome.problems),
    }


def _phase_object(phase: DrillPhase | None) -> dict[str, Any] | None:
    if phase is None:
        return None
    moves = [
        {**move._asdict(), "seconds": None if seconds is None else round(seconds, 2)}
        for move, seconds in phase.move_times.items()
    ]
    return {
        "seconds": round(phase.seconds, 2),
        "moves": moves,
        "down": [down._asdict() for down in phase.down],
        "failures": [failure._asdict() for failure in phase.failures],
        "requests": _request_objects(phase),
    }


def _request_objects(phase: DrillPhase) -> list[dict[str, Any]]:
    return [
        {
            "resource": result.resource,
            "node": result.node or None,
            "outcome": result.outcome.value,
            "text": result.description,
        }
        for result in phase.requests.of_clients
    ]


def _gap_object(gap: DrillOutage) -> dict[str, Any]:
    def silence(measured: Silence | None) -> dict[str, Any] | None:
        if measured is None:
            return None
        return {
            "silent_seconds": round(measured.longest, 3),
            "resolution_seconds": round(measured.resolution, 3),
            "ended": measured.ended,
        }

    return {
        "resource": gap.resource,
        "address": gap.address,
        "away": silence(gap.away),
        "back": silence(gap.back),
        "from": gap.seen_from or None,
        "not_measured": gap.why or None,
    }
