"""No retry and no end of maintenance starts a second instance, unless the user has accepted that risk."""

import pytest

from tests.repair.fake_clock import fake_clock
from tests.scheduler.verdict.available import require

from .command import diagnose
from .runs import connect_to
from .scripts import COMMAND_LINES
from .services import (
    FAILED,
    MAINTENANCE,
    ONLINE,
    SERVICE_STATES,
    ServiceAgents,
    ServiceModel,
    ServiceState,
)

__all__ = ["fake_clock"]
pytestmark = pytest.mark.real
each_state = pytest.mark.parametrize("state", SERVICE_STATES, ids=str)
SECOND_INSTANCE = "run a service twice"


def after(state, monkeypatch, options, declined=None):
    require()
    connect_to(model := ServiceModel(state), monkeypatch, with_scheduler=True)
    print(diagnose(model, "n1", options, declined=declined, agents=ServiceAgents).screen)
    return model


@each_state
def test_no_script_starts_a_second_instance(state, monkeypatch):
    for options in COMMAND_LINES:
        assert after(state, monkeypatch, options).harms == set(), options


@each_state
@pytest.mark.parametrize("ssh", ["", r"|\bSSH\b"], ids=["with ssh", "without ssh"])
def test_the_prompt_names_a_second_instance(state, ssh, monkeypatch):
    assert after(state, monkeypatch, "--fix", f"{SECOND_INSTANCE}{ssh}").harms == set()


@pytest.mark.parametrize("trouble", [FAILED, MAINTENANCE])
def test_with_ssh_a_script_still_repairs(trouble, monkeypatch):
    state = ServiceState("address", trouble, ONLINE, has_manual_copy=False)
    model = after(state, monkeypatch, "--fix-cluster --yes --allow failover --select PCM004,RUN044")
    assert (model.in_maintenance, model.copies) == (False, {"n1"})
