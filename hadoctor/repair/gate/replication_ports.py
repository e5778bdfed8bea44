"""Finds the nodes that would join while their firewall keeps DRBD from its peers."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hadoctor.collect.probe.applications.drbd_status import drbd_with_links
from hadoctor.collect.probe.firewall import firewall, firewall_units
from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.world import World
from hadoctor.command import prefixed
from hadoctor.facts import Unknown
from hadoctor.facts.node.drbd_ports import ClosedDrbdPort, closed_drbd_ports, is_used
from hadoctor.facts.node.drbd_status import Drbd
from hadoctor.facts.node.replication import replication_kind
from hadoctor.model.firewall.passage import Passage
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.gate.prediction import Risk, Unchecked
from hadoctor.repair.observe.status import NodeAccess
from hadoctor.repair.work.step import Harm

_NO_CIB = Unknown("none of the checked nodes has a CIB")


def closed_replication_ports(
    access: NodeAccess, nodes: Iterable[str], changed: Iterable[str], pacemaker: Pacemaker | None
) -> Iterator[Risk | Unchecked]:
    """Without a connection, DRBD takes its old data for up to date, and Pacemaker may promote it. `changed`
    are those of the nodes that the repair brings in. Without a configuration, every resource counts."""
    if pacemaker and "drbd" not in map(replication_kind, pacemaker.services):
        return
    linked = {node: drbd for node in nodes if (drbd := _drbd_in_use(access.world(node), pacemaker))}
    if linked.keys().isdisjoint(changed):
        return
    for node, drbd in linked.items():
        world = access.world(node)
        rules, interfaces = firewall(world), own_interfaces(world)
        if isinstance(rules, Unknown) or isinstance(interfaces, Unknown):
            yield _unchecked(node)
            continue
        units = firewall_units(world)
        ports = list(closed_drbd_ports(drbd, rules, interfaces, units, pacemaker or _NO_CIB))
        blocked = [port for port in ports if port.obstacle.passage is Passage.BLOCKED]
        yield from (_risk(node, port) for port in blocked)
        if ports and not blocked:
            yield _unchecked(node)


def _drbd_in_use(world: World, pacemaker: Pacemaker | None) -> Drbd | None:
    drbd = drbd_with_links(world)
    if isinstance(drbd, Unknown):
        return None
    links = tuple(link for link in drbd.links or () if is_used(link, pacemaker or _NO_CIB))
    return drbd._replace(links=links) if links else None


def _risk(node: str, port: ClosedDrbdPort) -> Risk:
    text = (
        f"on {node}, {port.text}, so old data may be promoted when the nodes rejoin, which would"
        " lose writes"
    )
    return Risk(
        text,
        needs_person=True,
        harm=Harm.WRITES,
        subjects=(node,),
        sentence=f"{text}. To avoid that, first {port.advice}",
        way_out=prefixed(f"on {node}, ", port.advice),
    )


def _unchecked(node: str) -> Unchecked:
    text = f"it is not known whether the firewall of {node} lets DRBD reach its peer"
    return Unchecked(text, harm=Harm.WRITES, subjects=(node,))
