"""The text of crm_simulate 2.0. STACK=debian11 runs the other tests here with the real program."""

import random
from contextlib import suppress
from pathlib import Path

import pytest

from hadoctor.scheduler.text_output import text_to_xml
from hadoctor.scheduler.transition import read_transition

RECORDED = Path(__file__).parents[2] / "fixtures" / "pacemaker-2.0"
"""Printed by Pacemaker 2.0.5 of Debian 11 for the loss of alice, which ran a group and a database."""
TEXT = (RECORDED / "crm_simulate.txt").read_bytes()
STATUS = (RECORDED / "crm_mon.xml").read_bytes()


def test_the_loss_of_a_node():
    found = read_transition(text_to_xml(TEXT, STATUS), b"", finished=True)
    assert found.fenced == {"alice"}
    assert {"fence node 'alice'", "move web from alice to bob"} <= set(map(str, found.actions))
    assert [node.name for node in found.state.nodes if node.online] == ["bob"]
    running = {(one.id, one.role, *one.nodes) for one in found.state.resources}
    assert {("web", "Started", "bob"), ("db", "Master", "bob")} <= running


def test_no_action_is_overlooked():
    with pytest.raises(ValueError, match="unknown action"):
        text_to_xml(TEXT.replace(b" * Fence (reboot)", b" * Evict"), STATUS)


def test_damaged_output_is_read_or_rejected():
    chance = random.Random(1)
    for _ in range(200):
        cut = chance.randrange(len(TEXT))
        with suppress(ValueError):
            read_transition(
                text_to_xml(TEXT[:cut] + TEXT[cut + chance.randrange(40) :], STATUS),
                b"",
                finished=True,
            )
