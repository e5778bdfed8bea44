"""The real journal, across restarts."""

import json

import pytest

from .fixtures import lab
from .polling import until

__all__ = ["lab"]
pytestmark = pytest.mark.lab
FLOOD = """echo $$ > /sys/fs/cgroup/system.slice/corosync.service/cgroup.procs
{ seq 5500; echo 'Digest does not match'; sleep 1; } | systemd-cat -t corosync"""


def found(node):
    report = json.loads(node.hadoctor("diagnose", "--format=json", "--select=RUN009").out)
    return {one["code"]: one["severity"] for one in report["findings"]}


@pytest.mark.exhaustive
def test_restarts_a_kill_and_a_flood(lab):
    with lab.cluster(full=True) as cluster:
        one = cluster["n1"]
        one.restart("corosync")
        assert found(one) == {}

        one.kill("corosync")
        until(lambda: one.sh("systemctl is-failed corosync").code, lambda code: code == 0)
        one.start("corosync")
        assert until(lambda: found(one), bool) == {"RUN250": "info"}
        one.write("/tmp/facts.json", one.hadoctor("show", "facts").out)
        told = one.hadoctor("diagnose", "-v", "/tmp/facts.json").out
        assert "corosync on n1 was killed (signal KILL)" in told

        one.sh(FLOOD, check=True)
        assert "RUN037" in until(lambda: found(one), lambda codes: "RUN037" in codes)
