"""One probe serves this machine, nodes over ssh and support bundles."""

from __future__ import annotations

import tarfile
from pathlib import Path

import pytest

from hadoctor.collect.bundle import layouts
from hadoctor.collect.bundle.load import load
from hadoctor.collect.bundle.world import BundleWorld
from hadoctor.collect.probe.network.packet_drops import CONNTRACK_FILES, conntrack
from hadoctor.facts import Unknown
from hadoctor.facts.node.packet_drops import Conntrack
from tests.collect.probe.worlds import world

SOS = Path(__file__).parents[3] / "fixtures" / "bundles" / "healthy-sos.tar.xz"


def test_without_the_kernel_module_nothing_is_tracked():
    assert conntrack(world()) == Conntrack()


@pytest.mark.parametrize("count", ["", "-1\n", "many\n"])
def test_what_is_no_number_is_unknown(count):
    assert isinstance(
        conntrack(world(dict(zip(CONNTRACK_FILES, (count, "8\n"), strict=True)))), Unknown
    )


def test_in_a_sos_report(tmp_path):
    def found():
        (node,) = layouts.find_nodes(load(str(tmp_path))[0], "report")
        return conntrack(BundleWorld(node, ()))

    with tarfile.open(SOS) as archive:
        archive.extractall(tmp_path)
    assert found() == Unknown("not in the bundle")
    (top,) = tmp_path.iterdir()
    (top / "proc/sys/net/netfilter").mkdir()
    for path, text in zip(CONNTRACK_FILES, ("65530\n", "65536\n"), strict=True):
        (top / path[1:]).write_text(text)
    assert found() == Conntrack(65530, 65536)
