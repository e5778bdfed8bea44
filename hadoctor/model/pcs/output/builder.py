"""Builds a CIB from the output of pcs, with the parts that all sections have: attributes, lists of
settings, and rules."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager

from hadoctor.finding import Unchecked
from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.model.pcs.cib import REFERENCE_TAGS, Attributes, Cib
from hadoctor.model.pcs.output.outline import OutlineEntry, starts_with_word
from hadoctor.model.pcs.output.words import (
    as_word,
    join_items,
    parse_item_pairs,
    parse_options,
    plain_words,
)
from hadoctor.model.pcs.rule_elements import add_expression, parse_rule
from hadoctor.source import Source, Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import PcsPair, Word
from hadoctor.syntax.pcs_config import Parenthesized
from hadoctor.target import Targets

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
    def skipping_if_not_understood(self, parent: Element) -> Iterator[None]:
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
            with self.skipping_if_not_understood(parent):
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
    if starts_with_word(head):
        attributes = {"id": plain_words(head)[0]}
        head_length = 2 if "score" in parse_options(head[1:2]) else 1
        attributes |= parse_options(head[1:head_length])
        head = head[head_length:]
    settings = [pair for row in (head, *rows) for pair in parse_item_pairs(row)]
    nvset = cib.add_for_entry(parent, tag or LIST_TAGS[entry.kind], entry, attributes)
    for rule in entry.children:
        add_rule(cib, nvset, rule)
    add_pairs(cib, nvset, settings)


def add_description_or_list(cib: CibBuilder, owner: Element, entry: OutlineEntry) -> None:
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
