"""Finds the reasons why a wanted configuration must not be applied to a cluster."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from enum import Enum
from typing import NamedTuple

from hadoctor.model.cib.releases import newest_schema, schema_version_text
from hadoctor.model.cib.schema import SCHEMAS, validate
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.clone_requirements import unmet_requirements
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import service_of
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.versions.removal import (
    continued_primitives,
    operators_role,
    removed_resources,
    renamed_primitives,
)
from hadoctor.model.versions.states import (
    TARGET_ROLE,
    StateKey,
    StateKind,
    state_kind,
    state_settings,
)
from hadoctor.phrase import listed
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element

END_STATE = "End that state first, or ask the person who has set it."
_RENAME_MANUALLY = (
    "Keep the name if you can. Otherwise plan an outage, and put all nodes but the primary's in standby.",
    "Stop the resource, rename it with crm or pcs, and start it.",
    "End the standbys only when that node is the primary again.",
)
_CHANGE_UNIQUE_MANUALLY = (
    "Keep globally-unique if you can. Since Pacemaker 3.0, clone-node-max above 1 implies it.",
    "Otherwise plan an outage, and put all nodes but the primary's in standby.",
    "Stop the resource, change it with crm or pcs, and start it.",
    _RENAME_MANUALLY[-1],
)
_CHARACTER_REFERENCE = re.compile(r"&#\d+;")
_STATE_PHRASES = {
    StateKind.MAINTENANCE: "is in maintenance",
    StateKind.UNMANAGED: "is unmanaged",
    StateKind.STOPPED: "is stopped",
    StateKind.UNPROMOTED: "is kept unpromoted",
    StateKind.MOVE: "has been moved or banned",
}


class Obstacle(Enum):
    """Why files are not applied. The values are those in JSON."""

    MASK = "mask"
    OTHER_CLUSTER = "other-cluster"
    MEMBERSHIP = "membership"
    """A node would join or leave."""
    STATE = "state"
    """A state that somebody has set would be lost, or is in the way."""
    PROMOTABLE = "promotable"
    SCHEMA = "schema"
    INVALID = "invalid"
    UNSUPPORTED = "unsupported"
    NODE_MISSING = "node-missing"
    UNAVAILABLE = "unavailable"
    """A node, its lock or its CIB cannot be had."""
    UNSAFE = "unsafe"
    """The safety check objects."""
    CHANGED = "changed"
    """The cluster has changed since the plan."""


class FileRefusal(NamedTuple):
    obstacle: Obstacle
    text: str
    at: Span | None = None
    way_forward: tuple[str, ...] = ()
    has_manual_steps: bool = False
    """Whether it is a change of corosync.conf for which `plan` has numbered steps."""
    state: tuple[StateKind, StateKey] | None = None
    """The state that is in the way."""


def foreign_nodes_and_name(
    cluster: Pacemaker, file: Pacemaker, *, is_whole: bool
) -> Iterator[FileRefusal]:
    """Yields what shows that a file describes other nodes, or another cluster."""
    actual, stated = (setting_text(side.property("cluster-name")) for side in (cluster, file))
    old, new = ({node.name or "" for node in side.members} for side in (cluster, file))
    if actual and stated and actual != stated:
        text = f"the file is for the cluster '{stated}', but this is '{actual}'"
        yield FileRefusal(Obstacle.OTHER_CLUSTER, text)
    elif new and old.isdisjoint(new):
        text = f"the file is for {listed(sorted(new))}, but this cluster has {listed(sorted(old))}"
        yield FileRefusal(Obstacle.OTHER_CLUSTER, text)
    elif joining := sorted(new - old - cluster.resources.keys() - file.resources.keys()):
        yield FileRefusal(Obstacle.MEMBERSHIP, f"only the file has the node {listed(joining)}")
    elif new and is_whole and (leaving := sorted(old - new)):
        yield FileRefusal(Obstacle.MEMBERSHIP, f"only the cluster has the node {listed(leaving)}")


def garbled_values(cluster: Element, from_crm: Element) -> Iterator[FileRefusal]:
    """Yields the new values in which crm's notation has turned a letter such as é into `&#233;`."""
    present = {value.text for element in cluster.walk() for value in element.attributes.values()}
    for element in from_crm.walk():
        for name, value in element.attributes.items():
            if _CHARACTER_REFERENCE.search(value.text) and value.text not in present:
                text = "crm text cannot express this value, as it has a character outside ASCII"
                way = "Keep this cluster as XML: hadoctor show files cluster.xml writes that."
                at = original_span(element.place(name))
                yield FileRefusal(Obstacle.UNSUPPORTED, text, at, (way,))


