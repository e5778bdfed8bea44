"""Defines the facts about the programs that bring up the interfaces of the cluster's links, and whether
the boot waits for them."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import NOT_COMPARED, compared
from hadoctor.facts.stored_names import stored_as


@compared("interface {interface}", manager="managed by", origin=NOT_COMPARED, line=NOT_COMPARED)
class LinkSetup(NamedTuple):
    """An interface with an address from the nodelist."""

    interface: str
    manager: str = ""
    """networkd, NetworkManager, ifupdown; empty if unknown."""
    hotplug: bool = False
    """ifupdown: `allow-hotplug` without `auto`, so the boot does not wait for it."""
    optional: bool = False
    """networkd: RequiredForOnline=no (netplan: `optional: true`), so the boot does not wait for it."""
    origin: str = ""
    """The file and line with one of these settings."""
    line: str = ""
    """The text of that line."""


@compared(wait_online_units="unit {} that waits for the network", units_known=NOT_COMPARED)
@stored_as(wait_online_units="waits", units_known="known")
class NetworkSetup(NamedTuple):
    links: tuple[LinkSetup, ...] = ()
    wait_online_units: tuple[str, ...] = ()
    """The enabled units that make network-online.target wait for interfaces."""
    units_known: bool = True
    """Whether the units could be checked."""
