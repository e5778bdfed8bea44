"""Turns the lines that a pcs command printed into a tree of entries, and reads the parts that all sections
have.

The labels of the lines determine which nestings are possible, and the indentation decides between them."""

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
    # For each kind of entry, the unlabelled lines that continue it, as patterns for `line_shape`.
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
    """A line with the entries nested under it. `rows` holds the line itself and the lines that continue
    it."""

    def __init__(self, kind: str, line: Line) -> None:
        self.kind = kind
        self.line = line
        self.rows = [line]
        self.children: list[Entry] = []
        self.end = line.at.end
        self.doubtful = False
        """Whether lost indentation leaves it unclear where this entry belongs."""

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
    """Returns one character for each item: `=` for a pair, `(` for text in parentheses, `:` for `name:`,
    and `w` for any other word."""
    return "".join(
        (":" if item.text.endswith(":") else "w")
        if isinstance(item, Word)
        else ("=" if isinstance(item, Pair) else "(")
        for item in items
    )


def kind_of(line: Line) -> str:
    """Returns the kind of entry that a line starts, under the same name for all releases."""
    label = re.sub(r" \(.*| \d+| Set(?= Constraints)", "", line.label)
    if label == "Resource" and any(isinstance(item, Aside) for item in line.items):
        return "primitive"
    if label == "Resources" and line.items:
        return "members"
    return _SYNONYMS.get(label, label) or STATEMENT


def parse_outline(lines: Sequence[Line]) -> list[Entry]:
    """Nests the lines and returns the top-level entries. The text is `flat` if its indentation was lost."""
    flat = len(lines) > 2 and len({line.indent for line in lines[1:]}) == 1
    flat &= len(lines) > 2 and lines[0].indent >= lines[1].indent
    # From 0.11.3 on, pcs prints the ungrouped resources first.
    ungrouped_first = any(
        kind_of(line) == "Attributes" and shape(line.items) == "w" for line in lines
    )
    top: list[Entry] = []
    path: list[Entry] = []
    for line in lines:
        entry = Entry(kind_of(line), line)
        while path and not (_continues(path[-1], line, flat) or _holds(path[-1], entry, flat)):
            path.pop()
        if (
            flat
            and path
            and not ungrouped_first
            and _has(path[-1], "primitive")
            and path[-1].kind == "Group"
        ):
            entry.doubtful = True
            path.clear()
        for ancestor in path:
            ancestor.end = line.at.end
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
    """Returns whether it is too late for this list of settings to belong to the resource `parent`. Settings
    come first in a resource, and each kind appears once."""
    return _has(parent, entry.kind, "Operations", *RESOURCES)


# The parts that the readers of all sections share: attributes, lists of settings, and rules.

LISTS = {
    "Attributes": "instance_attributes",
    "Meta Attributes": "meta_attributes",
    "Utilization": "utilization",
}
_WITHOUT_ID = (*REFERENCES, "operations", "network", "storage", "docker", "podman", "rkt")


class Builder(Cib):
    """A CIB that is built from pcs output. It also records the lines that could not be used."""

    def __init__(self, source: Source, targets: Targets) -> None:
        super().__init__(source, targets)
        self.skipped: list[Unchecked] = []
        self.left_out: list[Unchecked] = []
        """The constraints that were understood but are left out, because the output does not show enough of
        them."""
        self.nodes: dict[str, Element] = {}

    def skip(self, why: str, at: Span) -> None:
        self.skipped.append(Unchecked(why, at))

    @contextmanager
    def attempt(self, parent: Element) -> Iterator[None]:
        """Removes the children that the block adds to `parent` if a line is not understood, and records
        that line. A partial element could mean something else."""
        count = len(parent.children)
        try:
            yield
        except NotUnderstoodError as error:
            for child in parent.children[count:]:
                self.remove(child)
            self.skip(f"a line was not understood: {error.why}", error.at)

    def each(self, parent: Element, entries: Iterable[Entry], read: Reader) -> None:
        """Calls `read` for each entry, and skips the entries that are not understood."""
        for entry in entries:
            with self.attempt(parent):
                read(self, parent, entry)

    def put(self, parent: Element, tag: str, entry: Entry, attributes: Attributes) -> Element:
        """Adds the element for an entry to `parent` and returns it."""
        return self.add(parent, tag, entry.at, attributes, head_end=entry.line.at.end)

    def name_the_rest(self) -> None:
        """Generates the ids that the output does not show. Call it once all printed ids are known."""
        for section in self.configuration.children:
            for element in section.walk():
                if element is not section and not element.id and not _needs_no_id(element.tag):
                    owner = self.parent(element)
                    wanted = f"{owner.id or owner.tag}-{element.get('name') or element.tag}"
                    self.update(element, {"id": self.new_id(wanted)})


