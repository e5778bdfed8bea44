"""Finds the services that ran before a change and do not serve after it, and the way back for each."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import NamedTuple

from hadoctor.collect.probe.firewall import firewall
from hadoctor.collect.probe.outage.services import running_services
from hadoctor.collect.probe.routes.interfaces import own_interfaces
from hadoctor.collect.probe.world import World
from hadoctor.command import Command
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.facts.node.replication import DRBD_FENCE_PREFIX
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.facts.node.shell import Shell
from hadoctor.phrase import listed
from hadoctor.repair.observe.health import ResourceHealth
from hadoctor.repair.observe.interruptions import Instance
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess
from hadoctor.scheduler import cib_xml
from hadoctor.scheduler.moves import ActiveNodes, active_nodes


class Outage(NamedTuple):
    resource: str
    text: str
    way_back: tuple[str, ...] = ()
    """The commands that bring it back, for any member. There are none if the cause is not known."""
    later: tuple[Command, ...] = ()
    """The commands that take those back, once the cause is corrected."""


class OutageFinder:
    """Compares the instances that `ran` before a change with the `state` after it."""

    def __init__(
        self, ran: Collection[Instance], state: ResourceHealth, shell: Shell = Shell.NONE
    ) -> None:
        # crmsh may ask questions, which would swallow the next pasted command.
        self._shell = shell if shell is Shell.PCS else Shell.NONE
        self._state = state
        self._places = active_nodes(state.cluster, state.pacemaker)
        services = {service.id for service in state.pacemaker.services}
        self._origins: dict[str, set[str]] = {}
        for resource, node in sorted(ran):
            if resource in services:
                self._origins.setdefault(resource, set()).add(node)

    @property
    def moved(self) -> dict[str, str]:
        """Returns the new node of each service that runs on none of its old ones."""
        moved = {}
        for resource, origins in self._origins.items():
            nodes = self._places.get(resource, ActiveNodes()).nodes
            if nodes and origins.isdisjoint(nodes):
                moved[resource] = nodes[0]
        return moved

    def stopped(self, demoted: Collection[str]) -> Iterator[Outage]:
        """Yields the services that run nowhere, and the `demoted` ones, which have lost their primary."""
        online = self._state.cluster.online_names
        for resource, origins in self._origins.items():
            if resource in demoted:
                yield self._down(resource, f"{resource} is no longer promoted anywhere")
            elif origins <= online and not self._places.get(resource, ActiveNodes()).nodes:
                text = f"{resource} ran on {listed(sorted(origins))}, and is down now"
                yield self._down(resource, text)

    def blocked(self, access: NodeAccess, status: ClusterStatus) -> Iterator[Outage]:
        """Yields the services that have moved behind a firewall. Their monitors do not notice that."""
        moved = self.moved
        worlds = {status.uname(name): access.world(name) for name in status.nodes}
        for node in sorted(worlds.keys() & moved.values()):
            running = running_services(worlds[node])
            if isinstance(running, Unknown) or not running.services:
                continue
            for resource, port in _closed_ports(running, worlds[node]).items():
                if resource not in moved:
                    continue
                origins = (worlds[name] for name in self._origins[resource] & worlds.keys())
                if not any(resource in _closed_ports(running, origin) for origin in origins):
                    text = f"{resource} has moved to {node}, whose firewall blocks its clients at tcp/{port}"
                    yield self.unusable(resource, text)

    def unusable(self, resource: str, text: str) -> Outage:
        """Returns the outage of a service that runs, but does not serve its clients."""
        outage = Outage(resource, text)
        node = self.moved.get(resource)
        return self._kept_off(outage, node) if node else outage

    def _down(self, resource: str, text: str) -> Outage:
        cluster = self._state.cluster
        origins = self._origins[resource]
        family = self._state.pacemaker.resources[resource].self_and_ancestors
        failed_on = {
            failure.node
            for failure in cluster.failures
            if without_instance_number(failure.resource) == resource
        }
        commands = []
        for owner in family:
            role = owner.own_meta.get("target-role")
            if role and (role.value or "").lower() == "stopped":
                commands.append(self._shell.start(owner.id))
        ids = {owner.id for owner in family}
        for ban in cluster.bans:
            # Removing DRBD's constraint can lose writes.
            is_fence = ban.id.startswith(DRBD_FENCE_PREFIX)
            if ban.resource in ids and ban.node in origins and not is_fence:
                commands.append(self._shell.delete_constraint(ban.id))
        for member in cluster.nodes:
            if member.standby and member.name in origins:
                commands += self._end_of_standby(member.name)
        # The old node must be able to take the service before any other is closed to it.
        outage = Outage(resource, text, tuple(commands))
        for node in sorted(failed_on - origins):
            outage = self._kept_off(outage, node)
        cleanups = (self._shell.cleanup(resource, node) for node in sorted(failed_on))
        return outage._replace(way_back=(*outage.way_back, *cleanups))

    def _end_of_standby(self, node: str) -> tuple[Command, ...]:
        if cib_xml.STANDBY in cib_xml.attributes(self._state.cib, node):
            return self._shell.end_transient(node, cib_xml.STANDBY)
        return (self._shell.online(node),)

    def _kept_off(self, outage: Outage, node: str) -> Outage:
        """Adds the command that keeps a service off a node. A mere move can lose against a preference."""
        if any(node in origins for origins in self._origins.values()):
            top = self._state.pacemaker.resources[outage.resource].outermost.id
            commands = [self._shell.ban(top, node)]
            undo = self._shell.end_ban(top, node)
        else:
            commands = [*self._shell.standby_commands(node)]
            undo = self._shell.online(node)
        return outage._replace(way_back=(*outage.way_back, *commands), later=(*outage.later, undo))


def _closed_ports(running: RunningServices, world: World) -> dict[str, int]:
    """Returns the port of each of these services that a host's firewall certainly blocks."""
    rules = firewall(world)
    interfaces = own_interfaces(world)
    if isinstance(rules, Unknown) or isinstance(interfaces, Unknown):
        return {}
    closed = running.closed_ports(rules.rules(), interfaces, ())
    return {service.resource: port.port for service, port in closed}
