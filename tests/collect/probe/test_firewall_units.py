"""Which services load firewall rules, according to systemd and their files."""

from __future__ import annotations

import pytest

from hadoctor.collect.probe.firewall import read_unit, ufw_enabled


@pytest.mark.parametrize(
    ("text", "enabled"),
    [
        ("# ENABLED=yes\nENABLED=no\n", False),
        ('ENABLED="yes"\n', True),
        ("ENABLED=no\nENABLED=yes\n", True),
        ("", None),
        ("ENABLED=perhaps\n", None),
    ],
)
def test_ufw_conf(text: str, enabled: bool | None) -> None:
    assert ufw_enabled(text) is enabled


def test_unit() -> None:
    properties = {
        "ActiveState": "active",
        "UnitFileState": "disabled",
        "Conflicts": "nftables.service shutdown.target",
    }
    unit = read_unit("firewalld", properties)
    assert unit.active
    assert unit.starts_at_boot is False
    assert unit.conflicts == ("nftables.service",)


def test_what_cannot_be_told() -> None:
    assert read_unit("iptables", {"UnitFileState": "static"}).starts_at_boot is None


def test_one_that_has_failed_is_not_merely_off() -> None:
    assert read_unit("nftables", {"ActiveState": "failed"}).failed
    assert not read_unit("nftables", {"ActiveState": "inactive"}).failed
