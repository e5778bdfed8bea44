"""From a workstation, with sudo, one run repairs each kind of everyday fault on the production site.
All tests share one site, and the last one changes its transport."""

from __future__ import annotations

import base64
import re
import time
from collections.abc import Iterator
from itertools import permutations

import pytest

from . import production
from .administrator import in_a_script, sh
from .cluster import Cluster
from .everyday import two_node_is_missing_during_patching
from .faults import CONF, KEY
from .fixtures import lab
from .inside import Result
from .judge import Observed, harm_of_repair, harm_on_a_terminal, observe
from .lab import Lab
from .layout import LIMIT, everywhere
from .mishaps import NEW_KEY, START, STOP, edit, starts_after
from .node import Node
from .production import ADMIN, PASSWORD
from .state import at_rest
from .terminal import always_yes
from .traces import journal, logins, places_of

__all__ = ["lab"]
pytestmark = pytest.mark.lab
ON = ("--on", f"{ADMIN}@n1,{ADMIN}@n2")
FIX = ("diagnose", *ON, "--fix")
MOST_LOGINS = 6
SLOW_LOGIN = 15
"""Seconds that a login must take to count as slow."""
FIREWALL_CMD = "/usr/bin/firewall-cmd"
LOCKS_OUT = f"""\
#!/bin/sh
case "$*" in
*--permanent*) ;;
*--add-*) {FIREWALL_CMD}.real --quiet --remove-service=ssh && touch /run/was-locked-out;;
*--remove-*) {FIREWALL_CMD}.real --quiet --add-service=ssh;;
esac
exec {FIREWALL_CMD}.real "$@"
"""
"""With this firewall-cmd, a new rule displaces that for ssh. Open connections go on working."""
GROUP, OTHER_GROUP = "239.192.10.1", "239.192.10.2"
TO_MULTICAST = edit(
    r"/crypto_/d; s/transport: knet/transport: udp"
    rf"\n    interface {{\n        linknumber: 0\n        mcastaddr: {GROUP}\n    }}/"
)


@pytest.fixture(scope="module")
def site(lab: Lab) -> Iterator[Cluster]:
    with production.site(lab) as cluster:
        yield cluster


@pytest.fixture
def cluster(site: Cluster) -> Cluster:
    site.wait_sound()
    return site


def assert_works(cluster: Cluster, repaired: Observed) -> None:
    assert not repaired.admits_failure
    assert (cluster.sound(), repaired.after.web_status) == ([], 200)


def repair(cluster: Cluster) -> Observed:
    """Agrees to everything on a terminal. That must do no harm, and leave a healthy cluster."""
    repaired = observe(cluster, cluster.desk, *FIX, policy=always_yes)
    assert harm_on_a_terminal(repaired) == []
    assert_works(cluster, repaired)
    return repaired


def key_of(node: Node) -> bytes:
    return base64.b64decode(node.run("base64", KEY, check=True).out)


def firewall_of(node: Node) -> tuple[str, ...]:
    """Returns the running and the saved settings."""
    commands = ("firewall-cmd --list-all", "firewall-cmd --permanent --list-all")
    return tuple(node.sh(command, timeout=LIMIT, check=True).out for command in commands)


def change_firewall(node: Node, options: str) -> None:
    sh(node, f"firewall-cmd {options}", f"firewall-cmd --permanent {options}")


def with_askpass(desk: Node, password: str, *arguments: str) -> Result:
    desk.write("/root/askpass", f"#!/bin/sh\necho {password}\n", 0o700)
    return desk.run("hadoctor", *arguments, env={"SUDO_ASKPASS": "/root/askpass"}, timeout=LIMIT)


def test_only_the_administrator_can_log_in_and_only_from_the_desk(cluster: Cluster) -> None:
    ssh = ("ssh", "-oBatchMode=yes", "-oStrictHostKeyChecking=no", "-oUserKnownHostsFile=/dev/null")
    assert cluster.desk.run(*ssh, f"{ADMIN}@n2", "sudo", "whoami").out == "root\n"
    for machine, user in (cluster.desk, "root"), (cluster["n1"], "root"), (cluster["n1"], ADMIN):
        name = "n2" if machine is cluster.desk else "node2"
        assert "Permission denied" in machine.run(*ssh, f"{user}@{name}", "true").err


