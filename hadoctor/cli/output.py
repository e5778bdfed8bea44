"""Writes a report to standard output and to the files of --output, in the formats that the options ask
for."""

from __future__ import annotations

import io
import json
import os
import stat
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, TextIO
from weakref import WeakSet

from hadoctor.cli.exit import Exit, fail, say
from hadoctor.collect.inputs.foreign import COMPANIONS
from hadoctor.collect.inputs.language import SAVED_FORMAT
from hadoctor.engine import Report
from hadoctor.report.terminal import print_text
from hadoctor.report.text import printable

if TYPE_CHECKING:
    from hadoctor.cli.options import Options
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.repair.plan import Plan
    from hadoctor.report.json import JsonLinesWriter
    from hadoctor.report.text import Piece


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

    return Destination(format_name, file, WatchedFile(file))


class _DiscardingPipe(io.FileIO):
    """A pipe that discards the output once its reader has gone."""

    def write(self, data: Any) -> int:
        try:
            return super().write(data)
        except BrokenPipeError:
            return len(data)


def ignore_broken_pipes() -> None:
    """Makes standard output and standard error ignore a closed pipe. Otherwise `| head` would end the run
    early: with exit code 0 despite findings, and without the files of --output."""
    for name in ("stdout", "stderr"):
        stream = getattr(sys, f"__{name}__")
        if stream is getattr(sys, name) and stat.S_ISFIFO(os.fstat(stream.fileno()).st_mode):
            pipe = io.BufferedWriter(_DiscardingPipe(stream.fileno(), "w", closefd=False))
            line_buffering = stream.line_buffering or name == "stderr"
            setattr(
                sys,
                name,
                io.TextIOWrapper(pipe, stream.encoding, stream.errors, None, line_buffering),
            )


def write_report(
    result: Report | Diagnosis,
    options: Options,
    stream: TextIO,
    plan: Plan | None = None,
    *,
    repairing: bool = False,
) -> None:
    """Writes a report or a diagnosis in the chosen format. `plan` has the repairs that a diagnosis in the
    human format can offer. `repairing` says that --fix is already running, so the report does not suggest
    it."""
    from hadoctor.report import renderer

    report, diagnosis = _report_and_diagnosis(result)
    # Only these two formats show the findings of an upgrade check separately. For the others, they are added
    # to the ordinary findings.
    if options.format not in ("human", "html"):
        report = report.with_changes()
    if options.format == "human" and diagnosis:
        from hadoctor.report.diagnosis import render_diagnosis

        selected, color = bool(options.select), use_color(options.color)
        render_diagnosis(
            diagnosis,
            stream,
            color=color,
            verbose=options.verbose,
            only_some_rules=selected,
            plan=plan,
            repairing=repairing,
        )
        if report.comparisons:
            from hadoctor.report.diagnosis import render_comparison

            render_comparison(report.comparisons, stream, color=color, verbose=options.verbose)
    elif options.format == "human":
        from hadoctor.report.human import render

        render(
            report,
            stream,
            color=use_color(options.color),
            verbose=options.verbose,
            infos=options.fail_on == "info" or options.pedantic,
            full=options.full,
        )
    elif options.format == "html":
        write_page(report, diagnosis, stream, only_some_rules=bool(options.select))
    elif options.format in ("json", "json-lines") and diagnosis and not diagnosis.snapshots.live:
        from hadoctor.report import json
        from hadoctor.report.json import render_json_lines

        (json.render_json if options.format == "json" else render_json_lines)(
            report, stream, diagnosis
        )
    elif options.format == "prometheus" and diagnosis:
        from hadoctor.diagnosis.monitoring import survival
        from hadoctor.report.monitoring import render_prometheus

        render_prometheus(report, stream, survival(diagnosis))
    elif report.planned and options.format not in ("json", "json-lines", "nagios"):
        from hadoctor.report.monitoring import with_origins_in_messages

        renderer(options.format)(with_origins_in_messages(report), stream)
    else:
        renderer(options.format)(report, stream)
    if report.upgrade and options.format == "human":
        from hadoctor.report import human, terminal

        # `brief` is set if the upgrade check adds no finding to those of `check` that were just printed.
        brief = len(report.with_changes().findings) == len(report.findings) and not diagnosis
        lines = human.upgrade_lines(
            report.upgrade, brief=brief, only_some_rules=bool(options.select)
        )
        terminal.write_terminal(
            lines, stream, color=use_color(options.color), pipe_width=terminal.page_width()
        )
    stream.flush()


