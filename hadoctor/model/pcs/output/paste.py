"""Loads a paste of pcs output: finds out which commands it shows, and whether it shows the whole
configuration."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from typing import NamedTuple

from hadoctor.dropped import CUT_OFF_RESOURCE
from hadoctor.finding import Unchecked
from hadoctor.model.pacemaker.pacemaker import HiddenParts
from hadoctor.model.pcs.output import cluster
from hadoctor.model.pcs.output.builder import CibBuilder, Reader, unexpected_entry
from hadoctor.model.pcs.output.constraints import CONSTRAINT_SECTIONS, add_constraint
from hadoctor.model.pcs.output.outline import RESOURCES, OutlineEntry, kind_of, parse_outline
from hadoctor.model.pcs.output.resources import add_resource
from hadoctor.model.pcs.output.words import plain_words
from hadoctor.model.refusal import MAX_REFUSALS
from hadoctor.source import Source, Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs_config import PcsOutputLine, UserInputLine, parse_config_output
from hadoctor.syntax.suppression_comments import SUPPRESSION_PREFIX, SuppressionComment
from hadoctor.target import Targets

_IGNORED_LINE = (
    r"No \w+ (?:set|defined)\Z|NO \w+ \w+ configured|ACLs are |UID/GID:|(?:Deprecation )?Warning: "
)
_SHOWING_COMMAND = (
    r"config|constraint|property|tag|alert|acl|node (?:attribute|utilization)"
    r"|(?:resource|stonith) (?:config|show|--full|level|(?:op )?defaults)"
)
_CHANGING_COMMAND = (
    r" (?:add|create|update|set|unset|remove|delete|clear|prefers|avoids|rule|then)\b(?! *$)|\w=\S"
)
"""A command that changes the configuration: it has such a verb followed by an argument, or `NAME=VALUE`."""
_MISSING_HEADINGS = {
    # pcs prints no heading for these commands, so one is added.
    "resource defaults": "Resources Defaults",
    "resource op defaults": "Operations Defaults",
    "tag": "Tags",
}
_LIST_HEADINGS = {
    "Resources": "resources",
    "Fencing Levels": "fencing-topology",
    "Alerts": "alerts",
}
_READERS: dict[str, tuple[str, Reader]] = {
    **dict.fromkeys(RESOURCES, ("resources", add_resource)),
    "Pacemaker Nodes": ("nodes", cluster.add_nodes),
    **dict.fromkeys(
        ("Node Attributes", "Node Utilization", "Node"), ("nodes", cluster.add_node_lists)
    ),
    "Cluster Properties": ("crm_config", cluster.add_options),
    "Resources Defaults": ("rsc_defaults", cluster.add_options),
    "Operations Defaults": ("op_defaults", cluster.add_options),
    "Target": ("fencing-topology", cluster.add_levels),
    "Tags": ("tags", cluster.add_tags),
    "Alert": ("alerts", cluster.add_alert),
    **dict.fromkeys(("User", "Role"), ("acls", cluster.add_acl)),
}
"""For each kind of entry, its section in the CIB and the function that reads it."""


class LoadedOutput(NamedTuple):
    """The configuration that a paste shows."""

    configuration: Element
    unread_entries: tuple[Span, ...]
    """The lines of the configuration that were not understood, each with the entry that it may belong to."""
    hidden_parts: HiddenParts
    """The parts of the configuration that the paste does not show."""
    not_understood: tuple[Unchecked, ...]
    """The lines that were not understood, and the constraints that pcs prints only in part."""
    remarks: tuple[SuppressionComment, ...]
    """The comments that the user added to the paste, each with the lines that it applies to."""
    cut_off_resource: Span | None = None
    """The first line of the resource in which the text seems to end."""

    @property
    def is_fully_parsed(self) -> bool:
        return not self.unread_entries


class _CommandOutput(NamedTuple):
    """The lines that one command printed."""

    command: str
    """The words after `pcs`; empty if there is no prompt."""
    lines: list[PcsOutputLine]


def load(source: Source, targets: Targets) -> LoadedOutput:
    cib = CibBuilder(source, targets)
    all_lines = list(parse_config_output(source))
    outputs = [_parse_entries(output) for output in _split_outputs(cib, all_lines)]
    # An entry that is shown twice is read once: from a complete output if there is one, otherwise from the
    # latest output.
    outputs.sort(key=_is_complete)
    is_complete = bool(outputs) and _is_complete(outputs[-1])
    cut_off = None
    for entries in outputs:
        if entries[-1].end == all_lines[-1].at.end:
            cut_off = _drop_truncated_resource(cib, entries)
    seen: set[tuple[str, str]] = set()
    for entries in reversed(outputs):
        for entry in entries:
            _read_entry(cib, entry, seen)
        if _is_complete(entries):
            _add_cluster_name(cib, entries)
    cib.generate_missing_ids()
    all_entries = [nested for entries in outputs for top in entries for nested in top.walk()]
    return LoadedOutput(
        cib.configuration,
        tuple(_unread_entries(cib.not_understood, outputs)),
        _hidden_parts(is_complete and not cib.incomplete_constraints, all_entries),
        tuple(
            sorted(
                (*cib.not_understood, *cib.incomplete_constraints),
                key=lambda unchecked: unchecked.at.start,
            )[:MAX_REFUSALS]
        ),
        tuple(_locate_comments(all_lines, all_entries))
        if SUPPRESSION_PREFIX in source.data
        else (),
        cut_off,
    )


def _unread_entries(
    lines: Iterable[Unchecked], outputs: Sequence[Sequence[OutlineEntry]]
) -> Iterator[Span]:
    """Yields each of the lines that were not understood, and the resource or section that it is in or after.
    Text before the whole output of `pcs config`, such as the heading that Ansible prints, is left out."""
    known = sorted(
        (
            item.at
            for entries in outputs
            for entry in entries
            for item in (entry.children if entry.kind in _LIST_HEADINGS else [entry])
            if item.kind in _READERS or item.kind in CONSTRAINT_SECTIONS
        ),
        key=lambda at: at.start,
    )
    starts = [at.start for at in known]
    is_whole_output = any(entries[0].kind == "Cluster Name" for entries in outputs if entries)
    owners = {}
    for line in lines:
        if count := bisect_right(starts, line.at.start):
            owners[count] = known[count - 1]
        if count or not is_whole_output:
            yield line.at
    yield from owners.values()


def _split_outputs(
    cib: CibBuilder, all_lines: Iterable[PcsOutputLine | UserInputLine]
) -> list[_CommandOutput]:
    """Splits a paste into the output of each command. Leaves out the output of other commands, and the
    sections that pcs prints from corosync.conf."""
    outputs = [_CommandOutput("", [])]
    wanted = True
    for line in all_lines:
        if isinstance(line, UserInputLine):
            if line.is_command:
                command = _pcs_arguments(line.at.text)
                wanted = bool(re.match(_SHOWING_COMMAND, command))
                if re.search(_CHANGING_COMMAND, command) and any(
                    output.lines for output in outputs[-1:]
                ):
                    cib.skip("the command may have changed what the output above shows", line.at)
                outputs.append(_CommandOutput(command, []))
            continue
        if line.label == "Cluster Name":
            outputs.append(_CommandOutput("config", []))
        if line.label == "Quorum":
            wanted = False
        # Even without a prompt, a cluster name or a resource shows that the configuration resumes. `Group:`
        # only counts if exactly one name follows it.
        elif not wanted and kind_of(line) in (
            "Cluster Name",
            "primitive",
            "Group",
            "Clone",
            "Master",
        ):
            wanted = not line.label.startswith("Group") or len(line.items) == 1
        if wanted and not re.match(_IGNORED_LINE, line.at.text):
            outputs[-1].lines.append(line)
    return [output for output in outputs if output.lines]


def _pcs_arguments(typed: str) -> str:
    """Returns the words after `pcs` in a typed line, without options other than `--full`."""
    match = re.search(r"\bpcs ([^|;&>]*)", typed)
    return " ".join(re.sub(r"-f \S+|--(?!full)\S+", "", match[1]).split()) if match else ""


def _parse_entries(output: _CommandOutput) -> list[OutlineEntry]:
    """Returns the top-level entries of an output, after adding the heading that some commands omit."""
    rows = output.lines
    for command, heading in _MISSING_HEADINGS.items():
        if output.command.startswith(command):
            at = rows[0].at._replace(end=rows[0].at.start)
            # The heading must be indented less than the rows, so that `parse_outline` nests them under it.
            is_unindented = len({row.indent for row in rows}) == 1
            indent = -1 if is_unindented else rows[0].indent - 1
            return parse_outline([PcsOutputLine(indent, heading, (), at), *rows])
    return parse_outline(rows)


def _is_complete(entries: Sequence[OutlineEntry]) -> bool:
    """Returns whether an output shows the whole configuration.

    pcs prints the cluster name and the nodes first, and the properties near the end. An output that has all
    three was not cut short. Since 0.11.6 pcs prints only the first property set. If that is not
    `cib-bootstrap-options`, the main properties are missing."""
    kinds = {entry.kind: entry for entry in entries}
    properties = kinds.get("Cluster Properties")
    if properties is None or not {"Cluster Name", "Pacemaker Nodes"} <= kinds.keys():
        return False
    ids = [word.text for word in plain_words(properties.line.items)]
    return ids in ([], [cluster.BOOTSTRAP]) and len(properties.rows) > 1


def _read_entry(cib: CibBuilder, entry: OutlineEntry, seen: set[tuple[str, str]]) -> None:
    """Adds an entry to the CIB, unless its key is in `seen`."""
    kind = entry.kind
    if kind in ("Cluster Name", "Corosync Nodes"):
        return
    if kind in _LIST_HEADINGS:
        for child in entry.children:
            _read_entry(cib, child, seen)
        return
    keys = {
        _entry_key(nested) for nested in entry.walk() if nested is entry or nested.kind in RESOURCES
    }
    if keys & seen:
        return
    seen |= keys
    if kind in CONSTRAINT_SECTIONS:
        read = partial(add_constraint, tag=CONSTRAINT_SECTIONS[kind])
        cib.read_each(cib.section("constraints"), entry.children, read)
    else:
        section, reader = _choose_reader(entry)
        parent = cib.section(section)
        cib.read_each(parent, [entry], reader)


def _entry_key(entry: OutlineEntry) -> tuple[str, str]:
    """Returns the key that identifies an entry if it is shown twice."""
    if entry.kind in RESOURCES:
        return "resource", "".join(word.text for word in plain_words(entry.line.items[:1]))
    child_kind = entry.children[0].kind if entry.kind == "Node" and entry.children else ""
    return child_kind, entry.line.at.text or entry.kind


def _choose_reader(entry: OutlineEntry) -> tuple[str, Reader]:
    """Returns the CIB section and the reader for an entry."""
    child_kinds = {child.kind for child in entry.children}
    if "Roles" in child_kinds:
        return _READERS["User"]
    if "Level" in child_kinds:
        return _READERS["Target"]
    if entry.kind == "Meta Attributes" and (id_ := plain_words(entry.line.items[:1])):
        # Without the command, only the id tells which defaults these are.
        if re.match(r"rsc[_-]|build-resource-defaults", id_[0].text):
            return _READERS["Resources Defaults"]
        if re.match(r"op[_-]", id_[0].text):
            return _READERS["Operations Defaults"]
    if entry.kind == "Node" and not child_kinds:
        return "nodes", _reject_entry
    return _READERS.get(entry.kind, ("constraints", add_constraint))


def _reject_entry(_cib: CibBuilder, _parent: Element, entry: OutlineEntry) -> None:
    raise unexpected_entry(entry)


def _add_cluster_name(cib: CibBuilder, entries: Sequence[OutlineEntry]) -> None:
    """Sets the property `cluster-name`, which Pacemaker copies from corosync.conf."""
    nvset = cib.section("crm_config").first("cluster_property_set")
    if nvset and not any(child.get("name") == "cluster-name" for child in nvset.children):
        for entry in entries:
            if entry.kind == "Cluster Name" and (names := plain_words(entry.items)):
                cib.add(nvset, "nvpair", entry.at, {"name": "cluster-name", "value": names[0]})


def _drop_truncated_resource(cib: CibBuilder, entries: list[OutlineEntry]) -> Span | None:
    """Drops the last resource if the text seems to end in the middle of it, and returns its first line.

    pcs prints the operations of a resource last, so a resource without them is cut off. It also prints
    further sections after `Resources:`, so a text that ends in that section is cut off too."""
    siblings = entries
    while siblings and siblings[-1].kind in ("Resources", "Group", "Clone", "Master", "Bundle"):
        siblings = siblings[-1].children
    if siblings and siblings[-1].kind == "primitive":
        last = siblings[-1]
        if entries[-1].kind == "Resources" or "Operations" not in {
            child.kind for child in last.children
        }:
            cib.skip(CUT_OFF_RESOURCE, siblings.pop().line.at)
            return last.line.at
    return None


def _hidden_parts(is_complete: bool, entries: Sequence[OutlineEntry]) -> HiddenParts:
    """Returns the parts of the configuration that the entries do not show."""
    kinds = {entry.kind for entry in entries}
    node_kinds = {
        child.kind for entry in entries if entry.kind == "Node" for child in entry.children
    }
    shown = {
        HiddenParts.NODE_ATTRIBUTES: "Node Attributes" in kinds or "Attributes" in node_kinds,
        HiddenParts.CAPACITIES: "Node Utilization" in kinds or "Utilization" in node_kinds,
        HiddenParts.STATEMENTS: is_complete,
    }
    hidden = HiddenParts.NOTHING
    for part in (part for part, is_shown in shown.items() if not is_shown):
        hidden |= part
    return hidden


def _locate_comments(
    all_lines: Sequence[PcsOutputLine | UserInputLine], entries: Iterable[OutlineEntry]
) -> Iterator[SuppressionComment]:
    """Yields the user's comments with their line ranges. A comment applies to the next line and everything
    nested under it."""
    spans = {entry.at.start: entry.at for entry in entries}
    for entry in entries:
        # Operations are rows of one entry. Each extends from the row with its name to the line break before
        # the next operation.
        if entry.kind == "Operations":
            end = entry.end
            for row in reversed(entry.rows[1:]):
                if plain_words(row.items[:1]):
                    spans[row.at.start], end = (
                        row.at._replace(end=end),
                        row.at.start - row.indent - 1,
                    )
    comments: list[Span] = []
    for line in all_lines:
        if isinstance(line, UserInputLine):
            comments += [] if line.is_command else [line.at]
            continue
        covered = spans.get(line.at.start, line.at)
        for at in comments:
            yield SuppressionComment(
                at.text.lstrip("#").strip(), at, covered.line, covered.last.line
            )
        comments.clear()
