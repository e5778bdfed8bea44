"""The board: the terminal report of `hadoctor diagnose` for one node.

It rates the layers (corosync, quorum, fencing and so on). Then it shows the services, the current problems
with the likeliest cause first, the less urgent findings, and the next command."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.diagnosis.advice import fencing_after_fix, nodes_to_confirm
from hadoctor.diagnosis.graph import endangers_takeover
from hadoctor.diagnosis.health import HealthVerdict, judge_health
from hadoctor.diagnosis.next_command import page_of
from hadoctor.diagnosis.urgency import (
    count_urgent,
    layer_of,
    shown_severity,
)
from hadoctor.engine.registry import rule_of
from hadoctor.facts.invariants import Invariant, Status
from hadoctor.facts.node.gaps import ClusterPart
from hadoctor.finding import Reported, Severity, guided_choice
from hadoctor.phrase import listed
from hadoctor.report.causes import (
    FoldedCause,
    cause_lines,
    causes_by_section,
    covered_note,
    fold_causes,
    full_cause_lines,
    short_cause_lines,
)
from hadoctor.report.detail import Detail
from hadoctor.report.entry import finding_lines, ignored_value_lines
from hadoctor.report.fencing import fencing_lines
from hadoctor.report.fold import ShownFinding
from hadoctor.report.gaps import dropped_lines, skipped_lines, unchecked_sentences
from hadoctor.report.health import describe_verdict, verdict_line
from hadoctor.report.layer_status import (
    BOARD_SIGNS,
    LAYER_WIDTH,
    UNKNOWN_SIGN,
    broken_sign,
    status_line,
    why_broken,
    why_unverified,
)
from hadoctor.report.next_step import more_lines, next_rows
from hadoctor.report.services import all_clear, services_line
from hadoctor.report.short_entry import short_lines
from hadoctor.report.text import HANG, Lines, Piece, plural, printable, shortened
from hadoctor.rule import LAYERS, When

if TYPE_CHECKING:
    from hadoctor.engine import Report
    from hadoctor.report.short_report import ShortReport

SECTION_TITLES = {
    When.NOW_WITHOUT_OUTAGE: "in the current state:",
    When.SETUP: "in the configuration:",
    When.PAST: "in the logs:",
}
"""The section titles for findings that do not disrupt the cluster now."""
MAX_ADVICE = 8
"""The number of warnings about the configuration or the past that are listed if there is no current
problem."""
COLUMNS = 110
"""The width of the table of layers if the output has no limit."""


class BoardInfo(NamedTuple):
    """The information that the board shows about a node besides the findings."""

    title: str
    """The first line, which describes the node."""
    short_report: ShortReport
    state: str = ""
    """A summary of the cluster's state, for the last line of a healthy node."""
    unused_layers: tuple[str, ...] = ()
    """The layers that the node does not have: a cluster can do without Pacemaker."""
    is_local_only: bool = False
    """Whether only this node was diagnosed."""
    noted_findings: tuple[Reported, ...] = ()
    """The info findings that the board names."""


def document(report: Report, board_info: BoardInfo, verbose: bool, columns: int = COLUMNS) -> Lines:
    """Yields the lines of the whole report. `columns` is its width, or 0 for no limit."""
    board_info = board_info._replace(noted_findings=tuple(_notable_infos(report, board_info)))
    causes = fold_causes(report.causes)
    yield from headline_lines(report)
    yield [HANG, ("path", printable(board_info.title))]
    yield from (
        _layer_table(report, causes, board_info, columns)
        if verbose
        else _layer_summary(report, causes, board_info)
    )
    yield from body_lines(report, judge_health(report), board_info, verbose, columns)


def headline_lines(report: Report) -> Lines:
    """Yields the line that says what the cluster is doing now, if it does anything."""
    if report.account.headline:
        yield [HANG, ("warning", printable(report.account.headline))]


