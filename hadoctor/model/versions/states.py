"""Finds the states that an operator sets in a configuration: a standby, maintenance, an unmanaged, stopped
or unpromoted resource, and the constraint of a move.

Pacemaker stores them beside the lasting settings, but somebody may rely on them right now."""

from __future__ import annotations

from collections.abc import Iterator
from enum import Enum
from typing import NamedTuple

from hadoctor.model.cib.element_copies import deep_copy
from hadoctor.model.pacemaker import values
from hadoctor.model.versions.parts import ObjectKey, config_objects
from hadoctor.syntax.element import Element

TARGET_ROLE = "target-role"
_MOVE_PREFIXES = ("cli-prefer-", "cli-ban-", "cli-standby-", "hadoctor-drill-")
_RESOURCE_SETTINGS = "meta_attributes", (TARGET_ROLE, "is-managed", "maintenance")
_SETTINGS_BY_SECTION = {
    "nodes": ("instance_attributes", ("standby", "maintenance")),
    "crm_config": ("cluster_property_set", ("maintenance-mode", "stop-all-resources")),
    "resources": _RESOURCE_SETTINGS,
    "rsc_defaults": _RESOURCE_SETTINGS,
}
"""The tag of the sets that can have a state, and the names of its settings."""


class StateKind(Enum):
    """The values are those in JSON."""

    STANDBY = "standby"
    MAINTENANCE = "maintenance"
    UNMANAGED = "unmanaged"
    STOPPED = "stopped"
    UNPROMOTED = "unpromoted"
    MOVE = "move"


_DESCRIPTIONS = {
    StateKind.STANDBY: "{} is in standby",
    StateKind.MAINTENANCE: "{} is in maintenance mode",
    StateKind.UNMANAGED: "{} is unmanaged",
    StateKind.STOPPED: "{} is stopped",
    StateKind.UNPROMOTED: "{} is unpromoted",
    StateKind.MOVE: "a move has left the constraint {}",
}
_TEMPORARY_NAMES = ("standby", "maintenance", "maintenance-mode", "")
_KIND_BY_SWITCH = {
    ("standby", True): StateKind.STANDBY,
    ("maintenance", True): StateKind.MAINTENANCE,
    ("maintenance-mode", True): StateKind.MAINTENANCE,
    ("is-managed", False): StateKind.UNMANAGED,
    ("stop-all-resources", True): StateKind.STOPPED,
}
_KIND_BY_ROLE = {
    "stopped": StateKind.STOPPED,
    "unpromoted": StateKind.UNPROMOTED,
    "slave": StateKind.UNPROMOTED,
}


class StateKey(NamedTuple):
    """Identifies a setting that can hold a state."""

    owner: ObjectKey
    name: str = ""
    """Empty if the owner itself is the state, as the constraint of a move is."""

    @property
    def subject(self) -> str:
        """Returns the node, resource or constraint that it is about, for a sentence."""
        return self.owner.name or (
            "the cluster" if self.name == "maintenance-mode" else "every resource"
        )


class StateSetting(NamedTuple):
    """A setting that holds a state, or that says that there is none, such as `standby=off`."""

    key: StateKey
    parent: Element
    element: Element

    @property
    def value(self) -> str:
        return self.element.get("value") or ""

    @property
    def kind(self) -> StateKind | None:
        """Returns the state that it sets; None if it sets none."""
        return state_kind(self.key.name, self.value) if self.key.name else StateKind.MOVE


def state_kind(name: str, value: str) -> StateKind | None:
    if name == TARGET_ROLE:
        return _KIND_BY_ROLE.get(value.lower())
    is_true = values.boolean(value)
    return None if is_true is None else _KIND_BY_SWITCH.get((name, is_true))


def describe_state(kind: StateKind, key: StateKey) -> str:
    return _DESCRIPTIONS[kind].format(key.subject)


def state_settings(configuration: Element) -> Iterator[StateSetting]:
    """Yields the settings in the order of the text. A set with a rule is left out, because no operator's
    command writes one: it is a lasting setting, such as a weekly maintenance window."""
    for key, owner in config_objects(configuration).items():
        tag, names = _SETTINGS_BY_SECTION.get(key.section, ("", ()))
        for nvset in owner.all(tag):
            if nvset.first("rule") is None:
                for pair in nvset.all("nvpair"):
                    if (name := pair.get("name") or "") in names:
                        yield StateSetting(StateKey(key, name), nvset, pair)
    for section in configuration.all("constraints"):
        for location in section.all("rsc_location"):
            if location.id.startswith(_MOVE_PREFIXES):
                key = ObjectKey("constraints", location.id)
                yield StateSetting(StateKey(key), section, location)


def remove_setting(setting: StateSetting) -> None:
    """Removes a setting from its configuration, which must be a copy."""
    parent = setting.parent
    parent.children = [child for child in parent.children if child is not setting.element]


def without_temporary_states(configuration: Element) -> Element:
    """Returns a copy without standbys, maintenance and moves, and without the settings that have ended
    them. A set may be empty afterwards."""
    copy = deep_copy(configuration)
    for setting in list(state_settings(copy)):
        if setting.key.name in _TEMPORARY_NAMES:
            remove_setting(setting)
    return copy
