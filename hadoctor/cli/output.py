"""Writes a report in the formats that the options ask for. Does not import typer."""

from __future__ import annotations

import io
import json
import os
import stat
import sys
import tempfile
import webbrowser
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, TextIO

from hadoctor.cli.exit import Exit, fail, say
from hadoctor.collect.inputs.foreign import COMPANIONS
from hadoctor.collect.inputs.language import SAVED
from hadoctor.engine import Report
from hadoctor.report.html import render
from hadoctor.report.html.clusters import clusters_of
from hadoctor.report.text import printable
from hadoctor.scheduler.verdict.survive import verdicts

if TYPE_CHECKING:
    from hadoctor.cli.options import Options
    from hadoctor.diagnosis.run import Diagnosis
    from hadoctor.repair.plan import Plan
    from hadoctor.report.json import Writer
    from hadoctor.report.text import Piece


class Destination(NamedTuple):
    """A value of --output."""

    format: str
    file: str
    existing: Watched | None


def destination(name: str, file: str) -> Destination:
    """Call it before the run reads anything."""
    if not os.path.isfile(file):
        return Destination(name, file, None)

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
        from hadoctor.report.diagnosis import render_diagnosis

        selected, color = bool(options.select), colored(options.color)
        render_diagnosis(
            diagnosis, stream, color=color, verbose=options.verbose, selected=selected, plan=plan
        )
        if report.comparisons:
            from hadoctor.report import diagnosis as comparison

            comparison.render_comparison(
                report.comparisons, stream, color=color, verbose=options.verbose
            )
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
        write_page(report, diagnosis, stream, selected=bool(options.select))
    elif options.format in ("json", "json-lines") and diagnosis and not diagnosis.snapshots.live:
        from hadoctor.report import json
        from hadoctor.report import json as json_lines

        (json.render_json if options.format == "json" else json_lines.render_json_lines)(
            report, stream, diagnosis
        )
    else:
        renderer(options.format)(report, stream)
    if report.upgrade and options.format == "human":
        from hadoctor.report import human, terminal

        brief = len(report.with_changes().findings) == len(report.findings) and not diagnosis
        lines = human.upgrade_lines(report.upgrade, brief=brief, selected=bool(options.select))
        terminal.write_terminal(
            lines, stream, color=colored(options.color), piped=terminal.page_width()
        )
    stream.flush()


def _parts(result: Report | Diagnosis) -> tuple[Report, Diagnosis | None]:

    return (result, None) if isinstance(result, Report) else (result.report, result)


def write_outputs(
    result: Report | Diagnosis, options: Options, also: list[Destination], plan: Plan | None = None
) -> None:
    """The further outputs, to their files; an older one stays if the new one cannot be written."""
    report, diagnosis = _parts(result)
    if options.open:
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
        from hadoctor.util.files import put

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
        from hadoctor.report.human import verdict

        say(verdict(report.upgrade))
    if report.unseen and options.format not in ("human", "json"):
        from hadoctor.report.gaps import by_node

        for line in by_node(report.unseen):
            say(line)


def streaming(options: Options) -> Writer | None:
    if options.format != "json-lines":
        return None
    from hadoctor.report.json import Writer

    return Writer(sys.stdout)


def say_the_rest(report: Report, options: Options) -> None:
    """On standard error: what the format has no place for."""
    if report.unread and options.format not in ("human", "json"):
        from hadoctor.report.gaps import unread as lines

        print(*lines(report.unread, verbose=options.verbose), sep="\n", file=sys.stderr)
    if report.baseline and report.baseline.gone and options.format not in ("human", "json"):
        from hadoctor.report.gaps import baseline_lines

        print(*baseline_lines(report.baseline, verbose=options.verbose), sep="\n", file=sys.stderr)
    say_unseen(report, options)
    if report.failed_actions and options.format != "human":
        from hadoctor.report.summary import failed_actions

        print(*(f"hadoctor: {line}" for line in failed_actions(report)), sep="\n", file=sys.stderr)
    if options.statistics:
        from hadoctor.report.summary import statistics

        sys.stderr.writelines(statistics(report))


