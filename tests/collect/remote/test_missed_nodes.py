from types import SimpleNamespace

import pytest

from hadoctor.collect.remote.errors import explain_login_failure
from hadoctor.collect.remote.missed_nodes import describe_missed_node, with_other_node_hint
from hadoctor.collect.remote.route import SshRoute
from hadoctor.facts.node.cluster import ClusterState


@pytest.mark.parametrize("is_member", [True, False])
def test_the_power_of_a_member_is_not_suspected(is_member):
    silence = explain_login_failure(SshRoute("n2"), "Connection timed out")
    nodes = (SimpleNamespace(name="n2", online=is_member),)
    state = ClusterState(**dict.fromkeys(ClusterState._fields) | {"nodes": nodes})
    node = describe_missed_node("n2", silence, [{ClusterState: state}], "")
    assert ("power" in node.hint) != is_member
    guessed = describe_missed_node("n2", silence, [{ClusterState: state}], "a,HOST")
    assert guessed.all_named == ("a,HOST" if is_member else "")


@pytest.mark.parametrize(
    ("error", "helps"), [("Connection timed out", True), ("Permission denied (publickey)", False)]
)
def test_another_node_will_do_if_the_named_one_is_off(error, helps):
    node = explain_login_failure(SshRoute("n1"), error).as_unreachable("n1")
    assert with_other_node_hint(node).hint.endswith("; or name another node with --on") is helps
