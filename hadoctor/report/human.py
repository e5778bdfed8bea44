"""The default terminal report: the verdict, the findings with the worst first, and a summary.

The first findings are shown in full, the others get a line each, so that the report fits on two screens."""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from itertools import islice
from typing import TYPE_CHECKING, NamedTuple, TextIO

from hadoctor.collect.inputs.notations import CONF, CRM, NOTATIONS, PCS
from hadoctor.dropped import merge_dropped
from hadoctor.engine.hook import is_mistake
from hadoctor.engine.registry import rule_files
from hadoctor.facts.subject import COROSYNC
from hadoctor.finding import Severity
from hadoctor.phrase import listed
from hadoctor.report.entry import (
    full_entry_lines,
    has_lines,
    ignored_value_lines,
    line_numbers,
    may_block,
)
from hadoctor.report.fold import ShownFinding, fold, merge_across_files, without_covered
from hadoctor.report.gaps import dropped_lines, host_gap_lines, skipped_lines
from hadoctor.report.summary import commit_line, fixable_files, summary
from hadoctor.report.terminal import columns_of, write_terminal
from hadoctor.report.text import HANG, Piece, printable
from hadoctor.source import VariablesFile

if TYPE_CHECKING:
    from hadoctor.engine import Report, Unused
    from hadoctor.finding import Reported
    from hadoctor.report.baseline_steps import HookCall
    from hadoctor.report.causes import FoldedCause
    from hadoctor.report.older_releases import ReleaseNames


LONG_FIX_LINES = 10
"""If the first finding's fix has more lines than this, it counts as one of the `FINDING_LINES`."""
FINDING_LINES = 38
"""The number of lines for the findings. With the verdict and the summary they fill two screens of 24
lines."""
MIN_BLOCKING_SHOWN = 3
"""The number of blocking findings that are shown in full even if there is not enough room."""
MAX_REJECTED_FILES = 5
"""The maximum number of rejected files that are named at the beginning."""


class DisplayOptions(NamedTuple):
    """The options for how much of a report is shown, and how wide."""

    infos: bool = False
    """Whether info findings are shown."""
    verbose: bool = False
    """Whether info findings and skipped checks are shown."""
    full: bool = False
    """Whether every entry is shown with its code frame, and info findings one by one."""
    columns: int = 0
    """The width of the output; 0 for no limit."""
    stops_commit: Severity | None = None
    """In a hook: the lowest severity that fails it."""
    hook_call: HookCall | None = None
    root_sees_more: bool = False
    """Whether a plain `check` as root would see more of this host."""


def render(
    report: Report,
    stream: TextIO,
    *,
    color: bool = False,
    verbose: bool = False,
    infos: bool = False,
    full: bool = False,
    stops_commit: Severity | None = None,
    hook_call: HookCall | None = None,
    root_sees_more: bool = False,
) -> None:
    """Writes the report. `DisplayOptions` explains the options."""
    options = DisplayOptions(
        infos, verbose, full, columns_of(stream), stops_commit, hook_call, root_sees_more
    )
    write_terminal(document(report, options), stream, color=color)


def document(report: Report, options: DisplayOptions) -> Iterator[list[Piece]]:
    report = report._replace(dropped=merge_dropped((*report.dropped, *report.notable_gaps)))
    old_advice_line = ""
    if report.untouched_paths and not (options.verbose or options.full or report.causes):
        from hadoctor.report.old_advice import has_news, without_old_advice

        report, old_advice_line = without_old_advice(report, options.stops_commit)
        lowest = Severity.INFO if options.infos else Severity.WARNING
        if old_advice_line and not has_news(report, lowest):
            yield [HANG, ("dim", old_advice_line)]
            return
    yield from _report_lines(report, options, old_advice_line)


