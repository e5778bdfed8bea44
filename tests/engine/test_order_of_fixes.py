"""Two fixes of one mistake are not both applied."""

from hadoctor.engine.fix import fix, make_checker
from hadoctor.engine.registry import select_rules
from hadoctor.finding import Applicability
from hadoctor.target import DEFAULT_TARGETS
from tests.repair.fake_cluster import conf


def test_a_misspelt_key_is_not_also_added():
    check = make_checker("corosync.conf", select_rules(["COR005", "QUO001"]), DEFAULT_TARGETS)
    kinds = frozenset({Applicability.SAFE, Applicability.UNSAFE})
    assert fix(conf(2, "two_nodes: 1"), check, kinds).data == conf(2, "two_node: 1")
