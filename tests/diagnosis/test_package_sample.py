"""The diagnosis of nodes on which corosync.conf was written while the package's sample cluster ran."""

from hadoctor.engine.registry import select_rules

from .test_network_faults import on_all, on_node, saved

RULES = select_rules("RUN294 RUN003 CLU005 PCM006".split())


def test_the_sample_file_is_the_only_cause():
    nodes = saved("package-sample")
    for (cause,) in on_node({"primary": nodes["primary"]}, RULES), on_all(nodes, RULES):
        assert "is still using the package's sample file" in cause.finding.finding.message
        assert "RUN061" in {reported.code for reported in cause.consequences}


def test_daemons_that_can_meet_with_one_id_are_a_conflict():
    nodes = saved("package-sample")
    for facts in nodes.values():
        facts["facts"]["RunningMap"]["keys"]["nodelist.node.0.ring0_addr"] = "10.10.1.1"
    codes = {reported.code for cause in on_all(nodes, RULES) for reported in cause.findings}
    assert "CLU005" in codes
    assert "RUN294" not in codes