def _report_lines(
    report: Report, options: DisplayOptions, old_advice_line: str
) -> Iterator[list[Piece]]:
    yield from _unreadable_lines(report)
    infos = options.infos or options.verbose or options.full
    causes, remaining = (
        _current_causes(report, options) if report.causes and not options.full else ([], None)
    )
    findings = report.findings if remaining is None else remaining
    # A hook fails on the mistakes in a file, but not on the advice that is a part of them.
    uncounted = tuple(without_covered(report.uncounted_findings, findings))
    folded = fold(findings, infos_apart=options.full)
    shown = _visible(folded, infos=infos)
    if not (options.full and report.causes):
        shown = sorted(shown if options.full else _repeats_last(shown), key=_severity_key)
    uncounted_entries = fold(uncounted, infos_apart=options.full)
    visible_uncounted = sorted(_visible(uncounted_entries, infos=infos), key=_severity_key)
    # Even if these are hidden, the first line says that the file passes only as one for corosync 2.
    rejected_by_newer = [
        entry for entry in folded if entry.reported.upgrade and entry.reported.finding.blocks
    ]
    hidden = len(folded) - len(shown)
    current_entries = [
        entry for cause in causes for entry in (cause.shown, *map(ShownFinding, cause.consequences))
    ]
    yield from _rejection_lines(report, (*current_entries, *shown, *rejected_by_newer))
    if report.searched:
        shown, visible_uncounted = _without_repeats(shown, visible_uncounted, options)
    if causes:
        from hadoctor.report.causes import full_cause_lines
        from hadoctor.report.detail import Detail

        detail = Detail.VERBOSE if options.verbose else Detail.FULL
        yield from full_cause_lines(causes, options.columns, detail)
        if shown:
            yield [("plain", "other findings:")]
    fixable = fixable_files(report)
    counted_in_full = (
        len(shown) if options.full else _count_full_entries(shown, options.columns, fixable)
    )
    mistakes, advice, others = _by_effect_on_commit(shown, options.stops_commit)
    sections = {
        "mistakes that block the commit:": mistakes,
        "advice that blocks the commit:": advice,
        "other findings:" if mistakes or advice else "": others,
    }
    # A hook prints its advice at every commit, so the procedures would bury everything else.
    is_passing_commit = options.stops_commit and not (
        mistakes or advice or options.full or options.verbose
    )
    if is_passing_commit:
        counted_in_full = 0
    yield from _section_lines(sections, counted_in_full, options.columns, fixable)
    if not infos:
        ignored = list(ignored_value_lines((*findings, *report.uncounted_findings)))
        if ignored and (mistakes or advice) and not others:
            yield [("warning", "other findings:")]
        yield from ignored
    # Without --full, uncounted findings are only shown in full if there are no other findings.
    if options.full:
        uncounted_in_full = len(visible_uncounted)
    elif shown or is_passing_commit:
        uncounted_in_full = 0
    else:
        uncounted_in_full = _count_full_entries(visible_uncounted, options.columns, ())
    heading = "advice that does not block the commit:" if advice else "advice:"
    yield from _section_lines({heading: visible_uncounted}, uncounted_in_full, options.columns, ())
    if old_advice_line:
        yield [HANG, ("plain", old_advice_line)]
    yield from _gap_lines(report, options)
    has_compact_list = counted_in_full < len(shown) or uncounted_in_full < len(visible_uncounted)
    yield from summary(
        report,
        current_entries + shown,
        hidden,
        visible_uncounted,
        has_compact_list=has_compact_list,
        omits_old_advice=bool(old_advice_line),
        verbose=options.verbose,
        has_commit_line=bool(mistakes or advice),
    )
    if report.verdicts is not None:
        from hadoctor.report.verdict import verdict_lines

        displayed = (
            reported
            for entry in (*current_entries, *shown, *visible_uncounted)
            for reported in (entry.reported, *entry.covered)
        )
        yield from verdict_lines(report.verdicts, options.verbose, displayed)
    mistakes, advice, _ = _by_effect_on_commit(current_entries + shown, options.stops_commit)
    if mistakes or advice:
        if options.stops_commit and options.hook_call:
            from hadoctor.report.baseline_steps import baseline_steps

            yield from baseline_steps(report, options.stops_commit, options.hook_call)
        yield [HANG, ("error", commit_line(len(mistakes), len(advice)))]


def _unreadable_lines(report: Report) -> Iterator[list[Piece]]:
    for item in report.unreadable:
        yield [
            HANG,
            ("path", printable(item.path)),
            ("plain", ": "),
            ("error", "not checked"),
            ("plain", f": {printable(item.error)}"),
        ]


def _visible(entries: Iterable[ShownFinding], *, infos: bool) -> list[ShownFinding]:
    return [entry for entry in entries if infos or not _is_info(entry)]


