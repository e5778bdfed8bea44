"""Compares the packet size that arrives on a link, as knet has measured it, with the MTU of its interface."""

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts.interfaces import Interface, Interfaces
from hadoctor.facts.node.interface_health import Carriers
from hadoctor.facts.node.links import KnetLinks
from hadoctor.facts.node.log import Log, Symptom
from hadoctor.facts.node.routing import Routes
from hadoctor.facts.node.running_corosync import RunningMap, own_interfaces, parse_unsigned
from hadoctor.facts.node.unstable_links import flapping

MIN_MEASURED_MTU = 560
"""A data MTU below this many bytes is not a measurement: until knet has one, it assumes packets of 576
bytes."""
MIN_USUAL_MTU = 1280
"""The MTU that IPv6 requires. Clouds and tunnels stay above it."""
DEFAULT_NETMTU = 1500
"""The size in bytes of the largest packet that udp and udpu send if netmtu is not set."""
MAX_LOG_AGE = 600.0
"""The age in seconds up to which a log line counts."""
_UDP_HEADER, _KNET_HEADER, _CIPHER_OVERHEAD = 8, 26, 16 + 16
"""The bytes of a packet that are not data. A cipher adds at most a salt and the padding of the last block.
Measured with corosync 3.1.7 and libknet 1.25, with and without ciphers and hashes."""
_IP_HEADER = {4: 20, 6: 40}
"""The size of the IP header in bytes, by IP version."""
_HASH_SIZES = {"md5": 16, "sha1": 20, "sha256": 32, "sha384": 48, "sha512": 64}
"""The bytes that each hash adds to a packet."""


class NarrowLink(NamedTuple):
    """A link that loses packets which its interface can send."""

    nodeid: int
    """The id of the node at the other end."""
    link: int
    interface: Interface
    """The interface of this node that the link uses."""
    max_size: int
    """Size of the largest packet that may arrive, in bytes; 0 if only `lost_size` is known."""
    lost_size: int
    """Size of a packet that did not arrive, from the log of knet; 0 if it logged nothing."""
    data_mtu: int = 0
    """The bytes of data in a packet, as knet reports them."""
    symptom: Symptom | None = None
    """The log message of knet that `lost_size` comes from."""


def find_narrow_links(
    running: RunningMap,
    interfaces: Interfaces,
    knet: KnetLinks,
    routes: Routes | None,
    log: Log | None,
) -> Iterator[NarrowLink]:
    """Yields the links whose path MTU is smaller than the MTU of their interface.

    Only links to members in the same network are checked: behind a router the kernel may know a smaller
    MTU. Links that lose packets at random are left out, because knet may blame the size."""
    if running.keys.get("runtime.config.totem.knet_mtu", "0") != "0":
        return  # With a fixed size knet does not measure.
    by_link = own_interfaces(running, interfaces)
    routed = (
        {(route.link, route.peer) for route in routes.routes if route.gateway}
        if routes is not None
        else set()
    )
    # `state[:2]` is the node id and the link number.
    lossy = {flap.state[:2] for flap in flapping(running, knet, log)} if log is not None else set()
    for state in knet.links:
        if state[:2] in lossy:
            continue
        member, interface = running.member(state.nodeid), by_link.get(state.link)
        if (
            member is None
            or interface is None
            or not state.connected
            or state.link not in member.addresses
        ):
            continue
        peer = member.addresses[state.link]
        if member.status != "joined" or (state.link, peer) in routed or not interface.mtu:
            continue
        max_size = state.mtu + _overhead(running, 6 if ":" in peer else 4)
        symptom, lost_size = _logged_loss(log, state.nodeid, state.link)
        # knet has logged a lost packet that the interface can send, and its measured MTU does not show that
        # loss: there is no measurement yet, or it allows packets of that size.
        if (
            lost_size
            and lost_size <= interface.mtu
            and (state.mtu < MIN_MEASURED_MTU or max_size >= lost_size)
        ):
            yield NarrowLink(
                nodeid=state.nodeid,
                link=state.link,
                interface=interface,
                max_size=0,
                lost_size=lost_size,
                data_mtu=state.mtu,
                symptom=symptom,
            )
        elif state.mtu >= MIN_MEASURED_MTU and max_size < interface.mtu:
            yield NarrowLink(
                nodeid=state.nodeid,
                link=state.link,
                interface=interface,
                max_size=max_size,
                lost_size=lost_size,
                data_mtu=state.mtu,
                symptom=symptom,
            )


def find_small_interfaces(
    running: RunningMap, interfaces: Interfaces, carriers: Carriers
) -> Iterator[tuple[Interface, int, int]]:
    """Yields the interfaces whose MTU is too small for udp and udpu, if they drop packets or the MTU is
    unusual. Each comes with the size of corosync's largest packet and the number of dropped packets."""
    if running.keys.get("totem.transport") not in ("udp", "udpu"):
        return
    longest = parse_unsigned(running.keys.get("totem.netmtu")) or DEFAULT_NETMTU
    for interface in own_interfaces(running, interfaces).values():
        carrier = carriers.get(interface.name)
        increases = carrier.recent_errors if carrier is not None else {}
        # Drivers use different counters for oversized packets.
        count = sum(
            increases.get(kind, 0) for kind in ("rx_dropped", "rx_length_errors", "rx_over_errors")
        )
        if 0 < interface.mtu < longest and (count or interface.mtu < MIN_USUAL_MTU):
            yield interface, longest, count


def _overhead(running: RunningMap, family: int) -> int:
    """Returns the maximum number of bytes in a packet that are not data."""
    keys = running.keys
    secure = keys.get("totem.secauth", "off") in ("on", "yes")
    cipher = keys.get("totem.crypto_cipher", "aes256" if secure else "none")
    hash_name = keys.get("totem.crypto_hash", "sha256" if secure else "none")
    crypto = (_CIPHER_OVERHEAD if cipher != "none" else 0) + (
        # An unknown hash counts as the largest known one.
        _HASH_SIZES.get(hash_name, 64) if hash_name != "none" else 0
    )
    return _IP_HEADER[family] + _UDP_HEADER + _KNET_HEADER + crypto


def _logged_loss(log: Log | None, nodeid: int, link: int) -> tuple[Symptom | None, int]:
    """Returns a recent log line of knet about a packet that was not acknowledged, and the size of that
    packet."""
    if log is None:
        return None, 0
    for symptom in log.symptoms:
        values = symptom.values if symptom.kind == "mtu" else {}
        if (
            (values.get("id"), values.get("link")) == (str(nodeid), str(link))
            and symptom.last is not None
            and log.now - symptom.last <= MAX_LOG_AGE
        ):
            return symptom, int(values["size"])
    return None, 0