Reader = Callable[[Builder, Element, Entry], None]


def _needs_no_id(tag: str) -> bool:
    return tag in _WITHOUT_ID or tag.startswith("select")


def unexpected(entry: Entry) -> NotUnderstoodError:
    return NotUnderstoodError("pcs does not print it, or not in this place", entry.at)


def words(items: Iterable[Item]) -> list[Word]:
    return [item for item in items if isinstance(item, Word)]


def name(entry: Entry) -> Word:
    """Returns the only word after a label. Raises NotUnderstoodError if there is not exactly one."""
    names = words(entry.items)
    if len(names) != 1:
        raise NotUnderstoodError("expected one name", entry.line.at)
    return names[0]


def trimmed(word: Word, characters: str) -> Word:
    """Returns a word without the given quotes or punctuation around it."""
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
    """Joins the items into one word of free text, such as a description."""
    if not items:
        raise NotUnderstoodError("the value is missing", entry.line.at)
    text = " ".join(as_word(item).text for item in items)
    return Word(text, items[0].at._replace(end=items[-1].at.end))


def options(items: Iterable[Item]) -> dict[str, Word]:
    """Returns the values of `name=value`, `(name=value)` and `(name:value)` by name. A value in parentheses
    may contain spaces."""
    values: dict[str, Word] = {}
    for item in items:
        last_name = ""
        for part in item.items if isinstance(item, Aside) else (item,):
            if isinstance(part, Pair) and part.value.text:
                last_name = part.name.text
                values[last_name] = part.value
            elif last_name and isinstance(part, Word):
                values[last_name] = _longer(values[last_name], part)
    return values


def _longer(value: Word, suffix: Word) -> Word:
    return Word(
        f"{value.text} {suffix.text}", value.at._replace(end=suffix.at.end), value.name_start
    )


def pairs(items: Sequence[Item]) -> list[Pair]:
    """Returns the `name=value` pairs among the items.

    Some releases print values that contain spaces without quotes, so words after the last pair are appended
    to its value. If another pair follows such words, it could also be part of the value, and
    NotUnderstoodError is raised."""
    result: list[Pair] = []
    for number, item in enumerate(items):
        if isinstance(item, Pair):
            if item.value.text[:1] in ("'", '"') and item.value.text[-1] != item.value.text[0]:
                raise NotUnderstoodError("a quote is not closed", item.at)
            result.append(item)
        elif isinstance(item, Aside) and options([item]).keys() == {"id"}:
            continue
        elif not result or "=" in shape(items[number:]):
            raise NotUnderstoodError("it is not clear where the value ends", item.at)
        else:
            tail = " ".join(as_word(part).text for part in items[number:])
            value = _longer(result[-1].value, Word(tail, items[-1].at))
            result[-1] = Pair(result[-1].name, value, result[-1].at._replace(end=value.at.end))
            break
    return result


def add_pairs(cib: Builder, nvset: Element, settings: Iterable[Pair]) -> None:
    seen = set()
    for pair in settings:
        if pair.name.text in seen:
            # Before 0.11.3, pcs prints all lists as one, and leaves out their rules.
            cib.skip("the output does not show when each value of a setting applies", pair.at)
        else:
            cib.add(nvset, "nvpair", pair.at, {"name": pair.name, "value": pair.value})
        seen.add(pair.name.text)


def add_list(cib: Builder, parent: Element, entry: Entry, tag: str = "") -> None:
    """Adds an attribute list, printed either as `Label: a=1 b=2` or as `Label: ID score=1` with a pair on
    each following line."""
    head, *rows = (row.items for row in entry.rows)
    attributes: dict[str, Word] = {}
    if shape(head).startswith("w"):
        attributes = {"id": words(head)[0]}
        head_length = 2 if "score" in options(head[1:2]) else 1
        attributes |= options(head[1:head_length])
        head = head[head_length:]
    settings = [pair for row in (head, *rows) for pair in pairs(row)]
    nvset = cib.put(parent, tag or LISTS[entry.kind], entry, attributes)
    for rule in entry.children:
        add_rule(cib, nvset, rule)
    add_pairs(cib, nvset, settings)


def add_setting(cib: Builder, owner: Element, entry: Entry) -> None:
    """Adds a description or a list of settings to `owner`."""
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
    tokens = [as_word(item) for item in entry.items if not isinstance(item, Aside)]
    for child in entry.children:
        if child.kind == "Date Spec":
            tokens.append(Word("date-spec", child.line.at))
        tokens += [as_word(item) for item in child.items if not isinstance(item, Aside)]
    if entry.kind != "Expression" or not tokens:
        raise NotUnderstoodError("the rule is incomplete", entry.at)
    id_ = options(item for item in entry.items if isinstance(item, Aside)).get("id")
    add_expression(cib, parent, parsed(tokens), {"id": id_})
