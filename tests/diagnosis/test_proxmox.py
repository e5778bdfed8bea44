"""Each outage of Proxmox VE ends with steps that work on the node that they name."""

from __future__ import annotations

import json
import re

import pytest

from hadoctor.command import Choice, commands_in
from hadoctor.diagnosis.health import HealthStatus, Operation, judge_health, judge_operation
from hadoctor.diagnosis.proxmox.joins import rejoin
from hadoctor.diagnosis.proxmox.membership import add_anew, while_alive
from hadoctor.diagnosis.proxmox.nodes import PveNode
from hadoctor.diagnosis.run import explain_report
from hadoctor.diagnosis.services import service_overview
from hadoctor.diagnosis.ssh_failures import with_ssh_hints
from hadoctor.engine.sed import sed
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable
from hadoctor.report.command_rows import instruction_lines
from hadoctor.report.services import describe_services
from tests.cli.here import hadoctor
from tests.proxmox_facts import (
    GUEST,
    OUTAGES,
    both,
    conf,
    database,
    diagnosed,
    fact,
    key,
    pmxcfs,
    replaced,
    saved,
)
from tests.repair.tables import table

SHARED, LOCAL = "/etc/pve/corosync.conf", "/etc/corosync/corosync.conf"
HA, NO_ANSWER = fact("HaStatus", **GUEST), replaced("HaStatus", {"unknown": "timed out"})


def assert_in_order(text, parts):
    text = " ".join(text.split())
    for part in parts:
        assert part in text
        text = text.partition(part)[2]


def printed(lines):
    return "\n".join("".join(text for _, text in row) for row in instruction_lines(lines, indent=0))


def steps(diagnosis):
    return printed(diagnosis.report.causes[0].steps)


@table("name, parts, absent", {
    "one of two is off": ("one-of-two-off", [
        "/etc/pve is read-only on n1, where no guest can be started or changed", "cause: error RUN029",
        "next, manually: start n2", "OR only if somebody has checked", "pvecm expected 1",
    ], ["qdevice setup", "delnode", "pvecm add"]),
    "two of four were never removed": ("never-removed", [
        "read-only on n1 and n2", "n3 and n4 are off", "pvecm expected 2",
    ], ["expected 1", "delnode"]),
    "a new address": ("new-address", [
        "NET031", f"Change {SHARED}", "On n1:", "10.10.0.33", "config_version: 5",
        f"Change {LOCAL}", "On n3:", "On n1, n2 and n3: systemctl stop corosync", "systemctl start corosync",
    ], ["pve-ha-lrm", "watchdog"]),
    "a missed edit": ("old-version", [
        "CLU001", "On n3", f"scp root@10.10.0.1:{LOCAL} {LOCAL}", "systemctl start corosync",
    ], ["to all nodes"]),
    "a broken edit": ("broken-edit", [
        "COR001", f"Change {LOCAL}", "On n1 and n2:", "config_version: 9", "systemctl start corosync",
        f"cp {LOCAL} {SHARED}.new",
    ], [f"Change {SHARED}"]),
    "an old key": ("key-copied", ["n3 still runs with the old key", "On n3", "restart corosync"], ["cable"]),
    "a name on loopback": ("name-on-loopback", [
        "down on n2", "/etc/hosts maps n2 to 127.0.1.1", "10.10.0.2", "systemctl start pve-cluster",
    ], []),
    "HA without quorum":
        ("ha-without-quorum", ["services: n3 has the HA guest vm:103, so its watchdog", "FW001"], []),
    "a sound cluster": ("sound", ["writable on n1, n2 and n3", "SEC003", "pvecm add sets", "1 error"], []),
    "one with HA": ("sound-with-ha", ["HA guests: vm:101 on n1, vm:102 on n2"], ["watchdog"]),
})  # fmt: skip
def test_the_screen(name, parts, absent, tmp_path):
    screen = hadoctor("diagnose", OUTAGES / name, cwd=tmp_path).stdout
    assert_in_order(screen, parts)
    assert not [text for text in absent if text in " ".join(screen.split())]
    summary = hadoctor("diagnose", OUTAGES / name, "--format", "json-summary", cwd=tmp_path)
    assert json.loads(summary.stdout)["works"] is name.startswith("sound")
    assert "pvecm" not in json.loads(summary.stdout)["next"]["command"]


def test_a_sound_cluster_is_healthy(tmp_path):
    assert (
        hadoctor("diagnose", OUTAGES / "sound", "--ignore", "SEC003", cwd=tmp_path).returncode == 0
    )


@table("changes, words", {
    "down": ({"n2": pmxcfs(down=True)}, "down on n2"),
    "outside the database group": ({"n2": pmxcfs(has_left_group=True)}, "down on n2"),
    "frozen": ({"n2": pmxcfs(is_frozen=True)}, "frozen on n2"),
    "separate": ({"n2": pmxcfs(is_separate=True)}, "separate from the cluster's on n2"),
    "on a node that was not examined":
        ({"n1": pmxcfs(silent_peers=["n2"]), "n2": None}, "down or separate on n2"),
})  # fmt: skip
def test_a_fault_of_etc_pve_is_an_outage(changes, words, tmp_path):
    diagnosis = diagnosed(tmp_path, "sound", **changes)
    overview = service_overview(diagnosis.snapshots)
    assert words in describe_services(overview)
    assert judge_operation(diagnosis.report, overview) is Operation.OUTAGE
    assert judge_health(diagnosis.report).status is HealthStatus.NOT_HEALTHY
    assert diagnosis.report.causes[0].finding.code == "RUN130"


