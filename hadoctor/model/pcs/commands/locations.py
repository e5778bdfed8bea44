"""Location constraints and their rules."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.model.pcs.arguments import NotUnderstoodError, needed, pairs
from hadoctor.model.pcs.cib import Attributes, Cib
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.roles import stored_role
from hadoctor.model.pcs.rules import add_rule, parsed
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, Word
from hadoctor.syntax.pcs_rule import Expression

_OF_RULE = ("id", "role", "score", "score-attribute")
_OF_CONSTRAINT = ("constraint-id", "resource-discovery")


@command("constraint location")
def location(cib: Cib, given: Invocation) -> None:
    if not given.words:
        return
    verb = needed(given, 1, "prefers, avoids or rule")
    if verb.text not in ("prefers", "avoids", "rule"):
        raise NotUnderstoodError("expected prefers, avoids or rule", verb.at)
    kind, resource = _subject(given.words[0])
    if verb.text == "rule":
        options, found = _rule(given, given.words[2:], (*_OF_RULE, *_OF_CONSTRAINT))
        made: Attributes = {
            "id": options.pop("constraint-id", None) or cib.new_id(f"location-{resource.text}"),
            kind: resource,
            "resource-discovery": options.pop("resource-discovery", None),
        }
        _add_rule(
            cib, cib.add(cib.section("constraints"), "rsc_location", given.at, made), found, options
        )
        return
    needed(given, 2, "the node")
    for word in given.words[2:]:
        pair = word.pair()
        node, score = (pair.name, pair.value) if pair else (word, None)
        text = score.text if score else "INFINITY"
        if verb.text == "avoids":
            text = text[1:] if text.startswith("-") else f"-{text}"
        id_ = cib.new_id(f"location-{resource.text}-{node.text}-{text}")
        made = {"id": id_, kind: resource, "node": node}
        _replace(cib, given, {**made, "score": score.with_text(text) if score else text})


@command("constraint location add")
def add_location(cib: Cib, given: Invocation) -> None:
    needed(given, 3, "the score")
    id_, subject, node, *rest = given.words
    kind, resource = _subject(subject)
    score = "INFINITY" if rest[0].pair() else rest.pop(0)
    options = {one.name.text: one.value for one in pairs(rest)}
    _replace(cib, given, {"id": id_, kind: resource, "node": node, "score": score, **options})


def _subject(word: Word) -> tuple[str, Word]:
    """The attribute for what a constraint is about, and its value."""
    prefix, percent, text = word.text.partition("%")
    if not percent or prefix not in ("regexp", "resource", ""):
        return "rsc", word
    source, start, end = word.at
    rest = Word(text, word.at._replace(start=source.data.index(b"%", start, end) + 1))
    return "rsc-pattern" if prefix == "regexp" else "rsc", rest


def _replace(cib: Cib, given: Invocation, attributes: Attributes) -> None:
    """A constraint takes the place of one with its id, or for the same resource and node."""
    constraints = cib.section("constraints")
    texts = {
        name: one if isinstance(one, str) else one.text for name, one in attributes.items() if one
    }
    for old in list(constraints.all("rsc_location")):
        same = all(old.get(name) == texts.get(name) for name in ("node", "rsc", "rsc-pattern"))
        if same or old.id == texts["id"]:
            cib.remove(old)
    cib.add(constraints, "rsc_location", given.at, attributes)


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
