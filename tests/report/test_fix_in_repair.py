"""The output of `diagnose --fix` does not give that command as the whole fix of a cause."""

import io

from hadoctor.command import in_order, instruction, one_of, sh
from hadoctor.finding import by_repair, guided
from hadoctor.phrase import FIX_COMMAND
from hadoctor.report.diagnosis import render_diagnosis, short_cause
from tests.repair.decisions.test_next_steps import cause, diagnosed
from tests.repair.tables import table

DUMP = sh("coredumpctl info corosync")
AFTER_CRASH = in_order("keep the core dump", DUMP, "then", FIX_COMMAND)


@table("fix, commands", {
    "it is the whole fix": (by_repair("start it", FIX_COMMAND), []),
    "a step precedes it": (guided(AFTER_CRASH), [DUMP]),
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
