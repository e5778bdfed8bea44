"""The defaults for resources and operations."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from hadoctor.model.pcs.arguments import NotUnderstoodError, needed, pairs, sections
from hadoctor.model.pcs.catalogue import unexpected
from hadoctor.model.pcs.cib import Attributes, Cib, OldForm
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.names import defined, remove_named
from hadoctor.model.pcs.rules import add_rule, needs_scores, parsed
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, Pair

_SET = "meta_attributes"
_NAME_IN_ID = 20
Change = Callable[[Cib, Invocation, str], None]


def _for_both(*names: str) -> Callable[[Change], Change]:
    """Declares a command for both kinds of defaults. It also gets the tag of the section."""

    def register_for(change: Change, kind: str, tag: str) -> None:
        whole = (f"{topic} {kind} {name}" for topic in ("resource", "stonith") for name in names)
        command(*whole)(lambda cib, given: change(cib, given, tag))

    def register(change: Change) -> Change:
        register_for(change, "defaults", "rsc_defaults")
        register_for(change, "op defaults", "op_defaults")
        return change

    return register


@_for_both("")
def without_update(cib: Cib, given: Invocation, tag: str) -> None:
    if not given.words:
        return
    first = given.words[0]
    if not first.pair():
        raise unexpected(first, ("config", "set", "update"), "expected NAME=VALUE")
    update(cib, given, tag)
    instead = f"resource {'op ' if tag == 'op_defaults' else ''}defaults update NAME=VALUE"
    # The fix only inserts a word, so that the value may be anything.
    at = first.at._replace(end=first.at.source.data.index(b"=", first.at.start))
    old = OldForm(at, "'defaults' without 'update'", "0.12", instead, f"update {at.text}")
    cib.notices.old_forms.append(old)


@_for_both("update")
def update(cib: Cib, given: Invocation, tag: str) -> None:
    new = pairs(given.words)
    section = cib.configuration.first(tag)
    sets = [] if section is None else section.children
    if len(sets) > 1:
        cib.refuse("there are several sets of defaults: name one with 'set update'", given.at)
    elif sets or any(one.value.text for one in new):
        _fill(cib, sets[0] if sets else _add(cib, given, tag, {}), new)


@_for_both("set create")
def create_set(cib: Cib, given: Invocation, tag: str) -> None:
    parts = {word and word.text: rest for word, rest in sections(given.words, "meta", "rule")}
    options = {one.name.text: one.value for one in pairs(parts[None]) if one.value.text}
    new = pairs(parts.get("meta", ()))
    rule = parsed(parts["rule"]) if parts.get("rule") else None
    around = _add(cib, given, tag, options)
    if rule is not None:
        add_rule(cib, around, rule, {"score": "INFINITY" if needs_scores(cib) else None})
    _fill(cib, around, new)


@_for_both("set update")
def update_set(cib: Cib, given: Invocation, _: str) -> None:
    if needed(given, 1, "'meta'").text != "meta":
        raise NotUnderstoodError("expected 'meta'", given.words[1].at)
    new = pairs(given.words[2:])
    if around := defined(cib, given.words[0], "set of defaults", _SET):
        _fill(cib, around, new)


@_for_both("set delete", "set remove")
def delete_set(cib: Cib, given: Invocation, _: str) -> None:
    remove_named(cib, given.words, _SET)


def _add(cib: Cib, given: Invocation, tag: str, options: Attributes) -> Element:
    id_ = cib.new_id(f"{tag}-options" if cib.targets.pcs.before("0.10") else f"{tag}-{_SET}")
    return cib.add(cib.section(tag), _SET, given.at, {"id": id_, **options})


def _fill(cib: Cib, around: Element, new: Sequence[Pair]) -> None:
    cib.set_pairs(around, new, name_in_id=_NAME_IN_ID)
