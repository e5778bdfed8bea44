"""Constraints. pcs 0.11.6 changed their wording: `a then b` became `resource 'a' then resource 'b'`."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import partial
from itertools import pairwise

from hadoctor.finding import Unchecked
from hadoctor.model.pcs.arguments import NotUnderstoodError
from hadoctor.model.pcs.cib import Attributes
from hadoctor.model.pcs.output.building import (
    Builder,
    add_rule,
    as_word,
    name,
    options,
    trimmed,
    unexpected,
    words,
)
from hadoctor.model.pcs.output.outline import STATEMENT, Entry
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Word
from hadoctor.syntax.pcs_config import Aside, Item

SECTIONS = {
    "Location Constraints": "rsc_location",
    "Order Constraints": "rsc_order",
    "Colocation Constraints": "rsc_colocation",
    "Ticket Constraints": "rsc_ticket",
}
_ROLE = "Started|Stopped|Master|Slave|Promoted|Unpromoted"
_ACTION = "start|stop|promote|demote"
_SCORE = r"(?P<verb>prefers|avoids) node (?P<node>\S+) with score (?P<score>\S+)"
_SENTENCES = (
    # A group is named after its attribute.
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
_LONGEST = 12
_NEEDED = {"rsc_ticket": "ticket", "rsc_colocation": "score"}


def add_constraint(cib: Builder, parent: Element, entry: Entry, tag: str = "") -> None:
    """`tag` comes from the heading, which an excerpt may lack. Only sets need it."""
    if entry.kind == "Resource" and not entry.items:
        cib.left_out.append(
            Unchecked("pcs prints a location without its set of resources", entry.at)
        )
    elif entry.kind == "Resource":
        subject = {"rsc-pattern" if "pattern" in entry.line.label else "rsc": _subject(entry)}
        cib.each(parent, entry.children, partial(_add_locations, subject=subject))
    elif entry.kind == "Resource Sets":
        cib.each(parent, entry.children, partial(add_constraint, tag=tag))
    elif tag and entry.kind == "Set Constraint":
        _add_set_constraint(cib, parent, entry, tag)
    elif tag and entry.kind == STATEMENT and _is_old_set(entry):
        _add_old_sets(cib, cib.put(parent, tag, entry, {}), entry)
    elif entry.kind == STATEMENT:
        _add_sentence(cib, parent, entry, tag)
    else:
        raise unexpected(entry)


def _subject(entry: Entry) -> Word:
    if len(entry.items) != 1:
        raise NotUnderstoodError("expected one name", entry.line.at)
    return as_word(entry.items[0])


def _matched(pattern: str, given: Sequence[Word]) -> dict[str, Word] | None:
    found = re.fullmatch(pattern, " ".join(one.text for one in given), re.ASCII)
    if found is None or any(" " in one.text for one in given):
        return None
    return {
        group.replace("_", "-"): trimmed(given[found.string.count(" ", 0, found.start(group))], "'")
        for group, text in found.groupdict().items()
        if text
    }


def _add_sentence(cib: Builder, parent: Element, entry: Entry, section: str) -> None:
    given = words(entry.items)
    for tag, pattern in _SENTENCES if len(given) <= _LONGEST else ():
        found = _matched(pattern, given)
        if found is None or section not in ("", tag):
            continue
        attributes = _signed(found) | options(entry.items)
        complete = _NEEDED.get(tag, next(iter(found))) in attributes
        # Without its heading, "this then that" could be anything.
        plain = not section and len(given) == len(entry.items) and "'" not in given[-1].text
        if (
            not complete
            or plain
            or (tag == "rsc_location" and not ("node" in found or entry.children))
        ):
            break
        element = cib.put(parent, tag, entry, attributes)
        for aside in entry.items:
            if isinstance(aside, Aside) and [w.text for w in words(aside.items)] == [
                "non-symmetrical"
            ]:
                cib.update(element, {"symmetrical": Word("false", aside.at)})
        _add_rules(cib, element, entry.children)
        return
    raise unexpected(entry)


def _signed(found: dict[str, Word]) -> dict[str, Word]:
    verb = found.pop("verb", None)
    if verb and verb.text.lower() == "avoids":
        found["score"] = found["score"].with_text(f"-{found['score'].text}")
    return found


def _add_rules(cib: Builder, constraint: Element, entries: Sequence[Entry]) -> None:
    for entry in entries:
        around = (
            cib.put(constraint, "lifetime", entry, {}) if entry.kind == "Lifetime" else constraint
        )
        for rule in [entry] if entry.kind == "Rule" else entry.children or [entry]:
            add_rule(cib, around, rule)


def _add_locations(cib: Builder, parent: Element, entry: Entry, subject: Attributes) -> None:
    """The lines below `Resource: NAME`."""
    if entry.kind == "Constraint":
        id_ = next(iter(words(entry.items)), None)
        element = cib.put(
            parent, "rsc_location", entry, {"id": id_, **subject, **options(entry.items)}
        )
        _add_rules(cib, element, entry.children or [entry])
        return
    for one in entry.children or [entry]:
        if one.kind == STATEMENT:
            verb = Word(entry.kind.lower(), entry.line.at)
            found = _signed(_matched(_SCORE, [verb, *words(one.items)]) or {})
        else:
            found = {"node": name(one)}
        found |= options(one.items)
        if "score" not in found:
            raise NotUnderstoodError("the score is missing", one.at)
        cib.put(parent, "rsc_location", one, {**subject, **found})


def _add_set_constraint(cib: Builder, parent: Element, entry: Entry, tag: str) -> None:
    def put(around: Element, tag: str, one: Entry) -> Element:
        id_ = next(iter(words(one.line.items)), None)
        return cib.put(around, tag, one, {"id": id_, **options(one.items)})

    constraint = put(parent, tag, entry)
    for child in entry.children:
        if child.kind == "Resource Set":
            members = [trimmed(word, "',") for one in child.children for word in words(one.items)]
            _add_members(cib, put(constraint, "resource_set", child), members)
    _add_rules(cib, constraint, [one for one in entry.children if one.kind != "Resource Set"])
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
    cib.left_out.append(Unchecked(why, entry.line.at))


def _has_lost_order(resource_set: Element) -> bool:
    names = [one.id for one in resource_set.all("resource_ref")]
    return len(names) > 1 and names == sorted(names) and resource_set.get("sequential") != "0"


def _is_old_set(entry: Entry) -> bool:
    return [one.text for one in words(entry.items[:1])] == ["set"]


def _add_old_sets(cib: Builder, constraint: Element, entry: Entry) -> None:
    """`set a b sequential=false (id:one) set c (id:two) setoptions kind=Optional (id:all)`"""
    items = entry.items
    starts = [n for n, one in enumerate(items) if as_word(one).text in ("set", "setoptions")]
    for start, end in pairwise([*starts, len(items)]):
        part: list[Item] = items[start + 1 : end]
        if as_word(items[start]).text == "setoptions":
            cib.update(constraint, options(part))
            continue
        if len(part) > 1 and all(isinstance(one, Aside) for one in part[-2:]):
            cib.update(constraint, options([part.pop()]))
        at = items[start].at._replace(end=items[end - 1].at.end)
        _add_members(cib, cib.add(constraint, "resource_set", at, options(part)), words(part))


def _add_members(cib: Builder, around: Element, members: Sequence[Word]) -> None:
    if not members:
        raise NotUnderstoodError("the set has no resources", around.span)
    for one in members:
        cib.add(around, "resource_ref", one.at, {"id": one})
