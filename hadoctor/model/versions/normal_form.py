"""Rewrites a Pacemaker configuration so that two with the same meaning have the same elements.

Each shell spells values in its own way, adds defaults, and prints objects in its own order. What is not
known to be such a difference in form is kept, so a new kind of element counts as a difference."""

from __future__ import annotations

import re
from collections.abc import Collection

from hadoctor.model.cib.element_copies import copy_without_children, deep_copy
from hadoctor.model.crm.object_kinds import CONTAINERS
from hadoctor.model.pacemaker import options, values
from hadoctor.model.pacemaker.option import OptionType, Place
from hadoctor.model.pcs.cib import REFERENCE_TAGS
from hadoctor.model.versions.parts import NVSET_TAGS
from hadoctor.syntax.element import Element, Value
from hadoctor.target import Target

_DEFAULTS = {
    "node": {"type": "member"},
    "op": {"interval": "0s", "enabled": "true"},
    "rsc_location": {"role": "Started", "resource-discovery": "always"},
    "rsc_colocation": {
        "rsc-role": "Started",
        "with-rsc-role": "Started",
        "node-attribute": "#uname",
    },
    "rsc_order": {"kind": "Mandatory", "first-action": "start", "symmetrical": "true"},
    "rsc_ticket": {"rsc-role": "Started", "loss-policy": "stop"},
    "resource_set": {
        "sequential": "true",
        "require-all": "true",
        "role": "Started",
        "action": "start",
    },
    "rule": {"boolean-op": "and", "role": "Started"},
    "expression": {"value-source": "literal"},
}
"""The attributes that mean the same as their absence, by tag."""
_SWITCHED_BACK = {
    ("standby", "false"),
    ("maintenance", "false"),
    ("maintenance-mode", "false"),
    ("is-managed", "true"),
    ("target-role", "Started"),
}
"""What the shells leave behind when a standby, a maintenance or a stop has ended."""
_BOOLEANS = ("symmetrical", "sequential", "require-all", "influence", "add-host")
_COUNTS = ("index", "replicas", "replicas-per-host", "promoted-max", "masters")
_NUMBER_TYPES = (OptionType.SCORE, OptionType.INTEGER, OptionType.POSITIVE, OptionType.PORT)
_RENAMED = (Place.CLONE, Place.PROPERTY)
"""The places whose options may be set under an older name."""
_ROLES = {"master": "Promoted", "slave": "Unpromoted"}
_UNORDERED = (
    *"fencing-topology operations rule rsc_location network storage select select_attributes".split(),
    *"acl_role acl_target acl_group alert".split(),
)
_MAY_BE_EMPTY = (*NVSET_TAGS, "operations", "fencing-topology", "storage")


def resolved_copy(configuration: Element, fallback: Element) -> Element:
    """Returns a copy in which each `id-ref` is replaced by what it refers to, and `ms` by a clone. An ID
    that the configuration lacks is looked up in `fallback`."""
    elements = (*fallback.walk(), *configuration.walk())
    by_id = {(element.tag, element.id): element for element in elements}
    copy = deep_copy(configuration)
    for element in list(copy.walk()):
        if target := by_id.get((element.tag, element.get("id-ref") or " ")):
            del element.attributes["id-ref"]
            element.attributes = {**target.attributes, **element.attributes}
            element.children = deep_copy(target).children
        if element.tag == "master":
            element.tag = "clone"
            nvset, pair = (
                Element(tag, element.source, element.start, element.head_end)
                for tag in ("meta_attributes", "nvpair")
            )
            pair.attributes.update(name=Value("promotable"), value=Value("true"))
            nvset.children.append(pair)
            if not any(child.get("name") == "promotable" for child in element.walk()):
                element.children.append(nvset)
    return copy


