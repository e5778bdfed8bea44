"""Connects to nodes by the first route that works, and handles sudo's password."""

from __future__ import annotations

import os
import random
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from queue import SimpleQueue

from hadoctor.collect.remote.connection import Connection
from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.collect.remote.kept_agents import KEPT_AGENTS
from hadoctor.collect.remote.masters import MASTERS
from hadoctor.collect.remote.route import SshRoute
from hadoctor.facts.unreachable import ConnectionFailure

HEAD_START = 2.0
"""Seconds in which only the first route is tried."""
RETRY_PERIOD = 3.0
"""Seconds in which a busy sshd is tried again."""
_ROUTE_FAILURES = (
    ConnectionFailure.OTHER,
    ConnectionFailure.NO_NAME,
    ConnectionFailure.OFF,
    ConnectionFailure.REFUSED,
    ConnectionFailure.UNKNOWN_HOST_KEY,
    ConnectionFailure.CHANGED_HOST_KEY,
)
"""The failures that another route may avoid. After any other, another route would only add a failed
login."""


class Connections:
    """All connections of one survey. `password` returns the password for sudo, or None.

    `accepted` says for each host that has tried the password whether sudo accepted it. The surveys of one
    command share it, so that a wrong password is tried only once."""

    def __init__(
        self, program: str, password: Callable[[], str | None], accepted: dict[str, bool]
    ) -> None:
        self._program = program
        self._password = password
        self._accepted = accepted
        self._trying = threading.Lock()
        self._all: list[Connection] = []

    def reach(self, routes: Sequence[SshRoute]) -> Connection:
        """Returns a connection by the first route that works. Raises the ConnectionLostError of the route
        that got furthest."""
        for route in routes:
            if kept := KEPT_AGENTS.find(route, self._program):
                return kept
        outcome = self._log_in(routes)
        if isinstance(outcome, ConnectionLostError):
            raise outcome
        KEPT_AGENTS.keep(outcome, self._program)
        return outcome

    def close(self) -> None:
        for connection in self._all:
            if not connection.is_kept:
                connection.end(
                    ConnectionLostError(ConnectionFailure.LOST, "the connection is closed")
                )

    def _log_in(self, routes: Sequence[SshRoute]) -> Connection | ConnectionLostError:
        shared = MASTERS.find(routes)
        if isinstance(shared, ConnectionLostError):
            return shared
        first, *others = [shared] if shared else routes
        if self._accepted.get(first.host) is False:
            return ConnectionLostError(
                ConnectionFailure.SUDO_PASSWORD, "sudo rejected the password"
            )
        if self._accepted.get(first.host) or (first.destination and any(self._accepted.values())):
            # This saves the login that only shows that sudo needs the password.
            first = first._replace(password=self._password())
        route, outcome = self._race([first, *others])
        if route.password is not None:
            return self._noted(route, outcome)
        if _needs_password(outcome) and (password := self._password()) is not None:
            return self._with_password(route._replace(password=password))
        return outcome

    def _race(
        self, routes: Sequence[SshRoute]
    ) -> tuple[SshRoute, Connection | ConnectionLostError]:
        """Tries the routes in parallel, the first one with a head start. Returns the deciding route and its
        outcome."""
        results: SimpleQueue[tuple[SshRoute, Connection | ConnectionLostError]] = SimpleQueue()
        start_others, decided = threading.Event(), threading.Event()

        def attempt(route: SshRoute, delay: float) -> None:
            start_others.wait(delay)
            if not decided.is_set():
                variant, outcome = self._with_known_key(route, decided)
                if isinstance(outcome, ConnectionLostError):
                    outcome.route = route
                results.put((variant, outcome))
                # A route that connects after another one has won is not needed. The last outcome is the
                # winner.
                if (
                    decided.is_set()
                    and isinstance(outcome, Connection)
                    and outcome is not outcomes[-1][1]
                ):
                    outcome.close()

        outcomes: list[tuple[SshRoute, Connection | ConnectionLostError]] = []
        for number, route in enumerate(routes):
            threading.Thread(
                target=attempt, args=(route, HEAD_START if number else 0), daemon=True
            ).start()
        errors: dict[SshRoute, ConnectionLostError] = {}
        for _ in routes:
            outcomes.append(results.get())
            route, outcome = outcomes[-1]
            if isinstance(outcome, Connection) or (
                route == routes[0] and outcome.kind not in _ROUTE_FAILURES
            ):
                decided.set()
                return route, outcome
            # Through a jump host, ssh cannot tell a node that is off from an sshd that hangs. Such an error
            # is dropped, as it would outrank the more exact errors of the direct routes.
            if not (route.jump and outcome.kind is ConnectionFailure.HANGS and route != routes[0]):
                errors[route] = outcome
            start_others.set()
        # `ConnectionFailure` lists the stages of a login in order, so this is the route that got furthest.
        # If several got equally far, the most direct one counts.
        in_order = sorted(errors.items(), key=lambda item: routes.index(item[1].route))
        return max(in_order, key=lambda item: list(ConnectionFailure).index(item[1].kind))

    def _with_known_key(
        self, route: SshRoute, decided: threading.Event
    ) -> tuple[SshRoute, Connection | ConnectionLostError]:
        """Opens a route. If ssh does not know the host key, tries the other places where this computer may
        have it."""
        for variant in _host_key_variants(route):
            outcome = self._open(variant, decided)
            if (
                not isinstance(outcome, ConnectionLostError)
                or outcome.kind is not ConnectionFailure.UNKNOWN_HOST_KEY
            ):
                return variant, outcome
            # If no variant knows the key, the error of the attempt with Proxmox VE's key file is not
            # reported.
            if variant.proxmox == route.proxmox:
                unknown = variant, outcome
        return unknown

    def _open(self, route: SshRoute, decided: threading.Event) -> Connection | ConnectionLostError:
        """Connects by one route. Retries after a random pause while sshd is busy, until `decided` is
        set."""
        deadline = time.monotonic() + RETRY_PERIOD
        while True:
            try:
                connection = Connection(route, self._program)
                self._all.append(connection)
                connection.wait_ready()
            except ConnectionLostError as error:
                if (
                    not error.busy
                    or time.monotonic() > deadline
                    or decided.wait(random.uniform(0.5, 1.5))
                ):
                    return error
            else:
                return connection

    def _with_password(self, route: SshRoute) -> Connection | ConnectionLostError:
        """Connects with the password for sudo. One node tries it first: a typo on all nodes at once could
        lock the account."""
        with self._trying:
            if not self._accepted:
                return self._noted(*self._race([route]))
        if True not in self._accepted.values():
            return ConnectionLostError(
                ConnectionFailure.SUDO_PASSWORD, "sudo rejected the password on another node"
            )
        return self._noted(*self._race([route]))

    def _noted(
        self, route: SshRoute, outcome: Connection | ConnectionLostError
    ) -> Connection | ConnectionLostError:
        """Notes what a login with the password has shown about it, and returns its outcome."""
        if isinstance(outcome, Connection):
            self._accepted[route.host] = True
        elif _needs_password(outcome):
            self._accepted[route.host] = False
        return outcome


def _needs_password(outcome: Connection | ConnectionLostError) -> bool:
    return (
        isinstance(outcome, ConnectionLostError) and outcome.kind is ConnectionFailure.SUDO_PASSWORD
    )


def _host_key_variants(route: SshRoute) -> Iterator[SshRoute]:
    """Yields the route, and then variants of it that look for the host key elsewhere."""
    yield route
    # /etc/pve is a cluster file system on which any access can hang. So this only looks for its name in
    # /etc, and leaves reading it to ssh.
    if not route.proxmox and "pve" in os.listdir("/etc"):
        yield route._replace(proxmox=True)
    if route.address:
        # known_hosts may have the address instead of the name.
        destination = route.destination.removesuffix(route.host) + route.address
        yield SshRoute(destination, jump=route.jump, jump_socket=route.jump_socket)
