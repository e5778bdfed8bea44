"""Collects facts from all nodes of a cluster at once. Each node has its own thread, so none waits for
another. Only then are the nodes asked whether they have what the services use on the others.

To save time, the probes are imported while the first agent starts."""

from __future__ import annotations

import os
import threading
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from functools import cache, partial
from queue import SimpleQueue
from typing import TYPE_CHECKING, Any, NamedTuple, TypeVar

from hadoctor.collect.remote.agent_source import PROBE_AGENT
from hadoctor.collect.remote.errors import ConnectionLostError, printable_last_line
from hadoctor.collect.remote.missed_nodes import (
    all_named,
    describe_missed_node,
    with_other_node_hint,
)
from hadoctor.collect.remote.nodelist import MAX_NODES
from hadoctor.collect.remote.reach import Connections
from hadoctor.collect.remote.route import SshRoute
from hadoctor.command import is_host
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.time_sync import ClockOffset
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable

if TYPE_CHECKING:
    from hadoctor.collect.inputs.snapshot import NodeSnapshot
    from hadoctor.collect.remote.connection import Connection
    from hadoctor.collect.remote.membership import Membership
    from hadoctor.collect.remote.nodelist import NodelistEntry, ReachedHost
    from hadoctor.collect.remote.world import RemoteWorld

T = TypeVar("T")
NodeCollector = Callable[["RemoteWorld"], "NodeSnapshot"]
MAX_PARALLEL_NODES = 16
"""How many nodes are probed at the same time; each takes a thread per probe."""
UNNAMED_NODES = "other nodes"
"""The name for nodes whose real names are not known."""


class NodeResult(NamedTuple):
    """The facts of one node, and how it was reached."""

    name: str
    """A unique name that is safe as a file name: the name in the nodelist if there is one."""
    node: NodeSnapshot
    route: SshRoute
    python: tuple[int, int]
    """The major and minor version of the node's Python."""


class Survey(NamedTuple):
    """The results for all nodes, in the order of the nodelist."""

    node_results: tuple[NodeResult, ...]
    """The results of the nodes that were reached."""
    unreachable: tuple[Unreachable, ...]
    seconds: float
    """How long the survey took."""
    denied: Mapping[str, SshRoute] = {}
    """The route to each unreachable node on which a person could try to log in."""


def survey(
    on: Sequence[str] = (),
    password: Callable[[], str | None] = lambda: None,
    progress: Callable[[str, int], None] = lambda name, total: None,
    meanwhile: Callable[[], object] = lambda: None,
    collect_node: NodeCollector | None = None,
    earlier: Sequence[NodeResult] = (),
    accepted: dict[str, bool] | None = None,
    guessed: Sequence[str] = (),
) -> Survey:
    """Collects the facts of all nodes. Starts with the destinations `on`, or with this machine; their
    nodelists name the others. `guessed` has further destinations, for a node that has lost its nodelist.
    Only the hosts of `on` need not show that they belong to the cluster.

    `password` is called at most once, if sudo needs one. `progress` is called for each finished node, with
    the number of nodes. `meanwhile` is called once, while ssh connects to the other nodes. All three run in
    the caller's thread.

    `collect_node` collects the facts of a node, by default with all probes. The nodes of an `earlier`
    survey are only tried by the route that worked then. For `accepted`, see `Connections`."""
    routes = [SshRoute(destination) for destination in dict.fromkeys(on or [""])]
    known = {result.name: result.route for result in earlier}
    if accepted is None:
        accepted = {}
    surveyor = _Surveyor(
        routes,
        [*map(SshRoute, guessed)],
        known,
        password,
        accepted,
        progress,
        collect_node or run_all_probes,
    )
    return surveyor.run(meanwhile)


def run_all_probes(
    world: RemoteWorld, *, thorough: bool = False, is_repeated: bool = False
) -> NodeSnapshot:
    """Runs all probes on a node. With `thorough`, also collects the inventory if nothing is wrong. A
    repeated diagnosis needs none, as the inventory only gives hints to a person."""
    from hadoctor.collect.probe.inventory import with_inventory
    from hadoctor.collect.probe.node import probe_node
    from hadoctor.collect.probe.trouble import shows_trouble

    node = probe_node(world, intrusive=True).node
    if thorough or (not is_repeated and shows_trouble(node.facts)):
        return with_inventory(world, node)
    return node


