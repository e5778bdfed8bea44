from types import SimpleNamespace

import pytest

from hadoctor.collect.remote.errors import explain_login_failure
from hadoctor.collect.remote.missed_nodes import describe_missed_node
from hadoctor.collect.remote.route import SshRoute
from hadoctor.facts.node.cluster import ClusterState


@pytest.mark.parametrize("is_member", [True, False])
def test_the_power_of_a_member_is_not_suspected(is_member):
    silence = explain_login_failure(SshRoute("n2"), "Connection timed out")
    nodes = (SimpleNamespace(name="n2", online=is_member),)
    state = ClusterState(**dict.fromkeys(ClusterState._fields) | {"nodes": nodes})
    node = describe_missed_node("n2", silence, [{ClusterState: state}], "")
    assert ("power" in node.hint) != is_member
