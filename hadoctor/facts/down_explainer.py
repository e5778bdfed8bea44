"""Explains in one line why a resource is down.

If the scheduler gave no answer, it names only the few reasons that are certain without calculating
scores or evaluating the rules in the CIB."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.reasons import Reasons, WhyDownQuestion
from hadoctor.facts.waits import WaitFinder
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.constraints import INFINITY
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import UNPROMOTED_ROLES, Resource

NONE_FOUND = "no reason found"
_ALL_INSTANCE_ROLES = (None, "Started")
"""The roles with which a location constraint applies to every instance."""
LONG_TRANSITION_DELAY = 5000
"""The transition-delay, in milliseconds, from which it explains why a resource has not started."""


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
        known = self._pacemaker.cached(location_bans)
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


def location_bans(pacemaker: Pacemaker) -> dict[str, dict[str, str]]:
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
