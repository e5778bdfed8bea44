"""The names of meta attributes, and those that an agent requires of its clone."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache
from typing import NamedTuple

from hadoctor.finding import Fix
from hadoctor.model.pacemaker import options, values
from hadoctor.model.pacemaker.agent_info import plain
from hadoctor.model.pacemaker.agents import Need
from hadoctor.model.pacemaker.edits import add_pair, fix, set_value
from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import Setting

# Names of meta attributes, and of parameters that are probably meant as meta attributes.

PLACES = {
    "primitive": Place.RESOURCE,
    "group": Place.GROUP,
    "clone": Place.CLONE,
    "master": Place.CLONE,
    "bundle": Place.BUNDLE,
}
"""Where Pacemaker reads the meta attributes of a resource, by the kind of the resource."""
DEFAULTS = (Place.RESOURCE, Place.GROUP, Place.CLONE)
"""The places of options in rsc_defaults: each resource uses the ones that it knows."""


def meta_name(name: str, *, certain: bool = False) -> str | None:
    """The meta attribute that a parameter is by its name, also if it is written with `_`. Names of one word
    may be parameters, unless it is `certain` that the agent does not have them."""
    plain = name.replace("_", "-")
    return plain if plain in _names() and ("-" in plain or certain) else None


@cache
def _names() -> frozenset[str]:
    rows = (option for option in options.OPTIONS if option.place in DEFAULTS)
    return frozenset(name for row in rows for name in (row.name, *row.legacy))


def belongs_to_operations(name: str) -> bool:
    return name in ("timeout", "interval", "on-fail", "start-delay", "record-pending", "role")


# The settings that an agent requires of its clone, compared with those that the clone has.


class Unmet(NamedTuple):
    need: Need
    setting: Setting | None
    value: str
    """The effective value: that of the setting, or the default."""


def unmet(pacemaker: Pacemaker, resource: Resource) -> Iterator[Unmet]:
    clone = resource.clone
    if clone is None or clone.kind == "bundle":
        return
    for need in resource.traits.needs:
        names = (need.name, need.name.replace("promoted", "master"))
        waived = values.boolean(plain(resource.param(need.waived_by)))
        if (
            waived
            or resource.own_params.depends(need.waived_by)
            or any(map(clone.meta_depends, names))
        ):
            continue
        setting = clone.meta(names[0]) or clone.meta(names[1])
        value = _effective(pacemaker, need.name, setting)
        if value is not None and value not in need.values:
            yield Unmet(need, setting, value)


def _effective(pacemaker: Pacemaker, name: str, setting: Setting | None) -> str | None:
    if name == "notify":
        return "true" if values.boolean(plain(setting)) else "false"
    if setting is not None:
        number = values.integer(plain(setting))
        return None if number is None else str(number)
    if name == "clone-max":
        # A list with fewer than two nodes is probably incomplete.
        return str(len(pacemaker.nodes)) if len(pacemaker.nodes) > 1 else None
    return "1"


def set_meta(clone: Resource, name: str, value: str) -> Fix:
    """Sets a meta attribute on the clone itself."""
    setting, sets = clone.own_meta.get(name), clone.own_meta.sets
    edit = add_pair(sets[0], name, value) if sets else None
    return fix(f"set {name}={value}", set_value(setting.pair, "value", value) if setting else edit)
