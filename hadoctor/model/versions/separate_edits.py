"""Takes out of a wanted configuration what a file may not change together with the rest: an operator's
states, and the attributes that may be an agent's."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from enum import IntEnum
from typing import NamedTuple

from hadoctor.model.cib.element_copies import copy_without_children, deep_copy
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.versions.parts import ObjectKey, comparable_content, config_objects
from hadoctor.model.versions.records import is_defined_property
from hadoctor.model.versions.states import (
    TARGET_ROLE,
    StateKey,
    StateKind,
    StateSetting,
    remove_setting,
    state_settings,
)
from hadoctor.syntax.element import Element


class EditKind(IntEnum):
    """In the order in which they are made. A stop comes first, which avoids needless restarts."""

    STATE = 0
    """It sets a standby, maintenance, a stop or a move."""
    GUESS = 1
    """It changes or removes an attribute that an agent may have written."""
    START = 2
    """It starts a resource that somebody has stopped or demoted."""


class SeparateEdit(NamedTuple):
    """An edit of one setting, which needs a consent of its own."""

    kind: EditKind
    key: StateKey
    actual: tuple[StateSetting, ...]
    wanted: tuple[StateSetting, ...]
    """Empty if it removes the setting."""

    def make_in(self, configuration: Element) -> None:
        """Makes the edit in a copy of a configuration."""
        finder = _unknown_attributes if self.kind is EditKind.GUESS else state_settings
        present = [setting for setting in finder(configuration) if setting.key == self.key]
        _replace(present, self.wanted, configuration, config_objects(configuration))


_Settings = dict[StateKey, tuple[StateSetting, ...]]


def keep_states(
    cluster: Pacemaker, wanted: Element, own: Collection[StateKey] = ()
) -> tuple[list[SeparateEdit], list[StateSetting]]:
    """Gives `wanted`, which must be a copy, the cluster's states. Returns the edits that would set its own
    states, and the cluster's states that it would have ended. The settings in `own` stay as wanted."""
    actual, stated = (_by_key(state_settings(side)) for side in (cluster.configuration, wanted))
    objects = config_objects(wanted)
    model = Pacemaker(wanted, cluster.target, notation="cib")
    in_use = {key.name for side in (actual, stated) for key in side if _kind(side[key])}
    edits: list[SeparateEdit] = []
    kept: list[StateSetting] = []
    for key in actual | stated:
        before, after = actual.get(key, ()), stated.get(key, ())
        if key in own or not _concerns_existing(key, (*before, *after)[0], cluster, model):
            continue
        _replace(after, before, wanted, objects)
        if _meaning(before) == _meaning(after) or key.name not in in_use:
            continue
        was, becomes = _kind(before), _kind(after)
        if after and not (was or becomes):
            kept += _inherited_state(key, cluster)
        if key.name == TARGET_ROLE and key.owner.name and after and not becomes:
            if _is_held_back(key, cluster):
                edits.append(SeparateEdit(EditKind.START, key, before, after))
        elif becomes and (not was or (was, becomes) == (StateKind.UNPROMOTED, StateKind.STOPPED)):
            edits.append(SeparateEdit(EditKind.STATE, key, before, after))
        elif was:
            kept += before[:1]
        elif before and not after and _overrides_a_state(key, stated, model):
            edits.append(SeparateEdit(EditKind.STATE, key, before, after))
    _keep_disabled_monitors(cluster, model)
    return edits, kept


def keep_unknown_attributes(cluster: Pacemaker, wanted: Element) -> list[SeparateEdit]:
    """Gives `wanted`, which must be a copy, the cluster's values of the node attributes and of the
    properties that Pacemaker does not define. Returns the edits that would change or remove them."""
    actual, stated = (
        _by_key(_unknown_attributes(side)) for side in (cluster.configuration, wanted)
    )
    objects, edits = config_objects(wanted), []
    for key, before in actual.items():
        after = stated.get(key, ())
        is_known = not key.owner.name and is_defined_property(key.name, cluster.target)
        if not is_known and _texts(before) != _texts(after):
            _replace(after, before, wanted, objects)
            edits.append(SeparateEdit(EditKind.GUESS, key, before, after))
    return edits


def _unknown_attributes(configuration: Element) -> Iterator[StateSetting]:
    """Yields the properties and node attributes that an agent could have written, which are those in sets
    without a rule."""
    states = {setting.element for setting in state_settings(configuration)}
    for key, owner in config_objects(configuration).items():
        if key.section in ("nodes", "crm_config"):
            for nvset in owner.all("instance_attributes", "cluster_property_set"):
                if nvset.first("rule") is not None:
                    continue
                for pair in nvset.all("nvpair"):
                    if pair not in states and (name := pair.get("name")):
                        yield StateSetting(StateKey(key, name), nvset, pair)


