"""Finding what has changed on a node, and when its problems began."""

from __future__ import annotations

import json
import os
import time
from pathlib import Path

import pytest

from hadoctor import thing
from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.probe import node
from hadoctor.collect.probe.changes import cib, files, logged
from hadoctor.collect.probe.changes.dependencies import ResourceDependencies
from hadoctor.collect.probe.changes.onsets import find_onsets
from hadoctor.collect.probe.changes.search import find_changes
from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.probe.tasks.changed_files import diff_with_copy
from hadoctor.collect.probe.tasks.redaction import redact_line
from hadoctor.facts import Unknown
from hadoctor.facts.logs import catalogue
from hadoctor.facts.logs.events import Event
from hadoctor.facts.logs.records import Record, find_clue_lines
from hadoctor.facts.node.changes import Changes, ChangeTopic, topic_of
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.running_corosync import RunningMap
from tests.collect.probe.frozen import Frozen

SOUND = Path(__file__).parents[3] / "fixtures" / "worlds" / "healthy-with-firewalld.json"
NOTHING = ResourceDependencies(Frozen({}), None)
EMPTY = NodeSnapshot("n1", 9000.0, {}, {})


def test_a_healthy_node_is_not_asked():
    answers = json.loads(SOUND.read_text())
    assert Changes not in node.probe_node(Frozen(answers)).node.facts
    stopped = {**answers, "processes": {}, "run": {}}
    assert isinstance(node.probe_node(Frozen(stopped)).node.facts[Changes], Changes)


@pytest.mark.parametrize(
    "kind", catalogue.message_kinds("change").values(), ids=lambda one: one.event
)
def test_samples(kind):
    for wording in kind.wordings:
        assert len(wording.clue) > 5
        assert wording.samples
        for line, expected in wording.samples:
            assert find_clue_lines(logged.change_clues(), [line]) == [0]
            (event,) = logged.extract_events([Record(1, line)], EMPTY)
            values = dict(one.split("=", 1) for one in expected.split("; ") if one)
            assert (event.kind, event.values) == (kind.event, values)


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("/etc/default/corosync", ChangeTopic.COROSYNC),
        ("libknet1", ChangeTopic.COROSYNC),
        ("/etc/hosts", ChangeTopic.NETWORK),
        ("/etc/ufw/user.rules", ChangeTopic.FIREWALL),
        ("/etc/sysctl.d/99-tuning.conf", ChangeTopic.HOST),
        ("/etc/shop/vhosts", ChangeTopic.OTHER),
        ("/etc/logrotate.d/corosync", ChangeTopic.OTHER),
    ],
)
def test_topics(name, expected):
    assert topic_of(name) is expected


@pytest.fixture
def etc(tmp_path_factory):
    """Its path must not have a word of the test's name, which might look like that of a key."""
    return tmp_path_factory.mktemp("etc")


def changed(folder):
    found = files.file_changes(Machine(), [str(folder)], NOTHING, time.time() - 600, ())
    return {
        one.text.removeprefix(f"{folder}/"): one.details for one in found if str(folder) in one.name
    }


@pytest.mark.parametrize("suffix", [".bak", "~", ".rpmsave", ".dpkg-old", ".2025-03-01", "_orig"])
def test_an_edit_is_compared_with_its_backup(etc, suffix):
    (etc / f"a.conf{suffix}").write_text("# old\nport 80\nhost a\n")
    (etc / "a.conf").write_text("port 81\n  host a\n")
    compared = f"(compared with a.conf{suffix})"
    assert changed(etc) == {"a.conf was edited": ("- port 80", "+ port 81", compared)}


def test_an_edit_is_compared_with_the_copy_of_a_repair(etc, tmp_path, monkeypatch):
    monkeypatch.setattr(files, "REPAIRS_FOLDER", str(tmp_path))
    (tmp_path / "1").mkdir()
    (tmp_path / "1" / "0").write_text("same\nold\n")
    records = [{"path": f"{etc}/a.conf", "before": {"copy": "0"}}]
    (tmp_path / "1" / "entry.json").write_text(json.dumps({"records": records}))
    (etc / "a.conf").write_text("same\nnew\n")
    assert changed(etc)["a.conf was edited"][:2] == ("- old", "+ new")


