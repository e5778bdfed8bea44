"""For people: the verdict, the findings in the order of their weight, and a summary.

The first findings are shown in full, the others get a line each, so that the report fits on two screens.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple, TextIO

from hadoctor.collect.inputs.language import CONF, NOTATIONS
from hadoctor.engine import Upgrade
from hadoctor.engine.registry import files
from hadoctor.facts.subject import COROSYNC
from hadoctor.finding import Severity
from hadoctor.phrase import listed
from hadoctor.report.entry import has_lines, line_numbers, on_a_line
from hadoctor.report.fold import Shown, fold, once_for_all_files
from hadoctor.report.summary import fixable_files, skipped, summary
from hadoctor.report.terminal import columns_of, write_terminal
from hadoctor.report.text import HANG, Piece, plural, printable
from hadoctor.target import DISTRIBUTIONS

if TYPE_CHECKING:
    from hadoctor.engine import Report, Unused
    from hadoctor.finding import Reported
    from hadoctor.report.board import Folded
    from hadoctor.report.fold import Older
    from hadoctor.scheduler.moves import Down, Move
    from hadoctor.scheduler.verdict import Loss, Verdict

ROOM = 38
"""Lines for the findings: with the verdict and the summary they fill two screens of 24 lines."""
BLOCKING = 3
"""So many findings that block are shown in full, even if there is not enough room."""
REJECTED = 5
"""So many files that a program rejects are named at the beginning."""
FOR_COROSYNC_2 = "this looks like a file for corosync 2; to check it as one: --target corosync=2.4"


class View(NamedTuple):
    """What is shown of a report, and how wide."""

    infos: bool = False
    """Also the info findings."""
    verbose: bool = False
    """Also the info findings, and skipped checks."""
    full: bool = False
    """Every finding by itself, with its lines."""
    columns: int = 0
    """0 for no limit."""


def render(
    report: Report,
    stream: TextIO,
    *,
    color: bool = False,
    verbose: bool = False,
    infos: bool = False,
    full: bool = False,
) -> None:
    """The last three are explained in `View`."""
    view = View(infos, verbose, full, columns_of(stream))
    write_terminal(document(report, view), stream, color=color)


def document(report: Report, view: View) -> Iterator[list[Piece]]:
    for item in report.unreadable:
        yield [
            HANG,
            ("path", printable(item.path)),
            ("plain", ": "),
            ("error", "not checked"),
            ("plain", f": {printable(item.error)}"),
        ]
    infos = view.infos or view.verbose or view.full
    causes, rest = _current_causes(report, view) if report.causes and not view.full else ([], None)
    found = report.findings if rest is None else rest
    uncounted, dated = report.uncounted_findings, ""
    if report.searched and not infos:
        from hadoctor.report import fold as older

        found = older.marked(found, report.targets, least=2)
        uncounted, dated = older.without_dated(uncounted, report.targets)
    folded = _shown(found, view)
    shown = [one for one in folded if infos or not _is_info(one)]
    if not (view.full and report.causes):
        shown.sort(key=_weight)
    first = [one for cause in causes for one in (cause.shown, *map(Shown, cause.follows))]
    yield from _verdict(report, (*first, *shown))
    if causes:
        from hadoctor.report.board import in_full

        yield from in_full(causes, view.columns, verbose=view.verbose)
        yield from [[("plain", "other findings:")]] if shown else ()
    fixable = fixable_files(report)
    once = once_for_all_files if report.searched and not view.full else tuple
    counting = once(shown)
    framed = len(shown) if view.full else _framed(counting, view.columns, fixable)
    yield from _findings(counting, framed, view.columns, fixable)
    aside = _shown(uncounted, view)
    visible = sorted((one for one in aside if infos or not _is_info(one)), key=_weight)
    others = once(visible)
    drawn = len(visible) if view.full else 0 if shown else _framed(others, view.columns, ())
    if visible:
        yield [("warning", "these findings do not count:")]
        yield from _findings(others, drawn, view.columns, ())
    if dated:
        yield [HANG, ("plain", dated)]
    for broken in report.broken:
        yield [
            HANG,
            ("error", f"{broken.code} {broken.name} failed"),
            ("plain", f" on {printable(broken.input)}: {printable(broken.error)}"),
        ]
        yield [("dim", "this is a bug in hadoctor, not in the file; please report it")]
    for unused in sorted(report.unused, key=_line):
        place = f"{printable(unused.at.source.name)}:{unused.at.line}"
        yield [HANG, ("path", place), ("plain", f": {printable(unused.why)}")]
    if report.unread:
        from hadoctor.report.gaps import unread

        for line in unread(report.unread, verbose=view.verbose):
            yield [HANG, ("plain", line)]
    if view.verbose:
        yield from skipped(report)
    chosen = report.upgrade or report.targets.corosync.origin == "chosen"
    if not chosen and any(one.old for one in folded):
        yield [HANG, ("plain", FOR_COROSYNC_2)]
    hidden = len(folded) - len(shown)
    in_list = framed < len(counting) or drawn < len(others)
    yield from summary(
        report,
        first + shown,
        hidden,
        visible,
        listed=in_list,
        dated=bool(dated),
        verbose=view.verbose,
    )
    if report.verdicts is not None:
        yield from verdict_lines(report.verdicts, view.verbose)


def _shown(findings: Sequence[Reported], view: View) -> tuple[Shown, ...]:
    return tuple(map(Shown, findings)) if view.full else fold(findings)


def _current_causes(report: Report, view: View) -> tuple[list[Folded], list[Reported]]:
    """What is wrong on saved nodes now, as `diagnose` shows it, and all other findings."""
    from hadoctor.diagnosis.graph import current
    from hadoctor.report.board import folded
    from hadoctor.report.cluster_board import with_nodes

    now = [cause for cause in report.causes if current(cause.findings)]
    told = {id(reported) for cause in now for reported in cause.findings}
    causes = folded([with_nodes(one, (), repeats=view.verbose) for one in now])
    return causes, [reported for reported in report.findings if id(reported) not in told]


def _line(unused: Unused) -> tuple[str, int]:
    return unused.at.source.name, unused.at.line


def _is_info(one: Shown) -> bool:
    return one.reported.severity is Severity.INFO


def _weight(one: Shown) -> tuple[bool, int]:
    """First what blocks, then errors, then warnings."""
    return one.reported.finding.blocks is None, -one.reported.severity


def _verdict(report: Report, shown: Iterable[Shown]) -> Iterator[list[Piece]]:
    """Which files a program rejects or does not start with, and the lines to look at."""
    # Of several configurations in a file, the first is the one that the file is about.
    kinds = {item.path: item.kind for item in reversed(report.inputs)}
    lines: dict[tuple[str, str], list[int]] = {}
    old: dict[Older, dict[str, None]] = {}
    for one in shown:
        at = one.reported.finding.at
        if one.reported.upgrade:
            from hadoctor.report.fold import older

            old.setdefault(older(one.reported), {})[at.source.name] = None
        elif one.reported.finding.blocks and not one.reported.guessed:
            of_conf = any(f.code == one.reported.code and f.scope == COROSYNC for f in files())
            kind = CONF if of_conf else kinds.get(at.source.name, "")
            said = NOTATIONS.get(kind, NOTATIONS[CONF]).rejects
            lines.setdefault((at.source.name, said), []).append(at.line)
    for words, paths in old.items():
        names = "this file" if len(kinds) == 1 else listed(list(map(printable, paths)), REJECTED)
        said = f"{names} {'is' if len(paths) == 1 else 'are'} for {words.old}, not {words.new[-1]}"
        yield [HANG, ("warning", said), ("plain", words.intended)]
    more = len(lines) - REJECTED
    named = REJECTED if more > 1 else len(lines)
    for (name, said), numbers in list(lines.items())[:named]:
        file = "this file" if len(kinds) == 1 else printable(name)
        yield [HANG, ("error", f"{said} {file}"), ("plain", f": {line_numbers(numbers)}")]
    if more > 1:
        yield [("error", f"{more} more files are rejected")]
    if lines or old:
        yield []


def _framed(shown: Sequence[Shown], columns: int, fixable: Container[str]) -> int:
    """How many findings are shown in full: as many as there is room for. The others are a list. Findings that
    share a line of it stay together."""
    from hadoctor.report.entry import alone
    from hadoctor.report.terminal import wrapped

    least = sum(one.reported.finding.blocks is not None for one in shown[:BLOCKING])
    # In full a finding takes at least three lines, in the list one.
    most = min(len(shown), (ROOM - len(shown)) // 2)
    for number in (len(shown), *range(min(alone(shown), len(shown) - 1), least, -1)):
        if number <= most:
            lines = wrapped(_findings(shown, number, columns, fixable), columns)
            if sum(1 for _ in lines) <= ROOM:
                return number
    return least


def _findings(
    shown: Sequence[Shown], framed: int, columns: int, fixable: Container[str]
) -> Iterator[list[Piece]]:
    yield from _in_full(shown[:framed], columns, fixable)
    if framed < len(shown):
        from hadoctor.report.entry import listing

        yield from listing(shown[framed:], columns)


def _in_full(
    findings: Sequence[Shown], columns: int, fixable: Container[str]
) -> Iterator[list[Piece]]:
    lines: dict[object, list[Shown]] = {}
    for number, one in enumerate(findings):
        at = one.reported.finding.at
        line = (at.source.name, at.line) if has_lines(at) else number
        lines.setdefault(line, []).append(one)
    for here in lines.values():
        yield from on_a_line(here, columns, fixable)
        yield []


# The verdict for people: whether the cluster survives the loss of each node, and why not.

MOST = 8
"""Only so many moves, and resources with the same reason, are shown without -v."""


def verdict_lines(verdicts: Iterable[Verdict], verbose: bool) -> Iterator[list[Piece]]:
    verdicts = list(verdicts)
    if not verdicts:
        yield [("plain", "verdict: "), ("dim", "no Pacemaker configuration given")]
    for verdict in verdicts:
        yield []
        yield from _one(verdict, 1_000_000 if verbose else MOST)


def _one(verdict: Verdict, most: int) -> Iterator[list[Piece]]:
    path = printable(verdict.path)
    if verdict.unchecked:
        yield [
            ("path", path),
            ("plain", ": verdict: "),
            ("warning", "not checked"),
            ("plain", f": {printable(verdict.unchecked)}"),
        ]
        return
    nodes = plural(len(verdict.nodes), "node")
    yield [
        ("path", path),
        ("plain", f": verdict of {printable(verdict.program)}, with {nodes} online"),
    ]
    for down in reasons(verdict.never, most):
        yield [("warning", "  never starts"), ("plain", f": {printable(down)}")]
    for loss in verdict.losses:
        yield from _loss(loss, most)
    if not verdict.losses:
        yield [("plain", "  nothing is running that could fail with a node")]
    for assumed in verdict.assumed:
        yield [("dim", f"  assumes: {printable(assumed)}")]


def _loss(loss: Loss, most: int) -> Iterator[list[Piece]]:
    head: Piece = ("code", f"  without {printable(loss.node)}")
    if loss.unchecked:
        yield [head, ("plain", ": "), ("warning", "not checked")]
        yield [("plain", f"    {printable(loss.unchecked)}")]
        return
    yield [head, ("plain", ": "), outcome(loss), ("plain", destinations(loss.moves, most))]
    said = {one.why for one in loss.down}
    for down in reasons(loss.down, most):
        yield [("plain", f"    down: {printable(down)}")]
    for note in loss.notes:
        if note not in said:
            yield [("dim", f"    {printable(note)}")]


def outcome(loss: Loss) -> Piece:
    if loss.survived:
        return "good", "survives"
    if not loss.running:
        return "error", "everything stops"
    return "error", f"{plural(len(loss.down), 'resource')} down"


def destinations(moves: tuple[Move, ...], most: int) -> str:
    ways: dict[tuple[tuple[str, ...], bool], list[str]] = {}
    for move in moves:
        ways.setdefault((move.to, move.promoted), []).append(move.resource)
    words = [
        f"{_names(names, most)} {'promoted on' if promoted else 'to'} {', '.join(to)}"
        for (to, promoted), names in ways.items()
    ]
    if words[most:]:
        words[most:] = [f"and to {len(words) - most} more places"]
    return printable(f"; {'; '.join(words)}" if words else "")


def reasons(down: tuple[Down, ...], most: int) -> Iterator[str]:
    """Resources that are down for the same reason in one line."""
    found: dict[str, list[str]] = {}
    for one in down:
        found.setdefault(one.why, []).append(one.resource)
    for number, (why, names) in enumerate(found.items()):
        if number == most:
            yield f"and more, for {len(found) - most} other reasons (-v shows them)"
            return
        yield f"{_names(names, most)}: {why}"


def _names(names: list[str], most: int) -> str:
    shown = ", ".join(names[:most])
    return f"{shown} and {len(names) - most} more" if names[most:] else shown


# The answer to "can I upgrade?", for people.

_WHEN = {
    True: "can be changed before the upgrade:",
    False: "to change during the upgrade, as today's release may not run the result:",
}
_STOP = "corosync 2 and 3 cannot form one cluster: stop it on all nodes for the upgrade"


def verdict(upgrade: Upgrade) -> str:
    if upgrade.blockers:
        said = f"not ready, {plural(len(upgrade.blockers), 'blocker')}"
        said += f" ({', '.join(dict.fromkeys(blocker.code for blocker in upgrade.blockers))})"
    elif upgrade.missing:
        said = f"cannot tell, because {upgrade.missing[0]}"
    elif upgrade.other_errors:
        said = "nothing blocks it, but fix today's errors first"
    else:
        said = "ready, as far as checked" if upgrade.unchecked else "ready"
    return printable(f"upgrade to {DISTRIBUTIONS[upgrade.distribution].title}: {said}")


def upgrade_lines(upgrade: Upgrade, *, brief: bool, selected: bool) -> Iterator[list[Piece]]:
    """`brief`: the findings were already shown. `selected`: only some rules were asked."""
    from hadoctor.report.board import short

    yield []
    for before, heading in _WHEN.items():
        here = [change.reported for change in upgrade.changes if change.before is before]
        if here:
            yield [HANG, ("path", heading)]
        for one in fold(here):
            first, *more = short(one)
            if brief:
                at = one.reported.finding.at
                first[-1], more = ("dim", f" ({printable(at.source.name)}:{at.line})"), []
            yield from ([("plain", "  "), *line] for line in (first, *more))
    if upgrade.needs_stop:
        yield [HANG, ("warning", _STOP)]
    limits = (*upgrade.missing, *upgrade.unchecked, *["rules that were not selected"] * selected)
    for limit in limits:
        yield [("plain", "not checked: "), HANG, ("plain", printable(limit))]
    good = upgrade.ready and not upgrade.other_errors
    style = "error" if upgrade.blockers else "good" if good else "warning"
    yield [HANG, (style, verdict(upgrade))]
