"""SBD with corosync, its softdog module at boot, and the power key."""

from __future__ import annotations

import pytest

from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.power_button import PowerKey
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.sbd import SbdDisk, SbdDisks, SbdSlot
from hadoctor.facts.node.services import Service, Services
from hadoctor.facts.node.watchdog import Softdog, Watchdog, Watchdogs
from hadoctor.repair.plan.planners.systemd import RELOAD, and_reload, enable
from hadoctor.repair.work.step import (
    NO_EVENT,
    Disruption,
    MakeFolder,
    Run,
    WriteFile,
)
from tests.collect.probe.worlds import CONF, world

from .planned import commands, only, planned

NOTHING = world()
CIB = (
    b'<cib><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes><resources>'
    b'<primitive id="fence" class="stonith" type="AGENT"/>'
    b"</resources><constraints/></configuration></cib>"
)
BY_SBD, BY_BOARD = CIB.replace(b"AGENT", b"fence_sbd"), CIB.replace(b"AGENT", b"fence_ipmilan")
COROSYNC, OFF = Service("corosync", True, "enabled"), Service("sbd", False, "disabled")
DOG = Watchdogs((Watchdog("watchdog0", "iTCO_wdt", max_timeout=613),))
SOFT = Watchdogs((Watchdog("watchdog0", "Software Watchdog"),))
DISK = SbdDisk("/dev/a", "", "7e", 15, 2, 1, 30, (SbdSlot("n1", "clear"),))


def test_sbd_is_enabled_where_it_can_start() -> None:
    repair = only(planned(NOTHING, Services((COROSYNC, OFF)), DOG, SbdDisks((DISK,)), cib=BY_SBD))
    assert repair.steps == (enable("sbd"),)
    assert repair.disruption is Disruption.RESTART
    assert {one.code for one in repair.cures} == {"FEN035"}


@pytest.mark.parametrize(
    ("sbd", "dogs", "disks", "why"),
    [
        (OFF._replace(unit_file_state="masked"), DOG, SbdDisks((DISK,)), "masked"),
        (OFF, Watchdogs(), SbdDisks((DISK,)), "without a watchdog"),
        (
            OFF,
            DOG,
            SbdDisks((DISK._replace(why_unusable="it cannot be opened"),)),
            "cannot be opened",
        ),
        (OFF, DOG, SbdDisks(), "nothing resets this node"),
    ],
)
def test_where_it_cannot_a_human_is_asked(
    sbd: Service, dogs: Watchdogs, disks: SbdDisks, why: str
) -> None:
    found = planned(NOTHING, Services((COROSYNC, sbd)), dogs, disks, cib=BY_SBD)
    assert found.repairs == ()
    assert any(why in one.why for one in found.procedures)


def test_one_that_is_not_installed_is_not_enabled() -> None:
    found = planned(NOTHING, Services((COROSYNC,)), DOG, SbdDisks((DISK,)), cib=BY_SBD)
    assert found.repairs == ()


def test_sbd_gets_the_time_that_its_delay_needs() -> None:
    slow = DISK._replace(watchdog=60, msgwait=120)
    on = Services((COROSYNC, Service("sbd", True, "enabled", start_seconds=90)))
    settings = b"SBD_DEVICE=/dev/a\nSBD_DELAY_START=yes\n"
    repair = only(planned(NOTHING, on, SbdDisks((slow,)), conf=CONF, sbd=settings))
    folder = "/etc/systemd/system/sbd.service.d"
    text = b"# hadoctor:FEN022\n[Service]\nTimeoutStartSec=150\n"
    write = WriteFile(f"{folder}/zz-hadoctor.conf", None, text)
    assert repair.steps == and_reload(RELOAD, MakeFolder(folder), write, events=NO_EVENT)


@pytest.mark.real
def test_headers_are_made_by_a_human() -> None:
    """This erases the disks, so all nodes have to be stopped."""
    other = DISK._replace(path="/dev/b", watchdog=20, msgwait=40)
    found = planned(NOTHING, SbdDisks((DISK, other)))
    assert found.repairs == ()
    (protocol,) = found.procedures
    both = "sbd -d /dev/a -1 20 -4 40 create; sbd -d /dev/b -1 20 -4 40 create"
    assert any(both in one for one in protocol.steps)
    lost = SbdDisk("/dev/b", "it has no header of sbd for blocks of its size", blank=True)
    found = planned(NOTHING, SbdDisks((DISK, lost)))
    (protocol,) = found.procedures
    assert any("sbd -d /dev/b -1 15 -4 30 create" in one for one in protocol.lines)


