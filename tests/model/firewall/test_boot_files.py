"""Which file a distribution's service loads at boot, according to its ExecStart in systemd."""

from __future__ import annotations

import pytest

from hadoctor.model.distributions import BOOT_FILES
from hadoctor.model.firewall.boot_rules import mentions_path


@pytest.mark.parametrize(
    ("start", "path"),
    [
        ("nft -f /etc/nftables.conf ; ignore_errors=no", "/etc/nftables.conf"),
        ("nft -f /etc/sysconfig/nftables.conf", "/etc/sysconfig/nftables.conf"),
        (
            'nft flush ruleset; include "/etc/nftables/rules/main.nft" ; ignore_errors=no',
            "/etc/nftables/rules/main.nft",
        ),
        ("nft -f /srv/etc/nftables.conf", None),
        ("nft -f /etc/nftables.conf.d/x", None),
    ],
)
def test_the_file_of_the_service(start: str, path: str | None) -> None:
    found = [one.path for one in BOOT_FILES if mentions_path(start, one.path)]
    assert found == ([path] if path else [])
