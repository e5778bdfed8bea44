"""The services that load firewall rules, now and at boot."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import AT_BOOT, VARYING, Field, Topic, compared
from hadoctor.model.firewall.managers import Zone


@compared("unit {name}", boots=AT_BOOT, conflicts=VARYING, flushes="deletes all rules")
class FirewallUnit(NamedTuple):
    """An installed service that loads rules."""

    name: str
    """ufw, firewalld, nftables, netfilter-persistent, iptables or ip6tables."""
    active: bool
    """According to systemd; for ufw also ENABLED in ufw.conf, without which its service does nothing."""
    boots: bool | None
    """Whether it loads rules at boot; None if unknown (static, generated …)."""
    conflicts: tuple[str, ...] = ()
    """The units that systemd never runs together with it, e.g. `nftables.service`."""
    flushes: bool = False
    """nftables: its file begins by deleting all rules, including those of other programs."""
    failed: bool = False


@compared(
    topic=Topic.NETWORK | Topic.RESOURCES,
    zones="active firewalld zone {}",
    runtime="firewalld",
    permanent=Field("firewalld at boot", topic=Topic.NONE),
)
class FirewallUnits(NamedTuple):
    units: tuple[FirewallUnit, ...] = ()
    zones: tuple[str, ...] = ()
    """firewalld: the zones with an interface or source."""
    runtime: tuple[Zone, ...] = ()
    """firewalld: the runtime configuration of all zones, `firewall-cmd --list-all-zones`."""
    permanent: tuple[Zone, ...] = ()
    """firewalld: their permanent configuration, `firewall-cmd --permanent --list-all-zones`."""
