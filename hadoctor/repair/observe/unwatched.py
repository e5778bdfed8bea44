"""Says what Pacemaker does not watch during maintenance, and what its monitors find when they resume."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from hadoctor.collect.snapshots import Snapshots
from hadoctor.diagnosis.member_view import best_member_view
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.instances import Instances, by_resource
from hadoctor.model.pacemaker.dependencies import prerequisites
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.pacemaker.timing import recurring_monitors
from hadoctor.repair.observe.interruptions import Instance

_STRICT_POLICIES = ("block", "stop", "standby", "fence")
"""The values of `on-fail` that do more than restart the resource, with the worst last."""


def unwatched(state: ClusterState) -> list[Instances]:
    """Returns the resources that Pacemaker considers running, although it does not look after them."""
    places = unwatched_places(state)
    return [
        item for item in by_resource(state) if any((item.id, node) in places for node in item.nodes)
    ]


def unwatched_places(state: ClusterState) -> set[Instance]:
    """Returns each service and online node where Pacemaker ignores a start or a stop by hand."""
    return {
        (without_instance_number(item.id), node.name)
        for item in state.resources
        for node in state.nodes
        if node.online and not (item.orphaned or item.agent.startswith("stonith:"))
        if state.maintenance or node.maintenance or not item.managed
    }


def strict_monitors(pacemaker: Pacemaker) -> dict[str, str]:
    """Returns the worst `on-fail` of each service whose failed monitor leads to more than a restart."""
    default = setting_text(pacemaker.op_defaults.get("on-fail"))
    policies = {
        (service.id, (monitor.get("on-fail") or default).lower())
        for service in pacemaker.services
        for monitor, _ in recurring_monitors(pacemaker, service)
    }
    return {id_: worst for worst in _STRICT_POLICIES for id_, policy in policies if policy == worst}


class ResumedMonitors:
    """Compares the failures before and after the end of maintenance.

    While a resource is unmanaged, the status hides that a monitor has found it stopped, and only keeps its
    fail count. So a failure that appears may be an old one."""

    def __init__(self, before: Snapshots, now: Snapshots) -> None:
        self.stopped: set[str] = set()
        """The resources that had stopped unnoticed, and whose monitors have now failed."""
        self.failed_earlier: set[str] = set()
        """Those whose old failures have only come into view again."""
        self._pacemaker: Pacemaker | None = None
        self._moved: set[str] = set()
        earlier, latest = best_member_view(before), best_member_view(now)
        if earlier is None or latest is None:
            return
        old = {item.id: item for item in by_resource(earlier.state)}
        places = unwatched_places(earlier.state)
        for resource in by_resource(latest.state):
            earlier_state = old.get(resource.id)
            if earlier_state is None:
                continue
            appeared = list(_appearing_failures(earlier_state, resource))
            new = {node for node, is_new in appeared if is_new}
            if any((resource.id, node) in places for node in new.intersection(earlier_state.nodes)):
                self.stopped.add(resource.id)
                if _places(resource) != _places(earlier_state):
                    self._moved.add(resource.id)
            elif not new and any((resource.id, node) in places for node, _ in appeared):
                self.failed_earlier.add(resource.id)
        pacemaker = earlier.facts.get(Pacemaker)
        self._pacemaker = pacemaker if isinstance(pacemaker, Pacemaker) else None

    @property
    def recovering(self) -> set[str]:
        """Returns the stopped resources, and all that must restart or move with them."""
        if self._pacemaker is None:
            return self.stopped
        return with_dependents(self._pacemaker, self.stopped, self._moved)


def _places(resource: Instances) -> set[tuple[str, tuple[str, ...]]]:
    return {(instance.role, instance.nodes) for instance in resource.instances if instance.nodes}


def _appearing_failures(old: Instances, new: Instances) -> Iterator[tuple[str, bool]]:
    """Yields each node with a failure that the old status did not show, and whether it is a new one."""
    shown = {(failure.task, failure.node) for failure in old.failures}
    for failure in new.failures:
        before, now = (
            sum(count.failures for count in item.fail_counts if count.node == failure.node)
            for item in (old, new)
        )
        if now > before:
            yield failure.node, True
        elif (failure.task, failure.node) not in shown:
            yield failure.node, not before


def failed_with_dependents(snapshots: Snapshots) -> set[str]:
    """Returns the resources that have a failure on record, and all that must restart or move with them."""
    view = best_member_view(snapshots)
    if view is None:
        return set()
    failed = {item.id for item in by_resource(view.state) if item.failures}
    pacemaker = view.facts.get(Pacemaker)
    return (
        with_dependents(pacemaker, failed, failed) if isinstance(pacemaker, Pacemaker) else failed
    )


def with_dependents(
    pacemaker: Pacemaker, restarted: Collection[str], moved: Collection[str]
) -> set[str]:
    """Returns these services, with those that cannot run without one of them. A service that has moved also
    takes along what it needs on its node."""
    needs = {
        service.id: {item.id for item in prerequisites(pacemaker, service)}
        for service in pacemaker.services
    }
    leaving = {
        item.id
        for service in pacemaker.services
        if service.id in moved
        for item in prerequisites(pacemaker, service, relations=("group", "with"))
        if item.promotable or not item.clone
    }
    stopping = {*restarted, *leaving}
    return stopping | {id_ for id_, needed in needs.items() if not needed.isdisjoint(stopping)}
