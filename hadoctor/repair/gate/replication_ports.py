"""Finds the nodes that would join while their firewall keeps DRBD from its peers."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hadoctor.collect.probe.applications.drbd_status import drbd_with_links
from hadoctor.collect.probe.firewall import firewall, firewall_units
from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.facts import Unknown
from hadoctor.facts.node.drbd_ports import closed_drbd_ports
from hadoctor.facts.node.replication import replication_kind
from hadoctor.model.firewall.passage import Passage
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.gate.prediction import Risk
from hadoctor.repair.observe.status import NodeAccess
from hadoctor.repair.work.step import Stake


def closed_replication_ports(
    access: NodeAccess, nodes: Iterable[str], pacemaker: Pacemaker | None
) -> Iterator[Risk]:
    """Without a connection, DRBD takes its old data for up to date, and Pacemaker may promote it."""
    if pacemaker is None or "drbd" not in map(replication_kind, pacemaker.services):
        return
    for node in nodes:
        world = access.world(node)
        drbd, rules, interfaces = drbd_with_links(world), firewall(world), own_interfaces(world)
        if (
            isinstance(drbd, Unknown)
            or isinstance(rules, Unknown)
            or isinstance(interfaces, Unknown)
        ):
            continue
        for port in closed_drbd_ports(drbd, rules, interfaces, firewall_units(world), pacemaker):
            if port.obstacle.passage is Passage.BLOCKED:
                text = f"on {node}, {port.text}, so the join may promote old data and lose writes"
                yield Risk(
                    text,
                    needs_person=True,
                    stake=Stake.WRITES,
                    sentence=f"{text}; to avoid that, first {port.advice}",
                    way_out=f"on {node}, {port.advice}",
                )
