"""Formats the Pacemaker part of a forecast: each edit, with the actions that it causes."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, NamedTuple

from hadoctor.phrase import listed
from hadoctor.report.forecast import format_location, location_object
from hadoctor.report.forecast.markdown import code_span, table
from hadoctor.report.text import HANG, Piece, plural, printable
from hadoctor.report.verdict import down_reasons
from hadoctor.scheduler.plan.pacemaker import (
    ActionCause,
    ActionKind,
    ConfigurationEdit,
    Effects,
    LoadMode,
    PacemakerPrediction,
    PredictedAction,
    PredictionNote,
)

MAX_SHOWN = 8
"""The maximum number of names and harmless edits shown without -v."""
_NO_LIMIT = 1_000_000
_MODES = {
    LoadMode.REPLACE: "the change replaces the whole configuration",
    LoadMode.UPDATE: "the change is added to the configuration, and everything else is kept",
    LoadMode.COMMANDS: "the commands were simulated one commit at a time",
}
# The other actions use their name, as in `will restart`.
_PASSIVE_VERBS = {
    ActionKind.FENCE: "be fenced",
    ActionKind.DEMOTE: "be demoted",
    ActionKind.PROMOTE: "be promoted",
}
_DEFERRED = "when maintenance ends, or the resources are managed again"


class _Row(NamedTuple):
    """A row of the action table."""

    kind: ActionKind
    names: str
    """The resources, or the nodes for a fencing action."""
    where: str
    """The nodes of the action, such as `on alpha` or `from alpha to beta`."""
    via: str
    """How the action follows from the edit, if it does so through another resource or in a later
    transition."""


def _rows(actions: Iterable[PredictedAction], cause: ActionCause | None, limit: int) -> list[_Row]:
    """Returns the rows of the action table. Resources with the same action on the same nodes share a
    row."""
    places: dict[tuple[ActionKind, str, bool, str], list[str]] = {}
    for action in actions:
        later = cause is not None and action in cause.later_actions
        places.setdefault((action.kind, action.resource, later, action.to), []).append(action.node)
    names: dict[tuple[ActionKind, str, str], list[str]] = {}
    for (kind, resource, later, to), nodes in places.items():
        where = f"from {', '.join(nodes)} to {to}" if to else f"on {', '.join(nodes)}"
        via = cause.links.get(resource, "") if cause else ""
        key = (
            kind,
            where if resource else "",
            ", ".join(filter(None, ("afterwards" if later else "", via))),
        )
        names.setdefault(key, []).append(resource or ", ".join(nodes))
    rows = [
        _Row(kind, listed(resources, limit), *columns)
        for (kind, *columns), resources in names.items()
    ]
    return sorted(rows, key=lambda row: (list(ActionKind).index(row.kind), row.via))


def _summarize_actions(actions: Sequence[PredictedAction]) -> str:
    """Returns a summary such as `2 resources will restart`. Actions on the same resources share a phrase."""
    verbs: dict[tuple[str, frozenset[str]], list[str]] = {}
    for kind in ActionKind:
        if names := frozenset(
            action.resource or action.node for action in actions if action.kind is kind
        ):
            noun = "node" if kind is ActionKind.FENCE else "resource"
            verbs.setdefault((noun, names), []).append(_PASSIVE_VERBS.get(kind, kind.value))
    return ", ".join(
        f"{plural(len(names), noun)} will {listed(words)}" for (noun, names), words in verbs.items()
    )


def _edits(effects: Effects) -> list[ConfigurationEdit]:
    caused = (edit for cause in effects.causes for edit in cause.edits)
    return list(dict.fromkeys((*caused, *effects.harmless)))


def _headline(prediction: PacemakerPrediction) -> Piece:
    number = len({edit for commit in prediction.commits for edit in _edits(commit)})
    summary = _summarize_actions(prediction.actions)
    if prediction.orphans:
        left = (
            f"{plural(len(prediction.orphans), 'resource')} will keep running without the cluster"
        )
        summary = ", ".join(filter(None, (summary, left)))
    if deferred := _summarize_actions(prediction.effects_after_maintenance.actions):
        summary = f"{summary or 'nothing will happen now'}; after maintenance, {deferred}"
    if prediction.rejected or prediction.unknown:
        head = (
            "the change would be rejected"
            if prediction.rejected
            else "the prediction is incomplete"
        )
        return "error", f"{head}; effect of the other parts: {summary}" if summary else head
    if not number and not summary and prediction.broken_failovers:
        return "error", "the new corosync.conf affects Pacemaker:"
    if not number and not summary:
        return "good", "no edits: Pacemaker's configuration will not change"
    # The outcome HARMLESS is 0, and thus false.
    style = "error" if prediction.outcome else "good"
    reassurance = "" if prediction.outcome else "no running resource will be interrupted"
    return style, f"{plural(number, 'edit')}: {'; '.join(filter(None, (summary, reassurance)))}"


def _notes(prediction: PacemakerPrediction) -> Iterator[tuple[str, str, PredictionNote]]:
    """Yields the style, the label and the note for each part that is rejected, not predicted or warned
    about."""
    yield from (("error", "rejected", note) for note in prediction.rejected)
    yield from (("error", "not predicted", note) for note in prediction.unknown)
    yield from (("warning", "warning", note) for note in prediction.warnings)


def _cause_heading(cause: ActionCause) -> str:
    """Returns a heading for a cause that is not exactly one edit, or an empty string."""
    if cause.minimal:
        return "these edits together:" if cause.edits[1:] else ""
    if not cause.edits:
        return "not caused by any one edit (the order of the objects may have changed):"
    return "one or more of these edits (the search for the cause reached its limit):"


def _loss_lines(prediction: PacemakerPrediction, limit: int) -> Iterator[tuple[str, str]]:
    """Yields the style and text of each line about surviving the loss of a node."""
    if prediction.verdict is None:
        return
    losses = prediction.verdict.losses
    if prediction.verdict.unchecked:
        yield "warning", f"loss of a node: not checked: {prediction.verdict.unchecked}"
    elif losses and all(loss.survived for loss in losses):
        doubts = list(dict.fromkeys(doubt for loss in losses for doubt in loss.unverified))
        yield (
            "good",
            "afterwards, the cluster will survive the loss of any one node (if all are online)",
        )
        if doubts:
            more = f", and {len(doubts) - 1} more (-v shows them)" if doubts[1:] else ""
            shown = doubts if limit > MAX_SHOWN else [doubts[0] + more]
            yield from (("dim", f"  not checked: {doubt}") for doubt in shown)
    for loss in (loss for loss in losses if not loss.survived):
        as_before = "" if loss.node in (prediction.losses_survived_before or ()) else " (as before)"
        if loss.unchecked:
            yield "warning", f"loss of {loss.node}: not checked: {loss.unchecked}"
            continue
        if loss.node in prediction.broken_failovers:
            as_before = ""
        verb = "will not survive" if as_before else "will no longer survive"
        yield (
            "warning" if as_before else "error",
            f"the cluster {verb} the loss of {loss.node}{as_before}",
        )
        yield from (("plain", f"  {down}") for down in down_reasons(loss.down, limit))
        reasons = {down.why for down in loss.down}
        yield from (("dim", f"  {note}") for note in loss.notes if note not in reasons)


def _assumption_lines(prediction: PacemakerPrediction) -> Iterator[str]:
    if prediction.program:
        yield f"predicted by {prediction.program}; {_MODES[prediction.mode]}"
        yield from (f"assumes: {text}" for text in ("all actions succeed", *prediction.assumed))


def lines(
    prediction: PacemakerPrediction, verbose: bool, *, after_drift: bool = False
) -> Iterator[list[Piece]]:
    """Yields the lines for the terminal. With `after_drift`, the differences have been listed, so only the
    edits that cause an action are repeated."""
    limit = _NO_LIMIT if verbose else MAX_SHOWN
    yield [HANG, _headline(prediction)]
    for number, (style, label, note) in enumerate(_notes(prediction)):
        if not number:
            yield []
        at = f"{format_location(note.at)}  " if note.at else ""
        yield [
            ("path", printable(at)),
            (style, label),
            ("plain", ": "),
            HANG,
            ("plain", printable(note.text)),
        ]
    for cause in (cause for commit in prediction.commits for cause in commit.causes):
        yield from _cause_lines(cause, limit)
    if prediction.effects_after_maintenance.causes:
        yield from ([], [("warning", f"{_DEFERRED}:")])
        yield from (
            line
            for cause in prediction.effects_after_maintenance.causes
            for line in _cause_lines(cause, limit)
        )
    harmless = [] if after_drift else _harmless_edits(prediction)
    if harmless:
        yield from ([], [("good", f"{_harmless_heading(prediction)}:")])
        yield from (_edit_line(edit, "  ") for edit in harmless[:limit])
    if harmless[limit:]:
        yield [("dim", f"  and {len(harmless) - limit} more (-v shows them)")]
    if prediction.pending:
        yield from ([], [("warning", "the cluster will do this even without the change:")])
        yield from _table(_rows(prediction.pending, None, limit))
    if prediction.program:
        yield []
    yield from ([HANG, (style, printable(text))] for style, text in _loss_lines(prediction, limit))
    yield from ([HANG, ("dim", printable(text))] for text in _assumption_lines(prediction))


def _harmless_edits(prediction: PacemakerPrediction) -> list[ConfigurationEdit]:
    """Returns the edits that cause no action, neither now nor after maintenance ends."""
    causes = (
        cause
        for effects in (*prediction.commits, prediction.effects_after_maintenance)
        for cause in effects.causes
    )
    acting = {edit for cause in causes for edit in cause.edits}
    edits = (edit for commit in prediction.commits for edit in commit.harmless)
    return [edit for edit in dict.fromkeys(edits) if edit not in acting]


def _harmless_heading(prediction: PacemakerPrediction) -> str:
    """Returns the heading for the harmless edits.

    If other edits cause actions, it says "no further action", as an edit may only be harmless because of
    them: a new password would restart a resource, but adds nothing if that resource moves anyway."""
    return f"these edits will cause no {'further ' if prediction.actions else ''}action"


def _edit_line(edit: ConfigurationEdit, indent: str = "") -> list[Piece]:
    return [
        ("path", indent + printable(format_location(edit.at))),
        ("plain", "  "),
        HANG,
        ("plain", printable(edit.text)),
    ]


def _cause_lines(cause: ActionCause, limit: int) -> Iterator[list[Piece]]:
    yield []
    if heading := _cause_heading(cause):
        yield [("dim", heading)]
    yield from map(_edit_line, cause.edits[:limit])
    if cause.edits[limit:]:
        yield [("dim", f"and {len(cause.edits) - limit} more (-v shows them)")]
    yield from _table(_rows(cause.actions, cause, limit))


def _table(rows: Sequence[_Row]) -> Iterator[list[Piece]]:
    names_width = min(40, max((len(row.names) for row in rows), default=0))
    where_width = max((len(row.where) for row in rows), default=0)
    for row in rows:
        yield [
            ("error" if row.kind.interrupts_service else "good", f"  {row.kind.value:9}"),
            ("plain", printable(f"{row.names:{names_width}}  {row.where:{where_width}}")),
            ("dim", printable(row.via and f"  {row.via}")),
        ]


def markdown(prediction: PacemakerPrediction, *, after_drift: bool = False) -> Iterator[str]:
    yield from (f"**Pacemaker: {_headline(prediction)[1]}**", "")
    for _, label, note in _notes(prediction):
        yield (
            f"* **{label}**:"
            f" {f'{code_span(format_location(note.at))} ' if note.at else ''}{code_span(note.text)}"
        )
    causes = [cause for commit in prediction.commits for cause in commit.causes]
    for title, group in (
        ("", causes),
        (f"{_DEFERRED.capitalize()}:", prediction.effects_after_maintenance.causes),
    ):
        if group:
            yield from ("", title, "") if title else ("",)
            cells = (row for cause in group for row in _cells(cause))
            yield from table(("edit", "action", "resources", "where", "through"), cells)
    if not after_drift and (harmless := _harmless_edits(prediction)):
        yield from ("", f"{_harmless_heading(prediction).capitalize()}:", "")
        yield from (
            f"* {code_span(format_location(edit.at))} {code_span(edit.text)}" for edit in harmless
        )
    if prediction.pending:
        yield from ("", "The cluster will do this even without the change:", "")
        for row in _rows(prediction.pending, None, _NO_LIMIT):
            yield f"* {row.kind.value} {code_span(f'{row.names} {row.where}'.strip())}"
    notes = (
        *(text for _, text in _loss_lines(prediction, MAX_SHOWN)),
        *_assumption_lines(prediction),
    )
    if notes:
        yield from ("", "Notes:", "")
    yield from (f"* {code_span(text.strip())}" for text in notes)


def _cells(cause: ActionCause) -> Iterator[list[str]]:
    """Yields the rows of the Markdown table for a cause. Only the first row names the edits."""
    edits = [
        f"{code_span(format_location(edit.at))} {code_span(edit.text)}" for edit in cause.edits
    ]
    first = "<br>".join(filter(None, (_cause_heading(cause), *edits)))
    rows = _rows(cause.actions, cause, _NO_LIMIT)
    for number, (kind, *texts) in enumerate(rows):
        action = f"**{kind.value}**" if kind.interrupts_service else kind.value
        yield ["" if number else first, action, *(text and code_span(text) for text in texts)]
    if not rows:
        yield [first, "", "", "", ""]


def document(prediction: PacemakerPrediction) -> dict[str, Any]:
    losses = prediction.verdict.losses if prediction.verdict else ()
    return {
        "outcome": prediction.outcome.word,
        "mode": prediction.mode.value,
        "program": prediction.program or None,
        "actions": list(map(_action_object, prediction.actions)),
        "commits": list(map(_effects_object, prediction.commits)),
        "after_maintenance": _effects_object(prediction.effects_after_maintenance),
        "pending": list(map(_action_object, prediction.pending)),
        "orphans": [
            {"resource": resource, "nodes": list(nodes)} for resource, nodes in prediction.orphans
        ],
        "rejected": list(map(_remark_object, prediction.rejected)),
        "unknown": list(map(_remark_object, prediction.unknown)),
        "warnings": list(map(_remark_object, prediction.warnings)),
        "assumed": list(prediction.assumed),
        "losses": [
            {
                "node": loss.node,
                "survived": None if loss.unchecked else loss.survived,
                "survived_before": None
                if prediction.losses_survived_before is None
                else loss.node in prediction.losses_survived_before,
                "down": [down._asdict() for down in loss.down],
            }
            for loss in losses
        ],
        "losses_unchecked": (prediction.verdict and prediction.verdict.unchecked) or None,
    }


def _action_object(action: PredictedAction) -> dict[str, Any]:
    return {
        "action": action.kind.value,
        "resource": action.resource or None,
        "node": action.node,
        "to": action.to or None,
        "disturbs": action.kind.interrupts_service,
    }


def _effects_object(effects: Effects) -> dict[str, Any]:
    return {
        "actions": list(map(_action_object, effects.actions)),
        "causes": [
            {
                "edits": list(map(_remark_object, cause.edits)),
                "actions": list(map(_action_object, cause.actions)),
                "minimal": cause.minimal,
            }
            for cause in effects.causes
        ],
        "harmless": list(map(_remark_object, effects.harmless)),
    }


def _remark_object(remark: ConfigurationEdit | PredictionNote) -> dict[str, Any]:
    return {"message": remark.text, **location_object(remark.at)}