def _report_and_diagnosis(result: Report | Diagnosis) -> tuple[Report, Diagnosis | None]:

    return (result, None) if isinstance(result, Report) else (result.report, result)


def write_outputs(
    result: Report | Diagnosis,
    options: Options,
    destinations: list[Destination],
    plan: Plan | None = None,
) -> None:
    """Writes the files of --output, and opens the page for --open. An existing file stays if the new one
    cannot be written."""
    report, diagnosis = _report_and_diagnosis(result)
    if options.open:
        open_page(
            lambda page: write_page(report, diagnosis, page, only_some_rules=bool(options.select))
        )
    if not destinations:
        return
    read_paths = [entry.path for entry in report.inputs] + [
        skipped.path for skipped in report.unread
    ]
    if report.uncounted:
        read_paths += (entry.path for entry in report.uncounted.inputs)

    def render(format_name: str, stream: TextIO) -> None:
        write_report(result, options._replace(format=format_name, color="never"), stream, plan)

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
        from hadoctor.util.files import write_file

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
    """Prints the upgrade verdict and the unchecked parts of each node on standard error, unless the format
    is human or json. With a mere list of findings, the user could not tell why a node without findings does
    not count as healthy, or whether it can be upgraded."""
    if report.upgrade and options.format not in ("human", "json"):
        from hadoctor.report.human import upgrade_verdict

        say(upgrade_verdict(report.upgrade))
    if report.unseen and options.format not in ("human", "json"):
        from hadoctor.report.gaps import unchecked_by_node

        for line in unchecked_by_node(report.unseen):
            say(line)


def streaming_writer(options: Options) -> JsonLinesWriter | None:
    """Returns a writer that prints findings as they are found, if the format allows that."""
    if options.format != "json-lines":
        return None
    from hadoctor.report.json import JsonLinesWriter

    return JsonLinesWriter(sys.stdout)


def print_side_notes(report: Report, options: Options) -> None:
    """Prints on standard error what the chosen format has no place for."""
    if report.unread and options.format not in ("human", "json"):
        from hadoctor.report.gaps import unread_lines

        print(*unread_lines(report.unread, verbose=options.verbose), sep="\n", file=sys.stderr)
    if report.baseline and report.baseline.gone and options.format not in ("human", "json"):
        from hadoctor.report.gaps import baseline_lines

        print(*baseline_lines(report.baseline, verbose=options.verbose), sep="\n", file=sys.stderr)
    print_gaps(report, options)
    if report.failed_actions and options.format != "human":
        from hadoctor.report.summary import failed_actions

        print(*(f"hadoctor: {line}" for line in failed_actions(report)), sep="\n", file=sys.stderr)
    if options.statistics:
        from hadoctor.report.summary import statistics

        sys.stderr.writelines(statistics(report))


_COMPANION_FOLDERS = ("service.d", "default", "sysconfig")
"""The folders with files that are read together with a corosync.conf."""
_WATCHED_FILES: WeakSet[WatchedFile] = WeakSet()


@cache
def _add_audit_hook() -> None:
    """Adds one hook for all files. A hook cannot be removed, and each one slows down the whole process, which
    may run many commands."""

    def notice_reads(event: str, arguments: tuple[Any, ...]) -> None:
        # Python raises the audit event "open" with the arguments path, mode and flags.
        if event == "open" and arguments[2] & os.O_ACCMODE == os.O_RDONLY:
            for file in _WATCHED_FILES:
                file.notice_read(arguments[0])

    sys.addaudithook(notice_reads)


