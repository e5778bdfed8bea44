"""Finds the copies of each service on the machines themselves. Pacemaker only knows those that it has
started or probed."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from .inside import peek
from .plan import FLOATING
from .services import MARIADB, NGINX

Copies = frozenset[tuple[str, str]]
"""These are pairs of a service and a machine."""
ADDRESS, PRIMARY = "the address", "the primary"
WEB_ADDRESS = "the address of nginx"
DISK = "the shared disk"
"""A mount at any directory counts."""


def copies_on(machines: Mapping[str, int | None]) -> Copies:
    """`machines` has the first process of each machine. This starts no program, so a client can repeat it."""
    return frozenset((what, name) for name, pid in machines.items() for what in _services(pid))


def _services(pid: int | None) -> Iterator[str]:
    routes = peek(pid, "net/fib_trie")
    if f"{FLOATING}\n" in routes:
        yield ADDRESS
    if f"{NGINX.address}\n" in routes:
        yield WEB_ADDRESS
    if f" ext4 {MARIADB.device} " in peek(pid, "mountinfo"):
        yield DISK
    if "primary" in peek(pid, "root/run/replicated.role"):
        yield PRIMARY
    if "nginx" in peek(pid, f"root/proc/{peek(pid, 'root/run/nginx.pid').strip()}/comm"):
        yield "nginx"
    for folder in ("run", "run/resource-agents"):
        with suppress(OSError):
            for state in Path(f"/proc/{pid}/root/{folder}").glob("Dummy-*.state"):
                yield state.stem.removeprefix("Dummy-")


def machines_of(service: str, copies: Copies) -> set[str]:
    return {machine for name, machine in copies if name == service}


def further_copies(before: Copies, after: Copies, clones: frozenset[str]) -> list[str]:
    """Lists the services that have several copies, and more than before."""
    had, has = (Counter(service for service, _ in copies) for copies in (before, after))
    return [
        f"{service} ran on {' and '.join(sorted(machines_of(service, after)))} at once"
        for service in sorted(has.keys() - clones)
        if has[service] > max(1, had[service])
    ]
