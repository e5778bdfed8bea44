"""Says what the requests of clients show about a stop: which services were tried where they would serve.

A promotion never counts as tried.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator

from hadoctor.diagnosis.stop import ExaminedCluster
from hadoctor.facts.node.requests import Outcome, RequestResult, Requests, combined_requests
from hadoctor.model.pacemaker.agent_info import is_address
from hadoctor.model.pacemaker.floating_addresses import floating_addresses_by_service
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import service_of
from hadoctor.scheduler.moves import ActiveNodes
from hadoctor.scheduler.objection import Objection, Risk
from hadoctor.scheduler.plan.stop import Handover


class RequestJudge:
    """Compares a new placement of the resources with what their instances have answered."""

    def __init__(self, cluster: ExaminedCluster, handover: Handover) -> None:
        self._pacemaker, self._handover = cluster.situation.pacemaker, handover
        known = (cluster.facts, *(node.facts for node in cluster.nodes.values()))
        self.requests = combined_requests(facts.get(Requests) for facts in known)
        self._by_resource: dict[str, list[RequestResult]] = {}
        for result in self.requests.results:
            self._by_resource.setdefault(result.resource, []).append(result)
        self._addresses = floating_addresses_by_service(self._pacemaker)

    def _serving_nodes(self, id_: str) -> tuple[str, ...]:
        """Returns the nodes on which clients would reach a resource."""
        after = self._handover.after
        place = after.get(id_, ActiveNodes())
        addresses = self._addresses.get(self._pacemaker.resources[id_].outermost.id, ())
        holders = {
            node for ip in addresses for node in after.get(ip.resource.id, ActiveNodes()).nodes
        }
        return (
            place.promoted or tuple(node for node in place.nodes if node in holders) or place.nodes
        )

    def _results(self, id_: str) -> list[RequestResult | None]:
        own = Requests(tuple(self._by_resource.get(id_, ())))
        return [own.on_node(id_, node) for node in self._serving_nodes(id_)] if own.results else []

    def is_tried(self, id_: str) -> bool:
        """Returns whether the instances that would serve the clients have answered, and go on running."""
        results = self._results(id_)
        has_passed = bool(results) and all(result and result.has_served for result in results)
        handover = self._handover
        old, new = (places.get(id_, ActiveNodes()) for places in (handover.before, handover.after))
        # The answer of a replica does not show that it will accept writes.
        return has_passed and id_ not in handover.restarted and {*new.promoted} <= {*old.promoted}

    def refusing_standbys(self, id_: str) -> Iterator[Objection]:
        """Yields an objection for each instance that would get the clients, but refuses the request."""
        for result in self._results(id_):
            if result and result.is_standby and result.outcome is Outcome.REFUSED:
                yield Objection(Risk.TAKEOVER, id_, result.description)

    def why_untried(self) -> Iterator[str]:
        """Yields why requests show nothing about the instances that would serve the clients."""
        for id_ in self._handover.after:
            for result in self._results(id_):
                if result and result.outcome is Outcome.NOT_TRIED:
                    yield f"the health check for '{id_}' on {result.node}: {result.text}"
                elif result and result.outcome is Outcome.ANSWERED and not result.has_served:
                    yield f"whether this is normal: {result.description}"

    def services(self, interrupted: Collection[str]) -> Iterator[str]:
        """Yields the resources that serve clients after the stop. Those without a request or a floating
        address only count if the stop interrupts them."""
        for id_, place in self._handover.after.items():
            resource = self._pacemaker.resources[id_]
            matters = id_ in interrupted or self._addresses.get(resource.outermost.id)
            if place.nodes and (id_ in self._by_resource or (matters and _faces_clients(resource))):
                yield id_


def _faces_clients(resource: Resource) -> bool:
    """Returns whether a resource is a known server, or the last member of its group. The others, such as
    addresses and file systems, only support it."""
    if resource.is_fencing or is_address(resource):
        return False
    members = [member for member in resource.outermost.primitives() if not is_address(member)]
    entry = service_of(resource)
    return resource not in members[:-1] or bool(entry.processes or entry.ports)
