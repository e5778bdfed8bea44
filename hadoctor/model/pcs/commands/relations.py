"""Constraints between two resources: order and colocation."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.model.pcs.arguments import NotUnderstoodError, pairs
from hadoctor.model.pcs.cib import Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.roles import ROLES, stored_role
from hadoctor.syntax.pcs import Invocation, Word

_ACTIONS = ("start", "stop", "promote", "demote")
_SYMMETRY = {"symmetrical": "true", "nonsymmetrical": "false"}


@command("constraint order")
def order(cib: Cib, given: Invocation) -> None:
    if not given.words:
        return
    first_action, first, rest = _step(given, given.words)
    if not rest or rest[0].text != "then":
        raise NotUnderstoodError("expected 'then'", rest[0].at if rest else given.at)
    then_action, then, rest = _step(given, rest[1:])
    options: dict[str, Word] = {}
    for word in rest:
        if word.text in _SYMMETRY:
            options["symmetrical"] = word.with_text(_SYMMETRY[word.text])
        else:
            ((name, value, _),) = pairs([word])
            lower = name.text == "symmetrical"
            options[name.text] = value.with_text(value.text.lower()) if lower else value
    strength = next((options[one].text for one in options if one in ("kind", "score")), "mandatory")
    made = {
        "id": cib.new_id(f"order-{first.text}-{then.text}-{strength}"),
        "first": first,
        "then": then,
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
    role = _role(words[0]) if middle == 2 else None
    resource, rest = (words[middle - 1], words[middle + 1 :]) if middle else (words[0], words[1:])
    with_role = None
    if len(rest) > 1 and rest[0].text.capitalize() in ROLES and not _ends_names(rest[1]):
        with_role, rest = rest[0], rest[1:]
    other, *rest = rest
    score: Word | str = "INFINITY"
    if rest and not rest[0].pair():
        score = rest.pop(0)
    options = {one.name.text: one.value for one in pairs(rest)}
    if not middle:
        new = f"with {words[1].at.text}"
        instead = f"{resource.text} with {words[1].text}"
        old = OldForm(words[1].at, "a colocation without 'with'", "0.10", instead, new)
        cib.notices.old_forms.append(old)
    named = options.get("score", score) if cib.targets.pcs.since("0.12") else score
    suffix = named if isinstance(named, str) else named.text
    made: dict[str, Word | str] = {
        "id": cib.new_id(f"colocation-{resource.text}-{other.text}-{suffix}"),
        "rsc": resource,
        "with-rsc": other,
        "score": score,
    }
    if role or with_role:
        made["rsc-role"] = stored_role(cib, role) if role else "Started"
        made["with-rsc-role"] = stored_role(cib, with_role) if with_role else "Started"
    cib.add(cib.section("constraints"), "rsc_colocation", given.at, {**made, **options})


def _role(word: Word) -> Word:
    if word.text.capitalize() not in ROLES:
        raise NotUnderstoodError("expected a role", word.at)
    return word


def _ends_names(word: Word) -> bool:
    """Whether a word is a score or an option."""
    number = word.text.lstrip("+-")
    return "=" in word.text or number == "INFINITY" or number.isdecimal()
