"""Configurations that Pacemaker has put aside, as its files tell."""

from __future__ import annotations

from hadoctor.collect.probe.log.discarded import discarded_cibs
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.discarded_cibs import CIB_FOLDER, DiscardedCib, DiscardedCibs
from tests.collect.probe.worlds import world

CIB = '<cib><configuration><resources><primitive id="a"/><primitive id="b"/></resources>'


def found(files: dict[str, str]) -> DiscardedCibs | Unknown:
    paths = {f"{CIB_FOLDER}/{name}": text for name, text in files.items()}
    return discarded_cibs(world(files=paths, folders={CIB_FOLDER: tuple(files)}))


def test_none() -> None:
    assert discarded_cibs(world()) == DiscardedCibs()
    assert found({"cib.xml": CIB, "cib-1.raw": CIB}) == DiscardedCibs()


def test_only_those_with_resources_count() -> None:
    """The other file has the checksum, or an empty configuration."""
    now = world().now()
    whole = f"{CIB}</configuration></cib>"
    files = {"cib.auto.a1": whole, "cib.auto.b2": "c5d8f220e6de", "cib.auto.c3": "<cib/>"}
    assert found(files) == DiscardedCibs((DiscardedCib(f"{CIB_FOLDER}/cib.auto.a1", now, 2),))


def test_a_full_disk_cuts_it_off() -> None:
    known = found({"cib.auto.a1": CIB})
    assert isinstance(known, DiscardedCibs)
    assert [(one.resources, one.complete) for one in known.files] == [(2, False)]


def test_who_may_not_read_them_knows_nothing() -> None:
    denied = f"{CIB_FOLDER}/cib.auto.a1 needs root to be read"
    there = world(
        stats={f"{CIB_FOLDER}/cib.auto.a1": ("file", 0o600, "hacluster", "haclient", 900, 1.0)},
        folders={CIB_FOLDER: ("cib.auto.a1",)},
    )
    there._answers["read"][f"{CIB_FOLDER}/cib.auto.a1"] = {"unknown": denied}
    assert discarded_cibs(there) == Unknown(denied, Missing.NO_PERMISSION)
