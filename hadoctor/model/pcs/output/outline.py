"""Nests the lines of one output. The labels say what can belong to what, and the indentation decides
the rest."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from hadoctor.source import Span
from hadoctor.syntax.pcs import Pair, Word
from hadoctor.syntax.pcs_config import Aside, Item, Line

STATEMENT = "statement"
"""The kind of a line without a label, such as most constraints."""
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
_SETTINGS = ("Description", "Attributes", "Meta Attributes")
_RULES = ("Rule", "Rules", "Lifetime")
_CONSTRAINTS = (STATEMENT, "Resource Sets", "Set Constraint")
_CHILDREN = {
    "Resources": RESOURCES,
    "primitive": (*_SETTINGS, "Utilization", "Operations"),
    "Group": (*_SETTINGS, "primitive", "Roles"),
    **dict.fromkeys(("Clone", "Master"), (*_SETTINGS, "primitive", "Group")),
    "Bundle": (*_SETTINGS, *CONTAINERS, "Network", "Port Mapping", "Storage Mapping", "primitive"),
    **dict.fromkeys(("Attributes", "Meta Attributes", "Utilization"), ("Rule",)),
    **dict.fromkeys(("Cluster Properties", "Rules", "Lifetime"), ("Rule",)),
    **dict.fromkeys(("Resources Defaults", "Operations Defaults"), ("Meta Attributes",)),
    "Location Constraints": (*_CONSTRAINTS, "Resource"),
    **dict.fromkeys(("Order Constraints", "Colocation Constraints"), _CONSTRAINTS),
    "Ticket Constraints": _CONSTRAINTS,
    "Resource": ("Enabled on", "Disabled on", "Prefers", "Avoids", "Constraint"),
    **dict.fromkeys(("Enabled on", "Disabled on"), ("Node",)),
    **dict.fromkeys(("Prefers", "Avoids", "Resource Sets"), (STATEMENT,)),
    **dict.fromkeys((STATEMENT, "Constraint"), _RULES),
    "Set Constraint": (*_RULES, "Resource Set"),
    "Resource Set": ("members",),
    "Rule": ("Rule", "Expression"),
    "Expression": ("Date Spec", "Duration"),
    "Fencing Levels": ("Target", "Node"),
    "Target": ("Level",),
    "Node": ("Level", "Description", "Attributes", "Utilization"),
    "Alerts": ("Alert",),
    "Alert": (*_SETTINGS, "Path", "Recipients", "Receives"),
    "Recipients": ("Recipient",),
    "Recipient": (*_SETTINGS, "Value"),
    "User": ("Roles",),
    "Role": ("Description", "Permission"),
}
_PAIRS = r"[=(].*"
_NAMED = r"[=:].*"
_ROWS = {
    # The lines without a label that continue an entry, as patterns for `shape`.
    **dict.fromkeys(("Attributes", "Meta Attributes", "Utilization", "Network"), _PAIRS),
    **dict.fromkeys((*CONTAINERS, "Port Mapping", "Storage Mapping"), _PAIRS),
    **dict.fromkeys((STATEMENT, "Set Constraint", "Resource Set", "primitive"), _PAIRS),
    **dict.fromkeys(("Cluster Properties", "Resources Defaults", "Operations Defaults"), _NAMED),
    **dict.fromkeys(("Node Attributes", "Node Utilization"), _NAMED),
    **dict.fromkeys(("Corosync Nodes", "Pacemaker Nodes"), "w+"),
    "Operations": r"w?[=(].*|:w?=*",
    "Receives": "w|:w+",
    "Tags": "w",
}
_DEEPEST = 40


class Entry:
    """A line with those that belong to it. `rows` are the line itself and those that continue it."""

    def __init__(self, kind: str, line: Line) -> None:
        self.kind = kind
        self.line = line
        self.rows = [line]
        self.children: list[Entry] = []
        self.end = line.at.end
        self.doubtful = False
        """Whether it may belong to the entry above instead."""

    @property
    def at(self) -> Span:
        return self.line.at._replace(end=self.end)

    @property
    def items(self) -> list[Item]:
        return [item for row in self.rows for item in row.items]

    def walk(self) -> Iterator[Entry]:
        yield self
        for child in self.children:
            yield from child.walk()


def shape(items: Sequence[Item]) -> str:
    """A character for each item: `=` for a pair, `(` for an aside, `:` for `name:`, else `w`."""
    return "".join(
        (":" if one.text.endswith(":") else "w")
        if isinstance(one, Word)
        else ("=" if isinstance(one, Pair) else "(")
        for one in items
    )


def kind_of(line: Line) -> str:
    label = re.sub(r" \(.*| \d+| Set(?= Constraints)", "", line.label)
    if label == "Resource" and any(isinstance(one, Aside) for one in line.items):
        return "primitive"
    if label == "Resources" and line.items:
        return "members"
    return _SYNONYMS.get(label, label) or STATEMENT


def outline(lines: Sequence[Line]) -> list[Entry]:
    flat = len(lines) > 2 and len({line.indent for line in lines[1:]}) == 1
    flat &= len(lines) > 2 and lines[0].indent >= lines[1].indent
    # From 0.11.3 on, pcs prints the resources that are in no group first.
    ordered = any(kind_of(one) == "Attributes" and shape(one.items) == "w" for one in lines)
    top: list[Entry] = []
    path: list[Entry] = []
    for line in lines:
        entry = Entry(kind_of(line), line)
        while path and not (_continues(path[-1], line, flat) or _holds(path[-1], entry, flat)):
            path.pop()
        if (
            flat
            and path
            and not ordered
            and _has(path[-1], "primitive")
            and path[-1].kind == "Group"
        ):
            entry.doubtful = True
            path.clear()
        for one in path:
            one.end = line.at.end
        if path and _continues(path[-1], line, flat):
            path[-1].rows.append(line)
            continue
        entry.doubtful |= flat and entry.kind == "Rule" and bool(path) and path[-1].kind == "Rule"
        (path[-1].children if path else top).append(entry)
        if len(path) < _DEEPEST:
            path.append(entry)
    return top


def _has(entry: Entry, *kinds: str) -> bool:
    return bool(entry.children) and entry.children[-1].kind in kinds


def _continues(entry: Entry, line: Line, flat: bool) -> bool:
    if line.label or entry.kind not in _ROWS or not (flat or line.indent > entry.line.indent):
        return False
    if entry.kind.endswith(" Nodes") and len(entry.rows) > 1:
        return False
    return bool(re.fullmatch(_ROWS[entry.kind], shape(line.items)))


def _holds(parent: Entry, entry: Entry, flat: bool) -> bool:
    if entry.kind not in _CHILDREN.get(parent.kind, ()):
        return False
    if parent.kind in ("Clone", "Master", "Bundle") and _has(parent, *RESOURCES):
        return False
    if flat:
        return not (
            parent.kind in RESOURCES and entry.kind in _SETTINGS and _is_past(parent, entry)
        )
    if parent.kind in RESOURCES and parent.children:
        # The first line of a paste often loses its indentation, so its siblings look like children.
        return entry.line.indent >= parent.children[0].line.indent
    return entry.line.indent > parent.line.indent


def _is_past(parent: Entry, entry: Entry) -> bool:
    """Settings come first in a resource, and each kind once."""
    return _has(parent, entry.kind, "Operations", *RESOURCES)
