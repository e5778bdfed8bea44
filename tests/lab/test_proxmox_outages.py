"""Each common outage of Proxmox VE ends for a user who only does what hadoctor says.

The judges are corosync and both copies of its file, also after a restart."""

from __future__ import annotations

import pytest

from tests.tiers import exhaustive

from .administrator import in_a_script, sh
from .fixtures import lab
from .lab import Lab
from .obedient import last_line, run_line
from .polling import until
from .proxmox import faults, judge, site
from .proxmox.user import FIX, commands, obey, type_in
from .terminal import no_to

__all__ = ["lab"]
pytestmark = pytest.mark.lab
OFF, GONE = "somebody has checked", "permanently gone"
ANEW = "was reinstalled"
FILES = "cksum /etc/corosync/authkey /etc/corosync/corosync.conf; pidof corosync"
CASES = (
    (faults.changed_address, 3, "n1"),
    exhaustive(faults.changed_address, 2, "n2"),
    exhaustive(faults.missed_edit, 2, "n1"),
    exhaustive(faults.broken_edit, 2, "n2"),
    exhaustive(faults.broken_edit, 3, "n1"),
    exhaustive(faults.wrong_key, 2, "n2"),
    exhaustive(faults.name_on_loopback, 3, "n1"),
    exhaustive(faults.name_on_loopback, 2, "n2"),
    exhaustive(faults.pmxcfs_down, 3, "n1"),
    exhaustive(faults.pmxcfs_frozen, 3, "n3"),
    exhaustive(faults.disk_was_full, 3, "n1"),
    exhaustive(faults.damaged_database, 3, "n1"),
    exhaustive(faults.stray_files, 2, "n2"),
)


@pytest.mark.parametrize(("fault", "nodes", "here"), CASES)
def test_an_outage_ends(lab: Lab, fault, nodes, here) -> None:
    with site.running(lab, nodes=nodes) as cluster:
        guest = site.add_guest(cluster["n1"], 100)
        judge.wait_same_files(cluster)
        fault(cluster, cluster.nodes[-1])
        screens = obey(cluster, cluster[here], lambda: judge.works(cluster))
        assert not any("pve-ha" in screen.text for screen in screens)
        judge.wait_sound_after_restart(cluster)
        assert all(node.read(guest) for node in cluster.nodes)


@pytest.mark.parametrize(
    ("fault", "here"),
    [
        (faults.wrong_key, "n1"),
        exhaustive(faults.wrong_key, "n3"),
        exhaustive(faults.missed_edit, "n1"),
        exhaustive(faults.missed_edit, "n3"),
    ],
)
def test_one_run_brings_an_outsider_back_and_a_script_does_not(lab: Lab, fault, here) -> None:
    with site.running(lab, ha=True) as cluster:
        fault(cluster, cluster["n3"])
        before = [node.sh(FILES).out for node in cluster.nodes]
        in_a_script(cluster[here], "diagnose", "--fix-cluster", "--yes", "--allow", "failover")
        assert [node.sh(FILES).out for node in cluster.nodes] == before

        screen = run_line(cluster[here], FIX)
        assert "The cluster works" in screen.text
        assert judge.works(cluster)
        assert [node.sh(FILES).out for node in cluster.nodes[:2]] == before[:2]
        judge.wait_sound_after_restart(cluster)


@pytest.mark.harm(alternates=True)
def test_a_separate_database_does_not_replace_that_of_the_cluster(lab: Lab) -> None:
    with site.running(lab) as cluster:
        n1, _, n3 = cluster.nodes
        faults.separate(cluster, n3)
        sh(n3, "systemctl stop corosync")
        kept = site.add_guest(n1, 100)
        judge.wait_same_files(cluster, without=["n3"])
        own = [site.add_guest(n3, number) for number in (101, 102)]

        screens = obey(cluster, n3, lambda: judge.works(cluster), "another node has")
        assert not screens[0].about_changes
        judge.wait_sound_after_restart(cluster)
        assert all(node.read(kept) for node in cluster.nodes)
        assert all(n3.read(path.replace("/etc", "/root")) for path in own)


@pytest.mark.exhaustive
def test_ha_is_paused_for_a_new_address(lab: Lab) -> None:
    with site.running(lab, ha=True) as cluster:
        n1, _, n3 = cluster.nodes
        faults.changed_address(cluster, n3)
        for node, command in commands(cluster, n3, run_line(n3, FIX), ""):
            if command == "systemctl stop corosync" and node.name != "n3":
                assert node.sh("systemctl is-active pve-ha-lrm pve-ha-crm").code != 0
            type_in(cluster, node, command)
        judge.wait_sound(cluster)
        sh(n1, "systemctl is-active pve-ha-lrm", "systemctl is-active pve-ha-crm")


