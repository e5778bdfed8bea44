"""Finds the firewall rules that keep DRBD from its peers, and the commands that let it through."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.command import instruction, joined, sh
from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.drbd_status import Drbd, DrbdLink
from hadoctor.facts.node.firewall import Firewall, FirewallUnits
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.firewall.accept_rules import (
    AcceptRule,
    accept_rules,
    blocking_chains,
    group_flows,
)
from hadoctor.model.firewall.firewalld_zones import zone_of
from hadoctor.model.firewall.obstacles import FirewallObstacle, obstacles_for
from hadoctor.model.firewall.packets import EPHEMERAL, Direction, Packet, single_port
from hadoctor.model.firewall.ruleset import RuleSet
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import setting_text


class ClosedDrbdPort(NamedTuple):
    obstacle: FirewallObstacle
    advice: str

    @property
    def text(self) -> str:
        return f"the firewall blocks {self.obstacle.description} ({self.obstacle.service})"


def closed_drbd_ports(
    drbd: Drbd,
    firewall: Firewall,
    interfaces: Interfaces,
    units: FirewallUnits | Unknown,
    pacemaker: Pacemaker | Unknown,
) -> Iterator[ClosedDrbdPort]:
    """Judges the connections that should be up, but are not."""
    links = (link for link in drbd.links or () if _is_missed(link, drbd, pacemaker))
    if packets := [packet for link in links for packet in _packets(link, interfaces)]:
        rules = firewall.rules()
        for obstacle in obstacles_for(rules, packets):
            yield ClosedDrbdPort(obstacle, _how_to_open(obstacle, rules, units))


def _is_missed(link: DrbdLink, drbd: Drbd, pacemaker: Pacemaker | Unknown) -> bool:
    if resource := drbd.named(link.resource):
        named = [peer for peer in resource.peers if peer.name == link.peer]
        return not all(peer.is_connected for peer in named or resource.peers)
    return is_used(link, pacemaker)


def is_used(link: DrbdLink, pacemaker: Pacemaker | Unknown) -> bool:
    """Returns whether the link may belong to a resource of the cluster."""
    if not link.resource or isinstance(pacemaker, Unknown):
        return True
    used = (setting_text(service.param("drbd_resource")) for service in pacemaker.services)
    return link.resource in used


def _packets(link: DrbdLink, interfaces: Interfaces) -> Iterator[Packet]:
    """Each end connects to the other. Yields nothing if the link does not begin at this node."""
    own, peer = interfaces.find_address(parse(link.address)), parse(link.peer_address)
    if own and isinstance(peer, IpLiteral) and peer.family == own.literal.family:
        service = f"DRBD resource '{link.resource}'" if link.resource else "DRBD"
        for direction, ends, port in (
            (Direction.IN, (peer, own.literal), single_port(link.port)),
            (Direction.OUT, (own.literal, peer), single_port(link.peer_port)),
        ):
            yield Packet(direction, "tcp", *ends, EPHEMERAL, port, own.interface, service=service)


def _how_to_open(obstacle: FirewallObstacle, rules: RuleSet, units: FirewallUnits | Unknown) -> str:
    zones = () if isinstance(units, Unknown) else units.runtime
    openings: list[AcceptRule] = []
    for packet in obstacle.packets:
        (flow,) = group_flows([packet])
        zone = zone_of(zones, flow.interface, flow.peer)
        for place, _ in blocking_chains(rules, packet):
            if not (new := accept_rules(place, flow, zone=zone.name if zone else "")):
                return f"accept {obstacle.description} before the rule that drops it"
            openings += new
    commands = joined(" && ", dict.fromkeys(sh("{}", rule.add_command) for rule in openings))
    saving = "" if any(rule.permanent for rule in openings) else ", also in the rules for a reboot"
    return instruction(f"open the port for DRBD's peer alone{saving}", commands)