def _gap_lines(report: Report, options: DisplayOptions) -> Iterator[list[Piece]]:
    """Yields the rules that failed, the unused suppressions, and what was not read or checked."""
    for broken in report.broken:
        yield [
            HANG,
            ("error", f"{broken.code} {broken.name} failed"),
            ("plain", f" on {printable(broken.input)}: {printable(broken.error)}"),
        ]
        yield [("dim", "this is a bug in hadoctor, not in the file; please report it")]
    for unused in sorted(report.unused, key=_location_key):
        place = f"{printable(unused.at.source.name)}:{unused.at.line}"
        yield [HANG, ("path", place), ("plain", f": {printable(unused.why)}")]
    if report.unread:
        from hadoctor.report.gaps import unread_lines

        for line in unread_lines(report.unread, verbose=options.verbose):
            yield [HANG, ("plain", line)]
    yield from dropped_lines(report, verbose=options.verbose)
    yield from host_gap_lines(report.host, root_sees_more=options.root_sees_more)
    if options.verbose:
        yield from skipped_lines(report._replace(skipped=(*report.skipped, *report.host.skipped)))


def _by_effect_on_commit(
    entries: Sequence[ShownFinding], stops_commit: Severity | None
) -> tuple[list[ShownFinding], list[ShownFinding], list[ShownFinding]]:
    """Returns the mistakes that stop a commit, the advice that does, and the other entries."""
    mistakes, advice, others = [], [], []
    for entry in entries:
        failing = [
            part for part in entry.findings if stops_commit and part.severity >= stops_commit
        ]
        if any(map(is_mistake, failing)):
            mistakes.append(entry)
        elif failing:
            advice.append(entry)
        else:
            others.append(entry)
    return mistakes, advice, others


def _section_lines(
    sections: Mapping[str, Sequence[ShownFinding]],
    full_count: int,
    columns: int,
    fixable: Container[str],
) -> Iterator[list[Piece]]:
    """Yields the entries below their headings, the first `full_count` of them in full."""
    for heading, entries in sections.items():
        if heading and entries:
            yield [("warning", heading)]
        yield from _finding_lines(entries, full_count, columns, fixable)
        full_count = max(0, full_count - len(entries))


def _without_repeats(
    counted: Sequence[ShownFinding], uncounted: Sequence[ShownFinding], options: DisplayOptions
) -> tuple[list[ShownFinding], list[ShownFinding]]:
    """Returns both lists, with what several files say merged into one entry."""
    counted_ids = {id(entry.reported) for entry in counted}
    merged = merge_across_files(
        (*counted, *uncounted),
        lambda reported: id(reported) in counted_ids,
        by_reason=not options.full,
    )
    return (
        [entry for entry in merged if id(entry.reported) in counted_ids],
        [entry for entry in merged if id(entry.reported) not in counted_ids],
    )


def _current_causes(
    report: Report, options: DisplayOptions
) -> tuple[list[FoldedCause], list[Reported]]:
    """Returns the current problems of the nodes whose saved facts were checked, as `diagnose` shows them,
    and all other findings."""
    from hadoctor.diagnosis.urgency import is_current_problem
    from hadoctor.report.causes import fold_causes
    from hadoctor.report.node_messages import with_nodes

    active = [cause for cause in report.causes if is_current_problem(cause.findings)]
    active_ids = {id(reported) for cause in active for reported in cause.findings}
    causes = fold_causes([with_nodes(cause, (), repeats=options.verbose) for cause in active])
    return causes, [reported for reported in report.findings if id(reported) not in active_ids]


def _location_key(unused: Unused) -> tuple[str, int]:
    return unused.at.source.name, unused.at.line


def _is_info(entry: ShownFinding) -> bool:
    return entry.reported.severity is Severity.INFO


def _repeats_last(entries: Iterable[ShownFinding]) -> list[ShownFinding]:
    """Returns the entries with those at the end that an earlier file has too, so that they hide no other."""
    first_paths: dict[tuple[str, str], str] = {}
    firsts: list[ShownFinding] = []
    repeats: list[ShownFinding] = []
    for entry in entries:
        finding = entry.reported.finding
        path = finding.at.source.name
        is_first = first_paths.setdefault((entry.reported.code, finding.message), path) == path
        (firsts if is_first else repeats).append(entry)
    return firsts + repeats


def _severity_key(entry: ShownFinding) -> tuple[bool, int]:
    """Returns a sort key that puts blocking findings first, then errors, then warnings."""
    return not may_block(entry.reported), -entry.reported.severity


