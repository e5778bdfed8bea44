"""DRBD is asked about its secondaries. fixtures/drbd/ has /proc/drbd and `drbdsetup events2 --now` of DRBD
8.4.11 with drbd-utils 9.22, from the pair of tests/lab/drbd.py. The dumps are from both
drbdadm programs of that release."""

import json
from pathlib import Path
from typing import get_type_hints

import pytest

from hadoctor.collect.probe.applications.drbd_status import drbd, drbd_with_links
from hadoctor.collect.probe.failed_queries import FailureRecordingWorld
from hadoctor.collect.probe.log.daemon_events import read_log
from hadoctor.collect.probe.replicas import ask_replicas
from hadoctor.collect.probe.tasks.drbd_config import DRBD_DUMP, drbd_links
from hadoctor.collect.probe.world import CommandResult
from hadoctor.facts import Unknown
from hadoctor.facts.node.drbd_status import DrbdLink, DrbdPeer, DrbdResource
from hadoctor.facts.node.inapplicable import NO_DRBD
from hadoctor.facts.node.replication import ReplicaReports, read_replications
from hadoctor.facts.serialize import dump, load
from rules.runtime.run006_resource_trouble.run052_drbd_not_connected import (
    drbd_not_connected,
)
from rules.runtime.run440_replication_broken import replication_broken
from tests.repair.tables import table

from .test_replication import CLONE, configured, running
from .worlds import world

FOLDER = Path(__file__).parents[3] / "fixtures" / "drbd"
PACEMAKER = configured("ocf:linbit:drbd params drbd_resource=r0")
EVENTS = "drbdsetup events2 --now"
NO_FACT = Unknown("not needed")
DISCONNECTED = "it is not connected to the primary"


def recorded(name, old="", new=""):
    text = (FOLDER / f"{name}.proc").read_text().replace(old, new)
    return world({"/proc/drbd": text}, {EVENTS: (FOLDER / f"{name}.events").read_text()})


def cluster(score="10000"):
    scores = (("n1", "master-db", "10000"), ("n2", "master-db", score))
    return running("Promoted", "Unpromoted")._replace(attributes=scores)


def objection(worlds, score="10000"):
    reports = ask_replicas(PACEMAKER, cluster(score), worlds)
    replications = read_replications(cluster(score), PACEMAKER, None, reports)
    return replications.by_id["db"].why_not_promotable("n2")


@pytest.mark.parametrize("name", ["disconnected-n1", "disconnected-n2", "connecting-n2"])
def test_a_lost_connection_that_the_agent_has_not_noticed(name):
    assert objection({name[-2:]: recorded(name)}) == DISCONNECTED


def test_a_new_connection_that_the_agent_has_not_noticed():
    assert objection({}, "1000") == DISCONNECTED
    assert not objection({"n1": recorded("sound-n1")}, "1000")


@pytest.mark.parametrize("disk", ["Inconsistent", "Outdated", "Diskless"])
def test_a_connected_secondary_with_a_bad_disk(disk):
    primary = recorded("sound-n1", "/UpToDate", f"/{disk}")
    assert objection({"n1": primary}) == f"its disk is {disk}"


@pytest.mark.parametrize(
    ("name", "disk", "count"),
    [("sound-n1", "UpToDate", 0), ("sound-n1", "Diskless", 1), ("disconnected-n1", "", 0)],
)
def test_the_primary_reports_what_the_rules_for_drbd_do_not(name, disk, count):
    primary = recorded(name, "/UpToDate", f"/{disk}")
    reports = ReplicaReports(ask_replicas(PACEMAKER, cluster(), {"n1": primary}), node="n1")
    replications = read_replications(cluster(), PACEMAKER, None, reports.reports)
    findings = replication_broken.check(replications, cluster(), reports, drbd(primary), NO_FACT)
    assert len([*findings]) == count


@pytest.mark.parametrize("state", ["WFConnection", "Unconnected", "NetworkFailure"])
def test_a_finding_has_the_name_and_a_command_that_work_with_drbd_8(state):
    (finding,) = drbd_not_connected.check(
        drbd(recorded("disconnected-n1", "WFConnection", state)), *[NO_FACT] * 4
    )
    assert "'r0'" in finding.message
    assert finding.at.source.name == "cat /proc/drbd"


