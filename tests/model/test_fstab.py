"""fstab as systemd reads it."""

from __future__ import annotations

import pytest

from hadoctor.model.boot_mounts import (
    BootMount,
    add_noauto,
    is_same_device,
    is_same_directory,
    mount_of_unit,
    read_fstab,
)

TEXT = """\
# the host
UUID=6d0e-12 / ext4 errors=remount-ro 0 1
/dev/vg/swap none swap sw 0 0
/dev/vg/data\t/srv/my\\040data  xfs\t_netdev,nofail 0 0
//nas/share /mnt cifs password=secret,noauto,auto
LABEL=logs /var/log xfs auto,noauto
/dev/sdb1 /bare ext4
"""


def test_what_is_mounted_at_boot() -> None:
    found = list(read_fstab(TEXT))
    assert [(m.line, m.directory) for m in found] == [
        (2, "/"),
        (4, "/srv/my data"),
        (5, "/mnt"),
        (7, "/bare"),
    ]
    assert found[1] == BootMount("/srv/my data", "/dev/vg/data", "xfs", ("_netdev", "nofail"), 4)
    assert "secret" not in str(found)


@pytest.mark.parametrize(
    ("line", "after"),
    [
        (4, "/dev/vg/data\t/srv/my\\040data  xfs\t_netdev,nofail,noauto 0 0"),
        (5, "//nas/share /mnt cifs password=secret,noauto,auto,noauto"),
        (7, "/dev/sdb1 /bare ext4 defaults,noauto"),
    ],
)
def test_noauto(line: int, after: str) -> None:
    lines = TEXT.split("\n")
    lines[line - 1] = after
    assert add_noauto(TEXT, line) == "\n".join(lines)
    assert line not in [m.line for m in read_fstab(add_noauto(TEXT, line))]


@pytest.mark.parametrize(
    ("unit", "directory"),
    [
        ("srv-data.mount", "/srv/data"),
        ("srv-my\\x20data.automount", "/srv/my data"),
        ("srv-a\\x2db.mount", "/srv/a-b"),
    ],
)
def test_units_have_the_names_of_their_directories(unit: str, directory: str) -> None:
    assert mount_of_unit(unit).directory == directory


@pytest.mark.parametrize(
    ("one", "other", "same"),
    [
        ("UUID=0B1C-77", "/dev/disk/by-uuid/0b1c-77", True),
        ('UUID="0b1c-77"', "-U 0b1c-77", True),
        ("LABEL=logs", "-L logs", True),
        ("LABEL=logs", "LABEL=LOGS", False),
        ("LABEL=a b", "/dev/disk/by-label/a\\x20b", True),
        ("LABEL=x", "UUID=x", False),
        ("/dev/vg-a/data", "/dev/mapper/vg--a-data", True),
        ("/dev/vg/a", "/dev/vg/b", False),
        ("", "", False),
    ],
)
def test_names_of_devices(one: str, other: str, same: bool) -> None:
    assert is_same_device(one, other) is same


def test_directories() -> None:
    assert is_same_directory("/srv/", "/srv")
    assert is_same_directory("/", "/")
    assert not is_same_directory("", "/")
