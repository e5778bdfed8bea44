"""What a change would make Pacemaker do: each edit, with the actions that it causes."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, NamedTuple

from hadoctor.phrase import listed
from hadoctor.report import human
from hadoctor.report.forecast import code, place, place_object, table
from hadoctor.report.text import Piece, plural, printable
from hadoctor.scheduler.plan.pacemaker import (
    Action,
    Cause,
    Edit,
    Effects,
    Kind,
    Mode,
    Note,
    Prediction,
)

MOST = 8
"""Only so many names and harmless edits are shown without -v."""
_ALL = 1_000_000
_MODES = {
    Mode.REPLACE: "it replaces the whole configuration",
    Mode.UPDATE: "it is added to the configuration; whatever it does not mention stays",
    Mode.COMMANDS: "its commands are applied to the configuration, commit by commit",
}
_VERBS = {
    Kind.FENCE: ("is fenced", "are fenced"),
    Kind.DEMOTE: ("is demoted", "are demoted"),
    Kind.PROMOTE: ("is promoted", "are promoted"),
}
_DEFERRED = "when maintenance ends, or the resources are managed again"


class _Row(NamedTuple):
    kind: Kind
    names: str
    where: str
    link: str


def _rows(actions: Iterable[Action], cause: Cause | None, most: int) -> list[_Row]:
    """Resources with the same action on the same nodes share a row."""
    places: dict[tuple[Kind, str, bool, str], list[str]] = {}
    for action in actions:
        later = cause is not None and action in cause.later
        places.setdefault((action.kind, action.resource, later, action.to), []).append(action.node)
    names: dict[tuple[Kind, str, str], list[str]] = {}
    for (kind, resource, later, to), nodes in places.items():
        where = f"from {', '.join(nodes)} to {to}" if to else f"on {', '.join(nodes)}"
        link = cause.links.get(resource, "") if cause else ""
        key = (
            kind,
            where if resource else "",
            ", ".join(filter(None, ("afterwards" if later else "", link))),
        )
        names.setdefault(key, []).append(resource or ", ".join(nodes))
    rows = [_Row(kind, listed(own, most), *rest) for (kind, *rest), own in names.items()]
    return sorted(rows, key=lambda row: (list(Kind).index(row.kind), row.link))


def _counts(actions: Sequence[Action]) -> str:
    """Actions on the very same resources share their subject."""
    verbs: dict[tuple[str, frozenset[str]], list[str]] = {}
    for kind in Kind:
        if names := frozenset(
            action.resource or action.node for action in actions if action.kind is kind
        ):
            forms = _VERBS.get(kind, (f"{kind.value}s", kind.value))
            noun = "node" if kind is Kind.FENCE else "resource"
            verbs.setdefault((noun, names), []).append(forms[len(names) > 1])
    return ", ".join(
        f"{plural(len(names), noun)} {listed(own)}" for (noun, names), own in verbs.items()
    )


def _edits(effects: Effects) -> list[Edit]:
    caused = (edit for cause in effects.causes for edit in cause.edits)
    return list(dict.fromkeys((*caused, *effects.harmless)))


def _headline(one: Prediction) -> Piece:
    number = len({edit for commit in one.commits for edit in _edits(commit)})
    said = _counts(one.actions)
    if deferred := _counts(one.deferred.actions):
        said = f"{said or 'nothing happens now'}; after maintenance {deferred}"
    if one.rejected or one.unknown:
        head = "the change would be rejected" if one.rejected else "the prediction is incomplete"
        return "error", f"{head}; without those parts: {said}" if said else head
    if not number and not said:
        return "good", "no edits: the configuration stays as it is"
    style = "error" if one.outcome else "good"
    rest = "" if one.outcome else "nothing that runs is disturbed"
    return style, f"{plural(number, 'edit')}: {'; '.join(filter(None, (said, rest)))}"


def _notes(one: Prediction) -> Iterator[tuple[str, str, Note]]:
    yield from (("error", "rejected", note) for note in one.rejected)
    yield from (("error", "not predicted", note) for note in one.unknown)
    yield from (("warning", "warning", note) for note in one.warnings)


def _doubt(cause: Cause) -> str:
    if cause.minimal:
        return "these edits together:" if cause.edits[1:] else ""
    if not cause.edits:
        return "no single edit; the order of the objects may have changed:"
    return "the search for causes reached its limit, and did not tell these edits apart:"


def _losses(one: Prediction, most: int) -> Iterator[tuple[str, str]]:
    """Each line with its style."""
    if one.verdict is None:
        return
    losses = one.verdict.losses
    if one.verdict.unchecked:
        yield "warning", f"loss of a node: not checked: {one.verdict.unchecked}"
    elif losses and all(loss.survived for loss in losses):
        yield "good", "afterwards, the cluster survives the loss of each node (if all are online)"
    for loss in (loss for loss in losses if not loss.survived):
        was = "" if loss.node in (one.survived or ()) else " (as before)"
        if loss.unchecked:
            yield "warning", f"loss of {loss.node}: not checked: {loss.unchecked}"
            continue
        verb = "does not survive" if was else "no longer survives"
        yield "warning" if was else "error", f"the cluster {verb} the loss of {loss.node}{was}"
        yield from (("plain", f"  {down}") for down in human.reasons(loss.down, most))


def _basis(one: Prediction) -> Iterator[str]:
    if one.program:
        yield f"predicted by {one.program}; {_MODES[one.mode]}"
        yield from (f"assumes: {text}" for text in ("all actions succeed", *one.assumed))


# For people


def lines(one: Prediction, verbose: bool) -> Iterator[list[Piece]]:
    most = _ALL if verbose else MOST
    yield [_headline(one)]
    for number, (style, label, note) in enumerate(_notes(one)):
        yield from [] if number else [[]]
        at = f"{place(note.at)}  " if note.at else ""
        yield [("path", printable(at)), (style, label), ("plain", f": {printable(note.text)}")]
    for cause in (cause for commit in one.commits for cause in commit.causes):
        yield from _cause(cause, most)
    if one.deferred.causes:
        yield from ([], [("warning", f"{_DEFERRED}:")])
        yield from (line for cause in one.deferred.causes for line in _cause(cause, most))
    harmless = _harmless(one)
    if harmless:
        yield from ([], [("good", f"{_without_action(one)}:")])
        yield from (_edit(edit, "  ") for edit in harmless[:most])
    if harmless[most:]:
        yield [("dim", f"  and {len(harmless) - most} more (-v shows them)")]
    if one.pending:
        yield from ([], [("warning", "the cluster would do this even without the change:")])
        yield from _table(_rows(one.pending, None, most))
    if one.program:
        yield []
    yield from ([(style, printable(text))] for style, text in _losses(one, most))
    yield from ([("dim", printable(text))] for text in _basis(one))


def _harmless(one: Prediction) -> list[Edit]:
    """An edit that is made during maintenance may act later."""
    causes = (cause for effects in (*one.commits, one.deferred) for cause in effects.causes)
    acting = {edit for cause in causes for edit in cause.edits}
    edits = (edit for commit in one.commits for edit in commit.harmless)
    return [edit for edit in dict.fromkeys(edits) if edit not in acting]


def _without_action(one: Prediction) -> str:
    """A new password would restart a resource, but adds nothing if that moves anyway."""
    return f"these edits cause no {'further ' * bool(one.actions)}action"


def _edit(edit: Edit, indent: str = "") -> list[Piece]:
    return [("path", indent + printable(place(edit.at))), ("plain", f"  {printable(edit.text)}")]


def _cause(cause: Cause, most: int) -> Iterator[list[Piece]]:
    yield []
    if doubt := _doubt(cause):
        yield [("dim", doubt)]
    yield from map(_edit, cause.edits[:most])
    if cause.edits[most:]:
        yield [("dim", f"and {len(cause.edits) - most} more (-v shows them)")]
    yield from _table(_rows(cause.actions, cause, most))


def _table(rows: Sequence[_Row]) -> Iterator[list[Piece]]:
    names = min(40, max((len(row.names) for row in rows), default=0))
    where = max((len(row.where) for row in rows), default=0)
    for row in rows:
        yield [
            ("error" if row.kind.disturbs else "good", f"  {row.kind.value:9}"),
            ("plain", printable(f"{row.names:{names}}  {row.where:{where}}")),
            ("dim", printable(row.link and f"  {row.link}")),
        ]


# As Markdown


def markdown(one: Prediction) -> Iterator[str]:
    yield from (f"**Pacemaker: {_headline(one)[1]}**", "")
    for _, label, note in _notes(one):
        yield f"* **{label}**: {f'{code(place(note.at))} ' if note.at else ''}{code(note.text)}"
    causes = [cause for commit in one.commits for cause in commit.causes]
    for title, own in (("", causes), (f"{_DEFERRED.capitalize()}:", one.deferred.causes)):
        if own:
            yield from ("", title, "") if title else ("",)
            cells = (row for cause in own for row in _cells(cause))
            yield from table(("edit", "action", "resources", "where", "through"), cells)
    if harmless := _harmless(one):
        yield from ("", f"{_without_action(one).capitalize()}:", "")
        yield from (f"* {code(place(edit.at))} {code(edit.text)}" for edit in harmless)
    if one.pending:
        yield from ("", "The cluster would do this even without the change:", "")
        for row in _rows(one.pending, None, _ALL):
            yield f"* {row.kind.value} {code(f'{row.names} {row.where}'.strip())}"
    said = (*(text for _, text in _losses(one, MOST)), *_basis(one))
    yield from ("", "Notes:", "") if said else ()
    yield from (f"* {code(text.strip())}" for text in said)


def _cells(cause: Cause) -> Iterator[list[str]]:
    edits = [f"{code(place(edit.at))} {code(edit.text)}" for edit in cause.edits]
    first = "<br>".join(filter(None, (_doubt(cause), *edits)))
    rows = _rows(cause.actions, cause, _ALL)
    for number, (kind, *texts) in enumerate(rows):
        action = f"**{kind.value}**" if kind.disturbs else kind.value
        yield ["" if number else first, action, *(text and code(text) for text in texts)]
    if not rows:
        yield [first, "", "", "", ""]


# As JSON


def document(one: Prediction) -> dict[str, Any]:
    losses = one.verdict.losses if one.verdict else ()
    return {
        "outcome": one.outcome.word,
        "mode": one.mode.value,
        "program": one.program or None,
        "actions": list(map(_action, one.actions)),
        "commits": list(map(_effects, one.commits)),
        "after_maintenance": _effects(one.deferred),
        "pending": list(map(_action, one.pending)),
        "rejected": list(map(_remark, one.rejected)),
        "unknown": list(map(_remark, one.unknown)),
        "warnings": list(map(_remark, one.warnings)),
        "assumed": list(one.assumed),
        "losses": [
            {
                "node": loss.node,
                "survived": None if loss.unchecked else loss.survived,
                "survived_before": None if one.survived is None else loss.node in one.survived,
                "down": [down._asdict() for down in loss.down],
            }
            for loss in losses
        ],
        "losses_unchecked": (one.verdict and one.verdict.unchecked) or None,
    }


def _action(one: Action) -> dict[str, Any]:
    return {
        "action": one.kind.value,
        "resource": one.resource or None,
        "node": one.node,
        "to": one.to or None,
        "disturbs": one.kind.disturbs,
    }


def _effects(effects: Effects) -> dict[str, Any]:
    return {
        "actions": list(map(_action, effects.actions)),
        "causes": [
            {
                "edits": list(map(_remark, cause.edits)),
                "actions": list(map(_action, cause.actions)),
                "minimal": cause.minimal,
            }
            for cause in effects.causes
        ],
        "harmless": list(map(_remark, effects.harmless)),
    }


def _remark(one: Edit | Note) -> dict[str, Any]:
    return {"message": one.text, **place_object(one.at)}
