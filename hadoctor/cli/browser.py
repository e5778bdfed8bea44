"""Writes the HTML page for `--format html` and `--open`, and opens it in the browser."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, TextIO

from hadoctor.cli.exit import Exit, fail, say
from hadoctor.engine import Report

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis


def write_page(report: Report, diagnosis: Diagnosis | None, stream: TextIO) -> None:
    """Writes the HTML page. It first simulates the loss of each node for the clusters that have no such
    verdict yet."""
    from hadoctor.diagnosis.running_verdicts import with_present_state
    from hadoctor.diagnosis.verdicts import verdicts
    from hadoctor.report.html import render
    from hadoctor.report.html.clusters import clusters_of

    all_verdicts = report.verdicts or ()
    known = {verdict.path for verdict in all_verdicts}
    for cluster in clusters_of(report.subjects):
        if cluster.path not in known:
            all_verdicts += with_present_state(verdicts(cluster.files), report, diagnosis)
    render(report._replace(verdicts=all_verdicts), stream, diagnosis)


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
        fail(
            f"cannot write the page: {error.strerror}; set TMPDIR to another directory", Exit.USAGE
        )
    say(f"wrote {path}")
    if not webbrowser.open(Path(path).as_uri()):
        say("cannot open a browser; copy the file to your computer")
