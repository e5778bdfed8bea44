"""A cluster of Proxmox VE works only with evidence, and hanging writes lead to the right node."""

from __future__ import annotations

import pytest

from hadoctor.command import commands_in
from hadoctor.diagnosis.coverage import coverage_of
from hadoctor.diagnosis.cures import cure_of
from hadoctor.diagnosis.health import HealthStatus, judge_health, judge_operation
from hadoctor.diagnosis.proxmox.nodes import PveNode, awaited_nodes
from hadoctor.diagnosis.services import service_overview
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable
from tests.proxmox_facts import daemon, diagnosed, pmxcfs, replaced, waits_for
from tests.repair.tables import table

ON_LOOPBACK = {"protocol": "tcp", "address": "127.0.0.1", "port": 8006}


def works(diagnosis):
    return judge_operation(diagnosis.report, service_overview(diagnosis.snapshots)).works


def codes(diagnosis):
    return [
        cause.finding.code for cause in diagnosis.report.causes if cause.finding.code != "SEC003"
    ]


def lrm_state(state):
    def change(node):
        for manager in node["facts"]["HaStatus"]["managers"]:
            if (manager["kind"], manager["node"]) == ("lrm", "n2"):
                manager["state"] = state

    return change


@pytest.mark.parametrize("name", ["sound", "sound-with-ha"])
def test_all_evidence_is_there(name, tmp_path):
    diagnosis = diagnosed(tmp_path, name)
    assert (works(diagnosis), codes(diagnosis)) == (True, [])


@table("change, part", {
    "it was not examined": (None, "/etc/pve"),
    "its log does not tell": (pmxcfs(synchronisation=None), "pmxcfs"),
    "its daemons are unknown": (pmxcfs(daemons=None), "the guests"),
    "they are not installed": (pmxcfs(daemons=[]), "pvedaemon"),
    "the guests were not listed": (pmxcfs(orphaned_guests=None), "the guests"),
    "a daemon is starting": (daemon("pvestatd", state="activating"), "pvestatd"),
    "one does not listen": (daemon("pvedaemon", listeners=[]), "pvedaemon"),
    "the proxy listens on loopback": (daemon("pveproxy", listeners=[ON_LOOPBACK]), "pveproxy"),
    "the firewall is unknown": (replaced("Firewall", {"unknown": "timed out"}), "pveproxy"),
    "HA is unknown": (replaced("HaStatus", {"unknown": "timed out"}), "the HA guests"),
    "HA has lost its lock": (lrm_state("lost_agent_lock"), "the HA guests"),
})  # fmt: skip
def test_missing_evidence_on_one_node_withdraws_the_claim(change, part, tmp_path):
    diagnosis = diagnosed(tmp_path, "sound-with-ha", n2=change)
    first, *_ = judge_health(diagnosis.report).unproven
    assert (works(diagnosis), codes(diagnosis)) == (None, [])
    assert (first.resource, first.node) == (part, "n2")


@table("change, code", {
    "writes hang": (waits_for("n3"), "RUN130"),
    "a daemon has failed": (daemon("pveproxy", state="failed"), "RUN463"),
    "one is frozen": (daemon("pvestatd", is_frozen=True), "RUN463"),
    "HA is stopped": (daemon("pve-ha-lrm", state="inactive"), "RUN463"),
    "a removed node has a guest": (pmxcfs(orphaned_guests=["old/lxc/200.conf"]), "RUN463"),
    "the host name has changed": (pmxcfs(wrong_name=["new", "n2"]), "RUN463"),
})  # fmt: skip
def test_a_fault_with_quorum_is_reported(change, code, tmp_path):
    diagnosis = diagnosed(tmp_path, "sound-with-ha", n2=change)
    assert (works(diagnosis), codes(diagnosis)) == (False, [code])


@table("changes, hanging, expected", {
    "only the log tells": ({"n1": waits_for("n3"), "n2": None, "n3": None}, [], ["n3"]),
    "it leaves two": ({"n1": waits_for("n2", "n3"), "n2": None, "n3": None}, [], ["n2", "n3"]),
    "one of them is waiting too":
        ({"n1": waits_for("n2", "n3"), "n2": waits_for("n1", "n3"), "n3": None}, [], ["n3"]),
    "one login hangs": ({"n1": waits_for("n2", "n3"), "n2": None, "n3": None}, ["n2"], ["n2"]),
    "both logins hang": ({"n1": waits_for("n3"), "n2": None, "n3": None}, ["n2", "n3"], ["n3"]),
    "another one is frozen": ({"n1": waits_for("n3"), "n2": pmxcfs(is_frozen=True), "n3": None}, [], ["n2"]),
    "one has not noticed the change": ({"n1": waits_for("n2", "n3"), "n3": waits_for("n2")}, [], ["n2"]),
})  # fmt: skip
def test_the_node_that_holds_up_the_others(changes, hanging, expected, tmp_path):
    members = diagnosed(tmp_path, "sound", **changes).snapshots.members
    nodes = [PveNode(member.name, member.facts) for member in members]
    unreachable = [Unreachable(name, ConnectionFailure.HANGS, "") for name in hanging]
    assert awaited_nodes(nodes, unreachable) == expected


def test_all_waiting_nodes_share_one_cause_and_one_restart(tmp_path):
    diagnosis = diagnosed(tmp_path, "sound", n1=waits_for("n2", "n3"), n2=waits_for("n3"), n3=None)
    cause = diagnosis.report.causes[0]
    assert (codes(diagnosis), cause.finding.on) == (["RUN130"], ("n1", "n2"))
    assert list(commands_in(cause.steps[1])) == ["systemctl restart pve-cluster"]
    assert [step.node for step in cause.steps[1].steps] == ["n3"]


def test_the_guests_of_a_removed_node_are_not_moved_on_every_node(tmp_path):
    orphan = pmxcfs(orphaned_guests=["old/lxc/200.conf"])
    diagnosis = diagnosed(tmp_path, "sound", n1=orphan, n2=orphan, n3=orphan)
    assert codes(diagnosis) == ["RUN463"]
    assert cure_of(diagnosis.report.causes[0].finding, diagnosis).nodes == ()


def test_a_login_that_hangs_withdraws_the_all_clear(tmp_path):
    diagnosis = diagnosed(tmp_path, "sound", n3=None)
    hanging = (Unreachable("n3", ConnectionFailure.HANGS, ""),)
    coverage = coverage_of(diagnosis.snapshots._replace(unreachable=hanging, absent=()), ())
    report = diagnosis.report._replace(coverage=coverage, causes=())
    assert judge_health(report).status is HealthStatus.UNKNOWN


def test_nothing_is_claimed_if_the_probe_for_the_files_hangs(tmp_path):
    hung = replaced("ClusterFiles", {"unknown": "timed out"})
    assert works(diagnosed(tmp_path, "sound", n1=hung, n2=None, n3=None)) is None
