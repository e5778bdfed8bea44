"""Decides whether a host that the user has not named belongs to the cluster of one that they have.

Names show nothing: a test site may have those of production, and ssh may resolve them to either. So the
host's interfaces or nodelist must have an address of the cluster. If neither host knows a ring address, the
same key is enough, and so is an address that the probable name of a peer resolves to."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from hadoctor.collect.probe.corosync import running_map
from hadoctor.collect.probe.tasks.digests import key_summary
from hadoctor.collect.probe.world import World
from hadoctor.collect.remote.errors import printable_last_line
from hadoctor.collect.remote.nodelist import (
    MAX_ADDRESSES,
    MAX_NODES,
    NodelistEntry,
    ReachedHost,
    identify_host,
    read_nodelist,
    resolve_addresses,
    without_swap,
)
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import AUTHKEY


class Membership(NamedTuple):
    """What a host knows about its cluster. Loopback addresses are left out, as every host has them."""

    host: ReachedHost
    nodelist: list[NodelistEntry]
    ring_addresses: frozenset[str]
    """The addresses of all nodes. The running corosync adds its own if the nodelist is incomplete."""
    key_digest: str | None = None
    """Only read if there are no ring addresses."""
    guessed_addresses: frozenset[str] = frozenset()
    """What the probable names of its peers resolve to on this host."""


def read_membership(world: World, guessed_names: Iterable[str] = ()) -> Membership:
    host = identify_host(world)
    nodelist = without_swap(world, host, read_nodelist(world))
    addresses = frozenset(address for entry in nodelist for address in entry.addresses)
    if not nodelist or not all(entry.addresses for entry in nodelist):
        addresses |= _running_addresses(world)
    digest = None if addresses else _key_digest(world)
    return Membership(host, nodelist, addresses, digest, _resolve_all(world, guessed_names))


def _running_addresses(world: World) -> frozenset[str]:
    running = running_map(world)
    if isinstance(running, Unknown):
        return frozenset()
    texts = [text for member in running.members for text in member.addresses.values()]
    texts += [text for node in running.nodes for text in running.addresses(node).values()]
    return _resolve_all(world, texts[: MAX_NODES * MAX_ADDRESSES])


def _resolve_all(world: World, texts: Iterable[str]) -> frozenset[str]:
    resolved = world.each(lambda text: [*resolve_addresses(world, text)], [*texts])
    return frozenset(address for addresses in resolved for address in addresses)


def _key_digest(world: World) -> str | None:
    summary = world.on_node(key_summary, AUTHKEY)
    return None if isinstance(summary, Unknown) else summary.digest


def describe_wrong_host(reached: Membership, entry: NodelistEntry, named: Membership) -> str:
    """Describes the machine that was reached instead of `entry`; empty if it is the right one."""
    host = reached.host
    found = host.find_entry(named.nodelist) or entry
    # A node that was given another node's address is still the one that was meant.
    is_meant = found == entry or host.is_named(entry)
    if host.addresses.intersection(found.addresses) and not is_meant:
        return printable_last_line(found.name)
    return describe_foreign_host(reached, named)


def describe_foreign_host(reached: Membership, named: Membership) -> str:
    """Describes a host that does not show that it belongs to the cluster of `named`; empty if it does."""
    host, ours = reached.host, named.host
    if host == ours:
        return ""
    # Two sites may use the same addresses on a private link.
    if _expects_other_host(named, reached) and _expects_other_host(reached, named):
        return "a node of another cluster, whose nodelist has other addresses for both nodes"
    if host.addresses & named.ring_addresses:
        return ""
    # Without a nodelist, the cluster's name may be that of the package's sample.
    names = {side.host.cluster for side in (reached, named) if side.nodelist and side.host.cluster}
    if len(names) > 1:
        return f"a node of cluster '{printable_last_line(host.cluster)}'"
    if reached.ring_addresses & (named.ring_addresses | ours.addresses):
        return ""
    if reached.ring_addresses:
        return "a node of another cluster, which shares no address with this one"
    # Cloned sites share their key, so it only counts if neither host knows an address.
    has_our_key = reached.key_digest is not None and reached.key_digest == named.key_digest
    if has_our_key or host.addresses & named.guessed_addresses:
        return ""
    return "a host that neither has nor lists an address of this cluster"


def _expects_other_host(viewer: Membership, peer: Membership) -> bool:
    """Returns whether the peer lacks an address that the viewer lists for it, and uses another instead."""
    expected = peer.host.find_entry(viewer.nodelist)
    if expected is None or peer.host.addresses.issuperset(expected.addresses):
        return False
    used = peer.host.addresses & peer.ring_addresses
    return not used <= viewer.ring_addresses
