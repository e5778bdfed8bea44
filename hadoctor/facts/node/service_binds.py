"""The addresses that services on this node bind, according to their configurations."""

from __future__ import annotations

from hadoctor.util.record import NamedTuple


class ServiceBind(NamedTuple):
    """`program`: haproxy, nginx or apache."""

    program: str
    path: str
    line: str
    """The setting, without its options."""
    address: str
    port: str


class ServiceBinds(NamedTuple):
    """Only single addresses, not wildcards."""

    binds: tuple[ServiceBind, ...] = ()
