"""Which changes a cause gets."""

from __future__ import annotations

import pytest

from hadoctor import thing
from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.snapshots import Snapshots, local_snapshots, make_member
from hadoctor.diagnosis.hints.changes import with_changes
from hadoctor.engine import Cause
from hadoctor.facts.breaches.breach import Breach
from hadoctor.facts.node.changes import (
    Change,
    Changes,
    ChangeTopic,
    NodeChangeKind,
    Onset,
    ProblemKind,
    topic_of,
)
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.time_sync import ClockOffset
from hadoctor.target import DEFAULT_TARGETS
from tests.diagnosis.test_cause import found

T = 1_000_000
MISSING = Cause(found("RUN029", thing.node("n2")))
BLOCKED = Cause(found("FW001"), (MISSING.finding,))
FAILED = Cause(found("RUN044", *thing.resources("db")))
ONSETS = (
    Onset(ProblemKind.NODE, "n2", T, "n2 went missing"),
    Onset(ProblemKind.RESOURCE, "db", T, "'db' failed"),
)
RESTART = Change(
    NodeChangeKind.UNIT,
    T - 2,
    "corosync was restarted",
    "corosync",
    ChangeTopic.COROSYNC,
    applies_edits=True,
)


def edit(path, before, *users):
    about = (thing.file(path), *thing.resources(*users))
    return Change(
        NodeChangeKind.FILE, T - before, f"{path} was edited", path, topic_of(path), about
    )


def node(*changes, onsets=ONSETS, ahead=0):
    ordered = tuple(sorted(changes, key=lambda one: one.time))
    facts = {Changes: Changes(ordered, onsets, T + 300), ClockOffset: ClockOffset(ahead, 0)}
    return NodeSnapshot("n1", T + 300, {}, facts)


def leads(cause, *changes, onsets=ONSETS):
    (made,) = with_changes([cause], local_snapshots(node(*changes, onsets=onsets), DEFAULT_TARGETS))
    return [one.text for one in made.leads]


def test_the_closest_change_before_the_onset_comes_first():
    every = edit("/etc/nftables.conf", 300), edit("/etc/hosts", 40), edit("/etc/ufw/x", -20)
    assert leads(MISSING, *every, edit("/etc/vimrc", 5), edit("/etc/sysctl.conf", 5000)) == [
        "/etc/hosts was edited 40 s before n2 went missing",
        "/etc/nftables.conf was edited 5 min before n2 went missing",
    ]


def test_a_change_after_the_last_of_several_failures_is_no_suspect():
    series = found("RUN416", *thing.resources("db"))
    series = series._replace(finding=series.finding._replace(data=Breach("", "", age=300)))
    assert leads(Cause(series), edit("/etc/db.conf", 20, "db"), onsets=())
    assert not leads(Cause(series), edit("/etc/db.conf", -20, "db"), onsets=())


def test_an_old_edit_counts_if_a_restart_has_just_applied_it():
    old = edit("/etc/corosync/corosync.conf", 7200)
    assert leads(MISSING, old) == []
    assert leads(MISSING, old, RESTART) == [
        "/etc/corosync/corosync.conf was edited 120 min before n2 went missing,"
        " and corosync was restarted in between"
    ]


def test_a_restart_after_which_the_cluster_worked_is_no_suspect():
    restart, old = RESTART._replace(time=T - 60), edit("/etc/corosync/corosync.conf", 7200)
    assert leads(MISSING, old, restart)
    assert not leads(MISSING, old, restart, onsets=(ONSETS[0]._replace(working_since=T - 55),))


def test_a_boot_does_not_apply_an_edit_that_corosync_has_already_worked_with():
    boot = Change(
        NodeChangeKind.BOOT,
        T - 3,
        "the host was booted",
        topic=ChangeTopic.HOST,
        applies_edits=True,
    )
    reload = Change(
        NodeChangeKind.UNIT,
        T - 19,
        "it was loaded",
        "nftables",
        ChangeTopic.FIREWALL,
        applies_edits=True,
    )
    every = edit("/usr/sbin/corosync", 15_000), edit("/etc/nftables.conf", 20), reload, boot
    onsets = (ONSETS[0]._replace(working_since=T - 36),)
    assert leads(BLOCKED, *every, RESTART._replace(time=T - 39), onsets=onsets) == [
        "/etc/nftables.conf was edited 20 s before n2 went missing, and it was loaded in between",
        "the host was booted 3 s before n2 went missing",
    ]
    assert leads(BLOCKED, *every, onsets=onsets)[1].startswith("/usr/sbin/corosync was edited")


def test_an_explained_problem_gets_only_close_changes():
    assert leads(BLOCKED, edit("/etc/hosts", 300), edit("/etc/vimrc", 5)) == []
    assert len(leads(BLOCKED, edit("/etc/nftables.conf", 30))) == 1


def test_the_file_of_a_resource_comes_before_closer_changes():
    first, second = leads(FAILED, edit("/etc/db.conf", 90_000, "db"), edit("/etc/hosts", 5))
    assert first == "/etc/db.conf was edited 25 h before 'db' failed"
    assert second.startswith("/etc/hosts")


@pytest.mark.parametrize(
    ("cause", "path", "shown"),
    [
        (MISSING, "/etc/hosts", True),
        (MISSING, "/etc/corosync/authkey", True),
        (MISSING, "/etc/corosync/qnetd/nssdb/cert9.db", False),
        (MISSING, "/etc/corosync/qdevice/net/nssdb/cert9.db", False),
        (MISSING, "/etc/passwd", False),
        (MISSING, "/etc/chrony/chrony.conf", False),
        (MISSING, "/etc/perl/Config.pm", False),
        (FAILED, "/usr/lib/ocf/lib/heartbeat/ocf-shellfuncs", True),
        (FAILED, "/etc/corosync/corosync.conf", False),
        (FAILED, "/etc/perl/Config.pm", False),
        (Cause(found("RUN282")), "/etc/nftables.conf", False),
    ],
)
def test_only_files_that_the_failing_part_reads(cause, path, shown):
    assert bool(leads(cause, edit(path, 5))) is shown


