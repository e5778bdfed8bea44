"""`plan`, `plan --stop`, `why` and `check --fix` on Proxmox VE."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from hadoctor.report.proxmox import after_edit
from tests.diagnosis.test_proxmox import NO_ANSWER, assert_in_order, without
from tests.proxmox_facts import GUEST, OUTAGES, daemon, fact, pmxcfs, saved, waits_for
from tests.repair.tables import table

NEW_ADDRESS, SAME_VERSION = OUTAGES / "new-address.conf", OUTAGES / "same-version.conf"
WITH_HA = OUTAGES / "sound-with-ha"
IN_SYNC = pmxcfs(has_left_group=False, synchronisation={"is_finished": True})


def on_all(change):
    return dict.fromkeys(("n1", "n2", "n3"), change)


@table("name, changes, is_paused", {
    "HA is in use": ("sound-with-ha", {}, True),
    "that is unknown": ("sound", on_all(NO_ANSWER), True),
    "it is unused": ("sound", {}, False),
})  # fmt: skip
def test_a_new_address(name, changes, is_paused, cli, tmp_path):
    out = cli(f"plan {NEW_ADDRESS} --against {saved(tmp_path, name, **changes)}").out
    parts = ["/etc/pve/corosync.conf.new", "Stop corosync on n1, n2 and n3", "Start corosync"]
    if is_paused:
        parts = [
            "stop pve-ha-lrm",
            "stop pve-ha-crm",
            "disarm-ha",
            *parts,
            "start pve-ha-crm",
            " arm-ha",
        ]
    assert_in_order(out, parts)
    assert ("watchdog" in out) is is_paused
    assert "Pacemaker" not in out
    assert "To apply the change" not in out, "a copy to each node would bypass /etc/pve"


def test_markdown_marks_the_commands_of_a_step(cli):
    out = cli(f"plan {NEW_ADDRESS} --against {WITH_HA} --format markdown").out
    assert "`systemctl stop pve-ha-lrm`" in out


def test_a_file_alone_may_belong_to_a_cluster_with_ha(cli):
    assert "watchdog" in cli(f"plan {NEW_ADDRESS} --against {SAME_VERSION}").out


def test_the_same_version_is_applied(cli):
    done = cli(f"plan {SAME_VERSION} --against {WITH_HA}")
    assert_in_order(
        done.out,
        ["Proxmox VE will then reload", "also applies a file with the same config_version"],
    )
    assert (done.code, "pve-ha" in done.out) == (0, False)


def test_without_quorum_the_local_file_comes_first(cli):
    text = json.loads((OUTAGES / "one-of-two-off/n1.json").read_text())["texts"]["corosync.conf"]
    Path("new.conf").write_text(text["text"].replace("secauth: on", "secauth: on\n  token: 5000"))
    out = cli(f"plan new.conf --against {OUTAGES / 'one-of-two-off'}").out
    assert_in_order(out, ["/etc/pve is read-only", "writable again", "will restore the old file"])


def test_an_outsider_stops_all_nodes_and_pauses_their_ha(cli, tmp_path):
    facts = saved(tmp_path, "new-address", n1=None, n2=None, n3=fact("HaStatus", **GUEST))
    out = cli(f"plan {NEW_ADDRESS} --against {facts}").out
    assert_in_order(out, ["each node that has quorum", "Stop corosync on n1, n2 and n3"])


def test_the_removal_of_one_of_two_nodes_lowers_the_votes(cli, tmp_path):
    facts = saved(tmp_path, "name-on-loopback", n2=None)
    node = json.loads((facts / "n1.json").read_text())
    without("n2")(node)
    new = tmp_path / "new" / "corosync.conf"
    new.parent.mkdir()
    new.write_text(node["texts"]["corosync.conf"]["text"].replace("g_version: ", "g_version: 1"))
    out = cli(f"plan {new} --against {facts / 'n1.json'}").out
    assert_in_order(out, ["Stop corosync on n2", "pvecm expected 1", "corosync.conf.new"])


def in_error(node):
    node["facts"]["HaStatus"]["services"][0]["state"] = "error"


@table("nodes, name, changes, answer", {
    "no HA": ("n1", "sound", {}, "yes"),
    "an HA guest": ("n1", "sound-with-ha", {}, "moves"),
    "one that has failed": ("n1", "sound-with-ha", on_all(in_error), "unknown"),
    "HA is disarmed": ("n1", "sound-with-ha", on_all(fact("HaStatus", fencing="disarmed")), "unknown"),
    "HA is unknown": ("n1", "sound", on_all(NO_ANSWER), "unknown"),
    "two of three": ("n1 --stop n2", "sound", {}, "unsafe"),
    "another one is missing": ("n1", "old-version", {}, "unsafe"),
    "the one that is missing": ("n3", "old-version", on_all(IN_SYNC), "yes"),
    "the database group is unknown": ("n1", "sound", on_all(pmxcfs(has_left_group=None)), "unknown"),
    "another one has left the database group": ("n1", "sound", {"n2": pmxcfs(has_left_group=True)}, "unsafe"),
    "and it has an HA guest": ("n3", "key-copied", {}, "unknown"),
    "there is no quorum": ("n1", "never-removed", {}, "unsafe"),
    "/etc/pve is down on another": ("n1", "sound", {"n2": pmxcfs(down=True)}, "unsafe"),
    "writes hang": ("n2", "sound", {"n1": waits_for("n3")}, "unsafe"),
    "they hang on that one": ("n2", "sound", {"n2": waits_for("n3")}, "unsafe"),
    "the log does not tell": ("n2", "sound", {"n1": pmxcfs(synchronisation=None)}, "unknown"),
    "another one was not examined": ("n2", "sound", {"n3": None}, "unknown"),
    "only that one was not": ("n2", "sound", {"n2": None}, "yes"),
    "another one cannot take guests":
        ("n1", "sound-with-ha", {"n3": daemon("pve-ha-lrm", state="failed")}, "unsafe"),
    "it does not have to": ("n1", "sound", {"n3": daemon("pve-ha-lrm", state="failed")}, "yes"),
    "it is down on that one": ("n2", "sound", {"n2": pmxcfs(down=True)}, "yes"),
})  # fmt: skip
def test_the_answer_for_a_stop(nodes, name, changes, answer, cli, tmp_path):
    out = cli(f"plan --stop {nodes} --against {saved(tmp_path, name, **changes)} --format json").out
    stop = json.loads(out)["stop"]
    assert stop["answer"] == answer
    assert any("Ceph" in text for text in stop["not_checked"])
    assert bool(stop["commands"]["stop"]) is (answer in ("yes", "moves"))


def test_a_person_waits_for_the_guests_without_a_loop(cli):
    out = cli(f"plan --stop n1 --against {WITH_HA}").out
    assert_in_order(out, ["maintenance enable n1", "ha-manager status | grep", "stop pve-ha-lrm"])
    assert "sh -c" not in out
    assert "$ systemctl stop" not in out


def test_the_guests_move_and_ha_is_paused_before_corosync_stops(cli):
    parts = ["2 of 3 votes", "vm:101", "watchdog", "maintenance enable n1", "stop pve-ha-lrm"]
    parts += [
        "stop pve-ha-crm",
        "stop corosync",
        "start corosync",
        "start pve-ha-crm",
        "disable n1",
    ]
    assert_in_order(cli(f"plan --stop n1 --against {WITH_HA}").out, parts)
    assert "pve-ha" not in cli(f"plan --stop n1 --against {OUTAGES / 'sound'}").out


def test_why_needs_pacemaker(cli):
    done = cli(f"why vm:101 {WITH_HA}")
    assert (done.code, "needs Pacemaker" in done.err) == (3, True)


def test_a_fix_says_what_must_follow(cli):
    Path("corosync.conf").write_text(SAME_VERSION.read_text().replace("token:", "tokn:"))
    err = cli("check --fix --unsafe-fixes corosync.conf").err
    assert "token:" in Path("corosync.conf").read_text()
    assert_in_order(err, ["changed 1 file", "Raise config_version", "hadoctor plan corosync.conf"])
    assert "every node" not in err


@pytest.mark.parametrize(
    ("path", "words"),
    [("/etc/pve/corosync.conf", "the cluster's copy"), ("/etc/corosync/corosync.conf", "undoes")],
)
def test_a_fix_says_which_copy_it_has_changed(path, words):
    assert_in_order(after_edit(path), [words, "Raise its config_version"])
