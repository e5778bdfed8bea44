"""The settings of SBD."""

from __future__ import annotations

from pathlib import Path

from hadoctor.collect.inputs.files import subjects_at_paths
from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.subject import Subject
from hadoctor.model.pacemaker.sbd_config import read_sbd_config
from hadoctor.source import Source
from hadoctor.target import DEFAULT_TARGETS

TEXT = b"""# SBD_DEVICE="/dev/no"
SBD_DEVICE="/dev/disk/a; /dev/disk/b"  \r
SBD_PACEMAKER = yes
SBD_WATCHDOG_TIMEOUT=15
SBD_OPTS=
"""


def test_read() -> None:
    sbd = read_sbd_config(Source("sbd", TEXT))
    assert sbd.devices == ("/dev/disk/a", "/dev/disk/b")
    assert sbd.watchdog_timeout == 15_000
    assert sbd.get("SBD_OPTS") is None
    device = sbd.get("SBD_DEVICE")
    assert device is not None
    assert device.at.text == "/dev/disk/a; /dev/disk/b"
    assert read_sbd_config(Source("sbd", b"")).watchdog_timeout == 5_000


def test_options() -> None:
    """SBD_OPTS is parsed by getopt(3); the first argument that is not an option ends it."""
    for options, slot, clean, devices in (
        ("", "n1", False, ("/dev/a",)),
        ("-nOther -S1", "Other", True, ("/dev/a",)),
        ("-vvRn other -S 0", "other", False, ("/dev/a",)),
        ("-d /dev/b -d/dev/c -F 1", "n1", False, ("/dev/b", "/dev/c")),
        ("-n", "n1", False, ("/dev/a",)),
        ("-y -n other", "n1", False, ("/dev/a",)),
    ):
        sbd = read_sbd_config(Source("sbd", f'SBD_DEVICE=/dev/a\nSBD_OPTS="{options}"\n'.encode()))
        assert (sbd.slot("N1"), sbd.clean_start, sbd.devices) == (slot, clean, devices)
    for word, clean in (("clean", True), ("always", False), ("Clean", False)):
        assert (
            read_sbd_config(Source("sbd", f"SBD_STARTMODE={word}\n".encode())).clean_start is clean
        )


def test_beside(tmp_path: Path) -> None:
    conf, dump = tmp_path / "corosync" / "corosync.conf", tmp_path / "cluster.crm"
    conf.parent.mkdir()
    (tmp_path / "sysconfig").mkdir()
    (tmp_path / "sysconfig" / "sbd").write_bytes(TEXT)
    conf.write_text("totem {\n}\n")
    dump.write_text("primitive a Dummy\n")
    for path in (conf, dump):
        (subject,) = subjects_at_paths([str(path)], DEFAULT_TARGETS)
        assert isinstance(subject, Subject)
        assert isinstance(subject.facts.get(SbdFile), SbdFile)
    alone = tmp_path / "alone"
    alone.mkdir()
    (alone / "x.crm").write_text("primitive a Dummy\n")
    (subject,) = subjects_at_paths([str(alone / "x.crm")], DEFAULT_TARGETS)
    assert isinstance(subject, Subject)
    assert isinstance(subject.facts.get(SbdFile), Unknown)