def lost_states(old: Pacemaker, new: Pacemaker, own: Collection[StateKey]) -> Iterator[FileRefusal]:
    """Yields the states that a rename or a regrouping would take from a primitive."""
    before, after = (_states_by_primitive(side, own) for side in (old, new))
    heirs = {item.id: [item] for item in new.primitives if item.id in before}
    heirs |= {item.id: successors for item, successors in renamed_primitives(old, new)}
    refusals: dict[object, FileRefusal] = {}
    for name, successors in heirs.items():
        for successor in successors:
            for kind, move in sorted(before.get(name, set()) - after[successor.id], key=str)[:1]:
                edit = (
                    "regrouping it" if successor.id == name else f"renaming it to '{successor.id}'"
                )
                refusal = _blocked_by(old, name, kind, f"and {edit} would end that", move)
                refusals.setdefault(
                    refusal.state, refusal._replace(at=original_span(successor.span))
                )
    yield from refusals.values()


def _blocked_by(
    cluster: Pacemaker, name: str, kind: StateKind, consequence: str, move: str = ""
) -> FileRefusal:
    """Returns the refusal for a state of a resource. `move` is the ID of a move's constraint."""
    owners = [item.id for item in cluster.resources[name].self_and_ancestors]
    keys = (
        setting.key
        for owner in ([move] if move else [*owners, ""])
        for setting in state_settings(cluster.configuration)
        if setting.kind is kind and setting.key.owner.name == owner
    )
    text = f"'{name}' {_STATE_PHRASES[kind]}, {consequence}"
    state = next(((kind, key) for key in keys), None)
    return FileRefusal(Obstacle.STATE, text, None, (END_STATE,), state=state)


def uncertain_states(old: Pacemaker, new: Pacemaker) -> Iterator[str]:
    """Yields a sentence for each primitive that inherits a state from its new group or clone, and for each
    state that leaves with its resource while another resource comes, which may be its successor."""
    before, after = (_states_by_primitive(side, ()) for side in (old, new))
    for name in filter(before.__contains__, after):
        for kind, _ in sorted(after[name] - before[name], key=str)[:1]:
            yield f"'{name}' will be in a group or clone that {_STATE_PHRASES[kind]}"
    added = sorted(after.keys() - before.keys())
    for name in sorted(before.keys() - after.keys()):
        for kind, _ in sorted(before[name], key=str)[:1]:
            if free := [other for other in added if not before[name] <= after[other]]:
                phrase = _STATE_PHRASES[kind]
                yield f"'{name}' {phrase}, which will not hold for the new {listed(free)}"


def unsafe_removals(old: Pacemaker, new: Pacemaker) -> Iterator[FileRefusal]:
    """Yields the removals that the configuration alone speaks against."""
    paused = _states_by_primitive(old, ())
    in_maintenance = state_kind("maintenance-mode", setting_text(old.property("maintenance-mode")))
    for resource in removed_resources(old, new):
        kinds = {in_maintenance, *(kind for kind, _ in paused.get(resource.id, ()))}
        for kind in sorted(kinds & {StateKind.MAINTENANCE, StateKind.UNMANAGED}, key=str)[:1]:
            assert kind is not None
            yield _blocked_by(
                old, resource.id, kind, "so it cannot be stopped before it is removed"
            )
        role = operators_role(resource.element)
        if role and state_kind(TARGET_ROLE, role) is not StateKind.STOPPED:
            text = f"somebody has started '{resource.id}' while hadoctor was stopping it"
            way = "If it is still to be removed, stop it manually, and run the command again."
            yield FileRefusal(Obstacle.STATE, text, None, (way,))
    renamed = [(before, after) for before, heirs in renamed_primitives(old, new) for after in heirs]
    renamed += (
        (before, after)
        for before in old.primitives
        if (after := new.resources.get(before.id)) and _clone_id(before) != _clone_id(after)
    )
    for before, after in renamed:
        if before.promotable and after.promotable:
            text = (
                f"the promotable resource '{_clone_id(before)}' or its primitive would be renamed,"
                " and its agent would forget which node has the newest data"
            )
            at = original_span(after.span)
            yield FileRefusal(Obstacle.PROMOTABLE, text, at, _RENAME_MANUALLY)
    yield from _renamed_instances(old, new)


