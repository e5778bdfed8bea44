"""Holds the answers of Pacemaker's scheduler (`scheduler.why`) on why resources are stopped or not
promoted."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from functools import cached_property
from typing import NamedTuple

from hadoctor.facts import Facts
from hadoctor.facts.node.cluster import (
    ClusterState,
    Instances,
    by_resource,
    without_instance_number,
)
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import setting_text
from hadoctor.model.pacemaker.constraints import INFINITY, Constraint, Location, Ticket
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.relations import (
    MandatoryDependency,
    is_promoted,
    mandatory_dependencies,
)
from hadoctor.model.pacemaker.resources import UNPROMOTED_ROLES, Resource

STATE_ATTRIBUTES = ("target-role", "is-managed", "maintenance")
"""The meta attributes that decide whether the cluster runs a resource."""
NONE_FOUND = "no reason found"
_ALL_INSTANCE_ROLES = (None, "Started")
"""The roles with which a location constraint applies to every instance."""
LONG_TRANSITION_DELAY = 5000
"""The transition-delay, in milliseconds, from which it explains why a resource has not started."""


class WhyDownQuestion(NamedTuple):
    """The question why a resource is not running."""

    resource: str
    promoted: bool = False
    """If true, the resource runs, and the question is why no instance is promoted."""


class Reason(NamedTuple):
    """A set of circumstances that together keep a resource down."""

    summary: str
    description: str
    """A description of all the circumstances, beginning at the resource."""
    element_ids: frozenset[str]
    """The IDs of the constraints, tickets and settings involved."""


class SchedulerAnswer(NamedTuple):
    """The scheduler's answer for one resource."""

    reasons: tuple[Reason, ...] = ()
    """The reasons, each of which is sufficient by itself."""
    can_start: bool = False
    """Whether nothing prevents the resource from starting."""
    why_incomplete: str = ""
    """Why the search for reasons ended early; empty if it was complete."""


class Reasons(NamedTuple):
    """The scheduler's answers for the resources of a cluster."""

    answers: Mapping[WhyDownQuestion, SchedulerAnswer] = {}
    why_not_asked: str = ""
    """Why the questions that are not in `answers` were not put to the scheduler."""
    why_arguments: tuple[str, ...] = ()
    """The arguments with which `hadoctor why` examines the same cluster."""

    @staticmethod
    def derived(_: Facts) -> Reasons:
        """Returns no answers. This is the default for inputs about which the scheduler was not asked."""
        return NOT_SEARCHED

    def of(self, question: WhyDownQuestion) -> SchedulerAnswer:
        return self.answers.get(question, SchedulerAnswer(why_incomplete=self.why_not_asked))


NOT_SEARCHED = Reasons()


class DownExplainer:
    """Explains in one line why a resource is down."""

    def __init__(self, pacemaker: Pacemaker, cluster: ClusterState, reasons: Reasons) -> None:
        self._pacemaker, self._cluster, self._reasons = pacemaker, cluster, reasons
        self.waiting = WaitFinder(pacemaker, cluster)

    def why(self, question: WhyDownQuestion) -> str:
        answer = self._reasons.of(question)
        if answer.reasons:
            more = f" (there may be more: {answer.why_incomplete})" if answer.why_incomplete else ""
            return "; also, ".join(reason.description for reason in answer.reasons) + more
        delay = self._property("transition-delay")
        if (
            answer.can_start
            and (values.interval(delay, self._pacemaker.target) or 0) >= LONG_TRANSITION_DELAY
        ):
            return f"transition-delay is '{delay}': the cluster waits that long before it acts"
        if answer.can_start:
            return f"{NONE_FOUND}: nothing in the CIB prevents it"
        otherwise = (
            f"{NONE_FOUND} ({answer.why_incomplete})" if answer.why_incomplete else NONE_FOUND
        )
        return next(self._certain_reasons(question), otherwise)

    def _certain_reasons(self, question: WhyDownQuestion) -> Iterator[str]:
        """Yields the reasons that are certain without the scheduler."""
        resource = self._pacemaker.resources[question.resource]
        yield from self._disabling_settings(resource, question.promoted)
        if wait := self.waiting.of(resource.id, promoted=question.promoted):
            yield str(wait)
        if not question.promoted:
            yield from self._no_usable_node(resource)

    def _disabling_settings(self, resource: Resource, promoted: bool) -> Iterator[str]:
        for name, disabling_values in (
            # An unpromoted target-role is a reason only if the question is about promotion.
            ("target-role", ("stopped", *UNPROMOTED_ROLES) if promoted else ("stopped",)),
            ("is-managed", (False,)),
            ("maintenance", (True,)),
        ):
            # A value that depends on a rule is not certain.
            setting = None if resource.meta_depends_on_rule(name) else resource.meta(name)
            value = (setting.value or "") if setting else ""
            if value.lower() in disabling_values or values.boolean(value) in disabling_values:
                yield f"'{resource.id}' has {name}={value}"
        for name in ("maintenance-mode", "stop-all-resources"):
            if values.boolean(self._property(name)):
                yield f"{name} is on"

    def _no_usable_node(self, resource: Resource) -> Iterator[str]:
        """Yields a reason if every online node is in standby, in maintenance or banned."""
        known = self._pacemaker.cached(_location_bans)
        bans = {
            node: location
            for ancestor in resource.self_and_ancestors
            for node, location in known.get(ancestor.id, {}).items()
        }
        causes = []
        for node in (node for node in self._cluster.nodes if node.online):
            if node.standby or node.maintenance:
                causes.append(f"{node.name} is in {'standby' if node.standby else 'maintenance'}")
            elif node.name in bans:
                causes.append(f"location '{bans[node.name]}' bans it from {node.name}")
            else:
                return
        yield "; ".join(causes) or "no node is left"

    def _property(self, name: str) -> str:
        setting = (
            None if self._pacemaker.rule_dependent_setting(name) else self._pacemaker.property(name)
        )
        return (setting.value or "") if setting else ""


