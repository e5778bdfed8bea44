"""The addresses that services on this node bind, according to their configurations."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import VARYING, Topic, compared


@compared("{path}, line '{line}'", program=VARYING, address=VARYING, port=VARYING)
class ServiceBind(NamedTuple):
    """`program`: haproxy, nginx or apache."""

    program: str
    path: str
    line: str
    """The setting, without its options."""
    address: str
    port: str


@compared(topic=Topic.RESOURCES)
class ServiceBinds(NamedTuple):
    """Only single addresses, not wildcards."""

    binds: tuple[ServiceBind, ...] = ()
