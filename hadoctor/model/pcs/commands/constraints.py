"""The pcs commands that create and remove constraints.

Each handler applies one command to a model of the CIB. The removal of an unknown constraint is not an
error, as scripts often delete leftovers."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from itertools import takewhile

from hadoctor.model.pcs import next_forms
from hadoctor.model.pcs.arguments import (
    InvalidCommandError,
    implied_setting,
    parse_pairs,
    span_of_words,
    split_at_keywords,
)
from hadoctor.model.pcs.catalogue import unexpected_word
from hadoctor.model.pcs.cib import (
    RESOURCES,
    Attributes,
    Cib,
    OldForm,
    remove_named,
    require_constraint_resource,
    require_element,
)
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.roles import ROLES, stored_role
from hadoctor.model.pcs.rule_elements import add_rule, parse_rule
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, Word
from hadoctor.syntax.pcs_rule import Expression

_RULE_OPTIONS = ("id", "role", "score", "score-attribute")
_CONSTRAINT_OPTIONS = ("constraint-id", "resource-discovery")


@command("constraint location")
def create_location(cib: Cib, invocation: Invocation) -> None:
    if not invocation.words:
        return
    verb = invocation.words[1]
    if verb.text == "rule":
        options, expression = _parse_options_and_rule(
            cib, invocation, invocation.words[2:], (*_RULE_OPTIONS, *_CONSTRAINT_OPTIONS)
        )
        attribute, resource = _parse_location_resource(cib, invocation.words[0])
        attributes: Attributes = {
            "id": options.pop("constraint-id", None) or cib.new_id(f"location-{resource.text}"),
            attribute: resource,
            "resource-discovery": options.pop("resource-discovery", None),
        }
        constraint = cib.add(cib.section("constraints"), "rsc_location", invocation.at, attributes)
        _add_location_rule(cib, constraint, expression, options)
        return
    attribute, resource = _parse_location_resource(cib, invocation.words[0])
    for word in invocation.words[2:]:
        pair = word.pair()
        node, score = (pair.name, pair.value) if pair else (word, None)
        text = score.text if score else "INFINITY"
        if verb.text == "avoids":
            text = text[1:] if text.startswith("-") else f"-{text}"
        attributes = {
            attribute: resource,
            "node": node,
            "score": score.with_text(text) if score else text,
        }
        added = _replace_location(cib, invocation, attributes)
        cib.update(added, {"id": cib.new_id(f"location-{resource.text}-{node.text}-{text}")})


@command("constraint location add")
def add_location(cib: Cib, invocation: Invocation) -> None:
    id_, subject, node, *arguments = invocation.words
    score = "INFINITY" if not arguments or arguments[0].pair() else arguments.pop(0)
    next_forms.record_score(cib, score)
    options = {pair.name.text: pair.value for pair in parse_pairs(arguments)}
    attribute, resource = _parse_location_resource(cib, subject)
    remove_named(cib, [id_], "rsc_location")
    _replace_location(
        cib, invocation, {"id": id_, attribute: resource, "node": node, "score": score, **options}
    )


@command("constraint rule add")
def add_rule_to_location(cib: Cib, invocation: Invocation) -> None:
    options, expression = _parse_options_and_rule(
        cib, invocation, invocation.words[1:], _RULE_OPTIONS
    )
    instead = "constraint location RESOURCE rule ..., a constraint for each rule"
    cib.notices.old_forms.append(OldForm(invocation.at, "'constraint rule add'", "0.12", instead))
    if constraint := require_element(
        cib, invocation.words[0], "location constraint", "rsc_location"
    ):
        cib.update(constraint, {"node": None, "score": None})
        _add_location_rule(cib, constraint, expression, options)


def _parse_location_resource(cib: Cib, word: Word) -> tuple[str, Word]:
    """Returns the attribute (`rsc` or `rsc-pattern`) and the value for the resource of a location
    constraint."""
    kind, value = word.split_type()
    if kind == "regexp":
        return "rsc-pattern", value
    return "rsc", require_constraint_resource(cib, value if kind in ("", "resource") else word)


def _replace_location(cib: Cib, invocation: Invocation, attributes: Attributes) -> Element:
    """Adds a location constraint, and removes an earlier one for the same resource and node."""
    added = cib.add(cib.section("constraints"), "rsc_location", invocation.at, attributes)
    if old := cib.duplicate_location(added):
        cib.remove(old)
        # Only the first such constraint is indexed. An empty update indexes the new one in place of the
        # old.
        cib.update(added, {})
    return added


def _parse_options_and_rule(
    cib: Cib, invocation: Invocation, words: Sequence[Word], names: Sequence[str]
) -> tuple[dict[str, Word], Expression]:
    """Parses a rule. Returns its leading options, whose names must be in `names`, and its expression."""
    options: dict[str, Word] = {}
    for number, word in enumerate(words):
        pair = word.pair()
        if pair is None or pair.name.text not in names:
            expression = parse_rule(words[number:])
            next_forms.record_split_rule(cib, words[number:])
            return options, expression
        options[pair.name.text] = pair.value
    raise InvalidCommandError("the rule is missing", invocation.at)


def _add_location_rule(
    cib: Cib, constraint: Element, expression: Expression, options: dict[str, Word]
) -> None:
    if "role" in options:
        options["role"] = stored_role(cib, options["role"])
    default = None if "score-attribute" in options else "INFINITY"
    add_rule(cib, constraint, expression, {"score": default, **options})


_ACTIONS = ("start", "stop", "promote", "demote")
_SYMMETRY = {"symmetrical": "true", "nonsymmetrical": "false"}


@command("constraint order")
def add_order(cib: Cib, invocation: Invocation) -> None:
    if not invocation.words:
        return
    first_action, first_resource, remaining = _parse_action_and_resource(
        invocation, invocation.words
    )
    then_action, then_resource, remaining = _parse_action_and_resource(invocation, remaining[1:])
    options: dict[str, Word] = {}
    for word in remaining:
        if word.text in _SYMMETRY:
            options["symmetrical"] = implied_setting(
                "symmetrical", _SYMMETRY[word.text], word.at
            ).value
        else:
            ((name, value, _),) = parse_pairs([word])
            is_boolean = name.text == "symmetrical"
            options[name.text] = value.with_text(value.text.lower()) if is_boolean else value
    strength = next(
        (options[option].text for option in options if option in ("kind", "score")), "mandatory"
    )
    attributes = {
        "id": cib.new_id(f"order-{first_resource.text}-{then_resource.text}-{strength}"),
        "first": require_constraint_resource(cib, first_resource),
        "then": require_constraint_resource(cib, then_resource),
        **options,
        "first-action": first_action,
        "then-action": then_action,
    }
    cib.add(cib.section("constraints"), "rsc_order", invocation.at, attributes)


def _parse_action_and_resource(
    invocation: Invocation, words: Sequence[Word]
) -> tuple[Word | str, Word, Sequence[Word]]:
    """Parses `[ACTION] RESOURCE`. Returns the action, the resource and the remaining words."""
    action: Word | str = "start"
    if words and words[0].text in _ACTIONS:
        action, words = words[0], words[1:]
    if not words:
        raise InvalidCommandError("a resource is missing", invocation.at)
    return action, words[0], words[1:]


@command("constraint colocation add")
def add_colocation(cib: Cib, invocation: Invocation) -> None:
    words = list(invocation.words)
    texts = [word.text for word in words]
    if texts[-1] == "with":
        raise InvalidCommandError("a resource is missing", invocation.at)
    # `with` is word 2 in `ROLE RSC with ...` and word 1 in `RSC with ...`. 0 means the old form `RSC RSC`.
    with_index = next((index for index in (2, 1) if texts[index : index + 1] == ["with"]), 0)
    if not with_index and len(words) > 2 and not _is_score_or_option(words[2]):
        raise unexpected_word(words[1], ("with",), "the word 'with' is missing")
    role = _require_role(words[0]) if with_index == 2 else None
    resource, remaining = (
        (words[with_index - 1], words[with_index + 1 :]) if with_index else (words[0], words[1:])
    )
    with_role = None
    if (
        len(remaining) > 1
        and remaining[0].text.capitalize() in ROLES
        and not _is_score_or_option(remaining[1])
    ):
        with_role, remaining = remaining[0], remaining[1:]
    elif (
        len(remaining) > 1
        and not _is_score_or_option(remaining[1])
        and cib.find(remaining[1].text, *RESOURCES)
    ):
        # A word before a known resource must be a role. This word is none, so the call raises the error.
        _require_role(remaining[0])
    with_resource, *remaining = remaining
    if any(word.text == "with" for word in remaining):
        raise InvalidCommandError("a colocation has only one 'with'", invocation.at)
    score: Word | str = "INFINITY"
    if remaining and not remaining[0].pair():
        score = remaining.pop(0)
        next_forms.record_score(cib, score)
    options = {pair.name.text: pair.value for pair in parse_pairs(remaining)}
    if not with_index:
        replacement, instead = f"with {words[1].at.text}", f"{resource.text} with {words[1].text}"
        old_form = OldForm(words[1].at, "a colocation without 'with'", "0.10", instead, replacement)
        cib.notices.old_forms.append(old_form)
    id_score = options.get("score", score) if cib.targets.pcs.since("0.12") else score
    suffix = id_score if isinstance(id_score, str) else id_score.text
    attributes: dict[str, Word | str] = {
        "id": cib.new_id(f"colocation-{resource.text}-{with_resource.text}-{suffix}"),
        "rsc": require_constraint_resource(cib, resource),
        "with-rsc": require_constraint_resource(cib, with_resource),
        "score": score,
    }
    if role or with_role:
        attributes["rsc-role"] = stored_role(cib, role) if role else "Started"
        attributes["with-rsc-role"] = stored_role(cib, with_role) if with_role else "Started"
    cib.add(cib.section("constraints"), "rsc_colocation", invocation.at, {**attributes, **options})


@command("constraint ticket add")
def add_ticket(cib: Cib, invocation: Invocation) -> None:
    names = list(takewhile(lambda word: "=" not in word.text, invocation.words))
    options = {pair.name.text: pair.value for pair in parse_pairs(invocation.words[len(names) :])}
    if policy := options.get("loss-policy"):
        options["loss-policy"] = policy.with_text(policy.text.lower())
    role = stored_role(cib, _require_role(names[1])) if len(names) == 3 else None
    parts = ("ticket", names[0].text, names[-1].text, *([role.text] if role else []))
    attributes = {
        "id": cib.new_id("-".join(parts)),
        "ticket": names[0],
        "rsc": require_constraint_resource(cib, names[-1]),
        "rsc-role": role,
    }
    cib.add(cib.section("constraints"), "rsc_ticket", invocation.at, {**attributes, **options})


def _require_role(word: Word) -> Word:
    """Returns the word if it is a role. Raises InvalidCommandError otherwise."""
    if word.text.capitalize() not in ROLES:
        raise unexpected_word(word, [role.lower() for role in ROLES], f"unknown role '{word.text}'")
    return word


def _is_score_or_option(word: Word) -> bool:
    """Returns whether a word is a score or an option."""
    number = word.text.lstrip("+-")
    return "=" in word.text or number.upper() in ("INFINITY", "INF") or number.isdecimal()


_CASE_CONVERSIONS = {"kind": str.capitalize, "symmetrical": str.lower, "loss-policy": str.lower}


@command("constraint order set", "constraint colocation set", "constraint ticket set")
def add_set_constraint(cib: Cib, invocation: Invocation) -> None:
    kind = invocation.name[1].text
    (_, words), *option_parts = split_at_keywords(invocation.words, "setoptions")
    sets = [set_words for _, set_words in split_at_keywords(words, "set")]
    names = [[word for word in set_words if "=" not in word.text] for set_words in sets]
    if not all(names):
        raise InvalidCommandError("a set has no resources", invocation.at)
    set_options = [
        parse_pairs(word for word in set_words if "=" in word.text) for set_words in sets
    ]
    attributes: dict[str, Word | str] = {"id": cib.new_id(_set_constraint_id(cib, kind, names))}
    if kind == "colocation":
        attributes["score"] = "INFINITY"
    for name, value, _at in parse_pairs(word for _, part in option_parts for word in part):
        attributes[name.text] = value.with_text(_CASE_CONVERSIONS.get(name.text, str)(value.text))
    constraint = cib.add(cib.section("constraints"), f"rsc_{kind}", invocation.at, attributes)
    for set_words, members, options in zip(sets, names, set_options, strict=True):
        attributes = {option.name.text: option.value for option in options}
        if isinstance(role := attributes.get("role"), Word):
            attributes["role"] = stored_role(cib, role)
        old_id = "_".join(("pcs_rsc_set", *(member.text for member in members)))
        attributes["id"] = cib.new_id(
            old_id if cib.targets.pcs.before("0.10") else f"{constraint.id}_set"
        )
        element = cib.add(
            constraint, "resource_set", span_of_words(set_words[0], set_words), attributes
        )
        for member in members:
            cib.add(
                element, "resource_ref", member.at, {"id": require_constraint_resource(cib, member)}
            )


def _set_constraint_id(cib: Cib, kind: str, names: list[list[Word]]) -> str:
    """Returns the id that pcs derives from the members of a constraint's sets."""
    texts = [[word.text for word in members] for members in names]
    if cib.targets.pcs.before("0.10"):
        return f"pcs_rsc_{kind}" + "".join("_".join(("_set", *text)) for text in texts)
    # pcs takes the first and last character of each of the first three members.
    abbreviations = [text[:1] + text[-1:] for members in texts for text in members]
    return f"{kind}_set_{''.join(abbreviations[:3])}"


