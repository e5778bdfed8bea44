"""`diagnose --fix` changes nothing on healthy clusters, whatever it is allowed to do."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import pytest

from .cluster_files import corosync_conf
from .faults import CONF
from .fixtures import lab
from .lab import Lab
from .mending import left_alone
from .plan import Plan

__all__ = ["lab"]
pytestmark = pytest.mark.lab

OPEN = frozenset(("SEC001", "TOT001"))
"""udp and udpu traffic is never encrypted. Changing that is an administrator's decision."""
FOR_ALL = frozenset(("FW002",))
"""The lab's firewalls open the cluster's port to everybody, which counts without encryption."""
_WITH_ADDRESS = corosync_conf(Plan(transport="udp")).replace(
    "linknumber: 0", "linknumber: 0\n        bindnetaddr: 10.10.0.0"
)
_PLAIN = corosync_conf(Plan()).replace("aes256", "none").replace("sha256", "none")
CLUSTERS: Mapping[str, tuple[Mapping[str, Any], frozenset[str]]] = {
    "knet": ({"links": 2, "pacemaker": True}, frozenset()),
    "knet-ipv6": ({"nodes": 3, "ip": 6}, frozenset()),
    "udpu": ({"transport": "udpu"}, OPEN),
    "udp-with-bindnetaddr": ({"transport": "udp", "files": {CONF: _WITH_ADDRESS}}, OPEN),
    "encryption-off": ({"files": {CONF: _PLAIN}}, OPEN | {"SEC002"}),
    "ufw": ({"firewall": "ufw"}, frozenset()),
    "nftables": ({"firewall": "nftables"}, frozenset()),
    "iptables": ({"firewall": "iptables"}, frozenset()),
    "firewalld": ({"firewall": "firewalld", "full": True, "chrony": True}, frozenset()),
}
UNENCRYPTED = {
    f"{transport}-{manager}": ({**CLUSTERS[manager][0], "transport": transport}, OPEN | FOR_ALL)
    for transport in ("udpu", "udp")
    for manager in ("ufw", "nftables", "iptables", "firewalld")
}
EVERY = {**CLUSTERS, **UNENCRYPTED}


@pytest.mark.parametrize("name", EVERY)
@pytest.mark.exhaustive
def test_left_alone(lab: Lab, name: str) -> None:
    options, known = EVERY[name]
    with lab.cluster(**options) as cluster:
        left_alone(cluster, known)
