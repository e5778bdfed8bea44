"""Puts the services of a cluster into words, and says in one sentence whether the cluster works."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from hadoctor.diagnosis.coverage import unexamined_nodes
from hadoctor.diagnosis.health import Operation, judge_health, judge_operation
from hadoctor.diagnosis.services import Service, ServiceOverview, ServiceState, service_overview
from hadoctor.phrase import listed
from hadoctor.report.health import verdict_line
from hadoctor.report.text import HANG, Piece, plural, printable

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis

WORKS = "the cluster works"
MAX_NAMES = 6
"""The maximum number of services or nodes in a list."""
MAX_PLACES = 4
"""The maximum number of places that are named for services that run well."""
PHRASES = {
    ServiceState.DOWN: ("is down", "are down"),
    ServiceState.FAILED: ("has failed on {}", "have failed on {}"),
    ServiceState.REFUSING: ("refuses clients on {}", "refuse clients on {}"),
    ServiceState.LOST: ("was on {}, which is lost", "were on {}, which is lost"),
    ServiceState.DUPLICATED: ("runs on {} at once", "run on {} at once"),
    ServiceState.UNPROMOTED: ("runs on {}, but is not promoted", "run on {}, but are not promoted"),
    ServiceState.NOT_IN_PARTITION: (
        "may run elsewhere, but this partition has no quorum",
        "may run elsewhere, but this partition has no quorum",
    ),
    ServiceState.CHANGING: ("is starting or stopping on {}", "are starting or stopping on {}"),
    ServiceState.RUNNING: ("runs on {}", "run on {}"),
    ServiceState.UNMANAGED: ("is unmanaged, last seen on {}", "are unmanaged, last seen on {}"),
    ServiceState.STOPPED: ("is stopped by the configuration", "are stopped by the configuration"),
}
"""The singular and plural phrase for each state. `{}` is replaced by the names of the nodes."""


def services_line(overview: ServiceOverview) -> list[Piece]:
    """Returns the first part of a report, such as `services: web is down; vip runs on n1`."""
    is_down = overview.outages or overview.is_stack_down
    style = "error" if is_down else "warning" if overview.why_unknown else "plain"
    return [("plain", "services: "), HANG, (style, describe_services(overview))]


def describe_services(overview: ServiceOverview) -> str:
    if overview.is_stack_down:
        return "Pacemaker runs on no node, so it runs no service"
    if overview.why_unknown:
        return printable(f"unknown ({overview.why_unknown})")
    if overview.why_none:
        return f"none ({overview.why_none})"
    groups: dict[tuple[object, ...], list[Service]] = {}
    for service in overview.services:
        nodes = () if service.state is ServiceState.NOT_IN_PARTITION else service.nodes
        groups.setdefault((service.state, nodes, service.promoted_on), []).append(service)
    running = [group for group in groups.values() if group[0].state is ServiceState.RUNNING]
    counted = running[MAX_PLACES:] if running[MAX_PLACES + 1 :] else []
    clauses = [_clause(group) for group in groups.values() if group not in counted]
    if counted:
        clauses.append(f"{plural(sum(map(len, counted)), 'more service')} run elsewhere")
    if overview.may_also_run_on:
        nodes_in_doubt = listed(overview.may_also_run_on, MAX_NAMES)
        clauses.append(f"services may also run on {nodes_in_doubt}, as fencing is off")
    return printable("; ".join(clauses))


def _clause(services: Sequence[Service]) -> str:
    if services[MAX_NAMES:]:
        services = _without_their_addresses(services)
    first = services[0]
    names = listed((service.name for service in services), MAX_NAMES)
    singular, several = PHRASES[first.state]
    nodes = (f"{name} (promoted)" if name in first.promoted_on else name for name in first.nodes)
    return f"{names} {(several if services[1:] else singular).format(listed(nodes, MAX_NAMES))}"


def _without_their_addresses(services: Sequence[Service]) -> list[Service]:
    """Leaves out each floating address that belongs to another of these services."""
    users = {
        name
        for service in services
        if service.address_of is None
        for name in (service.name, *service.parents)
    }
    return [service for service in services if users.isdisjoint(service.address_of or ())]


def operation_line(diagnosis: Diagnosis) -> list[Piece]:
    """Returns one sentence that says whether the cluster works. It ends a report that has shown the
    services."""
    report, overview = diagnosis.report, service_overview(diagnosis.snapshots)
    operation, verdict = judge_operation(report, overview), judge_health(report)
    if operation is Operation.OUTAGE:
        return [HANG, ("error", "the cluster does not work")]
    if operation is Operation.WORKS:
        # Whoever asks for a repair takes this line to mean that the standby needs none either.
        unexamined = tuple(unexamined_nodes(diagnosis.snapshots, with_idle=True))
        return verdict_line(verdict._replace(unexamined=unexamined), ("good", WORKS))
    if operation is Operation.IMPAIRED:
        return [HANG, ("warning", "the cluster still has a problem")]
    why = next(filter(None, (overview.why_unknown, *verdict.unobserved, *verdict.limits)), "")
    reason = printable(f" ({why})") if why else ""
    return [HANG, ("warning", f"it is not known whether the cluster works{reason}")]
