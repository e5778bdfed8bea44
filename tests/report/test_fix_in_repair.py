"""The output of `diagnose --fix` does not give that command as the whole fix of a cause."""

import io

import pytest

from hadoctor.command import commands_in, in_order, instruction, one_of, sh
from hadoctor.diagnosis.cures import before_repair
from hadoctor.engine.examples.run import run_example
from hadoctor.engine.registry import all_rules, selection_of
from hadoctor.facts.logs.catalogue import message_kinds
from hadoctor.facts.logs.explanations import explain_kind
from hadoctor.facts.node.absent_nodes import WaitsForAll
from hadoctor.finding import by_repair, guided
from hadoctor.phrase import FIX_COMMAND, repair_step
from hadoctor.report.diagnosis import render_diagnosis, short_cause
from tests.repair.decisions.test_next_steps import cause, diagnosed
from tests.repair.tables import table
from tests.rules.cases import examples
from tests.rules.records import read_records, record_path

DUMP = sh("coredumpctl info corosync")
AFTER_CRASH = in_order("keep the core dump", DUMP, "then", FIX_COMMAND)


@table("fix, commands", {
    "it is the whole fix": (by_repair("start it", FIX_COMMAND), []),
    "a step precedes it": (guided(AFTER_CRASH), [DUMP]),
    "that step corrects nothing": (by_repair(AFTER_CRASH), [DUMP]),
    "a correction precedes it": (guided("correct it", DUMP, repair_step("and reload with")), [DUMP]),
    "its step has a correction": (guided("correct the file, and reload with", FIX_COMMAND), [FIX_COMMAND]),
    "it is one of two ways": (guided(one_of(in_order(FIX_COMMAND), in_order("look", DUMP))), [DUMP]),
    "it runs on another node": (guided(instruction("", FIX_COMMAND, node="n2")), [FIX_COMMAND]),
})  # fmt: skip
def test_the_fix_below_a_cause(fix, commands):
    lines = list(short_cause("cause", cause("RUN017", fix).finding).fix_lines())
    text = "".join(words for line in lines for _, words in line)
    assert [command for command in (DUMP, FIX_COMMAND) if command in text] == commands
    assert bool(lines) is bool(commands)


@table("repairing", {"during a repair": True, "in a plain diagnosis": False})
def test_the_whole_diagnosis(repairing):
    stream = io.StringIO()
    diagnosis = diagnosed((cause("RUN017", guided(AFTER_CRASH)),))
    render_diagnosis(diagnosis, stream, repairing=repairing)
    assert DUMP in stream.getvalue()
    assert (FIX_COMMAND in stream.getvalue()) is not repairing


def _uses_the_command(rule):
    return "hadoctor diagnose --fix" in read_records(record_path(rule)).get(rule.code, "")


@pytest.mark.parametrize(
    "rule", [*filter(_uses_the_command, all_rules())], ids=lambda rule: rule.code
)
def test_no_rule_gives_the_command_as_its_fix(rule, tmp_path):
    for example in examples(rule, "Bad"):
        for reported in run_example(example, selection_of((rule,)), tmp_path).findings:
            before, after = reported.finding.fix, before_repair(reported).finding.fix
            if before is None or FIX_COMMAND not in commands_in(before.title):
                continue
            # RUN300 names the command for a correction.
            assert rule.code == "RUN300" or not (after and FIX_COMMAND in commands_in(after.title))
            assert after or before.is_repair, "a correction is lost"


def _during_repair(advice):
    fix = before_repair(cause("RUN002", guided(advice)).finding).finding.fix
    return commands_in(fix.title) if fix else []


def test_the_wait_for_all_nodes_leaves_the_start_to_the_last_line(tmp_path):
    (rule,) = (rule for rule in all_rules() if rule.code == "RUN002")
    reports = (run_example(one, selection_of((rule,)), tmp_path) for one in examples(rule, "Bad"))
    data = (reported.finding.data for report in reports for reported in report.findings)
    ways = [item.way_out for item in data if isinstance(item, WaitsForAll)]
    assert ways
    for way in ways:
        assert FIX_COMMAND in commands_in(way)
        assert _during_repair(way) == []


@pytest.mark.parametrize(
    "name", [name for name, kind in message_kinds().items() if FIX_COMMAND in kind.next_step]
)
def test_no_log_message_gives_the_command_as_its_fix(name):
    advice = explain_kind(name, {}).next_step
    commands = commands_in(advice)
    assert _during_repair(advice) == commands[: commands.index(FIX_COMMAND)]
