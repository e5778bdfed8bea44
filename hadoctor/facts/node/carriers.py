"""Error counters of the interfaces with an address of the host, and the bonds below them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import VARYING, Topic, compared
from hadoctor.facts.interfaces import Interface, Interfaces


@compared("port {name}")
class Port(NamedTuple):
    """An interface in a bond, according to /proc/net/bonding."""

    name: str
    up: bool


@compared("bond {name}")
class Bond(NamedTuple):
    name: str
    ports: tuple[Port, ...] = ()


class Carrier(NamedTuple):
    """From /sys/class/net. `errors` and `drops` count packets since the interface was created."""

    name: str
    errors: Mapping[str, int] = {}
    """The errors by kind (rx_errors, tx_errors, rx_crc_errors …)."""
    new: Mapping[str, int] = {}
    """The errors within the last `seconds`; counters that did not change are left out."""
    losses: int = 0
    """How often it has lost its carrier."""
    bonds: tuple[str, ...] = ()
    """The bonds that it is or is built on."""


@compared(topic=Topic.NETWORK, carriers=VARYING)
class Carriers(NamedTuple):
    """The interfaces with addresses from corosync.conf."""

    carriers: tuple[Carrier, ...] = ()
    bonds: tuple[Bond, ...] = ()
    seconds: float = 0.0

    def get(self, name: str) -> Carrier | None:
        return next((one for one in self.carriers if one.name == name), None)


class SomeInterfaces(NamedTuple):
    """Unlike `Interfaces`, it says nothing about the addresses that it leaves out."""

    interfaces: tuple[Interface, ...]

    @staticmethod
    def derived(facts: Facts) -> SomeInterfaces | Unknown:
        every = facts.get(Interfaces)
        return every if isinstance(every, Unknown) else SomeInterfaces(every.interfaces)
