"""Nodes that only get a file under --fix-cluster."""

import pytest

from hadoctor.cli.targets import parse_targets
from hadoctor.repair.distribute import proposals

from .hosts import GOOD, cluster

HOSTS = cluster(GOOD, GOOD, None)


@pytest.mark.parametrize(
    "old", [{"python": (3, 9)}, {"release": parse_targets(["corosync=2.4"]).corosync}]
)
def test_plain_fix_only_points_to_it(old):
    hosts = [one._replace(**old) for one in HOSTS]
    (plain,), (everywhere,) = proposals(hosts), proposals(hosts, everywhere=True)
    assert (plain.transfers, "--fix-cluster" in plain.manual[0].why) == ((), True)
    assert ([one.node for one in everywhere.transfers], everywhere.manual) == (["n3"], ())
