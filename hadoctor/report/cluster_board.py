"""The board of `diagnose --all`: a column for each node, then the causes as on the board of one
node. What the nodes have in common is shown once. The last line says where to look first."""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.diagnosis.ranking import current, layer_of
from hadoctor.engine.outcome import Cause
from hadoctor.facts.node.wording import listed
from hadoctor.finding import Reported, Severity
from hadoctor.report.board import SIGNS, UNKNOWN, Lines, Node, body, unknown
from hadoctor.report.fold import fold
from hadoctor.report.frame import HANG, Piece
from hadoctor.report.grid import grid
from hadoctor.report.state import state, unused
from hadoctor.report.summary import judged_for
from hadoctor.report.text import plural, printable
from hadoctor.report.unseen import sentences
from hadoctor.rule import LAYERS
from hadoctor.thing import node

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.diagnosis.snapshots import Member
    from hadoctor.engine.outcome import Report

SUMMARY_MAX = 8
AFFECTED = ("warning", "~")
UNREACHABLE = ("error", "?")
LEGEND = {
    SIGNS[Severity.ERROR]: "error",
    SIGNS[Severity.WARNING]: "warning",
    AFFECTED: "consequence",
    UNKNOWN: "not checked",
    UNREACHABLE: "unreachable",
}


def document(
    diagnosis: Diagnosis, columns: int, *, verbose: bool = False, selected: bool = False
) -> Lines:
    """`selected`: whether only some rules were asked."""
    report, snapshots = diagnosis.report, diagnosis.snapshots
    members, unreachable = snapshots.members, snapshots.unreachable
    names = [*(one.name for one in members), *(one.name for one in unreachable)]
    count = (f"{len(members)} of " if unreachable else "") + plural(len(names), "node")
    gaps = [*_unseen(diagnosis, names), *_unreachable(diagnosis)]
    when, background = f"checked in {snapshots.seconds:.1f} s", []
    if snapshots.origins:
        from hadoctor.report import bundles

        when = bundles.collected(diagnosis)
        background = list(bundles.background(diagnosis, verbose=verbose))
        gaps += [[HANG, ("warning", printable(one))] for one in bundles.caveats(diagnosis)]
    yield [HANG, ("path", f"{count}: {judged_for(report)} ({when})")]
    yield from _layers(diagnosis, names, columns)
    yield []
    yield from background
    shown = report._replace(
        findings=tuple(_with_nodes(one, names) for one in report.findings),
        causes=tuple(with_nodes(one, names, repeats=verbose) for one in report.causes),
        inputs=tuple(one for one in report.inputs if one.path not in names),
        unseen=(),
    )
    summary = Node("", state(diagnosis.facts), selected=selected, incomplete=bool(gaps))
    yield from body(shown, summary._replace(recent=diagnosis.recent), verbose, columns)
    yield from gaps
    yield from _first_cause(report.causes, names)


def summary(diagnosis: Diagnosis) -> Lines:
    """Yields a line for each of the first causes, as an introduction to a repair plan."""
    snapshots = diagnosis.snapshots
    names = [node.name for node in snapshots.members]
    names += (node.name for node in snapshots.unreachable)
    causes = fold(
        with_nodes(cause, names, repeats=False).finding for cause in diagnosis.report.causes
    )
    yield [HANG, ("path", f"{plural(len(names), 'node')}: {judged_for(diagnosis.report)}")]
    for cause in causes[:SUMMARY_MAX]:
        word, text = cause.reported.severity.word, printable(cause.reported.finding.message)
        yield [HANG, (word, word), ("code", f" {cause.reported.code} "), ("plain", text)]
    yield from _unreachable(diagnosis)
    more = f"{len(causes) - SUMMARY_MAX} more problems, and " * (len(causes) > SUMMARY_MAX)
    yield [("dim", f"-v shows {more}the whole diagnosis")]
    yield []


def with_nodes(cause: Cause, names: Sequence[str], *, repeats: bool) -> Cause:
    """With messages that say where they are. `names`: all nodes."""
    follows = cause.follows if repeats else _without_repeats(cause.follows)
    first, *others = (_with_nodes(one, names) for one in (cause.finding, *follows))
    return cause._replace(finding=first, follows=tuple(others))