def normalize(configuration: Element, target: Target) -> None:
    """Brings a `resolved_copy` into its normal form."""
    elements = list(configuration.walk())
    # A rule compares a node attribute as it is spelt, and can test whether it is set.
    tested = {element.get("attribute") for element in elements if element.tag == "expression"}
    op_defaults = {
        pair.get("name") for section in configuration.all("op_defaults") for pair in section.walk()
    } & {"enabled"}
    for element in elements:
        _normalize_attributes(element, op_defaults if element.tag == "op" else (), target)
        for nvset in element.all(*NVSET_TAGS):
            _normalize_pairs(element, nvset, tested if element.tag == "node" else (), target)
        if element.tag != "rsc_location":
            # Only the rules directly in a location constraint have a score that counts.
            for rule in element.all("rule"):
                rule.attributes.pop("score", None)
    _drop_switched_back(elements, tested)
    # Children come before their parents, so that a parent is sorted by their final form.
    for element in reversed(elements):
        children = [
            child for child in element.children if child.children or child.tag not in _MAY_BE_EMPTY
        ]
        if element.tag in NVSET_TAGS:
            children.sort(key=lambda child: child.get("name") or "")
        elif element.tag in _UNORDERED or element.get("sequential") == "false":
            # Of several sets with the same name in them, the first one wins.
            children.sort(
                key=lambda child: [(child.tag, [])] if child.tag in NVSET_TAGS else _sort_key(child)
            )
        elif element.tag not in CONTAINERS or element.tag == "bundle":
            children.sort(key=lambda child: child.tag)
        element.children = children
    # A user may have the name of a role. In a section of their own, the users cannot hide the roles.
    for acls in list(configuration.all("acls")):
        for tag in ("acl_target", "acl_group"):
            section = copy_without_children(acls)
            section.tag, section.children = f"{tag}s", list(acls.all(tag))
            acls.children = [child for child in acls.children if child.tag != tag]
            configuration.children.append(section)


def implied_value(element: Element, name: str) -> str | None:
    """Returns the value that an attribute has if it is not written, if that is always the same."""
    return _DEFAULTS.get(element.tag, {}).get(name)


def _sort_key(element: Element) -> list[tuple[str, list[tuple[str, str]]]]:
    return [
        (
            part.tag,
            sorted(
                (name, value.text)
                for name, value in part.attributes.items()
                if name != "id" or part.tag in REFERENCE_TAGS
            ),
        )
        for part in element.walk()
    ]


def _normalize_attributes(
    element: Element, inherited: Collection[str | None], target: Target
) -> None:
    """An attribute that could be `inherited` stays even if it has its default value."""
    if element.tag == "nvpair":
        return
    texts = {name: value.text for name, value in element.attributes.items()}
    for name, text in texts.items():
        if element.tag == "op":
            texts[name] = _normal_value(Place.OPERATION, name, text, target)
        elif name.endswith("role"):
            texts[name] = _ROLES.get(text.lower(), text.capitalize())
        elif name == "score":
            texts[name] = _normal_text(OptionType.SCORE, text, target)
        elif name in _COUNTS:
            texts[name] = _normal_text(OptionType.INTEGER, text, target)
        elif name in _BOOLEANS:
            texts[name] = _normal_text(OptionType.BOOLEAN, text, target)
    defaults = dict(_DEFAULTS.get(element.tag, {}))
    if element.tag == "rsc_order":
        if (score := texts.pop("score", None)) is not None:
            texts.setdefault("kind", "Optional" if score == "0" else "Mandatory")
        defaults["then-action"] = texts.get("first-action", "start")
        if texts.get("kind") == "Serialize":
            texts.pop("symmetrical", None)
    elif element.tag == "rule" and len(element.children) == 1:
        texts.pop("boolean-op", None)
    elif element.tag == "expression" and texts.get("operation") in ("eq", "ne"):
        defaults["type"] = "string"
    elif element.tag == "node" and texts.get("type") == "normal":
        del texts["type"]
    elif "masters" in texts:
        texts["promoted-max"] = texts.pop("masters")
    element.attributes = {
        name: Value(text)
        for name, text in texts.items()
        if text != defaults.get(name) or name in inherited
    }


def _place_of(owner: Element, nvset: Element) -> Place | None:
    """Returns the kind of options that a set has; None if Pacemaker does not interpret its values."""
    if nvset.tag == "cluster_property_set":
        return Place.PROPERTY
    if nvset.tag == "meta_attributes":
        is_for_action = owner.tag in ("op", "op_defaults", "alert", "recipient")
        return Place.OPERATION if is_for_action else Place.CLONE
    if nvset.tag == "instance_attributes" and owner.tag == "node":
        return Place.NODE
    return Place.FENCE if owner.get("class") == "stonith" else None