def _renamed_instances(old: Pacemaker, new: Pacemaker) -> Iterator[FileRefusal]:
    """The instances of a globally unique clone have numbers in their names, and so have their scores."""
    for before in old.primitives:
        after = new.resources.get(before.id)
        if not (after and after.clone and before.promotable and after.promotable):
            continue
        if _is_globally_unique(before, old) != _is_globally_unique(after, new):
            text = (
                f"the instances of the promotable resource '{after.clone.id}' would get other names,"
                " and its agent would forget which node has the newest data"
            )
            at = original_span(after.clone.span)
            yield FileRefusal(Obstacle.PROMOTABLE, text, at, _CHANGE_UNIQUE_MANUALLY)


def _is_globally_unique(resource: Resource, pacemaker: Pacemaker) -> bool:
    clone = resource.clone
    if clone is None:
        return False
    if setting := clone.meta("globally-unique"):
        return values.boolean(setting_text(setting)) is True
    per_node = values.integer(setting_text(clone.meta("clone-node-max")) or "1", pacemaker.target)
    return pacemaker.target.since("3.0") and (per_node or 1) > 1


def second_primaries(old: Pacemaker, new: Pacemaker) -> Iterator[FileRefusal]:
    """Yields each database that would get a second primary, although its agent knows only one. No undo
    could merge their writes, or tell the agent which of them was the first."""
    pairs = continued_primitives(old, new)
    accepted = {after.id for before, after in pairs if before.has_several_primaries}
    for after in new.primitives:
        if after.id in accepted or not after.has_several_primaries:
            continue
        is_galera = is_agent(after, "ocf:heartbeat:galera")
        if service_of(after).replication not in ("", "drbd") and not is_galera:
            text = f"'{after.id}' would get a second primary, but its agent supports only one"
            way = "Keep promoted-max at 1. Each primary would accept writes that the other never gets."
            at = original_span((after.clone or after).span)
            yield FileRefusal(Obstacle.PROMOTABLE, text, at, (way,))


def rejected_clones(old: Pacemaker, new: Pacemaker) -> Iterator[FileRefusal]:
    """Yields each resource whose agent cannot work with its clone's new meta attributes.

    Unlike parameters, these apply to the running instances at once. An agent that checks them then fails
    its monitors and stops, so every node that has an instance is fenced."""
    stopped = _surely_stopped(old)
    for before in old.primitives:
        after = new.resources.get(before.id)
        if after is None or after.kind != "primitive" or before.id in stopped:
            continue
        for fault, way in _rejected_settings(old, before, new, after):
            text = f"the agent of '{after.id}' {fault}"
            at = original_span((after.clone or after).span)
            yield FileRefusal(Obstacle.UNSAFE, text, at, (way,))


def _surely_stopped(cluster: Pacemaker) -> set[str]:
    """Returns the primitives whose target role is Stopped, and that Pacemaker is free to stop."""
    if any(
        setting.kind is StateKind.MAINTENANCE
        and setting.key.owner.section in ("nodes", "crm_config")
        for setting in state_settings(cluster.configuration)
    ):
        return set()
    return {
        name
        for name, states in _states_by_primitive(cluster, ()).items()
        if {kind for kind, _ in states} - {StateKind.MOVE} == {StateKind.STOPPED}
    }


def _rejected_settings(
    old: Pacemaker, before: Resource, new: Pacemaker, after: Resource
) -> Iterator[tuple[str, str]]:
    """Yields what goes wrong with an agent only in the new configuration, with the way around it."""
    rejects = "rejects {}, so its stop would fail, which can get each of its nodes fenced".format
    needs_roles = after.agent_traits.required_clone_kind == "promotable clone"
    if needs_roles and before.promotable and after.promotable is False:
        way = "Keep that clone, or stop the resource first."
        yield rejects("running outside a promotable clone"), way
    # These agents also run alone, so their traits require nothing of a clone.
    has_replicas = after.promotable and service_of(after).replication in ("mysql", "pgsql")
    if has_replicas and _has_notifications(before) and not _has_notifications(after):
        way = "Use notify=true, or stop the resource first."
        yield "needs notify=true, because its replicas must be told of a promotion", way
    known = {unmet.requirement for unmet in unmet_requirements(old, before)}
    # The stop has the old parameters, so a new waiver comes too late.
    for requirement, _, value in unmet_requirements(new, after, with_parameters_of=before):
        if requirement not in known:
            setting, effect = f"{requirement.name}={value}", requirement.malfunction
            way = f"Use {requirement.name}={requirement.allowed_values[0]}, or stop the resource first."
            yield f"does not work with {setting}: {effect}" if effect else rejects(setting), way


