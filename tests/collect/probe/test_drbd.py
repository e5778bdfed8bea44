"""DRBD is asked about its secondaries. fixtures/drbd/ has /proc/drbd and `drbdsetup events2 --now` of DRBD
8.4.11 with drbd-utils 9.22, from the pair of tests/lab/drbd.py."""

import json
from pathlib import Path

import pytest

from hadoctor.collect.probe.applications.drbd_status import drbd
from hadoctor.collect.probe.replicas import ask_replicas
from hadoctor.facts.node.drbd_status import DrbdPeer, DrbdResource
from hadoctor.facts.node.replication import ReplicaReports, read_replications
from rules.runtime.run006_resource_trouble.run052_drbd_not_connected import (
    drbd_not_connected,
)
from rules.runtime.run440_replication_broken import replication_broken

from .test_replication import configured, running
from .worlds import world

FOLDER = Path(__file__).parents[3] / "fixtures" / "drbd"
PACEMAKER = configured("ocf:linbit:drbd params drbd_resource=r0")
EVENTS = "drbdsetup events2 --now"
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
    assert (
        len([*replication_broken.check(replications, cluster(), reports, drbd(primary))]) == count
    )


@pytest.mark.parametrize("state", ["WFConnection", "Unconnected", "NetworkFailure"])
def test_a_finding_has_the_name_and_a_command_that_work_with_drbd_8(state):
    (finding,) = drbd_not_connected.check(drbd(recorded("disconnected-n1", "WFConnection", state)))
    assert "'r0'" in finding.message
    assert finding.at.source.name == "cat /proc/drbd"


def test_the_volumes_of_a_resource_are_joined():
    text = (FOLDER / "sound-n1.proc").read_text()
    text += " 1: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----\n"
    events = (FOLDER / "sound-n1.events").read_text()
    events += "exists device name:r0 volume:1 minor:1 disk:UpToDate\n"
    peer = DrbdPeer("", "SyncSource", "Secondary", ("UpToDate", "Inconsistent"))
    assert drbd(world({"/proc/drbd": text}, {EVENTS: events})).resources == (
        DrbdResource("r0", "Primary", ("UpToDate", "UpToDate"), (peer,)),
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