def test_a_peer_does_not_repeat_what_a_node_says_itself(tmp_path):
    changes = {"n1": pmxcfs(silent_peers=["n2"]), "n2": pmxcfs(down=True)}
    causes = diagnosed(tmp_path, "sound", **changes).report.causes
    assert [cause.finding.on for cause in causes if cause.finding.code == "RUN130"] == [("n2",)]


def neighbour(node):
    node["facts"]["Routes"]["routes"][0]["neighbour"] = "REACHABLE"


def packets(node):
    flow = {"source": "10.10.0.2", "source_port": 5405, "target": "10.10.0.1", "port": 5405}
    node["facts"]["Traffic"]["capture"]["flows"].append({**flow, "packets": 1, "outgoing": False})


def new_address(node):
    packets(node)
    node["facts"]["Traffic"]["capture"]["flows"][0]["source"] = "10.10.0.22"
    node["facts"]["Traffic"]["capture"]["passed"] = [
        {"source": "10.10.0.22", "port": 5405, "packets": 1}
    ]


@table("name, changes", {
    "it answers ARP": ("one-of-two-off", {"n1": neighbour}),
    "a packet of it arrives": ("one-of-two-off", {"n1": packets}),
    "one from another address": ("one-of-two-off", {"n1": new_address}),
    "one of two answers": ("never-removed", {"n1": lambda node: [
        route.update(neighbour="REACHABLE") for route in node["facts"]["Routes"]["routes"][-1:]
    ]}),
})  # fmt: skip
def test_the_votes_are_not_lowered_for_a_node_that_lives(name, changes, tmp_path):
    screen = hadoctor("diagnose", saved(tmp_path, name, **changes), cwd=tmp_path).stdout
    assert "read-only" in screen
    assert "pvecm expected" not in screen
    assert "pvecm delnode" not in screen


@table("failure, parts, absent", {
    "no answer": (ConnectionFailure.OFF, ["pvecm expected 1"], "Save"),
    "it denies the login": (ConnectionFailure.LOGIN, ["cut the power"], "pvecm"),
    "it has a new host key":
        (ConnectionFailure.CHANGED_HOST_KEY, ["/etc/pve /root/", "power off n2"], "pvecm"),
})  # fmt: skip
def test_what_ssh_shows_of_a_missing_node(failure, parts, absent, tmp_path):
    report, snapshots, *_ = diagnosed(tmp_path, "one-of-two-off")
    snapshots = snapshots._replace(
        unreachable=(Unreachable("n2", failure, "ssh has failed"),), absent=()
    )
    findings = tuple(item._replace(follows_from="") for item in report.findings)
    text = "\n".join(explain_report(report._replace(findings=findings), snapshots).causes[0].steps)
    assert_in_order(text, parts)
    assert absent not in text


@table(
    "change, is_paused",
    {"in use": (HA, True), "unknown": (NO_ANSWER, True), "unused": (both(), False)},
)
def test_ha_is_paused_around_a_stop_of_corosync(change, is_paused, tmp_path):
    text = steps(diagnosed(tmp_path, "new-address", n1=change, n2=change, n3=change))
    parts = [
        "watchdog",
        "On n1 and n2",
        "stop pve-ha-lrm",
        "stop pve-ha-crm",
        SHARED,
        "stop corosync",
    ]
    if is_paused:
        assert_in_order(text, [*parts, "start corosync", "start pve-ha-crm pve-ha-lrm"])
    assert ("pve-ha" in text) is is_paused


def test_a_node_alone_checks_that_all_have_its_file(tmp_path):
    text = steps(diagnosed(tmp_path, "new-address", n1=None, n2=None))
    assert_in_order(
        text,
        ["sha256sum", f"Change {LOCAL}", "On all nodes: sed", "stop corosync", f"{SHARED}.new"],
    )


def own_lrm(state, guests=True, kind="lrm"):
    managers = [{"kind": kind, "node": "n3", "state": state}]
    return fact("HaStatus", managers=managers, **({} if guests else {"services": []}))


def with_guest(state):
    guests = [{"id": "vm:100", "node": "n3", "state": state}]
    return both(own_lrm("active"), fact("HaStatus", services=guests))


@table("name, change, may_reset", {
    "its manager is active": ("ha-without-quorum", own_lrm("active"), True),
    "it has lost its lock": ("ha-without-quorum", own_lrm("lost_agent_lock"), True),
    "its status is old": ("ha-without-quorum", own_lrm("old timestamp - dead?"), True),
    "and it has no guest": ("ha-without-quorum", own_lrm("old timestamp - dead?", guests=False), False),
    "its guests have left": ("ha-without-quorum", own_lrm("maintenance mode", guests=False), False),
    "they have not left yet": ("ha-without-quorum", own_lrm("maintenance mode"), True),
    "its guest is stopped": ("ha-without-quorum", with_guest("stopped"), True),
    "its guest is ignored": ("ha-without-quorum", with_guest("ignored"), False),
    "only its master is active": ("ha-without-quorum", own_lrm("active", kind="master"), False),
    "its manager is idle": ("ha-without-quorum", own_lrm("idle"), False),
    "it has been alone since its start": ("key-copied", both(), False),
    "it has quorum": ("sound-with-ha", both(), False),
})  # fmt: skip
def test_a_node_is_told_that_it_may_reset(name, change, may_reset, tmp_path):
    line = describe_services(service_overview(diagnosed(tmp_path, name, n3=change).snapshots))
    assert line.startswith("n3 has") is ("watchdog" in line) is may_reset


