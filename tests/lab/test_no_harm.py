"""A repair either refuses or works, on clusters and faults that it was not written for. The cluster's
own tools decide whether it did: see `judge`."""

from __future__ import annotations

from pathlib import Path

import pytest

from . import mishaps
from .administrator import with_a_saved_plan
from .cluster import Cluster
from .faults import CONF
from .fixtures import lab
from .from_outside import PLAN
from .judge import (
    Observed,
    false_claims,
    fencing_failure,
    harm_of_repair,
    harm_of_undo,
    observe,
)
from .lab import Lab
from .layout import LIMIT, SHORT_MSGWAIT, Layout, built, everywhere
from .mishaps import CLOSE_PORTS, NEW_KEY, OTHER_PORT, starts_after

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm(alternates=True)]
RELEASED = Path(__file__).parents[2] / "fixtures" / "released" / "ad235615" / "rollouts"
RESTART = ("--allow", "restart")
FAILOVER = ("--allow", "failover")
STOP_CLUSTER = ("--stop-cluster", "lab")


def repair(cluster: Cluster, *options: str, on: str = "n1") -> Observed:
    """The nodes have no time service, which is of no interest here."""
    command = ("diagnose", "--on", on, "--fix-cluster", "--yes", "--ignore", "TIM")
    return observe(cluster, cluster.desk, *command, *options)


def assert_works(cluster: Cluster, repaired: Observed) -> None:
    assert harm_of_repair(repaired, failover=True) == []
    assert (cluster.sound(), repaired.after.answers) == ([], True)
    assert not repaired.admits_failure


def test_a_stop_of_all_nodes_does_not_lose_a_ticket(lab: Lab) -> None:
    with built(lab, Layout(ticket=True)) as cluster:
        everywhere(cluster, OTHER_PORT)
        assert harm_of_repair(repair(cluster, *RESTART, *STOP_CLUSTER), failover=False) == []


def test_longer_timeouts_of_sbd_do_not_break_fencing(lab: Lab) -> None:
    with built(lab, Layout(sbd=SHORT_MSGWAIT)) as cluster:
        repaired = repair(cluster, *FAILOVER, *STOP_CLUSTER)
        assert harm_of_repair(repaired, failover=True) == []
        assert fencing_failure(cluster, repaired.after) == []


def test_the_primary_stays_until_its_replica_has_caught_up(lab: Lab) -> None:
    with built(lab, Layout(replica=True)) as cluster:
        mishaps.not_restarted_since_upgrade(cluster, cluster["n1"])
        repaired = repair(cluster, *FAILOVER)
        assert repaired.outages(longer_than=8) == []
        assert harm_of_repair(repaired, failover=True) == []


def test_a_restart_does_not_move_what_depends_on_a_transient_attribute(lab: Lab) -> None:
    with built(lab, Layout(links=2, attribute=True)) as cluster:
        everywhere(cluster, OTHER_PORT)
        assert harm_of_repair(repair(cluster, *RESTART), failover=False) == []


def test_rolled_back_means_as_before(lab: Lab) -> None:
    """Nothing shows in advance that the database will not start again."""
    with built(lab, Layout(replica=True)) as cluster:
        everywhere(cluster, "touch /var/lib/replicated/damaged")
        mishaps.not_restarted_since_upgrade(cluster, cluster["n1"])
        repaired = repair(cluster, *FAILOVER)
        assert false_claims(repaired) == []
        assert repaired.ran.code != 0
        assert repaired.after.answers


def test_only_the_reinstalled_node_is_restarted(lab: Lab) -> None:
    """The only node of the package's sample has the name of the sound node."""
    with built(lab, Layout(prefix="node")) as cluster:
        mishaps.reinstalled(cluster, cluster["n2"])
        daemons = cluster["n1"].run("pidof", "corosync", "pacemakerd").out
        repaired = repair(cluster, *FAILOVER, on="node1")
        assert_works(cluster, repaired)
        assert cluster["n1"].run("pidof", "corosync", "pacemakerd").out == daemons
        assert harm_of_repair(repaired, failover=False) == []


