"""The output of `diagnose --fix` never names that command as the fix of a cause."""

import io

from hadoctor.command import in_order, instruction, one_of, sh
from hadoctor.finding import guided
from hadoctor.phrase import FIX_COMMAND
from hadoctor.report.diagnosis import render_diagnosis, short_cause
from tests.repair.decisions.test_next_steps import cause, diagnosed
from tests.repair.tables import table

DUMP = sh("coredumpctl info corosync")
AFTER_CRASH = in_order("keep the core dump", DUMP, "then", FIX_COMMAND)


@table("title, commands", {
    "it is the whole fix": (in_order("start it", FIX_COMMAND), []),
    "a step precedes it": (AFTER_CRASH, [DUMP]),
    "a later step depends on it": (in_order("start it", FIX_COMMAND, "if that fails", DUMP), []),
    "it is one of two ways": (one_of(in_order("start it", FIX_COMMAND), in_order("look", DUMP)), [DUMP]),
    "it runs on another node": (instruction("start it", FIX_COMMAND, node="n2"), [FIX_COMMAND]),
})  # fmt: skip
def test_the_fix_below_a_cause(title, commands):
    lines = list(short_cause("cause", cause("RUN017", guided(title)).finding).fix_lines())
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