@pytest.mark.parametrize(
    ("name", "change"),
    [
        ("sound", pmxcfs(is_separate=True)),
        ("old-version", pmxcfs(version=9)),
        ("old-version", conf("cluster_name: ", "cluster_name: other")),
    ],
)
def test_a_database_that_may_be_newer_is_saved_and_set_aside(name, change, tmp_path):
    text = steps(diagnosed(tmp_path, name, n3=change))
    assert_in_order(
        text, ["On n3", "/etc/pve /root/", "stop pve-cluster", "config.db", "start pve-cluster"]
    )


def test_the_last_database_is_not_set_aside_unasked(tmp_path):
    separate = pmxcfs(is_separate=True)
    text = steps(diagnosed(tmp_path, "sound", n1=separate, n2=separate, n3=separate))
    assert_in_order(text, ["Only if another node has the /etc/pve to keep", "config.db"])


def test_a_removed_node_is_kept_out(tmp_path):
    removed = conf("name: n3", "name: n4")
    text = steps(diagnosed(tmp_path, "old-version", n1=removed, n2=removed))
    assert "mask --now corosync" in text
    assert "start corosync" not in text


def test_a_silent_manager_follows_from_the_problem_of_its_node(tmp_path):
    (cause,) = diagnosed(tmp_path, "key-copied").report.causes
    assert "RUN293" in [item.code for item in cause.consequences]


def test_a_login_that_hangs_may_be_a_frozen_etc_pve(tmp_path):
    snapshots = diagnosed(tmp_path, "sound", n3=None).snapshots
    hung = Unreachable("n3", ConnectionFailure.HANGS, "the login hangs")
    (host,) = with_ssh_hints(snapshots._replace(unreachable=(hung,)), ()).unreachable
    assert "/etc/pve may be frozen" in host.hint