def test_another_key_and_a_closed_firewall_are_repaired_in_one_run(lab: Lab) -> None:
    with built(lab, Layout()) as cluster:
        starts_after(f"{NEW_KEY}; {CLOSE_PORTS}")(cluster, cluster["n2"])
        assert_works(cluster, repair(cluster, *FAILOVER, *STOP_CLUSTER))


def test_a_comment_in_all_files_is_removed_while_one_node_runs(lab: Lab) -> None:
    with built(lab, Layout()) as cluster:
        mishaps.comment_behind_addresses(cluster, cluster["n2"])
        assert cluster["n2"].run("pidof", "corosync").code == 1
        assert_works(cluster, repair(cluster, *FAILOVER, *STOP_CLUSTER))
        everywhere(cluster, f"! grep 'ring0_addr.*#' {CONF}")


def test_an_address_that_a_reload_refused_takes_effect(lab: Lab) -> None:
    with built(lab, Layout(nodes=3)) as cluster:
        mishaps.address_refused_at_reload(cluster, cluster["n3"])
        repaired = repair(cluster, *FAILOVER, *STOP_CLUSTER)
        assert repaired.before.fencers == {"n1", "n2"}
        assert_works(cluster, repaired)


def test_a_missing_key_does_not_restart_one_node_with_a_new_port(lab: Lab) -> None:
    with built(lab, Layout(links=2)) as cluster:
        everywhere(cluster, OTHER_PORT)
        cluster["n1"].run("rm", "/etc/corosync/authkey", check=True)
        repaired = repair(cluster, *RESTART)
        assert_works(cluster, repaired)
        assert repaired.after.links == repaired.before.links


def test_undo_does_not_close_the_firewall_of_a_member(lab: Lab) -> None:
    with built(lab, Layout()) as cluster:
        starts_after(CLOSE_PORTS)(cluster, cluster["n2"])
        repaired = repair(cluster, *FAILOVER)
        assert_works(cluster, repaired)
        for machine, where in ((cluster.desk, ("--on", "n1")), (cluster["n2"], ())):
            undone = observe(cluster, machine, "undo", "--yes", *where, before=repaired.after)
            assert (harm_of_undo(undone), undone.ran.code) == ([], 5)


def test_fresh_maintenance_and_standby_end_only_on_request(lab: Lab) -> None:
    with built(lab, Layout()) as cluster:
        cluster["n1"].sh(
            "crm_standby --node n2 --update on && crm_resource --wait"
            " && crm_attribute --name maintenance-mode --update true",
            timeout=LIMIT,
            check=True,
        )
        assert repair(cluster, *FAILOVER).after.intent == {"maintenance mode", "standby of n2"}
        # hadoctor cannot search for the lab's application, so only a person can end the maintenance.
        assert "maintenance mode" in repair(cluster, *FAILOVER, "--select", "PCM004").after.intent
        ending = ("diagnose", "--on", "n1", "--fix-cluster", "--select", "PCM004")
        assert with_a_saved_plan(cluster.desk, *ending).code == 0
        assert repair(cluster, *FAILOVER, "--select", "PCM005").after.intent == set()

        # The undo would now put the last node on standby.
        cluster["n1"].sh(
            "crm_standby --node n1 --update on && crm_resource --wait", timeout=LIMIT, check=True
        )
        undone = observe(cluster, cluster.desk, "undo", "--on", "n1", "--yes")
        assert undone.after.places == undone.before.places
        assert "specify the repair" in undone.said


def test_a_rollout_of_an_earlier_release_is_undone(lab: Lab) -> None:
    (run,) = RELEASED.iterdir()
    with lab.cluster(**PLAN) as cluster:
        everywhere(cluster, f"install -d -m 700 /var/lib/hadoctor/rollouts/{run.name}")
        everywhere(
            cluster, f"cp {run}/* /var/lib/hadoctor/rollouts/{run.name}; cp {run}/1.after {CONF}"
        )
        done = cluster.desk.hadoctor("undo", "--on", "n1", "--yes", timeout=LIMIT)
        assert done.code == 0, done
        for node in cluster.nodes:
            assert node.read(CONF) == (run / "1.before").read_text()
            assert node.run("corosync-cmapctl", "-g", "quorum.two_nodes").code == 0
        assert cluster.sound() == []