def test_a_new_account_is_no_suspect():
    accounts = edit("/etc/passwd", 5)
    assert leads(FAILED, accounts._replace(details=("- postgres:x:104",)))
    assert not leads(FAILED, accounts._replace(details=("+ backup:x:900",)))


def test_without_an_onset_nothing_is_said_to_be_before_it():
    assert leads(MISSING, edit("/etc/hosts", 0), onsets=()) == ["/etc/hosts was edited 5 min ago"]


def test_a_risk_gets_no_changes():
    assert leads(Cause(found("QUO001")), edit("/etc/corosync/corosync.conf", 5)) == []


def test_commands_that_only_read_are_left_out():
    def ran(line):
        return Change(NodeChangeKind.COMMAND, T - 5, line, line, ChangeTopic.FIREWALL)

    assert leads(MISSING, ran("nft list ruleset"), ran("nft -f rules")) == [
        "nft -f rules 5 s before n2 went missing"
    ]


def test_a_change_on_a_node_whose_clock_is_ahead():
    other = node(edit("/etc/hosts", 30 - 500), edit("/etc/ufw/x", -600), onsets=(), ahead=500)
    members = make_member("n1", node(), DEFAULT_TARGETS), make_member("n3", other, DEFAULT_TARGETS)
    (made,) = with_changes([MISSING], Snapshots(members))
    assert [(one.node, one.text, one.time) for one in made.leads] == [
        ("n3", "/etc/hosts was edited 30 s before n2 went missing", T - 30)
    ]


def test_a_daemon_is_not_said_to_stop_before_it_stopped():
    down = Cause(found("RUN017", thing.daemon("corosync")))
    onsets = (Onset(ProblemKind.COROSYNC, "", T, "corosync failed"),)
    stop = RESTART._replace(text="corosync was stopped", applies_edits=False)
    assert leads(down, RESTART, onsets=onsets) == []
    assert leads(down, stop, onsets=onsets) == ["corosync was stopped 5 min ago"]


def test_a_boot_does_not_make_suspects_of_the_files_of_an_installation():
    boot = Change(
        NodeChangeKind.BOOT,
        T - 9,
        "the host was booted",
        topic=ChangeTopic.HOST,
        applies_edits=True,
    )
    files = [edit(f"/etc/ufw/{number}", 4000) for number in range(10)]
    assert leads(MISSING, boot, files[0])[0].startswith("/etc/ufw/0 was edited")
    assert leads(MISSING, boot, *files) == ["the host was booted 9 s before n2 went missing"]


def test_an_edit_comes_before_the_restart_of_its_resource():
    about = (*thing.resources("db"), thing.option("target-role"))
    stop = Change(NodeChangeKind.CIB, T - 9, "it was disabled", "0.7", ChangeTopic.PACEMAKER, about)
    start = stop._replace(time=T - 2, text="it was enabled", name="0.8")
    assert leads(FAILED, stop, edit("/srv/db/db.conf", 5, "db"), start) == [
        "/srv/db/db.conf was edited 5 s before 'db' failed, and it was enabled in between"
    ]


def test_a_node_that_never_was_a_member_did_not_go_missing():
    def said(*onsets):
        here = node(Change(NodeChangeKind.BOOT, T - 62, "the host was booted"), onsets=onsets)
        here.facts[RunningMap] = RunningMap(
            {"nodelist.node.0.nodeid": "4", "nodelist.node.0.name": "n4"}
        )
        cause = Cause(found("RUN029", thing.node("n3"), thing.node("n4")))
        return [
            one.text
            for one in with_changes([cause], local_snapshots(here, DEFAULT_TARGETS))[0].leads
        ]

    retired = Onset(ProblemKind.NODE, "n4", T - 60, "n4 went missing")
    assert said(retired) == ["the host was booted 2 s before the first ring without n4"]
    assert said(retired, Onset(ProblemKind.NODE, "n3", T, "n3 went missing", T - 59)) == []
    # The log shows it as a member before the boot.
    assert said(retired._replace(working_since=T - 900)) == [
        "the host was booted 2 s before n4 went missing"
    ]


def test_a_boot_after_which_all_nodes_were_members_is_no_suspect():
    boot = Change(
        NodeChangeKind.BOOT,
        T - 9,
        "the host was booted",
        topic=ChangeTopic.HOST,
        applies_edits=True,
    )
    keys = {"nodelist.node.0.name": "n2", "nodelist.node.0.nodeid": "2"}

    def hints(keys):
        snapshot = node(boot)
        snapshot = snapshot._replace(facts={**snapshot.facts, RunningMap: RunningMap(keys)})
        return with_changes([MISSING], local_snapshots(snapshot, DEFAULT_TARGETS))[0].leads

    assert hints(keys)
    assert not hints(keys | {"runtime.members.2.status": "left"})


def test_the_users_of_corosync_do_not_separate_nodes():
    assert not leads(MISSING, edit("/etc/corosync/uidgid.d", 10))


def test_an_old_edit_with_which_the_resource_has_worked_is_no_suspect():
    old = edit("/etc/db.conf", 15_000, "db")
    assert not leads(FAILED, old, onsets=(ONSETS[1]._replace(working_since=T - 15),))
    assert leads(FAILED, old, onsets=(ONSETS[1]._replace(working_since=T - 2),))
    assert leads(FAILED, old, onsets=(ONSETS[1]._replace(working_since=T - 20_000),))
