"""Each repair is the same through the agent as on the node, and its steps work under Python 3.6."""

import json

import pytest

from tests import old_python
from tests.stacks.stack import HOST

from . import persistent
from .codes import group
from .fingerprint import changes
from .fixtures import lab
from .mending import Fixed
from .node import CHECKOUT
from .polling import until
from .repairs import FILES, FULL
from .repairs import HOST as OF_THE_HOST
from .repairs_cluster import LEFTOVERS
from .repairs_network import FIREWALL, FULL_FIREWALL, HOSTS

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
PACEMAKER = {"links": 2, "pacemaker": True}
TABLES = (
    (FILES + LEFTOVERS, PACEMAKER),
    (FIREWALL + HOSTS, {"links": 2}),
    (FULL + FULL_FIREWALL + OF_THE_HOST, {"full": True, "pacemaker": True, "chrony": True}),
)


def both_ways(node, code):
    python = old_python.needed() if node.plan.system == HOST else "/usr/bin/python3"
    command = (node.python, "-B", "-m", "tests.lab.both_ways", group(code), python)
    ran = node.run(*command, env={"PYTHONPATH": str(CHECKOUT)}, timeout=180, check=True)
    return json.loads(ran.out)


def same(node, code, notes=()):
    faulty = {}

    def attempt():
        faulty.update(node.fingerprint())
        return both_ways(node, code)

    # A fault may take a while to appear, like the rules of firewalld after its start.
    until(lambda: Fixed(node, "--dry-run", "-v").planned, lambda planned: group(code) in planned)
    found = until(attempt, lambda one: one["results"])
    assert found["remote"] == found["direct"], f"timeouts: {found['timeouts']}"
    assert (found["bypassed"], found["broken"]) == ([], [])
    assert found["results"]
    for begun, ended, expected, *why in found["results"]:
        assert (begun, ended) == ("waiting", expected), why
    assert [key for key in changes(faulty, node.fingerprint()) if key not in notes] == []


@pytest.mark.parametrize(
    ("mend", "options"),
    [pytest.param(mend, options, id=mend.name) for table, options in TABLES for mend in table],
)
def test_the_same_repair(lab, mend, options):
    node = lab.shared(**options)["n1"]
    if mend.persistent:
        persistent.unpack(node)
    node.sh(mend.inject, timeout=30)
    try:
        same(node, mend.code, mend.notes)
    finally:
        # A repair that was rolled back would not be planned again.
        node.sh(f"rm -rf /var/lib/hadoctor; {mend.clear}", timeout=30)


def test_a_password_in_the_cib_does_not_change_the_prediction(lab):
    """With stars in its place, the scheduler would restart the resource."""
    mend = next(one for one in LEFTOVERS if one.code == "CON002")
    with lab.cluster(**PACEMAKER) as cluster:
        node = cluster["n1"]
        node.sh(
            'cibadmin --create --scope resources --xml-text \'<primitive id="secret" class="ocf"'
            ' provider="pacemaker" type="Dummy"><instance_attributes id="s"><nvpair id="s-p"'
            ' name="passwd" value="Tr0ub4dor-3"/></instance_attributes></primitive>\''
            f" && crm_resource --wait; {mend.inject}",
            timeout=60,
        )
        assert "Tr0ub4dor-3" in node.sh("cibadmin --query").out
        same(node, mend.code, mend.notes)
