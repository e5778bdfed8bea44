"""Location constraints and their rules."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.model.pcs.arguments import NotUnderstoodError, needed, pairs
from hadoctor.model.pcs.catalogue import unexpected
from hadoctor.model.pcs.cib import Attributes, Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.names import constrained, defined, remove_named
from hadoctor.model.pcs.roles import stored_role
from hadoctor.model.pcs.rules import add_rule, parsed
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, Word
from hadoctor.syntax.pcs_rule import Expression

_VERBS = ("prefers", "avoids", "rule")
_OF_RULE = ("id", "role", "score", "score-attribute")
_OF_CONSTRAINT = ("constraint-id", "resource-discovery")


@command("constraint location")
def location(cib: Cib, given: Invocation) -> None:
    if not given.words:
        return
    verb = needed(given, 1, "prefers, avoids or rule")
    if verb.text not in _VERBS:
        raise unexpected(verb, _VERBS, "expected prefers, avoids or rule")
    if verb.text == "rule":
        options, found = _rule(given, given.words[2:], (*_OF_RULE, *_OF_CONSTRAINT))
        kind, resource = _subject(cib, given.words[0])
        made: Attributes = {
            "id": options.pop("constraint-id", None) or cib.new_id(f"location-{resource.text}"),
            kind: resource,
            "resource-discovery": options.pop("resource-discovery", None),
        }
        constraint = cib.add(cib.section("constraints"), "rsc_location", given.at, made)
        _add_rule(cib, constraint, found, options)
        return
    needed(given, 2, "the node")
    kind, resource = _subject(cib, given.words[0])
    for word in given.words[2:]:
        pair = word.pair()
        node, score = (pair.name, pair.value) if pair else (word, None)
        text = score.text if score else "INFINITY"
        if verb.text == "avoids":
            text = text[1:] if text.startswith("-") else f"-{text}"
        made = {kind: resource, "node": node, "score": score.with_text(text) if score else text}
        new = _replace(cib, given, made)
        cib.update(new, {"id": cib.new_id(f"location-{resource.text}-{node.text}-{text}")})


@command("constraint location add")
def add_location(cib: Cib, given: Invocation) -> None:
    needed(given, 3, "the score")
    id_, subject, node, *rest = given.words
    score = "INFINITY" if rest[0].pair() else rest.pop(0)
    options = {one.name.text: one.value for one in pairs(rest)}
    kind, resource = _subject(cib, subject)
    remove_named(cib, [id_], "rsc_location")
    _replace(cib, given, {"id": id_, kind: resource, "node": node, "score": score, **options})


@command("constraint rule add")
def add_to_location(cib: Cib, given: Invocation) -> None:
    options, found = _rule(given, given.words[1:], _OF_RULE)
    instead = "constraint location RESOURCE rule ..., a constraint for each rule"
    cib.notices.old_forms.append(OldForm(given.at, "'constraint rule add'", "0.12", instead))
    if constraint := defined(cib, given.words[0], "location constraint", "rsc_location"):
        cib.update(constraint, {"node": None, "score": None})
        _add_rule(cib, constraint, found, options)


def _subject(cib: Cib, word: Word) -> tuple[str, Word]:
    """The attribute for what a constraint is about, and its value."""
    kind, rest = word.typed()
    if kind == "regexp":
        return "rsc-pattern", rest
    return "rsc", constrained(cib, rest if kind in ("", "resource") else word)


def _replace(cib: Cib, given: Invocation, attributes: Attributes) -> Element:
    """A constraint takes the place of one for the same resource and node."""
    new = cib.add(cib.section("constraints"), "rsc_location", given.at, attributes)
    if old := cib.location_like(new):
        cib.remove(old)
        cib.update(new, {})
    return new


def _rule(
    given: Invocation, words: Sequence[Word], names: Sequence[str]
) -> tuple[dict[str, Word], Expression]:
    """The options before an expression, and the expression."""
    options: dict[str, Word] = {}
    for number, word in enumerate(words):
        pair = word.pair()
        if pair is None or pair.name.text not in names:
            return options, parsed(words[number:])
        options[pair.name.text] = pair.value
    raise NotUnderstoodError("the rule is missing", given.at)


def _add_rule(cib: Cib, constraint: Element, found: Expression, options: dict[str, Word]) -> None:
    if "role" in options:
        options["role"] = stored_role(cib, options["role"])
    default = None if "score-attribute" in options else "INFINITY"
    add_rule(cib, constraint, found, {"score": default, **options})
