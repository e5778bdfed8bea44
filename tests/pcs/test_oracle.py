"""The oracle reports what pcs does, and keeps it away from the machine."""

import pytest

from .oracle import difference

pytestmark = pytest.mark.real


def test_commands_change_the_cib_until_the_run_ends(pcs):
    create = "pcs resource create a ocf:heartbeat:Dummy"
    ran = pcs.run([create, create])
    assert [result.code for result in ran.results] == [0, 1], ran.errors
    assert "already exists" in ran.errors
    shown = pcs.config(ran.configuration)
    assert "Resource: a" in shown.stdout, shown
    assert "-    primitive" in difference(ran.cib, pcs.run([]).cib)
    renamed = ran.cib.replace("a-monitor", "other")
    assert difference(ran.cib, renamed)
    assert not difference(ran.cib, renamed, ids=False)


def test_setup_writes_only_its_file(pcs):
    ran = pcs.run(["cluster setup c n1 addr=127.0.0.1 --corosync_conf corosync.conf"])
    assert ran.accepted, ran.errors
    assert "ring0_addr: 127.0.0.1" in ran.files["corosync.conf"]
