"""What corosync and its quorum device say about themselves decides which repair is offered."""

import pytest

from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.services import Service, Services
from hadoctor.facts.node.votequorum import QdeviceState, QuorumState, Voter
from hadoctor.repair.plan.planners.quorum_device import RESTART_DEVICE
from hadoctor.repair.work.actions import DEVICE
from tests.repair.fake_clock import fake_clock
from tests.repair.tables import table

from .planned import planned
from .states import runs
from .states.model import Model
from .states.state import STOPS, State
from .test_later_effects import NOTHING

__all__ = ["fake_clock"]


@pytest.mark.parametrize("ssh", [True, False])
@pytest.mark.parametrize("error", ["", "parser error: /etc/corosync/uidgid.d/x:3: no such group"])
def test_no_start_is_offered_that_corosync_would_refuse(monkeypatch, error, ssh):
    def probe(node, plain=runs.probe):
        snapshot = plain(node)
        stack = snapshot.facts[Stack]._replace(conf_error=error)
        return snapshot._replace(facts={**snapshot.facts, Stack: stack})

    monkeypatch.setattr(runs, "probe", probe)
    runs.connect_to(model := Model(State(2, (), False, STOPS, STOPS)), monkeypatch)
    assert bool(runs.fix(model, "n1", ssh=ssh).shown) == (not error)


@table("state, unit, flags, is_offered", {
    "it has no vote": ("Connect failed", "active", "A,NV,NMW", True),
    "it votes without its server": ("Connect failed", "active", "A,V,NMW", False),
    "it is connected": ("Connected", "active", "A,NV,NMW", False),
    "it is stopped": ("Connect failed", "inactive", "NR", False),
})  # fmt: skip
def test_when_to_propose_a_restart_of_the_quorum_device(state, unit, flags, is_offered):
    device = QdeviceState("Net", state, "10.0.0.9:5403")
    services = Services((Service(DEVICE, True, "enabled", unit),))
    quorum = QuorumState(True, nodeid=1, voters=(Voter(1, 1, flags), Voter(0, 1)))
    plan = planned(NOTHING, device, quorum, services)
    restarts = [repair for repair in plan.repairs if RESTART_DEVICE in repair.steps]
    assert [repair.is_proposed for repair in restarts] == [True] * is_offered
