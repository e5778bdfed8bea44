"""Says what a diagnosis does not cover: the nodes that were not examined with their services, and what
support bundles lack."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.member_view import best_member_view, matching_node, pacemaker_name
from hadoctor.diagnosis.proxmox import hanging_logins, has_proxmox, may_only_look_writable
from hadoctor.diagnosis.served_clients import unproven_services
from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.engine import Cause, Coverage, UnexaminedNode, Unproven
from hadoctor.facts.node.cluster import ClusterState, ResourceState, without_instance_number
from hadoctor.facts.node.firewall import Firewall
from hadoctor.facts.node.replication import CopyState, Replications
from hadoctor.model.pacemaker.agent_info import ADDRESS_AGENTS
from hadoctor.model.pacemaker.services import UNIT_CLASSES, catalogue_entry
from hadoctor.phrase import listed

if TYPE_CHECKING:
    from hadoctor.collect.snapshots import Snapshots

FIREWALL_SYMPTOMS = Condition.NODE_ABSENT | Condition.LINK_DOWN
"""The symptoms that a firewall can cause."""
_UNFIT = {CopyState.BROKEN, CopyState.CATCHING_UP}
HELPER_AGENTS = ADDRESS_AGENTS | {"remote", "ping", "ethmonitor", "attribute", "azure-lb"}
"""The types of agents whose resources only help clients or the cluster to reach a service."""


def coverage_of(snapshots: Snapshots, causes: Sequence[Cause]) -> Coverage:
    return Coverage(
        tuple(unexamined_nodes(snapshots)),
        tuple(_caveats(snapshots, causes)),
        without_replica=tuple(_without_fit_replica(snapshots)),
        unproven=(*unproven_services(snapshots), *_unproven_on_proxmox(snapshots, causes)),
    )


def _unproven_on_proxmox(snapshots: Snapshots, causes: Sequence[Cause]) -> Iterator[Unproven]:
    """A current problem already withdraws the all-clear, and explains most of what is missing."""
    has_problem = any(is_current_problem(cause.findings) for cause in causes)
    if not has_problem and has_proxmox(member.facts for member in snapshots.members):
        from hadoctor.diagnosis.proxmox.evidence import unproven_on_proxmox

        yield from unproven_on_proxmox(snapshots)


def _without_fit_replica(snapshots: Snapshots) -> Iterator[str]:
    view = best_member_view(snapshots)
    if view and isinstance(replications := view.facts.get(Replications), Replications):
        for name, replication in replications.by_id.items():
            states = {copy.report.state for copy in replication.replicas}
            if replication.primaries and states and states <= _UNFIT:
                yield name


def unexamined_nodes(snapshots: Snapshots, *, with_idle: bool = False) -> Iterator[UnexaminedNode]:
    """Yields the nodes that did not answer or are in no bundle, and all others that run a service and were
    not asked. `with_idle` adds the members that run no service."""
    missing = [*(host.name for host in snapshots.unreachable), *snapshots.absent]
    view = best_member_view(snapshots)
    if view is None and has_proxmox(member.facts for member in snapshots.members):
        from hadoctor.diagnosis.proxmox.evidence import unexamined_proxmox_nodes

        yield from unexamined_proxmox_nodes(snapshots, missing)
        return
    if view is None:
        yield from map(UnexaminedNode, missing)
        return
    state = view.state
    examined = {pacemaker_name(member, state) for member in snapshots.members}
    missing = [matching_node(name, state) or name for name in missing]
    lost = {node.name for node in state.nodes if node.unclean and not node.online}
    members = {node.name for node in state.nodes if node.type == "member"} - lost
    services = _services_by_node(state)
    relevant = {*services, *(members if with_idle else ())}
    for name in sorted({*missing, *(relevant - examined)}):
        # --all only asks the nodes that run corosync.
        needs_all = snapshots.is_local_only and name in members
        yield UnexaminedNode(name, services.get(name, ()), needs_all)


def _services_by_node(state: ClusterState) -> dict[str, tuple[str, ...]]:
    """Returns the services on each node that has any. Other resources, such as file systems, are only named
    for a node without a known service."""
    members = {node.name for node in state.nodes if node.type == "member"}
    active: dict[str, list[ResourceState]] = {}
    for resource in state.resources:
        is_helper = resource.agent.rpartition(":")[2] in HELPER_AGENTS
        if is_helper or resource.agent.startswith("stonith:"):
            continue
        for name in resource.nodes:
            # A bundle is named for the host of its container, and not for the node inside it.
            if name in members or resource.parent_kind != "bundle":
                active.setdefault(name, []).append(resource)
    services = {}
    for name, resources in active.items():
        known = [resource for resource in resources if _is_known_service(resource)]
        services[name] = tuple(dict.fromkeys(map(_service_name, known or resources)))
    return services


def _is_known_service(resource: ResourceState) -> bool:
    is_unit = resource.agent.partition(":")[0] in UNIT_CLASSES
    return is_unit or resource.parent_kind == "bundle" or bool(catalogue_entry(resource.agent))


def _service_name(resource: ResourceState) -> str:
    if resource.parent_kind == "bundle" and resource.parents:
        return resource.parents[0]
    return without_instance_number(resource.id)


def _caveats(snapshots: Snapshots, causes: Sequence[Cause]) -> Iterator[str]:
    """Yields the limitations of a diagnosis from saved facts or bundles, other than unknown facts."""
    if snapshots.absent:
        yield f"{', '.join(snapshots.absent)}: not checked: no bundle has its data"
    if names := [node.name for node in snapshots.members if may_only_look_writable(node.facts)]:
        yield f"{listed(names)}: not checked: whether pmxcfs still shares /etc/pve"
    yield from hanging_logins(snapshots)
    if not snapshots.bundle_origins:
        return
    # Live nodes do not need the readers of bundles.
    from hadoctor.collect.bundle.layouts import SAME_STATE_SECONDS
    from hadoctor.facts.node.gaps import NOT_COLLECTED

    no_firewall = [
        member.name for member in snapshots.members if member.facts.get(Firewall) is NOT_COLLECTED
    ]
    if no_firewall and any(
        causal_role(cause.finding).shows & FIREWALL_SYMPTOMS for cause in causes
    ):
        yield (
            f"{listed(no_firewall)}: not checked: the firewall, which may be the cause;"
            " 'hadoctor show facts' on the node saves its rules"
        )
    times = [origin.collected_at for origin in snapshots.bundle_origins if origin.used]
    if times and max(times) - min(times) > SAME_STATE_SECONDS:
        yield "the nodes were collected at different times, so they may show different states"
    if any(origin.is_obfuscated and not origin.used for origin in snapshots.bundle_origins):
        yield "reports that were cleaned separately have unrelated names: diagnose each alone"
