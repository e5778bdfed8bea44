"""A CIB with its status is a cluster, with and without Pacemaker's own tools."""

import bz2
from pathlib import Path

import pytest

from hadoctor.diagnosis import pasted_nodes
from hadoctor.diagnosis.input_files import read_inputs
from hadoctor.diagnosis.pasted_nodes import pasted_members
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import by_resource
from hadoctor.scheduler import simulate

CIB = (Path(__file__).parents[3] / "fixtures/nodes/cib-with-mixed-states.xml").read_bytes()


@pytest.mark.real
@pytest.mark.parametrize("installed", [True, False])
def test_an_input_of_the_scheduler(installed, tmp_path, monkeypatch):
    if not installed:
        monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    elif not simulate.find_program():
        pytest.skip("crm_simulate is not installed")
    monkeypatch.setattr(pasted_nodes, "_run_scheduler", pasted_nodes._run_scheduler.__wrapped__)
    path = tmp_path / "pe-input-12.bz2"
    path.write_bytes(bz2.compress(CIB))
    (node,) = pasted_members(read_inputs([str(path)], b"").parts, lambda targets: targets, 0.0)
    state = node.facts.get(ClusterState)
    failed = {one.id for one in by_resource(state) if any(c.failed for c in one.instances)}
    assert failed == {"web_1", "stuck", "slow", "volume"}
    # Only the scheduler numbers the copies of a cloned group.
    assert any("base:0" in one.parents for one in state.resources) == installed
