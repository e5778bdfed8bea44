"""Says whether the services work where they run now.

`diagnose --wait`, `drill`, and `plan --stop` for a node on standby all ask this one function."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hadoctor.diagnosis.examined_nodes import message_with_code
from hadoctor.engine import Unmet
from hadoctor.engine.registry import rule_of
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.breaches.breach import Breach
from hadoctor.facts.breaches.resources import check_resources
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.requests import Requests, combined_requests
from hadoctor.facts.node.running_services import RunningServices
from hadoctor.finding import Reported, Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import site_request
from hadoctor.rule import When
from hadoctor.thing import Thing, ThingKind


def service_faults(
    cluster: Facts, nodes: Iterable[Facts], findings: Iterable[Reported]
) -> Iterator[Unmet]:
    """Yields what speaks against working services. `cluster` has the status and the configuration, `nodes`
    have the requests, and `findings` are those that the user's settings show."""
    for breach in check_resources(cluster):
        if isinstance(breach, Breach):
            yield Unmet("resources", breach.text, resource=_resource(breach.about))
    for reported in filter(shows_unserved_clients, findings):
        resource = _resource(reported.finding.about)
        yield Unmet("resources", message_with_code(reported), resource=resource)
    yield from _failed_requests(cluster.get(Pacemaker), [node.get(Requests) for node in nodes])
    if isinstance(state := cluster.get(ClusterState), ClusterState):
        yield from _unmonitored(state)


def shows_unserved_clients(reported: Reported) -> bool:
    """Returns whether a finding is about a service that Pacemaker shows as running, but that clients cannot
    use."""
    rule = rule_of(reported.code)
    is_observed = rule and rule.when is When.NOW and RunningServices in rule.needs.values()
    return bool(is_observed) and reported.severity > Severity.INFO


def is_seen(fault: Unmet) -> bool:
    """Returns whether a service was seen to fail. The other faults only leave that open."""
    return fault.was_checked and bool(fault.resource)


def _resource(about: Iterable[Thing]) -> str:
    return next((thing.name for thing in about if thing.kind is ThingKind.RESOURCE), "")


def _failed_requests(
    pacemaker: Pacemaker | Unknown, sent: list[Requests | Unknown]
) -> Iterator[Unmet]:
    requests = Requests(combined_requests(sent).of_clients)
    for result in requests.refused:
        yield Unmet("requests", result.description, resource=result.resource)
    for result in requests.untried_site_requests:
        yield Unmet("requests", result.description, was_checked=False, resource=result.resource)
    if isinstance(pacemaker, Unknown):
        return
    asked = {result.resource for result in requests.results}
    why = next((fact.why for fact in sent if isinstance(fact, Unknown)), "no node has run it")
    for resource in pacemaker.services:
        if resource.id not in asked and site_request(resource):
            text = f"the health check for '{resource.id}' was not run: {why}"
            yield Unmet("requests", text, was_checked=False, resource=resource.id)


def _unmonitored(state: ClusterState) -> Iterator[Unmet]:
    """Yields the settings under which Pacemaker's status does not show that the resources work."""
    if state.maintenance:
        yield Unmet("resources", "the cluster is in maintenance mode, so nothing is monitored")
    elif state.stop_all_resources:
        yield Unmet("resources", "stop-all-resources is set")
    else:
        for node in state.nodes:
            if node.maintenance:
                text = f"{node.name} is in maintenance, so nothing is monitored there"
                yield Unmet("resources", text, node=node.name)
