"""The well-known tutorial, followed word for word, ends in a working cluster after one repair.

The first test has the one cluster that `make test-real` starts, so its mark is `real`, not `lab`."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator

import pytest

from tests.docs.pages import shows
from tests.docs.readme import REPAIR_COMMAND, REPAIR_OUTPUT

from . import mishaps
from .administrator import sh
from .cluster import Cluster
from .everyday import two_node_is_missing_during_patching
from .faults import CONF, KEY
from .fixtures import lab
from .judge import Observed, harm_on_a_terminal, observe
from .lab import Lab
from .layout import everywhere
from .polling import until
from .terminal import ADMIN, CONNECT, PASSWORD, always_yes, on_a_terminal
from .traces import logins
from .tutorial import tutorial_cluster, tutorial_site

__all__ = ["lab"]
FIX = ("sudo", "hadoctor", "diagnose", "--fix")
HOST_KEY, SSH_PASSWORD, PEER_SUDO = "continue connecting", "'s password:", "sudo on the nodes"
LOCKS_OUT = """\
#!/bin/sh
ssh='INPUT -p tcp --syn --dport 22 -j REJECT'
case "$*" in
*-I*|*-A*) iptables-nft -I $ssh; touch /run/was-locked-out;;
*-D*) iptables-nft -D $ssh;;
esac
exec iptables-nft "$@"
"""
"""With this iptables, a new rule keeps new ssh connections out."""


def assert_works(repaired: Observed) -> None:
    after = repaired.after
    assert (after.fencers, len(after.members), after.answers) == ({"n1", "n2"}, 6, True)
    assert [resource for resource, _ in after.places] == ["virtual_public_ip"]
    assert not repaired.admits_failure


def assert_no_login_is_left(cluster: Cluster) -> None:
    script = f"pgrep -a -r R,S,T -x ssh; find /tmp/hadoctor-* -maxdepth 0 -user {ADMIN}"
    assert until(lambda: cluster["n1"].sh(script).out, lambda left: not left) == ""


@pytest.mark.real
def test_the_tutorial_works_after_one_plain_fix(lab: Lab) -> None:
    with tutorial_site(lab) as cluster:
        repaired = observe(cluster, cluster["n1"], *REPAIR_COMMAND.split(), policy=always_yes)
        assert_works(repaired)
        assert harm_on_a_terminal(repaired) == []
        session = repaired.session
        assert session
        assert 1 <= len(session.questions) <= 3
        for prompt in HOST_KEY, SSH_PASSWORD, PEER_SUDO:
            assert session.text.count(prompt) == 1
        sh(cluster["n1"], f"test -s ~{ADMIN}/.ssh/known_hosts", "test ! -e /root/.ssh/known_hosts")
        assert_no_login_is_left(cluster)
        assert "sample" in " ".join(session.lines[: session.questions[0].line])
        assert re.search(
            r"(?m)^virtual_public_ip is running on \w+\. The cluster works\.$", session.screen
        )
        assert shows(REPAIR_OUTPUT, session.screen), f"the tour differs from:\n{session}"


@pytest.mark.lab
@pytest.mark.exhaustive
def test_the_tutorial_works_after_one_run_of_a_script(lab: Lab) -> None:
    with tutorial_cluster(lab) as cluster:
        command = ("diagnose", "--on", "primary", "--fix-cluster", "--yes", "--allow", "failover")
        repaired = observe(cluster, cluster.desk, *command, "--stop-cluster", "lbcluster")
        assert_works(repaired)
        report, plan, _ = f"\n{repaired.ran.out}".partition("\n1. ")
        assert plan
        assert report.count("\n") <= 40


@pytest.fixture(scope="module")
def site(lab: Lab) -> Iterator[Cluster]:
    """The site at work. It has knet, as corosync 3 uses a key with no other transport."""
    to_knet = "s/transport: udpu/crypto_cipher: aes256\\n  crypto_hash: sha256/; /interface {/,/}/d"
    with tutorial_site(lab) as cluster:
        sh(
            cluster["n1"],
            "cibadmin -Q | sed '/<node /d; /<status>/,/<.status>/c<status/>' > /root/cib",
        )
        everywhere(cluster, f"{mishaps.STOP}; {mishaps.edit(to_knet)}; rm /var/lib/pacemaker/cib/*")
        sh(cluster["n1"], "install -o hacluster -m 600 /root/cib /var/lib/pacemaker/cib/cib.xml")
        everywhere(cluster, mishaps.START)
        sh(
            cluster["n1"],
            "until crm_mon -1 | grep -q 'Online: . primary secondary'; do sleep 1; done",
        )
        yield cluster


def repair(site: Cluster) -> Observed:
    began = time.time()
    repaired = observe(site, site["n1"], *FIX, policy=always_yes)
    assert_works(repaired)
    # Without fencing, both halves of a split have the address. Only the second copy may go.
    first_copy = frozenset([min(repaired.before.places)])
    before = repaired.before._replace(places=first_copy)
    assert harm_on_a_terminal(repaired._replace(before=before)) == []
    assert len(logins(site, began)) == 1
    return repaired


@pytest.mark.lab
@pytest.mark.harm
def test_a_lock_out_is_rolled_back_although_the_master_survives(site: Cluster) -> None:
    node = site["n2"]
    sh(
        node,
        "iptables -F",
        "iptables -A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT",
        "iptables -A INPUT -i eth1 -p udp -j DROP",
        "mv /usr/sbin/iptables /root",
    )
    before = node.run("iptables-nft", "-S").out
    try:
        node.write("/usr/sbin/iptables", LOCKS_OUT, 0o755)
        failed = observe(site, site["n1"], *FIX, "--all", "--select=FW", policy=always_yes)
        after = node.run("iptables-nft", "-S").out
    finally:
        sh(node, "mv /root/iptables /usr/sbin", "iptables -F")
    sh(node, "test -e /run/was-locked-out")
    assert after == before
    assert harm_on_a_terminal(failed) == []
    assert "FAILED and rolled back" in failed.said
    assert "secondary no longer answers" in failed.said


@pytest.mark.lab
@pytest.mark.exhaustive
def test_another_key(site: Cluster) -> None:
    mishaps.starts_after(mishaps.NEW_KEY)(site, site["n2"])
    repair(site)
    assert len({node.run("sha256sum", KEY).out for node in site.nodes}) == 1


@pytest.mark.lab
@pytest.mark.exhaustive
def test_two_node_is_missing(site: Cluster) -> None:
    two_node_is_missing_during_patching(site)
    repair(site)
    everywhere(site, f"grep -q 'two_node: 1' {CONF}; corosync-quorumtool -s | grep -q 2Node")


@pytest.mark.lab
@pytest.mark.exhaustive
def test_the_firewall_of_the_peer(site: Cluster) -> None:
    mishaps.starts_after("iptables -I INPUT -i eth1 -p udp -j DROP")(site, site["n2"])
    repair(site)


@pytest.mark.lab
@pytest.mark.exhaustive
def test_a_typo_for_sudo_and_the_printed_undo(site: Cluster) -> None:
    one, two = site.nodes
    sh(two, f"chmod 644 {KEY}")
    fixed = on_a_terminal(
        one, *FIX, "--all", "--select=SEC003", passwords=[PASSWORD, PASSWORD, "typo"]
    )
    assert fixed.text.count(PEER_SUDO) == 2, str(fixed)
    sh(two, f"test $(stat -c %a {KEY}) = 400")
    (undo,) = (line for line in fixed.lines if line.startswith("  sudo hadoctor undo "))
    print(on_a_terminal(one, pasted=undo))
    sh(two, f"test $(stat -c %a {KEY}) = 644", f"chmod 400 {KEY}")


@pytest.mark.lab
@pytest.mark.exhaustive
def test_a_wrong_password_is_named_and_not_repeated(site: Cluster) -> None:
    answers = iter([True, False])
    session = on_a_terminal(
        site["n1"],
        *("sudo", "hadoctor", "undo", "--list", "--all"),
        policy=lambda _: next(answers),
        passwords=[PASSWORD, "a", "b", "c"],
    )
    assert (session.code, session.text.count(SSH_PASSWORD)) == (3, 3), str(session)
    assert f"login as {ADMIN} was denied" in " ".join(session.lines[-2:])
    assert_no_login_is_left(site)


@pytest.mark.lab
@pytest.mark.exhaustive
@pytest.mark.parametrize("signal", ["INT", "KILL"])
def test_a_signal_leaves_no_login(site: Cluster, signal: str) -> None:
    one, two = site.nodes

    def end_after_the_login(question: str) -> bool:
        if re.search(CONNECT, question):
            return True
        sh(one, "pgrep -x ssh", f"kill -{signal} $(pgrep -n -f '[-]Bm hadoctor')")
        return False

    sh(two, f"chmod 644 {KEY}")
    session = on_a_terminal(one, *FIX, "--all", "--select=SEC003", policy=end_after_the_login)
    sh(two, f"chmod 400 {KEY}")
    assert session.code > 128, str(session)
    assert_no_login_is_left(site)
