"""The end of the terminal report: counts, available fixes and hidden findings."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.collect.inputs.notations import CONF, NOTATIONS
from hadoctor.command import instruction, mentioned, sh
from hadoctor.engine import Baselined
from hadoctor.facts.subject import SETUP
from hadoctor.finding import Applicability, Severity
from hadoctor.phrase import listed
from hadoctor.report.entry import fix_applicability, is_blocking, is_ignored_value
from hadoctor.report.gaps import truncated_rule_gaps
from hadoctor.report.text import HANG, Piece, plural, printable
from hadoctor.target import Target, dotted

if TYPE_CHECKING:
    from hadoctor.engine import Report
    from hadoctor.report.fold import ShownFinding


_MAX_NAMES = 5
_PROGRAMS = {"corosync": "corosync", "pacemaker": "Pacemaker", "crmsh": "crmsh", "pcs": "pcs"}
_NOTATIONS = {
    "crm": "crm text",
    "cib": "CIB XML",
    "pcs": "pcs commands",
    "pcs-config": "pcs output",
    SETUP: "ports and key",
}
"""The names under which the summary lists the notations."""
# The words before a release that say where it comes from, by `Target.origin`.
_ORIGINS = {
    "cib": "the CIB's ",
    "file": "guessed from the syntax: ",
    "installed": "installed ",
    "default": "default ",
}


def summary(
    report: Report,
    shown: Sequence[ShownFinding],
    hidden: int,
    uncounted: Sequence[ShownFinding],
    *,
    has_compact_list: bool,
    omits_old_advice: bool,
    verbose: bool,
    has_commit_line: bool = False,
) -> Iterator[list[Piece]]:
    """Yields the summary.

    `shown` and `uncounted` are the displayed findings that do and do not affect the exit code. `hidden` is
    the number of info findings that are not in `shown`. `has_compact_list` says whether some findings got
    only one line, and `omits_old_advice` whether `without_old_advice` has removed findings from
    `uncounted`. With `has_commit_line`, that line has the total instead.
    """
    if report.searched and (read := _describe_files_read(report)):
        yield [HANG, ("dim", read)]
    targets = describe_targets(report, verbose=verbose)
    if has_commit_line or (report.uncounted and not report.inputs):
        if targets:
            yield [HANG, ("dim", f"target: {targets}")]
    else:
        yield _counts(report, shown, hidden, targets, uncounted, omits_old_advice=omits_old_advice)
    if has_commit_line and uncounted:
        yield [HANG, ("dim", "to fail on all advice: --count all")]
    elif report.uncounted:
        yield from _uncounted_lines(
            report, report.uncounted, uncounted, omits_old_advice=omits_old_advice
        )
    fixes = _describe_fixes(shown, report)
    if fixes:
        yield [HANG, ("dim", fixes)]
    if report.suppressed:
        yield [("dim", f"{plural(report.suppressed, 'finding')} suppressed by comments")]
    if report.baseline:
        for line in baseline_lines(report.baseline, verbose=verbose):
            yield [HANG, ("plain", line)]
    more = [f"hadoctor rule {entry.reported.code}" for entry in (shown or uncounted)[:1]]
    if has_compact_list:
        more.append("--full (lines, reasons, fixes)")
    if hidden:
        more.append(f"-v ({plural(hidden, 'info finding')})")
    if more:
        yield [HANG, ("dim", f"more: {', '.join(more)}")]
    for line in failed_actions(report):
        yield [HANG, ("warning", line)]
    for gap in truncated_rule_gaps(report):
        yield [HANG, ("warning", printable(f"{gap.path}: {gap.text}"))]
    if report.coverage:
        yield from _health_lines(report, has_uncounted=bool(uncounted))
    if report.unseen:
        from hadoctor.report.gaps import unchecked_by_node

        for line in unchecked_by_node(report.unseen):
            yield [HANG, ("warning", line)]


def _health_lines(report: Report, *, has_uncounted: bool) -> Iterator[list[Piece]]:
    """Yields what the counts do not say about the health of saved nodes."""
    from hadoctor.diagnosis.health import PARTLY_CHECKED, HealthStatus, judge_health
    from hadoctor.report.health import verdict_line

    verdict = judge_health(report)
    is_plain = verdict.status is HealthStatus.HEALTHY or report.only_some_rules
    if not verdict.has_findings and (verdict.unexamined or verdict.unproven or not is_plain):
        if has_uncounted:
            # The verdict leaves out the findings above it, so it must not deny all problems.
            verdict = verdict._replace(limits=(*verdict.limits, PARTLY_CHECKED))
        yield verdict_line(verdict)


def _describe_files_read(report: Report) -> str:
    """Returns a line with the number of files that a search found in each notation. A file can have
    several."""
    uncounted = report.uncounted.inputs if report.uncounted else ()
    read = [
        item
        for item in dict.fromkeys((*report.inputs, *uncounted))
        if not item.error and item.kind in (*NOTATIONS, SETUP)
    ]
    paths = fixable_files(report) | {item.path for item in uncounted}
    with_others = {item.path for item in read if item.kind != CONF}
    # `pcs cluster setup` also gives corosync settings, without any corosync.conf.
    kinds = Counter(
        "corosync settings" if item.kind == CONF and item.path in with_others else item.kind
        for item in read
        if item.path in paths
    )
    files = plural(len({item.path for item in read} & paths), "file")
    numbers = ", ".join(f"{_NOTATIONS.get(kind, kind)} ({n})" for kind, n in kinds.most_common())
    return numbers and f"read {files}: {numbers}"


def _uncounted_lines(
    report: Report,
    uncounted: Report,
    shown: Sequence[ShownFinding],
    *,
    omits_old_advice: bool,
) -> Iterator[list[Piece]]:
    if shown and report.host.is_examined and not uncounted.inputs:
        advice = _pieces_of_advice(shown)
        yield [HANG, ("plain", f"{advice} about this node (advice does not affect the exit code)")]
    elif shown:
        files = plural(len({entry.file for entry in shown}), "file")
        yield [
            HANG,
            ("plain", f"{_pieces_of_advice(shown)} in {files} (to fail on these: --count all)"),
        ]
    elif paths := fixable_files(uncounted) - fixable_files(report):
        other = "other " if omits_old_advice else ""
        files = plural(len(paths), "other file" if report.inputs else "file")
        yield [HANG, ("plain", f"no {other}errors or warnings in {files}")]


def commit_line(mistakes: int, advice: int) -> str:
    """Returns the last line of a hook that fails."""
    total = mistakes + advice
    # Readers expect that advice blocks nothing.
    findings = plural(total, "finding" if advice else "mistake")
    return f"{findings} {'blocks' if total == 1 else 'block'} the commit"


def _pieces_of_advice(entries: Sequence[ShownFinding]) -> str:
    return f"{plural(len(entries), 'piece')} of advice"


def failed_actions(report: Report) -> Iterator[str]:
    """Yields a line for each CIB file whose status section has failed actions."""
    by_file: dict[str, dict[str, list[str]]] = {}
    for path, action in report.failed_actions:
        by_file.setdefault(path, {}).setdefault(action.resource, []).append(
            f"{action.task} on {action.node}"
        )
    for path, resources in by_file.items():
        named = [
            f"{name} ({', '.join(actions[:_MAX_NAMES])})" for name, actions in resources.items()
        ]
        more = f" and {len(named) - _MAX_NAMES} more" if len(named) > _MAX_NAMES else ""
        command = sh("hadoctor diagnose {}", "-" if path == "<stdin>" else path)
        text = (
            f"{path}: its status shows {plural(len(named), 'failed resource')}:"
            f" {', '.join(named[:_MAX_NAMES])}{more}. To find the cause, run"
        )
        yield printable(instruction(text, command))


def _counts(
    report: Report,
    shown: Sequence[ShownFinding],
    hidden: int,
    targets: str,
    uncounted: Sequence[ShownFinding],
    *,
    omits_old_advice: bool,
) -> list[Piece]:
    words = []
    worst = max((entry.reported.severity for entry in shown), default=None)
    for severity in (Severity.ERROR, Severity.WARNING, Severity.INFO):
        findings = [entry.reported for entry in shown if entry.reported.severity is severity]
        blocking = sum(map(is_blocking, findings))
        if findings:
            word = "info finding" if severity is Severity.INFO else severity.word
            words.append(
                plural(len(findings), word) + (f" ({blocking} blocking)" if blocking else "")
            )
    checked = _describe_inputs(report)
    if not checked and not words:
        return [("plain", "nothing was checked")]
    no = "no new" if report.baseline and report.baseline.hidden else "no"
    if uncounted and not words:
        # Findings are shown above this line, so it has to say what it is about.
        if report.host.is_examined or fixable_files(report) & {entry.file for entry in uncounted}:
            no = no.replace("no", "no other")
        else:
            checked = f"the other {checked.removeprefix('1 ')}"
    elif report.host.is_examined:
        checked += " and on this node"
    # The verdict below lists these, also if they are intended or their findings are ignored.
    has_outage = any(
        verdict.always_down
        or not verdict.settles
        or any(loss.has_outage or not loss.settles for loss in verdict.losses)
        for verdict in report.verdicts or ()
    )
    says_more = hidden or has_outage or omits_old_advice or _has_remarks(report)
    says_more = says_more or report.unknown_value_count
    absent = "errors or warnings" if says_more or uncounted else "problems found"
    totals = ", ".join(words) or f"{no} {absent}"
    if report.cut_off and not words:
        return [HANG, ("warning", f"the check of {checked} is incomplete")]
    if report.dropped and not words:
        return [
            HANG,
            (
                "warning",
                f"{no} errors or warnings in the checked part of {checked}{_unknown_values(report)}",
            ),
            ("dim", targets and f" (target: {targets})"),
        ]
    clusters = f", {plural(len(report.clusters), 'cluster')}" if report.clusters else ""
    return [
        HANG,
        ("good" if worst is None else worst.word, totals),
        ("plain", f" in {checked}{clusters}{_unknown_values(report)}"),
        ("dim", targets and f" (target: {targets})"),
    ]


def _unknown_values(report: Report) -> str:
    count = report.unknown_value_count
    return f"; {plural(count, 'unknown value')} not checked" if count else ""


def _has_remarks(report: Report) -> bool:
    """Returns whether the report shows a problem that is not among the counted findings."""
    gaps = report.unread, report.unreadable, report.broken, report.unseen
    ignored_values = filter(is_ignored_value, report.uncounted_findings)
    return any((*gaps, report.unused, report.failed_actions, *ignored_values))


def _describe_inputs(report: Report) -> str:
    """Returns text such as `2 files` or `2 nodes`. Files saved from a node count as part of that node."""
    read = [item for item in report.inputs if not item.error]
    paths = fixable_files(report)
    numbers = {
        "file": len({item.path for item in read} & paths),
        "node": sum(item.kind == "node" for item in read),
    }
    return ", ".join(plural(number, word) for word, number in numbers.items() if number)


def fixable_files(report: Report) -> frozenset[str]:
    """Returns the files that `check --fix` can change, which excludes files saved from a node."""
    # A node's path is `<saved facts>:<node>`, and the paths of its files have the same prefix.
    node_prefixes = tuple(
        i.path.rpartition(":")[0] + ":" for i in report.inputs if i.kind == "node"
    )
    return frozenset(i.path for i in report.inputs if not i.path.startswith(node_prefixes))


def _describe_fixes(shown: Sequence[ShownFinding], report: Report) -> str:
    """Returns a line that says how many of the shown findings can be fixed, and how."""
    safe = unsafe = 0
    option = "--fix"
    fixable, unfixed_kinds = fixable_files(report), dict(report.unfixed_kinds)
    for entry in shown:
        kind = fix_applicability(entry.reported, fixable)
        safe += kind is Applicability.SAFE
        unsafe += kind is Applicability.UNSAFE
        if kind and entry.reported.severity is Severity.INFO:
            option = "--fix -v"
    needed_kinds = {
        unfixed_kinds[path]
        for reported in report.findings
        if (path := reported.finding.at.source.name) in unfixed_kinds
        and reported.severity > Severity.INFO
        and fix_applicability(reported, fixable)
    }
    if needed_kinds:
        option += f" --count {','.join(sorted(needed_kinds))}"
    parts = [f"{safe} can be fixed with {option}"] if safe else []
    if unsafe:
        parts.append(f"{unsafe} {'more' if safe else 'can be fixed'} with {option} --unsafe-fixes")
    return ", ".join(parts)


def describe_targets(report: Report, *, verbose: bool = False) -> str:
    """Returns the programs and releases that the inputs were checked for, and where each release comes
    from.

    The origin is left out for a node's own releases and for those that the user chose."""
    origins: dict[str, dict[str, list[str]]] = {}
    unknown = []
    has_nodes = any(item.kind == "node" for item in report.inputs)
    for program, name in _PROGRAMS.items():
        files = _files_by_release(report, program, only_usual=not (verbose or has_nodes))
        for target in sorted(files) if has_nodes else files:
            programs = origins.setdefault(_ORIGINS.get(target.origin, ""), {})
            programs.setdefault(name, []).append(
                target.words + ("" if has_nodes else files[target])
            )
            if not target.known:
                unknown.append(f"unknown {name} {target.words} treated as {dotted(target.release)}")
    separator = "/" if has_nodes else ", "
    parts = [
        origin + ", ".join(f"{name} {separator.join(words)}" for name, words in programs.items())
        for origin, programs in origins.items()
    ]
    return "; ".join(parts + unknown)


