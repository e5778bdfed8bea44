"""All options of Pacemaker, and functions that look them up.

The tables are in `cluster`, `fencing`, `resource`, `bundle`, `operation` and `node`; `retired` has the
options that no release reads. They come from the daemons' own meta-data (2.1.5) and the sources of
2.1.10 and 3.0.2. Differences between releases were tested on those releases.

A row describes one option in a range of releases."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from types import MappingProxyType

from hadoctor.model.pacemaker.option import PacemakerOption, Place
from hadoctor.model.pacemaker.options import cluster, fencing
from hadoctor.model.pacemaker.options.bundle import BUNDLE_OPTIONS
from hadoctor.model.pacemaker.options.node import NODE_OPTIONS
from hadoctor.model.pacemaker.options.operation import OPERATION_OPTIONS
from hadoctor.model.pacemaker.options.resource import CLONE_OPTIONS, GROUP_OPTIONS, RESOURCE_OPTIONS
from hadoctor.model.pacemaker.options.retired import REPLACEMENTS
from hadoctor.spelling import suggest
from hadoctor.target import DEFAULT_TARGETS, Target

OPTIONS: tuple[PacemakerOption, ...] = (
    *cluster.OPTIONS,
    *fencing.OPTIONS,
    *RESOURCE_OPTIONS,
    *GROUP_OPTIONS,
    *CLONE_OPTIONS,
    *BUNDLE_OPTIONS,
    *OPERATION_OPTIONS,
    *NODE_OPTIONS,
)

_VALID_PLACES = {
    Place.GROUP: (Place.GROUP, Place.RESOURCE),
    Place.CLONE: (Place.CLONE, Place.RESOURCE),
    Place.BUNDLE: (Place.RESOURCE,),
}
"""The places whose options are valid on a group, clone or bundle. They include the options of a resource,
because the resources inside inherit the meta attributes of their container."""


@cache
def _options_by_name(place: Place, pacemaker: Target) -> Mapping[str, PacemakerOption]:
    """Returns the options that a release reads at a place, by their current and older names. A current name
    overrides an equal older name of another option."""
    rows = [
        row
        for source in _VALID_PLACES.get(place, (place,))
        for row in OPTIONS
        if row.place is source
    ]
    known = [row for row in rows if row.applies_to(pacemaker)]
    by_name = {legacy: row for row in known for legacy in row.old_names}
    for row in reversed(known):
        by_name[row.name] = row
    return MappingProxyType(by_name)


def option(
    place: Place, name: str, pacemaker: Target = DEFAULT_TARGETS.pacemaker
) -> PacemakerOption | None:
    """Returns the option with this name, or with this older name if that still works.

    None means that the release stores the name but ignores it."""
    row = _options_by_name(place, pacemaker).get(name)
    # All node attributes that begin with `#health` share one row.
    if row is None and place is Place.NODE and name.startswith("#health"):
        return _options_by_name(place, pacemaker)["#health"]
    return row


def names(place: Place, pacemaker: Target = DEFAULT_TARGETS.pacemaker) -> tuple[str, ...]:
    """Returns the current names of the options that a release reads at a place."""
    return tuple(
        name for name, row in _options_by_name(place, pacemaker).items() if name == row.name
    )


@cache
def property_names(
    name: str, pacemaker: Target = DEFAULT_TARGETS.pacemaker, *, translated: bool = False
) -> tuple[str, ...]:
    """Returns all names under which a release reads a cluster property, in order of precedence.

    `name` is any name that the property ever had. `translated` means that the CIB has a schema before 3.0,
    so that Pacemaker itself renames the oldest names."""
    all_names = (
        name,
        *(
            alias
            for row in definitions_in_all_releases(Place.PROPERTY, name)
            for alias in (row.name, *row.old_names)
        ),
    )
    current = next(
        filter(None, (option(Place.PROPERTY, alias, pacemaker) for alias in all_names)), None
    )
    accepted = (current.name, *current.old_names) if current else (name,)
    # The oldest names, such as `stonith_enabled`, work only in a translated CIB.
    older = (
        old
        for (place, old), new in REPLACEMENTS.items()
        if place is Place.PROPERTY and new in accepted
    )
    return (*accepted, *older) if translated else accepted


def suggest_option(
    place: Place, name: str, pacemaker: Target = DEFAULT_TARGETS.pacemaker
) -> str | None:
    """Returns the name that was probably meant. It first tries other case and `-` for `_`, then a typo."""
    table = _options_by_name(place, pacemaker)
    normalized = name.lower().replace("_", "-")
    equivalent = next(
        (known for known in table if known.lower().replace("_", "-") == normalized), None
    )
    suggestion = equivalent if equivalent is not None else suggest(name, list(table))
    return None if suggestion is None else table[suggestion].name


def places_with_option(
    name: str, pacemaker: Target = DEFAULT_TARGETS.pacemaker
) -> tuple[Place, ...]:
    """Returns the places that have an option of this name, e.g. operations for a `timeout` that was set on
    a resource."""
    known = (
        row for row in OPTIONS if name in (row.name, *row.old_names) and row.applies_to(pacemaker)
    )
    return tuple(dict.fromkeys(row.place for row in known))


def definitions_in_all_releases(place: Place, name: str) -> tuple[PacemakerOption, ...]:
    """Returns the definitions of an option in all releases. They explain a name that the target release does
    not know."""
    return _rows_by_name(place).get(name, ())


@cache
def _rows_by_name(place: Place) -> Mapping[str, tuple[PacemakerOption, ...]]:
    by_name: dict[str, tuple[PacemakerOption, ...]] = {}
    for row in OPTIONS:
        if row.place is place:
            for name in dict.fromkeys((row.name, *row.old_names)):
                by_name[name] = (*by_name.get(name, ()), row)
    return MappingProxyType(by_name)


def replacement_for(place: Place, name: str) -> str | None:
    """Returns what to write instead of a name that no release reads any more."""
    return REPLACEMENTS.get((place, name))
