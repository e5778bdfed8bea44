"""Writes a configuration as pcs commands. What pcs has no command for becomes XML for cibadmin.

`steps` is the entry point. `expand` removes what pcs does not know, such as templates; `step` has
the results and the checks that keep a name from becoming an option; the other modules each write
some sections of the CIB.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator

from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pacemaker.options import option
from hadoctor.model.pacemaker.settings import BOOTSTRAP
from hadoctor.model.pacemaker.values import boolean
from hadoctor.model.pcs.write.resources import Constraints, resource
from hadoctor.model.pcs.write.step import (
    RESOURCES,
    SETS,
    Lost,
    NoCommandError,
    Rest,
    Steps,
    Xml,
    after,
    cibadmin,
    command,
    copy,
    expression,
    only,
    options,
    pairs,
    word,
)
from hadoctor.source import TooLargeError
from hadoctor.syntax.element import Budget, Element
from hadoctor.target import Target, Targets

# A whole configuration as steps, each after those that it refers to.

SET_BY_THE_CLUSTER = (
    "cluster-infrastructure",
    "cluster-name",
    "dc-version",
    "have-watchdog",
    "last-lrm-refresh",
)
"""pcs does not allow setting these properties."""
_RENAMED = frozenset(
    "nvpair instance_attributes meta_attributes utilization operations op rule expression"
    " date_expression resource_set fencing-level acl_permission".split()
)
"""pcs generates the ids of these."""


def steps(configuration: Element, targets: Targets) -> Steps:
    """Raises TooLargeError."""
    pcs = targets.pcs
    whole = expanded(configuration, pcs)
    everything = list(whole.walk())
    others = {
        one.id for one in everything if one.tag not in (*RESOURCES, "obj_ref", "resource_ref")
    }
    referred = {one.get("reference") for one in everything}
    referred |= {one.id for one in everything if one.tag == "obj_ref"}
    constraints = Constraints(whole, pcs)
    writers: dict[str, Callable[[Element, Element], Steps]] = {
        "crm_config": lambda one, _: properties(one, targets),
        "rsc_defaults": lambda one, section: defaults(one, section, pcs),
        "op_defaults": lambda one, section: defaults(one, section, pcs),
        "nodes": lambda one, _: node(one),
        "resources": lambda one, _: resource(one, pcs),
        "fencing-topology": lambda one, _: level(one),
        "alerts": lambda one, _: alert(one),
        "tags": lambda one, _: tag(one, others, pcs),
        "constraints": lambda one, _: constraints.steps(one),
        "acls": lambda one, _: acl(one),
    }
    yield from (
        Lost(child.span, f"<{child.tag}>") for child in whole.children if child.tag not in writers
    )
    for name, write in writers.items():
        for section in whole.all(name):
            for one in _in_order(section):
                try:
                    found = list(write(one, section))
                    if name != "nodes":
                        _keeps_ids(one, referred)
                except NoCommandError as error:
                    found = [_as_xml(one, section, str(error))]
                yield from found


def _in_order(section: Element) -> Iterator[Element]:
    """pcs writes properties to the first set that exists, and a user needs its roles."""
    for child in sorted(section.children, key=lambda e: e.id != BOOTSTRAP and e.tag != "acl_role"):
        if child.id == BOOTSTRAP:
            yield copy(
                child,
                (child for child in child.children if child.get("name") not in SET_BY_THE_CLUSTER),
            )
        else:
            yield child


def _keeps_ids(one: Element, referred: set[str | None]) -> None:
    for part in one.walk():
        if part.tag in _RENAMED and part.id and part.id in referred:
            raise NoCommandError(f"the id {part.id!r}, which an ACL or a tag refers to")


def _as_xml(one: Element, section: Element, what: str) -> Xml:
    if section.tag in ("resources", "constraints"):
        return cibadmin(one, what, "--create", "--scope", section.tag)
    # The section may be missing, and the cluster may already have this set or node.
    arguments = ("--modify", "--allow-create", "--scope", "configuration")
    return cibadmin(copy(section, [one]), what, *arguments, at=one)


# Writes what belongs to the whole cluster: properties, defaults, nodes, fencing levels, tags, alerts
# and ACLs.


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


# A configuration with the same effect, in the terms that a release of pcs knows: without templates
# and id-refs, and with its names for promotable clones and their roles.

DEEPEST = 64
_ROLES = {"Master": "Promoted", "Slave": "Unpromoted"}
_LIMITS = {"master-max": "promoted-max", "master-node-max": "promoted-node-max"}


def expanded(configuration: Element, pcs: Target) -> Element:
    """Raises TooLargeError, because references can multiply."""
    return _Expansion(configuration, pcs).result()


class _Expansion:
    def __init__(self, configuration: Element, pcs: Target) -> None:
        self.configuration, self.pcs = configuration, pcs
        self.budget = Budget(configuration.source)
        everything = list(configuration.walk())
        self.by_id = {(one.tag, one.id): one for one in everything}
        self.ids = {one.id for one in everything}
        self.users: dict[str, list[Element]] = {}
        for one in everything:
            if ("template", one.get("template")) in self.by_id:
                self.users.setdefault(one.get("template") or "", []).append(one)
        self.roles = _ROLES if pcs.since("0.11") else {new: old for old, new in _ROLES.items()}

    def result(self) -> Element:
        made = self.element(self.configuration, "", 0)
        # In a constraint, a template represents its resources, just as a tag does.
        sections = made.all("constraints", "acls")
        named = {
            v.text
            for section in sections
            for one in section.walk()
            for v in one.attributes.values()
        }
        if tags := [self.tag(name) for name in self.users if name in named]:
            made.children.append(_new("tags", made, *tags))
        return made

    def tag(self, name: str) -> Element:
        return _new("tag", self.by_id["template", name], *self.references(name), id=name)

    def references(self, template: str) -> Iterator[Element]:
        return (_new("obj_ref", one, id=one.id) for one in self.users[template])

    def element(self, one: Element, owner: str, depth: int) -> Element:
        """`owner`: the id of the element that gets a copy of this one, which needs new ids."""
        self.budget.spend(one.tag, len(one.attributes))
        if depth > DEEPEST:
            raise TooLargeError(f"elements or references are nested more than {DEEPEST} deep")
        made = copy(one, (), **self.role_names(one))
        if owner and one.id and one.tag != "resource_ref":
            made = copy(made, id=self.new_id(f"{owner}-{one.id}"))
        for child in one.children:
            made.children += self.children(child, owner, made.id or one.tag, depth + 1)
        if one.get("template") in self.users:
            return self.with_template(made, self.by_id["template", one.get("template") or ""])
        return self.promotable(made) if one.tag in ("master", "clone") else made

    def children(self, one: Element, owner: str, parent: str, depth: int) -> Iterator[Element]:
        meant = self.by_id.get((one.tag, one.get("id-ref") or "-"))
        if meant is not None:
            made = self.element(meant, owner or parent, depth)
            yield copy(made, made.children, name=one.get("name") or made.get("name"))
        elif one.tag == "obj_ref" and one.id in self.users:
            yield from self.references(one.id)
        elif one.tag == "rsc_location" and self.pcs.since("0.12"):
            yield from self.for_each_rule(self.element(one, owner, depth))
        elif one.tag != "template" or one.id not in self.users:
            yield self.element(one, owner, depth)

    def new_id(self, wanted: str) -> str:
        name = wanted if wanted not in self.ids else f"{wanted}-{len(self.ids)}"
        self.ids.add(name)
        return name

    def role_names(self, one: Element) -> dict[str, str]:
        given = (name for name in one.attributes if name == "role" or name.endswith("-role"))
        return {name: self.roles[text] for name in given if (text := one.get(name)) in self.roles}

    def for_each_rule(self, location: Element) -> Iterator[Element]:
        """Pacemaker 3 allows only one rule in a constraint."""
        rules = list(location.all("rule"))
        if len(rules) < 2 or len(rules) < len(location.children):
            yield location
            return
        yield copy(location, rules[:1])
        for number, rule in enumerate(rules[1:], 2):
            yield copy(location, [rule], id=self.new_id(f"{location.id}-{number}"))

    def with_template(self, own: Element, template: Element) -> Element:
        base = self.element(template, own.id, 0)
        children = [one for tag in SETS for one in _merged([*base.all(tag)], [*own.all(tag)])]
        lists = [*base.all("operations"), *own.all("operations")]
        if lists:
            mine = [op for one in own.all("operations") for op in one.children]
            inherited = [op for one in base.all("operations") for op in one.children]
            replaced = set(map(_operation, mine))
            kept = [op for op in inherited if _operation(op) not in replaced]
            children.append(copy(lists[-1], [*kept, *mine]))
        agent = {name: base.get(name) for name in ("class", "provider", "type")}
        return copy(own, children, template=None, **agent)

    def promotable(self, clone: Element) -> Element:
        """pcs 0.9 knows only <master>, and the later releases only <clone>."""
        old = not self.pcs.since("0.10")
        sets = list(clone.all("meta_attributes"))
        flags = [pair for one in sets for pair in one.children if pair.get("name") == "promotable"]
        promotable = any(boolean(pair.get("value") or "") for pair in flags)
        if (clone.tag == "master") == old or (old and not promotable):
            return clone
        names = {new: old for old, new in _LIMITS.items()} if old else _LIMITS
        for one in sets:
            kept = (pair for pair in one.children if pair not in flags)
            one.children = [
                copy(p, p.children, name=names.get(p.get("name") or "", p.get("name")))
                for p in kept
            ]
        clone.tag = "master" if old else "clone"
        if not old:
            if not (plain := [one for one in sets if one.first("rule") is None]):
                plain = [_new("meta_attributes", clone, id=self.new_id(f"{clone.id}-meta"))]
                clone.children += plain
            name = self.new_id(f"{clone.id}-promotable")
            plain[0].children.append(
                _new("nvpair", clone, id=name, name="promotable", value="true")
            )
        return clone


def _new(tag: str, at: Element, *children: Element, **attributes: str) -> Element:
    return copy(Element(tag, at.source, at.start, at.end, at.head_end), children, **attributes)


def _operation(op: Element) -> tuple[str | None, str]:
    """Pacemaker's key for replacing an operation of a template."""
    role = op.get("role") or "Started"
    return op.get("name"), "Started" if role in ("Slave", "Unpromoted") else role


def _merged(inherited: list[Element], own: list[Element]) -> list[Element]:
    sets = [*inherited, *own]
    if len(inherited) != 1 or len(own) != 1:
        return sets
    if any(one.first("rule") is not None or one.get("score") for one in sets):
        return sets
    names = {pair.get("name") for pair in own[0].children}
    kept = [pair for pair in inherited[0].children if pair.get("name") not in names]
    return [copy(own[0], [*kept, *own[0].children])]