def body_lines(
    report: Report,
    verdict: HealthVerdict,
    board_info: BoardInfo,
    verbose: bool,
    columns: int,
    background: Iterable[list[Piece]] = (),
    gaps: Iterable[list[Piece]] = (),
) -> Lines:
    """Yields the lines below the status of the layers. `background` follows the findings, and `gaps` the
    verdict."""
    short = board_info.short_report
    yield services_line(short.services)
    is_configured = bool(report.health and report.health.status(Invariant.FENCING) is Status.HOLDS)
    works = short.operation.is_running and not verdict.errors
    yield from fencing_lines(short.plugs, seems_fine=is_configured and (works or verbose))
    yield []
    causes = short.causes
    counted = [] if verbose else _counted_advice(causes)
    lines = _problem_lines(causes, counted, verbose, columns)
    if _awaits_confirmation(report) and not verbose:
        counted = [cause for cause in causes[1:] if not _has_error(cause)]
        lines = _blocked_lines(causes)
    # The titles already set the sections apart, and a short report has no rows to spare.
    yield from lines if verbose else filter(None, lines)
    if count_urgent([cause.findings for cause in causes]):
        board_info = board_info._replace(noted_findings=())
    if board_info.noted_findings and not verbose:
        yield [("plain", "for information:")]
        yield from (
            line for info in board_info.noted_findings for line in short_lines(ShownFinding(info))
        )
        yield []
    yield from background
    if incident := report.related_incident or (verbose and report.account.recent):
        yield [HANG, ("warning", printable(incident))]
    yield from remaining_lines(report, verbose, columns, board_info.noted_findings)
    yield from _closing_lines(report, verdict, board_info, counted, verbose)
    yield from gaps
    if short.last_line:
        yield from next_rows(short.last_line)


def remaining_lines(
    report: Report, verbose: bool, columns: int, noted: Sequence[Reported] = ()
) -> Lines:
    """Yields lines for failed rules, input that was not read, and wrong values without effect. With
    `verbose`, all info findings and skipped checks get lines. `noted` are on the screen already."""
    if verbose:
        for reported in report.findings:
            if reported.severity is Severity.INFO:
                yield from finding_lines(reported, columns)
                yield []
    else:
        shown = {(reported.code, reported.finding.message) for reported in noted}
        yield from ignored_value_lines(
            reported
            for reported in report.findings
            if (reported.code, reported.finding.message) not in shown
        )
    for broken in report.broken:
        yield [HANG, ("error", f"{broken.code} {broken.name} failed: {printable(broken.error)}")]
        yield [("dim", "this is a bug in hadoctor; please report it")]
    for item in report.unreadable:
        yield [HANG, ("error", f"{printable(item.path)}: {printable(item.error)}")]
    yield from dropped_lines(report, verbose=verbose)
    if verbose:
        yield from skipped_lines(report)


def _layer_summary(report: Report, causes: Sequence[FoldedCause], board_info: BoardInfo) -> Lines:
    """Yields one line with the layers that are not fine, or with all layers if there are no findings.

    If the node was not seen completely and no problem accounts for that, the layers that are not verified
    get a line for each reason."""
    explains_gaps = report.unseen and not count_urgent([cause.findings for cause in causes])
    signs = {}
    gaps: dict[str, list[str]] = {}
    for name in LAYERS:
        if findings := _findings_of_layer(causes, name):
            signs[name] = _sign_of(findings, causes)
        elif name in board_info.unused_layers:
            continue
        elif why_broken(report, name):
            signs[name] = broken_sign(report)
        elif not (why := why_unverified(report, name)):
            signs |= {} if causes else {name: BOARD_SIGNS[None]}
        elif explains_gaps:
            gaps.setdefault(why, []).append(name)
        else:
            signs[name] = UNKNOWN_SIGN
    if signs:
        yield status_line(signs)
    for why, names in gaps.items():
        yield _unverified_layer(" ".join(names), why)


def _unverified_layer(name: str, why: str) -> list[Piece]:
    return [
        _indented_sign(UNKNOWN_SIGN),
        HANG,
        ("plain", f" {name:<{LAYER_WIDTH}} "),
        ("dim", printable(why)),
    ]


