"""Writes a report in the formats that the options ask for. Does not import typer."""

from __future__ import annotations

import io
import os
import stat
import sys
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, TextIO

from hadoctor.cli.exit import Exit, fail, say

if TYPE_CHECKING:
    from hadoctor.cli.overwrite import Watched
    from hadoctor.cli.parsed import Options
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.engine.run import Report
    from hadoctor.repair.plan import Plan
    from hadoctor.report.json_lines import Writer


class Destination(NamedTuple):
    """A value of --output."""

    format: str
    file: str
    existing: Watched | None


def destination(name: str, file: str) -> Destination:
    """Call it before the run reads anything."""
    if not os.path.isfile(file):
        return Destination(name, file, None)
    from hadoctor.cli.overwrite import Watched

    return Destination(name, file, Watched(file))


class _Pipe(io.FileIO):
    """Discards what its reader no longer wants."""

    def write(self, data: Any) -> int:
        try:
            return super().write(data)
        except BrokenPipeError:
            return len(data)


def outlast_reader() -> None:
    """`| head` must neither turn findings into exit code 0, nor prevent the other outputs."""
    for name in ("stdout", "stderr"):
        out = getattr(sys, f"__{name}__")
        if out is getattr(sys, name) and stat.S_ISFIFO(os.fstat(out.fileno()).st_mode):
            pipe = io.BufferedWriter(_Pipe(out.fileno(), "w", closefd=False))
            lines = out.line_buffering or name == "stderr"
            setattr(sys, name, io.TextIOWrapper(pipe, out.encoding, out.errors, None, lines))


def write(
    result: Report | Diagnosis, options: Options, stream: TextIO, plan: Plan | None = None
) -> None:
    """`plan`: the repairs that a diagnosis for people can offer."""
    from hadoctor.report import renderer

    report, diagnosis = _parts(result)
    if options.format not in ("human", "html"):
        report = report.with_changes()
    if options.format == "human" and diagnosis:
        from hadoctor.report.diagnosis import render as board

        selected, color = bool(options.select), colored(options.color)
        board(diagnosis, stream, color=color, verbose=options.verbose, selected=selected, plan=plan)
        if report.comparisons:
            from hadoctor.report import comparison

            comparison.render(report.comparisons, stream, color=color, verbose=options.verbose)
    elif options.format == "human":
        from hadoctor.report.human import render

        render(
            report,
            stream,
            color=colored(options.color),
            verbose=options.verbose,
            infos=options.fail_on == "info" or options.pedantic,
            full=options.full,
        )
    elif options.format == "html":
        from hadoctor.cli.page import write_page

        write_page(report, diagnosis, stream, selected=bool(options.select))
    elif options.format in ("json", "json-lines") and diagnosis and not diagnosis.snapshots.live:
        from hadoctor.report import json, json_lines

        (json.render if options.format == "json" else json_lines.render)(report, stream, diagnosis)
    else:
        renderer(options.format)(report, stream)
    if report.upgrade and options.format == "human":
        from hadoctor.report import terminal, upgrade

        brief = len(report.with_changes().findings) == len(report.findings) and not diagnosis
        lines = upgrade.lines(report.upgrade, brief=brief, selected=bool(options.select))
        terminal.write(lines, stream, color=colored(options.color), piped=terminal.page_width())
    stream.flush()


def _parts(result: Report | Diagnosis) -> tuple[Report, Diagnosis | None]:
    from hadoctor.engine.outcome import Report

    return (result, None) if isinstance(result, Report) else (result.report, result)


def write_outputs(
    result: Report | Diagnosis, options: Options, also: list[Destination], plan: Plan | None = None
) -> None:
    """The further outputs, to their files; an older one stays if the new one cannot be written."""
    report, diagnosis = _parts(result)
    if options.open:
        from hadoctor.cli.page import open_page, write_page

        open_page(lambda page: write_page(report, diagnosis, page, selected=bool(options.select)))
    if not also:
        return
    read = [one.path for one in report.inputs] + [one.path for one in report.unread]
    read += (one.path for one in (report.uncounted.inputs if report.uncounted else ()))

    def render(name: str, stream: TextIO) -> None:
        write(result, options._replace(format=name, color="never"), stream, plan)

    save(also, render, read, options.paths)


def save(
    also: list[Destination],
    render: Callable[[str, TextIO], None],
    read: Sequence[str],
    searched: Sequence[str],
) -> None:
    """`render` is given the name of a format. `read` and `searched`: see `refuse_if_read`."""
    for one in also:
        if one.existing:
            one.existing.refuse_if_read(read, searched)
    for name, file, _ in also:
        from hadoctor.util.write import put

        text = io.StringIO()
        render(name, text)
        try:
            put(file, text.getvalue().encode("utf-8", "backslashreplace"))
        except OSError as error:
            fail(f"cannot write {file}: {error.strerror}", Exit.USAGE)


def colored(word: str) -> bool:
    if word != "auto":
        return word == "always"
    if os.environ.get("NO_COLOR"):
        return False
    if os.environ.get("FORCE_COLOR"):
        return True
    return sys.stdout.isatty() and os.environ.get("TERM") != "dumb"


def say_unseen(report: Report, options: Options) -> None:
    """Formats that have only findings cannot say why a node without any is not healthy, nor
    whether it can be upgraded."""
    if report.upgrade and options.format not in ("human", "json"):
        from hadoctor.report.upgrade import verdict

        say(verdict(report.upgrade))
    if report.unseen and options.format not in ("human", "json"):
        from hadoctor.report.unseen import by_node

        for line in by_node(report.unseen):
            say(line)


def streaming(options: Options) -> Writer | None:
    if options.format != "json-lines":
        return None
    from hadoctor.report.json_lines import Writer

    return Writer(sys.stdout)


def say_the_rest(report: Report, options: Options) -> None:
    """On standard error: what the format has no place for."""
    if report.unread and options.format not in ("human", "json"):
        from hadoctor.report.unread import unread as lines

        print(*lines(report.unread, verbose=options.verbose), sep="\n", file=sys.stderr)
    if report.baseline and report.baseline.gone and options.format not in ("human", "json"):
        from hadoctor.report.baseline import baseline_lines

        print(*baseline_lines(report.baseline, verbose=options.verbose), sep="\n", file=sys.stderr)
    say_unseen(report, options)
    if report.failed_actions and options.format != "human":
        from hadoctor.report.summary import failed_actions

        print(*(f"hadoctor: {line}" for line in failed_actions(report)), sep="\n", file=sys.stderr)
    if options.statistics:
        from hadoctor.report.summary import statistics

        sys.stderr.writelines(statistics(report))