class WatchedFile:
    """An existing file that a report is about to replace. It notices when the run opens the file for
    reading."""

    def __init__(self, path: str) -> None:
        self._path = path
        self._state = os.stat(path)
        self._opened = False
        _WATCHED_FILES.add(self)
        _add_audit_hook()

    def notice_read(self, path: str | int) -> None:
        """Records that the run opens a path or a file descriptor for reading."""
        with suppress(OSError, ValueError):
            self._opened |= os.path.samestat(os.stat(path), self._state)

    def refuse_if_read(
        self, input_paths: Iterable[str], searched: Iterable[str] | None = None
    ) -> None:
        """Ends the program if the file is an input of the run. `input_paths` has the inputs that are known by
        name. `searched` has the folders that were searched for inputs, and is None before the search."""
        matches = (
            os.path.isfile(path) and os.path.samefile(path, self._path) for path in input_paths
        )
        if any(matches) or (
            self._opened and (searched is None or not self._was_only_searched(searched))
        ):
            fail(f"--output would overwrite the input {self._path}", Exit.USAGE)

    def _was_only_searched(self, searched: Iterable[str]) -> bool:
        """Returns whether the file was only opened by a search for inputs. A search opens files to see what
        they are, including the report of the last run."""
        path = os.path.realpath(self._path)
        folder, name = os.path.split(path)
        if name in COMPANIONS or os.path.basename(folder) in _COMPANION_FOLDERS:
            return False
        if name.endswith(".json"):  # these are also searched for in the folder of a bundle
            with open(path, "rb") as stream:
                # Saved facts are real inputs. They name their format within their first bytes.
                return f'"{SAVED_FORMAT}-'.encode() not in stream.read(100)
        prefixes = tuple(os.path.join(os.path.realpath(root), "") for root in searched)
        # Settings (.toml) and site rules (.py) are real inputs, even in a searched folder.
        return path.startswith(prefixes) and not name.endswith((".toml", ".py"))


def write_page(
    report: Report, diagnosis: Diagnosis | None, stream: TextIO, *, only_some_rules: bool
) -> None:
    """Writes the HTML page. It first simulates the loss of each node for the clusters that have no such
    verdict yet. `only_some_rules` says whether --select has limited the rules."""
    from hadoctor.report.html import render
    from hadoctor.report.html.clusters import clusters_of
    from hadoctor.scheduler.verdict.survive import verdicts

    all_verdicts = report.verdicts or ()
    known = {verdict.path for verdict in all_verdicts}
    for cluster in clusters_of(report.subjects):
        if cluster.path not in known:
            all_verdicts += verdicts(cluster.files)
    render(
        report._replace(verdicts=all_verdicts), stream, diagnosis, only_some_rules=only_some_rules
    )


def open_page(write: Callable[[TextIO], None]) -> None:
    """Writes the HTML page to a file that only this user can read, and opens it in the browser. The file is
    not deleted, as the browser may read it after hadoctor has ended."""
    import tempfile
    import webbrowser

    try:
        descriptor, path = tempfile.mkstemp(prefix="hadoctor-", suffix=".html")
        with open(descriptor, "w", encoding="ascii") as stream:
            write(stream)
    except OSError as error:
        fail(f"cannot write the page: {error.strerror}; set TMPDIR to another folder", Exit.USAGE)
    say(f"wrote {path}")
    if not webbrowser.open(Path(path).as_uri()):
        say("cannot open a browser; copy the file to your computer")


class Dialogue:
    """Prints the messages of a command so that they do not mix with its JSON output."""

    def __init__(self, options: Options) -> None:
        self.human = options.format == "human"
        self._color = use_color(options.color)

    def say(self, text: str) -> None:
        """Prints a message on standard output, or on standard error if the format is JSON."""
        print_text(printable(text), sys.stdout if self.human else sys.stderr, flush=True)

    def show(self, lines: Iterator[list[Piece]]) -> None:
        """Prints styled lines, but only in the human format."""
        from hadoctor.report.terminal import write_terminal

        if self.human:
            write_terminal(lines, sys.stdout, color=self._color)
            sys.stdout.flush()


def print_json(document: dict[str, Any]) -> None:
    print(json.dumps(document, indent=2))
