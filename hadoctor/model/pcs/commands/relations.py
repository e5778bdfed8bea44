"""Order, colocation and ticket constraints without sets."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import takewhile

from hadoctor.model.pcs.arguments import NotUnderstoodError, implied, pairs
from hadoctor.model.pcs.catalogue import unexpected
from hadoctor.model.pcs.cib import RESOURCES, Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.names import constrained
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
    strength = next((options[one].text for one in options if one in ("kind", "score")), "mandatory")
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
    """Whether a word is a score or an option."""
    number = word.text.lstrip("+-")
    return "=" in word.text or number.upper() in ("INFINITY", "INF") or number.isdecimal()
