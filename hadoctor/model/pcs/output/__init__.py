"""Reads what `pcs config` and its parts print. One tolerant reader serves all releases.

outline       which line belongs to which, even if the indentation is lost
building      what the readers of all sections need: attributes, lists of settings, rules
resources     resources, groups, clones and bundles
constraints   constraints
sections      nodes, properties, defaults, fencing levels, tags, alerts and ACLs
load          which commands a paste shows, and whether that is the whole configuration
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from typing import NamedTuple

from hadoctor.finding import Unchecked
from hadoctor.model.pacemaker.pacemaker import Hidden
from hadoctor.model.pcs.output import sections
from hadoctor.model.pcs.output.outline import (
    RESOURCES,
    Builder,
    Entry,
    Reader,
    kind_of,
    parse_outline,
    unexpected,
    words,
)
from hadoctor.model.pcs.output.sections import add_resource
from hadoctor.model.refusal import MOST_REFUSALS
from hadoctor.source import Source, Span
from hadoctor.syntax.derived import MARK, Remark
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Line, Typed, lines
from hadoctor.target import Targets

# Loads a paste with the outputs of one or more commands.

_NOTHING = (
    r"No \w+ (?:set|defined)\Z|NO \w+ \w+ configured|ACLs are |UID/GID:|(?:Deprecation )?Warning: "
)
_TOPIC = (
    r"config|constraint|property|tag|alert|acl|node (?:attribute|utilization)"
    r"|(?:resource|stonith) (?:config|show|--full|level|(?:op )?defaults)"
)
_CHANGES = (
    r" (?:add|create|update|set|unset|remove|delete|clear|prefers|avoids|rule|then)\b(?! *$)|\w=\S"
)
_HEADINGS = {
    # What pcs prints for these commands has no heading.
    "resource defaults": "Resources Defaults",
    "resource op defaults": "Operations Defaults",
    "tag": "Tags",
}
_LISTS = {"Resources": "resources", "Fencing Levels": "fencing-topology", "Alerts": "alerts"}
_READERS: dict[str, tuple[str, Reader]] = {
    **dict.fromkeys(RESOURCES, ("resources", add_resource)),
    "Pacemaker Nodes": ("nodes", sections.add_nodes),
    **dict.fromkeys(
        ("Node Attributes", "Node Utilization", "Node"), ("nodes", sections.add_node_lists)
    ),
    "Cluster Properties": ("crm_config", sections.add_options),
    "Resources Defaults": ("rsc_defaults", sections.add_options),
    "Operations Defaults": ("op_defaults", sections.add_options),
    "Target": ("fencing-topology", sections.add_levels),
    "Tags": ("tags", sections.add_tags),
    "Alert": ("alerts", sections.add_alert),
    **dict.fromkeys(("User", "Role"), ("acls", sections.add_acl)),
}


class Loaded(NamedTuple):
    configuration: Element
    sure: bool
    hidden: Hidden
    not_understood: tuple[Unchecked, ...]
    remarks: tuple[Remark, ...]


class _Output(NamedTuple):
    command: str
    """The words after `pcs`; empty if there is no prompt."""
    lines: list[Line]


def load(source: Source, targets: Targets) -> Loaded:
    cib = Builder(source, targets)
    found = list(lines(source))
    outputs = [_entries(one) for one in _outputs(cib, found)]
    # What is shown twice is read once: from a whole output if there is one, else from the latest.
    outputs.sort(key=_is_whole)
    whole = bool(outputs) and _is_whole(outputs[-1])
    for entries in outputs:
        if entries[-1].end == found[-1].at.end:
            _drop_cut_resource(cib, entries)
    seen: set[tuple[str, str]] = set()
    for entries in reversed(outputs):
        for entry in entries:
            _read(cib, entry, seen)
        if _is_whole(entries):
            _add_cluster_name(cib, entries)
    cib.name_the_rest()
    everything = [one for entries in outputs for top in entries for one in top.walk()]
    return Loaded(
        cib.configuration,
        not cib.skipped,
        _hidden(whole and not cib.left_out, everything),
        tuple(sorted((*cib.skipped, *cib.left_out), key=lambda one: one.at.start)[:MOST_REFUSALS]),
        tuple(_remarks(found, everything)) if MARK in source.data else (),
    )


def _outputs(cib: Builder, found: Iterable[Line | Typed]) -> list[_Output]:
    """Leaves out what other commands have printed, and what pcs prints from corosync.conf."""
    outputs = [_Output("", [])]
    wanted = True
    for line in found:
        if isinstance(line, Typed):
            if line.is_command:
                command = _command(line.at.text)
                wanted = bool(re.match(_TOPIC, command))
                if re.search(_CHANGES, command) and any(output.lines for output in outputs[-1:]):
                    cib.skip("the command may have changed what the output above shows", line.at)
                outputs.append(_Output(command, []))
            continue
        if line.label == "Cluster Name":
            outputs.append(_Output("config", []))
        if line.label == "Quorum":
            wanted = False
        elif not wanted and kind_of(line) in (
            "Cluster Name",
            "primitive",
            "Group",
            "Clone",
            "Master",
        ):
            wanted = not line.label.startswith("Group") or len(line.items) == 1
        if wanted and not re.match(_NOTHING, line.at.text):
            outputs[-1].lines.append(line)
    return [output for output in outputs if output.lines]


def _command(typed: str) -> str:
    found = re.search(r"\bpcs ([^|;&>]*)", typed)
    return " ".join(re.sub(r"-f \S+|--(?!full)\S+", "", found[1]).split()) if found else ""


def _entries(output: _Output) -> list[Entry]:
    given = output.lines
    for command, heading in _HEADINGS.items():
        if output.command.startswith(command):
            at = given[0].at._replace(end=given[0].at.start)
            flat = len({one.indent for one in given}) == 1
            given = [Line(given[0].indent - (not flat), heading, (), at), *given]
            return parse_outline(given if not flat else [given[0]._replace(indent=-1), *given[1:]])
    return parse_outline(given)


def _is_whole(entries: Sequence[Entry]) -> bool:
    """The properties are near the end. Since 0.11.6 pcs prints only their first list."""
    kinds = {entry.kind: entry for entry in entries}
    properties = kinds.get("Cluster Properties")
    if properties is None or not {"Cluster Name", "Pacemaker Nodes"} <= kinds.keys():
        return False
    ids = [one.text for one in words(properties.line.items)]
    return ids in ([], [sections.BOOTSTRAP]) and len(properties.rows) > 1


def _read(cib: Builder, entry: Entry, seen: set[tuple[str, str]]) -> None:
    kind = entry.kind
    if kind in ("Cluster Name", "Corosync Nodes"):
        return
    if kind in _LISTS:
        for child in entry.children:
            _read(cib, child, seen)
        return
    keys = {_key(one) for one in entry.walk() if one is entry or one.kind in RESOURCES}
    if keys & seen:
        return
    seen |= keys
    if kind in sections.SECTIONS:
        read = partial(sections.add_constraint, tag=sections.SECTIONS[kind])
        cib.each(cib.section("constraints"), entry.children, read)
    else:
        section, reader = _reader(entry)
        parent = cib.section(section)
        cib.each(parent, [entry], reader)


def _key(entry: Entry) -> tuple[str, str]:
    """What is the same if an entry is shown twice."""
    if entry.kind in RESOURCES:
        return "resource", "".join(one.text for one in words(entry.line.items[:1]))
    inside = entry.children[0].kind if entry.kind == "Node" and entry.children else ""
    return inside, entry.line.at.text or entry.kind


def _reader(entry: Entry) -> tuple[str, Reader]:
    inside = {child.kind for child in entry.children}
    if "Roles" in inside:
        return _READERS["User"]
    if "Level" in inside:
        return _READERS["Target"]
    if entry.kind == "Meta Attributes" and (id_ := words(entry.line.items[:1])):
        # Without the command, only the id tells which defaults these are.
        if re.match(r"rsc[_-]|build-resource-defaults", id_[0].text):
            return _READERS["Resources Defaults"]
        if re.match(r"op[_-]", id_[0].text):
            return _READERS["Operations Defaults"]
    if entry.kind == "Node" and not inside:
        return "nodes", _refuse
    return _READERS.get(entry.kind, ("constraints", sections.add_constraint))


def _refuse(_cib: Builder, _parent: Element, entry: Entry) -> None:
    raise unexpected(entry)


def _add_cluster_name(cib: Builder, entries: Sequence[Entry]) -> None:
    """Pacemaker copies the name from corosync.conf to this property."""
    around = cib.section("crm_config").first("cluster_property_set")
    if around and not any(child.get("name") == "cluster-name" for child in around.children):
        for entry in entries:
            if entry.kind == "Cluster Name" and (given := words(entry.items)):
                cib.add(around, "nvpair", entry.at, {"name": "cluster-name", "value": given[0]})


def _drop_cut_resource(cib: Builder, entries: list[Entry]) -> None:
    """The text may end in the middle of a resource. pcs prints the operations last, and further
    sections after `Resources:`."""
    siblings = entries
    while siblings and siblings[-1].kind in ("Resources", "Group", "Clone", "Master", "Bundle"):
        siblings = siblings[-1].children
    if siblings and siblings[-1].kind == "primitive":
        last = siblings[-1]
        if entries[-1].kind == "Resources" or "Operations" not in {
            child.kind for child in last.children
        }:
            cib.skip(
                "the output seems to end in the middle of this resource", siblings.pop().line.at
            )


def _hidden(whole: bool, entries: Sequence[Entry]) -> Hidden:
    kinds = {entry.kind for entry in entries}
    of_nodes = {child.kind for entry in entries if entry.kind == "Node" for child in entry.children}
    shown = {
        Hidden.NODE_ATTRIBUTES: "Node Attributes" in kinds or "Attributes" in of_nodes,
        Hidden.CAPACITIES: "Node Utilization" in kinds or "Utilization" in of_nodes,
        Hidden.STATEMENTS: whole,
    }
    hidden = Hidden.NOTHING
    for part in (part for part, is_shown in shown.items() if not is_shown):
        hidden |= part
    return hidden


def _remarks(found: Sequence[Line | Typed], entries: Iterable[Entry]) -> Iterator[Remark]:
    """A comment applies to the next line, and to all that belongs to it."""
    ends = {entry.at.start: entry.at for entry in entries}
    for entry in entries:
        if entry.kind == "Operations":
            end = entry.end
            for row in reversed(entry.rows[1:]):
                if words(row.items[:1]):
                    ends[row.at.start], end = (
                        row.at._replace(end=end),
                        row.at.start - row.indent - 1,
                    )
    comments: list[Span] = []
    for line in found:
        if isinstance(line, Typed):
            comments += [] if line.is_command else [line.at]
            continue
        about = ends.get(line.at.start, line.at)
        for at in comments:
            yield Remark(at.text.lstrip("#").strip(), at, about.line, about.last.line)
        comments.clear()
