"""Shows the way out if the hook stops a commit for findings that the repository may have had before."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.engine import Report
from hadoctor.engine.partial_texts import paths_of
from hadoctor.finding import Severity
from hadoctor.report.command_rows import command_row
from hadoctor.report.text import HANG, Piece, printable

_NEW_BASELINE = "hadoctor-baseline.json"
_OUTSIDE_COMMIT = "the commit is only blocked by files that it does not change"
_INHERITED = "if these findings are older than your change, you can accept them with a baseline"
_WITHOUT_COMMIT = "these findings would block every commit"


class HookCall(NamedTuple):
    """How the hook was started."""

    arguments: tuple[str, ...] = ()
    """The further options that decide which findings it has."""
    paths: tuple[str, ...] = ()
    """The files and folders to check; empty for the whole repository."""
    settings_place: str = ""
    """Where a baseline can be named, such as `at the top of hadoctor.toml`; empty if it reads no
    settings."""


def baseline_steps(report: Report, stops_commit: Severity, call: HookCall) -> Iterator[list[Piece]]:
    """Yields the steps that record the findings, unless the commit has clearly brought them."""
    stopping = (item.finding for item in report.findings if item.severity >= stops_commit)
    are_old = all(paths_of(finding) <= report.untouched_paths for finding in stopping)
    # `pre-commit run --all-files` is the usual way to try a new hook.
    is_first_run = report.is_nothing_staged and not (report.baseline or call.paths)
    # No baseline is written after a rule has crashed. For an unreadable file, `check` prints a further step.
    if not (are_old or is_first_run or report.has_inherited_findings) or report.broken:
        return
    path = report.baseline.path if report.baseline else _NEW_BASELINE
    arguments = (*call.arguments, *call.paths)
    command = sh("hadoctor check --write-baseline {} --pre-commit {}", path, arguments)
    situation = _OUTSIDE_COMMIT if are_old else _INHERITED
    yield [HANG, ("plain", _WITHOUT_COMMIT if is_first_run else situation)]
    yield [HANG, ("plain", "to fix them later, run this in the repository's top directory:")]
    yield command_row(command.rstrip(), has_condition=True)
    yield [HANG, ("plain", printable(_last_step(report, call)))]


def _last_step(report: Report, call: HookCall) -> str:
    if report.baseline:
        return "then add that file to the commit"
    if not call.settings_place:
        return f"then commit that file, and add --baseline {_NEW_BASELINE} to the hook's arguments"
    setting = f'baseline = "{_NEW_BASELINE}"'
    return f"then put {setting} {call.settings_place}, and commit both files"
