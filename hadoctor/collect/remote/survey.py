"""Looks at all nodes of a cluster at once. Each has its own thread, so none waits for another.

The probes are only imported while the first agent starts.
"""

from __future__ import annotations

import os
import threading
import time
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from functools import cache, partial
from queue import SimpleQueue
from typing import TYPE_CHECKING, Any, NamedTuple, TypeVar

from hadoctor.collect.remote.connection import LostError, last_line
from hadoctor.collect.remote.program import PROGRAM
from hadoctor.collect.remote.reach import NODES_MAX, Connections
from hadoctor.collect.remote.route import Route
from hadoctor.command import is_host
from hadoctor.facts.kinds import Failure, Unreachable
from hadoctor.facts.node.host import ClockOffset
from hadoctor.facts.node.running import RunningMap

if TYPE_CHECKING:
    from hadoctor.collect.inputs.snapshot import NodeSnapshot
    from hadoctor.collect.remote.reach import Entry, Host
    from hadoctor.collect.remote.world import Remote

T = TypeVar("T")
Look = Callable[["Remote"], "NodeSnapshot"]
AT_ONCE = 16
"""Nodes that are probed at the same time; each takes a thread per probe."""
OTHERS = "other nodes"
"""The name for nodes whose real names are not known."""


class Visit(NamedTuple):
    name: str
    """Unique, and safe as a file name: the name in the nodelist if there is one."""
    node: NodeSnapshot
    route: Route
    python: tuple[int, int]


class Survey(NamedTuple):
    """The nodes in the order of the nodelist."""

    visits: tuple[Visit, ...]
    unreachable: tuple[Unreachable, ...]
    seconds: float


def survey(
    on: Sequence[str] = (),
    password: Callable[[], str | None] = lambda: None,
    progress: Callable[[str, int], None] = lambda name, total: None,
    meanwhile: Callable[[], object] = lambda: None,
    look: Look | None = None,
    earlier: Sequence[Visit] = (),
) -> Survey:
    """Starts with the destinations `on`, or with this machine; their nodelists name the others.

    `password` is called at most once, if sudo needs one; `progress` for each finished node, with the
    number of nodes. Both run in the caller's thread. So does `meanwhile`, once, while ssh connects to the
    other nodes. `look` asks a node instead of all probes. Nodes of an `earlier` survey are only tried by
    the route that worked then.
    """
    routes = [Route(one) for one in dict.fromkeys(on or [""])]
    known = {one.name: one.route for one in earlier}
    return _Surveyor(routes, known, password, progress, look or all_probes).run(meanwhile)


def all_probes(world: Remote, *, thorough: bool = False) -> NodeSnapshot:
    """`thorough`: with the inventory, even if nothing is wrong."""
    from hadoctor.collect.probe.inventory import with_inventory
    from hadoctor.collect.probe.node import ask, troubled

    node = ask(world, sending=True).node
    return with_inventory(world, node) if thorough or troubled(node.facts) else node


