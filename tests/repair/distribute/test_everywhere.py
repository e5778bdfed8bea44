"""Nodes that only get a file under --fix-cluster."""

import pytest

from hadoctor.cli.targets import parse_targets
from hadoctor.repair.choose.copies import proposals
from hadoctor.repair.permit.permissions import Scope, permission_for

from .hosts import GOOD, cluster

HOSTS = cluster(GOOD, GOOD, None)


@pytest.mark.parametrize(
    "old", [{"python": (3, 9)}, {"release": parse_targets(["corosync=2.4"]).corosync}]
)
def test_plain_fix_only_points_to_it(old):
    hosts = [one._replace(**old) for one in HOSTS]
    (proposal,) = proposals(hosts)
    plain, everywhere = (
        permission_for(scope, is_reviewed=False).copies(proposal, hosts)
        for scope in (Scope.FILES, Scope.CLUSTER)
    )
    assert (plain.transfers, "--fix-cluster" in plain.manual[0].why) == ((), True)
    assert ([one.node for one in everywhere.transfers], everywhere.manual) == (["n3"], ())
