"""Builds the page of an option of Pacemaker, such as `stonith-enabled`, `meta.target-role` or
`op.timeout`."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.model.pacemaker.option import OptionType, PacemakerOption, Place
from hadoctor.model.pacemaker.options import OPTIONS as PACEMAKER_OPTIONS
from hadoctor.model.pacemaker.options.retired import REPLACEMENTS
from hadoctor.target import PACEMAKER_TARGETS, release_range

# Where an option is set (its place), by the word before the dot in a path such as `meta.target-role`.
_PLACES = {place.value: place for place in Place} | {
    "rsc_defaults": Place.RESOURCE,
    "op_defaults": Place.OPERATION,
    "params": Place.FENCE,
}
_PLACE_DESCRIPTIONS = {
    Place.PROPERTY: "a cluster property",
    Place.RESOURCE: "a resource meta-attribute (set it in rsc_defaults to apply it to all resources)",
    Place.GROUP: "a group meta-attribute",
    Place.CLONE: "a clone meta-attribute",
    Place.BUNDLE: "a bundle meta-attribute",
    Place.CONTAINER: "an attribute of a bundle's container",
    Place.NETWORK: "an attribute of a bundle's network",
    Place.PORT_MAPPING: "an attribute of a bundle's port-mapping",
    Place.STORAGE_MAPPING: "an attribute of a bundle's storage-mapping",
    Place.OPERATION: "an operation attribute (set it in op_defaults to apply it to all operations)",
    Place.FENCE: "a parameter that all fence devices support",
    Place.NODE: "a node attribute",
}
_UNITS = "a number with an optional unit (us, ms, s, m or h; the default is seconds)"
_TYPE_DESCRIPTIONS = {
    OptionType.BOOLEAN: "true, on, yes, y, 1, false, off, no, n or 0 (case-insensitive)",
    OptionType.SCORE: "a whole number or INFINITY (equal to 1000000), with an optional + or - sign",
    OptionType.INTERVAL: f"{_UNITS}, or an ISO 8601 duration such as PT5M",
    OptionType.TIMEOUT: _UNITS,
    OptionType.SIGNED_TIMEOUT: f"{_UNITS}, or a negative number for an automatic value",
    OptionType.PERCENTAGE: "a whole number followed by %",
    OptionType.PORT: "a port number from 0 to 65535",
    OptionType.DATE: "a date in ISO 8601 format",
}


def pacemaker_pages(word: str) -> Iterator[str]:
    place = _PLACES.get(word)
    if place is not None and any(option.place is place for option in PACEMAKER_OPTIONS):
        yield _join_lines(_place_page(word, place))
    rows = find_pacemaker(word)
    for path in dict.fromkeys(row.path for row in rows):
        yield _join_lines(_pacemaker_page(path, [row for row in rows if row.path == path]))
    if not rows:
        for (place, name), instead in REPLACEMENTS.items():
            if _names_option(word, place, name):
                path = name if place is Place.PROPERTY else f"{place.value}.{name}"
                yield _join_lines(
                    (path, f"  has no effect since pacemaker 2 (use {instead} instead)")
                )


def _place_page(word: str, place: Place) -> Iterator[str]:
    """Yields a page that lists all options of a place, such as all cluster properties. If an option has
    several rows, the last one is used, which is for the newest releases."""
    yield f"{word}: {_PLACE_DESCRIPTIONS[place]}"
    rows = {option.name: option for option in PACEMAKER_OPTIONS if option.place is place}
    width = max(map(len, rows))
    for name, row in rows.items():
        yield f"  {name:{width}}  {row.meaning}"


def find_pacemaker(word: str) -> list[PacemakerOption]:
    """Returns the rows of the option table for a path, or for a name in any place. Legacy names match
    too."""
    return [
        option
        for option in PACEMAKER_OPTIONS
        if any(_names_option(word, option.place, n) for n in (option.name, *option.old_names))
    ]


def pacemaker_words() -> Iterator[str]:
    """Yields the Pacemaker words that have a page: names, then paths."""
    yield from dict.fromkeys(
        n for option in PACEMAKER_OPTIONS for n in (option.name, *option.old_names)
    )
    yield from dict.fromkeys(option.path for option in PACEMAKER_OPTIONS)
    yield from (
        word
        for word, place in _PLACES.items()
        if any(option.place is place for option in PACEMAKER_OPTIONS)
    )
    yield from (name for _, name in REPLACEMENTS)


def _names_option(word: str, place: Place, name: str) -> bool:
    """Returns whether `word` is the option `name`, either alone or with a prefix for its place."""
    prefix, dot, suffix = word.partition(".")
    return word == name or bool(dot and _PLACES.get(prefix) is place and suffix == name)


def _pacemaker_page(path: str, rows: list[PacemakerOption]) -> Iterator[str]:
    yield path
    yield f"  {_PLACE_DESCRIPTIONS[rows[0].place]}"
    previous = ("", "")
    for row in rows:
        if len(rows) > 1:
            yield f"  pacemaker {release_range(row.since, row.until)}:"
        margin = "    " if len(rows) > 1 else "  "
        if (row.meaning, row.note) != previous:
            yield margin + row.meaning
            if row.note:
                yield margin + row.note
            previous = (row.meaning, row.note)
        yield from (margin + line for line in _option_details(row))
    renamed = [
        option
        for option in PACEMAKER_OPTIONS
        if option.place is rows[0].place and rows[0].name in option.old_names
    ]
    if renamed:
        when = f" in pacemaker {renamed[0].since}" if renamed[0].since else ""
        yield f"  renamed to {renamed[0].name}{when}, but the old name is still accepted"
    elif len(rows) == 1 and (rows[0].since or rows[0].until):
        yield f"  available in: pacemaker {release_range(rows[0].since, rows[0].until)}"
    supported = [
        name
        for name, target in PACEMAKER_TARGETS.items()
        if any(row.applies_to(target) for row in (*rows, *renamed))
    ]
    if len(supported) < len(PACEMAKER_TARGETS):
        yield f"  applies to --target pacemaker={'|'.join(supported)} (unknown and ignored on other targets)"


def _option_details(row: PacemakerOption) -> Iterator[str]:
    if row.words:
        yield f"allowed values: {', '.join(row.words)}"
    else:
        yield f"allowed values: {_TYPE_DESCRIPTIONS.get(row.type, row.type.value)}"
    if row.default:
        yield f"default: {row.default}"
    if row.value_if_invalid:
        yield f"an invalid value is treated as {row.value_if_invalid}"
    if row.old_names:
        warned = ", with a warning" if row.warns_of_old_names else ""
        yield f"old name (still accepted{warned}): {', '.join(row.old_names)}"
    if row.deprecated_since:
        yield f"deprecated since pacemaker {row.deprecated_since}"
    if row.is_set_by_cluster:
        yield "set automatically by the cluster"
    if row.is_for_experts:
        yield "advanced option: the Pacemaker developers recommend that most users do not change it"


def _join_lines(lines: Iterator[str] | tuple[str, ...]) -> str:
    return "".join(line + "\n" for line in lines)