def with_votes_lowered(folder, name, votes, change=lambda _: None):
    """Returns the steps of the run that follows `pvecm expected` on n1."""
    lowered = fact("QuorumState", total=votes, expected=votes, quorum=votes // 2 + 1)
    return steps(diagnosed(folder, name, n1=both(with_quorum(True), lowered, change), n2=None))


def test_a_removal_that_costs_the_quorum_leaves_a_lock(tmp_path):
    (tmp_path / "two").mkdir()
    assert "lock" not in with_votes_lowered(tmp_path / "two", "never-removed", 2)
    text = with_votes_lowered(tmp_path, "never-removed", 1)
    assert_in_order(
        text, ["delnode n3", "pvecm expected 1", "lock/file-corosync_conf", "delnode n4"]
    )


def test_a_stopped_node_with_a_higher_version_is_not_just_started(tmp_path):
    edited = both(
        conf("config_version: 3", "config_version: 9"), pmxcfs(local_version=9, differs=True)
    )
    stopped = both(edited, replaced("Log", {"unknown": "no log"}))
    causes = diagnosed(tmp_path, "old-version", n3=stopped).report.causes
    for cause in causes:
        if cause.finding.code in ("RUN017", "CLU003"):
            assert_in_order(
                "\n".join(cause.steps), ["/etc/pve /root/", "/etc/corosync /root/", "scp"]
            )
    assert causes[0].steps


def test_a_separate_etc_pve_comes_before_a_stopped_corosync(tmp_path):
    first = diagnosed(tmp_path, "old-version", n3=pmxcfs(is_separate=True)).report.causes[0]
    assert first.finding.code == "RUN130"
    assert_in_order(
        "\n".join(first.steps), ["/etc/pve /root/", "config.db", "scp", "start pve-cluster"]
    )


def test_the_file_with_the_real_address_is_not_overwritten(tmp_path):
    moved = both(
        conf("10.10.0.3\n", "10.10.0.33\n"), conf("config_version: 4", "config_version: 5")
    )
    text = steps(
        diagnosed(tmp_path, "new-address", n3=both(moved, pmxcfs(local_version=5, differs=True)))
    )
    assert_in_order(
        text, ["On n1", "10.10.0.33", "config_version: 6", "On n3", "config_version: 6", "stop"]
    )
    assert "config.db" not in text


def without(*names):
    def change(node):
        text = node["texts"]["corosync.conf"]
        for name in names:
            text["text"] = re.sub(rf"  node \{{\n    name: {name}\n[^}}]*\}}\n", "", text["text"])

    return change


def all_steps(diagnosis):
    return printed(line for cause in diagnosis.report.causes for line in cause.steps)


def test_the_last_member_outranks_the_node_that_it_has_removed(tmp_path):
    last = both(without("n2", "n3"), pmxcfs(version=5, local_version=5))
    text = all_steps(diagnosed(tmp_path, "key-copied", n1=last, n2=None, n3=without("n2")))
    assert "keep n3 out" in text
    assert "config.db" not in text


def test_the_members_never_get_the_files_of_a_node_without_quorum(tmp_path):
    edited = pmxcfs(differs=True)
    text = all_steps(diagnosed(tmp_path, "old-version", n1=edited, n2=edited))
    assert "config.db" not in text
    assert "10.10.0.3" not in text


def test_a_separate_node_may_have_the_only_changes(tmp_path):
    text = steps(diagnosed(tmp_path, "never-removed", n1=pmxcfs(is_separate=True)))
    assert_in_order(
        text,
        ["EITHER Only if nothing was changed", "start pve-cluster", "OR Only if n2", "config.db"],
    )


def test_a_frozen_node_keeps_its_database(tmp_path):
    frozen = both(key("0123456789abcdef"), pmxcfs(is_frozen=True))
    text = all_steps(diagnosed(tmp_path, "key-copied", n3=frozen))
    assert "restart pve-cluster" in text
    assert "config.db" not in text


def test_files_that_differ_are_kept_before_an_edit(tmp_path):
    text = all_steps(diagnosed(tmp_path, "broken-edit", n2=conf("totem {", "totem {\n  # mine")))
    assert_in_order(text, [f"{LOCAL} /root/", "On n1: sed", "On n2: sed"])


def test_a_host_without_a_cluster_keeps_the_fix_for_its_full_disk(tmp_path):
    def alone_and_full(node):
        del node["texts"]["corosync.conf"]
        files = node["facts"]["ClusterFiles"]
        files.update(files=[], absent=[SHARED, LOCAL], pmxcfs={})
        for room in node["facts"]["Storage"]["rooms"]:
            room["free"] = 0

    causes = diagnosed(tmp_path, "sound", n1=alone_and_full, n2=None, n3=None).report.causes
    assert {cause.steps for cause in causes if cause.finding.code == "SYS010"} == {()}


@table("name, expected, state, may_lower", {
    "from half of the nodes": ("one-of-two-off", 3, "Connected", False),
    "without its server": ("one-of-two-off", 3, "Connect failed", True),
    "from one node of four": ("never-removed", 5, "Connected", True),
    "unless it has three votes": ("never-removed", 7, "Connected", False),
})  # fmt: skip
def test_a_quorum_device_that_withholds_its_vote(name, expected, state, may_lower, tmp_path):
    alone = [{"nodeid": 1, "votes": 1, "device": "A,NV,NMW"}]
    votes = fact("QuorumState", voters=alone, total=1, expected=expected, quorum=expected // 2 + 1)
    device = replaced("QdeviceState", {"model": "Net", "state": state})
    text = all_steps(diagnosed(tmp_path, name, n1=both(votes, device), n2=None))
    assert ("pvecm expected" in text) is may_lower


def test_the_majority_is_only_switched_off_on_a_condition(tmp_path):
    facts = diagnosed(tmp_path, "key-copied", n1=None, n2=None).snapshots.members[0].facts
    survivor = PveNode("n3", facts)
    majority = " ".join(while_alive(["n1", "n2"], survivor))
    assert_in_order(
        majority, ["only if you give up all guests", "may be the cluster that works", "again"]
    )
    assert "power" not in majority
    assert "power" in " ".join(while_alive(["n1"], survivor))


MOVED = conf("10.10.0.3\n", "10.10.0.33\n")
WITH_N4 = conf(
    "nodelist {\n",
    "nodelist {\n  node {\n    name: n4\n    nodeid: 4\n    ring0_addr: 10.10.0.4\n  }\n",
)


def at_version(old, new):
    edited = conf(f"config_version: {old}", f"config_version: {new}")
    return both(edited, pmxcfs(version=new, local_version=new))


def with_quorum(is_quorate):
    """Returns the change that gives a node quorum or takes it, with the modes that pmxcfs then shows."""

    def change(node):
        fact("QuorumState", quorate=is_quorate)(node)
        model = json.loads(
            (OUTAGES / f"key-copied/{'n1' if is_quorate else 'n3'}.json").read_text()
        )
        modes = {file["path"]: file["mode"] for file in model["facts"]["ClusterFiles"]["files"]}
        for file in node["facts"]["ClusterFiles"]["files"]:
            if file["path"].startswith("/etc/pve"):
                file["mode"] = modes[file["path"]]

    return change


def test_a_node_that_has_moved_gives_the_cluster_only_its_address(tmp_path):
    grown = both(WITH_N4, at_version(4, 6))
    lines = steps(diagnosed(tmp_path, "new-address", n1=grown, n2=grown, n3=MOVED)).splitlines()
    old = json.loads((tmp_path / "n1.json").read_text())["texts"]["corosync.conf"]["text"]
    new = old.replace("10.10.0.3\n", "10.10.0.33\n").replace("version: 6", "version: 7")
    assert f"  {sed(old.encode(), new.encode(), SHARED)} > {SHARED}.new" in lines


@table("change", {
    "its /etc/pve is newer": pmxcfs(version=9),
    "it is of another cluster": conf("cluster_name: ", "cluster_name: other"),
})  # fmt: skip
def test_a_new_address_does_not_let_any_database_join(change, tmp_path):
    text = all_steps(diagnosed(tmp_path, "new-address", n3=both(MOVED, change)))
    assert_in_order(text, ["On n3", "/etc/pve /root/", "config.db", "10.10.0.33", f"{SHARED}.new"])
    assert "scp" not in text


@table("change", {
    "with lowered votes": both(with_quorum(True), fact("QuorumState", total=1)),
    "which a restart has undone": both(),
    "with pmxcfs -l": pmxcfs(is_separate=True),
})  # fmt: skip
def test_a_node_that_has_edited_its_own_etc_pve_keeps_its_new_address(change, tmp_path):
    text = steps(diagnosed(tmp_path, "new-address", n3=both(MOVED, at_version(4, 5), change)))
    assert_in_order(
        text, ["config.db", "version: 6", "On n1", "10.10.0.33", "version: 6", "Copy back"]
    )
    assert "scp" not in text


def second_move(node):
    node.update(json.loads(re.sub(r"10\.10\.0\.2\b", "10.10.0.22", json.dumps(node))))


@table("n2", {"which was examined": second_move, "which was not": None})
def test_a_second_node_that_has_moved_keeps_its_new_address(n2, tmp_path):
    n3 = both(MOVED, conf("10.10.0.2\n", "10.10.0.22\n"), pmxcfs(differs=True))
    n2 = n2 and both(n2, with_quorum(False), replaced("RunningMap", {"unknown": "not running"}))
    lines = steps(diagnosed(tmp_path, "new-address", n2=n2, n3=n3)).splitlines()
    (edit,) = (line for line in lines if f"> {SHARED}.new" in line)
    assert_in_order(edit, ["10.10.0.22", "10.10.0.33"])


def test_a_node_that_has_missed_an_edit_is_not_believed_about_others(tmp_path):
    newer = both(conf("10.10.0.2\n", "10.10.0.22\n"), at_version(4, 5))
    lines = steps(diagnosed(tmp_path, "new-address", n1=newer, n2=None, n3=MOVED)).splitlines()
    (edit,) = (line for line in lines if f"> {SHARED}.new" in line)
    assert edit.count("ring0_addr") == edit.count("10.10.0.33") == 1


def beside_lowered_votes(folder, change):
    """Returns the steps if n3 has quorum alone, and the changed n1 and n2 have none."""
    other = both(with_quorum(False), change)
    return all_steps(diagnosed(folder, "key-copied", n1=other, n2=other, n3=with_quorum(True)))


def test_lowered_votes_do_not_outrank_a_separate_database(tmp_path):
    text = beside_lowered_votes(tmp_path, pmxcfs(is_separate=True))
    assert "Only if n3 has the /etc/pve to keep" in text
    assert "Then set the database" not in text


def test_a_person_chooses_between_lowered_votes_and_a_newer_file(tmp_path):
    text = beside_lowered_votes(tmp_path, both(WITH_N4, at_version(3, 8)))
    assert_in_order(text, [
        "choose whether", "/etc/pve /root/",
        "EITHER keep the /etc/pve of n3", "On n1 and n2:", "config.db", "@10.10.0.3:",
        "OR keep the /etc/pve of n1", "stop pve-ha-lrm", "On n3:", "config.db", "@10.10.0.1:",
    ])  # fmt: skip


def test_lowered_votes_do_not_bring_back_a_removed_node(tmp_path):
    text = beside_lowered_votes(tmp_path, both(conf("name: n3", "name: n4"), at_version(3, 8)))
    assert "n1 has removed n3; only if that was right, keep it out" in text
    assert "config.db" not in text


def test_ha_is_paused_on_the_side_that_a_removed_node_leaves(tmp_path):
    half, other = both(WITH_N4, HA), both(without("n1", "n2"), WITH_N4, at_version(3, 5))
    text = steps(diagnosed(tmp_path, "key-copied", n1=half, n2=half, n3=other))
    assert_in_order(text, ["only if that was right", "On n1 and n2", "stop pve-ha-lrm", "mask"])


@table("name, change, join", {
    "a missed edit": ("old-version", both(), "scp"),
    "a wrong key": ("key-copied", key("0123456789abcdef"), "scp"),
    "a new address": ("new-address", both(), "start corosync"),
})  # fmt: skip
def test_both_sides_are_saved_before_a_join_with_lowered_votes(name, change, join, tmp_path):
    lowered = fact("QuorumState", total=1, expected=1, quorum=1)
    text = steps(diagnosed(tmp_path, name, n1=lowered, n2=None, n3=change))
    assert_in_order(text, ["save it, on n1 and n3", "/etc/pve /root/", join, "copy back"])
    assert "/root/pve" not in steps(diagnosed(tmp_path, name, n3=change))


def test_a_side_gives_up_its_database_together(tmp_path):
    newer = both(with_quorum(False), WITH_N4, at_version(3, 8))
    stale = both(WITH_N4, HA)
    text = steps(diagnosed(tmp_path, "key-copied", n1=stale, n2=stale, n3=newer))
    parts = ["keep the /etc/pve of n3", "On n1 and n2", "stop pve-ha-lrm", "stop pve-cluster"]
    assert_in_order(text, [*parts, "stopped everywhere, on n1 and n2", "config.db"])


@table("name, version", {"another name": ("other", 9), "the same name": ("", 2)})
def test_a_node_with_a_cluster_of_its_own_has_removed_nobody(name, version, tmp_path):
    renamed = conf("cluster_name: ", f"cluster_name: {name}")
    anew = both(with_quorum(True), without("n1", "n2"), renamed, at_version(3, version))
    text = all_steps(diagnosed(tmp_path, "key-copied", n1=with_quorum(False), n2=None, n3=anew))
    assert "keep n1 out" not in text
    assert "database of n1" not in text
    assert "database of n3" in text


def test_a_removed_node_with_a_separate_etc_pve_is_kept_out(tmp_path):
    removed, separate = conf("name: n3", "name: n4"), pmxcfs(is_separate=True)
    text = all_steps(diagnosed(tmp_path, "old-version", n1=removed, n2=removed, n3=separate))
    assert_in_order(text, ["keep n3 out", "/etc/pve /root/", "mask --now corosync"])
    assert "systemctl start" not in text


OLDER, NEWER = database(89), database(93)


@table("name, change, then", {
    "a missed edit": ("old-version", both(), ["scp", "Copy back"]),
    "a wrong key": ("key-copied", key("0123456789abcdef"), ["scp -p", "Copy back"]),
    "a new address": ("new-address", both(), ["--fix", "copy back"]),
    "one in its own file": ("new-address", MOVED, ["10.10.0.33", "Copy back"]),
})  # fmt: skip
def test_a_node_that_has_written_alone_gives_up_its_database(name, change, then, tmp_path):
    text = steps(diagnosed(tmp_path, name, n1=OLDER, n2=OLDER, n3=both(change, NEWER)))
    assert_in_order(text, ["On n3", "/etc/pve /root/", "config.db", *then])
    text = all_steps(diagnosed(tmp_path, name, n1=NEWER, n2=NEWER, n3=both(change, OLDER)))
    assert "config.db" not in text


def behind_a_firewall(folder, member, outsider):
    """Returns the first cause if the firewall of n3 keeps it out, and n1 was examined too."""
    same_key = key("0123456789abcdef")
    saved(folder, "key-copied", n1=both(member, same_key), n2=None, n3=None)
    return diagnosed(folder, "ha-without-quorum", n3=both(outsider, same_key)).report.causes[0]


def test_a_firewall_stays_closed_until_a_newer_database_is_set_aside(tmp_path):
    cause = behind_a_firewall(tmp_path, OLDER, NEWER)
    assert cause.finding.code == "FW001"
    assert_in_order(
        "\n".join(cause.steps), ["config.db", "SSH keys will not work on n3", "--fix", "copy back"]
    )
    assert not behind_a_firewall(tmp_path, NEWER, OLDER).steps


def test_a_firewall_stays_closed_until_a_person_has_chosen(tmp_path):
    cause = behind_a_firewall(
        tmp_path, both(with_quorum(False), at_version(3, 8)), with_quorum(True)
    )
    assert_in_order(printed(cause.steps), ["choose whether", "EITHER", "OR", "--fix", "copy back"])


def test_without_any_quorum_the_newest_database_may_win(tmp_path):
    waiting, outsider = both(with_quorum(False), OLDER), both(key("0123456789abcdef"), NEWER)
    text = all_steps(diagnosed(tmp_path, "key-copied", n1=waiting, n2=waiting, n3=outsider))
    assert "scp" in text
    assert "config.db" not in text


def test_the_key_of_a_lone_node_with_lowered_votes_is_only_one_choice(tmp_path):
    text = beside_lowered_votes(tmp_path, key("0123456789abcdef"))
    assert_in_order(
        text, ["choose whether", "EITHER", "empty one. On n1 and n2", "OR", "empty one. On n3"]
    )


def test_ha_is_paused_before_a_node_with_lowered_votes_gives_up_its_database(tmp_path):
    cause = behind_a_firewall(tmp_path, at_version(3, 8), with_quorum(True))
    assert_in_order("\n".join(cause.steps), ["On n3", "stop pve-ha-lrm", "stop pve-cluster"])


def test_a_moved_node_with_lowered_votes_saves_its_database_before_the_edit(tmp_path):
    lowered = both(with_quorum(True), fact("QuorumState", total=1))
    text = steps(diagnosed(tmp_path, "new-address", n3=lowered))
    assert_in_order(text, ["On n3", "/etc/pve /root/", "config.db", "--fix"])


def test_the_last_database_with_guests_is_not_set_aside_for_an_empty_one(tmp_path):
    assert not behind_a_firewall(tmp_path, database(6, guests=0), NEWER).steps


def test_a_member_that_was_read_later_has_not_written_alone(tmp_path):
    silent = both(
        NEWER, *(replaced(name, {"unknown": "timed out"}) for name in ("RunningMap", "QuorumState"))
    )
    text = all_steps(diagnosed(tmp_path, "new-address", n1=OLDER, n2=silent, n3=OLDER))
    assert "10.10.0.33" in text
    assert "config.db" not in text


def test_half_of_the_nodes_with_lowered_votes_may_have_the_older_database(tmp_path):
    half, outsider = both(WITH_N4, OLDER), both(WITH_N4, NEWER)
    text = steps(diagnosed(tmp_path, "key-copied", n1=half, n2=half, n3=outsider))
    assert_in_order(text, ["choose whether", "guests in it: 3", "EITHER", "OR"])


def test_the_steps_go_on_after_a_side_has_given_up_its_database(tmp_path):
    emptied = database(6, guests=0)
    kept = both(with_quorum(True), fact("QuorumState", total=1), NEWER, HA)
    text = steps(diagnosed(tmp_path, "new-address", n1=emptied, n2=emptied, n3=kept))
    assert_in_order(text, ["n3", "stop pve-ha-lrm", "10.10.0.33", "stop corosync"])
    assert "config.db" not in text


def last_steps(folder, name, **changes):
    screen = hadoctor("diagnose", saved(folder, name, **changes), cwd=folder).stdout
    return " ".join(screen[screen.rindex("\nnext") :].split())


def full_disk(node):
    for room in node["facts"]["Storage"]["rooms"]:
        room["free"] = 0 if room["mount"] == "/" else room["free"]


def no_inodes(node):
    for room in node["facts"]["Storage"]["rooms"]:
        room.update(inodes=9, inodes_free=int(room["mount"] != "/"))


def second_network(node):
    """Gives the host 10.20.0.2 on a further interface."""
    text = node["texts"]["ip-addr.json"]
    interfaces = json.loads(text["text"])
    address = {"family": "inet", "local": "10.20.0.2", "prefixlen": 24}
    interfaces.append({"ifindex": 99, "ifname": "vmbr0", "flags": ["UP"], "addr_info": [address]})
    text["text"] = json.dumps(interfaces)


def without_own_name(node):
    node["texts"]["hosts"]["text"] = "127.0.0.1 localhost\n"


def fails_with(error, **fields):
    return pmxcfs(down=True, last_error=f"[main] crit: {error}", **fields)


START, RESTART = "systemctl start pve-cluster", "systemctl restart pve-cluster"
ASIDE = "mv --backup=numbered /var/lib/pve-cluster/config.db* /root/"
LEFT, DAMAGED = pmxcfs(has_left_group=True), fails_with("memdb_open failed", has_peer_in_group=True)


@table("name, change, parts, absent", {
    "it has left the group": ("sound", LEFT, [RESTART], "free space"),
    "and the disk is still full":
        ("sound", both(LEFT, full_disk), ["du -xh --max-depth=3 / |", "free space on /", RESTART], "mv "),
    "or has no inodes": ("sound", both(LEFT, no_inodes), ["du -xh --inodes", RESTART], "mv "),
    "the log blames the database":
        ("sound", both(DAMAGED, pmxcfs(is_database_damaged=True)), [ASIDE, START], "EITHER"),
    "and no other node is known to have one": (
        "sound", fails_with("memdb_open failed", is_database_damaged=True),
        ["EITHER only if /etc/pve works on another node", ASIDE, "BACKUP", START], "keep",
    ),
    "a damaged database": ("sound", DAMAGED, ["keep the database", "OR move", ASIDE, START], "BACKUP"),
    "no other node is known to have one": ("sound", fails_with("memdb_open failed"), [
        "EITHER", "keep the database", "OR only if /etc/pve works on another node", ASIDE, "OR restore",
        "BACKUP", START,
    ], RESTART),
    "a database on a full disk": ("sound", both(DAMAGED, full_disk), ["free space on /", START], "mv "),
    "files in the way":
        ("sound", pmxcfs(down=True, stray_files=["a.cfg"]), ["-T /etc/pve /etc/pve.unmounted", START], ASIDE),
    "they were not listed":
        ("sound", fails_with("fuse_mount error"), ["if the unmounted", "mv ", START], ASIDE),
    "two obstacles":
        ("name-on-loopback", pmxcfs(stray_files=["a.cfg"]), ["/etc/hosts", "pve.unmounted", START], "EITHER"),
    "a host with two addresses": ("name-on-loopback", second_network, [
        "EITHER if eth0 is the management", "/10.10.0.2/", "OR if vmbr0 is the management", "/10.20.0.2/",
        START,
    ], RESTART),
    "a name without an address": (
        "sound", both(fails_with("Unable to resolve node name"), without_own_name),
        ["sed -i '$a 10.10.0.2 n2' /etc/hosts", START], "EITHER",
    ),
    "it was merely stopped": ("sound", pmxcfs(down=True), [START], "journalctl"),
})  # fmt: skip
def test_the_steps_for_a_pmxcfs_that_is_down(name, change, parts, absent, tmp_path):
    fix = printed([diagnosed(tmp_path, name, n2=change).report.causes[0].finding.finding.fix.title])
    assert_in_order(fix, parts)
    assert absent not in fix
    text = last_steps(tmp_path, name, n2=change)
    assert text.startswith("next, manually, on n2")
    assert text.endswith(parts[-1])


def test_an_unchecked_database_group_is_not_healthy(tmp_path):
    def older(node):
        del node["facts"]["ClusterFiles"]["pmxcfs"]["has_left_group"]

    done = hadoctor(
        "diagnose", saved(tmp_path, "sound", n2=older), "--ignore", "SEC003", cwd=tmp_path
    )
    assert_in_order(
        done.stdout, ["apparently writable", "n2: not checked: whether pmxcfs still shares"]
    )
    assert "healthy" not in done.stdout


GUESTS = pmxcfs(offline_guests=["n2/qemu-server/100.conf", "n2/lxc/101.conf"])


def test_without_quorum_the_steps_end_with_the_votes(tmp_path):
    text = last_steps(tmp_path, "one-of-two-off", n1=GUESTS)
    assert "/etc/pve/nodes/n2: vm:100 and ct:101" in text
    assert text.endswith("pvecm expected 1")


def test_the_later_run_offers_the_guests_and_the_removal(tmp_path):
    text = with_votes_lowered(tmp_path, "one-of-two-off", 1, both(GUESTS, HA))
    assert_in_order(text, [
        "EITHER power on n2", "OR only if somebody has checked", "shared storage",
        "mv /etc/pve/nodes/n2/lxc/101.conf /etc/pve/nodes/n1/lxc/101.conf",
        "OR only if somebody has checked", "permanently gone", "never start again", "--keep",
        "pvecm delnode n2", "Could not kill node", "HA groups or rules",
    ])  # fmt: skip
    # HA recovers vm:100.
    assert not [word for word in ("100", "QDevice", "pvecm expected") if word in text]


def programs_of_ways(cause):
    """Returns the first two words of each command, for each way of a cause's choice."""
    (choice,) = (step for step in cause.steps[1].steps if isinstance(step, Choice))
    return [[" ".join(line.split()[:2]) for line in commands_in(way)] for way in choice.ways]


@table("guests, moves", {"with guests": (["n2/lxc/101.conf"], 1), "without": ([], 0)})
def test_each_way_to_do_without_a_node_has_one_purpose(guests, moves, tmp_path):
    lowered = fact("QuorumState", total=1, expected=1, quorum=1)
    change = both(with_quorum(True), lowered, pmxcfs(offline_guests=guests))
    cause = diagnosed(tmp_path, "one-of-two-off", n1=change).report.causes[0]
    move = ["mv /etc/pve/nodes/n2/lxc/101.conf"]
    assert programs_of_ways(cause) == [["hadoctor diagnose"], *[move] * moves, ["pvecm delnode"]]


VM = "n3/qemu-server/103.conf"
STOP, START_UNIT = "systemctl stop", "systemctl start"
REJOIN = [
    "cp -r",
    STOP,
    "mv --backup=numbered",
    "scp -p",
    f"scp root@10.10.0.1:{LOCAL}",
    START_UNIT,
]


def without_cluster(guests):
    """Returns the change to a node that was separated, or installed anew."""

    def change(node):
        del node["texts"]["corosync.conf"]
        state = {} if guests is None else {"own_guests": guests}
        node["facts"]["ClusterFiles"].update(files=[], absent=[SHARED, LOCAL], pmxcfs=state)

    return change


def beside_a_separated_node(folder, guests, *changes):
    member = both(pmxcfs(offline_guests=[VM]), *changes)
    separated = without_cluster(guests)
    return diagnosed(folder, "old-version", n1=member, n2=member, n3=separated).report.causes[0]


@table("guests, first", {
    "it has its guest": ([VM], [*REJOIN, "pvecm updatecerts"]),
    "its guests are not known": (None, [*REJOIN, "pvecm updatecerts"]),
    "it only has the files of other nodes": (["n1/lxc/101.conf"], [*REJOIN, "pvecm updatecerts"]),
    "it has no guest": ([], ["cp -r", "pvecm delnode", "pvecm add"]),
})  # fmt: skip
def test_a_separated_node_rejoins_or_is_removed(guests, first, tmp_path):
    cause = beside_a_separated_node(tmp_path, guests)
    assert programs_of_ways(cause) == [first, ["pvecm delnode"]]


def test_a_separated_node_rejoins_a_cluster_without_quorum(tmp_path):
    rejoin, removal = programs_of_ways(beside_a_separated_node(tmp_path, [VM], with_quorum(False)))
    assert rejoin[:-1] == REJOIN
    assert removal == ["hadoctor diagnose"]


@table("guests, is_named", {
    "the same": ([VM], False),
    "a further one": ([VM, "n3/lxc/104.conf"], True),
})  # fmt: skip
def test_a_guest_that_only_the_separated_node_has(guests, is_named, tmp_path):
    (choice,) = beside_a_separated_node(tmp_path, guests).steps[1].steps[1:]
    assert ("ct:104" in choice.ways[0]) is ("shut down" in choice.ways[0]) is is_named


@table("guests, is_emptied", {"with a guest": ([VM], True), "without": ([], False)})
def test_a_new_node_keeps_its_guests(guests, is_emptied, tmp_path):
    cause = beside_a_separated_node(tmp_path, guests, conf("name: n3", "name: n4"))
    programs = [" ".join(line.split()[:2]) for line in commands_in(cause.steps[1])]
    emptying = [STOP, "mv --backup=numbered", START_UNIT] if is_emptied else []
    assert programs == ["cp -r", *emptying, "pvecm add"]


def test_a_guest_that_ha_ignores_is_moved_too(tmp_path):
    ignored = fact("HaStatus", services=[{"id": "vm:100", "node": "n2", "state": "ignored"}])
    text = with_votes_lowered(tmp_path, "one-of-two-off", 1, both(GUESTS, HA, ignored))
    assert "mv /etc/pve/nodes/n2/qemu-server/100.conf" in text


def test_a_removal_names_the_quorum_device(tmp_path):
    device = conf("quorum {", "quorum {\n  device {\n    model: net\n    votes: 1\n  }")
    facts = diagnosed(tmp_path, "sound", n1=device).snapshots.members[0].facts
    assert_in_order(
        printed(add_anew("n3", PveNode("n1", facts))), ["delnode n3", "QDevice", "pvecm add"]
    )


@table("name, command", {
    "a listed node": ("n3", "pvecm add 10.10.0.1 --link0 10.30.0.3 --link1 10.40.0.3"),
    "a removed one":
        ("n4", "pvecm add 10.10.0.1 --link0 OWN_ADDRESS_ON_LINK_0 --link1 OWN_ADDRESS_ON_LINK_1"),
})  # fmt: skip
def test_a_join_has_all_links_and_asks_the_address_of_the_host_name(name, command, tmp_path):
    rings = [
        conf(f"10.10.0.{number}\n", f"10.30.0.{number}\n    ring1_addr: 10.40.0.{number}\n")
        for number in (1, 2, 3)
    ]
    facts = diagnosed(tmp_path, "sound", n1=both(*rings)).snapshots.members[0].facts
    assert printed(add_anew(name, PveNode("n1", facts), ())).endswith(command)


@table("flags, address", {
    "the management link works": (["UP", "LOWER_UP"], "10.20.0.2"),
    "it is down": ([], "10.10.0.2"),
    "its cable is out": (["UP", "NO-CARRIER"], "10.10.0.2"),
})  # fmt: skip
def test_a_copy_avoids_a_management_link_that_is_down(flags, address, tmp_path):
    def member(node):
        second_network(node)
        node["texts"]["hosts"]["text"] = "10.20.0.2 n2\n"

    def outsider(node):
        second_network(node)
        text = node["texts"]["ip-addr.json"]
        *others, link = json.loads(text["text"].replace("10.20.0.2", "10.20.0.3"))
        text["text"] = json.dumps([*others, link | {"flags": flags}])

    members = diagnosed(tmp_path, "old-version", n2=member, n3=outsider).snapshots.members
    nodes = [PveNode(node.name, node.facts) for node in members]
    assert f"scp root@{address}:{LOCAL}" in printed(rejoin(nodes[2], nodes[1], nodes))


@table("is_broken", {"it has a syntax error": True, "it can be parsed": False})
def test_a_broken_shared_file_is_not_brought_back(is_broken, tmp_path):
    differs = pmxcfs(differs=True, local_version=4, is_shared_conf_broken=is_broken)
    findings = diagnosed(tmp_path, "sound", n2=differs).report.findings
    (fix,) = (item.finding.fix.title for item in findings if item.code == "RUN131")
    assert f"cp {LOCAL} {SHARED}.new" in fix
    assert (f"corosync -t -c {SHARED} && cp {SHARED} {LOCAL}" in fix) is not is_broken
    assert (f"cp {SHARED} {LOCAL}" in fix) is not is_broken
