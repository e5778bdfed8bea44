"""Steps are data, from which their text on one line and their rows are derived."""

import pickle

from hadoctor.command import commands_in, in_order, instruction, one_of, prefixed, sh
from hadoctor.facts.logs.explanations import fill_steps
from hadoctor.finding import guided
from hadoctor.report.command_rows import instruction_lines
from tests.repair.tables import table

LIST, REMOVE = sh("ls -l a"), sh("rm -f a")


def rows_of(*lines):
    return ["".join(text for _, text in row) for row in instruction_lines(lines, indent=0)]


@table("steps, line, rows", {
    "words follow a command": (
        in_order("look", LIST, "then wait"),
        "look: ls -l a; then wait",
        ["look:", "  ls -l a", "then wait"],
    ),
    "two commands": (in_order(LIST, REMOVE), "ls -l a; rm -f a", ["  ls -l a", "  rm -f a"]),
    "sentences share a row": (
        in_order("it is full", "", "look", LIST),
        "it is full; look: ls -l a",
        ["it is full; look:", "  ls -l a"],
    ),
    "a condition and a node": (
        instruction("remove it", REMOVE, condition="if it is old", node="n1"),
        "if it is old, remove it, on n1: rm -f a",
        ["if it is old, remove it, on n1:", "  rm -f a"],
    ),
    "a node after a sentence": (
        instruction("Nothing stops.", LIST, node="n1"),
        "Nothing stops. On n1: ls -l a",
        ["Nothing stops. On n1:", "  ls -l a"],
    ),
    "a command as the object": (
        in_order("remove it with", REMOVE), "remove it with 'rm -f a'", ["remove it with:", "  rm -f a"],
    ),
    "a remark": (in_order(LIST, "(as root)"), "ls -l a (as root)", ["  ls -l a", "(as root)"]),
    "a prefix": (
        prefixed("on n1, ", in_order("look", LIST)), "on n1, look: ls -l a", ["on n1, look:", "  ls -l a"],
    ),
    "a choice": (
        in_order("look", LIST, one_of("keep it", in_order("remove it", REMOVE, "then wait"))),
        "look: ls -l a; keep it; or else remove it: rm -f a; then wait",
        ["look:", "  ls -l a", "EITHER keep it", "OR remove it:", "     rm -f a", "   then wait"],
    ),
})  # fmt: skip
def test_steps_have_a_line_and_rows(steps, line, rows):
    assert steps == line
    assert rows_of(steps) == rows
    assert pickle.loads(pickle.dumps(steps)).steps == steps.steps


def test_only_a_command_by_itself_has_a_prompt():
    assert rows_of("Look:", LIST, instruction("Then", REMOVE)) == [
        "Look:",
        "$ ls -l a",
        "Then:",
        "  rm -f a",
    ]


def test_the_text_of_a_site_rule_has_no_commands():
    fix = guided("remove it: rm -f a")
    assert fix.title == "remove it: rm -f a"
    assert not commands_in(fix.title)


def test_a_value_from_a_log_cannot_become_a_command():
    steps = fill_steps("check {path}: `ls {path}`; then wait", {"path": "a`; rm b`"})
    assert commands_in(steps) == ["ls 'a`; rm b`'"]
    assert steps == "check 'a`; rm b`': ls 'a`; rm b`'; then wait"
