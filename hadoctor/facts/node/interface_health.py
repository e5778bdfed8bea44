"""Defines the facts that show whether the interfaces of a host work: their state, their error counters,
and the bonds below them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import NOT_COMPARED, SymptomTopic, compared
from hadoctor.facts.interfaces import Interface, Interfaces
from hadoctor.facts.stored_names import stored_as


@compared("port {name}")
class Port(NamedTuple):
    """An interface in a bond, according to /proc/net/bonding."""

    name: str
    up: bool


@compared("bond {name}")
class Bond(NamedTuple):
    name: str
    ports: tuple[Port, ...] = ()


@stored_as(recent_errors="new", carrier_losses="losses")
class Carrier(NamedTuple):
    """The counters of an interface from /sys/class/net. `errors` counts packets since the interface was
    created."""

    name: str
    errors: Mapping[str, int] = {}
    """The errors by kind (rx_errors, tx_errors, rx_crc_errors …)."""
    recent_errors: Mapping[str, int] = {}
    """The errors within the last `Carriers.seconds`; counters that did not change are left out."""
    carrier_losses: int = 0
    """How often it has lost its carrier."""
    bonds: tuple[str, ...] = ()
    """The bonds that carry its traffic: the interface itself, or those below it."""


@compared(topic=SymptomTopic.NETWORK, carriers=NOT_COMPARED)
class Carriers(NamedTuple):
    """The interfaces with addresses from corosync.conf."""

    carriers: tuple[Carrier, ...] = ()
    bonds: tuple[Bond, ...] = ()
    seconds: float = 0.0
    """The time between the two readings of the counters."""

    def get(self, name: str) -> Carrier | None:
        return next((carrier for carrier in self.carriers if carrier.name == name), None)


class SomeInterfaces(NamedTuple):
    """A list of interfaces that may be incomplete. Unlike `Interfaces`, it does not prove that the host
    lacks an address."""

    interfaces: tuple[Interface, ...]

    @staticmethod
    def derived(facts: Facts) -> SomeInterfaces | Unknown:
        interfaces = facts.get(Interfaces)
        return (
            interfaces if isinstance(interfaces, Unknown) else SomeInterfaces(interfaces.interfaces)
        )
