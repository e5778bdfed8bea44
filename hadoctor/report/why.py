"""Writes the answer of `hadoctor why`, for the terminal and as JSON."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, NamedTuple, TextIO

from hadoctor.collect.sudo_user import as_typed
from hadoctor.command import from_steps
from hadoctor.report.command_rows import instruction_lines
from hadoctor.report.next_step import next_line
from hadoctor.report.short_entry import is_in_live_cib
from hadoctor.report.text import HANG, Piece, printable
from hadoctor.scheduler.why.answer import ExplainedClaim, Factor, GoalExplanation, Remedy, WhyAnswer
from hadoctor.source import Span
from hadoctor.util.formats import WHY

if TYPE_CHECKING:
    from hadoctor.diagnosis.next_command import NextCommand
    from hadoctor.facts.logs.incidents import History, Incident

Line = list[Piece]


class PastIncident(NamedTuple):
    """The information in the logs about a resource or node."""

    history: History
    incident: Incident | None
    """The last incident that concerned the resource or node."""
    is_mentioned: bool
    """Whether the logs mention the name at all."""


def _line(indent: int, text: str, style: str = "plain", at: Span | None = None) -> Line:
    if at and is_in_live_cib(at):
        at = None
    place = [("dim", printable(f"  ({at.source.name}:{at.line})"))] if at else []
    return [("plain", " " * indent), HANG, (style, printable(text)), *place]


def cause_lines(answer: WhyAnswer) -> Iterator[Line]:
    """Yields the state, each claim with its reasons, and the notes."""
    style = "good" if answer.well else "error"
    repeats_claim = answer.topics and answer.topics[0].claim == answer.text
    if answer.assumed:
        yield from (_line(0, f"assumed: {'; '.join(answer.assumed)}", "warning"), [])
    if not repeats_claim:
        yield _line(0, answer.text, style if answer.well or not answer.topics else "plain")
    for number, explained_claim in enumerate(answer.topics):
        # An empty line separates the claim from whatever was written before it.
        if number or not repeats_claim:
            yield []
        yield from _claim_lines(explained_claim, "code" if answer.well else style)
    if answer.notes:
        yield []
    yield from (_line(0, note) for note in answer.notes)


def remedy_lines(answer: WhyAnswer, otherwise: NextCommand) -> Iterator[Line]:
    """Yields the last part of the answer: what would change each claim. If something is wrong and there is
    no remedy, it yields the command `otherwise`."""
    curable = [topic for topic in answer.topics if topic.explanation.remedies]
    for claim, explanation in curable:
        what = f"that {claim}" if answer.topics[1:] else "that"
        yield from _remedy_lines(explanation, what, answer.scheduler)
    if not (curable or answer.well):
        yield from ([], next_line(otherwise._replace(command=as_typed(otherwise.command))))


def incident_lines(past: PastIncident) -> Iterator[Line]:
    """Yields the last incident in one sentence."""
    from hadoctor.report.history import words

    if past.incident:
        yield []
        headline = words.headline(past.incident, past.history)
        yield _line(0, f"last related incident (-v shows the timeline): {headline}")


def past_lines(past: PastIncident, *, in_full: bool) -> Iterator[Line]:
    """Yields the last incident that concerned the resource or node, with its time line. `in_full` says that
    there is no answer about the present state, so that the incident is shown in full."""
    from hadoctor.report.history import words
    from hadoctor.report.history.as_text import full_incident, short_incident

    history, incident, _ = past
    if not in_full:
        yield []
    if incident is None and not history.last:
        # Saved facts have a few events, but do not cover any period.
        yield _line(0, "past incidents were not checked: they need the logs of the nodes", "dim")
    elif incident is None and not history.complete:
        logs = words.describe_logs(history)
        yield _line(0, f"found no related incident, but did not understand all of {logs}", "dim")
    elif incident is None:
        yield _line(0, f"no related incident in {words.describe_logs(history)}", "dim")
    elif in_full:
        yield from full_incident(incident, history)
    else:
        yield _line(0, "last related incident ('hadoctor history' shows more):", "note")
        yield from short_incident(incident, history)


def _claim_lines(explained_claim: ExplainedClaim, style: str) -> Iterator[Line]:
    claim, explanation = explained_claim
    reasons = explanation.reasons
    if not reasons:
        yield _line(0, f"{claim}; no reason found", style)
    elif reasons[1:]:
        yield _line(
            0, f"{claim} for {len(reasons)} reasons, each of which is enough on its own", style
        )
        for number, reason in enumerate(reasons, 1):
            yield []
            yield from _reason_lines(f"{number}. ", reason.summary, reason.factors, "code", 3)
    else:
        yield from _reason_lines(
            f"{claim} because ", reasons[0].summary, reasons[0].factors, style, 2
        )
    if explanation.limit:
        yield from ([], _line(0, f"the search is incomplete: {explanation.limit}", "warning"))


def _reason_lines(
    prefix: str, summary: str, factors: tuple[Factor, ...], style: str, indent: int
) -> Iterator[Line]:
    """Yields a reason: `prefix` and `summary` as a sentence, then each factor with its details."""
    summary_is_only_factor = [factor.text for factor in factors] == [summary]
    subject = prefix.partition(" ")[0]
    # This avoids "'web' is stopped because 'web' ...".
    if summary.startswith(f"{subject} "):
        summary = "it" + summary.removeprefix(subject)
    if summary_is_only_factor:
        yield _line(0, prefix + summary, style, factors[0].at)
        yield from (_line(indent, detail) for detail in factors[0].details)
        return
    yield _line(0, prefix + summary, style)
    for factor in factors:
        yield _line(indent, factor.text, at=factor.at)
        yield from (_line(indent + 4, detail) for detail in factor.details)


def _remedy_lines(explanation: GoalExplanation, what: str, scheduler: str) -> Iterator[Line]:
    for number, remedy in enumerate(explanation.remedies):
        together = ", do all of these steps" if remedy.steps[1:] else ""
        title = (
            f"or{together}:"
            if number
            else f"to change {what}{together} (checked with {scheduler}):"
        )
        if not number:
            yield []
        yield _line(0, title, "note")
        if remedy.conditions:
            yield _line(2, f"{remedy.warning}:", "warning")
        for step in remedy.all_steps:
            if remedy.conditions or remedy.check:
                # Under its text, a command has no `$`, which would say that it is safe without a condition.
                yield from instruction_lines([from_steps([step])], indent=4)
            else:
                yield _line(2, step.text)
                yield from instruction_lines(step.commands, indent=4)
        yield _line(2, _result(remedy), "dim" if not remedy.effects else "warning")


def _result(remedy: Remedy) -> str:
    text = f"→ {remedy.result}"
    text += f", if {' and '.join(remedy.assumed)}" if remedy.assumed else ""
    return text + (f"; this will also {' and '.join(remedy.effects)}" if remedy.effects else "")


def write_json(
    name: str, answer: WhyAnswer | None, past: PastIncident | None, stream: TextIO
) -> None:
    """Writes the answer as JSON. Without an answer, the fields about the current state are null or
    empty."""
    import json

    from hadoctor import __version__

    document: dict[str, Any] = {
        "format": WHY.mark,
        "tool": {"name": "hadoctor", "version": __version__},
    }
    document |= (
        dict.fromkeys(WhyAnswer._fields)
        | WhyAnswer._field_defaults
        | {"name": name, "incident": None}
    )
    if answer:
        document |= answer._asdict() | {"topics": [*map(_claim_object, answer.topics)]}
    if past and past.incident:
        from hadoctor.report.history.as_json import incident_object

        document["incident"] = incident_object(past.incident, past.history)
    stream.write(json.dumps(document, indent=2) + "\n")


def _claim_object(explained_claim: ExplainedClaim) -> dict[str, Any]:
    goal, _, reasons, remedies, limit = explained_claim.explanation
    return {
        "claim": explained_claim.claim,
        "goal": {**goal._asdict(), "aim": goal.aim.value},
        "reasons": [
            # The JSON key for the factors is "facts".
            {"summary": reason.summary, "facts": [*map(_factor_object, reason.factors)]}
            for reason in reasons
        ],
        "remedies": [
            {
                **remedy._asdict(),
                "assumed": [*remedy.assumed, *remedy.conditions],
                "steps": [
                    {"text": step.text, "commands": step.commands} for step in remedy.all_steps
                ],
            }
            for remedy in remedies
        ],
        "limit": limit,
    }


def _factor_object(factor: Factor) -> dict[str, Any]:
    at = factor.at and {"path": factor.at.source.name, "line": factor.at.line}
    return {**factor._asdict(), "kind": factor.kind.name.lower().replace("_", "-"), "at": at}
