"""One fault at a time in a running cluster: the right rule comes first among the causes, and no
other finding is false. Afterwards the cluster is healthy, and diagnose finds nothing."""

from __future__ import annotations

import json
import re
from functools import partial

import pytest

from tests.tiers import by_tier

from . import pasting
from .cluster import Cluster
from .codes import group
from .faults import CLUSTER, DAEMONS, FILES, HOSTS, NETWORK, Fault
from .fixtures import cluster, lab
from .node import Node
from .polling import until

__all__ = ["cluster", "lab"]
pytestmark = pytest.mark.lab
FAULTS = pytest.mark.parametrize(
    "fault",
    by_tier(FILES + HOSTS + CLUSTER + DAEMONS + NETWORK, pytest.mark.debian13),
    ids=lambda f: f.name,
)

TITLE = "(?:probable cause|found|in the configuration|in the logs)"


class Said:
    """The output of diagnose on a node."""

    def __init__(self, node: Node) -> None:
        done = node.hadoctor("diagnose", "-v", "--color", "never", "--output", "json=/tmp/report")
        self.text = re.sub(r"(?m)^not checked:\n(?:.+\n)+", "", done.out)
        """The whole report, except for the skipped checks, whose codes would look like findings."""
        report = json.loads(node.read("/tmp/report"))
        self.broken = report["broken"]
        real = [f for f in report["findings"] if f["severity"] != "info"]
        self.codes = {group(f["code"]) for f in real}
        self.errors = {group(f["code"]) for f in real if f["severity"] == "error"}
        self.first = group(real[0]["code"]) if real else ""
        shown = re.search(rf"^{TITLE}:\n.*?\b([A-Z]+[0-9]{{3}}) ", self.text, re.MULTILINE)
        self.shown = shown[1] if shown else ""
        """The code of the first finding in the output."""


def until_first(node: Node, code: str) -> Said:
    """Repeat diagnose until this is the probable cause."""
    said = until(lambda: Said(node), lambda said: code in (said.first, said.shown))
    pasting.current.check(node, said.codes)
    return said


@FAULTS
def test_the_cause_comes_first(cluster: Cluster, fault: Fault) -> None:
    cluster[fault.on].sh(fault.inject, timeout=30)
    try:
        said = until_first(cluster[fault.seen], fault.code)
    finally:
        cluster[fault.on].sh(fault.clear, timeout=30)
    assert fault.code in (said.first, said.shown), said.text
    assert not said.broken
    assert said.errors <= {group(fault.code), *fault.also}, said.text


def test_the_address_of_the_cluster_is_gone(cluster: Cluster) -> None:
    """It has no monitor: one could bring the address back before diagnose looks."""
    first, address = cluster["n1"], "10.10.0.101"
    resource = (
        '<primitive id="unwatched" class="ocf" provider="heartbeat" type="IPaddr2">'
        '<instance_attributes id="unwatched-parameters">'
        f'<nvpair id="unwatched-ip" name="ip" value="{address}"/>'
        "</instance_attributes></primitive>"
    )
    first.sh(
        f"cibadmin -C -o resources -X '{resource}' && crm_resource --wait", timeout=60, check=True
    )
    try:
        # Pacemaker 2.1.5 ends the wait, and names the node, while the start is still pending.
        started = "//lrm_resource[@id='unwatched']/lrm_rsc_op[@operation='start'][@rc-code='0']"
        assert until(lambda: first.run("cibadmin", "-Q", "--xpath", started).code == 0, bool, 60)
        node = cluster[first.sh("crm_resource -Q -W -r unwatched", check=True).out.strip()]
        node.sh(f"ip addr del {address}/24 dev eth0", check=True)
        said = Said(node)
    finally:
        first.sh("crm_resource -r unwatched --meta -p target-role -v Stopped", check=True)
        first.sh(
            "crm_resource --wait && crm_resource -D -t primitive -r unwatched",
            timeout=60,
            check=True,
        )
    assert said.shown == "RUN050", said.text


@pytest.mark.exhaustive
def test_an_agent_of_ones_own_is_no_mistake(cluster: Cluster) -> None:
    folder = "/usr/lib/ocf/resource.d/heartbeat"
    for node in cluster.nodes:
        node.sh(f"cp {folder}/Dummy {folder}/dummy", check=True)
    crm = "crm -F configure primitive x ocf:heartbeat:dummy op monitor interval=10s timeout=20s"
    cluster["n1"].sh(f"{crm}; crm_resource --wait", timeout=60)
    try:
        said = Said(cluster["n1"])
    finally:
        clear = "crm resource stop x; crm_resource --wait; crm -F configure delete x"
        cluster["n1"].sh(clear, timeout=30)
        for node in cluster.nodes:
            node.sh(f"rm {folder}/dummy")
    assert not said.errors, said.text


@pytest.mark.debian13
def test_afterwards_nothing_is_found(cluster: Cluster) -> None:
    cluster.wait_sound(60)
    for node in cluster.nodes:
        # The log still mentions the links that were down.
        node.sh(": > /var/log/corosync/corosync.log", check=True)
        said = until(partial(Said, node), lambda said: not said.codes)
        assert not said.codes, said.text