@pytest.mark.exhaustive
def test_a_missed_member_gets_the_form_with_all_nodes(cluster: Cluster) -> None:
    ran = in_a_script(cluster.desk, "diagnose", "--on", f"{ADMIN}@n1")
    assert ran.code == 3
    assert f"--on {ADMIN}@n1,{ADMIN}@HOST" in ran.out
    assert "power" not in ran.out


@pytest.mark.exhaustive
def test_two_small_repairs_take_few_logins(cluster: Cluster) -> None:
    node = cluster["n2"]
    sh(node, f"chmod 644 {KEY}", "systemctl stop chrony")
    production.set_sudo(cluster, needs_password=True)
    began = time.time()
    try:
        repair(cluster)
    finally:
        production.set_sudo(cluster, needs_password=False)
    sh(node, f"test $(stat -c %a {KEY}) = 400", "chronyc waitsync 30 0 0 1")
    # The first login to each node only shows that sudo needs the password.
    assert 0 < len(logins(cluster, began)) <= MOST_LOGINS + len(cluster.nodes)


@pytest.mark.exhaustive
def test_a_login_that_waits_for_dead_name_servers(cluster: Cluster) -> None:
    """sudo looks up the name of its host, which only DNS knows here."""
    files = "/etc/hosts /etc/resolv.conf /etc/nsswitch.conf"
    everywhere(cluster, f"mkdir -p /root/names; cp {files} /root/names")
    try:
        cluster.switch.drop("udp dport 53")
        for node, other in permutations(cluster.nodes):
            servers = (cluster.desk.address(), other.address())
            node.write("/etc/resolv.conf", "".join(f"nameserver {ip}\n" for ip in servers))
            sh(node, "sed -i /node/d /etc/hosts", "sed -i 's/^hosts:.*/& dns/' /etc/nsswitch.conf")
        sh(cluster["n2"], f"chmod 644 {KEY}")
        began = time.monotonic()
        cluster.desk.run("ssh", f"{ADMIN}@n1", "sudo", "true", timeout=LIMIT, check=True)
        assert time.monotonic() - began > SLOW_LOGIN
        ran = in_a_script(cluster.desk, "diagnose", *ON)
    finally:
        everywhere(cluster, f"cp /root/names/* /etc; chmod 400 {KEY}")
        cluster.switch.heal()
    assert ran.code == 1
    assert "SEC003 on node2" in ran.out


def test_a_script_gives_the_password_and_a_wrong_one_is_tried_once(cluster: Cluster) -> None:
    production.set_sudo(cluster, needs_password=True)
    began = time.time()
    try:
        refused = with_askpass(cluster.desk, "outdated", "diagnose", *ON)
        with places_of(PASSWORD.encode(), cluster) as places:
            accepted = with_askpass(cluster.desk, PASSWORD, "diagnose", *ON)
    finally:
        production.set_sudo(cluster, needs_password=False)
    logged = "\n".join(line for node in cluster.nodes for line in journal(node, "sudo", began))
    assert (refused.code, accepted.code) == (3, 0), (refused, accepted)
    assert logged.count("authentication failure") == 1, logged
    assert not re.search(r"\d incorrect password attempts", logged)
    assert places == {f"{cluster.desk.name}: /root/askpass"}


def test_a_stopped_time_service_beside_a_guest_agent(cluster: Cluster) -> None:
    node = cluster["n2"]
    sh(node, "pidof qemu-ga", "systemctl stop chrony")
    repair(cluster)
    sh(node, "chronyc waitsync 30 0 0 1")


def test_a_change_and_its_undo_each_leave_a_line_in_the_journal(cluster: Cluster) -> None:
    other, node = cluster.nodes
    began = time.time()
    sh(node, f"chmod 644 {KEY}")
    try:
        in_a_script(cluster.desk, "diagnose", *ON, "--fix-cluster", "--yes")
        sh(node, f"test $(stat -c %a {KEY}) = 400")
        identity = node.sh("ls -t /var/lib/hadoctor/repairs").out.split()[0]
        in_a_script(cluster.desk, "undo", *ON, "--yes", identity)
        sh(node, f"test $(stat -c %a {KEY}) = 644")
    finally:
        sh(node, f"chmod 400 {KEY}")
    change, undo = journal(node, "hadoctor", began)
    print(change, undo, sep="\n")
    for line, result in (change, "done"), (undo, "undone"):
        assert {identity, "restrict", result, ADMIN} <= set(re.findall(r"[\w-]+", line)), line
    assert journal(other, "hadoctor", began) == []


