"""Each command has a row of its own, which a shell accepts as it stands."""

import subprocess

import pytest

from hadoctor.cli.exit import say
from hadoctor.collect import sudo_user
from hadoctor.collect.sudo_user import as_typed
from hadoctor.command import in_order, instruction, sh
from hadoctor.report.command_rows import (
    instruction_lines,
    with_command_rows,
)
from hadoctor.report.text import HANG
from tests.repair.tables import table


@pytest.fixture
def with_sudo(monkeypatch):
    monkeypatch.setattr(sudo_user, "sudo_account", lambda: "admin")


def rows_of(lines):
    return ["".join(text for _, text in line) for line in lines]


@table("text, rows", {
    "instructions": (
        in_order("so", sh("rm -f a"), "then look"), ["fix: so:", "       sudo rm -f a", "     then look"],
    ),
    "only a command": (in_order(sh("rm -f a")), ["fix: ", "       sudo rm -f a"]),
    "a message": ("so: rm -f a", ["fix: so: rm -f a"]),
})  # fmt: skip
def test_only_a_command_gives_a_row(text, rows, with_sudo):
    assert rows_of(with_command_rows([[("plain", "fix: "), HANG, ("plain", text)]])) == rows


def test_nothing_follows_a_command_in_its_row():
    line = [("plain", "1. "), HANG, ("plain", in_order("so", sh("ls"))), ("dim", " It is quick.")]
    assert rows_of(with_command_rows([line])) == ["1. so:", "     ls", "   It is quick."]


@table("step, typed", {
    "a command": (sh("systemctl stop a    # on n2"), "$ sudo systemctl stop a    # on n2"),
    "one with a condition": (instruction("", sh("systemctl stop a")), "  sudo systemctl stop a"),
    "a line of a file": ("  systemctl stop a", "  systemctl stop a"),
    "a sentence": ("Stop it: systemctl stop a", "Stop it: systemctl stop a"),
})  # fmt: skip
def test_the_commands_of_a_procedure_have_sudo(step, typed, with_sudo):
    assert rows_of(instruction_lines([step], indent=0)) == [typed]


@pytest.mark.real
@pytest.mark.parametrize(
    "command",
    [
        "printenv WHO",
        "printenv WHO && printenv WHO    # a comment; with signs",
        "printenv WHO | cat; printenv WHO",
        "echo $WHO",
        "echo 'a && b' && printenv WHO",
        "echo 'it'\"'\"'s; fine' && printenv WHO",
        "A=1 printenv WHO",
        "A=1; printenv WHO A; true",
    ],
)
def test_with_sudo_a_shell_does_what_it_does_for_root(command, with_sudo):
    def output(script):
        return subprocess.run(["bash", "-c", script], capture_output=True, check=True).stdout

    as_user = f'export WHO=admin; sudo() {{ WHO=root command "$@"; }}; {as_typed(command)}'
    assert output(as_user) == output(f"export WHO=root; {command}")


@table("command, typed", {
    "a pipe": ("a 2>&1 | b 'c | d'; e", "sudo a 2>&1 | sudo b 'c | d'; sudo e"),
    "a new file": ("a && echo b > /c", "sudo a && echo b | sudo tee /c > /dev/null"),
    "a longer file": ("echo b >> /c", "echo b | sudo tee -a /c > /dev/null"),
    "an edited copy": ("sed -e 1d /a > /b", "sudo sed -e 1d /a | sudo tee /b > /dev/null"),
    "a variable": ("A=1 b", "sudo env A=1 b"),
})  # fmt: skip
def test_each_program_gets_sudo_instead_of_a_shell(command, typed, with_sudo):
    assert as_typed(command) == typed


def test_the_command_of_an_error_message_has_a_row(with_sudo, capsys):
    say(instruction("unknown repair 'a: rm -f b'; to list all", sh("hadoctor undo --list")))
    assert capsys.readouterr().err.splitlines() == [
        "hadoctor: unknown repair 'a: rm -f b'; to list all:",
        "  sudo hadoctor undo --list",
    ]
