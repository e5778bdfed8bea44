"""The pcs commands that create and remove constraints."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from itertools import takewhile

from hadoctor.model.pcs.arguments import (
    NotUnderstoodError,
    implied,
    needed,
    pairs,
    sections,
    spanning,
)
from hadoctor.model.pcs.catalogue import unexpected
from hadoctor.model.pcs.cib import (
    RESOURCES,
    ROLES,
    Attributes,
    Cib,
    OldForm,
    add_rule,
    constrained,
    defined,
    parsed,
    remove_named,
    stored_role,
)
from hadoctor.model.pcs.commands import command
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Expression, Invocation, Word

# Location constraints and their rules.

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


# Order, colocation and ticket constraints without sets.

_ACTIONS = ("start", "stop", "promote", "demote")
_SYMMETRY = {"symmetrical": "true", "nonsymmetrical": "false"}


@command("constraint order")
def order(cib: Cib, given: Invocation) -> None:
    if not given.words:
        return
    first_action, first, rest = _step(given, given.words)
    if not rest or rest[0].text != "then":
        if rest[1:] and rest[1].text == "then":
            raise unexpected(first, _ACTIONS, "expected start, stop, promote or demote")
        raise unexpected(rest[0] if rest else first, ("then",), "expected 'then'")
    then_action, then, rest = _step(given, rest[1:])
    options: dict[str, Word] = {}
    for word in rest:
        if word.text in _SYMMETRY:
            options["symmetrical"] = implied("symmetrical", _SYMMETRY[word.text], word.at).value
        else:
            ((name, value, _),) = pairs([word])
            lower = name.text == "symmetrical"
            options[name.text] = value.with_text(value.text.lower()) if lower else value
    strength = next(
        (options[option].text for option in options if option in ("kind", "score")), "mandatory"
    )
    made = {
        "id": cib.new_id(f"order-{first.text}-{then.text}-{strength}"),
        "first": constrained(cib, first),
        "then": constrained(cib, then),
        **options,
        "first-action": first_action,
        "then-action": then_action,
    }
    cib.add(cib.section("constraints"), "rsc_order", given.at, made)


def _step(given: Invocation, words: Sequence[Word]) -> tuple[Word | str, Word, Sequence[Word]]:
    """An action, its resource, and the words after them."""
    named = bool(words) and words[0].text in _ACTIONS
    if len(words) <= named:
        raise NotUnderstoodError("a resource is missing", given.at)
    return words[0] if named else "start", words[named], words[named + 1 :]


@command("constraint colocation add")
def colocation(cib: Cib, given: Invocation) -> None:
    words = list(given.words)
    texts = [word.text for word in words]
    if len(words) < 2 or texts[-1] == "with":
        raise NotUnderstoodError("a resource is missing", given.at)
    middle = next((n for n in (2, 1) if texts[n : n + 1] == ["with"]), 0)
    if not middle and len(words) > 2 and not _ends_names(words[2]):
        raise unexpected(words[1], ("with",), "expected 'with'")
    role = _role(words[0]) if middle == 2 else None
    resource, rest = (words[middle - 1], words[middle + 1 :]) if middle else (words[0], words[1:])
    with_role = None
    if len(rest) > 1 and rest[0].text.capitalize() in ROLES and not _ends_names(rest[1]):
        with_role, rest = rest[0], rest[1:]
    elif len(rest) > 1 and not _ends_names(rest[1]) and cib.find(rest[1].text, *RESOURCES):
        _role(rest[0])
    other, *rest = rest
    score: Word | str = "INFINITY"
    if rest and not rest[0].pair():
        score = rest.pop(0)
    options = {one.name.text: one.value for one in pairs(rest)}
    if not middle:
        new, instead = f"with {words[1].at.text}", f"{resource.text} with {words[1].text}"
        old = OldForm(words[1].at, "a colocation without 'with'", "0.10", instead, new)
        cib.notices.old_forms.append(old)
    named = options.get("score", score) if cib.targets.pcs.since("0.12") else score
    suffix = named if isinstance(named, str) else named.text
    made: dict[str, Word | str] = {
        "id": cib.new_id(f"colocation-{resource.text}-{other.text}-{suffix}"),
        "rsc": constrained(cib, resource),
        "with-rsc": constrained(cib, other),
        "score": score,
    }
    if role or with_role:
        made["rsc-role"] = stored_role(cib, role) if role else "Started"
        made["with-rsc-role"] = stored_role(cib, with_role) if with_role else "Started"
    cib.add(cib.section("constraints"), "rsc_colocation", given.at, {**made, **options})


@command("constraint ticket add")
def ticket(cib: Cib, given: Invocation) -> None:
    names = list(takewhile(lambda word: "=" not in word.text, given.words))
    if len(names) not in (2, 3):
        raise NotUnderstoodError("expected TICKET [ROLE] RESOURCE", given.at)
    options = {one.name.text: one.value for one in pairs(given.words[len(names) :])}
    if policy := options.get("loss-policy"):
        options["loss-policy"] = policy.with_text(policy.text.lower())
    role = stored_role(cib, _role(names[1])) if len(names) == 3 else None
    parts = ("ticket", names[0].text, names[-1].text, *([role.text] if role else []))
    made = {
        "id": cib.new_id("-".join(parts)),
        "ticket": names[0],
        "rsc": constrained(cib, names[-1]),
        "rsc-role": role,
    }
    cib.add(cib.section("constraints"), "rsc_ticket", given.at, {**made, **options})


def _role(word: Word) -> Word:
    if word.text.capitalize() not in ROLES:
        raise unexpected(word, [role.lower() for role in ROLES], "expected a role")
    return word


def _ends_names(word: Word) -> bool:
    """Returns whether a word is a score or an option."""
    number = word.text.lstrip("+-")
    return "=" in word.text or number.upper() in ("INFINITY", "INF") or number.isdecimal()


# Constraints with sets of resources.

_SPELLINGS = {"kind": str.capitalize, "symmetrical": str.lower, "loss-policy": str.lower}


@command("constraint order set")
def order_set(cib: Cib, given: Invocation) -> None:
    _add(cib, given, "order")


@command("constraint colocation set")
def colocation_set(cib: Cib, given: Invocation) -> None:
    _add(cib, given, "colocation")


@command("constraint ticket set")
def ticket_set(cib: Cib, given: Invocation) -> None:
    _add(cib, given, "ticket")


def _add(cib: Cib, given: Invocation, kind: str) -> None:
    (_, words), *rest = sections(given.words, "setoptions")
    sets = [one for _, one in sections(words, "set")]
    names = [[word for word in one if "=" not in word.text] for one in sets]
    if not all(names):
        raise NotUnderstoodError("a set has no resources", given.at)
    own = [pairs(word for word in one if "=" in word.text) for one in sets]
    made: dict[str, Word | str] = {"id": cib.new_id(_id(cib, kind, names))}
    if kind == "colocation":
        made["score"] = "INFINITY"
    for name, value, _at in pairs(word for _, one in rest for word in one):
        made[name.text] = value.with_text(_SPELLINGS.get(name.text, str)(value.text))
    constraint = cib.add(cib.section("constraints"), f"rsc_{kind}", given.at, made)
    for written, members, options in zip(sets, names, own, strict=True):
        made = {option.name.text: option.value for option in options}
        if isinstance(role := made.get("role"), Word):
            made["role"] = stored_role(cib, role)
        old = "_".join(("pcs_rsc_set", *(member.text for member in members)))
        made["id"] = cib.new_id(old if cib.targets.pcs.before("0.10") else f"{constraint.id}_set")
        element = cib.add(constraint, "resource_set", spanning(written[0], written), made)
        for member in members:
            cib.add(element, "resource_ref", member.at, {"id": constrained(cib, member)})


def _id(cib: Cib, kind: str, names: list[list[Word]]) -> str:
    texts = [[word.text for word in name] for name in names]
    if cib.targets.pcs.before("0.10"):
        return f"pcs_rsc_{kind}" + "".join("_".join(("_set", *text)) for text in texts)
    ends = [text[:1] + text[-1:] for one in texts for text in one]
    return f"{kind}_set_{''.join(ends[:3])}"


# Commands that remove constraints. An unknown name is not an error: see `names.remove_named`.

_CONSTRAINTS = ("rsc_location", "rsc_order", "rsc_colocation", "rsc_ticket")


@command("constraint delete", "constraint remove")
@command("constraint location delete", "constraint location remove")
def delete(cib: Cib, given: Invocation) -> None:
    remove_named(cib, given.words, *_CONSTRAINTS)
    for word in given.words:
        if rule := cib.find(word.text, "rule"):
            _remove_with_emptied(cib, rule)


@command("constraint rule delete", "constraint rule remove")
def delete_rule(cib: Cib, given: Invocation) -> None:
    old = OldForm(given.at, "'constraint rule delete'", "0.12", "constraint delete ID")
    cib.notices.old_forms.append(old)
    delete(cib, given)


@command("constraint colocation delete", "constraint colocation remove")
def delete_colocation(cib: Cib, given: Invocation) -> None:
    other = needed(given, 1, "a resource")
    names = {given.words[0].text, other.text}
    for one in _all(cib, "rsc_colocation"):
        if {one.get("rsc"), one.get("with-rsc")} == names:
            cib.remove(one)


@command("constraint order delete", "constraint order remove")
def delete_order(cib: Cib, given: Invocation) -> None:
    names = {word.text for word in given.words}
    for one in _all(cib, "rsc_order"):
        if one.get("first") in names or one.get("then") in names:
            cib.remove(one)
    # pcs takes the resources out of the sets of the other kinds too.
    _remove_from_sets(cib, _all(cib, *_CONSTRAINTS), names)


@command("constraint ticket delete", "constraint ticket remove")
def delete_ticket(cib: Cib, given: Invocation) -> None:
    resource = needed(given, 1, "the resource").text
    found = [one for one in _all(cib, "rsc_ticket") if one.get("ticket") == given.words[0].text]
    _remove_from_sets(cib, found, {resource})
    for one in found:
        if one.get("rsc") == resource:
            cib.remove(one)


def _all(cib: Cib, *tags: str) -> list[Element]:
    return [one for one in cib.scanned(cib.section("constraints")) if one.tag in tags]


def _remove_from_sets(cib: Cib, constraints: Iterable[Element], names: Collection[str]) -> None:
    sets = [
        one
        for constraint in constraints
        for one in cib.scanned(constraint)
        if one.tag == "resource_set"
    ]
    for member in [one for each in sets for one in cib.scanned(each) if one.id in names]:
        _remove_with_emptied(cib, member)


def _remove_with_emptied(cib: Cib, element: Element) -> None:
    while element.tag not in _CONSTRAINTS and len(cib.parent(element).children) == 1:
        if cib.parent(element).tag not in (*_CONSTRAINTS, "resource_set", "rule"):
            break
        element = cib.parent(element)
    cib.remove(element)