def _layers(diagnosis: Diagnosis, names: list[str], columns: int) -> Lines:
    report, members = diagnosis.report, diagnosis.snapshots.members
    own = {one.name: _of_node(report, one) for one in members}
    rows = {}
    for name in LAYERS:
        signs = [_sign(own[one.name], one.name, name) for one in members]
        gone = [
            _worst(report, one.name, name) or UNREACHABLE for one in diagnosis.snapshots.unreachable
        ]
        used = [name not in unused(one.facts) for one in members]
        signs = [s if u or s != SIGNS[None] else UNKNOWN for s, u in zip(signs, used, strict=True)]
        if any(used) or set(signs) != {UNKNOWN}:
            rows[name] = signs + gone
    yield from grid(names, rows, columns)
    legend = [f"{s[1]} {word}" for s, word in LEGEND.items() if any(s in r for r in rows.values())]
    if legend:
        yield [("plain", "  "), HANG, ("dim", "  ".join(legend))]


def _of_node(report: Report, member: Member) -> Report:
    """The report with only what was skipped or unknown on this node."""
    prefix = member.subject.prefix
    skipped = tuple(one for one in report.skipped if one.input.startswith(prefix))
    return report._replace(
        skipped=skipped,
        checked=report.checked - {one.code for one in skipped if one.at is None},
        unseen=tuple(one for one in report.unseen if one.node.startswith(prefix)),
    )


def _sign(report: Report, name: str, of: str) -> Piece:
    found = [r for r in report.findings if layer_of(r) == of and r.severity > Severity.INFO]
    if worst := _worst(report, name, of):
        return worst
    if any(name in one.on or (name in one.affects and one.code.startswith("RUN")) for one in found):
        return AFFECTED
    return UNKNOWN if unknown(report, of) else SIGNS[None]


def _worst(report: Report, name: str, of: str) -> Piece | None:
    """The sign for the causes on a node in a layer."""
    here = (r.severity for r, *_ in report.causes if name in r.on and layer_of(r) == of)
    return SIGNS.get(max(here, default=Severity.INFO))


def _without_repeats(findings: Sequence[Reported]) -> Iterator[Reported]:
    """Consequences that differ only in each node's own details, such as its address, come once."""
    alike: dict[Hashable, list[Reported]] = {}
    for one in findings:
        alike.setdefault((one.code, one.finding.about), []).append(one)
    for first, *others in alike.values():
        more = [name for one in others for name in one.on]
        if more and len({*first.on, *more}) == len(first.on) + len(more):
            yield _reworded(first, f"{first.finding.message} (likewise on {listed(more)})")
        else:
            yield from (first, *others)


def _with_nodes(one: Reported, names: Sequence[str]) -> Reported:
    """Says where it is, unless the finding is about these very nodes."""
    if set(one.finding.about).issuperset(map(node, one.on)):
        return one
    return _reworded(one, f"on {_nodes(one.on, names)}: {one.finding.message}")


def _reworded(one: Reported, message: str) -> Reported:
    return one._replace(finding=one.finding._replace(message=message))


def _nodes(some: Sequence[str], names: Sequence[str]) -> str:
    others = [name for name in names if name not in some]
    if not others and len(names) > 1:
        return "all nodes" if len(names) > 2 else "both nodes"
    if others and len(some) > max(3, len(others)):
        return f"all nodes but {listed(others, len(others))}"
    return listed(some, len(some))


def _unseen(diagnosis: Diagnosis, names: Sequence[str]) -> Lines:
    nodes: dict[str, list[str]] = {}
    for one in diagnosis.snapshots.members:
        for sentence in sentences(_of_node(diagnosis.report, one).unseen):
            nodes.setdefault(sentence, []).append(one.name)
    for sentence, some in nodes.items():
        yield [HANG, ("warning", f"{printable(_nodes(some, names))}: {sentence}")]


def _unreachable(diagnosis: Diagnosis) -> Lines:
    nodes: dict[tuple[str, str], list[str]] = {}
    for one in diagnosis.snapshots.unreachable:
        nodes.setdefault((one.why, one.hint), []).append(one.name)
    for (why, hint), some in nodes.items():
        yield [HANG, ("error", printable(f"{', '.join(some)}: not checked: {why}"))]
        if hint:
            yield [("gutter", "  = "), ("plain", "fix: "), HANG, ("plain", printable(hint))]


def _first_cause(causes: Sequence[Cause], names: Sequence[str]) -> Lines:
    """By now the first finding may have scrolled off the screen."""
    for shown in fold(one.finding for one in causes)[:1]:
        first = shown.reported
        if first.affects or current((first,)):
            affects = f"; it affects {_nodes(first.affects, names)}" if first.affects else ""
            text = f"start with {first.code} {first.name} on {_nodes(first.on, names)}{affects}"
            yield [HANG, (first.severity.word, printable(text))]
