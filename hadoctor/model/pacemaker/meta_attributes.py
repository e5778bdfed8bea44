"""Names of meta attributes, and of parameters that are probably meant as meta attributes."""

from __future__ import annotations

from functools import cache

from hadoctor.model.pacemaker import options
from hadoctor.model.pacemaker.option import Place

PLACE_BY_KIND = {
    "primitive": Place.RESOURCE,
    "group": Place.GROUP,
    "clone": Place.CLONE,
    "master": Place.CLONE,
    "bundle": Place.BUNDLE,
}
"""Where Pacemaker reads the meta attributes of a resource, by the kind of the resource."""
RSC_DEFAULTS_PLACES = (Place.RESOURCE, Place.GROUP, Place.CLONE)
"""The places whose options may be in rsc_defaults. Each resource uses the defaults that apply to its
kind."""


def as_meta_attribute(name: str, *, certain: bool = False) -> str | None:
    """Returns the meta attribute that a parameter is named like, even with `_` for `-`; otherwise None.

    A name of one word, such as `priority`, may be a real parameter of the agent. It counts only if
    `certain` is true, which means that the agent is known not to have this parameter."""
    dashed = name.replace("_", "-")
    return dashed if dashed in _meta_attribute_names() and ("-" in dashed or certain) else None


@cache
def _meta_attribute_names() -> frozenset[str]:
    rows = (option for option in options.OPTIONS if option.place in RSC_DEFAULTS_PLACES)
    return frozenset(name for row in rows for name in (row.name, *row.old_names))


def belongs_to_operations(name: str) -> bool:
    """Returns whether `name` is an attribute of operations rather than of resources."""
    return name in ("timeout", "interval", "on-fail", "start-delay", "record-pending", "role")
