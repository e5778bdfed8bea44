"""Builds the pages of `hadoctor explain`, for the options of `corosync` and `pacemaker` and for
`agents`."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator, Mapping
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

from hadoctor.model.option import Kind, Option
from hadoctor.model.options import OPTIONS
from hadoctor.model.pacemaker.agents import (
    ALIASES,
    Agent,
    AgentAction,
    AgentTraits,
    Parameter,
    agent,
    names,
    releases,
    traits,
)
from hadoctor.model.pacemaker.option import OptionType, PacemakerOption, Place
from hadoctor.model.pacemaker.options import OPTIONS as PACEMAKER_OPTIONS
from hadoctor.model.pacemaker.options.resource import REPLACEMENTS
from hadoctor.model.reload import describe_needs
from hadoctor.source import suggest
from hadoctor.target import COROSYNC_TARGETS, PACEMAKER_TARGETS, release_range
from hadoctor.util.compat import list_folder, read_text, tomllib

_MIN_PREFIX = 5
"""The minimum length of a prefix from which a word is suggested."""


def explain_text(word: str) -> str:
    """Returns the pages for all meanings of the word, or an empty string if it is unknown."""
    word = word.strip()
    pages = [*section_pages(word), *pacemaker_pages(word), *agent_pages(word)]
    rows = find_corosync(word)
    if rows:
        pages.insert(0, corosync_text(rows))
    return "\n".join(pages)


def known_words() -> list[str]:
    """Returns all words that have a page."""
    return [*corosync_words(), *pacemaker_words(), *agent_words()]


def suggest_word(word: str) -> str | None:
    """Returns the known word that was probably meant, or None."""
    candidates = known_words()
    longer = [
        name
        for name in candidates
        if len(word) >= _MIN_PREFIX and name.lower().startswith(word.lower())
    ]
    if longer:
        return min(longer, key=len)
    return suggest(word, candidates) or suggest(word.rpartition(".")[2], candidates)


KEY_WIDTH = 27
"""The width of the key column on the page of a section. A few keys are longer."""
_PATH_INDEX = re.compile(r"\.\d+(?=\.|$)")
"""Matches the number of a node or link in a path, such as the `.0` in `nodelist.node.0.name`."""
# The paths of all sections: every proper prefix of an option's path.
_SECTIONS = tuple(
    dict.fromkeys(
        ".".join(parts[:depth])
        for parts in (option.path.split(".") for option in OPTIONS)
        for depth in range(1, len(parts))
    )
)


def find_corosync(text: str) -> list[Option]:
    """Returns the rows of the option table for a path, or for a key in any section.

    Numbers of links and nodes are ignored: nodelist.node.0.ring1_addr means nodelist.node.ringX_addr."""
    path = _PATH_INDEX.sub("", text.strip().strip("."))
    path = re.sub(r"\bring\d+_addr$", "ringX_addr", path)
    path = re.sub(r"\bexec_(?!NAME)\w+$", "exec_NAME", path)
    rows = [option for option in OPTIONS if option.path == path]
    return rows or [option for option in OPTIONS if option.key == path]


def section_pages(word: str) -> Iterator[str]:
    """Yields a page for each section with this path or name, listing its options and subsections."""
    path = _PATH_INDEX.sub("", word.strip().strip("."))
    for name in _SECTIONS:
        if path in (name, name.rpartition(".")[2]):
            yield "".join(line + "\n" for line in _section_page(name))


def _section_page(path: str) -> Iterator[str]:
    # Of an option with several rows, the last one is for the newest releases.
    rows = {option.key: option for option in OPTIONS if option.path.rpartition(".")[0] == path}
    inside = [name for name in _SECTIONS if name.startswith(f"{path}.")]
    yield f"section {path}"
    if inside:
        yield f"  sections in it: {', '.join(inside)}"
    for key, row in rows.items():
        if not row.why_ignored:
            yield f"  {key:{KEY_WIDTH}}  {row.meaning}"
    ignored = [key for key, row in rows.items() if row.why_ignored]
    if ignored:
        yield f"  without effect in the newest release: {', '.join(ignored)}"


def corosync_words() -> Iterator[str]:
    """Yields the corosync words that have a page: sections, paths, then keys."""
    yield from _SECTIONS
    yield from dict.fromkeys(option.path for option in OPTIONS)
    yield from sorted({option.key for option in OPTIONS})


def corosync_text(rows: list[Option]) -> str:
    paths = list(dict.fromkeys(row.path for row in rows))
    return "\n".join("".join(line + "\n" for line in _corosync_page(rows, path)) for path in paths)


def _corosync_page(rows: list[Option], path: str) -> Iterator[str]:
    versions = [row for row in rows if row.path == path]
    yield path
    meaning = ""
    for row in versions:
        if len(versions) > 1:
            yield f"  corosync {release_range(row.since, row.until)}:"
        margin = "    " if len(versions) > 1 else "  "
        if row.meaning != meaning:
            yield margin + row.meaning
            meaning = row.meaning
        if row.why_ignored:
            yield f"{margin}no effect: {row.why_ignored}"
        yield f"{margin}takes: {_describe_values(row)}"
        if row.default:
            default = f"{row.default} {row.unit}" if row.default.isdigit() else row.default
            yield f"{margin}default: {default.strip()}"
        if row.transports:
            yield f"{margin}counts for transport: {row.transports.replace(' ', ', ')}"
        if not row.why_ignored:
            yield f"{margin}a change needs: {describe_needs(row)}"
    if len(versions) == 1 and (versions[0].since or versions[0].until):
        yield f"  known to: corosync {release_range(versions[0].since, versions[0].until)}"
    supported = [
        name
        for name, target in COROSYNC_TARGETS.items()
        if any(row.applies_to(target) for row in versions)
    ]
    if len(supported) < len(COROSYNC_TARGETS):
        yield f"  for --target corosync={'|'.join(supported)}; an unknown, ignored key for the others"
    yield f"  source: {versions[-1].source}"


def _describe_values(row: Option) -> str:
    if row.words:
        words = ", ".join(row.words)
        other_values = {
            "load": "anything else is refused",
            "start": "with anything else the daemon does not start",
        }
        return f"{words} ({other_values.get(row.rejection_stage, 'anything else silently means the default')})"
    bounds = row.kind.bounds
    if bounds is None:
        labels = {Kind.ADDRESS: "an address or a host name", Kind.PATH: "a path"}
        return labels.get(row.kind, "0..63 or a symbolic name" if row.kind is Kind.DSCP else "text")
    low = bounds[0] if row.low is None else row.low
    high = bounds[1] if row.high is None else row.high
    return f"a whole number {low}..{high}" + (f" in {row.unit}" if row.unit else "")


# Where an option is set (its place), by the word before the dot in a path such as `meta.target-role`.
_PLACES = {place.value: place for place in Place} | {
    "rsc_defaults": Place.RESOURCE,
    "op_defaults": Place.OPERATION,
    "params": Place.FENCE,
}
_PLACE_DESCRIPTIONS = {
    Place.PROPERTY: "a cluster property",
    Place.RESOURCE: "a meta-attribute of resources; in rsc_defaults for all",
    Place.GROUP: "a meta-attribute of groups",
    Place.CLONE: "a meta-attribute of clones",
    Place.BUNDLE: "a meta-attribute of bundles",
    Place.CONTAINER: "an attribute of the container of a bundle",
    Place.NETWORK: "an attribute of the network of a bundle",
    Place.PORT_MAPPING: "an attribute of a port-mapping of a bundle",
    Place.STORAGE_MAPPING: "an attribute of a storage-mapping of a bundle",
    Place.OPERATION: "an attribute of operations; in op_defaults for all",
    Place.FENCE: "a parameter of every fence device",
    Place.NODE: "a node attribute",
}
_UNITS = "a number with s, ms, us, m or h; seconds without"
_TYPE_DESCRIPTIONS = {
    OptionType.BOOLEAN: "true, on, yes, y, 1, false, off, no, n or 0, in any case",
    OptionType.SCORE: "a whole number or INFINITY, with + or -; INFINITY is 1000000",
    OptionType.INTERVAL: f"{_UNITS}; or an ISO 8601 duration such as PT5M",
    OptionType.TIMEOUT: _UNITS,
    OptionType.SIGNED_TIMEOUT: f"{_UNITS}; a negative number means automatic",
    OptionType.PERCENTAGE: "a whole number and %",
    OptionType.PORT: "a port, 0..65535",
    OptionType.DATE: "a date, ISO 8601",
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
                    (path, f"  no effect since pacemaker 2; write instead: {instead}")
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
    if len(rows) == 1 and (rows[0].since or rows[0].until):
        yield f"  known to: pacemaker {release_range(rows[0].since, rows[0].until)}"
    supported = [
        name
        for name, target in PACEMAKER_TARGETS.items()
        if any(row.applies_to(target) for row in rows)
    ]
    if len(supported) < len(PACEMAKER_TARGETS):
        yield f"  for --target pacemaker={'|'.join(supported)}; an unknown, ignored name for the others"


def _option_details(row: PacemakerOption) -> Iterator[str]:
    if row.words:
        yield f"takes: {', '.join(row.words)}"
    else:
        yield f"takes: {_TYPE_DESCRIPTIONS.get(row.type, row.type.value)}"
    if row.default:
        yield f"default: {row.default}"
    if row.value_if_invalid:
        yield f"a value that cannot be read counts as: {row.value_if_invalid}"
    if row.old_names:
        warned = ", with a warning" if row.warns_of_old_names else ""
        yield f"older name, still read{warned}: {', '.join(row.old_names)}"
    if row.deprecated_since:
        yield f"deprecated from {row.deprecated_since} on"
    if row.is_set_by_cluster:
        yield "written by the cluster itself"
    if row.is_for_experts:
        yield "its authors advise to leave it alone unless you know why"


def _join_lines(lines: Iterator[str] | tuple[str, ...]) -> str:
    return "".join(line + "\n" for line in lines)


_ACTIONS_FOR_TOOLS = ("meta-data", "metadata", "validate-all")
"""The actions that only tools call, which the page leaves out."""
_WIDTH = 92


def agent_pages(word: str) -> Iterator[str]:
    # A word with two colons is a full name already: `class:provider:type`.
    for name in [word] if word.count(":") == 2 else _matches(word):
        metadata = agent(*_split_name(name))
        if metadata is not None:
            yield "".join(line + "\n" for line in _agent_page(metadata))


def _matches(word: str) -> Iterator[str]:
    """Yields the full names of the matching agents. Aliases are left out, as the page of the original lists
    them."""
    for name in names():
        cls, _, type = _split_name(name)
        if word in (type, f"{cls}:{type}") and name not in ALIASES:
            yield name


def _split_name(name: str) -> tuple[str, str, str]:
    """Returns the class, provider and type of an agent name."""
    cls, *provider, type = name.split(":")
    return cls, "".join(provider), type


def agent_words() -> Iterator[str]:
    """Yields the agent names that have a page: types, then full names."""
    known = list(names())
    yield from dict.fromkeys(name.rpartition(":")[2] for name in known)
    yield from known


def _agent_page(metadata: Agent) -> Iterator[str]:
    original = metadata.copied_from or metadata.name
    description = description_of(original)
    yield metadata.name
    if description.summary:
        yield f"  {description.summary}"
    if metadata.is_presumed_copy:
        yield f"  unknown provider: this page describes {original}, and a copy may differ"
    elif metadata.copied_from:
        yield f"  the same agent as {original}"
    yield from (
        f"  also shipped as {alias}" for alias in ALIASES if ALIASES[alias] == metadata.name
    )
    yield from _requirements(traits(original))
    if metadata.promotable:
        yield "  can be promoted"
    if metadata.migratable:
        yield "  can move without a stop (allow-migrate)"
    if metadata.unfencing:
        yield "  turns nodes on before they may do anything (unfencing)"
    parameters = [
        parameter for parameter in metadata.parameters.values() if not parameter.deprecated
    ]
    if parameters:
        yield "  parameters:"
        width = max(len(parameter.name) for parameter in parameters)
        for parameter in parameters:
            yield f"    {parameter.name:{width}}  {summarize_parameter(parameter)}"
            if meaning := description.of(parameter.name):
                yield from (f"        {line}" for line in textwrap.wrap(meaning, _WIDTH))
    old = [parameter.name for parameter in metadata.parameters.values() if parameter.deprecated]
    if old:
        yield f"  deprecated parameters: {', '.join(old)}"
    actions = [action for action in metadata.actions if action.name not in _ACTIONS_FOR_TOOLS]
    if actions:
        yield "  actions, with the advised times:"
        yield from (f"    {_format_action(action)}" for action in actions)
    for release in releases(*_split_name(metadata.name)):
        file = f" ({' '.join(release.source.split())})" if release.source else ""
        yield f"  source: meta-data of {release.package}{file}"


def _requirements(agent_traits: AgentTraits) -> Iterator[str]:
    if agent_traits.required_clone_kind:
        yield f"  must run as a {agent_traits.required_clone_kind}"
    for need in agent_traits.clone_requirements:
        waived = f", or {need.waiver_parameter} is set" if need.waiver_parameter else ""
        yield f"  refuses to run unless the clone's {need.name} is {' or '.join(need.allowed_values)}{waived}"
    if agent_traits.monitor == "forbidden":
        yield "  must not have a recurring monitor"


def summarize_parameter(parameter: Parameter) -> str:
    parts = [parameter.type or "text"]
    if parameter.words:
        parts = [" | ".join(parameter.words)]
    if parameter.required:
        parts.append("required")
    if parameter.unique:
        parts.append("unique")
    if parameter.default:
        parts.append("default " + parameter.default.replace("\n", " "))
    if parameter.since:
        parts.append(f"since {parameter.since}")
    if parameter.obsoletes:
        parts.append(f"once {parameter.obsoletes}")
    return ", ".join(parts)


def _format_action(action: AgentAction) -> str:
    parts = [action.name]
    for name in ("role", "interval", "timeout", "depth"):
        value = getattr(action, name)
        if value and not (name == "depth" and value == "0"):
            parts.append(f"{name} {value}")
    return " ".join(parts)


class AgentDescription(NamedTuple):
    summary: str
    parameters: Mapping[str, str]
    """The description of each parameter, by its name or a shell pattern."""

    def of(self, parameter: str) -> str:
        """Returns the description of a parameter, or an empty string."""
        texts = [text for name, text in self.parameters.items() if fnmatchcase(parameter, name)]
        return texts[-1] if texts else ""


def description_of(agent: str) -> AgentDescription:
    """Returns the description of the agent with this full name. It is empty if the agent has none."""
    summary, parameters = "", dict[str, str]()
    for entry in description_entries():
        if any(fnmatchcase(agent, name) for name in entry["names"]):
            summary = entry.get("summary", summary)
            parameters |= entry.get("parameters", {})
    return AgentDescription(summary, parameters if summary else {})


@cache
def description_entries() -> tuple[Mapping[str, Any], ...]:
    folder = Path(__file__).with_name("descriptions")
    texts = (read_text(str(folder / n)) for n in list_folder(str(folder)) if n.endswith(".toml"))
    return tuple(entry for text in texts for entry in tomllib.loads(text)["agents"])
