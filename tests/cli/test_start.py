"""Importing takes most of a small run, so each run may load only what it needs."""

import subprocess
import sys

import pytest

from bench.inputs import two_nodes
from hadoctor.cli import COMMANDS

pytestmark = pytest.mark.real

LIST_MODULES = """
import sys
from hadoctor.cli import main
try:
    main(sys.argv[2:])
except SystemExit as end:
    with open(sys.argv[1], "w") as file:
        print(int(end.code), *sys.modules, file=file)
"""
LIBRARIES = {"lark", "netaddr", "psutil", "rich", "typer", "yaml"}


@pytest.fixture
def modules_of(tmp_path):
    """Runs a command line in a new process, and returns the modules that it has loaded."""

    def run(*arguments, exit_code=0):
        listing = tmp_path / "modules"
        command = [sys.executable, "-c", LIST_MODULES, listing, *arguments]
        subprocess.run(command, capture_output=True, check=True)
        code, *modules = listing.read_text().split()
        assert int(code) == exit_code
        return set(modules)

    return run


def within(modules, *packages):
    prefixes = tuple(f"{package}." for package in packages)
    return sorted(name for name in modules if f"{name}.".startswith(prefixes))


@pytest.mark.parametrize(
    ("argument", "exit_code", "libraries"),
    [("--version", 0, set()), ("--help", 0, {"typer"}), ("chekc", 2, {"typer"})],
)
def test_an_answer_without_a_command_loads_none(argument, exit_code, libraries, modules_of):
    modules = modules_of(argument, exit_code=exit_code)
    assert modules & LIBRARIES == libraries
    assert within(modules, *(f"hadoctor.cli.{name}" for name in COMMANDS)) == []
    assert len(within(modules, "hadoctor")) <= 15


def test_a_check_of_a_corosync_conf_loads_only_what_it_needs(modules_of, tmp_path):
    conf, *_ = two_nodes(tmp_path)
    modules = modules_of("check", "--no-config", conf, exit_code=1)
    assert modules & LIBRARIES == {"lark", "netaddr", "typer"}
    unneeded = ("model.pacemaker", "collect.remote", "scheduler", "repair", "generate")
    assert within(modules, *(f"hadoctor.{package}" for package in unneeded)) == []
    assert within(modules, "hadoctor.diagnosis") == [
        "hadoctor.diagnosis",
        "hadoctor.diagnosis.check",
    ]
    assert len(within(modules, "hadoctor")) - len(within(modules, "hadoctor.rules")) <= 190
