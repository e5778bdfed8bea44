"""Compares the packet size that arrives on a link, as knet has measured it, with the MTU of its interface."""

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts.interfaces import Interface, Interfaces
from hadoctor.facts.node.links import KnetLinks, flapping
from hadoctor.facts.node.log import Log, Symptom
from hadoctor.facts.node.network import Carriers, Routes
from hadoctor.facts.node.running import RunningMap, number, own_interfaces

LEAST = 560
"""Bytes of data. As long as knet has found nothing out, it takes a packet of 576 bytes."""
SMALLEST = 1280
"""The MTU that IPv6 requires. Clouds and tunnels stay above it."""
FRAME = 1500
"""Bytes. What udp and udpu send at most, where netmtu is not set."""
RECENT = 600.0
"""Seconds."""
_UDP, _KNET, _CIPHER = 8, 26, 16 + 16
"""Bytes of a packet that are no data: of a cipher at most, a salt and what fills the last block. Measured
with corosync 3.1.7 and libknet 1.25, with and without ciphers and hashes."""
_IP = {4: 20, 6: 40}
_HASH = {"md5": 16, "sha1": 20, "sha256": 32, "sha384": 48, "sha512": 64}


class Narrow(NamedTuple):
    """A link that loses packets which its interface can send."""

    nodeid: int
    link: int
    interface: Interface
    passes: int
    """Size of the largest packet that may arrive, in bytes; 0 if only `lost` is known."""
    lost: int
    """Size of a packet that did not arrive, from the log of knet; 0 if it logged nothing."""
    data: int = 0
    """Bytes of data in a packet, as knet says."""
    symptom: Symptom | None = None


def narrow(
    running: RunningMap,
    interfaces: Interfaces,
    knet: KnetLinks,
    routes: Routes | None,
    log: Log | None,
) -> Iterator[Narrow]:
    """Looks at links to members in the same network: behind a router the kernel may know a smaller MTU. Links
    that lose packets at random are left out, because knet may blame the size."""
    if running.keys.get("runtime.config.totem.knet_mtu", "0") != "0":
        return  # With a fixed size knet does not measure.
    own = own_interfaces(running, interfaces)
    far = (
        {(route.link, route.peer) for route in routes.routes if route.gateway}
        if routes is not None
        else set()
    )
    lossy = {f.state[:2] for f in flapping(running, knet, log)} if log is not None else set()
    for state in knet.links:
        if state[:2] in lossy:
            continue
        member, interface = running.member(state.nodeid), own.get(state.link)
        if (
            member is None
            or interface is None
            or not state.connected
            or state.link not in member.addresses
        ):
            continue
        peer = member.addresses[state.link]
        if member.status != "joined" or (state.link, peer) in far or not interface.mtu:
            continue
        passes = state.mtu + _overhead(running, 6 if ":" in peer else 4)
        symptom, lost = _written(log, state.nodeid, state.link)
        if lost and lost <= interface.mtu and (state.mtu < LEAST or passes >= lost):
            yield Narrow(state.nodeid, state.link, interface, 0, lost, state.mtu, symptom)
        elif state.mtu >= LEAST and passes < interface.mtu:
            yield Narrow(state.nodeid, state.link, interface, passes, lost, state.mtu, symptom)


def dropped(
    running: RunningMap, interfaces: Interfaces, carriers: Carriers
) -> Iterator[tuple[Interface, int, int]]:
    """Interfaces with an MTU that is too small for udp and udpu, if they drop packets or the MTU is unusual:
    the largest packet of corosync, and the number of dropped ones."""
    if running.keys.get("totem.transport") not in ("udp", "udpu"):
        return
    longest = number(running.keys.get("totem.netmtu")) or FRAME
    for interface in own_interfaces(running, interfaces).values():
        carrier = carriers.get(interface.name)
        new = carrier.new if carrier is not None else {}
        # Drivers count it in different places.
        count = sum(
            new.get(kind, 0) for kind in ("rx_dropped", "rx_length_errors", "rx_over_errors")
        )
        if 0 < interface.mtu < longest and (count or interface.mtu < SMALLEST):
            yield interface, longest, count


def _overhead(running: RunningMap, family: int) -> int:
    """The most bytes of a packet that are not data."""
    keys = running.keys
    secure = keys.get("totem.secauth", "off") in ("on", "yes")
    cipher = keys.get("totem.crypto_cipher", "aes256" if secure else "none")
    hashed = keys.get("totem.crypto_hash", "sha256" if secure else "none")
    own = (_CIPHER if cipher != "none" else 0) + (_HASH.get(hashed, 64) if hashed != "none" else 0)
    return _IP[family] + _UDP + _KNET + own


def _written(log: Log | None, nodeid: int, link: int) -> tuple[Symptom | None, int]:
    """A recent log line of knet about a packet that was not acknowledged, and the size of that packet."""
    for symptom in log.symptoms if log is not None else ():
        values = symptom.values if symptom.kind == "mtu" else {}
        if (
            (values.get("id"), values.get("link")) == (str(nodeid), str(link))
            and log is not None
            and symptom.last is not None
            and log.now - symptom.last <= RECENT
        ):
            return symptom, int(values["size"])
    return None, 0
