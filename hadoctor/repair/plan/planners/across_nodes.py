"""Plans the repairs of hosts and daemons that need the facts of all nodes."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.interfaces import HostAddress, Interfaces
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.routing import Route
from hadoctor.finding import Reported
from hadoctor.model.address import parse
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.hosts import LiveHost
from hadoctor.repair.plan.activation import drain_restart
from hadoctor.repair.plan.planners.sbd_timeouts import align_timeouts
from hadoctor.repair.plan.script import rollout_procedure
from hadoctor.repair.work.actions import Execute, Need, Require
from hadoctor.repair.work.procedure import Procedure


def plan_upgrade(causes: list[Reported], hosts: Sequence[LiveHost]) -> Iterator[Procedure]:
    """Plans a rolling restart if all nodes have the same Pacemaker, but some still run the old one."""
    cures = [cause for cause in causes if cause.code == "RUN034"]
    known = [host.facts.get(Identity) for host in hosts]
    installed = {node.pacemaker if isinstance(node, Identity) else "" for node in known}
    if cures and len(installed) == 1 and all(installed):
        cluster = ClusterContext.derived(hosts[0].facts)
        if len(hosts) == len(cluster.nodes) and cluster.can_spare_a_node:
            restarts = (drain_restart(cluster, node) for node in cluster.nodes)
            title = "restart the cluster on one node after the other"
            yield rollout_procedure(
                title, cures, cluster, Require(Need.MEMBERS, cluster.nodes), *restarts
            )


def plan_watchdogs(causes: list[Reported], hosts: Sequence[LiveHost]) -> Iterator[Procedure]:
    cures = [cause for cause in causes if cause.code == "CLU019"]
    if not cures:
        return
    cluster, pacemaker = ClusterContext.derived(hosts[0].facts), hosts[0].facts.get(Pacemaker)
    settings = {host.name: host.facts.get(SbdFile) for host in hosts}
    files = {node: file.sbd for node, file in settings.items() if isinstance(file, SbdFile)}
    if isinstance(pacemaker, Pacemaker) and files.keys() == {*cluster.nodes}:
        title = "give all nodes the longest SBD_WATCHDOG_TIMEOUT"
        yield rollout_procedure(title, cures, cluster, *align_timeouts(cluster, pacemaker, files))


def plan_netmasks(causes: list[Reported], hosts: Sequence[LiveHost]) -> Iterator[Procedure]:
    """Plans a wider netmask for a /32 address that lies in the network of its peer's address."""
    for host in hosts:
        for cause in causes:
            route = cause.finding.data
            if cause.code != "NET027" or not isinstance(route, Route) or route.forbidden:
                continue
            local = _local_address(host, route.source)
            peer = next(filter(None, (_local_address(other, route.peer) for other in hosts)), None)
            if local and peer and _lacks_the_netmask(local, peer):
                yield _netmask_procedure(
                    cause, local, peer.prefix_length, ClusterContext.derived(host.facts)
                )


def _lacks_the_netmask(local: HostAddress, peer: HostAddress) -> bool:
    if local.literal.family != 4 or not peer.prefix_length < local.prefix_length == 32:
        return False
    return peer.network.holds(local.literal)


def _netmask_procedure(
    finding: Reported, local: HostAddress, length: int, cluster: ClusterContext
) -> Procedure:
    """Plans to add the address with the new netmask before deleting the old one, so it is never missing."""

    def command(verb: str, bits: int) -> tuple[str, ...]:
        return "ip", "address", verb, f"{local.literal}/{bits}", "dev", local.interface

    return rollout_procedure(
        f"give {local.literal} on {cluster.local} the netmask /{length} until the next reboot",
        [finding],
        cluster,
        Execute((cluster.local,), command("replace", length), command("del", length)),
        Execute(
            (cluster.local,),
            command("del", local.prefix_length),
            command("replace", local.prefix_length),
        ),
    )


def _local_address(host: LiveHost, address: str) -> HostAddress | None:
    interfaces = host.facts.get(Interfaces)
    return interfaces.find_address(parse(address)) if isinstance(interfaces, Interfaces) else None