SETTINGS = b"SBD_DEVICE=/dev/a\n"
ON = Services((COROSYNC, Service("sbd", True, "enabled")))


def test_softdog() -> None:
    """This neither opens a watchdog nor loads a module."""
    folder = "/etc/modules-load.d"
    write = WriteFile(f"{folder}/hadoctor-watchdog.conf", None, b"# hadoctor:FEN023\nsoftdog\n")
    repair = only(planned(NOTHING, ON, SOFT, Softdog(True), cib=BY_SBD, sbd=SETTINGS))
    assert repair.steps == (MakeFolder(folder), write)
    assert [one.code for one in repair.cures] == ["FEN032"]
    there = world(stats={folder: ("folder", 0o755, "root", "root", 0, 0.0)})
    assert only(planned(there, ON, SOFT, Softdog(True), cib=BY_SBD, sbd=SETTINGS)).steps == (write,)


@pytest.mark.real
@pytest.mark.parametrize(
    "softdog",
    [Softdog(), Softdog(True, "/etc/modules"), Softdog(True, "", "/lib/modprobe.d/blacklist.conf")],
)
def test_softdog_that_needs_no_file(softdog: Softdog) -> None:
    found = planned(NOTHING, ON, SOFT, softdog, cib=BY_SBD, sbd=SETTINGS)
    assert found.repairs == ()
    assert len(found.procedures) == bool(softdog.denied_by)


def test_no_watchdog_is_opened() -> None:
    found = planned(NOTHING, Watchdogs(), ON, cib=BY_SBD, sbd=SETTINGS)
    assert found.repairs == ()
    assert [one.title for one in found.procedures] == ["set up a watchdog"]


METAL = Identity("n1", virtualization="none")
FOLDER = "/etc/systemd/logind.conf.d"
AGAIN = ("systemctl", "kill", "--kill-who=main", "--signal=HUP", "systemd-logind.service")


def test_the_power_key() -> None:
    write = WriteFile(
        f"{FOLDER}/99-hadoctor.conf",
        None,
        b"# hadoctor:FEN024\n[Login]\nHandlePowerKey=ignore\n",
    )
    repair = only(planned(NOTHING, PowerKey(), METAL, cib=BY_BOARD))
    assert repair.steps == and_reload(AGAIN, MakeFolder(FOLDER), write, events=NO_EVENT)
    assert repair.disruption is Disruption.RELOAD


def test_what_the_file_says_and_nobody_has_read() -> None:
    stale = PowerKey("ignore", "/etc/systemd/logind.conf", "", running_action="poweroff")
    repair = only(planned(NOTHING, stale, METAL, cib=BY_BOARD))
    assert repair.steps == (Run(AGAIN, NO_EVENT),)
    assert commands(repair) == [AGAIN]


@pytest.mark.real
@pytest.mark.parametrize("name", ["zz.conf", "99-hadoctor.conf"])
def test_a_file_that_is_read_later(name: str) -> None:
    origin = f"{FOLDER}/{name}"
    key = PowerKey("halt", origin, "HandlePowerKey=halt")
    found = planned(world({origin: "[Login]\n"}), key, METAL, cib=BY_BOARD)
    assert found.repairs == ()
    assert any(origin in one.why for one in found.procedures)


@pytest.mark.real
def test_pacemaker_without_sbd_is_brought_back_by_its_stored_configuration() -> None:
    cib = (
        b'<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1"><configuration><crm_config>'
        b'<cluster_property_set id="p"><nvpair id="w" name="stonith-watchdog-timeout" value="10"/>'
        b'<nvpair id="h" name="have-watchdog" value="false"/></cluster_property_set></crm_config>'
        b"<nodes/><resources/><constraints/></configuration><status/></cib>"
    )
    for stack, offline in ((Stack(), True), (Stack((Process("pacemakerd", 7),)), False)):
        procedures = planned(world(), stack, cib=cib).procedures
        (found,) = (one for one in procedures if one.title == "decide whether the cluster uses SBD")
        assert any(" CIB_file=" in line for line in found.lines) is offline
        assert any("--name stonith-watchdog-timeout --delete" in line for line in found.lines)
