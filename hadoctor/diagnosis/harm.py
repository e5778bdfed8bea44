"""Ranks causes by their harm to clients: what keeps a service down comes before what only costs
redundancy."""

from __future__ import annotations

from collections.abc import Sequence
from functools import reduce
from operator import or_

from hadoctor.condition import Condition
from hadoctor.diagnosis.correlation import LINK_CONDITIONS
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.hints.origins import is_deliberate
from hadoctor.diagnosis.services import ServiceOverview, ServiceState
from hadoctor.diagnosis.urgency import is_current_problem, may_be_deliberate
from hadoctor.engine import Cause
from hadoctor.facts.node.action_failures import FailedOn
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.finding import Severity
from hadoctor.thing import resources

LOST_REDUNDANCY = (
    LINK_CONDITIONS
    | Condition.QDEVICE_LOST
    | Condition.NO_FENCE_DEVICE
    | Condition.FENCE_DEVICE_FAILED
    | Condition.STANDBY
)
"""The conditions that clients do not notice, unless something else follows from them."""
_STOPS_SERVICES = Condition.NO_QUORUM | Condition.NODE_UNCLEAN | Condition.RESOURCE_DOWN


def outages_first(causes: Sequence[Cause], overview: ServiceOverview) -> list[Cause]:
    """Returns the causes with the harmless ones behind all that are about a service that is down. Any other
    cause keeps its place, as it may be the real reason for the outage."""
    outages = [number for number, cause in enumerate(causes) if is_outage(cause, overview)]
    end = outages[-1] + 1 if outages else 0
    has_failed = any(_is_failure(causes[number]) for number in outages)

    def can_wait(cause: Cause) -> bool:
        is_bystander = is_harmless(cause) or (has_failed and is_only_absence(cause))
        return is_bystander and not is_outage(cause, overview)

    return [*sorted(causes[:end], key=can_wait), *causes[end:]]


def _is_failure(cause: Cause) -> bool:
    return any(isinstance(reported.finding.data, FailedOn) for reported in cause.findings)


def is_only_absence(cause: Cause) -> bool:
    """Returns whether a node is absent, while the others may run the services. That lets no action fail."""
    shown = reduce(or_, (causal_role(reported).shows for reported in cause.findings))
    return bool(shown & Condition.NODE_ABSENT) and not shown & _STOPS_SERVICES


def standby_first(
    causes: Sequence[Cause], overview: ServiceOverview, state: ClusterState
) -> list[Cause]:
    """Returns the causes with the standby in front, if a service is down and all remaining nodes are on
    standby. Its end brings the service back, without the missing nodes."""
    online = [node for node in state.nodes if node.online]
    is_down = any(service.state is ServiceState.DOWN for service in overview.services)
    can_start = state.quorate and not any(node.unclean for node in state.nodes)
    if not (is_down and can_start and all(node.standby for node in online)):
        return list(causes)
    return sorted(
        causes, key=lambda cause: not causal_role(cause.finding).shows & Condition.STANDBY
    )


def is_outage(cause: Cause, overview: ServiceOverview) -> bool:
    """Returns whether a cause is a current problem of a service that is down."""
    down = {
        thing for service in overview.outages for thing in resources(service.name, *service.parents)
    }
    return is_current_problem(cause.findings) and any(
        down.intersection(reported.finding.about) for reported in cause.findings
    )


def is_harmless(cause: Cause) -> bool:
    """Returns whether a cause is planned work, advice, or a loss of redundancy."""
    roles = [causal_role(reported) for reported in cause.findings]
    shown = reduce(or_, (role.shows for role in roles))
    if shown & _STOPS_SERVICES:
        return False
    if is_deliberate(cause) or may_be_deliberate(cause.finding):
        return True
    conditions = reduce(or_, (role.causes for role in roles), shown)
    if conditions:
        return conditions in LOST_REDUNDANCY
    return cause.finding.severity < Severity.ERROR or not is_current_problem(cause.findings)
