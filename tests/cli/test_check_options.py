"""The options of `check` work the same with and without typer."""

from __future__ import annotations

import subprocess
import sys

import pytest
import typer

from hadoctor.cli import check as command
from hadoctor.cli.check_options import OPTIONS, options_of
from hadoctor.cli.parsed import Options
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
