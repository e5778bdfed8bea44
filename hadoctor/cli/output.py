"""Writes a report to standard output and to the files of --output, in the formats that the options ask
for."""

from __future__ import annotations

import io
import os
import sys
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple, TextIO

from hadoctor.cli.exit import Exit, fail, say
from hadoctor.cli.exit_code import failing_severity
from hadoctor.collect.inputs.local_files import is_local_conf
from hadoctor.engine import Report
from hadoctor.report import JSON_SUMMARY

if TYPE_CHECKING:
    from hadoctor.cli.options import Options
    from hadoctor.cli.overwrite_guard import WatchedFile
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.report.baseline_steps import HookCall
    from hadoctor.report.json_lines import JsonLinesWriter

LISTS_OF_FINDINGS = ("brief", "sarif", "github", "gitlab", "junit")
"""The formats that have no place for the verdict on health."""


class Destination(NamedTuple):
    """A value of --output."""

    format: str
    file: str
    existing: WatchedFile | None
    """Watches the file that would be replaced; None if there is no such file yet."""


def watch_destination(format_name: str, file: str) -> Destination:
    """Returns the destination for a format and a file. If the file exists, a `WatchedFile` notices from now
    on whether the run reads it, so this must be called before any input is opened."""
    if not os.path.isfile(file):
        return Destination(format_name, file, None)
    from hadoctor.cli.overwrite_guard import WatchedFile

    return Destination(format_name, file, WatchedFile(file))


def write_report(
    result: Report | Diagnosis,
    options: Options,
    stream: TextIO,
    *,
    repairing: bool = False,
) -> None:
    """Writes a report or a diagnosis in the chosen format. `repairing` says that --fix is already running, so
    the report suggests no command."""
    from hadoctor.report import renderer

    report, diagnosis = _report_and_diagnosis(result)
    # Only these two formats show the findings of an upgrade check separately. For the others, they are added
    # to the ordinary findings.
    if options.format not in ("human", "html"):
        report = report.with_changes()
    if options.format == "human" and diagnosis:
        from hadoctor.report.diagnosis import render_diagnosis

        color = use_color(options.color)
        render_diagnosis(
            diagnosis,
            stream,
            color=color,
            verbose=options.verbose,
            repairing=repairing,
        )
        if report.comparisons:
            from hadoctor.report.comparison import render_comparison

            render_comparison(report.comparisons, stream, color=color, verbose=options.verbose)
    elif options.format == "human":
        from hadoctor.report.human import render

        render(
            report,
            stream,
            color=use_color(options.color),
            verbose=options.verbose,
            infos=options.shows_infos,
            full=options.full,
            stops_commit=failing_severity(options)
            if options.pre_commit and not options.diff
            else None,
            hook_call=_hook_call(options) if options.pre_commit else None,
            root_sees_more=_root_sees_more(report, options),
        )
    elif options.format == "html":
        from hadoctor.cli.browser import write_page

        write_page(report, diagnosis, stream)
    elif options.format in ("json", "json-lines") and diagnosis:
        from hadoctor.report import json
        from hadoctor.report.json_lines import render_json_lines

        (json.render_json if options.format == "json" else render_json_lines)(
            report, stream, diagnosis
        )
    elif options.format == JSON_SUMMARY and diagnosis:
        from hadoctor.report.json_summary import summary_object

        _write_json(summary_object(diagnosis), stream)
    elif options.format == "prometheus" and diagnosis:
        from hadoctor.diagnosis.survival import survival
        from hadoctor.report.prometheus import render_prometheus

        render_prometheus(report, stream, survival(diagnosis))
    elif report.planned and options.format not in ("json", "json-lines", "nagios"):
        from hadoctor.report.planned_work import with_origins_in_messages

        renderer(options.format)(with_origins_in_messages(report), stream)
    else:
        renderer(options.format)(report, stream)
    if report.upgrade and options.format == "human":
        from hadoctor.report import terminal
        from hadoctor.report.upgrade import upgrade_lines

        # The findings of `check` were just printed, so they are not repeated if the upgrade adds none.
        brief = len(report.with_changes().findings) == len(report.findings) and not diagnosis
        lines = upgrade_lines(report.upgrade, brief=brief, only_some_rules=report.only_some_rules)
        terminal.write_terminal(
            lines, stream, color=use_color(options.color), pipe_width=terminal.page_width()
        )
    stream.flush()


def _root_sees_more(report: Report, options: Options) -> bool:
    """Returns whether a plain `check` as root would see more of this host than this run has."""
    if options.examines_host:
        return report.host.is_examined and os.geteuid() != 0
    return any(map(is_local_conf, options.paths))


def _hook_call(options: Options) -> HookCall:
    """Returns the arguments that another run must repeat to get the same findings."""
    from hadoctor.cli.settings import describe_place
    from hadoctor.engine.config import find
    from hadoctor.report.baseline_steps import HookCall

    values = {
        "--select": options.select,
        "--ignore": options.ignore,
        "--target": options.target,
        "--count": options.counted,
        "--platform": [options.platform],
        "--profile": [options.profile],
        "--config": [options.config],
    }
    switches = {
        "--no-config": options.no_config,
        "--pedantic": options.pedantic,
        "--verdict": options.verdict,
    }
    arguments = [name for name, is_set in switches.items() if is_set]
    for name, given in values.items():
        arguments += (word for value in given if value for word in (name, value))
    paths = () if options.paths == (".",) else options.paths
    if options.no_config:
        return HookCall(tuple(arguments), paths)
    return HookCall(tuple(arguments), paths, describe_place(options.config or find(os.getcwd())))


