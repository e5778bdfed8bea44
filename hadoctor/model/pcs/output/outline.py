"""Turns the lines that a pcs command printed into a tree of entries.

The labels of the lines determine which nestings are possible, and the indentation decides between
them."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager

from hadoctor.finding import Unchecked
from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.model.pcs.cib import REFERENCE_TAGS, Attributes, Cib, add_expression, parse_rule
from hadoctor.source import Source, Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Item, Parenthesized, PcsOutputLine, PcsPair, Word
from hadoctor.target import Targets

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
        kind_of(line) == "Attributes" and line_shape(line.items) == "w" for line in lines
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


LIST_TAGS = {
    "Attributes": "instance_attributes",
    "Meta Attributes": "meta_attributes",
    "Utilization": "utilization",
}
_TAGS_WITHOUT_ID = (*REFERENCE_TAGS, "operations", "network", "storage", "docker", "podman", "rkt")


class CibBuilder(Cib):
    """A CIB that is built from pcs output. It also records the lines that could not be used."""

    def __init__(self, source: Source, targets: Targets) -> None:
        super().__init__(source, targets)
        self.not_understood: list[Unchecked] = []
        """The lines that were not understood, each with the reason."""
        self.incomplete_constraints: list[Unchecked] = []
        """The constraints that were understood but are left out, because the output does not show enough of
        them."""
        self.nodes: dict[str, Element] = {}
        """The `<node>` elements, by name."""

    def skip(self, why: str, at: Span) -> None:
        self.not_understood.append(Unchecked(why, at))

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

    def read_each(self, parent: Element, entries: Iterable[OutlineEntry], read: Reader) -> None:
        """Calls `read` for each entry, and skips the entries that are not understood."""
        for entry in entries:
            with self.attempt(parent):
                read(self, parent, entry)

    def add_for_entry(
        self, parent: Element, tag: str, entry: OutlineEntry, attributes: Attributes
    ) -> Element:
        """Adds the element for an entry to `parent` and returns it."""
        return self.add(parent, tag, entry.at, attributes, head_end=entry.line.at.end)

    def generate_missing_ids(self) -> None:
        """Generates the ids that the output does not show. Call it once all printed ids are known."""
        for section in self.configuration.children:
            for element in section.walk():
                if element is not section and not element.id and not _needs_no_id(element.tag):
                    owner = self.parent(element)
                    wanted = f"{owner.id or owner.tag}-{element.get('name') or element.tag}"
                    self.update(element, {"id": self.new_id(wanted)})


Reader = Callable[[CibBuilder, Element, OutlineEntry], None]


def _needs_no_id(tag: str) -> bool:
    return tag in _TAGS_WITHOUT_ID or tag.startswith("select")


def unexpected_entry(entry: OutlineEntry) -> NotUnderstoodError:
    return NotUnderstoodError("pcs does not print it, or not in this place", entry.at)


def plain_words(items: Iterable[Item]) -> list[Word]:
    return [item for item in items if isinstance(item, Word)]


def entry_name(entry: OutlineEntry) -> Word:
    """Returns the only word after a label. Raises NotUnderstoodError if there is not exactly one."""
    names = plain_words(entry.items)
    if len(names) != 1:
        raise NotUnderstoodError("expected one name", entry.line.at)
    return names[0]


def trim_word(word: Word, characters: str) -> Word:
    """Returns a word without the given quotes or punctuation around it."""
    text = word.text.strip(characters)
    source, start, end = word.at
    start += len(word.text) - len(word.text.lstrip(characters))
    end -= len(word.text) - len(word.text.rstrip(characters))
    return Word(text, Span(source, start, max(start, end)))


def as_word(item: Item) -> Word:
    if isinstance(item, PcsPair):
        return Word(f"{item.name.text}={item.value.text}", item.at)
    return item if isinstance(item, Word) else Word(item.at.text, item.at)


def join_items(items: Sequence[Item], entry: OutlineEntry) -> Word:
    """Joins the items into one word of free text, such as a description."""
    if not items:
        raise NotUnderstoodError("the value is missing", entry.line.at)
    text = " ".join(as_word(item).text for item in items)
    return Word(text, items[0].at._replace(end=items[-1].at.end))


def parse_options(items: Iterable[Item]) -> dict[str, Word]:
    """Returns the values of `name=value`, `(name=value)` and `(name:value)` by name. A value in parentheses
    may contain spaces."""
    values: dict[str, Word] = {}
    for item in items:
        last_name = ""
        for part in item.items if isinstance(item, Parenthesized) else (item,):
            if isinstance(part, PcsPair) and part.value.text:
                last_name = part.name.text
                values[last_name] = part.value
            elif last_name and isinstance(part, Word):
                values[last_name] = _append_word(values[last_name], part)
    return values


def _append_word(value: Word, suffix: Word) -> Word:
    return Word(
        f"{value.text} {suffix.text}", value.at._replace(end=suffix.at.end), value.name_start
    )


def parse_item_pairs(items: Sequence[Item]) -> list[PcsPair]:
    """Returns the `name=value` pairs among the items.

    Some releases print values that contain spaces without quotes, so words after the last pair are appended
    to its value. If another pair follows such words, it could also be part of the value, and
    NotUnderstoodError is raised."""
    result: list[PcsPair] = []
    for number, item in enumerate(items):
        if isinstance(item, PcsPair):
            if item.value.text[:1] in ("'", '"') and item.value.text[-1] != item.value.text[0]:
                raise NotUnderstoodError("a quote is not closed", item.at)
            result.append(item)
        elif isinstance(item, Parenthesized) and parse_options([item]).keys() == {"id"}:
            continue
        elif not result or "=" in line_shape(items[number:]):
            raise NotUnderstoodError("it is not clear where the value ends", item.at)
        else:
            tail = " ".join(as_word(part).text for part in items[number:])
            value = _append_word(result[-1].value, Word(tail, items[-1].at))
            result[-1] = PcsPair(result[-1].name, value, result[-1].at._replace(end=value.at.end))
            break
    return result


def add_pairs(cib: CibBuilder, nvset: Element, settings: Iterable[PcsPair]) -> None:
    seen = set()
    for pair in settings:
        if pair.name.text in seen:
            # Before 0.11.3, pcs prints all lists as one, and leaves out their rules.
            cib.skip("the output does not show when each value of a setting applies", pair.at)
        else:
            cib.add(nvset, "nvpair", pair.at, {"name": pair.name, "value": pair.value})
        seen.add(pair.name.text)


def add_list(cib: CibBuilder, parent: Element, entry: OutlineEntry, tag: str = "") -> None:
    """Adds an attribute list, printed either as `Label: a=1 b=2` or as `Label: ID score=1` with a pair on
    each following line."""
    head, *rows = (row.items for row in entry.rows)
    attributes: dict[str, Word] = {}
    if line_shape(head).startswith("w"):
        attributes = {"id": plain_words(head)[0]}
        head_length = 2 if "score" in parse_options(head[1:2]) else 1
        attributes |= parse_options(head[1:head_length])
        head = head[head_length:]
    settings = [pair for row in (head, *rows) for pair in parse_item_pairs(row)]
    nvset = cib.add_for_entry(parent, tag or LIST_TAGS[entry.kind], entry, attributes)
    for rule in entry.children:
        add_rule(cib, nvset, rule)
    add_pairs(cib, nvset, settings)


def add_setting(cib: CibBuilder, owner: Element, entry: OutlineEntry) -> None:
    """Adds a description or a list of settings to `owner`."""
    if entry.kind == "Description":
        cib.update(owner, {"description": join_items(entry.items, entry)})
    elif entry.kind in LIST_TAGS:
        add_list(cib, owner, entry)
        # A rule or a score is only useful to choose between several lists.
        if entry.children or owner.children[-1].get("score"):
            cib.skip("pcs prints only the first list of settings, but there may be more", entry.at)
    else:
        raise unexpected_entry(entry)


def add_rule(cib: CibBuilder, parent: Element, entry: OutlineEntry) -> None:
    if entry.has_unclear_parent:
        raise NotUnderstoodError("without indentation, it is not clear how rules nest", entry.at)
    if entry.kind == "Rule" and entry.children:
        rule = cib.add_for_entry(parent, "rule", entry, parse_options(entry.items))
        for child in entry.children:
            add_rule(cib, rule, child)
        return
    tokens = [as_word(item) for item in entry.items if not isinstance(item, Parenthesized)]
    for child in entry.children:
        if child.kind == "Date Spec":
            tokens.append(Word("date-spec", child.line.at))
        tokens += [as_word(item) for item in child.items if not isinstance(item, Parenthesized)]
    if entry.kind != "Expression" or not tokens:
        raise NotUnderstoodError("the rule is incomplete", entry.at)
    id_ = parse_options(item for item in entry.items if isinstance(item, Parenthesized)).get("id")
    add_expression(cib, parent, parse_rule(tokens), {"id": id_})
