"""Connects to nodes by the first route that works, and gets past sudo."""

from __future__ import annotations

import os
import random
import re
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from queue import SimpleQueue
from typing import NamedTuple

from hadoctor.collect.probe.configuration import CONF_PATH, corosync, lines
from hadoctor.collect.probe.routes import own_interfaces
from hadoctor.collect.probe.world import World
from hadoctor.collect.remote.connection import Connection, LostError
from hadoctor.collect.remote.route import Route
from hadoctor.command import is_host
from hadoctor.facts import Unknown
from hadoctor.facts.kinds import Failure
from hadoctor.model.address import Literal, parse

HEAD_START = 2.0
"""Seconds in which only the first route is tried."""
RETRY = 3.0
"""Seconds in which a busy sshd is tried again."""
_OF_THE_ROUTE = (
    Failure.OTHER,
    Failure.NO_NAME,
    Failure.OFF,
    Failure.REFUSED,
    Failure.UNKNOWN_HOST_KEY,
    Failure.CHANGED_HOST_KEY,
)
"""After other failures, another route would only add a failed login."""


class Connections:
    """All connections of one survey. `password` gives the password for sudo, or None."""

    def __init__(self, program: str, password: Callable[[], str | None]) -> None:
        self._program = program
        self._password = password
        self._accepted: bool | None = None
        self._trying = threading.Lock()
        self._all: list[Connection] = []

    def reach(self, routes: Sequence[Route]) -> Connection:
        """Raises the LostError of the route that got furthest."""
        route, found = self._race(routes)
        if isinstance(found, LostError) and found.kind is Failure.SUDO_PASSWORD:
            password = self._password()
            if password is not None:
                found = self._with_password(route._replace(password=password))
        if isinstance(found, LostError):
            raise found
        return found

    def close(self) -> None:
        for connection in self._all:
            connection.end(LostError(Failure.LOST, "the connection is closed"))

    def _race(self, routes: Sequence[Route]) -> tuple[Route, Connection | LostError]:
        results: SimpleQueue[tuple[Route, Connection | LostError]] = SimpleQueue()
        others, decided = threading.Event(), threading.Event()

        def attempt(route: Route, delay: float) -> None:
            others.wait(delay)
            if not decided.is_set():
                route, found = self._with_known_key(route, decided)
                results.put((route, found))
                if decided.is_set() and isinstance(found, Connection) and found is not seen[-1][1]:
                    found.close()

        seen: list[tuple[Route, Connection | LostError]] = []
        for number, route in enumerate(routes):
            threading.Thread(
                target=attempt, args=(route, HEAD_START if number else 0), daemon=True
            ).start()
        errors: dict[Route, LostError] = {}
        for _ in routes:
            seen.append(results.get())
            route, found = seen[-1]
            if isinstance(found, Connection) or (
                route == routes[0] and found.kind not in _OF_THE_ROUTE
            ):
                decided.set()
                return route, found
            # Through a jump host, ssh cannot tell a node that is off from an sshd that hangs.
            if not (route.jump and found.kind is Failure.HANGS and route != routes[0]):
                errors[route] = found
            others.set()
        return max(errors.items(), key=lambda one: list(Failure).index(one[1].kind))

    def _with_known_key(
        self, route: Route, decided: threading.Event
    ) -> tuple[Route, Connection | LostError]:
        """If ssh does not know the host key, tries the other places where this computer may have it."""
        for one in _key_places(route):
            found = self._open(one, decided)
            if not isinstance(found, LostError) or found.kind is not Failure.UNKNOWN_HOST_KEY:
                return one, found
            if one.proxmox == route.proxmox:
                unknown = one, found
        return unknown

    def _open(self, route: Route, decided: threading.Event) -> Connection | LostError:
        deadline = time.monotonic() + RETRY
        while True:
            try:
                connection = Connection(route, self._program)
                self._all.append(connection)
                connection.wait_ready()
            except LostError as error:
                if (
                    not error.busy
                    or time.monotonic() > deadline
                    or decided.wait(random.uniform(0.5, 1.5))
                ):
                    return error
            else:
                return connection

    def _with_password(self, route: Route) -> Connection | LostError:
        """One node tries it first: a typo on all nodes at once could lock the account."""
        with self._trying:
            if self._accepted is None:
                _, found = self._race([route])
                if isinstance(found, Connection) or found.kind is Failure.SUDO_PASSWORD:
                    self._accepted = isinstance(found, Connection)
                return found
        if not self._accepted:
            return LostError(Failure.SUDO_PASSWORD, "sudo rejected the password on another node")
        return self._race([route])[1]


