"""What changed just before a real cluster broke."""

from __future__ import annotations

import json
import re
from functools import partial

import pytest

from .fixtures import lab
from .polling import until

__all__ = ["lab"]
pytestmark = pytest.mark.lab
CONF = "/etc/corosync/corosync.conf"
SHOP = {
    "/etc/shop/shop.conf": "port=80\npassword=hunter22x\n",
    "/etc/systemd/system/shop.service": "[Service]\n"
    "ExecStartPre=/bin/grep -q port=80 /etc/shop/shop.conf\nExecStart=/bin/sleep infinity\n",
}


def changes(node, *options):
    """Those of all causes, each as its node and its lines."""
    ran = node.hadoctor("diagnose", *options, "--format", "json", timeout=120)
    return [
        (lead["node"], "\n".join((lead["text"], *lead["details"])))
        for finding in json.loads(ran.out)["findings"]
        for lead in finding.get("leads", ())
        if lead["kind"] == "change"
    ]


def expect(pattern, node, *options):
    """The first change, which must match."""
    found = until(
        lambda: changes(node, *options), lambda some: some and re.search(pattern, some[0][1]), 90
    )
    assert found
    assert re.search(pattern, found[0][1]), found
    return found[0]


def healthy(cluster):
    one, two, _ = cluster.nodes
    for ask in (partial(one.hadoctor, "diagnose", "--all"), partial(two.hadoctor, "diagnose")):
        ran = until(ask, lambda ran: ran.code == 0, 90)
        assert ran.code == 0, ran.out
        assert not re.search("changed:|differs:", ran.out), ran.out


def rest(node):
    """Files that are written in the first seconds count as a part of the boot."""
    named = "$(($(date +%s) - $(stat -c %Z /etc/hostname)))"
    age = f"test $(ps -o etimes= -p 1) -gt 3 -a {named} -gt 3"
    assert until(lambda: node.sh(age).code, lambda code: code == 0) == 0


@pytest.mark.exhaustive
def test_an_edit_and_a_restart_before_a_node_went_missing(lab):
    with lab.cluster(nodes=3, ssh=True) as cluster:
        one, two, _ = cluster.nodes
        rest(two)
        two.sh(f"cp {CONF} {CONF}.bak; sed -i s/aes256/aes128/ {CONF}", check=True)
        two.restart("corosync")
        where, said = expect(f"^{CONF} was edited .*before .* corosync was restarted", one, "--all")
        assert where == "n2"
        assert "- crypto_cipher: aes256\n+ crypto_cipher: aes128" in said


@pytest.mark.exhaustive
def test_a_change_of_the_cib_before_a_resource_failed(lab):
    with lab.cluster(pacemaker=True, fencing=False) as cluster:
        one, two = cluster.nodes
        one.sh("crm_resource -r vip -p nic -v nosuch0", check=True)
        _, said = expect("^the CIB was changed by root with crm_resource on n1 .*before 'vip'", two)
        assert "'vip': nic is set to 'nosuch0'" in said


@pytest.mark.exhaustive
def test_a_change_of_the_cib_before_a_resource_stopped(lab):
    with lab.cluster(pacemaker=True, fencing=False) as cluster:
        one, two = cluster.nodes
        ban = '<rsc_location id="nowhere" rsc-pattern="web" node="{}" score="-INFINITY"/>'
        both = "".join(ban.replace("nowhere", f"not-{n}").format(n) for n in ("n1", "n2"))
        two.sh(f"cibadmin -M -c -o constraints -X '<constraints>{both}</constraints>'", check=True)
        _, said = expect(
            "^the CIB was changed by root with cibadmin on n2 .*before .* stopped", one
        )
        assert "not-n1" in said


@pytest.mark.exhaustive
def test_an_edit_before_a_service_failed(lab):
    with lab.cluster(nodes=1, pacemaker=True, full=True, fencing=False, files=SHOP) as cluster:
        (one,) = cluster.nodes
        one.sh("cp -p /etc/shop/shop.conf /etc/shop/shop.conf.orig", check=True)
        one.sh("sed -i 's/80/eighty/; s/hunter22x/other333y/' /etc/shop/shop.conf", check=True)
        shop = '<primitive id="shop" class="systemd" type="shop"/>'
        one.sh(f"cibadmin -C -o resources -X '{shop}'", check=True)
        found = until(lambda: changes(one), lambda some: "shop.conf" in str(some), 90)
        assert "/etc/shop/shop.conf was edited" in str(found)
        assert "- port=80" in str(found)
        assert not re.search("hunter22x|other333y", one.hadoctor("show", "facts").out)


@pytest.mark.exhaustive
def test_harmless_changes_on_one_node_and_its_reboot_give_nothing(lab):
    with lab.cluster(nodes=3, ssh=True) as cluster:
        two = cluster["n2"]
        two.sh("echo '192.0.2.9 printer' >> /etc/hosts", check=True)
        two.sh("sysctl -w net.ipv4.tcp_keepalive_time=60", check=True)
        two.sh(f"cp {CONF} {CONF}.bak; echo '# checked' >> {CONF}", check=True)
        healthy(cluster)
        two.power("reboot")
        cluster.wait_sound(90)
        healthy(cluster)