def test_the_volumes_of_a_resource_are_joined():
    text = (FOLDER / "sound-n1.proc").read_text()
    text += " 1: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----\n"
    events = (FOLDER / "sound-n1.events").read_text()
    events += "exists device name:r0 volume:1 minor:1 disk:UpToDate\n"
    peer = DrbdPeer("", "SyncSource", "Secondary", ("UpToDate", "Inconsistent"))
    assert drbd(world({"/proc/drbd": text}, {EVENTS: events})).resources == (
        DrbdResource("r0", "Primary", ("UpToDate", "UpToDate"), (peer,), ("0", "1")),
    )


def test_old_tools_give_no_names():
    text = (FOLDER / "sound-n1.proc").read_text()
    old = world({"/proc/drbd": text}, {EVENTS: (20, "", "invalid command")})
    assert [resource.name for resource in drbd(old).resources] == ["drbd0"]
    assert not ask_replicas(PACEMAKER, cluster(), {"n1": old})


@pytest.mark.parametrize(
    ("state", "device", "why"),
    [
        ("Connected", {"peer-disk-state": "UpToDate"}, ""),
        ("Connected", {"peer-disk-state": "Diskless", "peer-client": True}, ""),
        ("Connected", {"peer-disk-state": "Diskless"}, "its disk is Diskless"),
        ("Connecting", {"peer-disk-state": "DUnknown"}, DISCONNECTED),
    ],
)
def test_drbd_9_names_its_peers(state, device, why):
    connections = [
        {"name": "n3", "connection-state": "StandAlone"},
        {"name": "n2", "connection-state": state, "peer_devices": [device]},
    ]
    status = json.dumps([{"name": "r0", "role": "Primary", "connections": connections}])
    primary = world({"/proc/drbd": "version: 9.2.5"}, {"drbdsetup status --json": status})
    assert objection({"n1": primary}) == why


def test_drbd_8_shows_suspended_io():
    assert not drbd(recorded("sound-n1")).resources[0].is_suspended
    assert drbd(recorded("disconnected-n1", " r-----", " s-----")).resources[0].is_suspended


@table("resource, device, expected", {
    "it works": ({"suspended": False}, {"quorum": True}, (True, False)),
    "a release without quorum": ({}, {}, (True, False)),
    "one volume fails its writes": ({"suspended": False}, {"quorum": False}, (False, False)),
    "it waits for fencing": ({"suspended": True}, {"quorum": True}, (True, True)),
})  # fmt: skip
def test_drbd_9_shows_quorum_and_suspended_io(resource, device, expected):
    status = json.dumps([{"name": "r0", "devices": [{"quorum": True}, device], **resource}])
    node = world({"/proc/drbd": "version: 9.2.5"}, {"drbdsetup status --json": status})
    (found,) = drbd(node).resources
    assert (found.has_quorum, found.is_suspended) == expected


@pytest.mark.parametrize(
    "state", ["SyncTarget", "PausedSyncT", "WFBitMapT", "StartingSyncT", "Established"]
)
def test_drbd_9_has_several_states_of_a_resync(state):
    peer = {"connection-state": "Connected", "peer_devices": [{"replication-state": state}]}
    status = json.dumps([{"name": "r0", "connections": [peer]}])
    node = world({"/proc/drbd": "version: 9.2.5"}, {"drbdsetup status --json": status})
    assert drbd(node).resources[0].peers[0].is_resyncing is (state != "Established")


def configured_node(answer):
    """The module is not loaded, as after a reboot."""
    stats = {"/etc/drbd.conf": ("file", 0o644, "root", "root", 9, 0.0)}
    return world({}, {DRBD_DUMP: answer}, stats=stats)