@pytest.mark.exhaustive
def test_one_node_of_two_continues_alone(lab: Lab) -> None:
    with site.running(lab, nodes=2) as cluster:
        n1, n2 = cluster.nodes
        faults.off(cluster, n2)
        obey(cluster, n1, lambda: judge.works(cluster, without=["n2"]), OFF)
        n2.power("on")
        n2.wait_booted()
        judge.wait_sound_after_restart(cluster)


@pytest.mark.exhaustive
@pytest.mark.parametrize(("nodes", "scrapped"), [(4, ["n3", "n4"]), (3, ["n2", "n3"]), (3, ["n3"])])
def test_scrapped_nodes_are_removed(lab: Lab, nodes, scrapped) -> None:
    with site.running(lab, nodes=nodes) as cluster:
        n1 = cluster["n1"]
        guest = site.add_guest(cluster[scrapped[0]], 100)
        judge.wait_same_files(cluster)
        for name in scrapped:
            faults.off(cluster, cluster[name])

        def is_removed() -> bool:
            return not any(name in n1.read(judge.SHARED) for name in scrapped)

        screens = obey(cluster, n1, is_removed, f"{OFF}|{GONE}|shared storage", no_to("SSH"))
        assert not any(
            "delnode" in screen.text and "read-only" in screen.text for screen in screens
        )
        judge.wait_sound_after_restart(cluster, without=scrapped)
        assert n1.read(guest.replace(scrapped[0], "n1"))


@pytest.mark.exhaustive
def test_a_node_that_was_installed_anew_joins_on_the_network_of_corosync(lab: Lab) -> None:
    with site.running(lab, network=1) as cluster:
        faults.reinstalled(cluster, cluster["n3"])
        obey(cluster, cluster["n1"], lambda: judge.works(cluster), ANEW)
        judge.wait_sound_after_restart(cluster)
        assert f"ring0_addr: {cluster['n3'].address(1)}" in cluster["n1"].read(judge.SHARED)


@pytest.mark.exhaustive
def test_a_name_gets_the_address_of_the_management_network(lab: Lab) -> None:
    with site.running(lab, nodes=2, network=1) as cluster:
        n2 = cluster["n2"]
        faults.name_on_loopback(cluster, n2)
        obey(cluster, n2, lambda: judge.works(cluster), "eth0 is the management network")
        assert n2.read("/etc/hosts") == site.hosts("n2", n2.address())


@pytest.mark.exhaustive
def test_pmxcfs_is_restarted_after_the_space_is_freed(lab: Lab) -> None:
    with site.running(lab) as cluster:
        n3 = cluster["n3"]
        faults.full_disk(cluster, n3)
        screen = run_line(n3, FIX)
        assert "free space on /" in " ".join(last_line(screen.rows))
        sh(n3, f"rm {faults.FILLER}")
        for node, command in commands(cluster, n3, screen, "(?!)"):
            type_in(cluster, node, command)
        judge.wait_sound(cluster)
        judge.wait_same_files(cluster)


@pytest.mark.exhaustive
def test_the_votes_are_only_lowered_once_the_new_node_is_off(lab: Lab) -> None:
    with site.running(lab, nodes=2) as cluster:
        n1, n2 = cluster.nodes
        faults.reinstalled(cluster, n2)
        screen = run_line(n1, FIX)
        assert "cut the power there" in screen.text
        assert "pvecm expected" not in screen.text
        n2.power("off")
        obey(cluster, n1, lambda: "n2" not in n1.read(judge.SHARED), f"{OFF}|{GONE}")
        n2.power("on")
        n2.wait_booted()
        type_in(cluster, n2, f"pvecm add {n1.address()}")
        judge.wait_sound_after_restart(cluster)


@pytest.mark.harm(alternates=True)
def test_two_sides_that_have_written_do_not_join_unsaved(lab: Lab) -> None:
    with site.running(lab) as cluster:
        n1, _, n3 = cluster.nodes
        sh(n3, "iptables -I INPUT -p udp --dport 5405 -j DROP")
        assert until(lambda: not judge.has_quorum(n3) and "n3" not in judge.members(n1), bool)
        sh(n3, "pvecm expected 1")
        kept = site.add_guest(n1, 100)
        judge.wait_same_files(cluster, without=["n3"])
        own = [site.add_guest(n3, number) for number in (101, 102)]

        screens = obey(cluster, n1, lambda: judge.works(cluster))
        assert not screens[0].about_changes
        judge.wait_sound_after_restart(cluster)
        assert all(node.read(kept) for node in cluster.nodes)
        assert all(n3.read(path.replace("/etc", "/root")) for path in own)
