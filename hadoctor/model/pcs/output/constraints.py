"""Reads the constraints in the output of pcs.

pcs 0.11.6 changed their wording: `a then b` became `resource 'a' then resource 'b'`."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import partial
from itertools import pairwise

from hadoctor.finding import Unchecked
from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.model.pcs.cib import Attributes
from hadoctor.model.pcs.output.builder import CibBuilder, add_rule, unexpected_entry
from hadoctor.model.pcs.output.outline import STATEMENT, OutlineEntry
from hadoctor.model.pcs.output.words import (
    as_word,
    entry_name,
    parse_options,
    plain_words,
    trim_word,
)
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Word
from hadoctor.syntax.pcs_config import Item, Parenthesized

CONSTRAINT_SECTIONS = {
    "Location Constraints": "rsc_location",
    "Order Constraints": "rsc_order",
    "Colocation Constraints": "rsc_colocation",
    "Ticket Constraints": "rsc_ticket",
}
_ROLE = "Started|Stopped|Master|Slave|Promoted|Unpromoted"
_ACTION = "start|stop|promote|demote"
_SCORE = r"(?P<verb>prefers|avoids) node (?P<node>\S+) with score (?P<score>\S+)"
_SENTENCES = (
    # Each regex group is named after the attribute that it captures.
    (
        "rsc_order",
        rf"(?:(?P<first_action>{_ACTION}) )?(?:resource )?(?P<first>\S+) then"
        rf" (?:(?P<then_action>{_ACTION}) )?(?:resource )?(?P<then>\S+)",
    ),
    (
        "rsc_colocation",
        rf"(?:(?P<rsc_role>{_ROLE}) )?(?:resource )?(?P<rsc>\S+) with"
        rf" (?:(?P<with_rsc_role>{_ROLE}) )?(?:resource )?(?P<with_rsc>\S+)",
    ),
    (
        "rsc_location",
        rf"(?:(?P<role>{_ROLE}) )?resource (?:pattern (?P<rsc_pattern>'\S+')|(?P<rsc>'\S+'))"
        rf"(?: {_SCORE})?",
    ),
    (
        "rsc_ticket",
        rf"(?:(?P<rsc_role>{_ROLE}) )?(?:resource )?(?P<rsc>\S+)"
        r"(?: depends on ticket (?P<ticket>\S+))?",
    ),
)
_MAX_SENTENCE_WORDS = 12
_REQUIRED_ATTRIBUTES = {"rsc_ticket": "ticket", "rsc_colocation": "score"}


def add_constraint(cib: CibBuilder, parent: Element, entry: OutlineEntry, tag: str = "") -> None:
    """Adds the constraints of an entry. `tag` comes from the heading, which an excerpt may lack. Only
    constraints with resource sets need it."""
    if entry.kind == "Resource" and not entry.items:
        cib.incomplete_constraints.append(
            Unchecked("pcs prints a location without its set of resources", entry.at)
        )
    elif entry.kind == "Resource":
        subject = {
            "rsc-pattern" if "pattern" in entry.line.label else "rsc": _location_resource(entry)
        }
        cib.read_each(parent, entry.children, partial(_add_locations, subject=subject))
    elif entry.kind == "Resource Sets":
        cib.read_each(parent, entry.children, partial(add_constraint, tag=tag))
    elif tag and entry.kind == "Set Constraint":
        _add_set_constraint(cib, parent, entry, tag)
    elif tag and entry.kind == STATEMENT and _is_old_set(entry):
        _add_old_sets(cib, cib.add_for_entry(parent, tag, entry, {}), entry)
    elif entry.kind == STATEMENT:
        _add_sentence(cib, parent, entry, tag)
    else:
        raise unexpected_entry(entry)


def _location_resource(entry: OutlineEntry) -> Word:
    if len(entry.items) != 1:
        raise NotUnderstoodError("expected one name", entry.line.at)
    return as_word(entry.items[0])


def _match_words(pattern: str, tokens: Sequence[Word]) -> dict[str, Word] | None:
    """Matches the words against a pattern. Returns the word for each named group by attribute name, or
    None."""
    match = re.fullmatch(pattern, " ".join(word.text for word in tokens), re.ASCII)
    if match is None or any(" " in word.text for word in tokens):
        return None
    return {
        group.replace("_", "-"): trim_word(
            # The number of spaces before a group is the index of its word.
            tokens[match.string.count(" ", 0, match.start(group))],
            "'",
        )
        for group, text in match.groupdict().items()
        if text
    }


def _add_sentence(cib: CibBuilder, parent: Element, entry: OutlineEntry, section: str) -> None:
    """Adds a constraint that is printed as a sentence, such as `start a then start b`."""
    tokens = plain_words(entry.items)
    if len(tokens) > _MAX_SENTENCE_WORDS:
        raise unexpected_entry(entry)
    for tag, pattern in _SENTENCES:
        captured = _match_words(pattern, tokens)
        if captured is None or section not in ("", tag):
            continue
        attributes = _apply_verb(captured) | parse_options(entry.items)
        # A constraint of a kind that requires no particular attribute is always complete.
        complete = _REQUIRED_ATTRIBUTES.get(tag, next(iter(captured))) in attributes
        # Without a heading, options or quoted names, a line such as "this then that" could be ordinary
        # prose.
        is_ambiguous = (
            not section and len(tokens) == len(entry.items) and "'" not in tokens[-1].text
        )
        if (
            not complete
            or is_ambiguous
            or (tag == "rsc_location" and not ("node" in captured or entry.children))
        ):
            break
        element = cib.add_for_entry(parent, tag, entry, attributes)
        for aside in entry.items:
            if isinstance(aside, Parenthesized) and [
                word.text for word in plain_words(aside.items)
            ] == ["non-symmetrical"]:
                cib.update(element, {"symmetrical": Word("false", aside.at)})
        _add_rules(cib, element, entry.children)
        return
    raise unexpected_entry(entry)


def _apply_verb(captured: dict[str, Word]) -> dict[str, Word]:
    """Removes the verb from the captured words, and negates the score if the verb is `avoids`."""
    verb = captured.pop("verb", None)
    if verb and verb.text.lower() == "avoids":
        captured["score"] = captured["score"].with_text(f"-{captured['score'].text}")
    return captured


def _add_rules(cib: CibBuilder, constraint: Element, entries: Sequence[OutlineEntry]) -> None:
    for entry in entries:
        parent = (
            cib.add_for_entry(constraint, "lifetime", entry, {})
            if entry.kind == "Lifetime"
            else constraint
        )
        for rule in [entry] if entry.kind == "Rule" else entry.children or [entry]:
            add_rule(cib, parent, rule)


def _add_locations(
    cib: CibBuilder, parent: Element, entry: OutlineEntry, subject: Attributes
) -> None:
    """Adds the location constraints on the lines below `Resource: NAME`."""
    if entry.kind == "Constraint":
        id_ = next(iter(plain_words(entry.items)), None)
        element = cib.add_for_entry(
            parent, "rsc_location", entry, {"id": id_, **subject, **parse_options(entry.items)}
        )
        _add_rules(cib, element, entry.children or [entry])
        return
    for child in entry.children or [entry]:
        if child.kind == STATEMENT:
            verb = Word(entry.kind.lower(), entry.line.at)
            attributes = _apply_verb(_match_words(_SCORE, [verb, *plain_words(child.items)]) or {})
        else:
            attributes = {"node": entry_name(child)}
        attributes |= parse_options(child.items)
        if "score" not in attributes:
            raise NotUnderstoodError("the score is missing", child.at)
        cib.add_for_entry(parent, "rsc_location", child, {**subject, **attributes})


def _add_set_constraint(cib: CibBuilder, parent: Element, entry: OutlineEntry, tag: str) -> None:
    def put(owner: Element, tag: str, source: OutlineEntry) -> Element:
        id_ = next(iter(plain_words(source.line.items)), None)
        return cib.add_for_entry(owner, tag, source, {"id": id_, **parse_options(source.items)})

    constraint = put(parent, tag, entry)
    for child in entry.children:
        if child.kind == "Resource Set":
            members = [
                trim_word(word, "',")
                for members_entry in child.children
                for word in plain_words(members_entry.items)
            ]
            _add_members(cib, put(constraint, "resource_set", child), members)
    _add_rules(cib, constraint, [child for child in entry.children if child.kind != "Resource Set"])
    if constraint.first("resource_set") is None:
        raise NotUnderstoodError("its content is missing", entry.at)
    if tag == "rsc_location" and constraint.first("rule") is None:
        why = "pcs prints the location of a set without its node and score"
    elif tag in ("rsc_order", "rsc_colocation") and any(map(_has_lost_order, constraint.children)):
        why = (
            "pcs prints a set in alphabetical order; for all checks, give the CIB: pcs cluster cib"
        )
    else:
        return
    cib.remove(constraint)
    cib.incomplete_constraints.append(Unchecked(why, entry.line.at))


def _has_lost_order(resource_set: Element) -> bool:
    """Returns whether the order of a sequential set may be lost. pcs sorts the members by name when it
    prints this form, so members in that order may have another order in the CIB. It prints `sequential=0`
    for a set whose order does not matter."""
    names = [member.id for member in resource_set.all("resource_ref")]
    return len(names) > 1 and names == sorted(names) and resource_set.get("sequential") != "0"


def _is_old_set(entry: OutlineEntry) -> bool:
    return [word.text for word in plain_words(entry.items[:1])] == ["set"]


def _add_old_sets(cib: CibBuilder, constraint: Element, entry: OutlineEntry) -> None:
    """Adds resource sets in the wording of older releases: `set a b sequential=false (id:one) set c
    (id:two) setoptions kind=Optional (id:all)`."""
    items = entry.items
    starts = [
        index for index, item in enumerate(items) if as_word(item).text in ("set", "setoptions")
    ]
    for start, end in pairwise([*starts, len(items)]):
        part: list[Item] = items[start + 1 : end]
        if as_word(items[start]).text == "setoptions":
            cib.update(constraint, parse_options(part))
            continue
        # Without `setoptions`, the last set ends in two parentheses: its own id, and the id of the
        # constraint.
        if len(part) > 1 and all(isinstance(item, Parenthesized) for item in part[-2:]):
            cib.update(constraint, parse_options([part.pop()]))
        at = items[start].at._replace(end=items[end - 1].at.end)
        _add_members(
            cib, cib.add(constraint, "resource_set", at, parse_options(part)), plain_words(part)
        )


def _add_members(cib: CibBuilder, resource_set: Element, members: Sequence[Word]) -> None:
    if not members:
        raise NotUnderstoodError("the set has no resources", resource_set.span)
    for member in members:
        cib.add(resource_set, "resource_ref", member.at, {"id": member})
