"""The count of votes agrees with what the real corosync has answered in `lab/test_vote_count.py`."""

import json

import pytest

from hadoctor.collect.probe.corosync import read_quorum
from tests.lab.test_vote_count import SCENARIOS, recording_path
from tests.scheduler.plan.votes import read

from .vote_predictions import after_loss, after_start, assert_agrees


@pytest.mark.parametrize("name", SCENARIOS)
def test_the_count_agrees_with_the_recording(name):
    recording = json.loads(recording_path(name).read_text())
    conf, steps = read(recording["conf"]), recording["steps"]
    assert ", ".join(step["step"] for step in steps[1:]) == SCENARIOS[name][-1]
    members, before = set(), []
    for step in steps:
        action, *names = step["step"].split()
        after = [read_quorum(text) for text in step["quorumtool"]]
        if action == "start":
            members |= {*names}
            predicted = after_start(conf, members, before, has_server=step["has_server"])
            assert_agrees(conf, predicted, after)
        elif action in ("stop", "kill"):
            predicted = after_loss(conf, members, {*names}, before[0], step["cmap_before"])
            assert_agrees(conf, predicted, after)
            members -= {*names}
        assert len(after) == len(members)
        before = after