def _write_json(document: object, stream: TextIO) -> None:
    import json

    print(json.dumps(document, indent=2), file=stream)


def _report_and_diagnosis(result: Report | Diagnosis) -> tuple[Report, Diagnosis | None]:
    """Returns what may be shown of a result."""
    from hadoctor.engine.withholding import withheld_report

    if isinstance(result, Report):
        return withheld_report(result, result), None
    diagnosis = withheld_report(result, result.report)
    return diagnosis.report, diagnosis


def write_outputs(
    result: Report | Diagnosis,
    options: Options,
    destinations: list[Destination],
    documents: Mapping[str, object] | None = None,
) -> None:
    """Writes the files of --output, and opens the page for --open. An existing file stays if the new one
    cannot be written. `documents` has the JSON that the caller has made for some formats."""
    if options.open:
        from hadoctor.cli.browser import open_page, write_page

        open_page(lambda page: write_page(*_report_and_diagnosis(result), page))
    if not destinations:
        return
    report = result if isinstance(result, Report) else result.report
    read_paths = [entry.path for entry in report.inputs] + [
        skipped.path for skipped in report.unread
    ]
    if report.uncounted:
        read_paths += (entry.path for entry in report.uncounted.inputs)

    def render(format_name: str, stream: TextIO) -> None:
        if documents and format_name in documents:
            _write_json(documents[format_name], stream)
        else:
            write_report(result, options._replace(format=format_name, color="never"), stream)

    save_outputs(destinations, render, read_paths, options.paths)


def save_outputs(
    destinations: list[Destination],
    render: Callable[[str, TextIO], None],
    read_paths: Sequence[str],
    searched: Sequence[str],
) -> None:
    """Writes each destination with `render`, which takes the name of a format and a stream. Ends the
    program if that would overwrite an input; see `refuse_if_read` for `read_paths` and `searched`."""
    for output in destinations:
        if output.existing:
            output.existing.refuse_if_read(read_paths, searched)
    for format_name, file, _ in destinations:
        from hadoctor.util.safe_write import write_file

        text = io.StringIO()
        render(format_name, text)
        try:
            write_file(file, text.getvalue().encode("utf-8", "backslashreplace"))
        except OSError as error:
            fail(f"cannot write {file}: {error.strerror}", Exit.USAGE)


def use_color(choice: str) -> bool:
    """Returns whether to use colours for this value of --color."""
    if choice != "auto":
        return choice == "always"
    if os.environ.get("NO_COLOR"):
        return False
    if os.environ.get("FORCE_COLOR"):
        return True
    return sys.stdout.isatty() and os.environ.get("TERM") != "dumb"


def print_gaps(report: Report, options: Options) -> None:
    """Prints the upgrade verdict and the unchecked parts of each node and input on standard error, unless the
    format is human or json. With a mere list of findings, the user could not tell why a node without findings
    does not count as healthy, or whether it can be upgraded."""
    if report.upgrade and options.format not in ("human", "json"):
        from hadoctor.report.upgrade import upgrade_verdict

        say(upgrade_verdict(report.upgrade))
    if report.unseen and options.format not in ("human", "json"):
        from hadoctor.report.gaps import unchecked_by_node

        for line in unchecked_by_node(report.unseen):
            say(line)
    if report.dropped and options.format not in ("human", "json"):
        from hadoctor.report.gaps import dropped_sentences

        for line in dropped_sentences(report.dropped, verbose=options.verbose):
            say(line)
    if report.coverage and options.format in LISTS_OF_FINDINGS:
        from hadoctor.diagnosis.health import judge_health
        from hadoctor.report.health import describe_verdict

        verdict = judge_health(report)
        if not verdict.has_findings and (
            verdict.faults or (verdict.unobserved and not verdict.has_gaps)
        ):
            say(describe_verdict(verdict)[1])


def streaming_writer(options: Options) -> JsonLinesWriter | None:
    """Returns a writer that prints findings as they are found, if the format allows that."""
    if options.format != "json-lines":
        return None
    from hadoctor.report.json_lines import JsonLinesWriter

    return JsonLinesWriter(sys.stdout)


def print_side_notes(report: Report, options: Options) -> None:
    """Prints on standard error what the chosen format has no place for."""
    if report.unread and options.format not in ("human", "json"):
        from hadoctor.report.gaps import unread_lines

        print(*unread_lines(report.unread, verbose=options.verbose), sep="\n", file=sys.stderr)
    if report.baseline and report.baseline.gone and options.format not in ("human", "json"):
        from hadoctor.report.summary import baseline_lines

        print(*baseline_lines(report.baseline, verbose=options.verbose), sep="\n", file=sys.stderr)
    print_gaps(report, options)
    if report.failed_actions and options.format != "human":
        from hadoctor.report.summary import failed_actions

        print(*(f"hadoctor: {line}" for line in failed_actions(report)), sep="\n", file=sys.stderr)
    if options.statistics:
        from hadoctor.report.summary import statistics

        sys.stderr.writelines(statistics(report))
