"""States of the model, drawn by a seed, end in the same way on a real cluster."""

import random

import pytest

from hadoctor.facts.node.files import AUTHKEY
from hadoctor.repair.work.actions import CONF
from tests.lab.everyday import KNET
from tests.lab.fixtures import lab
from tests.lab.from_outside import LIMIT, START, STOP
from tests.lab.test_dormant_differences import boots, fix, members, resources
from tests.lab.test_fix_without_ssh import is_active
from tests.repair.fake_clock import stop_time
from tests.repair.states import runs
from tests.repair.states.model import Model
from tests.repair.states.state import CLOSED_PORT, DROP_RULE, EDITS, RESTARTS, RUNS, STATES

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
DRAWN = random.Random(1).sample([(state, ssh) for state in STATES for ssh in (True, False)], 10)
STORED = "CIB_file=/var/lib/pacemaker/cib/cib.xml"


def predicted(state, ssh):
    with pytest.MonkeyPatch.context() as monkeypatch:
        stop_time(monkeypatch)
        runs.connect_to(model := Model(state), monkeypatch)
        for name in ["n1"] if ssh else state.names:
            runs.fix(model, name, ssh=ssh)
    return [len(node.members) * node.runs("corosync") for node in model.nodes.values()]


def make(cluster, state):
    stopping = [node for node in cluster.nodes if state.daemon_of(node.name) != RUNS]
    for command in ("systemctl stop pacemaker", STOP):
        for node in stopping:
            node.sh(command, timeout=LIMIT, check=True)
    key = random.Random(2).randbytes(256).hex().upper()
    for node in cluster.nodes:
        for fault in state.faults_of(node.name):
            if fault in EDITS:
                node.write(CONF, EDITS[fault](node.read(CONF)))
            elif fault == CLOSED_PORT:
                node.sh(f"iptables {DROP_RULE}", check=True)
            else:
                node.sh(
                    f"echo {key} | basenc -d --base16 > {AUTHKEY}"
                    if fault == "new key"
                    else f"rm {AUTHKEY}",
                    check=True,
                )
    if state.has_newer_cib:
        cluster["n2"].sh(f"{STORED} cibadmin --erase --force", check=True)
    for node in stopping:
        if state.daemon_of(node.name) == RESTARTS:
            node.sh(START, timeout=LIMIT)


@pytest.mark.parametrize(("state", "ssh"), DRAWN, ids=str)
def test_the_nodes_end_with_the_predicted_members(lab, state, ssh):
    # With fencing, the nodes that restart without n2 would fence it before hadoctor runs.
    # So would those that lose it behind a firewall.
    has_fencing = state.others != RESTARTS and CLOSED_PORT not in state.faults
    with lab.cluster(nodes=state.size, fencing=has_fencing, **KNET) as cluster:
        before, configured = boots(cluster), resources(cluster["n1"])
        make(cluster, state)
        for node in cluster.nodes[:1] if ssh else cluster.nodes:
            assert "FAILED" not in fix(node, *["--all"] * ssh, ssh=ssh).text
        seen = [is_active(node, "corosync") and members(node) for node in cluster.nodes]
        assert (seen, boots(cluster)) == (predicted(state, ssh), before)
        if ssh:
            cluster.wait_sound(LIMIT)
            assert resources(cluster["n2"]) == configured
