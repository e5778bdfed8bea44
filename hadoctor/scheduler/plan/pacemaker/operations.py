"""Applies the commands that operate a cluster, such as a move or a cleanup, to a draft. Both shells
leave these to crm_resource and crm_attribute."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.model.pcs import resources
from hadoctor.model.pcs.arguments import implied_setting
from hadoctor.model.pcs.cib import Attributes
from hadoctor.model.pcs.commands.properties import set_for_node
from hadoctor.scheduler.plan.pacemaker import ConfigurationEdit
from hadoctor.scheduler.plan.pacemaker.draft import (
    ConfigurationDraft,
    RejectedError,
    UnpredictableError,
)
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Word

LIFETIME_ASSUMPTION = "a constraint with a lifetime does not expire"
SET_TAGS = {"param": resources.PARAMETERS, "meta": resources.META, "utilization": "utilization"}
"""The tag of the nvset for each kind of setting, by the crm shell's word for it."""


def running_nodes(
    draft: ConfigurationDraft, resource: Element, *, promoted: bool = False
) -> list[str]:
    """Returns the nodes where any part of the resource runs."""
    names = {member.id for member in resources.with_descendants(resource)}
    states = (
        instance
        for instance in draft.simulation.state().resources
        if without_instance_number(instance.id) in names
    )
    wanted = (state for state in states if not promoted or is_promoted(state.role))
    return sorted({node for state in wanted for node in state.nodes})


def move_resource(
    draft: ConfigurationDraft,
    name: str,
    node: str,
    at: Span,
    *,
    promoted: bool = False,
    force: bool = False,
) -> None:
    """Moves a resource to a node. Without a node, or with `force`, it is banned from where it runs."""
    resource = draft.resource(name)
    if not node:
        ban_resource(draft, name, "", at, promoted=promoted)
        return
    # This raises RejectedError for an unknown node.
    draft.node(node)
    current_nodes = running_nodes(draft, resource, promoted=promoted)
    if current_nodes == [node]:
        raise RejectedError(f"'{name}' is already on {node}")
    with draft.command(at):
        _remove_by_id(draft, [f"cli-prefer-{name}", f"cli-ban-{name}-on-{node}"])
        _add_location(draft, f"cli-prefer-{name}", name, node, "INFINITY", promoted, at)
        if force and len(current_nodes) == 1:
            (current_node,) = current_nodes
            _add_location(
                draft,
                f"cli-ban-{name}-on-{current_node}",
                name,
                current_node,
                "-INFINITY",
                promoted,
                at,
            )
    draft.commit(at)


def ban_resource(
    draft: ConfigurationDraft, name: str, node: str, at: Span, *, promoted: bool = False
) -> None:
    """Bans a resource from a node. The default is the node where it runs, or where a clone is promoted."""
    resource = draft.resource(name)
    if node:
        # This raises RejectedError for an unknown node.
        draft.node(node)
    else:
        current_nodes = running_nodes(draft, resource, promoted=promoted)
        current_nodes = (
            running_nodes(draft, resource, promoted=True) if current_nodes[1:] else current_nodes
        )
        if len(current_nodes) != 1:
            raise RejectedError(f"specify a node, because '{name}' is not running on exactly one")
        node = current_nodes[0]
    with draft.command(at):
        _add_location(draft, f"cli-ban-{name}-on-{node}", name, node, "-INFINITY", promoted, at)
    draft.commit(at)


def clear_constraints(draft: ConfigurationDraft, name: str, node: str, at: Span) -> None:
    """Removes the constraints that moves and bans of a resource have left, for one node or for all."""
    # This raises RejectedError for an unknown resource.
    draft.resource(name)
    constraints = draft.cib.section("constraints").children
    ids = [
        constraint.id
        for constraint in constraints
        if constraint.get("rsc") == name
        and constraint.id.startswith(("cli-prefer-", "cli-ban-"))
        and (
            not node
            or any(node in (child.get("node"), child.get("value")) for child in constraint.walk())
        )
    ]
    with draft.command(at):
        _remove_by_id(draft, ids)
    draft.commit(at)


def _remove_by_id(draft: ConfigurationDraft, ids: Iterable[str]) -> None:
    for element in filter(None, map(draft.cib.find, ids)):
        draft.cib.remove(element)


def _add_location(
    draft: ConfigurationDraft, id_: str, name: str, node: str, score: str, promoted: bool, at: Span
) -> None:
    _remove_by_id(draft, [id_])
    role = "Master" if draft.targets.pacemaker.before("2.1") else "Promoted"
    attributes: Attributes = {"id": id_, "rsc": name, "node": node, "score": score}
    attributes = {**attributes, "role": role if promoted else "Started"}
    draft.cib.add(draft.cib.section("constraints"), "rsc_location", at, attributes)


def set_resource_attribute(
    draft: ConfigurationDraft, name: str, kind: str, key: str, value: str, at: Span
) -> None:
    """Sets a parameter, meta attribute or utilization; `kind` says which. An empty value removes the
    setting."""
    with draft.command(at) as cib:
        resource = draft.resource(name)
        if cib.parent(resource).tag in resources.CLONES and kind == "meta":
            raise UnpredictableError(
                "specify the clone, because crm_resource may change either the clone or its child"
            )
        cib.set_list(resource, SET_TAGS[kind], [implied_setting(key, value, at)])
    draft.commit(at)


def set_node_attribute(
    draft: ConfigurationDraft,
    nodes: Sequence[str],
    name: str,
    value: str,
    at: Span,
    tag: str = resources.PARAMETERS,
) -> None:
    """Sets an attribute of nodes. An empty value removes the attribute, even a transient one."""
    if not nodes:
        raise UnpredictableError(
            "specify the node, because the command acts on the node where it is run"
        )
    with draft.command(at) as cib:
        for node in nodes:
            if draft.node(node) is None:
                attributes = {"id": node, "uname": node, "type": "remote"}
                cib.add(cib.section("nodes"), "node", at, attributes)
            set_for_node(cib, Word(node, at), tag, [implied_setting(name, value, at)])
    transient_nodes = [
        node for node in nodes if not value and draft.simulation.status.attribute(node, name)
    ]
    for node in transient_nodes:
        draft.simulation.status.set_attribute(node, name, None)
    if transient_nodes:
        edit = ConfigurationEdit(
            f"{', '.join(transient_nodes)}: {name} is removed", original_span(at)
        )
        draft.simulation.commit(draft.cib.configuration, draft.edit_spans, edit)
    draft.commit(at)


def all_nodes(draft: ConfigurationDraft) -> list[str]:
    return [child.get("uname") or child.id for child in draft.cib.section("nodes").children]


def clean_up(draft: ConfigurationDraft, name: str, node: str, at: Span) -> None:
    """Cleans up a resource, or all resources if `name` is empty. A group or clone is cleaned up as a
    whole."""
    top = draft.cib.section("resources")
    if name:
        resource = draft.resource(name)
        top = (resource, *resources.enclosing_resources(draft.cib, resource))[-1]
    if node:
        # This raises RejectedError for an unknown node.
        draft.node(node)
    simulation = draft.simulation
    state_known = simulation.status.clean_up(
        {member.id for member in resources.with_descendants(top)}, node
    )
    simulation.assumed.append(
        "after a cleanup, the probes find each resource in its recorded state"
    )
    what = f"cleanup of '{name}'" if name else "cleanup of all resources"
    simulation.commit(draft.cib.configuration, {}, ConfigurationEdit(what, original_span(at)))
    if not state_known:
        raise UnpredictableError("the last action failed, so only a probe can tell what is running")
