"""The disks of SBD, with real ones if possible, and the commands that sbd is run with."""

from __future__ import annotations

import shutil
from collections.abc import Iterator

import pytest

from hadoctor.collect.probe.fencing.sbd import read_sbd_slots, sbd_disks
from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.probe.world import FileStat
from hadoctor.facts import Unknown
from hadoctor.facts.node.sbd import SbdDisk, SbdDisks, SbdSlot
from tests import required
from tests.disks import disks, sbd

from .worlds import world

FAST = ("-20", "-31")
"""Times for `sbd create` that avoid delays: slots are allocated at once."""


class Host(Machine):
    """This machine, with other SBD settings."""

    def __init__(self, settings: str) -> None:
        super().__init__()
        self.settings = settings

    def stat(self, path: str) -> FileStat | Unknown:
        if path == "/etc/default/sbd":
            return FileStat("file", 0o644, "root", "root", len(self.settings), 0.0)
        return super().stat(path)

    def read(self, path: str, size: int = 1 << 20) -> bytes | Unknown:
        return self.settings.encode() if path == "/etc/default/sbd" else super().read(path, size)


def asked(*devices: str) -> tuple[SbdDisk, ...]:
    found = sbd_disks(Host(f'SBD_DEVICE="{";".join(devices)}"\n'))
    assert isinstance(found, SbdDisks)
    return found.disks


@pytest.fixture(scope="module")
def devices() -> Iterator[tuple[str, ...]]:
    required.require(None if shutil.which("sbd", path="/usr/sbin") else "not installed: sbd")
    with disks(2) as made:
        yield made


@pytest.mark.real
class TestReal:
    def test_an_empty_disk(self, devices: tuple[str, ...]) -> None:
        (disk,) = asked(devices[0])
        assert "no header" in disk.why_unusable

    def test_what_create_writes(self, devices: tuple[str, ...]) -> None:
        sbd(devices[0], "-115", "-430", *FAST, "create")
        sbd(devices[1], "-15", "-410", *FAST, "create")
        one, two = asked(*devices)
        assert list(one.timeouts.values()) == [15, 0, 1, 30]
        assert list(two.timeouts.values()) == [5, 0, 1, 10]
        assert len(one.uuid) == 36
        assert one.uuid != two.uuid
        assert one.slots == two.slots == ()

    def test_messages(self, devices: tuple[str, ...]) -> None:
        sbd(devices[0], "-11", "-40", *FAST, "create")
        for name in ("n1", "N2", "n" * 63):
            sbd(devices[0], "allocate", name)
        sbd(devices[0], "message", "n1", "reset")
        sbd(devices[0], "message", "n2", "off")
        (disk,) = asked(devices[0])
        messages = [(slot.node, slot.message) for slot in disk.slots or ()]
        assert messages == [("n1", "reset"), ("N2", "off"), ("n" * 63, "clear")]
        second = disk.slot("n2")
        assert second is not None
        assert second.sender
        assert disk.slot("n3") is None
        assert disk.slot("n" * 64) is not None

    def test_a_disk_that_is_not_there(self, devices: tuple[str, ...]) -> None:
        sbd(devices[1], *FAST, "create")
        gone, there, file = asked("/dev/not-there", devices[1], "/etc/hosts")
        (name,) = asked("sdb")
        assert gone.why_unusable == "it does not exist"
        assert there.why_unusable == ""
        assert file.why_unusable == "it cannot be opened"
        assert name.why_unusable == "it is not an absolute path"
        assert not SbdDisks((gone, there)).has_usable_majority
        assert SbdDisks((gone, there, there)).has_usable_majority


def test_nothing_is_asked_without_disks() -> None:
    assert sbd_disks(world()) == SbdDisks()
    assert sbd_disks(world({"/etc/default/sbd": "SBD_PACEMAKER=yes\n"})) == SbdDisks()


def test_each_disk_is_asked_by_itself() -> None:
    found = sbd_disks(
        world(
            {"/etc/sysconfig/sbd": "SBD_DEVICE=/dev/a;/dev/b;/dev/a\n"},
            {
                "sbd -d /dev/a dump": "UUID : 7e\nTimeout (watchdog) : 5\nTimeout (msgwait)  : 10\n",
                "sbd -d /dev/a list": (1, "", "== Slots on disk /dev/a NOT dumped\n"),
                "sbd -d /dev/b dump": (1, "", "== disk /dev/b unreadable!\n"),
            },
            stats=dict.fromkeys(("/dev/a", "/dev/b"), ("other", 0o660, "root", "disk", 0, 0.0)),
        )
    )
    assert found == SbdDisks(
        (SbdDisk("/dev/a", "", "7e", 5, 0, 0, 10), SbdDisk("/dev/b", "it cannot be opened"))
    )


def test_one_that_hangs_is_in_trouble_and_no_sbd_is_no_fact() -> None:
    settings = {"/etc/default/sbd": "SBD_DEVICE=/dev/a\n"}
    stats = {"/dev/a": ("other", 0o660, "root", "disk", 0, 0.0)}
    for why, trouble in (("sbd did not answer in 4 s", True), ("sbd is not installed", False)):
        where = world(settings, stats=stats)
        where._answers["run"]["sbd\0-d\0/dev/a\0dump"] = {"unknown": why}
        found = sbd_disks(where)
        assert isinstance(found, SbdDisks) is trouble
        assert why in str(found)


def test_lines_that_are_none() -> None:
    said = "0\tn1\tclear\t\nno slot\n1\tn2\treset\tn1\textra\n2\tn\x1b[2J\ttest\tn1\n"
    assert read_sbd_slots(said) == (SbdSlot("n1", "clear", ""), SbdSlot("n\x1b[2J", "test", "n1"))