_CONSTRAINT_TAGS = ("rsc_location", "rsc_order", "rsc_colocation", "rsc_ticket")


@command("constraint delete", "constraint remove")
def delete_by_id(cib: Cib, invocation: Invocation) -> None:
    remove_named(cib, invocation.words, *_CONSTRAINT_TAGS)
    for word in invocation.words:
        if rule := cib.find(word.text, "rule"):
            _remove_with_empty_parents(cib, rule)


@command("constraint location delete", "constraint location remove")
def delete_location(cib: Cib, invocation: Invocation) -> None:
    next_forms.record(cib, invocation.at, "'constraint location delete'", "constraint delete ID")
    delete_by_id(cib, invocation)


@command("constraint rule delete", "constraint rule remove")
def delete_rule(cib: Cib, invocation: Invocation) -> None:
    old_form = OldForm(invocation.at, "'constraint rule delete'", "0.12", "constraint delete ID")
    cib.notices.old_forms.append(old_form)
    delete_by_id(cib, invocation)


@command("constraint colocation delete", "constraint colocation remove")
def delete_colocation(cib: Cib, invocation: Invocation) -> None:
    second_resource = invocation.words[1]
    names = {invocation.words[0].text, second_resource.text}
    for constraint in _find_constraints(cib, "rsc_colocation"):
        if {constraint.get("rsc"), constraint.get("with-rsc")} == names:
            cib.remove(constraint)