class _Surveyor:
    """Runs one survey.

    The threads of the nodes do not change the state themselves: they put functions into `_calls`, which the
    caller's thread runs. The exception is `_name`, which uses a lock, so that a node need not wait while
    the caller's thread is busy with `meanwhile`. `_name` and the methods after it run in the threads of the
    nodes."""

    def __init__(
        self,
        start_routes: list[SshRoute],
        guessed_routes: list[SshRoute],
        known_routes: dict[str, SshRoute],
        password: Callable[[], str | None],
        accepted: dict[str, bool],
        progress: Callable[[str, int], None],
        collect: NodeCollector,
    ) -> None:
        self._collect_node = collect
        self._start_routes = start_routes
        self._guessed_routes = guessed_routes
        self._has_started_guesses = False
        self._second_tries: list[tuple[str, Callable[[], NodeResult | None]]] = []
        """For each guessed node that a nodelist names, how to reach it if the guess leads elsewhere."""
        self._unidentified = {route.host for route in start_routes if route.host}
        """The hosts that the user has named, until they have shown which node they are."""
        self._node_names: dict[str, str] = {}
        """The node behind each of the other named hosts."""
        self._deferred: dict[str, Callable[[], NodeResult | None]] = {}
        """How to reach each listed node that may yet turn out to be one of `_unidentified`."""
        self._searched: list[str] = []
        """The listed nodes that the user has not named, so that their routes are guesses."""
        self._known = known_routes
        """The routes that worked in an earlier survey, by node name."""
        self._progress = progress
        self._calls: SimpleQueue[Callable[[], None]] = SimpleQueue()
        self._connections = Connections(PROBE_AGENT, partial(self._call, cache(password)), accepted)
        self._probing = threading.Semaphore(MAX_PARALLEL_NODES)
        self._naming = threading.Lock()
        self._reference = os.urandom(8).hex()
        """Identifies this survey in each `ClockOffset`, as only offsets from one run can be compared."""
        self._entries: list[NodelistEntry] = []
        """The nodes of all nodelists that were read so far."""
        self._hosts: dict[ReachedHost, str] = {}
        """The name that `_name` has reserved for each host."""
        self._node_results: list[NodeResult] = []
        self._worlds: dict[str, RemoteWorld] = {}
        """The nodes that were probed, by name. Their connections stay open until `_finish`."""
        self._failed: dict[str, ConnectionLostError] = {}
        self._started = self._ended = 0
        """How many threads for nodes have started, and how many have ended."""

    def run(self, meanwhile: Callable[[], object]) -> Survey:
        start = time.monotonic()
        try:
            for route in self._start_routes:
                self._start(route.host or os.uname().nodename, partial(self._probe_first, route))
            from hadoctor.collect.probe.configuration import parse_corosync_conf

            parse_corosync_conf(b"totem {\n}\n")  # Builds the parser for the nodelist.
            # Runs the queued functions until a nodelist has arrived, and the threads for its nodes have
            # started.
            while self._ended < self._started and not self._entries:
                self._calls.get()()
            meanwhile()
            self._wait_for_nodes()
            self._retry_wrong_guesses()
            self._node_results = self._finish()
        finally:
            self._connections.close()
        is_alone = len(self._start_routes) == 1 and not self._guessed_routes
        if self._node_results and not self._entries and is_alone:
            self._record_unnamed(
                f"{self._node_results[0].name} has no corosync.conf with a nodelist"
            )
        order = {entry.name: number for number, entry in enumerate(self._entries)}

        def position(result: NodeResult | Unreachable) -> tuple[int, str]:
            return order.get(result.name, len(order)), result.name

        failed = self._failures_by_node()
        missed = [name for name in self._searched if name in failed]
        logins = all_named(self._start_routes, missed)
        facts = [result.node.facts for result in self._node_results]
        unreachable = (
            describe_missed_node(name, error, facts, logins if name in missed else "")
            for name, error in failed.items()
        )
        if is_alone and not self._node_results and self._start_routes[0].destination:
            unreachable = (with_other_node_hint(node) for node in unreachable)
        return Survey(
            tuple(sorted(self._node_results, key=position)),
            tuple(sorted(unreachable, key=position)),
            time.monotonic() - start,
            {
                name: error.route
                for name, error in sorted(failed.items())
                if error.kind.is_denial and error.route and not error.route.socket
            },
        )

    def _failures_by_node(self) -> dict[str, ConnectionLostError]:
        """Returns why nodes were not reached, under their names in the nodelist where those are known."""
        names = {address: entry.name for entry in self._entries for address in entry.addresses}
        names |= self._node_names
        failed = {names.get(name, name): error for name, error in self._failed.items()}
        aliases = sorted(self._unknown_aliases())
        if len(aliases) == len(self._deferred) == 1:
            (alias,), (name,) = aliases, self._deferred
            error = failed.pop(alias)
            why = f"{error.why} (tried as {alias})"
            failed[name] = ConnectionLostError(error.kind, why, error.hint)
            failed[name].route = error.route
        else:
            why = "it is none of the named hosts that have answered"
            for name in self._deferred:
                failed[name] = ConnectionLostError(ConnectionFailure.OTHER, why)
        seen = {result.name for result in self._node_results}
        return {name: error for name, error in failed.items() if name not in seen}

    def _unknown_aliases(self) -> set[str]:
        """Returns the named hosts that could be any node."""
        return self._unidentified - self._listed_words()

    def _listed_words(self) -> set[str]:
        return {word for entry in self._entries for word in (entry.name, *entry.addresses)}

    def _identify(self, host: str, name: str) -> None:
        self._unidentified.discard(host)
        self._node_names[host] = name

    def _search_unnamed_nodes(self) -> None:
        """Starts the threads for the listed nodes, once it is clear that the user has not named them all."""
        for name in self._node_names.values():
            self._deferred.pop(name, None)
        aliases = self._unknown_aliases()
        have_all_failed = aliases <= self._failed.keys()
        if have_all_failed and len(self._deferred) > len(aliases):
            for name, work in self._deferred.items():
                self._searched.append(name)
                self._start(name, work)
            self._deferred.clear()

    def _wait_for_nodes(self) -> None:
        while self._ended < self._started:
            self._calls.get()()

    def _retry_wrong_guesses(self) -> None:
        for name, work in self._second_tries:
            if name in self._failed and self._failed[name].kind is ConnectionFailure.WRONG_HOST:
                del self._failed[name]
                self._start(name, work)
        self._wait_for_nodes()

    def _finish(self) -> list[NodeResult]:
        """Lets each node check the footprints of the services on all nodes, and closes its connection."""
        from hadoctor.collect.probe.footprints import measured_footprints, with_footprints_checked
        from hadoctor.facts.node.readiness import Readiness

        examined = {
            result.name: readiness
            for result in self._node_results
            if isinstance(readiness := result.node.facts.get(Readiness), Readiness)
        }
        footprints = measured_footprints(examined.values())

        def finish(result: NodeResult) -> NodeResult:
            world, facts = self._worlds[result.name], dict(result.node.facts)
            with world.connection:
                if readiness := examined.get(result.name):
                    facts[Readiness] = with_footprints_checked(world, readiness, footprints)
            return result._replace(node=result.node._replace(facts=facts))

        # Leaving the pool's `with` would wait for the nodes even after Ctrl-C.
        pool = ThreadPoolExecutor(MAX_PARALLEL_NODES)
        try:
            return [*pool.map(finish, self._node_results)]
        finally:
            pool.shutdown(wait=False)

    def _start(self, name: str, work: Callable[[], NodeResult | None]) -> None:
        """Runs `work` for the node `name` in a new thread, and queues `_end` for its result."""
        result: Future[NodeResult | None] = Future()
        result.add_done_callback(lambda _: self._calls.put(partial(self._end, name, result)))
        self._started += 1
        threading.Thread(target=_run_into_future, args=(result, work), daemon=True).start()

    def _end(self, name: str, result: Future[NodeResult | None]) -> None:
        self._ended += 1
        try:
            self._node_results += filter(None, [result.result()])
        except ConnectionLostError as error:
            self._failed[name] = error
        self._search_unnamed_nodes()
        self._progress(name, self._started)

    def _start_guesses(self, named: Membership) -> None:
        if not self._has_started_guesses:
            self._has_started_guesses = True
            for route in self._guessed_routes:
                self._start(route.host, partial(self._probe_first, route, named))

    def _add(self, first: Membership, route: SshRoute) -> None:
        """Starts a thread for each node of a nodelist that is not known yet. The nodelist comes from
        `first`, which was reached by `route`."""
        listed = first.nodelist
        if len(listed) > MAX_NODES:
            self._record_unnamed(f"the nodelist has more than {MAX_NODES} nodes")
        known = self._listed_words()
        start_hosts = {start.host for start in self._start_routes}
        if "" in start_hosts and (self._start_routes[1:] or self._guessed_routes):
            # This machine is among the start routes, and needs no login if another one lists it.
            start_hosts.add(os.uname().nodename)
        guessed_hosts = {guess.host for guess in self._guessed_routes}
        first_entry = first.host.find_entry(listed)
        for entry in listed[:MAX_NODES]:
            aliases = {entry.name, *entry.addresses}
            if not is_host(entry.name):
                self._record_unnamed(
                    f"'{printable_last_line(entry.name)}' in the nodelist is not a host name"
                )
            elif not aliases & known:
                self._entries.append(entry)
                if entry == first_entry or aliases & start_hosts:
                    continue
                work = partial(self._probe_listed, entry, first, route)
                if guesses := aliases & guessed_hosts:
                    self._second_tries.append((min(guesses), work))
                else:
                    self._deferred[entry.name] = work
        self._search_unnamed_nodes()

    def _record_unnamed(self, why: str) -> None:
        """Records why some nodes of the cluster cannot be named."""
        self._failed[UNNAMED_NODES] = ConnectionLostError(
            ConnectionFailure.OTHER, why, "name the nodes with --on NODE,NODE"
        )

    def _name(self, host: ReachedHost, wanted: str) -> str | None:
        """Reserves a unique name for a host. Returns None if the host was already reached under another
        name."""
        with self._naming:
            if host.addresses and host in self._hosts:
                return None
            while wanted in self._hosts.values():
                wanted += "+"
            self._hosts[host] = wanted
        return wanted

    def _call(self, function: Callable[..., T], *arguments: Any) -> T:
        """Calls a function in the caller's thread, and returns its result."""
        result: Future[T] = Future()
        self._calls.put(lambda: result.set_result(function(*arguments)))
        return result.result()

    @contextmanager
    def _reach(self, routes: Sequence[SshRoute]) -> Iterator[Connection]:
        """Connects to a node. Closes the connection afterwards, unless the node was probed."""
        connection = self._connections.reach(routes)
        try:
            yield connection
        finally:
            if all(world.connection is not connection for world in [*self._worlds.values()]):
                connection.close()

    def _probe_first(self, route: SshRoute, named: Membership | None = None) -> NodeResult | None:
        """Probes a node that the survey starts with, and reports its nodelist. If the route is a guess,
        the host must belong to the cluster of `named`."""
        with self._reach([route]) as connection:
            from hadoctor.collect.remote.membership import describe_foreign_host, read_membership
            from hadoctor.collect.remote.world import RemoteWorld

            world = RemoteWorld(connection)
            reached = read_membership(world, (guess.host for guess in self._guessed_routes))
            if named and (foreign := describe_foreign_host(reached, named)):
                raise _wrong_host_error(foreign)
            host = reached.host
            own_entry = host.find_entry(entry for entry in reached.nodelist if is_host(entry.name))
            name = self._name(host, own_entry.name if own_entry else route.host or host.hostname)
            self._calls.put(partial(self._identify, route.host, name or self._hosts[host]))
            self._calls.put(partial(self._start_guesses, reached))
            self._calls.put(partial(self._add, reached, connection.route))
            return self._probe(world, name) if name else None

    def _probe_listed(
        self, entry: NodelistEntry, first: Membership, route: SshRoute
    ) -> NodeResult | None:
        """Probes a node from the nodelist, after checking that ssh has reached the right machine."""
        from hadoctor.collect.remote.membership import describe_wrong_host, read_membership
        from hadoctor.collect.remote.world import RemoteWorld

        routes = (
            [self._known[entry.name]] if entry.name in self._known else _routes_to(entry, route)
        )
        wrong_host = ""
        while True:
            try:
                with self._reach(routes) as connection:
                    world = RemoteWorld(connection)
                    reached = read_membership(world)
                    # A lost connection shows no addresses either.
                    if connection.lost is not None:
                        raise connection.lost
                    wrong_host = describe_wrong_host(reached, entry, first)
                    name = None if wrong_host else self._name(reached.host, entry.name)
                    if name:
                        return self._probe(world, name)
                    wrong_host = wrong_host or self._hosts[reached.host]
            except ConnectionLostError as error:
                if wrong_host:
                    raise _wrong_host_error(f"{wrong_host}; at its address, {error}") from error
                raise
            # Another thread has already reached this node under this name.
            if wrong_host == entry.name:
                return None
            # The node's name leads to another machine from this computer, but its addresses may be right.
            # So the route by name is dropped.
            routes = routes[1:]
            if connection.route.address or not routes:
                raise _wrong_host_error(wrong_host)

    def _probe(self, world: RemoteWorld, name: str) -> NodeResult:
        with self._probing:
            node = self._collect_node(world)
        # Incomplete facts would look like a node on which many programs are broken.
        if world.connection.lost is not None:
            raise world.connection.lost
        self._worlds[name] = world
        facts = {**node.facts, ClockOffset: world.offset._replace(reference=self._reference)}
        return NodeResult(name, node._replace(facts=facts), world.connection.route, world.python)