def _has_notifications(resource: Resource) -> bool:
    return bool(resource.clone and values.boolean(setting_text(resource.clone.meta("notify"))))


def edits_of_unmanaged(old: Pacemaker, new: Pacemaker) -> Iterator[FileRefusal]:
    """Yields each unmanaged resource whose monitor would get other parameters at once.

    It would then look for something that was never started, and report the resource as stopped. Pacemaker
    would never stop what really runs, such as a mount. In maintenance mode, no monitor runs."""
    if state_kind("maintenance-mode", setting_text(old.property("maintenance-mode"))):
        return
    states = [_states_by_primitive(side, ()) for side in (old, new)]
    for before in old.primitives:
        after = new.resources.get(before.id)
        if after is None or after.kind != "primitive" or _definition(before) == _definition(after):
            continue
        earlier, later = ({kind for kind, _ in side[before.id]} for side in states)
        is_monitored = StateKind.MAINTENANCE not in earlier | later and _has_enabled_monitor(after)
        if StateKind.UNMANAGED in earlier | later and is_monitored:
            why = "so its monitor would use the new parameters, and lose track of what runs"
            refusal = _blocked_by(old, before.id, StateKind.UNMANAGED, why)
            yield refusal._replace(at=original_span(after.span))


def _has_enabled_monitor(primitive: Resource) -> bool:
    return any(
        operation.get("name") == "monitor"
        and values.boolean(operation.get("enabled") or "") is not False
        for operation in primitive.element.walk()
        if operation.tag == "op"
    ) or bool(primitive.element.get("template"))


def _definition(primitive: Resource) -> object:
    owners = (primitive.template, *(item.element for item in primitive.self_and_ancestors))
    sets = (nvset for owner in owners if owner for nvset in owner.all("instance_attributes"))
    pairs = {(pair.get("name"), pair.get("value")) for nvset in sets for pair in nvset.children}
    return primitive.agent, pairs


def schema_refusals(old: Pacemaker, new: Pacemaker, schema: str) -> Iterator[FileRefusal]:
    """Yields why Pacemaker would not accept the new configuration. `schema` is the CIB's validate-with."""

    def problems(side: Pacemaker, version: str) -> list[tuple[str, Span]]:
        found = validate(side.configuration, version) if version in SCHEMAS else ()
        return [(item.text, item.at) for item in found if item.rejects_configuration]

    present, newest = map(schema_version_text, (schema, newest_schema(old.target)))
    found = problems(new, present if present in SCHEMAS else newest)
    # If hadoctor's model rejects what the cluster runs with, only Pacemaker itself can judge.
    if not found or problems(old, newest):
        return
    if invalid := problems(new, newest):
        text, at = invalid[0]
        yield FileRefusal(Obstacle.INVALID, f"Pacemaker would reject it: {text}", original_span(at))
    else:
        text = f"the CIB's schema {schema} is too old for the file: {found[0][0]}"
        yield FileRefusal(Obstacle.SCHEMA, text, original_span(found[0][1]))


def _clone_id(resource: Resource) -> str:
    return resource.clone.id if resource.clone else ""


def _states_by_primitive(
    pacemaker: Pacemaker, ignored: Collection[StateKey]
) -> dict[str, set[tuple[StateKind, str]]]:
    """Returns the states of each primitive and bundle. A move comes with its constraint's ID."""
    moves: dict[str, set[tuple[StateKind, str]]] = {}
    for key, _, element in state_settings(pacemaker.configuration):
        if not key.name and key not in ignored:
            moves.setdefault(element.get("rsc") or "", set()).add((StateKind.MOVE, element.id))
    names = {TARGET_ROLE, "is-managed", "maintenance"} - {key.name for key in ignored}
    states = {}
    bundles = (resource for resource in pacemaker.resources.values() if resource.kind == "bundle")
    for primitive in (*pacemaker.primitives, *bundles):
        kinds = (state_kind(name, setting_text(primitive.meta(name))) for name in names)
        states[primitive.id] = {(kind, "") for kind in kinds if kind}.union(
            *(moves.get(owner.id, ()) for owner in primitive.self_and_ancestors)
        )
    return states
