"""Each command has a row of its own, which a shell accepts as it stands."""

import subprocess

import pytest

from hadoctor.collect import sudo_user
from hadoctor.collect.sudo_user import as_typed
from hadoctor.report.command_rows import (
    message_rows,
    split_at_commands,
    step_as_typed,
    with_command_rows,
)
from hadoctor.report.text import HANG, Advice
from tests.repair.tables import table


@pytest.fixture
def with_sudo(monkeypatch):
    monkeypatch.setattr(sudo_user, "sudo_account", lambda: "admin")


@table("text, parts", {
    "words follow": ("do this: rm -f a; then run this again", ["do this:", "rm -f a", "then run this again"]),
    "it has no words before it": ("systemctl start a", ["", "systemctl start a", ""]),
    "two commands": ("so: rm -f a; ls -l b", ["so:", "rm -f a", "", "ls -l b", ""]),
    "a chain stays whole": ("so: rm -f a && ls -l b", ["so:", "rm -f a && ls -l b", ""]),
    "a quoted separator": ("so: rm -f 'a; b', or not", ["so:", "rm -f 'a; b'", "or not"]),
    "a comment": ("so: ls -l a    # here, or there", ["so:", "ls -l a    # here, or there", ""]),
    "a remark": ("so: ls -l a (on n2)", ["so:", "ls -l a", "(on n2)"]),
    "hadoctor in quotes":
        ("start it with 'hadoctor diagnose --fix'", ["start it with:", "hadoctor diagnose --fix", ""]),
    "it has its sudo": ("undo (not 1): sudo hadoctor undo 1", ["undo (not 1):", "sudo hadoctor undo 1", ""]),
})  # fmt: skip
def test_a_command_is_taken_from_its_sentence(text, parts):
    assert split_at_commands(text) == parts


@table("text", {
    "a quotation": 'it logged "to repair: rm -rf /srv"',
    "a quoted value": "correct 'a: rm -rf /srv'",
    "a program as the subject": "wait: corosync-qdevice is not running",
    "a name in a sentence": "compare drbdadm dump on the nodes",
    "only a part could be taken": "so: cat $(mktemp; true)x",
})  # fmt: skip
def test_other_text_stays_in_its_sentence(text):
    assert split_at_commands(text) == [text]


@table("text, rows", {
    "advice": (Advice("so: rm -f a; then look"), ["fix: so:", "       sudo rm -f a", "     then look"]),
    "a message": ("so: rm -f a", ["fix: so: rm -f a"]),
})  # fmt: skip
def test_only_advice_gives_a_row(text, rows, with_sudo):
    lines = with_command_rows([[("plain", "fix: "), HANG, ("plain", text)]])
    assert ["".join(part for _, part in line) for line in lines] == rows


@table("line, typed", {
    "a step": ("$ systemctl stop a    # on n2", "$ sudo systemctl stop a    # on n2"),
    "one with a condition": ("  systemctl stop a", "  sudo systemctl stop a"),
    "a line of a file": ("  +token: 3000", "  +token: 3000"),
    "a sentence": ("Stop it.", "Stop it."),
})  # fmt: skip
def test_the_steps_of_a_procedure_have_sudo(line, typed, with_sudo):
    assert step_as_typed(line) == typed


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
    ],
)
def test_with_sudo_a_shell_does_what_it_does_for_root(command, with_sudo):
    def output(script):
        return subprocess.run(["bash", "-c", script], capture_output=True, check=True).stdout

    as_user = f'export WHO=admin; sudo() {{ WHO=root command "$@"; }}; {as_typed(command)}'
    assert output(as_user) == output(f"export WHO=root; {command}")


def test_the_command_of_an_error_message_has_a_row(with_sudo):
    rows = message_rows("unknown repair 'a: rm -f b'; to list all: hadoctor undo --list")
    assert rows == ["unknown repair 'a: rm -f b'; to list all:", "  sudo hadoctor undo --list"]
