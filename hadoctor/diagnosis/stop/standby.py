"""Says what forbids the stop of a node that is on standby already.

Nothing moves when such a node stops. But it is the way back for the services that it has handed over."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.diagnosis.services import Service, ServiceState, overview_of_status
from hadoctor.diagnosis.stop import ExaminedCluster
from hadoctor.facts.down_explainer import location_bans
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.facts.node.request_targets import request_targets
from hadoctor.facts.node.requests import Outcome, Requests
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed, quoted
from hadoctor.scheduler.moves import ActiveNodes
from hadoctor.scheduler.objection import Objection, Risk
from hadoctor.scheduler.plan.stop import Handover, on_standby

_DOWN_STATES = ServiceState.DOWN, ServiceState.FAILED, ServiceState.UNPROMOTED


def services_down(cluster: ExaminedCluster) -> list[Service]:
    """Returns the services that are meant to run, but are down or have no primary."""
    facts = cluster.facts.with_({Pacemaker: cluster.situation.pacemaker})
    services = overview_of_status(cluster.state, facts).services
    return [service for service in services if service.state in _DOWN_STATES]


def stranded_services(
    cluster: ExaminedCluster, leaving: Sequence[str], handover: Handover
) -> Iterator[Objection]:
    """Yields an objection if services are down that the nodes on standby may be able to run."""
    nodes = on_standby(cluster.state, leaving)
    if not nodes:
        return
    stranded = [
        service.name
        for service in services_down(cluster)
        if _would_return(service, nodes, handover)
        or any(_has_only_failed_elsewhere(service, node, cluster) for node in nodes)
    ]
    if stranded:
        commands = "; ".join(map(cluster.shell.online, nodes))
        why = (
            f"the standby of {listed(nodes)} leaves {quoted(stranded)} down; to end it: {commands}"
        )
        yield Objection(Risk.OUTAGE, "", why)


def _would_return(service: Service, nodes: Sequence[str], handover: Handover) -> bool:
    hosts = handover.without_standby.get(service.name, ActiveNodes()).nodes
    # Only its agent knows whether an instance that starts there can be promoted.
    return bool(hosts if service.state is ServiceState.DOWN else {*hosts} & {*nodes})


def _has_only_failed_elsewhere(service: Service, node: str, cluster: ExaminedCluster) -> bool:
    """Returns whether a service has failed on other nodes, and may run on this one. After a failure,
    `on-fail` can keep the scheduler from bringing it back."""
    failed_on = {
        failure.node
        for failure in cluster.state.failures
        if without_instance_number(failure.resource) == service.name
    }
    bans = cluster.situation.pacemaker.cached(location_bans)
    is_banned = any(node in bans.get(id_, ()) for id_ in (service.name, *service.parents))
    return bool(failed_on) and node not in failed_on and not is_banned


def untried_requests(
    cluster: ExaminedCluster, leaving: Sequence[str], requests: Requests
) -> Iterator[str]:
    """Yields a question for each of the site's requests that was not made where its service runs now."""
    if not on_standby(cluster.state, leaving):
        return
    for target in request_targets(cluster.situation.pacemaker, cluster.state):
        if target.site_entry and target.node and not target.is_standby:
            id_ = target.resource.id
            result = requests.on_node(id_, target.node)
            if result is None or result.outcome is Outcome.NOT_TRIED:
                why = result.text if result else "it was not sent"
                yield f"the request for '{id_}' on {target.node}: {why}"
