"""Steps are data, from which their text on one line and their rows are derived."""

import pickle

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from hadoctor.command import commands_in, in_order, instruction, one_of, prefixed, sh
from hadoctor.engine.withholding import without_values
from hadoctor.facts.logs.explanations import fill_steps
from hadoctor.finding import Finding, Fix, guided
from hadoctor.model.public.messages import WithheldValues
from hadoctor.model.public.parts import Part
from hadoctor.model.redaction import redact_finding
from hadoctor.report.command_rows import instruction_lines
from hadoctor.source import Source
from tests.generated import rounds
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


SECRET = "Xk3vQ9zLw2"
_WORDS = st.lists(
    st.sampled_from(["on", "it", "with", "n1", "'", ":", "a.", SECRET, f"-p{SECRET}", "Secret7 Words8"]),
    max_size=4,
).map(" ".join)  # fmt: skip
_COMMANDS = st.lists(_WORDS.map(lambda words: sh("ls {}", words.split())), max_size=2)
_STEPS = st.recursive(
    st.builds(
        lambda text, commands, condition, node: instruction(text, *commands, condition=condition, node=node),
        _WORDS, _COMMANDS, _WORDS, _WORDS,
    ),
    lambda steps: st.builds(
        lambda combine, parts: combine(*parts),
        st.sampled_from([in_order, one_of]),
        st.lists(steps, min_size=1, max_size=3),
    ),
    max_leaves=5,
)  # fmt: skip


def withheld(finding):
    values = [SECRET.encode(), b"Secret7 Words8"]
    return without_values(finding, WithheldValues((data, [Part(0, len(data))]) for data in values))


@pytest.mark.parametrize("mask", [withheld, redact_finding])
@settings(deadline=None, max_examples=rounds(150))
@given(steps=_STEPS)
def test_steps_are_masked_like_their_line(mask, steps):
    at = Source("a.crm", f"primitive a Dummy params password={SECRET}\n".encode()).whole

    def masked(text):
        return mask(Finding("m", at, why=text, fix=Fix(text, ())))

    plain, finding = masked(f"see {steps}"), masked(prefixed("see ", steps))
    for text in (finding.why, finding.fix.title):
        assert SECRET not in repr(in_order(text).steps) + "".join(rows_of(text))
        assert text.count("*") == plain.why.count("*")


@pytest.mark.parametrize("mask", [withheld, redact_finding])
def test_a_masked_step_keeps_its_commands(mask):
    at = Source("a.crm", f"primitive a Dummy params password={SECRET}\n".encode()).whole
    finding = mask(Finding("m", at, fix=guided(f"replace {SECRET}", sh("ls {}", SECRET))))
    assert rows_of(finding.fix.title) == ["replace **********:", "  ls **********"]
