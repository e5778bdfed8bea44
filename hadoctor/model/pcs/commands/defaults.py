"""The pcs commands for the defaults of resources and operations.

Each handler applies one command to a model of the CIB."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from hadoctor.model.pcs import next_forms
from hadoctor.model.pcs.arguments import parse_pairs, words_by_keyword
from hadoctor.model.pcs.cib import Attributes, Cib, OldForm, remove_named, require_element
from hadoctor.model.pcs.commands import Handler, command
from hadoctor.model.pcs.rule_elements import add_rule, needs_scores, parse_rule
from hadoctor.syntax.element import Element
from hadoctor.syntax.pcs import Invocation, PcsPair

_DEFAULTS_SET_TAG = "meta_attributes"
_MAX_NAME_LENGTH_IN_ID = 20
"""pcs uses only this many characters of a name in the id of a default's nvpair."""


def _defaults_command(*names: str) -> Callable[[Handler], Handler]:
    """Registers a handler for both resource defaults and operation defaults."""
    topics = ("resource", "resource op", "stonith", "stonith op")
    return command(*(f"{topic} defaults {name}" for topic in topics for name in names))


def _defaults_tag(invocation: Invocation) -> str:
    """Returns the tag of the section that a command changes."""
    return "op_defaults" if invocation.name[1].text == "op" else "rsc_defaults"


@_defaults_command("")
def update_defaults_old_form(cib: Cib, invocation: Invocation) -> None:
    """Handles the old form `defaults NAME=VALUE`, which lacks the word `update`."""
    if not invocation.words:
        return
    first = invocation.words[0]
    update_defaults(cib, invocation)
    topic = "resource op" if _defaults_tag(invocation) == "op_defaults" else "resource"
    instead = f"{topic} defaults update NAME=VALUE"
    # `at` ends before the `=`. A fix then only puts `update` before the name, and need not quote the value
    # again.
    at = first.at._replace(end=first.at.source.data.index(b"=", first.at.start))
    old = OldForm(at, "'defaults' without 'update'", "0.12", instead, f"update {at.text}")
    cib.notices.old_forms.append(old)


@_defaults_command("update")
def update_defaults(cib: Cib, invocation: Invocation) -> None:
    settings = parse_pairs(invocation.words)
    section = cib.configuration.first(_defaults_tag(invocation))
    sets = [] if section is None else section.children
    if len(sets) > 1:
        cib.refuse("there are several sets of defaults: name one with 'set update'", invocation.at)
    elif sets or any(pair.value.text for pair in settings):
        _set_defaults(cib, sets[0] if sets else _add_defaults_set(cib, invocation, {}), settings)


@_defaults_command("set create")
def create_defaults_set(cib: Cib, invocation: Invocation) -> None:
    parts = words_by_keyword(invocation.words, "meta", "rule")
    options = {pair.name.text: pair.value for pair in parse_pairs(parts[""]) if pair.value.text}
    settings = parse_pairs(parts["meta"])
    rule = parse_rule(parts["rule"]) if parts["rule"] else None
    next_forms.record_split_rule(cib, parts["rule"])
    nvset = _add_defaults_set(cib, invocation, options)
    if rule is not None:
        add_rule(cib, nvset, rule, {"score": "INFINITY" if needs_scores(cib) else None})
    _set_defaults(cib, nvset, settings)


@_defaults_command("set update")
def update_defaults_set(cib: Cib, invocation: Invocation) -> None:
    settings = parse_pairs(invocation.words[2:])
    if nvset := require_element(cib, invocation.words[0], "set of defaults", _DEFAULTS_SET_TAG):
        _set_defaults(cib, nvset, settings)


@_defaults_command("set delete", "set remove")
def delete_defaults_set(cib: Cib, invocation: Invocation) -> None:
    remove_named(cib, invocation.words, _DEFAULTS_SET_TAG)


def _add_defaults_set(cib: Cib, invocation: Invocation, options: Attributes) -> Element:
    tag = _defaults_tag(invocation)
    id_ = cib.new_id(
        f"{tag}-options" if cib.targets.pcs.before("0.10") else f"{tag}-{_DEFAULTS_SET_TAG}"
    )
    return cib.add(cib.section(tag), _DEFAULTS_SET_TAG, invocation.at, {"id": id_, **options})


def _set_defaults(cib: Cib, nvset: Element, settings: Sequence[PcsPair]) -> None:
    cib.set_pairs(nvset, settings, name_in_id=_MAX_NAME_LENGTH_IN_ID)
