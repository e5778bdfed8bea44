"""Differences between distributions, and old releases."""

from __future__ import annotations

import pytest

from hadoctor.collect.inputs.snapshot import DEFAULTS_FILE, NodeText
from hadoctor.collect.probe.configuration import read_texts
from hadoctor.collect.probe.corosync import ring_counters
from hadoctor.facts.node.links import Ring

from .worlds import world


@pytest.mark.parametrize("folder", ["default", "sysconfig"])
def test_settings_of_the_service(folder: str) -> None:
    path = f"/etc/{folder}/corosync"
    found = read_texts(world({path: "OPTIONS=-x\n"})).by_name[DEFAULTS_FILE]
    assert found == NodeText(path, b"OPTIONS=-x\n")


def test_counters_of_corosync_2() -> None:
    """Its corosync-cmapctl has no option -m."""
    old = (
        "runtime.totem.pg.mrp.srp.continuous_gather (u32) = 7\n"
        "runtime.totem.pg.mrp.srp.firewall_enabled_or_nic_failure (u8) = 1\n"
    )
    usage = "corosync-cmapctl: invalid option -- 'm'\nusage:  corosync-cmapctl [-b]\n"
    commands = {
        "corosync-cmapctl -m stats stats.knet.node stats.srp.": (1, "", usage),
        "corosync-cmapctl runtime.totem.pg.mrp.srp.": (0, old, ""),
    }
    found = ring_counters(world({}, commands))
    assert isinstance(found, Ring)
    assert (found.gather_in_a_row, found.firewall_suspected) == (7, True)
