"""A diagnosis leaves no line in the log of corosync, and reads the real inputs of the scheduler."""

from __future__ import annotations

import pytest

from .faults import CONF
from .fixtures import lab
from .test_what_changed import expect

__all__ = ["lab"]
pytestmark = pytest.mark.lab
LOG = "/var/log/corosync/corosync.log"


@pytest.mark.exhaustive
def test_the_log_of_a_stopped_corosync_stays_as_it_is(lab):
    with lab.cluster(nodes=1, full=True) as cluster:
        (one,) = cluster.nodes
        one.stop("corosync")

        def exits():
            return one.sh(f"(cat {LOG}; journalctl) | grep -c 'exiting normally'").out

        before = exits()
        assert "start corosync" in one.hadoctor("diagnose").out
        assert exits() == before
        one.run("corosync", "-t", "-c", CONF, check=True)
        assert exits() != before


@pytest.mark.exhaustive
def test_a_change_of_the_cib_without_its_backups(lab):
    with lab.cluster(pacemaker=True, fencing=False, ssh=True) as cluster:
        cluster["n1"].sh("crm_resource -r vip -p nic -v nosuch0", check=True)
        expect("^the CIB was changed", cluster["n1"])
        for node in cluster.nodes:
            node.sh("rm /var/lib/pacemaker/cib/cib-*", check=True)
        # Only the designated controller has inputs, and the other node asks it over ssh.
        (other,) = (one for one in cluster.nodes if one.sh("ls /var/lib/pacemaker/*/pe-*").code)
        _, said = expect("^the CIB was changed.* by root with crm_resource on n1", other, "--all")
        assert "'vip': nic is set to 'nosuch0'" in said
