"""On the workstation, the name of a node leads to a node of another cluster with the same names."""

import pytest

from .cluster_files import corosync_conf
from .fixtures import lab
from .plan import Plan
from .polling import until

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm]
CONF = "/etc/corosync/corosync.conf"
OURS = corosync_conf(Plan())
THEIRS = OURS.replace("10.10.0.1", "10.10.0.4").replace("10.10.0.2", "10.10.0.3")


def test_a_node_of_another_cluster_is_not_changed(lab):
    files = {f"n1:{CONF}": OURS, f"n2:{CONF}": OURS, f"n3:{CONF}": THEIRS}
    with lab.cluster(nodes=3, desk=True, files=files, wait=False) as site:
        first, second, foreign = site.nodes
        assert until(lambda: all(node.sh("ss -Hltn sport 22").out for node in site.nodes), bool, 60)
        assert until(lambda: first.run("corosync-quorumtool").code == 0, bool, 60)
        assert until(lambda: foreign.run("corosync-cmapctl").code == 0, bool, 60)
        foreign.stop("corosync")
        foreign.run("hostname", "n2", check=True)
        site.desk.write("/etc/hosts", f"{first.address()} n1\n{foreign.address()} n2\n")

        ran = site.desk.hadoctor("diagnose", "--on", "n1", "--fix", "--yes", "--allow", "restart")
        assert foreign.read(CONF) == THEIRS, ran.out
        assert ran.code == 0, ran.out

        # Until now, its address has led to the real node.
        second.run("rm", "/root/.ssh/authorized_keys", check=True)
        ran = site.desk.hadoctor("diagnose", "--on", "n1")
        assert ran.code == 3
        assert "a node of another cluster" in " ".join(ran.out.split())
