"""Whole answers: diagnose names the cause and its reason, and the command that it prints ends the fault."""

from __future__ import annotations

import re

import pytest

from .cluster import Cluster
from .fixtures import cluster, lab
from .lab import Lab
from .polling import until
from .terminal import on_a_terminal
from .test_faults import Said, until_first

__all__ = ["cluster", "lab"]
pytestmark = [pytest.mark.lab, pytest.mark.exhaustive]
AGENT = "/usr/sbin/fence_lab"
DUMMY = "/usr/lib/ocf/resource.d/heartbeat/Dummy"


def command(said: Said, label: str = "fix") -> str:
    """The command at the end of the first line with this label."""
    found = re.search(rf"= {label}: .*: (\w.*)", said.text)
    assert found, said.text
    return found[1]


def test_a_fence_device_that_refuses(cluster: Cluster) -> None:
    one, two = cluster.nodes
    good = one.read(AGENT)
    one.sh(
        "crm_resource -r web --move -N n2; crm_resource --wait; crm_resource -r web --clear",
        timeout=60,
    )
    asks = 'ask({"action": action,'
    one.write(AGENT, good.replace(asks, f'sys.exit("wrong password") or {asks}'), 0o755)
    two.kill("corosync")
    try:
        said = until(lambda: Said(one), lambda said: "wrong password" in said.text)
    finally:
        one.write(AGENT, good, 0o755)
    assert (said.shown, "wrong password" in said.text) == ("RUN056", True), said.text
    assert "with 'fence-n2' failed" in said.text
    assert "RUN077 vip and app are down until 'n2' is fenced" in said.text
    one.sh(command(said, "or"), timeout=60, check=True)
    cluster.wait_sound(60)


def test_a_node_that_is_fenced_again_and_again(cluster: Cluster) -> None:
    """Its agent cannot be executed, so each stop fails, also after a reboot."""
    one, two = cluster.nodes
    one.sh("crm resource move web n2; crm_resource --wait; crm resource clear web", timeout=60)
    two.sh(f"chmod 644 {DUMMY}", check=True)
    said = until(
        lambda: Said(one), lambda said: said.shown == "RUN057" and "RUN029" in said.text, limit=90
    )
    assert "n2 will be fenced: app failed there" in said.text
    assert one.sh(command(said), timeout=30).code == 0, said.text
    # That ends it, so the node can be repaired.
    said = until(lambda: Said(one), lambda said: f"owner of {DUMMY}" in said.text)
    two.sh(f"chmod 755 {DUMMY}", check=True)
    assert said.shown == "RUN044", said.text
    one.sh(command(said), timeout=60, check=True)
    one.sh("crm_attribute --node=n2 --name=maintenance --delete", check=True)
    cluster.wait_sound(60)


def test_no_key_is_needed_for_a_transport_without_encryption(cluster: Cluster) -> None:
    one = cluster.nodes[0]
    conf, key = "/etc/corosync/corosync.conf", "/etc/corosync/authkey"
    one.sh(f"mv {key} /tmp/key; cp {conf} /tmp/conf; sed -i s/knet/udpu/ {conf}", check=True)
    try:
        said = Said(one)
    finally:
        one.sh(f"mv /tmp/key {key}; cat /tmp/conf > {conf}", check=True)
    assert (said.shown, "SEC005" in said.codes) == ("TOT005", False), said.text


def test_an_address_without_a_network(cluster: Cluster) -> None:
    one = cluster.nodes[0]
    change = "ip addr del 10.10.1.1/{} dev eth1; ip addr add 10.10.1.1/{} dev eth1"
    one.sh(change.format(24, 32), check=True)
    try:
        said = until_first(one, "NET019")
    finally:
        one.sh(change.format(32, 24), check=True)
    assert "10.10.1.1 has the netmask /32" in said.text
    assert "= fix: give 10.10.1.1 the netmask of its network" in said.text


def test_full_shared_memory_is_not_full_of_logs(cluster: Cluster) -> None:
    one = cluster.nodes[0]
    one.sh("head -c 1G /dev/zero > /dev/shm/fill")
    try:
        printed = until(
            lambda: one.hadoctor("diagnose", "--fix", "--dry-run").out,
            lambda text: "free disk space on /dev/shm" in text,
        )
        (command,) = re.findall(r"\$ (ls .*)", printed)
        assert "fill" in one.sh(command, check=True).out
    finally:
        one.run("rm", "/dev/shm/fill")
    assert "journalctl --vacuum" not in printed


def test_an_address_that_nobody_watches(cluster: Cluster) -> None:
    one = cluster.nodes[0]
    cluster.wait_sound(60)
    monitor = '<op id="vip-monitor" name="monitor" interval="10s" timeout="20s"/>'
    one.sh(f"cibadmin --delete --xml-text '{monitor}'; crm_resource --wait", timeout=60, check=True)
    holder = cluster[one.sh("crm_resource -W -r vip", check=True).out.split()[-1]]
    holder.sh("ip addr del 10.10.0.100/24 dev eth0", check=True)
    try:
        said = until_first(holder, "RUN006")
        assert said.shown == "RUN050", said.text
        holder.sh(command(said), timeout=60, check=True)
        assert "10.10.0.100" in holder.sh("ip addr show dev eth0").out
    finally:
        where = "//primitive[@id='vip']/operations"
        one.run("cibadmin", "--create", "--xpath", where, "--xml-text", monitor)


class TestFull:
    """With systemd, a time service and Pacemaker."""

    @pytest.fixture
    def cluster(self, lab: Lab) -> Cluster:
        return lab.shared(full=True, pacemaker=True, chrony=True)

    def test_a_daemon_that_exits_at_its_start(self, cluster: Cluster) -> None:
        """Its last words are in no list of known messages."""
        two = cluster.nodes[1]
        folder = "/run/systemd/system/corosync.service.d"
        two.sh(
            f"mkdir -p {folder}; printf '[Service]\\nLimitNOFILE=12\\n' > {folder}/lab.conf;"
            " systemctl daemon-reload; systemctl restart corosync",
            timeout=60,
        )
        try:
            said = until_first(two, "RUN001")
        finally:
            two.sh(f"rm -r {folder}; systemctl daemon-reload", check=True)
        assert f"{folder}/lab.conf: LimitNOFILE=12" in said.text
        assert "Too many open files" in said.text
        assert re.search("= fix: .*hadoctor diagnose --fix", said.text), said.text
        print(on_a_terminal(two, "diagnose", "--fix", "--select", "RUN001"))
        cluster.wait_sound(60)


def test_packets_that_arrive_in_one_direction_only(lab: Lab) -> None:
    cluster = lab.shared()
    one, two = cluster.nodes
    cluster.switch.drop('iifname "n1e0" oifname "n2e0" udp dport 5405')
    words = "n2: its packets arrive here, but ours do not arrive there"
    try:
        # The link goes down before the node leaves, and that finding has the same words.
        said = until(lambda: Said(one), lambda said: said.shown == "RUN029" and words in said.text)
        other = until(lambda: Said(two), lambda said: said.shown == "RUN029")
    finally:
        cluster.switch.heal()
    assert (said.shown, words in said.text) == ("RUN029", True), said.text
    assert re.search(r"\d+ pings sent, \d+ answered", said.text)
    assert other.shown == "RUN029"
    assert "packets arrive" not in other.text
