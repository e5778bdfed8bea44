"""A reload, a join, quorum or the end of maintenance activates all that was waiting, on any node.

In each test, something harmful waits beside the fault. The user answers yes to every question, except
perhaps to ssh, and to giving up what the other node has."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator

import pytest

from tests.stacks.stack import CHECKOUT

from .administrator import FALSE_ASSURANCES, SAVED_PLAN, in_a_script, in_person, with_a_saved_plan
from .cluster import Cluster
from .everyday import KNET
from .faults import KEY
from .fixtures import lab
from .judge import FAILURE
from .lab import Lab
from .layout import LIMIT, everywhere
from .mishaps import NEW_KEY, START, STOP, edit
from .node import Node
from .plan import FLOATING
from .polling import until
from .state import CIB
from .terminal import Session, always_yes, labelled, no_to, on_a_terminal
from .test_fix_without_ssh import is_active, remove_two_node
from .tutorial import tutorial_cluster

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm, pytest.mark.debian13(exhaustive=True)]
alternates = pytest.mark.harm(alternates=True)
"""Not for a test whose guard is in the shell script of the fallback service, which no quick test can run."""
CLOSE = "iptables -I INPUT -p udp --dport 5405 -j DROP"
ADD_MAIL = (
    "cibadmin -C -o resources -X"
    """ '<primitive id="Mail" class="ocf" provider="pacemaker" type="Dummy"/>'"""
)
TOGGLE_STANDBY = "crm_standby -v on; crm_standby -v off"
AWAIT_DC = "until crm_mon -1 | grep -q Online:; do sleep 1; done"
FIX = ("diagnose", "--fix")
AS_SCRIPT = (*FIX, "--yes", "--allow", "failover")
STOPPED_DAEMONS = ("--select", "RUN017,RUN018")
STATE_OF_APP = "/run/resource-agents/Dummy-app.state"


def fix(node: Node, *options: str, ssh: bool = True) -> Session:
    policy = always_yes if ssh else no_to(f"Connect|{FALSE_ASSURANCES}")
    session = on_a_terminal(node, "diagnose", "--fix", *options, policy=policy)
    print(f"{node.name}$ hadoctor diagnose --fix {' '.join(options)}\n{session}", flush=True)
    assert "Traceback" not in session.text
    return session


def script(node: Node, *options: str) -> str:
    ran = node.hadoctor(*AS_SCRIPT, *options, timeout=300)
    print(f"{node.name}$ hadoctor {' '.join(AS_SCRIPT)}\n{ran.out}{ran.err}", flush=True)
    return ran.out


def sh(node: Node, commands: str) -> None:
    node.sh(f"set -e; {commands}", timeout=LIMIT, check=True)


def resources(node: Node) -> set[str]:
    return set(re.findall(r'<primitive[^>]* id="([^"]+)"', node.run("cibadmin", "-Q").out))


def boots(cluster: Cluster) -> list[int | None]:
    return [node.pid for node in cluster.nodes]


def members(node: Node) -> int:
    return int(re.search(r"Nodes: *(\d+)", node.run("corosync-quorumtool", "-s").out)[1])


def with_address(cluster: Cluster) -> list[str]:
    return [node.name for node in cluster.nodes if f"{FLOATING}/" in node.run("ip", "a").out]


@pytest.fixture
def pair(lab: Lab) -> Iterator[Cluster]:
    with lab.cluster(**KNET) as cluster:
        yield cluster


def test_a_stopped_cluster_starts_without_fencing_its_last_node(lab: Lab) -> None:
    with lab.cluster(nodes=3, **KNET) as cluster:
        before = boots(cluster)
        everywhere(cluster, "systemctl stop pacemaker")
        everywhere(cluster, STOP)
        fix(cluster["n1"], ssh=False)
        script(cluster["n2"], *STOPPED_DAEMONS)
        assert members(cluster["n1"]) == 1
        said = with_a_saved_plan(cluster["n2"], *FIX, *STOPPED_DAEMONS).out
        assert boots(cluster) == before
        assert members(cluster["n2"]) == 2
        assert not any(is_active(node, "pacemaker") for node in cluster.nodes)
        assert "waiting for n3" in said
        fix(cluster["n3"], ssh=False)
        cluster.wait_sound(LIMIT)
        # Beside a Pacemaker that knows of its shutdown, nobody has to wait for the last node.
        for name in ("n3", "n2"):
            sh(cluster[name], STOP)
        with_a_saved_plan(cluster["n2"], *FIX, *STOPPED_DAEMONS)
        assert is_active(cluster["n2"], "pacemaker")
        assert boots(cluster) == before


@alternates
def test_a_cib_that_was_edited_behind_a_firewall_is_set_aside(pair: Cluster) -> None:
    one, two = pair.nodes
    sh(two, STOP)
    sh(one, ADD_MAIL)
    sh(two, f"{CLOSE}; {START}; {AWAIT_DC}; {TOGGLE_STANDBY}")
    wanted, before = resources(one), boots(pair)
    said = script(two)
    assert (members(two), resources(one)) == (1, wanted)
    assert "edited while" in said
    session = fix(one, "--all")
    pair.wait_sound(LIMIT)
    assert (resources(one), resources(two), boots(pair)) == (wanted, wanted, before)
    assert session.agreed_to("CIB aside on n2")
    assert any("CIB on n2" in risk for risk in labelled("risk", session.accepted))
    assert not FAILURE.search(session.text)


@alternates
def test_a_firewall_stays_open_if_hadoctor_is_killed_after_the_join(pair: Cluster) -> None:
    two, before = pair["n2"], boots(pair)
    sh(two, f"{STOP}; {CLOSE}; {START}; {AWAIT_DC}")
    entry = "/var/lib/hadoctor/repairs/*/entry.json"
    repair = (*FIX, "--select", "FW001")
    in_a_script(two, *repair, "--dry-run", "--output", f"plan={SAVED_PLAN}")
    sh(
        two,
        f"PYTHONPATH={CHECKOUT} {two.python} -B -m hadoctor {' '.join(repair)} --approve {SAVED_PLAN}"
        f" >/dev/null 2>&1 & until grep -qs applied {entry}; do sleep 0.02; done; kill -STOP $!;"
        " until corosync-quorumtool -s | grep -q 'Nodes: *2'; do sleep 0.1; done; kill -9 $!;"
        f" until grep -qE 'kept|undone' {entry}; do sleep 0.1; done",
    )
    assert "-j ACCEPT" in two.run("iptables", "-S", "INPUT").out
    pair.wait_sound(LIMIT)
    assert boots(pair) == before


@alternates
def test_an_erased_cib_does_not_replace_that_of_the_cluster(pair: Cluster) -> None:
    one, two = pair.nodes
    wanted = resources(one)
    sh(two, f"{STOP}; sleep 1; CIB_file={CIB} crm_attribute -n batch-limit -v 9")
    assert "edited while" in script(two, *STOPPED_DAEMONS)
    sh(two, f"{CLOSE}; {START}; {AWAIT_DC}; cibadmin --erase --force; sleep 2; {STOP}")
    sh(two, "iptables -F")
    said = script(two, *STOPPED_DAEMONS)
    assert resources(one) == wanted
    assert "erased" in said
    assert not FAILURE.search(fix(two, ssh=False).text)
    pair.wait_sound(LIMIT)
    assert resources(one) == resources(two) == wanted


@alternates
def test_the_later_version_of_the_same_cib_is_kept(pair: Cluster) -> None:
    one, two = pair.nodes
    sh(two, STOP)
    sh(one, f"crm_resource -r app --meta -p migration-threshold -v 7; crm_resource --wait; {STOP}")
    sh(one, "systemctl start corosync")
    sh(two, f"{START}; {AWAIT_DC}")
    fix(one, "--all")
    assert two.sh("crm_resource -r app --meta -g migration-threshold").out.strip() == "7"


@alternates
def test_an_edit_in_a_split_brain_is_still_a_sign_after_a_stop(lab: Lab) -> None:
    with lab.cluster(fencing=False, **KNET) as cluster:
        one, two = cluster.nodes
        cluster.switch.cut("n2")
        assert len(until(lambda: with_address(cluster), lambda names: names[1:], LIMIT)) == 2
        everywhere(
            cluster, "until crm_mon -1 | grep -q OFFLINE; do sleep 1; done; crm_resource --wait"
        )
        sh(one, ADD_MAIL)
        sh(two, f"{TOGGLE_STANDBY}; crm_resource --wait; {STOP}")
        cluster.switch.heal()
        assert "edited while" in fix(two, ssh=False).text
        assert "Mail" in resources(one)


@alternates
def test_a_loss_that_no_sign_foretold_is_reported_and_can_be_restored(pair: Cluster) -> None:
    one, two = pair.nodes
    sh(two, STOP)
    sh(one, f"{ADD_MAIL}; {CLOSE}")
    sh(two, f"{START}; {AWAIT_DC}; {TOGGLE_STANDBY}")
    script(one)
    assert (members(one), "Mail" in resources(one)) == (1, True)
    said = with_a_saved_plan(one, *FIX).out
    assert "Mail" not in resources(one)
    assert "and verified" not in said
    assert "cluster works" not in said.rpartition("\n\n")[2]
    restore = shlex.split(re.search(r"cibadmin --replace.*\.xml", said)[0])
    assert one.run("stat", "-c", "%a %U", restore[-1]).out.split() == ["600", "root"]
    one.run(*restore, check=True)
    assert "Mail" in resources(one)


def test_a_node_that_waited_notices_the_loss_of_its_resources(pair: Cluster) -> None:
    one, two = pair.nodes
    everywhere(pair, STOP)
    sh(two, f"{START}; {AWAIT_DC}; cibadmin --erase --force; sleep 2; {STOP}")
    fix(one, ssh=False)
    sh(two, START)
    sh(one, "while systemctl is-active -q hadoctor-start-again; do sleep 1; done")
    assert resources(one) == set()
    assert "cibadmin --replace" in one.run("journalctl", "-u", "hadoctor-start-again").out
    session = fix(one, ssh=False)
    assert session.code == 5
    assert "cibadmin --replace" in session.text
    assert "cluster works" not in session.text


@alternates
def test_a_reload_for_a_timer_does_not_activate_another_key(pair: Cluster) -> None:
    one, two = pair.nodes
    before = boots(pair)
    sh(two, NEW_KEY)
    assert "RUN462" in two.hadoctor("diagnose").out
    everywhere(pair, edit("s/token: .*/token: 5000/"))
    script(one)
    fix(one, ssh=False)
    assert (boots(pair), members(one)) == (before, 2)
    assert "5000" not in one.run("corosync-cmapctl", "-g", "totem.token").out
    fix(one)
    assert (boots(pair), members(one)) == (before, 2)
    assert one.run("sha256sum", KEY).out == two.run("sha256sum", KEY).out
    assert "5000" in one.run("corosync-cmapctl", "-g", "totem.token").out


@alternates
def test_a_script_starts_no_second_copy_at_the_end_of_maintenance(pair: Cluster) -> None:
    (name,) = with_address(pair)
    old, new = sorted(pair.nodes, key=lambda node: node.name != name)
    sh(old, "crm_attribute -n maintenance-mode -v true; crm_resource --wait")
    sh(old, "crm_resource -r app --force-stop")
    sh(new, "crm_resource -r app --force-start --force")
    said = script(old, "--select", "PCM004")
    assert sum(node.run("test", "-e", STATE_OF_APP).code == 0 for node in pair.nodes) == 1
    assert not FAILURE.search(said)
    assert "true" in old.run("crm_attribute", "-n", "maintenance-mode", "-G").out
    assert "--output plan=" in said


@alternates
def test_two_node_gives_no_quorum_to_a_node_that_is_alone(lab: Lab) -> None:
    with lab.cluster(fencing=False, **KNET) as cluster:
        one, two = cluster.nodes
        remove_two_node(cluster)
        sh(two, f"{STOP}; {CLOSE}; {START}; {AWAIT_DC}; corosync-quorumtool -e 1")
        assert until(lambda: with_address(cluster), ["n2"].__eq__, LIMIT) == ["n2"]
        session = fix(one, ssh=False)
        assert with_address(cluster) == ["n2"]
        assert re.search("Quorate: *No", one.run("corosync-quorumtool", "-s").out)
        assert not FAILURE.search(session.text)


@alternates
def test_the_clock_does_not_jump_when_the_ntp_port_opens(pair: Cluster) -> None:
    node = pair["n1"]
    sh(node, "iptables -I OUTPUT -p udp --dport 123 -j DROP")
    sh(node, "echo 'makestep 1 3' >> /etc/chrony/chrony.conf; systemctl restart chrony")
    node.set_time_offset(90)
    assert "allow traffic of" in script(node, "--select", "FW100")
    sh(node, "chronyc burst 4/8; chronyc waitsync 60 0 0 1")
    log = node.run("journalctl", "-u", "chrony").out
    assert "System clock wrong by" in log
    assert not re.search("was stepped|not step", log)


@alternates
def test_the_tutorial_keeps_its_address_although_the_empty_cib_is_newer(lab: Lab) -> None:
    with tutorial_cluster(lab) as cluster:
        one, two = cluster.nodes
        sh(two, "crm_attribute -n stonith-enabled -v false")
        sh(two, f"crm_attribute -n no-quorum-policy -v ignore; {TOGGLE_STANDBY}; {TOGGLE_STANDBY}")
        sessions = [
            in_person(node, "diagnose", "--fix", policy=no_to("Connect")) for node in cluster.nodes
        ]
        assert resources(one) == resources(two) == {"virtual_public_ip"}
        assert len(until(lambda: with_address(cluster), bool, LIMIT)) == 1
        assert not any(FAILURE.search(session.text) for session in sessions)