# Keeps `--output` from replacing a file that the run has read.
#
# Inputs are opened in many places: configurations and the files next to them, bundles, settings,
# baselines, site rules, whatever a probe asks for. An audit hook sees all of them.

_READ_WHOLE = ("service.d", "default", "sysconfig")
"""Folders with further files of a corosync.conf."""


class Watched:
    """An existing file that a report is about to replace."""

    def __init__(self, path: str) -> None:
        self._path = path
        self._state = os.stat(path)
        self._opened = False
        sys.addaudithook(self._notice)

    def _notice(self, event: str, arguments: tuple[Any, ...]) -> None:
        if event == "open" and arguments[2] & os.O_ACCMODE == os.O_RDONLY:
            with suppress(OSError, ValueError):
                self._opened |= os.path.samestat(os.stat(arguments[0]), self._state)

    def refuse_if_read(self, named: Iterable[str], searched: Iterable[str] | None = None) -> None:
        """`named`: the inputs that are known by name. `searched`: the folders that have been searched
        for inputs; None before the search."""
        same = (os.path.isfile(one) and os.path.samefile(one, self._path) for one in named)
        if any(same) or (self._opened and (searched is None or not self._passed_over(searched))):
            fail(f"--output would overwrite the input {self._path}", Exit.USAGE)

    def _passed_over(self, searched: Iterable[str]) -> bool:
        """A search opens files to see what they are, also the report of the last run."""
        path = os.path.realpath(self._path)
        folder, name = os.path.split(path)
        if name in COMPANIONS or os.path.basename(folder) in _READ_WHOLE:
            return False
        if name.endswith(".json"):  # these are also searched for in the folder of a bundle
            with open(path, "rb") as stream:
                return f'"{SAVED}-'.encode() not in stream.read(100)
        inside = tuple(os.path.join(os.path.realpath(one), "") for one in searched)
        return path.startswith(inside) and not name.endswith((".toml", ".py"))


# `--format html` and `--open`: asks the scheduler for what the page needs, and opens the browser.


def write_page(
    report: Report, diagnosis: Diagnosis | None, stream: TextIO, *, selected: bool
) -> None:
    found = report.verdicts or ()
    known = {one.path for one in found}
    for cluster in clusters_of(report.subjects):
        if cluster.path not in known:
            found += verdicts(cluster.files)
    render(report._replace(verdicts=found), stream, diagnosis, selected=selected)


def open_page(write: Callable[[TextIO], None]) -> None:
    """Only this user can read the file. It stays, as the browser may read it after we have ended."""
    try:
        descriptor, path = tempfile.mkstemp(prefix="hadoctor-", suffix=".html")
        with open(descriptor, "w", encoding="ascii") as stream:
            write(stream)
    except OSError as error:
        fail(f"cannot write the page: {error.strerror}; set TMPDIR to another folder", Exit.USAGE)
    say(f"wrote {path}")
    if not webbrowser.open(Path(path).as_uri()):
        say("cannot open a browser; copy the file to your computer")


# The output of the commands that change a cluster: a dialogue for people, or one JSON document.


class Console:
    def __init__(self, options: Options) -> None:
        self.human = options.format == "human"
        self._color = colored(options.color)

    def say(self, text: str) -> None:
        """On standard output, or on standard error if that has JSON."""
        print(printable(text), file=sys.stdout if self.human else sys.stderr, flush=True)

    def show(self, lines: Iterator[list[Piece]]) -> None:
        """Only for people."""
        from hadoctor.report.terminal import write_terminal

        if self.human:
            write_terminal(lines, sys.stdout, color=self._color)
            sys.stdout.flush()


def print_json(document: dict[str, Any]) -> None:
    print(json.dumps(document, indent=2))