def test_a_new_mode_and_a_new_name(etc):
    for name in ("a", "b"):
        (etc / name).touch()
        os.utime(etc / name, (1e9, 1e9))
    os.utime(etc, (1e9, 1e9))
    (etc / "a").chmod(0o600)
    assert changed(etc)["a was overwritten or had its permissions changed"][0].startswith(
        "now -rw-------"
    )
    (etc / "b").rename(etc / "b.off")
    assert "b was renamed to b.off" in changed(etc)


def test_the_files_of_a_package_are_left_out(etc):
    for number in range(files.MANY_FILES + 1):
        (etc / f"agent{number}").touch()
        os.utime(etc / f"agent{number}", (1e9, 1e9))
    (etc / "a.conf").touch()
    assert list(changed(etc)) == ["a.conf was edited"]
    (etc / "agent0.dpkg-old").touch()
    os.utime(etc / "agent0", (1e9, 1e9))
    os.utime(etc, (os.stat(etc / "agent0").st_ctime,) * 2)
    assert "agent0 was replaced" in changed(etc)


@pytest.mark.parametrize(
    ("name", "mode", "text"),
    [
        ("authkey", 0o644, "x"),
        ("a.conf", 0o600, "x"),
        ("a.conf", 0o644, "-----BEGIN PRIVATE KEY-----\nx"),
        ("a.conf", 0o644, "x\0"),
    ],
)
def test_no_difference_of_what_may_be_a_key(etc, name, mode, text):
    (etc / "old").write_text("y")
    (etc / name).write_text(text)
    (etc / name).chmod(mode)
    assert diff_with_copy(Machine(), f"{etc}/{name}", f"{etc}/old") == ()


@pytest.mark.parametrize(
    "line",
    [
        "requirepass hunter2",
        "stats auth admin:hunter2",
        '  "api_key": "hunter2",',
        "<password>hunter2</password>",
        "psk=hunter2",
        "mysql -phunter2",
        "x = hunter2hunter2hunter2hunter2",
    ],
)
def test_secrets_in_unknown_formats(line):
    assert "hunter2" not in redact_line(line)


@pytest.mark.parametrize(
    "line", ["token: 3000", "token_coefficient: 650", "ring0_addr: fd00:10::1"]
)
def test_settings_stay_readable(line):
    assert redact_line(line) == line


def events(*lines):
    return logged.extract_events((Record(1000.0 + at, line) for at, line in lines), EMPTY)


def said(*lines):
    return [one.text for one in logged.logged_changes(events(*lines), NOTHING)]


def test_a_restart_without_the_units_that_follow_it():
    assert said(
        (0, "systemd: Stopping pacemaker.service - Pacemaker..."),
        (3, "systemd: Stopping corosync.service - Corosync..."),
        (4, "systemd: Starting corosync.service - Corosync..."),
        (5, "systemd: Started corosync.service - Corosync."),
        (6, "systemd: Started pacemaker.service - Pacemaker."),
        (7, "systemd: Starting logrotate.service - Rotate log files..."),
        (500, "systemd: pacemaker.service: Scheduled restart job, restart counter is at 1."),
        (500, "systemd: Started pacemaker.service - Pacemaker."),
    ) == ["corosync was restarted"]


def test_a_stop_of_a_resource_counts_only_if_pacemaker_did_not_expect_it():
    class Shop(ResourceDependencies):
        def users_of_unit(self, name):
            return thing.resources(name)

    def after_a_stop(kind, **values):
        stop = events((0, "systemd: Stopping shop.service - Cluster Controlled shop..."))
        then = Event(kind, 1005, "", "", {"resource": "shop", **values})
        return [one.text for one in logged.logged_changes([*stop, then], Shop(Frozen({}), None))]

    assert after_a_stop("failed", task="monitor") == ["shop was stopped"]
    assert after_a_stop("started") == []


def test_one_run_of_the_package_manager_names_the_cluster_first():
    lines = [f"2025-03-01 06:10:02 upgrade {n}:amd64 1 2" for n in ("a", "b", "c", "libknet1")]
    assert said(*enumerate(lines)) == ["the packages libknet1, a and 2 more were upgraded"]