def _by_key(settings: Iterator[StateSetting]) -> _Settings:
    by_key: _Settings = {}
    for setting in settings:
        by_key[setting.key] = (*by_key.get(setting.key, ()), setting)
    return by_key


def _kind(settings: tuple[StateSetting, ...]) -> StateKind | None:
    return next(filter(None, (setting.kind for setting in settings)), None)


def _texts(settings: tuple[StateSetting, ...]) -> list[str]:
    return [setting.value for setting in settings]


def _meaning(settings: tuple[StateSetting, ...]) -> object:
    """Returns a value that is equal for settings that set the same state, or that both set none."""
    if settings and not settings[0].key.name:
        location = settings[0].element
        role = (location.get("role") or "started").lower().replace("master", "promoted")
        rules = tuple(map(comparable_content, location.children))
        return location.get("rsc"), location.get("node"), role, rules
    return bool(settings), _kind(settings)


def _concerns_existing(
    key: StateKey, setting: StateSetting, cluster: Pacemaker, wanted: Pacemaker
) -> bool:
    """Returns whether a setting affects something that the cluster has and keeps. The states of a new
    resource, group or clone are simply a part of it, and those of a removed one leave with it."""
    if key.owner.section not in ("resources", "constraints"):
        return True
    name = key.owner.name if key.name else setting.element.get("rsc") or ""
    return name in wanted.resources and name in cluster.resources


def _is_held_back(key: StateKey, cluster: Pacemaker) -> bool:
    """Returns whether the resource's own or inherited target-role keeps it from running fully."""
    resource = cluster.resources.get(key.owner.name)
    role = resource.meta(TARGET_ROLE) if resource else None
    return role is not None and (role.value or "").lower() not in ("started", "promoted", "master")


def _inherited_state(key: StateKey, cluster: Pacemaker) -> Iterator[StateSetting]:
    """Yields the state that a resource has from its group, its clone or the defaults."""
    resource = cluster.resources.get(key.owner.name) if key.owner.section == "resources" else None
    setting = resource.meta(key.name) if resource else None
    if setting and (inherited := StateSetting(key, setting.set, setting.pair)).kind:
        yield inherited


def _overrides_a_state(key: StateKey, stated: _Settings, wanted: Pacemaker) -> bool:
    """Returns whether a resource would inherit a state of the wanted configuration without this setting."""
    resource = wanted.resources.get(key.owner.name) if key.owner.section == "resources" else None
    if resource is None:
        return False
    parents = (ObjectKey("resources", item.id) for item in resource.self_and_ancestors[1:])
    owners = (*parents, ObjectKey("rsc_defaults"))
    return any(_kind(stated.get(StateKey(owner, key.name), ())) for owner in owners)


def _replace(
    present: Collection[StateSetting],
    new: Collection[StateSetting],
    configuration: Element,
    objects: dict[ObjectKey, Element],
) -> None:
    """Puts copies of the `new` settings in the place of the `present` ones."""
    for setting in present:
        remove_setting(setting)
    for key, parent, element in new:
        if not key.name:
            section = next(configuration.all("constraints"))
            section.children = [*section.children, deep_copy(element)]
        elif owner := objects.get(key.owner):
            if not key.owner.name and owner not in configuration.children:
                configuration.children = [*configuration.children, owner]
            nvset = _set_for(owner, parent)
            nvset.children = [*nvset.children, deep_copy(element)]


def _set_for(owner: Element, original: Element) -> Element:
    """Returns the owner's set for a setting from the `original` set, and adds it if necessary."""
    plain = [
        nvset
        for nvset in owner.all(original.tag)
        if nvset.first("rule") is None and not nvset.get("id-ref")
    ]
    same = [nvset for nvset in plain if nvset.id == original.id]
    # Agents and tools find a property or a node attribute by the ID of its set.
    if fitting := same or (plain if original.tag == "meta_attributes" else []):
        return fitting[0]
    nvset = copy_without_children(original)
    owner.children = [nvset, *owner.children] if owner.tag == "bundle" else [*owner.children, nvset]
    return nvset


def _keep_disabled_monitors(cluster: Pacemaker, wanted: Pacemaker) -> None:
    """`pcs resource unmanage --monitor` also disables the monitors, which is a part of that state."""
    for primitive in cluster.primitives:
        managed = primitive.meta("is-managed")
        new = wanted.resources.get(primitive.id)
        if new is None or managed is None or values.boolean(managed.value or "") is not False:
            continue
        disabled = (
            op.attributes["enabled"]
            for op in primitive.element.walk()
            if op.tag == "op" and values.boolean(op.get("enabled") or "") is False
        )
        if value := next(disabled, None):
            for op in new.element.walk():
                if op.tag == "op" and op.get("name") == "monitor":
                    op.attributes["enabled"] = value
