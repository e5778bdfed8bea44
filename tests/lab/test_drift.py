"""`plan --fail-on change` compares the files with all nodes of a real cluster."""

import json

import pytest

from .faults import CONF
from .fixtures import lab  # noqa: F401 a fixture

pytestmark = pytest.mark.lab


def test_drift_is_found_in_the_cib_a_file_and_a_daemon(lab):  # noqa: F811 pytest passes fixtures by name
    with lab.cluster(pacemaker=True, ssh=True) as cluster:
        first, second = cluster.nodes
        export = f"mkdir /run/git && cd /run/git && cp {CONF} . && crm configure show > cluster.crm"
        first.sh(export, check=True, timeout=60)

        def drift(*options):
            done = first.hadoctor("plan", "/run/git", "--fail-on=change", "--format=json", *options)
            differences = json.loads(done.out)["drift"]["differences"]
            return done.code, {(entry["in"], *entry["nodes"]) for entry in differences}

        assert drift("--all") == (0, set())
        assert drift() == (3, set())

        original = second.read(CONF)
        second.write(CONF, original.replace("token: 1000", "token: 1500"))
        assert drift("--all") == (1, {("corosync.conf", "n2")})

        first.run("corosync-cfgtool", "-R", check=True)
        second.write(CONF, original)
        first.run("crm_attribute", "--name", "batch-limit", "--update", "7", check=True)
        assert drift("--on", "n1,n2") == (1, {("running-corosync", "n2"), ("cib", "n1", "n2")})
