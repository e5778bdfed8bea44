"""Nests the lines of one output. The labels say what can belong to what, and the indentation decides
the rest."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager

from hadoctor.finding import Unchecked
from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.model.pcs.cib import REFERENCES, Attributes, Cib, add_expression, parsed
from hadoctor.source import Source, Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Aside, Item, Line, Pair, Word
from hadoctor.target import Targets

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


def parse_outline(lines: Sequence[Line]) -> list[Entry]:
    flat = len(lines) > 2 and len({line.indent for line in lines[1:]}) == 1
    flat &= len(lines) > 2 and lines[0].indent >= lines[1].indent
    # From 0.11.3 on, pcs prints the resources that are in no group first.
    ordered = any(kind_of(line) == "Attributes" and shape(line.items) == "w" for line in lines)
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


# What the readers of all sections need: attributes, lists of settings, and rules.

LISTS = {
    "Attributes": "instance_attributes",
    "Meta Attributes": "meta_attributes",
    "Utilization": "utilization",
}
_WITHOUT_ID = (*REFERENCES, "operations", "network", "storage", "docker", "podman", "rkt")


class Builder(Cib):
    """A CIB, and the lines that have not become a part of it."""

    def __init__(self, source: Source, targets: Targets) -> None:
        super().__init__(source, targets)
        self.skipped: list[Unchecked] = []
        self.left_out: list[Unchecked] = []
        """Constraints that were understood, but of which the output does not show enough."""
        self.nodes: dict[str, Element] = {}

    def skip(self, why: str, at: Span) -> None:
        self.skipped.append(Unchecked(why, at))

    @contextmanager
    def attempt(self, parent: Element) -> Iterator[None]:
        """Half an element could mean something else, so it is added whole or not at all."""
        count = len(parent.children)
        try:
            yield
        except NotUnderstoodError as error:
            for child in parent.children[count:]:
                self.remove(child)
            self.skip(f"a line was not understood: {error.why}", error.at)

    def each(self, parent: Element, entries: Iterable[Entry], read: Reader) -> None:
        for entry in entries:
            with self.attempt(parent):
                read(self, parent, entry)

    def put(self, parent: Element, tag: str, entry: Entry, attributes: Attributes) -> Element:
        return self.add(parent, tag, entry.at, attributes, head_end=entry.line.at.end)

    def name_the_rest(self) -> None:
        """Makes up the ids that the output does not show, once all written ones are known."""
        for section in self.configuration.children:
            for one in section.walk():
                if one is not section and not one.id and not _needs_no_id(one.tag):
                    owner = self.parent(one)
                    wanted = f"{owner.id or owner.tag}-{one.get('name') or one.tag}"
                    self.update(one, {"id": self.new_id(wanted)})


Reader = Callable[[Builder, Element, Entry], None]


def _needs_no_id(tag: str) -> bool:
    return tag in _WITHOUT_ID or tag.startswith("select")


def unexpected(entry: Entry) -> NotUnderstoodError:
    return NotUnderstoodError("pcs does not print it, or not in this place", entry.at)


def words(items: Iterable[Item]) -> list[Word]:
    return [one for one in items if isinstance(one, Word)]


def name(entry: Entry) -> Word:
    """The only word after a label."""
    found = words(entry.items)
    if len(found) != 1:
        raise NotUnderstoodError("expected one name", entry.line.at)
    return found[0]


def trimmed(word: Word, characters: str) -> Word:
    """A word without the quotes or punctuation around it."""
    text = word.text.strip(characters)
    source, start, end = word.at
    start += len(word.text) - len(word.text.lstrip(characters))
    end -= len(word.text) - len(word.text.rstrip(characters))
    return Word(text, Span(source, start, max(start, end)))


def as_word(item: Item) -> Word:
    if isinstance(item, Pair):
        return Word(f"{item.name.text}={item.value.text}", item.at)
    return item if isinstance(item, Word) else Word(item.at.text, item.at)


def joined(items: Sequence[Item], entry: Entry) -> Word:
    """Free text, such as a description."""
    if not items:
        raise NotUnderstoodError("the value is missing", entry.line.at)
    text = " ".join(as_word(one).text for one in items)
    return Word(text, items[0].at._replace(end=items[-1].at.end))


def options(items: Iterable[Item]) -> dict[str, Word]:
    """The values of `name=value`, `(name=value)` and `(name:value)`. Some have blanks."""
    found: dict[str, Word] = {}
    for item in items:
        last = ""
        for one in item.items if isinstance(item, Aside) else (item,):
            if isinstance(one, Pair) and one.value.text:
                last = one.name.text
                found[last] = one.value
            elif last and isinstance(one, Word):
                found[last] = _longer(found[last], one)
    return found


def _longer(value: Word, more: Word) -> Word:
    return Word(f"{value.text} {more.text}", value.at._replace(end=more.at.end), value.name_start)


def pairs(items: Sequence[Item]) -> list[Pair]:
    """Some releases print values with blanks without quotes. What follows such a value may be a part
    of it, and so may the first pair after one that looks like the beginning of a command line."""
    found: list[Pair] = []
    for number, one in enumerate(items):
        if isinstance(one, Pair):
            if one.value.text[:1] in ("'", '"') and one.value.text[-1] != one.value.text[0]:
                raise NotUnderstoodError("a quote is not closed", one.at)
            found.append(one)
        elif isinstance(one, Aside) and options([one]).keys() == {"id"}:
            continue
        elif not found or "=" in shape(items[number:]):
            raise NotUnderstoodError("it is not clear where the value ends", one.at)
        else:
            rest = " ".join(as_word(each).text for each in items[number:])
            value = _longer(found[-1].value, Word(rest, items[-1].at))
            found[-1] = Pair(found[-1].name, value, found[-1].at._replace(end=value.at.end))
            break
    return found


def add_pairs(cib: Builder, around: Element, given: Iterable[Pair]) -> None:
    seen = set()
    for one in given:
        if one.name.text in seen:
            # Before 0.11.3, pcs prints all lists as one, and leaves out their rules.
            cib.skip("the output does not show when each value of a setting applies", one.at)
        else:
            cib.add(around, "nvpair", one.at, {"name": one.name, "value": one.value})
        seen.add(one.name.text)


def add_list(cib: Builder, parent: Element, entry: Entry, tag: str = "") -> None:
    """Either `Label: a=1 b=2`, or `Label: ID score=1` with a pair in each further line."""
    head, *rows = (row.items for row in entry.rows)
    attributes: dict[str, Word] = {}
    if shape(head).startswith("w"):
        attributes = {"id": words(head)[0]}
        own = 2 if "score" in options(head[1:2]) else 1
        attributes |= options(head[1:own])
        head = head[own:]
    given = [pair for row in (head, *rows) for pair in pairs(row)]
    around = cib.put(parent, tag or LISTS[entry.kind], entry, attributes)
    for rule in entry.children:
        add_rule(cib, around, rule)
    add_pairs(cib, around, given)


def add_setting(cib: Builder, owner: Element, entry: Entry) -> None:
    """A description or a list of settings."""
    if entry.kind == "Description":
        cib.update(owner, {"description": joined(entry.items, entry)})
    elif entry.kind in LISTS:
        add_list(cib, owner, entry)
        if entry.children or owner.children[-1].get("score"):
            cib.skip("pcs prints only the first list of settings, but there may be more", entry.at)
    else:
        raise unexpected(entry)


def add_rule(cib: Builder, parent: Element, entry: Entry) -> None:
    if entry.doubtful:
        raise NotUnderstoodError("without indentation, it is not clear how rules nest", entry.at)
    if entry.kind == "Rule" and entry.children:
        rule = cib.put(parent, "rule", entry, options(entry.items))
        for child in entry.children:
            add_rule(cib, rule, child)
        return
    given = [as_word(one) for one in entry.items if not isinstance(one, Aside)]
    for child in entry.children:
        if child.kind == "Date Spec":
            given.append(Word("date-spec", child.line.at))
        given += [as_word(one) for one in child.items if not isinstance(one, Aside)]
    if entry.kind != "Expression" or not given:
        raise NotUnderstoodError("the rule is incomplete", entry.at)
    id_ = options(one for one in entry.items if isinstance(one, Aside)).get("id")
    add_expression(cib, parent, parsed(given), {"id": id_})