def _files_by_release(report: Report, program: str, *, only_usual: bool) -> dict[Target, str]:
    """Returns the releases of a program. If there are several, each has words such as ` for a.crm`.
    `only_usual` asks for just the one that most files have."""
    uncounted = report.uncounted.input_releases if report.uncounted else ()
    paths: dict[Target, dict[str, None]] = {}
    for owner, target, path in sorted((*report.input_releases, *uncounted)):
        if owner == program:
            paths.setdefault(target, {})[printable(path)] = None
    if len(paths) < 2:
        return dict.fromkeys(paths, "")
    usual = max(paths, key=lambda target: len(paths[target]))
    if only_usual:
        return {usual: ""}
    words = {target: f" for {listed(names, len(names))}" for target, names in paths.items()}
    if len(paths[usual]) > 1:
        del words[usual]  # "Other files" come last.
        words[usual] = f" for {len(paths[usual])} other files"
    return words


def statistics(report: Report) -> Iterator[str]:
    counts = Counter((reported.code, reported.name) for reported in report.findings)
    for (code, name), number in counts.most_common():
        yield f"{number:6}  {code} {name}\n"


MAX_GONE_FINDINGS = 5


def baseline_lines(baseline: Baselined, *, verbose: bool) -> Iterator[str]:
    path, gone = printable(baseline.path), baseline.gone
    yield f"{plural(baseline.hidden, 'known finding')} hidden by {path}"
    if gone:
        option = mentioned(sh("--write-baseline {}", path))
        yield f"{plural(len(gone), 'known finding')} gone; update with {option}"
    for file, code, message in gone if verbose else gone[:MAX_GONE_FINDINGS]:
        yield printable(f"  {file}: {code} {message}")
    if len(gone) > MAX_GONE_FINDINGS and not verbose:
        yield f"  and {len(gone) - MAX_GONE_FINDINGS} more (-v)"