class _Surveyor:
    """Only the caller's thread changes its state; the others send it functions to call. They name
    their hosts themselves, so that they need not wait for `meanwhile`."""

    def __init__(
        self,
        given: list[Route],
        known: dict[str, Route],
        password: Callable[[], str | None],
        progress: Callable[[str, int], None],
        look: Look,
    ) -> None:
        self._ask = look
        self._given = given
        self._known = known
        self._progress = progress
        self._calls: SimpleQueue[Callable[[], None]] = SimpleQueue()
        self._connections = Connections(PROGRAM, partial(self._call, cache(password)))
        self._probing = threading.Semaphore(AT_ONCE)
        self._naming = threading.Lock()
        self._reference = os.urandom(8).hex()
        self._entries: list[Entry] = []
        self._hosts: dict[Host, str] = {}
        self._visits: list[Visit] = []
        self._failed: dict[str, LostError] = {}
        self._started = self._ended = 0

    def run(self, meanwhile: Callable[[], object]) -> Survey:
        start = time.monotonic()
        try:
            for route in self._given:
                self._start(route.host or os.uname().nodename, partial(self._first, route))
            from hadoctor.collect.probe.configuration import parsed

            parsed(b"totem {\n}\n")  # Builds the parser for the nodelist.
            while self._ended < self._started and not self._entries:
                self._calls.get()()
            meanwhile()
            while self._ended < self._started:
                self._calls.get()()
        finally:
            self._connections.close()
        if self._visits and not self._entries and len(self._given) == 1:
            self._unnamed(f"{self._visits[0].name} has no corosync.conf with a nodelist")
        order = {entry.name: number for number, entry in enumerate(self._entries)}

        def position(one: Visit | Unreachable) -> tuple[int, str]:
            return order.get(one.name, len(order)), one.name

        names = {address: entry.name for entry in self._entries for address in entry.addresses}
        failed = {names.get(name, name): error for name, error in self._failed.items()}
        seen = {visit.name for visit in self._visits}
        unreachable = (error.of(name) for name, error in failed.items() if name not in seen)
        return Survey(
            tuple(sorted(self._visits, key=position)),
            tuple(sorted(unreachable, key=position)),
            time.monotonic() - start,
        )

    def _start(self, name: str, work: Callable[[], Visit | None]) -> None:
        result: Future[Visit | None] = Future()
        result.add_done_callback(lambda _: self._calls.put(partial(self._end, name, result)))
        self._started += 1
        threading.Thread(target=_settle, args=(result, work), daemon=True).start()

    def _end(self, name: str, result: Future[Visit | None]) -> None:
        self._ended += 1
        try:
            self._visits += filter(None, [result.result()])
        except LostError as error:
            self._failed[name] = error
        self._progress(name, self._started)

    def _add(self, listed: list[Entry], first: Host, route: Route) -> None:
        """Starts on the nodes of a nodelist that are not known yet."""

        if len(listed) > NODES_MAX:
            self._unnamed(f"the nodelist has more than {NODES_MAX} nodes")
        known = {word for entry in self._entries for word in (entry.name, *entry.addresses)}
        given = {one.host for one in self._given}
        own = first.among(listed)
        for entry in listed[:NODES_MAX]:
            words = {entry.name, *entry.addresses}
            if not is_host(entry.name):
                self._unnamed(f"'{last_line(entry.name)}' in the nodelist is not a host name")
            elif not words & known:
                self._entries.append(entry)
                if entry != own and not words & given:
                    self._start(entry.name, partial(self._listed, entry, listed, first, route))

    def _unnamed(self, why: str) -> None:
        self._failed[OTHERS] = LostError(Failure.OTHER, why, "name the nodes with --on NODE,NODE")

    # The other methods run in the threads of the nodes.

    def _name(self, found: Host, wanted: str) -> str | None:
        """None for a host that was already reached under another name."""
        with self._naming:
            if found.addresses and found in self._hosts:
                return None
            while wanted in self._hosts.values():
                wanted += "+"
            self._hosts[found] = wanted
        return wanted

    def _call(self, function: Callable[..., T], *arguments: Any) -> T:
        result: Future[T] = Future()
        self._calls.put(lambda: result.set_result(function(*arguments)))
        return result.result()

    def _first(self, route: Route) -> Visit | None:
        with self._connections.reach([route]) as connection:
            from hadoctor.collect.remote.reach import entries, host
            from hadoctor.collect.remote.world import Remote

            world = Remote(connection)
            found, listed = host(world), entries(world)
            own = found.among(one for one in listed if is_host(one.name))
            name = self._name(found, own.name if own else route.host or found.hostname)
            self._calls.put(partial(self._add, listed, found, route))
            return self._look(world, name) if name else None

    def _listed(self, entry: Entry, listed: list[Entry], first: Host, route: Route) -> Visit | None:
        from hadoctor.collect.remote.reach import host
        from hadoctor.collect.remote.world import Remote

        routes = [self._known[entry.name]] if entry.name in self._known else _routes(entry, route)
        while True:
            with self._connections.reach(routes) as connection:
                world = Remote(connection)
                found = host(world)
                wrong = _other_host(found, entry, listed, first.cluster)
                name = None if wrong else self._name(found, entry.name)
                if name:
                    return self._look(world, name)
                wrong = wrong or self._hosts[found]
            if wrong == entry.name:
                return None
            # Its name is wrong here, but its addresses may be right.
            routes = routes[1:]
            if connection.route.address or not routes:
                hint = (
                    "check the name in /etc/hosts and ~/.ssh/config, and who else has its address"
                )
                raise LostError(Failure.WRONG_HOST, f"ssh to it reaches {wrong}", hint)

    def _look(self, world: Remote, name: str) -> Visit:
        with self._probing:
            node = self._ask(world)
        # Half of the facts would look like a node on which half of the programs are broken.
        if world.connection.lost is not None:
            raise world.connection.lost
        facts = {**node.facts, ClockOffset: world.offset._replace(reference=self._reference)}
        return Visit(name, node._replace(facts=facts), world.connection.route, world.python)


def _settle(result: Future[T], work: Callable[[], T]) -> None:
    try:
        result.set_result(work())
    except Exception as error:  # raised again in the caller's thread
        result.set_exception(error)


def _routes(entry: Entry, first: Route) -> list[Route]:
    """By name, by each address, and through the first node; as the same user."""
    destination = first.destination.removesuffix(first.host) + entry.name
    routes = [
        Route(destination),
        *(Route(destination, address) for address in entry.addresses if address != entry.name),
    ]
    if first.destination:
        jump = (
            first.destination.replace(first.host, f"[{first.host}]")
            if ":" in first.host
            else first.destination
        )
        routes.append(Route(destination, next(iter(entry.addresses), ""), jump))
    return routes


def _other_host(found: Host, entry: Entry, listed: list[Entry], cluster: str) -> str:
    """What was reached instead of `entry`, if anything: a name like node2 may mean another machine
    here than in the cluster."""
    other = found.among(listed) or entry
    if found.addresses.intersection(other.addresses):
        # A node that was given another node's address is still the one that was meant.
        return "" if other == entry or found.is_named(entry) else last_line(other.name)
    foreign = cluster and found.cluster and found.cluster != cluster
    return f"a node of cluster '{last_line(found.cluster)}'" if foreign else ""


# Finds the other nodes through the running corosync, if the only known node has lost its nodelist.
#
# This is not part of every survey, as `--all --fix` would then change nodes that it used to leave alone.


def running_nodes(visits: Sequence[Visit], unreachable: Sequence[Unreachable]) -> list[str]:
    """The destinations for another survey; none if this one has had a nodelist."""
    first, *others = visits
    running, route = first.node.facts.get(RunningMap), first.route
    unnamed = any(one.name == OTHERS for one in unreachable)
    if others or not unnamed or not isinstance(running, RunningMap):
        return []
    user = route.destination.removesuffix(route.host)
    peers = (node.name for node in running.nodes[:NODES_MAX] if node != running.own)
    return [route.destination or first.name, *(user + peer for peer in peers if is_host(peer))]
