"""Writes the cluster-wide sections as pcs commands: properties, defaults, nodes, fencing levels, tags,
alerts and ACLs.

For an element that pcs cannot express, these functions raise NoCommandError. The caller then writes
the element as XML."""

from __future__ import annotations

from collections.abc import Collection

from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pacemaker.options import option
from hadoctor.model.pacemaker.settings import BOOTSTRAP_SET_ID
from hadoctor.model.pcs.write.rules import rule_arguments
from hadoctor.model.pcs.write.step import (
    NoCommandError,
    Steps,
    Unwritable,
    UnwrittenParts,
    allow_only,
    format_options,
    format_pairs,
    pcs_call,
    require_word,
    with_keyword,
)
from hadoctor.syntax.element import Element
from hadoctor.target import Target, Targets


def property_steps(nvset: Element, targets: Targets) -> Steps:
    if nvset.id != BOOTSTRAP_SET_ID:
        raise NoCommandError(f"a set of properties other than {BOOTSTRAP_SET_ID}")
    allow_only(nvset, (), ("nvpair",))
    names = (pair.get("name") or "" for pair in nvset.children)
    custom = any(option(Place.PROPERTY, name, targets.pacemaker) is None for name in names)
    if settings := format_pairs(nvset):
        yield pcs_call("property", "set", *settings, force=custom)


def defaults_steps(nvset: Element, section: Element, pcs: Target) -> Steps:
    for_operations = section.tag == "op_defaults"
    head = ["resource", "op", "defaults"] if for_operations else ["resource", "defaults"]
    allow_only(nvset, ("score",), ("nvpair", "rule"))
    rules, settings = list(nvset.all("rule")), format_pairs(nvset)
    if len(section.children) == 1 and not rules and nvset.get("score") is None:
        if settings:
            verb = ["update"] if pcs.since("0.10.7") else []
            yield pcs_call(*head, *verb, *settings)
        return
    if rules[1:] or not pcs.since("0.10.7"):
        raise NoCommandError("this set of defaults")
    allowed = ["date_expression", "rsc_expression"]
    if for_operations:
        allowed.append("op_expression")
    rule_words = [text for rule in rules for text in rule_arguments(rule, allowed, pcs)]
    for text in rule_words:
        # No word of the rule may look like a keyword of the command, or like an option.
        require_word(text, ("meta", "rule"), "[^-].*")
    set_options = format_options(nvset, ("id", "score"))
    yield pcs_call(
        *head,
        "set",
        "create",
        *set_options,
        *with_keyword("meta", settings),
        *with_keyword("rule", rule_words),
    )


def node_steps(element: Element) -> Steps:
    """Yields the steps for the attributes of a node. The node itself comes from corosync.conf, and may get
    another id there."""
    if element.get("type") == "remote" and element.children:
        raise NoCommandError("the attributes of a remote node that has not yet joined")
    unwritten, name = UnwrittenParts(element, "uname", "type"), element.get("uname") or element.id
    try:
        require_word(name)
    except NoCommandError:
        yield Unwritable(element.span, "a node with such a name")
        return
    for verb, tag in (("attribute", "instance_attributes"), ("utilization", "utilization")):
        if settings := unwritten.take_pairs(tag):
            yield pcs_call("node", verb, name, *settings)
    yield from (Unwritable(child.span, unwritten.what) for child in unwritten.children)
    yield from (
        Unwritable(element.place(attribute), f"the {attribute} of a node")
        for attribute in unwritten.attributes
    )
    if element.get("type") == "ping":
        yield Unwritable(element.place("type"), "the type of a node")


def fencing_level_steps(element: Element) -> Steps:
    target_attributes = ("target", "target-pattern", "target-attribute", "target-value")
    allow_only(element, ("index", "devices", *target_attributes))
    name, pattern, attribute, value = map(element.get, target_attributes)
    if attribute:
        target = f"attrib%{require_word(attribute)}={value or ''}"
    else:
        target = f"regexp%{pattern}" if pattern else require_word(name)
    devices = map(require_word, (element.get("devices") or "").split(","))
    yield pcs_call(
        "stonith",
        "level",
        "add",
        require_word(element.get("index"), pattern="[1-9]"),
        target,
        *devices,
    )


def tag_steps(element: Element, other_ids: Collection[str], pcs: Target) -> Steps:
    """Yields the step for a tag. pcs can only tag resources, and `other_ids` holds the ids of all other
    elements."""
    allow_only(element, (), ("obj_ref",))
    members = [require_word(member.id) for member in element.children]
    if not pcs.since("0.10.6") or not members or any(name in other_ids for name in members):
        raise NoCommandError("this tag")
    yield pcs_call("tag", "create", require_word(element.id), *dict.fromkeys(members))


def alert_steps(element: Element) -> Steps:
    yield from _alert_or_recipient_steps(
        element, ["create"], ("id", "path", "description"), force=False
    )
    values = [recipient.get("value") for recipient in element.all("recipient")]
    for recipient in element.all("recipient"):
        head = ["recipient", "add", require_word(element.id)]
        has_duplicate_values = len(set(values)) < len(values)
        yield from _alert_or_recipient_steps(
            recipient, head, ("value", "id", "description"), force=has_duplicate_values
        )


def _alert_or_recipient_steps(
    element: Element, head: list[str], names: tuple[str, ...], *, force: bool
) -> Steps:
    """Yields the steps for an alert or recipient, with the attributes in `names` and its attribute
    lists."""
    unwritten = UnwrittenParts(element, *names, "recipient")
    yield pcs_call(
        *("alert", *head, *format_options(element, names)),
        *with_keyword("options", unwritten.take_pairs("instance_attributes")),
        *with_keyword("meta", unwritten.take_pairs("meta_attributes")),
        force=force,
    )
    yield from unwritten.steps("alerts")


def acl_steps(element: Element) -> Steps:
    if element.tag != "acl_role":
        allow_only(element, (), ("role",))
        kind = {"acl_target": "user", "acl_group": "group"}.get(element.tag)
        roles = (require_word(role.id) for role in element.children)
        yield pcs_call("acl", require_word(kind), "create", require_word(element.id), *roles)
        return
    allow_only(element, ("description",), ("acl_permission",))
    words = [
        "acl",
        "role",
        "create",
        require_word(element.id),
        *format_options(element, ("description",)),
    ]
    for permission in element.children:
        allow_only(permission, ("kind", "xpath", "reference"))
        xpath = permission.get("xpath")
        words.append(require_word(permission.get("kind"), pattern="read|write|deny"))
        words.append("xpath" if xpath else "id")
        words.append(require_word(xpath or permission.get("reference"), pattern="[^-].*"))
    yield pcs_call(*words)