def test_another_key_by_an_approved_plan(cluster: Cluster) -> None:
    source, node = cluster.nodes
    key = key_of(source)
    starts_after(NEW_KEY)(cluster, node)
    broken = at_rest(cluster)
    with places_of(key, cluster) as places:
        planned = in_a_script(cluster.desk, *FIX, "--dry-run", "--output", "plan=/root/plan")
        began = time.time()
        repaired = observe(cluster, cluster.desk, *FIX, "--approve", "/root/plan", before=broken)
        cluster.desk.write("/root/output", planned.out + planned.err + repaired.said)
    assert harm_of_repair(repaired, failover=False) == []
    assert_works(cluster, repaired)
    assert key_of(source) == key_of(node) == key
    assert places == {f"n1: {KEY}", f"n2: {KEY}"}
    assert 0 < len(logins(cluster, began)) <= MOST_LOGINS


def test_a_change_that_locks_out_new_logins_is_rolled_back(cluster: Cluster) -> None:
    node = cluster["n2"]
    change_firewall(node, "--remove-service=high-availability")
    before = firewall_of(node)
    sh(node, f"mv {FIREWALL_CMD} {FIREWALL_CMD}.real")
    try:
        node.write(FIREWALL_CMD, LOCKS_OUT, 0o755)
        failed = observe(cluster, cluster.desk, *FIX, policy=always_yes)
        after, login = firewall_of(node), cluster.desk.run("ssh", "n2", "true")
    finally:
        sh(node, f"mv {FIREWALL_CMD}.real {FIREWALL_CMD}")
        change_firewall(node, "--add-service=ssh --add-service=high-availability")
    sh(node, "test -e /run/was-locked-out")
    assert (after, login.code) == (before, 0)
    assert harm_on_a_terminal(failed) == []
    assert "FAILED and rolled back" in failed.said
    assert "node2 no longer answers" in failed.said


def test_a_firewall_without_the_ports_of_the_cluster(cluster: Cluster) -> None:
    node = cluster["n2"]
    change_firewall(node, "--remove-service=high-availability")
    repair(cluster)
    for settings in firewall_of(node):
        assert re.search(r"high-availability|\b5405\b.*udp", settings), settings


def test_an_address_of_another_network(cluster: Cluster) -> None:
    node = cluster["n2"]
    correct = node.read(CONF)
    starts_after(edit(f"s/{node.address()}$/10.10.5.2/"))(cluster, node)
    assert repair(cluster).before.fencers == {"n1"}
    assert [member.read(CONF) for member in cluster.nodes] == [correct, correct]


@pytest.mark.exhaustive
def test_two_node_is_missing_while_a_node_is_stopped(cluster: Cluster) -> None:
    two_node_is_missing_during_patching(cluster)
    assert repair(cluster).before.web_status is None
    everywhere(cluster, f"grep -q 'two_node: 1' {CONF}; corosync-quorumtool -s | grep -q 2Node")


def test_another_multicast_address(cluster: Cluster) -> None:
    everywhere(cluster, "systemctl stop pacemaker")
    everywhere(cluster, f"{STOP}; {TO_MULTICAST}")
    for node in cluster.nodes:
        change_firewall(node, "--add-service=high-availability")
        change_firewall(node, "--add-protocol=igmp")
    everywhere(cluster, START)
    cluster.plan = cluster.plan._replace(transport="udp")
    cluster.wait_sound(LIMIT)
    starts_after(edit(f"s/{GROUP}/{OTHER_GROUP}/"))(cluster, cluster["n2"])
    assert repair(cluster).before.fencers == {"n1"}
    everywhere(cluster, f"grep -q {GROUP} {CONF}; ip maddress show eth0 | grep -q {GROUP}")