@command("constraint order delete", "constraint order remove")
def delete_order(cib: Cib, invocation: Invocation) -> None:
    names = {word.text for word in invocation.words}
    for constraint in _find_constraints(cib, "rsc_order"):
        if constraint.get("first") in names or constraint.get("then") in names:
            cib.remove(constraint)
    # pcs also removes the resources from the sets of all other kinds of constraints.
    _remove_from_sets(cib, _find_constraints(cib, *_CONSTRAINT_TAGS), names)


@command("constraint ticket delete", "constraint ticket remove")
def delete_ticket(cib: Cib, invocation: Invocation) -> None:
    resource = invocation.words[1].text
    constraints = [
        constraint
        for constraint in _find_constraints(cib, "rsc_ticket")
        if constraint.get("ticket") == invocation.words[0].text
    ]
    _remove_from_sets(cib, constraints, {resource})
    for constraint in constraints:
        if constraint.get("rsc") == resource:
            cib.remove(constraint)


def _find_constraints(cib: Cib, *tags: str) -> list[Element]:
    return [child for child in cib.scan_children(cib.section("constraints")) if child.tag in tags]


def _remove_from_sets(cib: Cib, constraints: Iterable[Element], names: Collection[str]) -> None:
    sets = [
        child
        for constraint in constraints
        for child in cib.scan_children(constraint)
        if child.tag == "resource_set"
    ]
    for member in [
        child
        for resource_set in sets
        for child in cib.scan_children(resource_set)
        if child.id in names
    ]:
        _remove_with_empty_parents(cib, member)


def _remove_with_empty_parents(cib: Cib, element: Element) -> None:
    """Removes an element, and the rules, sets and constraint around it that would be left empty."""
    while element.tag not in _CONSTRAINT_TAGS and len(cib.parent(element).children) == 1:
        if cib.parent(element).tag not in (*_CONSTRAINT_TAGS, "resource_set", "rule"):
            break
        element = cib.parent(element)
    cib.remove(element)
