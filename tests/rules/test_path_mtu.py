"""The packet size that works on a link, with knet's own values from a real cluster whose interfaces
had these MTUs."""

from __future__ import annotations

import pytest
from hadoctor.rules.host._path_mtu import find_narrow_links

from hadoctor.facts.interfaces import Interfaces, read_interfaces
from hadoctor.facts.node.links import KnetLinks, LinkState
from hadoctor.facts.node.log import LinkDowns, Log, Symptom
from hadoctor.facts.node.routing import Route, Routes
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.source import Source

MEMBERS = {
    "nodelist.local_node_pos": "0",
    "nodelist.node.0.nodeid": "1",
    "nodelist.node.1.nodeid": "2",
    "runtime.members.1.status": "joined",
    "runtime.members.1.ip": "r(0) ip(10.0.0.1)",
    "runtime.members.2.status": "joined",
    "runtime.members.2.ip": "r(0) ip(10.0.0.2)",
}
SIX = {
    "runtime.members.1.ip": "r(0) ip(fd00::1)",
    "runtime.members.2.ip": "r(0) ip(fd00::2)",
}


def crypto(cipher: str, hashed: str) -> dict[str, str]:
    return {"totem.crypto_cipher": cipher, "totem.crypto_hash": hashed}


def interfaces(mtu: int) -> Interfaces:
    text = (
        f'[{{"ifname": "eth0", "mtu": {mtu}, "addr_info": [{{"local": "10.0.0.1", "prefixlen": 24}},'
        ' {"local": "fd00::1", "prefixlen": 64}]}]'
    )
    found = read_interfaces(Source("ip -j addr", text.encode()))
    assert isinstance(found, Interfaces)
    return found


def links(data: int) -> KnetLinks:
    return KnetLinks((LinkState(2, 0, True, mtu=data),))


MEASURED = [
    ({}, [(1500, 1446), (1450, 1396), (9000, 8946)]),
    (SIX, [(1500, 1426), (1450, 1376), (9000, 8926)]),
    (crypto("aes256", "sha256"), [(1500, 1397), (1000, 885), (1000, 901)]),
    (crypto("aes256", "sha512"), [(1500, 1365), (1499, 1349), (1450, 1301), (9000, 8853)]),
    (crypto("aes128", "md5"), [(1500, 1413), (1499, 1397), (1450, 1349), (9000, 8901)]),
    (crypto("none", "sha256"), [(1500, 1414), (1450, 1364), (9000, 8914)]),
    ({**SIX, "totem.secauth": "on"}, [(1500, 1365), (1499, 1365), (1400, 1269), (9000, 8869)]),
]


@pytest.mark.parametrize(
    ("keys", "mtu", "data"), [(keys, *pair) for keys, pairs in MEASURED for pair in pairs]
)
def test_a_path_that_takes_what_the_interface_takes(
    keys: dict[str, str], mtu: int, data: int
) -> None:
    running = RunningMap(MEMBERS | keys)
    assert not list(find_narrow_links(running, interfaces(mtu), links(data), None, None))
    (found,) = find_narrow_links(running, interfaces(mtu + 40), links(data), None, None)
    assert mtu <= found.max_size < mtu + 40


def test_what_knet_has_not_found_out_yet_tells_nothing() -> None:
    running = RunningMap(MEMBERS | crypto("aes256", "sha256"))
    for data in (0, 469):
        assert not list(find_narrow_links(running, interfaces(1500), links(data), None, None))


def test_a_length_that_is_set_tells_nothing() -> None:
    running = RunningMap({**MEMBERS, "runtime.config.totem.knet_mtu": "800"})
    assert not list(find_narrow_links(running, interfaces(1500), links(746), None, None))


def test_behind_a_router_nothing_is_said() -> None:
    route = Route(0, "10.0.0.1", "10.0.0.2", "eth0", gateway="10.0.0.254")
    running = RunningMap(MEMBERS)
    assert list(find_narrow_links(running, interfaces(1500), links(1000), Routes(()), None))
    assert not list(
        find_narrow_links(running, interfaces(1500), links(1000), Routes((route,)), None)
    )


def test_what_knet_writes_of_is_known_before_its_number() -> None:
    line = (
        "corosync warning [KNET  ] pmtud: possible MTU misconfiguration detected. kernel is reporting"
        " MTU: 1116 bytes for host 2 link 0 but the other node is not acknowledging packets of this size. "
    )
    log = Log((Symptom("mtu", 1, line, "log", 900.0, 900.0),), now=1000.0)
    running = RunningMap(MEMBERS | crypto("aes256", "sha256"))
    (found,) = find_narrow_links(running, interfaces(1500), links(1397), None, log)
    assert (found.lost_size, found.max_size) == (1116, 0)
    lossy = KnetLinks((LinkState(2, 0, True, mtu=885, downs=9),))
    downs = (LinkDowns(2, 0, 8, "link: host: 2 link: 0 is down", "log", 990.0),)
    assert not list(
        find_narrow_links(running, interfaces(1500), lossy, None, log._replace(link_downs=downs))
    )
    later = log._replace(now=9000.0)
    assert not list(find_narrow_links(running, interfaces(1500), links(1397), None, later))
