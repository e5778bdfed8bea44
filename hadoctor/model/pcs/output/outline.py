"""Turns the lines that a pcs command printed into a tree of entries.

The labels of the lines determine which nestings are possible, and the indentation decides between
them."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from hadoctor.source import Span
from hadoctor.syntax.pcs import PcsPair, Word
from hadoctor.syntax.pcs_config import Item, Parenthesized, PcsOutputLine

STATEMENT = "statement"
"""The kind of a line without a label, such as most constraints. A label is the text before the colon in a
line such as `Group: web`."""
RESOURCES = ("primitive", "Group", "Clone", "Master", "Bundle")
CONTAINERS = ("Docker", "Podman", "Rkt")
_SYNONYMS = {
    "Meta Attrs": "Meta Attributes",
    "Meta options": "Meta Attributes",
    "Options": "Attributes",
    "Ordering Constraints": "Order Constraints",
    "Stonith Devices": "Resources",
    "Resource pattern": "Resource",
}
_SETTING_KINDS = ("Description", "Attributes", "Meta Attributes")
_RULE_KINDS = ("Rule", "Rules", "Lifetime")
_CONSTRAINT_KINDS = (STATEMENT, "Resource Sets", "Set Constraint")
_ALLOWED_CHILDREN = {
    "Resources": RESOURCES,
    "primitive": (*_SETTING_KINDS, "Utilization", "Operations"),
    "Group": (*_SETTING_KINDS, "primitive", "Roles"),
    **dict.fromkeys(("Clone", "Master"), (*_SETTING_KINDS, "primitive", "Group")),
    "Bundle": (
        *_SETTING_KINDS,
        *CONTAINERS,
        "Network",
        "Port Mapping",
        "Storage Mapping",
        "primitive",
    ),
    **dict.fromkeys(("Attributes", "Meta Attributes", "Utilization"), ("Rule",)),
    **dict.fromkeys(("Cluster Properties", "Rules", "Lifetime"), ("Rule",)),
    **dict.fromkeys(("Resources Defaults", "Operations Defaults"), ("Meta Attributes",)),
    "Location Constraints": (*_CONSTRAINT_KINDS, "Resource"),
    **dict.fromkeys(("Order Constraints", "Colocation Constraints"), _CONSTRAINT_KINDS),
    "Ticket Constraints": _CONSTRAINT_KINDS,
    "Resource": ("Enabled on", "Disabled on", "Prefers", "Avoids", "Constraint"),
    **dict.fromkeys(("Enabled on", "Disabled on"), ("Node",)),
    **dict.fromkeys(("Prefers", "Avoids", "Resource Sets"), (STATEMENT,)),
    **dict.fromkeys((STATEMENT, "Constraint"), _RULE_KINDS),
    "Set Constraint": (*_RULE_KINDS, "Resource Set"),
    "Resource Set": ("members",),
    "Rule": ("Rule", "Expression"),
    "Expression": ("Date Spec", "Duration"),
    "Fencing Levels": ("Target", "Node"),
    "Target": ("Level",),
    "Node": ("Level", "Description", "Attributes", "Utilization"),
    "Alerts": ("Alert",),
    "Alert": (*_SETTING_KINDS, "Path", "Recipients", "Receives"),
    "Recipients": ("Recipient",),
    "Recipient": (*_SETTING_KINDS, "Value"),
    "User": ("Roles",),
    "Role": ("Description", "Permission"),
}
_PAIRS_SHAPE = r"[=(].*"
_NAMED_VALUE_SHAPE = r"[=:].*"
_CONTINUATION_SHAPES = {
    # For each kind of entry, the unlabelled lines that continue it. The patterns match the result of
    # `line_shape`, in which `=` is a pair, `(` is text in parentheses, `:` is `name:` and `w` is a word.
    **dict.fromkeys(("Attributes", "Meta Attributes", "Utilization", "Network"), _PAIRS_SHAPE),
    **dict.fromkeys((*CONTAINERS, "Port Mapping", "Storage Mapping"), _PAIRS_SHAPE),
    **dict.fromkeys((STATEMENT, "Set Constraint", "Resource Set", "primitive"), _PAIRS_SHAPE),
    **dict.fromkeys(
        ("Cluster Properties", "Resources Defaults", "Operations Defaults"), _NAMED_VALUE_SHAPE
    ),
    **dict.fromkeys(("Node Attributes", "Node Utilization"), _NAMED_VALUE_SHAPE),
    **dict.fromkeys(("Corosync Nodes", "Pacemaker Nodes"), "w+"),
    "Operations": r"w?[=(].*|:w?=*",
    "Receives": "w|:w+",
    "Tags": "w",
}
_MAX_DEPTH = 40


class OutlineEntry:
    """A line with the entries nested under it. `kind` is the result of `kind_of` for the line. `rows` holds
    the line itself and the lines that continue it."""

    def __init__(self, kind: str, line: PcsOutputLine) -> None:
        self.kind = kind
        self.line = line
        self.rows = [line]
        self.children: list[OutlineEntry] = []
        self.end = line.at.end
        """The offset at which the entry ends, including its rows and children."""
        self.has_unclear_parent = False
        """Whether lost indentation leaves it unclear where this entry belongs."""

    @property
    def at(self) -> Span:
        return self.line.at._replace(end=self.end)

    @property
    def items(self) -> list[Item]:
        return [item for row in self.rows for item in row.items]

    def walk(self) -> Iterator[OutlineEntry]:
        yield self
        for child in self.children:
            yield from child.walk()


def line_shape(items: Sequence[Item]) -> str:
    """Returns one character for each item: `=` for a pair, `(` for text in parentheses, `:` for `name:`,
    and `w` for any other word."""
    return "".join(
        (":" if item.text.endswith(":") else "w")
        if isinstance(item, Word)
        else ("=" if isinstance(item, PcsPair) else "(")
        for item in items
    )


def starts_with_word(items: Sequence[Item]) -> bool:
    """Returns whether the first item is a word, other than `name:`."""
    return line_shape(items[:1]) == "w"


def starts_with_name_and_colon(items: Sequence[Item]) -> bool:
    return line_shape(items[:1]) == ":"


def kind_of(line: PcsOutputLine) -> str:
    """Returns the kind of entry that a line starts, under the same name for all releases."""
    # Remove the variable parts of labels such as `Target (node)`, `Level 1` and `Order Set Constraints`.
    label = re.sub(r" \(.*| \d+| Set(?= Constraints)", "", line.label)
    if label == "Resource" and any(isinstance(item, Parenthesized) for item in line.items):
        return "primitive"
    if label == "Resources" and line.items:
        return "members"
    return _SYNONYMS.get(label, label) or STATEMENT


def parse_outline(lines: Sequence[PcsOutputLine]) -> list[OutlineEntry]:
    """Nests the lines and returns the top-level entries."""
    is_unindented = len(lines) > 2 and len({line.indent for line in lines[1:]}) == 1
    is_unindented &= len(lines) > 2 and lines[0].indent >= lines[1].indent
    # From 0.11.3 on, pcs prints the ungrouped resources first, so a resource after a group belongs to it.
    # These releases are recognised by `Attributes: ID` on a line of its own.
    ungrouped_first = any(
        kind_of(line) == "Attributes" and len(line.items) == 1 and starts_with_word(line.items)
        for line in lines
    )
    top: list[OutlineEntry] = []
    path: list[OutlineEntry] = []
    for line in lines:
        entry = OutlineEntry(kind_of(line), line)
        while path and not (
            _continues(path[-1], line, is_unindented)
            or _can_contain(path[-1], entry, is_unindented)
        ):
            path.pop()
        # In unindented text of an older release, a resource after a group member may or may not be in that
        # group. It becomes a top-level entry.
        if (
            is_unindented
            and path
            and not ungrouped_first
            and _last_child_is(path[-1], "primitive")
            and path[-1].kind == "Group"
        ):
            entry.has_unclear_parent = True
            path.clear()
        for ancestor in path:
            ancestor.end = line.at.end
        if path and _continues(path[-1], line, is_unindented):
            path[-1].rows.append(line)
            continue
        entry.has_unclear_parent |= (
            is_unindented and entry.kind == "Rule" and bool(path) and path[-1].kind == "Rule"
        )
        (path[-1].children if path else top).append(entry)
        if len(path) < _MAX_DEPTH:
            path.append(entry)
    return top


def _last_child_is(entry: OutlineEntry, *kinds: str) -> bool:
    return bool(entry.children) and entry.children[-1].kind in kinds


def _continues(entry: OutlineEntry, line: PcsOutputLine, is_unindented: bool) -> bool:
    if (
        line.label
        or entry.kind not in _CONTINUATION_SHAPES
        or not (is_unindented or line.indent > entry.line.indent)
    ):
        return False
    # The names under `Corosync Nodes` and `Pacemaker Nodes` are all on one line.
    if entry.kind.endswith(" Nodes") and len(entry.rows) > 1:
        return False
    return bool(re.fullmatch(_CONTINUATION_SHAPES[entry.kind], line_shape(line.items)))


def _can_contain(parent: OutlineEntry, entry: OutlineEntry, is_unindented: bool) -> bool:
    if entry.kind not in _ALLOWED_CHILDREN.get(parent.kind, ()):
        return False
    # These contain only one resource, and pcs prints it last.
    if parent.kind in ("Clone", "Master", "Bundle") and _last_child_is(parent, *RESOURCES):
        return False
    if is_unindented:
        return not (
            parent.kind in RESOURCES
            and entry.kind in _SETTING_KINDS
            and _is_past_settings(parent, entry)
        )
    if parent.kind in RESOURCES and parent.children:
        # The first line of a paste often loses its indentation, so its siblings look like children.
        return entry.line.indent >= parent.children[0].line.indent
    return entry.line.indent > parent.line.indent


def _is_past_settings(parent: OutlineEntry, entry: OutlineEntry) -> bool:
    """Returns whether it is too late for this list of settings to belong to the resource `parent`. Settings
    come first in a resource, and each kind appears once."""
    return _last_child_is(parent, entry.kind, "Operations", *RESOURCES)
