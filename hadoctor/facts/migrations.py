"""Fills in what the facts of older versions of hadoctor lack, so that other code only sees today's facts.

`migrated` handles the facts of one node. `with_links_from_sockets` needs all nodes, so it runs last."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.drbd_status import Drbd, DrbdLink
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.pings import Pings
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.facts.node.services import Blocker, Service, Services
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync

_KIND_BY_ENDING = {
    "does not exist": Missing.NO_FILE,
    "is not a regular file": Missing.NOT_A_FILE,
    "is a directory": Missing.NOT_A_FILE,
    "needs root to be read": Missing.NO_PERMISSION,
    "is not installed": Missing.NOT_INSTALLED,
    "did not answer": Missing.NO_ANSWER,
}
_BUSY_WORDS = ("TRY_AGAIN", "error 6", "timed out")
"""Words in the errors of corosync's tools that mean that the daemon is too busy to answer. Error 6 is
CS_ERR_TRY_AGAIN."""
_USUAL_DRBD_PORTS = range(7000, 8000)
"""DRBD's guide counts up from 7788, and LINSTOR from 7000."""


def migrated(facts: Mapping[type, Any], conf: Corosync | Unknown | None) -> dict[type, Any]:
    """Returns the facts of a node in today's form. `conf` is the node's corosync.conf."""
    result: dict[type, Any] = {}
    if isinstance(identity := facts.get(Identity), Identity) and identity.pcs is None:
        result[Identity] = _with_assumed_pcs(identity)
    if isinstance(services := facts.get(Services), Services):
        result[Services] = services._replace(services=tuple(map(_with_blocker, services.services)))
    if isinstance(pings := facts.get(Pings), Pings) and isinstance(conf, Corosync):
        result[Pings] = _with_node_names(pings, conf)
    # An unchanged fact stays the same object, because nodes that share it also share the rules' results.
    return {**facts, **{kind: fact for kind, fact in result.items() if fact != facts[kind]}}


def _with_assumed_pcs(identity: Identity) -> Identity:
    """Assumes that pcs is installed if crmsh is not, and pcs is the default of the distribution."""
    is_default = identity.distribution is not None and identity.distribution.shell == "pcs"
    return identity._replace(pcs=True) if is_default and identity.crmsh is None else identity


def _with_blocker(unit: Service) -> Service:
    """Turns the first required unit that has failed into a `Blocker`. Version 0.2 saved only the names."""
    if unit.blockers or not unit.failed_requirements:
        return unit
    return unit._replace(blockers=(Blocker(unit.failed_requirements[0], "failed"),))


def _with_node_names(pings: Pings, conf: Corosync) -> Pings:
    """Takes the name of each pinged node from the nodelist, if only its address was saved."""
    names = {entry.text: node.label for node in conf.nodes for entry in node.addresses.values()}
    named = (ping._replace(node=ping.node or names.get(ping.peer, "")) for ping in pings.pings)
    return pings._replace(pings=tuple(named))


def infer_missing_kind(why: str) -> Missing:
    """Infers the kind from the text of the reason. Facts saved by the earliest releases of hadoctor have no
    `kind`, but their texts are known and never change."""
    for ending, kind in _KIND_BY_ENDING.items():
        if why.endswith(ending):
            return kind
    busy = why.startswith("corosync-") and any(word in why for word in _BUSY_WORDS)
    if busy or " did not answer in " in why:
        return Missing.NO_ANSWER
    return Missing.NO_PERMISSION if why.endswith("(not asked as root)") else Missing.OTHER


def with_links_from_sockets(facts: Facts, cluster: Sequence[Facts]) -> Facts:
    """Makes up for a configuration that was not read, as in the facts of hadoctor 0.8. While DRBD waits for a
    peer, it listens on one address, and the peer is another node in that network."""
    drbd, running = facts.get(Drbd), facts.get(RunningServices)
    if isinstance(drbd, Unknown) or isinstance(running, Unknown) or drbd.links is not None:
        return facts
    states = {peer.connection for resource in drbd.resources for peer in resource.peers}
    if states.isdisjoint(("WFConnection", "Connecting")):
        return facts
    known = {listener for service in running.services for listener in service.listeners}
    others = [other.get(Interfaces) for other in cluster if other is not facts]
    links = (
        DrbdLink("", socket.address, socket.port, "", str(peer.literal), socket.port)
        for socket in running.all_listeners or ()
        if socket.protocol == "tcp" and socket.port in _USUAL_DRBD_PORTS and socket not in known
        if isinstance(own := parse(socket.address), IpLiteral)
        for interfaces in others
        if isinstance(interfaces, Interfaces)
        for peer in interfaces.in_network_of(own)[:1]
    )
    return facts.with_({Drbd: drbd._replace(links=tuple(links) or None)})
