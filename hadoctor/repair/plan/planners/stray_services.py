"""Stops a service that runs on a node outside the cluster, although the cluster runs it elsewhere. When the
node joins, Pacemaker would otherwise restart that service."""

from __future__ import annotations

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.processes import Stack
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import service_units
from hadoctor.phrase import listed
from hadoctor.repair.plan.context import Context, Repairs, repairs
from hadoctor.repair.plan.healthy_peers import HealthyPeers, Peer
from hadoctor.repair.plan.planners.systemd import disable, states, stop
from hadoctor.repair.work.allowlist import is_unit_name


@repairs("RUN017", "RUN018")
def stop_strays(context: Context, stack: Stack, peers: HealthyPeers) -> Repairs:
    agreed = peers.agreed(_units_in_use) if stack.pacemaker is None else None
    if agreed is None:
        return
    units, names = agreed
    running = {
        state.name or unit: state
        for unit, state in states(context.world, *sorted(units)).items()
        if state.active_state == "active"
    }
    for unit, state in running.items():
        yield context.repair(
            f"stop {unit} outside the cluster, so that the join does not restart it",
            *([disable(unit)] if state.file_state == "enabled" else []),
            stop(unit),
            cures=(),
            risk=f"clients that use this node's {unit} will lose it, so {listed(names)} must serve them",
            is_proposed=True,
        )


def _units_in_use(peer: Peer) -> frozenset[str] | None:
    """Returns the units of the services that may run only once, and that run on a member."""
    state, pacemaker = peer.facts.get(ClusterState), peer.facts.get(Pacemaker)
    if isinstance(state, Unknown) or isinstance(pacemaker, Unknown) or state.maintenance:
        return None
    running = {
        resource.id
        for resource in state.resources
        if resource.managed
        and not resource.failed
        and resource.nodes
        and state.online_names.issuperset(resource.nodes)
    }
    units = (
        unit
        for service in pacemaker.services
        if service.id in running and service.outermost.kind in ("primitive", "group")
        for unit in service_units(service)
    )
    return frozenset(filter(is_unit_name, units)) or None
