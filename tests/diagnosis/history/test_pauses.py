"""No pause of corosync is passed over."""

import pytest

from hadoctor.facts.logs.incidents import Trigger
from tests.diagnosis.history.constructed import lose, running, say, token, told
from tests.diagnosis.history.scenarios import PAUSE

LOSS = lose(0, "elm", "ash", pacemaker=False)


@pytest.mark.parametrize(("at", "node"), [(-2, "elm"), (8, "ash")], ids=["observer", "unknown ID"])
def test_a_pause_near_a_loss_is_named_but_not_blamed(tmp_path, at, node):
    (incident,) = told(tmp_path, LOSS, say(at, node, PAUSE.format(9123))).incidents
    assert incident.trigger is Trigger.UNKNOWN
    assert [step.node for step in incident.steps if step.kind == "paused"] == [node]
    assert f"check the load of {node}, whose corosync was not scheduled" in incident.advice


@pytest.mark.parametrize("trouble", [LOSS, token(0, "elm"), []], ids=["loss", "token", "none"])
@pytest.mark.parametrize("node", ["ash", "elm", "oak"])
def test_every_pause_is_a_step_with_advice(tmp_path, trouble, node):
    pauses = [say(at, node, PAUSE.format(4000 + at)) for at in (-500, -300, -60, -2, 8, 60, 900)]
    quoted = set()
    for incident in told(tmp_path, running(), trouble, *pauses).incidents:
        for step in incident.steps:
            if step.kind == "paused":
                quoted.update(step.lines)
                assert node in " ".join(incident.advice)
    assert len(quoted) == len(pauses)