def _key_places(route: Route) -> Iterator[Route]:
    yield route
    # Only ssh looks into /etc/pve, which can hang.
    if not route.proxmox and "pve" in os.listdir("/etc"):
        yield route._replace(proxmox=True)
    if route.address:
        # known_hosts may have the address instead of the name.
        yield Route(route.destination.removesuffix(route.host) + route.address, jump=route.jump)


# Which nodes a cluster has, and which of them a host is.

NODES_MAX = 64
ADDRESSES_MAX = 8
"""A hostile nodelist must not make us open thousands of connections."""
_PAIR = re.compile(r"\s*(name|ring\d_addr|cluster_name)\s*:\s*([^\s#}]+)")


class Entry(NamedTuple):
    """A node in the nodelist."""

    name: str
    addresses: tuple[str, ...]


class Host(NamedTuple):
    """The machine behind a connection."""

    hostname: str
    addresses: frozenset[str]
    cluster: str

    def is_named(self, entry: Entry) -> bool:
        return _short(entry.name) == _short(self.hostname)

    def among(self, entries: Iterable[Entry]) -> Entry | None:
        """Addresses count more than the host name, which a clone has in common with its original."""

        def likeness(entry: Entry) -> tuple[bool, bool, int]:
            common = len(self.addresses.intersection(entry.addresses))
            return common > 0, self.is_named(entry), common

        return max((entry for entry in entries if any(likeness(entry))), key=likeness, default=None)


def host(world: World) -> Host:
    name, conf = lines(world.read("/proc/sys/kernel/hostname", 256)), lines(world.read(CONF_PATH))
    interfaces = own_interfaces(world)
    addresses = () if isinstance(interfaces, Unknown) else interfaces.addresses
    pairs = filter(None, map(_PAIR.match, conf))
    return Host(
        next(filter(is_host, name), "unnamed"),
        frozenset(str(address.literal) for address in addresses if not address.literal.loopback),
        next((pair[2] for pair in pairs if pair[1] == "cluster_name"), ""),
    )


def entries(world: World) -> list[Entry]:
    """At most one more than NODES_MAX. Addresses are resolved as that node does it."""
    written = [one for one in _written(world) if one][: NODES_MAX + 1]
    found: dict[str, Entry] = {}
    for entry in world.each(partial(_entry, world), written):
        # The second node with a name is known by its address.
        name = entry.addresses[0] if entry.name in found and entry.addresses else entry.name
        found.setdefault(name, entry._replace(name=name))
    return list(found.values())


def _written(world: World) -> list[dict[str, str]]:
    """The name and the addresses of each node, by their keys."""
    conf = corosync(world)
    if not isinstance(conf, Unknown) and conf.nodes:
        nodes = sorted(conf.nodes, key=lambda node: node.position)
        sections = [[f"{key}: {one.text}" for key, one in node.keys.items()] for node in nodes]
    else:
        # A file that corosync rejects is a good reason to look at the other nodes.
        text = "\n".join(lines(world.read(CONF_PATH)))
        sections = [one.splitlines() for one in re.split(r"(?m)^[ \t]*node\b", text)[1:]]
    pairs = (filter(None, map(_PAIR.match, reversed(section))) for section in sections)
    return [{one[1]: one[2] for one in some if one[1] != "cluster_name"} for some in pairs]


def _entry(world: World, keys: dict[str, str]) -> Entry:
    written = [text for key, text in sorted(keys.items()) if key != "name"]
    addresses = dict.fromkeys(one for text in written for one in _addresses(world, text))
    return Entry(keys.get("name") or written[0], tuple(addresses)[:ADDRESSES_MAX])


def _addresses(world: World, text: str) -> Iterator[str]:
    found = (text,) if isinstance(parse(text), Literal) else world.resolve(text)
    for one in map(parse, () if isinstance(found, Unknown) else found):
        if isinstance(one, Literal) and not (one.loopback or one.unspecified) and is_host(str(one)):
            yield str(one)


def _short(name: str) -> str:
    return name.lower().partition(".")[0]
