"""Puts the services of a cluster into words, and says whether they are back after a change."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from typing import TYPE_CHECKING

from hadoctor.diagnosis.coverage import unexamined_nodes
from hadoctor.diagnosis.health import Operation, judge_health, judge_operation
from hadoctor.diagnosis.services import Service, ServiceOverview, ServiceState, service_overview
from hadoctor.phrase import listed
from hadoctor.report.health import describe_unexamined
from hadoctor.report.text import HANG, Piece, plural, printable

if TYPE_CHECKING:
    from hadoctor.diagnosis.run import Diagnosis

MAX_NAMES = 6
"""The maximum number of services or nodes in a list."""
MAX_PLACES = 4
"""The maximum number of places that are named for services that run well."""
PHRASES = {
    ServiceState.DOWN: ("is down", "are down"),
    ServiceState.FAILED: ("has failed on {}", "have failed on {}"),
    ServiceState.REFUSING: ("refuses clients on {}", "refuse clients on {}"),
    ServiceState.LOST: ("was on {}, which is lost", "were on {}, which is lost"),
    ServiceState.DUPLICATED: ("is running on {} at once", "are running on {} at once"),
    ServiceState.UNPROMOTED: (
        "is running on {}, but is not promoted",
        "are running on {}, but are not promoted",
    ),
    ServiceState.NOT_IN_PARTITION: (
        "may be running elsewhere, but this partition has no quorum",
        "may be running elsewhere, but this partition has no quorum",
    ),
    ServiceState.CHANGING: ("is starting or stopping on {}", "are starting or stopping on {}"),
    ServiceState.RUNNING: ("is running on {}", "are running on {}"),
    ServiceState.UNMANAGED: ("is unmanaged, last seen on {}", "are unmanaged, last seen on {}"),
    ServiceState.STOPPED: ("is stopped by the configuration", "are stopped by the configuration"),
}
"""The singular and plural phrase for each state. `{}` is replaced by the names of the nodes."""
_HAS_STARTED = (
    "has started on {}, but no monitor has confirmed that it keeps running",
    "have started on {}, but no monitor has confirmed that they keep running",
)


def services_line(overview: ServiceOverview) -> list[Piece]:
    """Returns the first part of a report, such as `services: web is down; vip runs on n1`."""
    style = "error" if overview.has_outage else "warning" if overview.why_unknown else "plain"
    return [("plain", "services: "), HANG, (style, describe_services(overview))]


def describe_services(overview: ServiceOverview) -> str:
    if overview.is_stack_down:
        return "Pacemaker is not running on any node, so it provides no service"
    if overview.why_unknown:
        return printable(f"unknown ({overview.why_unknown})")
    if overview.proxmox:
        from hadoctor.report.proxmox import service_clauses

        return printable("; ".join(service_clauses(overview.proxmox)))
    if overview.why_none:
        return f"none ({overview.why_none})"
    groups = _groups(overview.services)
    running = [group for group in groups if group[0].state is ServiceState.RUNNING]
    counted = running[MAX_PLACES:] if running[MAX_PLACES + 1 :] else []
    clauses = [_clause(group, PHRASES[group[0].state]) for group in groups if group not in counted]
    if counted:
        clauses.append(f"{plural(sum(map(len, counted)), 'more service')} are running elsewhere")
    if overview.may_also_run_on:
        nodes_in_doubt = listed(overview.may_also_run_on, MAX_NAMES)
        clauses.append(
            f"fencing is disabled, so services might also be running on {nodes_in_doubt}"
        )
    return printable("; ".join(clauses))


def _groups(services: Iterable[Service]) -> list[list[Service]]:
    """Returns together the services that are in the same state and place."""
    groups: dict[tuple[object, ...], list[Service]] = {}
    for service in services:
        nodes = () if service.state is ServiceState.NOT_IN_PARTITION else service.nodes
        groups.setdefault((service.state, nodes, service.promoted_on), []).append(service)
    return list(groups.values())


def _clause(services: Sequence[Service], phrases: tuple[str, str]) -> str:
    if services[MAX_NAMES:]:
        services = _without_their_addresses(services)
    first = services[0]
    names = listed((service.name for service in services), MAX_NAMES)
    singular, several = phrases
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


def state_sentences(
    diagnosis: Diagnosis,
    before: Diagnosis | None = None,
    problem: str = "",
    *,
    unconfirmed: Collection[str] = (),
    lasts: bool = True,
) -> list[Piece]:
    """Returns how the services stand at the end of a run, each sentence with its style. `before` is the
    diagnosis before its first change. `problem` replaces the general sentence that something is wrong.

    The `unconfirmed` services have started, but have not passed a monitor since. `lasts` is false if the
    outage will return at the next boot."""
    overview = service_overview(diagnosis.snapshots)
    earlier = service_overview(before.snapshots) if before else overview
    was_down = {service.name for service in earlier.services if service.state.is_outage}
    running = [service for service in overview.services if service.state is ServiceState.RUNNING]
    back = [service for service in running if earlier.is_stack_down or service.name in was_down]
    started = [service for service in back if service.name in unconfirmed]
    confirmed = _groups(service for service in back if service not in started)
    sentences = [
        *(
            ("good", _sentence(group, "is running again on {}", "are running again on {}"))
            for group in confirmed
        ),
        *(("warning", _sentence(group, *_HAS_STARTED)) for group in _groups(started)),
    ]
    operation = judge_operation(diagnosis.report, overview)
    if overview.is_stack_down:
        return [("error", "Pacemaker is not running on any node, so all services are down.")]
    if overview.proxmox and not overview.why_unknown:
        from hadoctor.report.proxmox import folder_clause

        style = "error" if overview.has_outage else "good" if earlier.has_outage else "plain"
        sentences.append((style, f"{folder_clause(overview.proxmox)}."))
    if operation is Operation.OUTAGE:
        for group in _groups(overview.outages):
            is_still_down = group[0].state is ServiceState.DOWN and group[0].name in was_down
            phrases = (
                ("is still down", "are still down") if is_still_down else PHRASES[group[0].state]
            )
            sentences.append(("error", _sentence(group, *phrases)))
        return sentences
    others = overview._replace(
        services=tuple(item for item in overview.services if item not in back)
    )
    if others.services and (not back or len(others.services) + len(back) > len(running)):
        sentences.append(("plain", f"{describe_services(others)}."))
    if operation.is_running:
        claim = all_clear(operation, overview).capitalize() + ("." if lasts else " for now.")
        style = "good" if operation.works and lasts else "warning"
        return sentences if started else [*sentences, (style, claim)]
    if operation is Operation.IMPAIRED:
        return [*sentences, ("warning", problem or "The cluster still has a problem.")]
    verdict = judge_health(diagnosis.report)
    why = next(filter(None, (overview.why_unknown, *verdict.unobserved, *verdict.limits)), "")
    reason = f" ({why})" if why else ""
    return [*sentences, ("warning", f"It is not known whether the cluster works{reason}.")]


def all_clear(operation: Operation, overview: ServiceOverview) -> str:
    """Returns as much good news as there is evidence for, as a clause; nothing if there is none."""
    if operation is not Operation.RUNNING:
        return "the cluster works" if operation.works else ""
    if overview.proxmox:
        return "no outage was found"
    has_stopped = any(service.state is ServiceState.STOPPED for service in overview.services)
    return f"all {'enabled ' if has_stopped else ''}resources are running"


def _sentence(services: Sequence[Service], singular: str, several: str) -> str:
    return f"{_clause(services, (singular, several))}."


def unexamined_remark(diagnosis: Diagnosis) -> str:
    """Whoever asks for a repair takes "the cluster works" to mean that the standby needs none either."""
    unexamined = tuple(unexamined_nodes(diagnosis.snapshots, with_idle=True))
    return describe_unexamined(judge_health(diagnosis.report)._replace(unexamined=unexamined))