def _run_into_future(result: Future[T], work: Callable[[], T]) -> None:
    """Runs `work`, and stores its result or its exception in the future."""
    try:
        result.set_result(work())
    except Exception as error:  # raised again in the caller's thread
        result.set_exception(error)


def _routes_to(entry: NodelistEntry, first: SshRoute) -> list[SshRoute]:
    """Returns the routes to a node: by name, by each address, and through the first node. All use the same
    user."""
    destination = first.destination.removesuffix(first.host) + entry.name
    addresses = dict.fromkeys((*entry.addresses, *entry.management))
    routes = [
        SshRoute(destination),
        *(SshRoute(destination, address) for address in addresses if address != entry.name),
    ]
    if first.destination:
        jump = (
            first.destination.replace(first.host, f"[{first.host}]")
            if ":" in first.host
            else first.destination
        )
        address = next(iter(entry.addresses), "")
        routes.append(SshRoute(destination, address, jump, jump_socket=first.socket))
    return routes


def _wrong_host_error(description: str) -> ConnectionLostError:
    hint = (
        "check the name in /etc/hosts and ~/.ssh/config, and who else has its address; "
        "or name the right hosts with --on NODE,NODE"
    )
    why = f"ssh to it reaches {description}"
    return ConnectionLostError(ConnectionFailure.WRONG_HOST, why, hint)


def running_nodes(
    node_results: Sequence[NodeResult], unreachable: Sequence[Unreachable]
) -> list[str]:
    """Returns the destinations for another survey, from the running corosync of a node that has lost its
    nodelist; empty if this survey had a nodelist.

    `survey` does not try them by itself, because `--all --fix` would then change nodes that no nodelist
    names."""
    first, *others = node_results
    running, route = first.node.facts.get(RunningMap), first.route
    unnamed = any(node.name == UNNAMED_NODES for node in unreachable)
    if others or not unnamed or not isinstance(running, RunningMap):
        return []
    user = route.destination.removesuffix(route.host)
    peers = (node.name for node in running.nodes[:MAX_NODES] if node != running.local_node)
    destinations = [user + peer for peer in peers if is_host(peer)]
    return [route.destination or first.name, *destinations] if destinations else []