def test_only_commands_that_may_matter_are_kept():
    sudo = "sudo:    alice : PWD=/ ; USER=root ; COMMAND=/usr/bin/"
    found = said((0, sudo + "psql hunter2"), (9, sudo + "pcs stonith update f passwd=hunter2"))
    assert found == ["alice ran 'pcs stonith update f passwd=***'"]


def missing_since(*steps):
    """Each is a time with the members, or with the kind of an event."""
    every = [
        Event("ring-members", at, "", "", {"ids": what})
        if what[0].isdigit()
        else Event(what, at, "", "", {"id": "2"})
        for at, what in steps
    ]
    running = RunningMap({"nodelist.node.1.nodeid": "2", "nodelist.node.1.name": "n2"})
    return [
        one.time for one in find_onsets(EMPTY._replace(facts={RunningMap: running}), b"", every)
    ]


def test_when_a_node_went_missing():
    assert missing_since((1, "1"), (2, "1 2"), (50, "1"), (60, "1 3")) == [50]
    # The log begins too late.
    assert missing_since((50, "1")) == []


def test_a_later_restart_does_not_move_the_onset():
    restart = (70, "stopped"), (80, "corosync"), (81, "1")
    assert missing_since((2, "1 2"), (50, "left"), (50, "1"), *restart) == [50]
    # The node had left cleanly, as the whole cluster was stopped.
    assert missing_since((2, "1 2"), (50, "1"), *restart) == [81]


def test_a_daemon_is_down_since_its_first_failure():
    failed = "systemd: corosync.service: Failed with result 'exit-code'."
    every = events(
        (0, failed), (50, "corosync: [QUORUM] Members[1]: 1"), (90, failed), (99, failed)
    )
    found = find_onsets(EMPTY._replace(facts={Stack: Stack()}), b"", every)
    assert [(one.time, one.text) for one in found] == [(1090, "corosync failed")]


def test_a_test_of_the_file_does_not_move_the_stop():
    ended = (Event("stopped", time, "", "", {}) for time in (1090, 1200))
    every = [*events((50, "corosync: [QUORUM] Members[1]: 1")), *ended]
    found = find_onsets(EMPTY._replace(facts={Stack: Stack()}), b"", every)
    assert [(one.time, one.text) for one in found] == [(1090, "corosync stopped")]


def test_versions_of_the_cib(tmp_path, monkeypatch):
    monkeypatch.setattr(cib, "CIB_FOLDER", str(tmp_path))
    monkeypatch.setattr(cib, "SCHEDULER_INPUTS", str(tmp_path))
    versions = {
        "cib-99.raw": ("a", "1", "cibadmin"),
        "cib-0.raw": ("hunter2", "1", "crm_resource"),
        "cib.xml": ("hunter2", "2", "crm_resource"),
    }
    for epoch, (name, (password, refresh, tool)) in enumerate(versions.items()):
        (tmp_path / name).write_text(
            f'<cib admin_epoch="0" epoch="{epoch}" update-user="alice" update-client="{tool}"'
            ' update-origin="n2"><configuration><crm_config><cluster_property_set id="o">'
            f'<nvpair id="r" name="last-lrm-refresh" value="{refresh}"/></cluster_property_set>'
            '</crm_config><resources><primitive id="db"><instance_attributes id="i">'
            f'<nvpair id="p" name="passwd" value="{password}"/></instance_attributes></primitive>'
            "</resources></configuration></cib>"
        )
        os.utime(tmp_path / name, (1000 + epoch, 1000 + epoch))
    (one,) = cib.cib_changes(cib.read_versions(Machine(), 0), None)
    assert (one.time, one.text) == (1001, "the CIB was changed by alice with crm_resource on n2")
    assert one.details == ("'db': passwd changes",)
    assert set(thing.resources("db")) < set(one.about)


@pytest.mark.parametrize(
    ("question", "why"), [("measure", "the mounts are not known: late"), ("on_node", "late")]
)
def test_files_that_cannot_be_searched(etc, monkeypatch, question, why):
    (etc / "a.conf").touch()
    monkeypatch.setattr(Machine, question, lambda *_: Unknown("late"))
    found = find_changes(Machine(), EMPTY._replace(collected_at=time.time()), (), [str(etc)])
    assert found.why_not_searched["files"] == Unknown(why)
    assert "a.conf" not in str(found.changes)
