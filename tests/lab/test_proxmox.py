"""The procedures for Proxmox VE, typed on nodes that run its cluster file system."""

import shlex

import pytest

from hadoctor.facts.node.proxmox_ve import PROXMOX_CONF as SHARED
from tests.disks import show

from .cluster_files import corosync_conf
from .faults import CONF
from .fixtures import lab
from .plan import Plan
from .procedures.case import Case, followed
from .proxmox.site import REAL_PMXCFS as PMXCFS

__all__ = ["lab"]
pytestmark = [
    pytest.mark.lab,
    pytest.mark.exhaustive,
    pytest.mark.skipif(not PMXCFS, reason="Debian has no pmxcfs: set HADOCTOR_PMXCFS"),
]

TOTEM = "totem {\n    config_version: 5\n    interface {\n        linknumber: 0\n    }"
FILES = {CONF: corosync_conf(Plan(nodes=3)).replace("totem {", TOTEM)}
REJECTED = "s/ version: 2/ version: 1/"
MEMBERS = "/etc/pve/.members"
ALL_ONLINE = f"until grep -c '\"online\": 1' {MEMBERS} | grep -qx 3; do sleep 1; done"


def shared(change):
    script = f"s/config_version: 5/config_version: 6/; {change}"
    edit = f"sed '{script}' {SHARED} > {SHARED}.new; mv {SHARED}.new {SHARED}; sleep 3"
    return Case("procedures.conf.errors", SHARED, edit, peers=(f"file {CONF}", "file /etc/pve/"))


def local(then, fails):
    edit = f"sed -i '{REJECTED}' {CONF}; {then}"
    return Case("procedures.conf.errors", "corosync.conf", edit, (f"cp {SHARED}",), fails=(fails,))


CASES = {
    "quorate": shared("/provider/a two_node: 1"),
    "read-only": shared("/provider/a expected_votes: 9"),
    "rejected-everywhere": shared(REJECTED),
    "rejected-here": local("true", "sha256sum"),
}


@pytest.mark.parametrize("name", CASES)
def test_followed(lab, name):
    with lab.cluster(nodes=3, full=True, ssh=True, chrony=True, files=FILES) as cluster:
        show((node.pid for node in cluster.nodes), "/dev/fuse", "/dev/fuse")
        for node in cluster.nodes:
            node.sh(f"mkdir /etc/pve /var/lib/pve-cluster; {shlex.quote(PMXCFS)}", check=True)
        cluster["n1"].sh("until touch /etc/pve/ready; do sleep 1; done", check=True, timeout=30)
        followed(cluster, CASES[name]._replace(check=f"{ALL_ONLINE}; cmp {SHARED} {CONF}"))