@table("release, own_links", {
    "8.4": ("8", [
        ("r0", "10.10.1.1", 7789, "n2", "10.10.1.2", 7790),
        ("r1", "fd00::1", 7791, "n2", "fd00::2", 7791),
    ]),
    "9, with a mesh and with two paths": ("9", [
        ("r0", "10.10.1.1", 7789, "n2", "10.10.1.2", 7789),
        ("r0", "10.10.1.1", 7789, "n3", "10.10.1.3", 7789),
        ("r1", "10.1.0.1", 7000, "n2", "10.1.0.2", 7001),
        ("r1", "fd00::1", 7000, "n2", "fd00::2", 7001),
    ]),
})  # fmt: skip
def test_the_links_are_known_while_drbd_is_down_and_the_secret_is_not(release, own_links):
    text = (FOLDER / f"dump-{release}.xml").read_text()
    node = configured_node(text)
    status = FailureRecordingWorld(node).run_probe(drbd_with_links, node)
    links = [link for link in status.links if link.address.endswith("1")]
    assert links == [DrbdLink(*link) for link in own_links]
    assert "s3cr" in text
    assert "s3cr" not in repr(status)
    rows = drbd_links(node)
    assert load(get_type_hints(drbd_links)["return"], dump(rows)) == rows


def test_a_syntax_error_does_not_quote_the_secret():
    node = configured_node((10, "", "r0.res:3: Parse error: ';' expected, but got 's3cret'"))
    assert "s3cret" not in repr(drbd_links(node))
    assert drbd_with_links(node) == NO_DRBD


def test_no_program_starts_on_a_node_without_drbd(monkeypatch):
    node = world({}, {})
    monkeypatch.setattr(node, "run", lambda *command, **_: pytest.fail(str(command)))
    assert drbd_with_links(node) == NO_DRBD


@table("has_drbd, kinds", {
    "with DRBD": (True, ["drbd-secret-differs", "drbd-connected"]),
    "without it, no further search": (False, []),
})  # fmt: skip
def test_an_old_refusal_is_only_read_together_with_its_end(has_drbd, kinds, monkeypatch):
    folder = ("folder", 0o755, "root", "root", 0, 0.0)
    paths = ["/run/systemd/system", *["/proc/drbd"] * has_drbd]
    node = world({}, {}, stats=dict.fromkeys(paths, folder))
    newest_first = [
        "block drbd0: conn( WFReportParams -> Connected )",
        "drbd r0: Authentication of peer failed",
    ]

    def journal(*command, **_):
        is_earlier = any(word.startswith("--until") for word in command)
        lines = newest_first["PRIORITY=3" in command :] if is_earlier else []
        time = str(int(node.now() - 7200) * 10**6)
        entries = (
            {"__REALTIME_TIMESTAMP": time, "SYSLOG_IDENTIFIER": "kernel", "MESSAGE": line}
            for line in lines
        )
        return CommandResult(0, "".join(json.dumps(entry) + "\n" for entry in entries), "")

    monkeypatch.setattr(node, "run", journal)
    assert [event.kind for event in read_log(node).events] == kinds


@table("tests, is_barred", {
    "only the primary": ("#uname ne n1", True),
    "the second of two good nodes": ("#uname ne n1 and #uname ne N2", False),
    "two other nodes": ("#uname ne n1 and #uname ne n3", True),
    "its site": ("site ne b", False),
    "another site": ("site ne a", True),
})  # fmt: skip
def test_which_nodes_a_fence_constraint_bars(tests, is_barred):
    fence = f"location drbd-fence-by-handler-r0-c c rule $role=Master -inf: {tests}"
    pacemaker = configured("ocf:linbit:drbd params drbd_resource=r0", f"{CLONE}\n{fence}")
    state = cluster()._replace(attributes=(*cluster().attributes, ("n2", "site", "b")))
    why = read_replications(state, pacemaker).by_id["db"].why_not_promotable("n2")
    assert ("removing this constraint can lose writes" in why) is is_barred
    assert "outdated" not in why


@table("state, leftover", {
    "it agrees": ("sound-n1", True),
    "it has lost the link": ("disconnected-n2", False),
})  # fmt: skip
def test_no_constraint_is_left_over_against_the_word_of_another_node(state, leftover):
    fence = "location drbd-fence-by-handler-r0-c c rule $role=Master -inf: #uname ne n1"
    pacemaker = configured("ocf:linbit:drbd params drbd_resource=r0", f"{CLONE}\n{fence}")
    reports = ask_replicas(pacemaker, cluster(), {state[-2:]: recorded(state)})
    replications = read_replications(
        cluster(), pacemaker, None, reports, drbd=drbd(recorded("sound-n1"))
    )
    assert bool(replications.by_id["db"].leftover_fence) is leftover
