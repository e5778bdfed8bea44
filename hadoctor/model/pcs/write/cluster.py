"""Writes what belongs to the whole cluster: properties, defaults, nodes, fencing levels, tags, alerts
and ACLs."""

from __future__ import annotations

from collections.abc import Collection

from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pacemaker.options import option
from hadoctor.model.pacemaker.settings import BOOTSTRAP
from hadoctor.model.pcs.write.rules import expression
from hadoctor.model.pcs.write.step import (
    Lost,
    NoCommandError,
    Rest,
    Steps,
    after,
    command,
    only,
    options,
    pairs,
    word,
)
from hadoctor.syntax.element import Element
from hadoctor.target import Target, Targets


def properties(one: Element, targets: Targets) -> Steps:
    if one.id != BOOTSTRAP:
        raise NoCommandError(f"a set of properties other than {BOOTSTRAP}")
    only(one, (), ("nvpair",))
    names = (pair.get("name") or "" for pair in one.children)
    custom = any(option(Place.PROPERTY, name, targets.pacemaker) is None for name in names)
    if given := pairs(one):
        yield command("property", "set", *given, force=custom)


def defaults(one: Element, section: Element, pcs: Target) -> Steps:
    for_operations = section.tag == "op_defaults"
    head = ["resource", *["op"] * for_operations, "defaults"]
    only(one, ("score",), ("nvpair", "rule"))
    rules, given = list(one.all("rule")), pairs(one)
    if len(section.children) == 1 and not rules and one.get("score") is None:
        if given:
            yield command(*head, *["update"] * pcs.since("0.10.7"), *given)
        return
    if rules[1:] or not pcs.since("0.10.7"):
        raise NoCommandError("this set of defaults")
    allowed = ["date_expression", "rsc_expression", *["op_expression"] * for_operations]
    rule = [text for rule in rules for text in expression(rule, allowed, pcs)]
    for text in rule:
        word(text, ("meta", "rule"), "[^-].*")
    named = options(one, ("id", "score"))
    yield command(*head, "set", "create", *named, *after("meta", given), *after("rule", rule))


def node(one: Element) -> Steps:
    """Only the attributes: a cluster node comes from corosync.conf, and may get another id there."""
    if one.get("type") == "remote" and one.children:
        raise NoCommandError("the attributes of a remote node that has not yet joined")
    rest, name = Rest(one, "uname", "type"), one.get("uname") or one.id
    try:
        word(name)
    except NoCommandError:
        yield Lost(one.span, "a node with such a name")
        return
    for verb, tag in (("attribute", "instance_attributes"), ("utilization", "utilization")):
        if given := rest.take(tag):
            yield command("node", verb, name, *given)
    yield from (Lost(child.span, rest.what) for child in rest.children)
    yield from (Lost(one.place(name), f"the {name} of a node") for name in rest.attributes)
    if one.get("type") == "ping":
        yield Lost(one.place("type"), "the type of a node")


def level(one: Element) -> Steps:
    targets = ("target", "target-pattern", "target-attribute", "target-value")
    only(one, ("index", "devices", *targets))
    name, pattern, attribute, value = map(one.get, targets)
    if attribute:
        target = f"attrib%{word(attribute)}={value or ''}"
    else:
        target = f"regexp%{pattern}" if pattern else word(name)
    devices = map(word, (one.get("devices") or "").split(","))
    yield command(
        "stonith", "level", "add", word(one.get("index"), pattern="[1-9]"), target, *devices
    )


def tag(one: Element, others: Collection[str], pcs: Target) -> Steps:
    """`others`: the ids of everything but resources."""
    only(one, (), ("obj_ref",))
    members = [word(member.id) for member in one.children]
    if not pcs.since("0.10.6") or not members or any(name in others for name in members):
        raise NoCommandError("this tag")
    yield command("tag", "create", word(one.id), *dict.fromkeys(members))


def alert(one: Element) -> Steps:
    yield from _with_sets(one, ["create"], ("id", "path", "description"), force=False)
    values = [recipient.get("value") for recipient in one.all("recipient")]
    for recipient in one.all("recipient"):
        head = ["recipient", "add", word(one.id)]
        repeated = len(set(values)) < len(values)
        yield from _with_sets(recipient, head, ("value", "id", "description"), force=repeated)


def _with_sets(one: Element, head: list[str], names: tuple[str, ...], *, force: bool) -> Steps:
    rest = Rest(one, *names, "recipient")
    yield command(
        *("alert", *head, *options(one, names)),
        *after("options", rest.take("instance_attributes")),
        *after("meta", rest.take("meta_attributes")),
        force=force,
    )
    yield from rest.steps("alerts")


def acl(one: Element) -> Steps:
    if one.tag != "acl_role":
        only(one, (), ("role",))
        kind = {"acl_target": "user", "acl_group": "group"}.get(one.tag)
        roles = (word(role.id) for role in one.children)
        yield command("acl", word(kind), "create", word(one.id), *roles)
        return
    only(one, ("description",), ("acl_permission",))
    words = ["acl", "role", "create", word(one.id), *options(one, ("description",))]
    for permission in one.children:
        only(permission, ("kind", "xpath", "reference"))
        xpath = permission.get("xpath")
        words.append(word(permission.get("kind"), pattern="read|write|deny"))
        words.append("xpath" if xpath else "id")
        words.append(word(xpath or permission.get("reference"), pattern="[^-].*"))
    yield command(*words)
