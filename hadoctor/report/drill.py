"""Shows the result of a failover drill on the terminal, and with its prediction as JSON.

A drill puts a node on standby (the phase `away`) and brings it online again (`back`). For each floating
address or port, a `DrillOutage` holds the longest time without a reply (`Silence`) in both phases."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Any

from hadoctor.command import commands_in, in_order, sh
from hadoctor.facts.node.requests import Outcome, RequestResult
from hadoctor.phrase import listed, quoted
from hadoctor.repair.next_steps import NextStep
from hadoctor.repair.on_node.standby_end import PATIENCE
from hadoctor.repair.work.standby import risks_of_ending
from hadoctor.report.ending import Ending
from hadoctor.report.text import HANG, Lines, Piece, printable

if TYPE_CHECKING:
    from hadoctor.collect.probe.outage.meter import DrillOutage
    from hadoctor.collect.probe.outage.pollers import Silence
    from hadoctor.repair.drill.drill_failures import OwnFailure
    from hadoctor.repair.drill.drill_outcome import DrillOutcome, DrillPhase
    from hadoctor.repair.drill.drill_permission import DrillPlan
    from hadoctor.scheduler.moves import Move
    from hadoctor.scheduler.stopped import DownResource

    Measurement = tuple[DrillOutage, Silence]


def unstarted_ending(refusals: Iterable[str]) -> Ending:
    """Returns the ending of a dry run, or of a drill that was refused."""
    remarks = tuple(f"refused: {why}" for why in refusals)
    return Ending(state=(("plain", "nothing was changed"),), remarks=remarks)


def drill_ending(outcome: DrillOutcome) -> Ending:
    if outcome.refused:
        return unstarted_ending([outcome.refused])
    return Ending(
        details=tuple(_measured_lines(outcome)),
        state=(_verdict(outcome),),
        remarks=(*_open_points(outcome), *_service_remarks(outcome)),
        steps=tuple(_next_steps(outcome)),
    )


def _measured_lines(outcome: DrillOutcome) -> Lines:
    node = printable(outcome.node)
    if outcome.away is not None:
        yield from _phase_lines(f"{node} in standby", outcome.away)
        yield from _answer_lines(outcome.away)
        yield from _outage_lines([(gap, gap.away) for gap in outcome.gaps])
    if outcome.back is not None:
        yield from _phase_lines(f"{node} online again", outcome.back)
        yield from _answer_lines(
            outcome.back, outcome.away.requests.results if outcome.away else ()
        )
        # A remark may follow the name of the node after a comma; it only applies to the first phase, so it
        # is dropped here.
        gaps = (gap._replace(seen_from=gap.seen_from.partition(",")[0]) for gap in outcome.gaps)
        yield from _outage_lines([(gap, gap.back) for gap in gaps if gap.back])
    for problem in outcome.causes:
        yield [("error", "  problem"), ("plain", ": "), HANG, ("plain", printable(problem))]
    for failure in outcome.cleared:
        yield [HANG, ("plain", f"  then cleared: {_format_failure(failure)}")]
    for move in outcome.brought_back:
        yield [HANG, ("plain", f"  then moved back: {_format_move(move)}")]
    if outcome.home:
        yield from _answer_lines(outcome.home)
    for gap in outcome.answering_again:
        yield [HANG, ("plain", f"  {gap.target} ({printable(gap.resource)}) answers again")]


def _open_points(outcome: DrillOutcome) -> Iterator[str]:
    if outcome.passed and outcome.away and not outcome.has_tried_requests:
        yield "no health check was run, so test the services with a client"
    elif outcome.passed and outcome.untried:
        yield f"no health check has passed for {quoted(outcome.untried)}"
    if outcome.unexamined:
        yield f"not checked: {listed(list(outcome.unexamined))}"
    yield from (f"in doubt: {doubt}" for doubt in outcome.doubts)


def _service_remarks(outcome: DrillOutcome) -> Iterator[str]:
    """Yields how the services differ from before the drill."""
    yield from _stays(outcome.elsewhere, is_on_standby=bool(outcome.end_of_standby))
    if names := [move.resource for move in outcome.brought_back]:
        yield f"{_all_names(names)} moved back after {outcome.seconds_until_back:.0f} s"
    if outcome.restarted:
        yield f"{_all_names(outcome.restarted)} started again"
    if outcome.still_down:
        yield from (f"still down: {_format_down(down)}" for down in outcome.still_down)
    elif outcome.back and not outcome.passed:
        yield "the drill has left no service stopped"
    elif outcome.back and not outcome.elsewhere:
        yield "the services are running on the same nodes as before"


def _next_steps(outcome: DrillOutcome) -> Iterator[NextStep]:
    """The most urgent comes last."""
    if not outcome.still_down:
        for failure in outcome.not_cleared:
            label = f"to clear {_format_failure(failure)} once its cause is gone"
            yield NextStep(label, commands=(sh("{}", failure.cleanup),), has_condition=True)
    if command := outcome.way_back or outcome.end_of_standby:
        label = (
            "if the services do not work for clients, move them back"
            if outcome.way_back
            else "to take the node out of standby"
        )
        yield NextStep(label, commands=(command,), has_condition=bool(outcome.way_back))
    if outcome.doubts:
        yield NextStep(advice="check what is in doubt before you stop the node")
    if outcome.is_held:
        yield from _steps_while_held(outcome)
    elif outcome.bring_back:
        yield NextStep("to restore the service", commands=(" && ".join(outcome.bring_back),))
    elif outcome.stuck:
        advice = f"make sure that {outcome.node} is no longer in standby"
        yield NextStep(advice=in_order(advice, *commands_in(outcome.stuck)))
    elif outcome.problems:
        yield NextStep(advice="correct each problem above; then run the drill again")


def _steps_while_held(outcome: DrillOutcome) -> Iterator[NextStep]:
    node = outcome.node
    yield NextStep(
        advice=f"bring back the node or the primary that has failed. If that succeeds within"
        f" {PATIENCE / 60:.0f} minutes, {node} will leave standby on its own."
    )
    yield NextStep(
        "if that is not possible",
        risks_of_ending(node),
        commands=(sh("hadoctor diagnose {}", [*outcome.on_options, "--fix"]),),
        has_condition=True,
    )


def _format_failure(failure: OwnFailure) -> str:
    return printable(f"the failed {failure.task} of {failure.resource} on {failure.node}")


def _phase_lines(title: str, phase: DrillPhase) -> Lines:
    """Yields the lines for one half of the drill: going into standby, or coming back online."""
    yield [("code", title), ("plain", f": settled after {phase.seconds:.1f} s")]
    for move, seconds in phase.move_times.items():
        after = "" if seconds is None else f" after {seconds:.1f} s"
        yield [HANG, ("plain", f"  {_format_move(move)}{after}")]
    for down in phase.down:
        yield [("warning", "  down"), ("plain", ": "), HANG, ("plain", _format_down(down))]


def _answer_lines(phase: DrillPhase, earlier: Collection[RequestResult] = ()) -> Lines:
    """Yields the requests that were not refused. The others are among the problems. Good answers that were
    shown `earlier` share a line."""
    unchanged = []
    for result in phase.requests.of_clients:
        if result.has_served and result in earlier:
            unchanged.append(result.resource)
        elif result.outcome is not Outcome.REFUSED:
            yield [HANG, ("plain", f"  {printable(result.description)}")]
    if unchanged:
        yield [HANG, ("plain", f"  the same health check results for {_all_names(unchanged)}")]


def _outage_lines(results: Sequence[tuple[DrillOutage, Silence | None]]) -> Lines:
    """Yields the longest outage of each service in one phase, and every address or port that is still silent
    or was not measured. The services without an outage share a line."""
    measured = [(gap, silence) for gap, silence in results if silence]
    steady: dict[str, float] = {}
    for service, own in _by_service(measured).items():
        worst = max(own, key=lambda pair: (pair[1].is_outage, pair[1].longest))
        if not worst[1].is_outage:
            steady[service] = worst[1].longest
            continue
        for gap, silence in [pair for pair in own if pair is worst or not pair[1].ended]:
            end = "" if silence.ended else ", and still no answer"
            text = f"  {gap.target} ({service}): no answer for {silence.longest:.2f} s{end}"
            yield [HANG, ("plain", printable(text))]
    if steady:
        yield [
            HANG,
            ("plain", f"  {_all_names(steady)}: no gap above {max(steady.values()):.2f} s"),
        ]
    unmeasured = [gap for gap, silence in results if silence is None]
    for why in dict.fromkeys(gap.why for gap in unmeasured):
        names = _all_names(f"{gap.target} ({gap.resource})" for gap in unmeasured if gap.why == why)
        yield [HANG, ("plain", f"  {names}: not measured: {printable(why)}")]
    yield from _sender_lines(measured)


def _by_service(measured: Sequence[Measurement]) -> dict[str, list[Measurement]]:
    """Groups the measurements by service. An address counts for the services whose ports were measured at
    it, or else for itself."""
    services: dict[str, list[Measurement]] = {}
    for gap, silence in measured:
        users = [
            other.resource for other, _ in measured if other.port and other.address == gap.address
        ]
        for name in dict.fromkeys(users if users and not gap.port else [gap.resource]):
            services.setdefault(name, []).append((gap, silence))
    return services


def _sender_lines(measured: Sequence[Measurement]) -> Lines:
    """Yields from where, and how exactly, the addresses were measured."""
    senders: dict[str, list[Measurement]] = {}
    for gap, silence in measured:
        senders.setdefault(gap.seen_from, []).append((gap, silence))
    for sender, own in senders.items():
        which = f" ({_all_names(gap.address for gap, _ in own)})" if len(senders) > 1 else ""
        resolution = max(silence.resolution for _, silence in own)
        text = f"  resolution {resolution:.2f} s; each address{which} measured from {sender}"
        yield [HANG, ("dim", printable(text))]


def _stays(moves: Iterable[Move], *, is_on_standby: bool) -> Iterator[str]:
    """Yields one sentence for all resources that have made the same move, and have not returned. While
    the node is on standby, the drill has not seen whether they would."""
    places: dict[str, list[str]] = {}
    for move in moves:
        previous = f" (was on {', '.join(move.origin)})" if move.origin else ""
        role = "promoted on" if move.promoted else "on"
        places.setdefault(f"{role} {', '.join(move.to)}{previous}", []).append(move.resource)
    for place, names in places.items():
        subject = f"each of {_all_names(names)}" if names[1:] else names[0]
        if is_on_standby:
            yield printable(f"{subject} is now {place}")
        else:
            yield printable(
                f"{subject} will stay {place}, because the cluster does not move it back"
            )


def _all_names(names: Iterable[str]) -> str:
    unique = dict.fromkeys(names)
    return printable(listed(unique, len(unique)))


def _verdict(outcome: DrillOutcome) -> Piece:
    node = outcome.node
    if outcome.is_held:
        return "error", f"FAILED, and {node} will stay in standby for now: {outcome.stuck}"
    if outcome.stuck:
        return "error", f"FAILED, and {node} may still be in standby: {outcome.stuck}"
    if outcome.aborted:
        return "error", f"aborted, {node} is online again: {outcome.aborted}"
    if outcome.problems:
        return "error", f"drill failed: {outcome.problems[0]}"
    if outcome.end_of_standby:
        return "good", f"drill passed: {node} will stay in standby"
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
        "on_standby": bool(outcome.end_of_standby or outcome.stuck),
        "doubts": list(outcome.doubts),
        "way_back": outcome.way_back or outcome.end_of_standby or None,
        "aborted": outcome.aborted or None,
        "refused": [outcome.refused] if outcome.refused else [],
        "stuck": outcome.stuck or None,
        "problems": list(outcome.problems),
        "cleared": [{"resource": item.resource, "node": item.node} for item in outcome.cleared],
        "started_again": list(outcome.restarted),
        "still_down": [down._asdict() for down in outcome.still_down],
        "bring_back": list(outcome.bring_back),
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
