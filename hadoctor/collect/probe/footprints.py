"""Learns what the services need from their processes and scripts, and checks that on the other nodes.

It takes two questions to each node, however many resources there are. The first is part of the probe of
`Readiness`. The second can only be asked once all nodes have answered the first.

What a service needs is measured, and the active node is the control. Its processes show programs,
libraries, groups and connections. Every node is then asked the same questions, and a problem only counts if
the active node lacks it. A path that merely exists there proves nothing, as the service may create it. The
catalogue's program and user stay for starters such as `pg_ctl`, and for nodes that are examined alone.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.tasks.service_needs import (
    CheckedNeed,
    check_footprints,
    inspect_services,
    is_loopback,
)
from hadoctor.collect.probe.tasks.service_sources import ServiceQuestion
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.node.footprint import Footprint
from hadoctor.facts.node.readiness import Need, NeedKind, Readiness
from hadoctor.model.address import parse
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.dependencies import prerequisites
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_paths import parameter_values
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.phrase import listed
from hadoctor.util.secret_names import is_secret_name

_ROUTING_AGENT = re.compile(r"Route|IPsrcaddr|iface-.*|ipsec|.*vpn.*|wg-quick.*|.*swan.*")
_KINDS = {kind.value: kind for kind in NeedKind}


def shares_files(pacemaker: Pacemaker, resource: Resource) -> bool:
    """Returns whether a resource depends on a file system that the cluster mounts."""
    before = prerequisites(pacemaker, resource)
    return any(is_agent(other, "ocf:heartbeat:Filesystem") for other in before)


def _routing_resource(resources: Iterable[Resource]) -> str:
    """Returns the ID of a resource that adds routes to the one node that runs it, which a standby lacks by
    right; empty if there is none."""
    for resource in resources:
        is_routing = resource.agent and _ROUTING_AGENT.fullmatch(resource.agent.type)
        if is_routing and resource.outermost.kind != "clone":
            return resource.id
    return ""


def _untried_servers(footprint: Footprint, floating: Collection[str], routing: str) -> list[Need]:
    """Returns a need that says which servers are not tried because the resource `routing` moves."""
    names = dict.fromkeys(
        item.endpoint
        for item in footprint.destinations
        if not (item.is_outside_cluster or item.address in floating or is_loopback(item.address))
    )
    if not (routing and names):
        return []
    why = (
        f"the way to {listed(names, 3)} is not tried, as '{routing}' moves routes between the nodes"
    )
    return [Need(NeedKind.SERVER, "behind a route that moves", why_unchecked=why)]


def parameter_lines(resource: Resource) -> list[str]:
    """Returns `name=value` for the parameters of an agent that are the same on all nodes, and not secret."""
    owners = resource.self_and_ancestors
    names = {
        setting.name
        for owner in owners
        for setting in owner.own_params.all
        if not (setting.secret or is_secret_name(setting.name.encode()))
    }
    return [
        f"{name}={setting_text(resource.param(name))}"
        for name in sorted(names)
        if not any(owner.own_params.depends_on_rule(name) for owner in owners)
    ]


def _as_needs(checked: Iterable[CheckedNeed]) -> list[Need]:
    return [Need(_KINDS[need.kind], *need[1:]) for need in checked if need.kind in _KINDS]


def with_services_inspected(
    world: World,
    pacemaker: Pacemaker,
    readiness: Readiness,
    questions: Sequence[ServiceQuestion],
    volatile_folders: Sequence[str],
) -> Readiness:
    """Returns the readiness of a node with the footprints of its services, and the needs in their scripts."""
    floating = {str(parse(text) or text) for text in parameter_values(pacemaker, "ip", "ipv6addr")}
    routing = _routing_resource(pacemaker.services)
    answer = best_effort(world).on_node(
        inspect_services,
        [*map(tuple, questions)],
        readiness.hidden_folders,
        volatile_folders,
        sorted(floating),
        bool(routing),
    )
    needs, footprints = dict(readiness.needs), {}
    if isinstance(answer, Unknown):
        needs |= {item.id: (*needs[item.id], _unmeasured(answer)) for item in questions}
        return readiness._replace(needs=needs)
    for id_ in (question.id for question in questions):
        footprint = _without_named_accounts(answer.footprints.get(id_, Footprint()), needs[id_])
        if any(footprint):
            footprints[id_] = footprint
        own = (_with_ip_versions(need, readiness) for need in _as_needs(answer.needs.get(id_, ())))
        needs[id_] += (*dict.fromkeys(own), *_untried_servers(footprint, floating, routing))
    return readiness._replace(
        needs=needs, footprints=footprints, quorum_server=answer.quorum_server
    )


def _with_ip_versions(need: Need, readiness: Readiness) -> Need:
    """Returns a need with the address `*` if its socket takes IPv4 as well as IPv6, which only ss shows."""
    both = (str(bound.port) for bound in readiness.ports if bound.address == "*")
    is_dual = need.kind is NeedKind.PORT and need.value == "::" and need.name in both
    return need._replace(value="*") if is_dual else need


def _without_named_accounts(footprint: Footprint, needs: Collection[Need]) -> Footprint:
    """Returns a footprint without the accounts that the files of the service name. Each node checks those
    that its own files name, which may be others."""
    named = {(need.kind, need.name) for need in needs}
    return footprint._replace(
        users=tuple(
            user
            for user in footprint.users
            if user.owns_shared_files or (NeedKind.USER, user.name) not in named
        ),
        groups=tuple(name for name in footprint.groups if (NeedKind.GROUP, name) not in named),
    )


def measured_footprints(nodes: Iterable[Readiness]) -> dict[str, Footprint]:
    """Returns what each resource uses on any of these nodes, without the servers that its files name."""
    by_resource: dict[str, list[Footprint]] = {}
    for readiness in nodes:
        for id_, footprint in readiness.footprints.items():
            unnamed = tuple(item for item in footprint.destinations if not item.place)
            if any(measured := footprint._replace(destinations=unnamed)):
                by_resource.setdefault(id_, []).append(measured)
    return {
        id_: Footprint(*map(_union, zip(*footprints, strict=True)))
        for id_, footprints in by_resource.items()
    }


def _union(fields: Iterable[tuple[Any, ...]]) -> tuple[Any, ...]:
    return tuple(dict.fromkeys(item for field in fields for item in field))


def with_footprints_checked(
    world: World, readiness: Readiness, footprints: Mapping[str, Footprint]
) -> Readiness:
    """Returns the readiness of a node with the needs that these footprints show. The nodes that run a
    resource are asked too: what is missing there as well is not needed."""
    asked = {id_: _nested_lists(own) for id_, own in footprints.items() if id_ in readiness.needs}
    if not asked:
        return readiness
    answer = world.on_node(check_footprints, asked, readiness.hidden_folders)
    needs = dict(readiness.needs)
    for id_ in asked:
        if isinstance(answer, Unknown):
            needs[id_] += (_unmeasured(answer),)
        else:
            needs[id_] += tuple(_as_needs(answer.get(id_, ())))
    return readiness._replace(needs=needs)


def _unmeasured(answer: Unknown) -> Need:
    """Returns a need that says why the needs of the processes are not known."""
    why = f"what its processes need is not known ({answer.why})"
    return Need(NeedKind.PROGRAM, "of its processes", why_unchecked=why)


def _nested_lists(value: object) -> object:
    return [*map(_nested_lists, value)] if isinstance(value, tuple) else value
