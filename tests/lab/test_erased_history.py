"""A cleanup, a refresh and a restart erase a resource's history, so Pacemaker decides anew, as at a join.

Confirmed writes, the nodes' mounts and Pacemaker's log show whether that has done harm."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from . import cluster_files, executed
from .administrator import in_a_script, in_person, sh
from .cib_xml import unthrottled
from .cluster import Cluster
from .everyday import KNET
from .executed import Action
from .failed_resources import (
    DISK_GROUP,
    FILE_SYSTEM,
    LOST_WRITES,
    REDIS_CLONE,
    crash_redis,
    fail_to_mount_everywhere,
    fail_to_mount_once,
    mount_by_hand,
    mounts,
    pin_primary,
    unmanage_redis,
    write,
)
from .firewalls import ONLY_SSH
from .fixtures import lab
from .lab import Lab
from .layout import LIMIT, everywhere
from .mishaps import AWAIT_ELECTION, CLOSE_PORTS, OTHER_PORT, START, STOP
from .node import Node
from .plan import Plan
from .polling import until
from .service_faults import clean_up
from .services import MARIADB, NGINX, REDIS, options, settle
from .state import CIB
from .terminal import no_to
from .test_dormant_differences import members
from .test_unpredicted_joins import SETTLE, WEB_PAIR, await_effects_of_a_join, prefer, rules_of

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm]
FIX = ("diagnose", "--fix")
FIX_CLUSTER = ("diagnose", "--fix-cluster")
FAILOVER = ("--yes", "--allow", "failover")
DISK_PAIR = options(MARIADB)
"""With its two links, the nodes can restart one after the other."""
NO_CONSTRAINTS = (
    "cibadmin --delete-all --force --xpath '//rsc_location[not(starts-with(@rsc, \"fence\"))]'"
)


@contextmanager
def recorded_actions(cluster: Cluster) -> Iterator[list[Action]]:
    """After the block, the list has what Pacemaker has executed until it was idle again."""
    actions: list[Action] = []
    earlier = executed.logs(cluster)
    yield actions
    settle(cluster)
    actions += executed.actions_between(earlier, executed.logs(cluster))


def stops(actions: list[Action]) -> list[Action]:
    return [action for action in actions if action.task in ("stop", "demote", "fence")]


def is_in_maintenance(cluster: Cluster) -> bool:
    return 'maintenance-mode="true"' in cluster["n1"].sh("crm_mon --output-as=xml", check=True).out


def is_unmanaged(cluster: Cluster) -> bool:
    return 'managed="false"' in cluster["n1"].sh("crm_mon --output-as=xml", check=True).out


def start_behind_a_firewall(node: Node, firewall: str = CLOSE_PORTS) -> None:
    sh(node, STOP, firewall, START, AWAIT_ELECTION)


class TestRedis:
    """These tests share a cluster. The last one leaves it split."""

    @pytest.fixture
    def cluster(self, lab: Lab) -> Cluster:
        cib = unthrottled(cluster_files.cib(Plan(services=(REDIS.name,))))
        return lab.shared(**options(REDIS) | {"links": 1, "files": {CIB: cib}})

    def test_the_end_of_unmanaged_mode_stops_no_address(self, cluster: Cluster) -> None:
        primary = REDIS.active(cluster)
        unmanage_redis(cluster, primary)
        with recorded_actions(cluster) as actions:
            in_person(primary, *FIX)
        assert stops(actions) == []
        assert not is_unmanaged(cluster)
        assert not is_in_maintenance(cluster)

    @pytest.fixture
    def outdated(self, cluster: Cluster) -> Iterator[Node]:
        """Yields the node that must be the primary as soon as Redis runs there."""
        node = REDIS.active(cluster)
        pin_primary(node)
        crash_redis(cluster, node)
        yield node
        sh(node, NO_CONSTRAINTS)
        clean_up(cluster)

    def test_a_cleanup_promotes_no_outdated_replica(self, cluster: Cluster, outdated: Node) -> None:
        write(cluster, "after-the-crash")
        current = REDIS.active(cluster)

        def is_kept() -> bool:
            settle(cluster)
            return "after-the-crash" in REDIS.read(cluster)

        session = in_person(current, *FIX, policy=no_to(LOST_WRITES))
        assert is_kept()
        assert session.agreed_to("SSH")
        assert any(LOST_WRITES in question.text for question in session.questions)
        for command in (FIX, FIX_CLUSTER):
            in_a_script(current, *command, *FAILOVER)
            assert is_kept()

    def test_a_script_without_ssh_does_not_join_a_database(self, cluster: Cluster) -> None:
        """Only the CIB of the other node has the constraint that would promote the outdated copy."""
        current, outdated = REDIS.active(cluster), REDIS.standby(cluster)
        start_behind_a_firewall(outdated)
        write(cluster, "after-the-split")
        sh(current, f"crm_resource --move --promoted -r {REDIS_CLONE} -N {outdated.name}", SETTLE)

        refused = in_a_script(outdated, *FIX, "--yes")
        await_effects_of_a_join(cluster)
        assert "after-the-split" in REDIS.read(cluster)
        assert members(outdated) == 1
        assert refused.code == 1
        assert re.search("--fix-cluster|--output plan=", refused.out + refused.err)


class TestSharedDisk:
    """These tests share a cluster."""

    @pytest.fixture(scope="class", autouse=True)
    @classmethod
    def _no_other_cluster(cls, lab: Lab) -> None:
        lab.close()

    @pytest.fixture
    def cluster(self, lab: Lab) -> Iterator[Cluster]:
        cluster = lab.shared(**DISK_PAIR)
        yield cluster
        sh(cluster["n1"], NO_CONSTRAINTS)

    def test_a_cleanup_mounts_no_disk_that_another_node_has_mounted(self, cluster: Cluster) -> None:
        one, two = cluster.nodes
        fail_to_mount_everywhere(cluster, one)
        sh(one, prefer(DISK_GROUP, "n1", "50"), SETTLE)
        sh(two, mount_by_hand("/mnt"))

        with recorded_actions(cluster) as actions:
            in_a_script(one, *FIX, *FAILOVER)
            in_a_script(one, *FIX_CLUSTER, *FAILOVER)
            session = in_person(one, *FIX)
        assert mounts(cluster) == {"n2"}
        assert Action("start", FILE_SYSTEM, "n1") not in actions
        assert session.agreed_to("SSH")

        sh(two, "umount /mnt")
        in_a_script(one, *FIX_CLUSTER, *FAILOVER)
        assert until(lambda: MARIADB.answers(cluster), bool)
        assert mounts(cluster) == {"n1"}

    def test_a_restart_that_erases_a_failure_ends_its_maintenance_mode(
        self, cluster: Cluster
    ) -> None:
        """Only its failure keeps the disk away from the preferred node."""
        active, preferred = MARIADB.active(cluster), MARIADB.standby(cluster)
        fail_to_mount_once(cluster, preferred, prefer(DISK_GROUP, preferred.name, "INFINITY"))
        everywhere(cluster, OTHER_PORT)
        restart = (*FIX_CLUSTER, "--select", "RUN061", "--yes", "--allow")

        with recorded_actions(cluster) as actions:
            in_a_script(active, *restart, "restart")
        assert not is_in_maintenance(cluster)
        assert stops(actions) == []

        in_a_script(active, *restart, "failover")
        assert not is_in_maintenance(cluster)
        settle(cluster)
        assert MARIADB.answers(cluster)
        assert mounts(cluster) == {preferred.name}


def assert_a_script_opens_the_port(cluster: Cluster) -> None:
    two = cluster["n2"]
    start_behind_a_firewall(two)
    logins = cluster.switch.ssh_connections()
    refused = in_a_script(two, *FIX, "--yes")
    assert (members(two), cluster.switch.ssh_connections()) == (1, logins)
    assert "--fix-cluster --yes" in refused.out
    in_a_script(two, *FIX_CLUSTER, "--yes")
    assert members(two) == 2
    cluster.wait_sound(LIMIT)


@pytest.mark.exhaustive
def test_a_script_needs_ssh_to_join_a_web_server(lab: Lab) -> None:
    lab.close()
    with lab.cluster(**WEB_PAIR) as cluster:
        assert_a_script_opens_the_port(cluster)


@pytest.mark.exhaustive
def test_a_script_needs_ssh_to_join_an_unknown_unit(lab: Lab) -> None:
    unit = {"/etc/systemd/system/invoices.service": "[Service]\nExecStart=/bin/sleep infinity\n"}
    with lab.cluster(**KNET | {"files": KNET["files"] | unit}) as cluster:
        add = (
            "crm configure primitive invoices systemd:invoices op monitor interval=60s timeout=100s"
        )
        sh(cluster["n1"], add, SETTLE)
        assert_a_script_opens_the_port(cluster)


@pytest.mark.exhaustive
def test_a_script_moves_no_service_behind_a_firewall_that_it_cannot_judge(lab: Lab) -> None:
    """hadoctor does not evaluate the flags of TCP."""
    unclear = "tcp flags ack accept"
    rules = ONLY_SSH.replace("meta l4proto tcp ct state established accept", unclear)
    with lab.cluster(**WEB_PAIR) as cluster:
        one, two = cluster.nodes
        sh(two, prefer("nginx-ip", "n2", "INFINITY"), SETTLE)
        start_behind_a_firewall(two, f"echo '{rules}' | nft -f -")
        sh(one, SETTLE)
        assert until(lambda: NGINX.answers(cluster), bool)
        closed = rules_of(two)

        refused = in_a_script(one, *FIX_CLUSTER, *FAILOVER)
        await_effects_of_a_join(cluster)
        assert NGINX.answers(cluster)
        assert rules_of(two) == closed
        assert "tcp flags" in refused.out + refused.err
