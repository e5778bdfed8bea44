"""Says what the configuration wants of a resource, as far as that is certain without the scheduler."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cached_property

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import Instances, by_resource
from hadoctor.facts.reasons import Reasons, WhyDownQuestion
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.model.pacemaker.constraints import Constraint, Location, Ticket
from hadoctor.model.pacemaker.dependencies import MandatoryDependency, mandatory_dependencies
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import UNPROMOTED_ROLES, Resource
from hadoctor.model.pacemaker.settings import setting_text

STATE_ATTRIBUTES = ("target-role", "is-managed", "maintenance")
"""The meta attributes that decide whether the cluster runs a resource."""


class WantedState:
    """Says where, and in which role, the resources of a cluster should run."""

    def __init__(self, pacemaker: Pacemaker, cluster: ClusterState, reasons: Reasons) -> None:
        self._pacemaker, self._cluster, self._reasons = pacemaker, cluster, reasons

    @cached_property
    def stop_purposes(self) -> dict[str, str]:
        """Returns why a stop may be intended (or an empty string) for each set of related resources that has
        a ticket, or a location constraint with rules, a resource pattern or a lifetime. The keys are the
        names from `related_resources`."""
        sets = self._pacemaker.cached(related_resources)
        return {sets[name]: purpose for name, purpose in _conditional_resources(self._pacemaker)}

    def stop_purpose(self, question: WhyDownQuestion) -> str:
        """Returns why a resource may be down on purpose: it runs only at some hours, or at one of several
        sites. Empty if there is no such reason, or if the scheduler names only others."""
        related_set = self._pacemaker.cached(related_resources).get(question.resource, "")
        purpose, reasons = (
            self.stop_purposes.get(related_set, ""),
            self._reasons.of(question).reasons,
        )
        if purpose and reasons:
            intended = {item.id for item in self._pacemaker.constraints if _intended_reason(item)}
            return purpose if any(reason.element_ids & intended for reason in reasons) else ""
        return purpose

    def may_be_down(self, question: WhyDownQuestion) -> bool:
        """Returns whether a ticket or a rule may keep a resource down on purpose."""
        resource = self._pacemaker.resources.get(question.resource)
        by_rule = resource is not None and any(map(resource.meta_depends_on_rule, STATE_ATTRIBUTES))
        return by_rule or bool(self.stop_purpose(question))

    def promoted_range(self, name: str) -> tuple[int, int | None]:
        """Returns how many instances should be promoted, and how many may be (None if that is unknown)."""
        resource = self._pacemaker.resources.get(name)
        if (
            not (resource and resource.promotable and resource.clone)
            or resource.outermost.kind == "bundle"
        ):
            return 0, None
        most = _numeric_meta_attribute(resource.clone, 1, "promoted-max", "master-max")
        demoted = setting_text(resource.meta("target-role")).lower() in UNPROMOTED_ROLES
        optional = demoted or self.may_be_down(WhyDownQuestion(name, promoted=True))
        return 0 if optional or most is None else most, most

    def nodes_without_instance(self, clone: Instances) -> list[str]:
        """Returns the nodes that should run an instance of a clone, but do not. Empty if anything but plain
        constraints may decide where it runs."""
        pacemaker, resource = self._pacemaker, self._pacemaker.resources.get(clone.id)
        idle = [
            node.name
            for node in self._cluster.nodes
            if node.type == "member" and node.is_steady_member and node.name not in clone.nodes
            if not (node.standby or node.maintenance or node.health in ("red", "yellow"))
        ]
        if not (idle and resource and resource.clone) or resource.outermost.kind == "bundle":
            return []
        instances = sum(len(instance.nodes) for instance in clone.instances)
        limit = _numeric_meta_attribute(resource.clone, instances + 1, "clone-max")
        opt_in = values.boolean(setting_text(pacemaker.property("symmetric-cluster"))) is False
        by_capacity = setting_text(pacemaker.property("placement-strategy")) not in ("", "default")
        if limit is None or instances >= limit or opt_in or by_capacity:
            return []
        avoided = self._avoided_nodes(resource)
        if avoided is None:
            return []
        idle = [name for name in idle if name.lower() not in avoided]
        # An instance is only expected on nodes where its dependencies are met. A resource that is missing
        # there is reported separately.
        for ancestor in resource.self_and_ancestors:
            for need in pacemaker.cached(mandatory_dependencies).get(ancestor.id, ()):
                if not need.is_only_for_promotion:
                    nodes = self._nodes_of(need)
                    idle = [name for name in idle if (name in nodes) != (need.relation == "apart")]
        return idle

    def _avoided_nodes(self, resource: Resource) -> set[str] | None:
        """Returns the nodes with a negative score for a resource, in lower case; None if they are unknown."""
        avoided: set[str] = set()
        for location in self._pacemaker.locations:
            named = (
                other
                for member in location.members()
                if not is_promoted(member.role or "")
                for other in self._pacemaker.resources_named(member.name)
            )
            if location.pattern is None and not any(
                other.outermost is resource.outermost for other in named
            ):
                continue
            exclusive = location.element.get("resource-discovery") == "exclusive"
            if location.node is None or location.score is None or exclusive:
                return None
            if location.score < 0:
                avoided.add(location.node.lower())
        return avoided

    def _nodes_of(self, need: MandatoryDependency) -> set[str]:
        """Returns the nodes on which the other resource of a dependency runs in the required role."""
        others = self._pacemaker.resources_named(need.other)
        ids = {primitive.id for other in others for primitive in other.primitives()}
        places = [
            {
                node
                for instance in item.instances
                if is_promoted(instance.role) or not need.other_promoted
                for node in instance.nodes
            }
            for item in by_resource(self._cluster)
            if item.id in ids
        ]
        combine = set.union if need.relation == "apart" else set.intersection
        return combine(*places) if places else set()


def _numeric_meta_attribute(clone: Resource, default: int, *names: str) -> int | None:
    """Returns the first of these meta attributes that is set; None if it has a rule or is not a number."""
    if any(map(clone.meta_depends_on_rule, names)):
        return None
    setting = next(filter(None, map(clone.meta, names)), None)
    return default if setting is None else values.integer(setting_text(setting))


def related_resources(pacemaker: Pacemaker) -> dict[str, str]:
    """Maps each resource id to a name for its set of related resources: those that depend on each other in
    any way. The name is the id of one of them."""
    sets = {id_: [id_] for id_ in pacemaker.resources}
    constrained = ([*pacemaker.resources_in(constraint)] for constraint in pacemaker.constraints)
    for resources in (*([*top.walk()] for top in pacemaker.top_level_resources), *constrained):
        largest = max((sets[resource.id] for resource in resources), key=len, default=[])
        for resource in resources:
            if (part := sets[resource.id]) is not largest:
                largest += part
                sets.update(dict.fromkeys(part, largest))
    return {id_: members[0] for id_, members in sets.items()}


def _conditional_resources(pacemaker: Pacemaker) -> Iterator[tuple[str, str]]:
    """Yields the resources that have tickets, rules or patterns, each with the reason why a stop may be
    intended."""
    for constraint in pacemaker.constraints:
        conditional = isinstance(constraint, Location) and (
            constraint.rules or constraint.pattern or constraint.has_lifetime
        )
        if conditional or isinstance(constraint, Ticket):
            ids = [resource.id for resource in pacemaker.resources_in(constraint)]
            yield from ((id_, _intended_reason(constraint)) for id_ in ids or pacemaker.resources)


def _intended_reason(constraint: Constraint) -> str:
    """Returns why a constraint may stop a resource on purpose, or an empty string."""
    if isinstance(constraint, Ticket):
        return f"ticket '{constraint.ticket}' decides whether it runs in this cluster: crm_ticket --info"
    if isinstance(constraint, Location):
        dates = (date for rule in constraint.rules for date in rule.all("date_expression"))
        if constraint.has_lifetime or any(date.get("operation") == "date_spec" for date in dates):
            return f"the rules of '{constraint.id}' decide where it may run"
    return ""