def _normalize_pairs(
    owner: Element, nvset: Element, verbatim: Collection[str | None], target: Target
) -> None:
    place = _place_of(owner, nvset)
    for pair in nvset.all("nvpair"):
        name, text = pair.get("name") or "", pair.get("value")
        if name in verbatim:
            continue
        if place and text is not None:
            text = _normal_value(place, name, text, target)
            # Neither role restricts what the scheduler does.
            is_started = place is Place.CLONE and (name, text) == ("target-role", "Promoted")
            pair.attributes["value"] = Value("Started" if is_started else text)
        elif nvset.tag == "utilization" and text is not None:
            pair.attributes["value"] = Value(_normal_text(OptionType.INTEGER, text, target))
        option = options.option(place, name, target) if place and place in _RENAMED else None
        if option and name in option.old_names:
            # If an option is set under two names, the name decides which value applies.
            names = {other.get("name") for part in owner.all(nvset.tag) for other in part.children}
            if names & {option.name, *option.old_names} == {name}:
                pair.attributes["name"] = Value(option.name)


def _normal_value(place: Place, name: str, text: str, target: Target) -> str:
    option = options.option(place, name, target)
    if option and option.type is OptionType.WORD:
        word = next((word for word in option.words if word.lower() == text.lower()), text)
        return _ROLES.get(word.lower(), word)
    return _normal_text(option.type, text, target) if option else text


def _normal_text(kind: OptionType, text: str, target: Target) -> str:
    """Returns one spelling for all that Pacemaker reads as the same value; an invalid text stays as it is."""
    if kind is OptionType.BOOLEAN and (is_true := values.boolean(text)) is not None:
        return str(is_true).lower()
    if kind is OptionType.SCORE and re.fullmatch(r"[+-]?(?:[0-9]{1,18}|INFINITY)", text):
        return str(values.score(text, target)).replace(str(values.INFINITY), "INFINITY")
    if kind in _NUMBER_TYPES and re.fullmatch(r"[+-]?[0-9]{1,9}", text):
        return str(int(text))
    if kind in (OptionType.INTERVAL, OptionType.TIMEOUT, OptionType.SIGNED_TIMEOUT):
        parse = values.interval if kind is OptionType.INTERVAL else values.milliseconds
        if (duration := parse(text, target)) is not None:
            return f"{duration}ms" if duration % 1000 else f"{duration // 1000}s"
    return text


def _drop_switched_back(elements: list[Element], tested: set[str | None]) -> None:
    """Removes the settings in `_SWITCHED_BACK`, unless they may override another value."""

    def settings(owner: Element) -> set[tuple[str | None, str | None]]:
        nvsets = owner.all("cluster_property_set", "meta_attributes")
        if owner.tag == "node":
            nvsets = owner.all("instance_attributes")
        pairs = (pair for nvset in nvsets for pair in nvset.children)
        return {(pair.get("name"), pair.get("value")) for pair in pairs}

    shared = [element for element in elements if element.tag in ("rsc_defaults", "template")]
    inherited = {name for owner in shared for name, _ in settings(owner) - _SWITCHED_BACK}
    from_parent: dict[Element, set[str | None]] = {}
    for owner in (element for element in elements if element.children):
        own = settings(owner)
        overridden = from_parent.get(owner, inherited) | {name for name, _ in own - _SWITCHED_BACK}
        if owner.tag == "node":
            overridden |= tested
        if owner.tag in CONTAINERS:
            from_parent.update(dict.fromkeys(owner.children, overridden))
        if needless := {pair for pair in own & _SWITCHED_BACK if pair[0] not in overridden}:
            for nvset in owner.children:
                if nvset.tag != "instance_attributes" or owner.tag == "node":
                    nvset.children = [
                        pair
                        for pair in nvset.children
                        if (pair.get("name"), pair.get("value")) not in needless
                    ]
