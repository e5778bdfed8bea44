"""The programs that bring up the interfaces of the cluster's links, and whether the boot waits for them."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import VARYING, compared


@compared("interface {interface}", manager="managed by", origin=VARYING, line=VARYING)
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


@compared(waits="unit {} that waits for the network", known=VARYING)
class NetworkSetup(NamedTuple):
    links: tuple[LinkSetup, ...] = ()
    waits: tuple[str, ...] = ()
    """The enabled units that make network-online.target wait for interfaces."""
    known: bool = True
    """Whether the units could be checked."""