def _rejection_lines(report: Report, shown: Iterable[ShownFinding]) -> Iterator[list[Piece]]:
    """Yields the files that a program rejects or does not start with, and the lines to look at."""
    # A file with several configurations occurs several times in `inputs`. Reversing them lets the kind of
    # the first one win, which is the one that the file is about.
    inputs = (*report.inputs, *(report.uncounted.inputs if report.uncounted else ()))
    kinds = {item.path: item.kind for item in reversed(inputs)}
    with_crm, with_pcs = (
        {item.path for item in inputs if item.kind == kind} for kind in (CRM, PCS)
    )
    lines: dict[tuple[str, str], list[int]] = {}
    old_files: dict[ReleaseNames, dict[str, None]] = {}
    for entry in shown:
        at = entry.reported.finding.at
        if entry.reported.upgrade:
            from hadoctor.report.older_releases import release_names

            old_files.setdefault(release_names(entry.reported), {})[at.source.name] = None
        elif entry.reported.finding.blocks and not entry.reported.guessed:
            is_corosync_rule = any(
                rule_file.code == entry.reported.code and rule_file.scope == COROSYNC
                for rule_file in rule_files()
            )
            # The value of a variable is rejected by the program of the file that uses it.
            path = (at.source.user if isinstance(at.source, VariablesFile) else at.source).name
            kind = CONF if is_corosync_rule else kinds.get(path, "")
            phrase = NOTATIONS.get(kind, NOTATIONS[CONF]).rejection_phrase
            if not is_corosync_rule and path in with_crm and path in with_pcs:
                phrase = "a command is rejected in"
            lines.setdefault((at.source.name, phrase), []).extend(
                reported.finding.at.line
                for reported in entry.findings
                if reported.code == entry.reported.code and reported.finding.blocks
            )
    more = len(lines) - MAX_REJECTED_FILES
    # A single file over the limit is named, as counting it would take a line too.
    named = MAX_REJECTED_FILES if more > 1 else len(lines)
    for (name, phrase), numbers in list(lines.items())[:named]:
        file = "this file" if len(kinds) == 1 else printable(name)
        yield [HANG, ("error", f"{phrase} {file}"), ("plain", f": {line_numbers(numbers)}")]
    if more > 1:
        yield [("error", f"{more} more files are rejected")]
    for releases, paths in old_files.items():
        names = (
            "this file"
            if len(kinds) == 1
            else listed(list(map(printable, paths)), MAX_REJECTED_FILES)
        )
        # The last character of `new` is its major version: "is for corosync 2, not 3".
        phrase = f"{names} {'is' if len(paths) == 1 else 'are'} for {releases.old}, not {releases.new[-1]}"
        yield [HANG, ("warning", phrase), ("plain", releases.target_hint)]
    if lines or old_files:
        yield []


def _count_full_entries(
    shown: Sequence[ShownFinding], columns: int, fixable: Container[str]
) -> int:
    """Returns how many findings fit in full. The others go into the compact list, where findings that share
    a row stay together."""
    from hadoctor.report.command_rows import with_command_rows
    from hadoctor.report.listing import count_before_shared_row
    from hadoctor.report.wrap import wrapped

    minimum = sum(may_block(entry.reported) for entry in shown[:MIN_BLOCKING_SHOWN])
    # In full a finding takes at least three lines, and in the list one. So each finding in full costs at
    # least two lines more than the `len(shown)` of a pure list.
    maximum = min(len(shown), (FINDING_LINES - len(shown)) // 2)
    # A long procedure at the top would otherwise push all findings, and so itself, into the list.
    first = _full_entries(shown[:1], columns, fixable)
    longest = max(
        (len([*wrapped(with_command_rows([line]), columns)]) for line in first), default=0
    )
    room = FINDING_LINES + (longest - 1 if longest > LONG_FIX_LINES else 0)
    # This tries all findings in full, then fewer and fewer, until the lines fit.
    for number in (
        len(shown),
        *range(min(count_before_shared_row(shown), len(shown) - 1), minimum, -1),
    ):
        if number <= maximum:
            lines = with_command_rows(_finding_lines(shown, number, columns, fixable))
            if len([*islice(wrapped(lines, columns), room + 1)]) <= room:
                return number
    return minimum


def _finding_lines(
    shown: Sequence[ShownFinding], full_count: int, columns: int, fixable: Container[str]
) -> Iterator[list[Piece]]:
    yield from _full_entries(shown[:full_count], columns, fixable)
    if full_count < len(shown):
        from hadoctor.report.listing import listing

        yield from listing(shown[full_count:], columns)


def _full_entries(
    findings: Sequence[ShownFinding], columns: int, fixable: Container[str]
) -> Iterator[list[Piece]]:
    lines: dict[object, list[ShownFinding]] = {}
    for number, entry in enumerate(findings):
        at = entry.reported.finding.at
        line = (at.source.name, at.line) if has_lines(at) else number
        lines.setdefault(line, []).append(entry)
    for entries in lines.values():
        yield from full_entry_lines(entries, columns, fixable)
        yield []