def _location_bans(pacemaker: Pacemaker) -> dict[str, dict[str, str]]:
    """Returns the ID of an unconditional location constraint that bans a resource from a node, by resource
    and node."""
    bans: dict[str, dict[str, str]] = {}
    for location in pacemaker.locations:
        if (
            location.node
            and location.score == -INFINITY
            and location.role in _ALL_INSTANCE_ROLES
            and not location.has_lifetime
        ):
            for member in (
                member for member in location.members() if member.role in _ALL_INSTANCE_ROLES
            ):
                for resource in pacemaker.resources_named(member.name):
                    bans.setdefault(resource.id, {})[location.node] = location.id
    return bans


class Wait(NamedTuple):
    """A dependency on another resource that is not met."""

    dependency: MandatoryDependency
    state: str
    """The state of the other resource: `down` or `not promoted`."""

    def __str__(self) -> str:
        relation, origin_id, other, *_ = self.dependency
        if relation == "group":
            return f"'{other}', an earlier member of group '{origin_id}', is {self.state}"
        verb = "starts it after" if relation == "after" else "requires it to run with"
        return f"'{origin_id}' {verb} '{other}', which is {self.state}"


class WaitFinder:
    """Finds out which resources wait for others."""

    def __init__(self, pacemaker: Pacemaker, cluster: ClusterState) -> None:
        self._pacemaker = pacemaker
        online = {node.name for node in cluster.nodes if node.online}
        self._running: dict[str, bool] = {}
        """Whether each running resource is promoted. It has the primitives, and the groups, clones and
        bundles that contain them."""
        for resource in cluster.resources:
            if online.isdisjoint(resource.nodes):
                continue
            for name in (without_instance_number(resource.id), *resource.parents):
                self._running[name] = self._running.get(name, False) or is_promoted(resource.role)

    def of(self, id_: str, *, promoted: bool = False) -> Wait | None:
        """Returns the first dependency of a resource that is down or not promoted."""
        for need, other in self._dependencies(id_, promoted):
            if other.id != id_ and not self._runs(other.id, need.other_promoted):
                return Wait(need, "not promoted" if self._runs(other.id) else "down")
        return None

    def root_blockers(self, stopped: Collection[str]) -> dict[str, str]:
        """Maps each stopped primitive to the stopped primitive at the start of its chain of dependencies,
        or to itself if it waits for none."""
        roots: dict[str, str] = {}
        candidates = set(stopped)
        for name in stopped:
            seen, last = {name}, name
            while last not in roots:
                needed = (other.id for _, other in self._dependencies(last, False))
                further = next(
                    (other for other in needed if other in candidates and other not in seen), None
                )
                if further is None:
                    break
                seen.add(last := further)
            roots[name] = roots.get(last, last)
        return roots

    def _dependencies(
        self, id_: str, promoted: bool
    ) -> Iterator[tuple[MandatoryDependency, Resource]]:
        """Yields the dependencies of a resource and of its parents, each with a resource that it needs."""
        resource, known = (
            self._pacemaker.resources.get(id_),
            self._pacemaker.cached(mandatory_dependencies),
        )
        lineage = resource.self_and_ancestors if resource else ()
        for need in (need for ancestor in lineage for need in known.get(ancestor.id, ())):
            # `any_of` has alternatives, of which one running resource is enough. `to_promote` marks a
            # dependency of the promotion, rather than of the start.
            met = any(self._runs(name, need.other_promoted) for name in need.any_of)
            # A dependency with the relation `apart` keeps resources on different nodes, so nothing waits
            # for it.
            if need.is_only_for_promotion == promoted and need.relation != "apart" and not met:
                for other in self._pacemaker.resources_named(need.other):
                    yield from ((need, primitive) for primitive in [*other.primitives()] or [other])

    def _runs(self, name: str, promoted: bool = False) -> bool:
        """Returns whether a resource, or any resource with this tag, is running, and promoted if `promoted`
        is set."""
        # Each state is None if the resource is down, and otherwise whether it is promoted.
        states = (
            self._running.get(resource.id) for resource in self._pacemaker.resources_named(name)
        )
        return any(state is not None and (state or not promoted) for state in states)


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
