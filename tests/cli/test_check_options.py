"""The options of `check` and `diagnose` work the same with and without typer."""

from __future__ import annotations

import subprocess
import sys

import pytest
import typer

from hadoctor import cli
from hadoctor.cli import check as command
from hadoctor.cli import observe
from hadoctor.cli.options import OF_DIAGNOSE, OPTIONS, Options, options_of
from tests.cli.test_check import GOOD

VALUES = [option for option in OPTIONS if option.metavar]
LINES = [
    [],
    ["-"],
    ["a", "b"],
    [""],
    *([name, "a"] for option in OPTIONS if not option.metavar for name in option.names),
    *([*option.names, "x=y", "a"] for option in VALUES),
    *([f"{option.names[0]}=x=y", "a"] for option in VALUES),
    *([option.names[0], "x", "a", option.names[0], "y"] for option in VALUES),
    *([option.names[0], ""] for option in VALUES),
    ["a", "--fix", "-", "--select", "COR", "--select", "TOT", "b", "-v", "--format=json"],
]


@pytest.mark.parametrize("line", LINES, ids=" ".join)
def test_as_with_typer(line: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    found: list[Options] = []
    monkeypatch.setattr(command, "run_check", found.append)
    app = typer.Typer(add_completion=False)
    app.command()(command.check)
    app(line, standalone_mode=False)
    assert [options_of(line)] == found


@pytest.mark.parametrize(
    "line", [line for line in LINES if options_of(line, OF_DIAGNOSE)], ids=" ".join
)
def test_diagnose_as_with_typer(line: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    calls: list[object] = []

    def run(options: Options, on: None, bundles: list[str], compare: None = None) -> None:
        calls.append((options, on, list(bundles), compare))

    # Unlike the real function, this one returns, so the command line then goes to typer as well.
    monkeypatch.setattr(observe, "run_diagnose", run)
    with pytest.raises(SystemExit):
        cli._run(["diagnose", *line])
    without_typer, with_typer = calls
    assert without_typer == with_typer


@pytest.mark.parametrize(
    "line",
    [
        *(["--help"], ["-h"], ["--no-such"], ["--forma", "json"], ["--", "-a"], ["-vv"], ["-v="]),
        *(["--fix=yes"], ["--format"], ["--format", "--fix"], ["--select", "-"], ["-x", "a"]),
    ],
    ids=" ".join,
)
def test_the_rest_is_for_typer(line: list[str]) -> None:
    assert options_of(line) is None


def test_options_need_no_typer() -> None:
    options = ("--format", "brief", "--no-config", "--fail-on=error", "-v", "--ignore", "SEC")
    done = subprocess.run(
        [sys.executable, "-X", "importtime", "-m", "hadoctor", "check", *options, GOOD],
        capture_output=True,
        check=True,
    )
    assert b"hadoctor.engine.run" in done.stderr
    assert b"typer" not in done.stderr