def _layer_table(
    report: Report, causes: Sequence[FoldedCause], board_info: BoardInfo, columns: int
) -> Lines:
    """Yields the status line of each layer: its worst finding, why it is not verified, or that it is
    healthy."""
    columns = columns or COLUMNS
    for name in LAYERS:
        findings = _findings_of_layer(causes, name)
        worst = max((reported.severity for reported in findings), default=None)
        if worst is None and (breach := why_broken(report, name)):
            text = shortened(printable(breach), columns - LAYER_WIDTH - 5)
            yield [_indented_sign(broken_sign(report)), ("plain", f" {name:<{LAYER_WIDTH}} {text}")]
            continue
        if worst is None:
            why = (
                "not used on this node"
                if name in board_info.unused_layers
                else why_unverified(report, name)
            )
            if why:
                yield _unverified_layer(name, shortened(printable(why), columns - LAYER_WIDTH - 5))
            else:
                yield [
                    _indented_sign(BOARD_SIGNS[None]),
                    *_healthy_layer(board_info, name, columns),
                ]
            continue
        first, *others = [reported for reported in findings if reported.severity is worst]
        more = f" (+{len(others)} more)" if others else ""
        # The sign with its indentation, and the spaces around the name and the code, take 6 columns.
        room = columns - LAYER_WIDTH - 6 - len(first.code) - len(more)
        message = shortened(printable(first.finding.message), room)
        yield [
            _indented_sign(_sign_of(findings, causes)),
            ("plain", f" {name:<{LAYER_WIDTH}} "),
            ("code", first.code),
            ("plain", f" {message}"),
            ("dim", more),
        ]


def _sign_of(findings: Sequence[Reported], causes: Sequence[FoldedCause]) -> Piece:
    """Returns the sign for the findings of a layer."""
    return BOARD_SIGNS[
        max(
            shown_severity(reported, cause.findings)
            for cause in causes
            for reported in cause.findings
            if reported in findings
        )
    ]


def _findings_of_layer(causes: Sequence[FoldedCause], name: str) -> list[Reported]:
    """Returns the findings of a layer that the board lists. If all of them are folded into findings of
    other layers (see `fold.py`), it returns those instead, so that the layer does not look healthy."""
    findings = [
        reported for cause in causes for reported in cause.findings if layer_of(reported) == name
    ]
    return findings or [
        cause.shown.reported
        for cause in causes
        if any(layer_of(covered) == name for covered in cause.shown.covered)
    ]


def _notable_infos(report: Report, board_info: BoardInfo) -> Iterator[Reported]:
    """Yields at most one info finding for each healthy layer: the first whose rule sets `always_in_overview`,
    which marks a probable mistake."""
    done_layers = {
        layer_of(reported) for reported in report.findings if reported.severity > Severity.INFO
    }
    for reported in report.findings:
        name, rule = layer_of(reported), rule_of(reported.code)
        if (
            rule
            and rule.always_in_overview
            and name not in (*done_layers, *board_info.unused_layers)
            and not (why_unverified(report, name) or why_broken(report, name))
        ):
            done_layers.add(name)
            yield reported


def _healthy_layer(board_info: BoardInfo, name: str, columns: int) -> list[Piece]:
    for info in board_info.noted_findings:
        if layer_of(info) == name:
            text = printable(f"info {info.code} {info.finding.message}")
            return [
                ("plain", f" {name:<{LAYER_WIDTH}} "),
                ("dim", shortened(text, columns - LAYER_WIDTH - 5)),
            ]
    return [("plain", f" {name}")]


def _indented_sign(sign: tuple[str, str]) -> Piece:
    return sign[0], f"  {sign[1]}"


def _counted_advice(causes: Sequence[FoldedCause]) -> list[FoldedCause]:
    """Returns the advice that only -v shows."""
    sections = causes_by_section(causes)
    current = sections[When.NOW]
    has_outage = any(map(_has_error, current))
    advice = [
        cause
        for when in (When.SETUP, When.PAST)
        for cause in sections[when]
        if not (_has_error(cause) or cause.is_suspect)
        if has_outage or not any(map(endangers_takeover, cause.findings))
    ]
    return advice[0 if current else MAX_ADVICE :]


def _problem_lines(
    causes: Sequence[FoldedCause], counted: Sequence[FoldedCause], verbose: bool, columns: int
) -> Lines:
    """Yields the current problems, and then the other findings by section, except the `counted` ones.

    Without -v, only the first cause is shown in full, and only if it is a current problem or an error."""
    detail = Detail.VERBOSE if verbose else Detail.SHORT
    sections = causes_by_section(causes)
    current = sections.pop(When.NOW)
    yield from full_cause_lines(current, columns, detail)
    for when, section in sections.items():
        lines: list[list[Piece]] = []
        for cause in section:
            if verbose or (cause is causes[0] and cause.shown.reported.severity is Severity.ERROR):
                lines += [*cause_lines(cause, detail, columns), []]
            elif cause not in counted:
                lines += short_cause_lines(cause, with_fix=cause.is_suspect or not current)
        if lines:
            yield [("plain", SECTION_TITLES[when])]
            yield from (*lines, []) if lines[-1] else lines


