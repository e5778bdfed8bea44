"""What this node can tell about why another one is missing, and where to look next."""

from __future__ import annotations

from itertools import product
from string import hexdigits
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.hosts import Hosts
from hadoctor.facts.node.absent import Absent
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.files import Authkey
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.routes import Route
from hadoctor.facts.node.running import RunningMap, number
from hadoctor.finding import Fix, Note, guided

COMPARE = "hadoctor diagnose --all"
NOTICED = 30.0
"""Seconds within which the links to a node go down when it is fenced."""


class Lead(NamedTuple):
    why: str
    step: str
    notes: tuple[Note, ...] = ()

    @property
    def fix(self) -> Fix:
        return guided(self.step)


def forming(running: RunningMap, log: Log | Unknown) -> Lead | None:
    """Right after its start, corosync is alone until its links are up and the others agree."""
    timers = (running.keys.get(f"runtime.config.totem.{name}") for name in ("token", "consensus"))
    # The period of the log begins a second before the start.
    if (
        isinstance(log, Unknown)
        or not 0 < log.now - log.since <= 2 + sum(map(number, timers)) / 1000
    ):
        return None
    return Lead(
        "corosync has only just started here, and its ring may still be forming",
        "wait a few seconds, and diagnose again",
    )


def fenced(gone: Absent, history: FenceHistory | Unknown, log: Log | Unknown) -> Lead | None:
    """Only within the period of the log, which also shows whether the node was back meanwhile."""
    if isinstance(history, Unknown) or isinstance(log, Unknown) or gone.connected or gone.one_way:
        return None
    last = next((one for one in history.events if one.target == gone.name), None)
    if last is None or not last.took_down or last.time is None or last.time < log.since:
        return None
    if any((one.last or 0) > last.time + NOTICED for one in log.downs):
        return None
    return Lead(
        f"the cluster has fenced {gone.name} ({last.action}, {last.completed})",
        f"see whether {gone.name} is on and has started corosync; then look for the reason: {COMPARE}",
    )


def lead(gone: Absent, running: RunningMap, hosts: Hosts | Unknown, key: Authkey | Unknown) -> Lead:
    """From the strongest evidence that there is."""
    name = gone.name
    if gone.connected:
        return Lead(
            f"corosync runs on {name}, but the token does not get through: the network loses or delays"
            " packets, or a node is overloaded",
            f"test the paths between all nodes: {COMPARE}",
        )
    if gone.one_way:
        return Lead(
            f"corosync runs on {name}; its firewall or the network drops our packets, its nodelist"
            " differs, or another host has its address",
            f"compare the firewalls and nodelists of the nodes: {COMPARE}",
        )
    if gone.routes and all(route.unanswered for route in gone.routes):
        doubt = _stale(gone.routes[0], name, hosts) or _contradicted(gone, hosts)
        return doubt or Lead(
            f"{name} is off, disconnected, or has another address",
            f"check the power and network of {name}; if it is up, compare the addresses: {COMPARE}",
        )
    if not isinstance(key, Unknown) and _plain_knet(running):
        return Lead(
            f"this node has an authkey but does not use it; if {name} does, it rejects our packets",
            f"compare the crypto settings, daemons and firewalls of the nodes: {COMPARE}",
        )
    return multicast(running) or Lead(
        f"corosync is down on {name}, its settings differ, a firewall drops its packets, or another"
        " host has the address of one of the nodes",
        f"compare the daemons, files, firewalls and addresses of the nodes: {COMPARE}",
    )


def _plain_knet(running: RunningMap) -> bool:
    settings = (running.keys.get(f"totem.{name}") for name in ("crypto_hash", "secauth"))
    plain = all(one in (None, "none", "off") for one in settings)
    return bool(running.keys) and plain and _transport(running) == "knet"


def _transport(running: RunningMap) -> str:
    # Only corosync 2 has these keys.
    old = any(key.startswith("runtime.totem.pg.") for key in running.keys)
    return running.keys.get("totem.transport", "udp" if old else "knet")


def multicast(running: RunningMap) -> Lead | None:
    """The suspicion that is special to a cluster that uses multicast."""
    group = running.keys.get("totem.interface.0.mcastaddr")
    if not group or _transport(running) != "udp":
        return None
    return Lead(
        f"if corosync runs on the other nodes, a switch may filter the multicast address {group}"
        " (IGMP snooping without a querier)",
        f"compare the daemons, multicast addresses and firewalls of the nodes: {COMPARE}",
    )


def _stale(route: Route, name: str, hosts: Hosts | Unknown) -> Lead | None:
    lines = () if isinstance(hosts, Unknown) else hosts.mappings(route.written)
    line = next((one for one in lines if str(one.literal) == route.peer), None)
    if line is None:
        return None
    return Lead(
        f"{name} is off or disconnected, or its address in the hosts file is out of date",
        f"compare {route.peer} with the output of 'ip address' on {name}",
        (Note(line.address, f"the address of '{route.written}' comes from here"),),
    )


def _contradicted(gone: Absent, hosts: Hosts | Unknown) -> Lead | None:
    """An address in another network is no contradiction: many clusters have one of their own."""
    lines = () if isinstance(hosts, Unknown) else hosts.mappings(gone.name)
    listed = [route.peer for route in gone.routes]
    for line, peer in product(lines, listed):
        other = str(line.literal)
        if other not in listed and _prefix(other) == _prefix(peer):
            return Lead(
                f"{gone.name} is {peer} in corosync.conf, where nobody answers, but {other} in the"
                " hosts file",
                sh("ping -- {}", str(other))
                + f"; if {gone.name} answers, correct the nodelist on all nodes",
                (Note(line.address, "the other address"),),
            )
    return None


def _prefix(address: str) -> str:
    """Without its last number."""
    return address.rstrip(hexdigits)