def _awaits_confirmation(report: Report) -> bool:
    """Returns whether the advice of the first cause is to confirm that a node is off."""
    if not (report.account.headline and report.causes and nodes_to_confirm(report.causes[0])):
        return False
    return not fencing_after_fix(report.causes[0])


def _without_last_way(cause: FoldedCause) -> FoldedCause:
    """Returns a cause without the last of several ways out, with which the report ends."""
    reported = cause.shown.reported
    others = reported.finding.fix.alternatives[:-1] if reported.finding.fix else ()
    if not others:
        return cause
    reported = reported._replace(finding=reported.finding._replace(fix=guided_choice(*others)))
    return cause._replace(shown=cause.shown._replace(reported=reported))


def _blocked_lines(causes: Sequence[FoldedCause]) -> Lines:
    """Yields only the errors and the way out, which is long. The headline and the services say what follows
    from them, and must stay on the screen."""
    yield [("plain", "probable cause:")]
    yield from short_cause_lines(_without_last_way(causes[0]))
    if others := [*filter(_has_error, causes[1:])]:
        yield [("plain", "also found:")]
    for cause in others:
        yield from short_lines(cause.shown, with_fix=False)


def _has_error(cause: FoldedCause) -> bool:
    return any(reported.severity is Severity.ERROR for reported in cause.findings)


def _hidden_parts(
    report: Report, board_info: BoardInfo, counted: Sequence[FoldedCause]
) -> Iterator[str]:
    """Yields what -v adds. Beside a problem, that must fit one row."""
    account, infos = report.account, report.count(Severity.INFO) - len(board_info.noted_findings)
    if counted:
        codes = listed(dict.fromkeys(cause.shown.reported.code for cause in counted), 3)
        yield f"{plural(len(counted), 'more warning')}: {codes}"
    elif (account.recent or account.history) and not report.related_incident:
        yield "past incidents"
    elif report.causes:
        yield "details"
    if infos and not report.causes:
        yield plural(infos, "info finding")
    if unchecked := sum(not skip.is_inapplicable for skip in report.skipped):
        yield plural(unchecked, "unchecked item")


def _closing_lines(
    report: Report,
    verdict: HealthVerdict,
    board_info: BoardInfo,
    counted: Sequence[FoldedCause],
    verbose: bool,
) -> Lines:
    """Yields what else can be shown, what was not checked, and the verdict."""
    short = board_info.short_report
    page = page_of(short.causes[0].shown.reported.code) if verdict.has_findings else None
    more = []
    if not verbose and (hidden := [*_hidden_parts(report, board_info, counted)]):
        more.append(f"-v ({', '.join(hidden)})")
    # The verdict's line suggests --all itself if it names a service.
    names_all = any(node.needs_all for node in verdict.unexamined) or verdict.is_about_this_node
    if board_info.is_local_only and not (
        report.only_some_rules or report.unseen or verdict.errors or names_all
    ):
        more.append("--all (no other node was checked)")
    yield from more_lines(more, None if counted else page)
    # Without a corosync.conf, `unchecked_sentences` says "not a cluster node". That is wrong if RUN027 has
    # found that the node is a cluster node that has lost the file.
    conf_is_lost = any(reported.code == "RUN027" for reported in report.findings)
    unseen: list[list[Piece]] = [
        [HANG, ("warning", sentence)]
        for sentence in unchecked_sentences(
            entry
            for entry in report.unseen
            if not conf_is_lost or entry.part is not ClusterPart.CONFIGURATION
        )
    ]
    if verdict.has_findings:
        style, counts = describe_verdict(verdict)
        counts += covered_note([cause for cause in short.causes if cause not in counted])
        ending = all_clear(short.operation, short.services)
        yield from (*unseen, verdict_line(verdict, (style, counts), ending))
    else:
        yield from (verdict_line(verdict, describe_verdict(verdict, board_info.state)), *unseen)
