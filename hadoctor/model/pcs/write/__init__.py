"""Writes a configuration as pcs commands. Anything that pcs has no command for becomes XML for
cibadmin.

* `configuration` is the entry point.
* `expansion` replaces what pcs does not support, such as templates.
* `resources`, `constraints`, `rules` and `cluster` write the sections.
* `step` defines the steps, and checks that pcs cannot mistake a name for an option."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator

from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pacemaker.options import option
from hadoctor.model.pacemaker.settings import BOOTSTRAP_SET_ID
from hadoctor.model.pacemaker.values import boolean
from hadoctor.model.pcs.write.resources import ConstraintWriter, resource_steps
from hadoctor.model.pcs.write.step import (
    NVSET_TAGS,
    RESOURCES,
    CibadminCall,
    NoCommandError,
    Steps,
    Unwritable,
    UnwrittenParts,
    allow_only,
    cibadmin_call,
    copy_element,
    format_options,
    format_pairs,
    pcs_call,
    require_word,
    rule_arguments,
    with_keyword,
)
from hadoctor.source import TooLargeError
from hadoctor.syntax.element import Element, SizeBudget
from hadoctor.target import Target, Targets

SET_BY_THE_CLUSTER = (
    "cluster-infrastructure",
    "cluster-name",
    "dc-version",
    "have-watchdog",
    "last-lrm-refresh",
)
"""pcs does not allow setting these properties."""
_TAGS_WITH_GENERATED_ID = frozenset(
    "nvpair instance_attributes meta_attributes utilization operations op rule expression"
    " date_expression resource_set fencing-level acl_permission".split()
)
"""The tags of the elements whose ids pcs generates, so that their original ids are lost."""


def configuration_steps(configuration: Element, targets: Targets) -> Steps:
    """Yields the steps that build a configuration. Raises TooLargeError if its references expand too
    far."""
    pcs = targets.pcs
    root = expand_configuration(configuration, pcs)
    elements = list(root.walk())
    other_ids = {
        element.id
        for element in elements
        if element.tag not in (*RESOURCES, "obj_ref", "resource_ref")
    }
    referenced = {element.get("reference") for element in elements}
    referenced |= {element.id for element in elements if element.tag == "obj_ref"}
    constraints = ConstraintWriter(root, pcs)
    writers: dict[str, Callable[[Element, Element], Steps]] = {
        "crm_config": lambda element, _: property_steps(element, targets),
        "rsc_defaults": lambda element, section: defaults_steps(element, section, pcs),
        "op_defaults": lambda element, section: defaults_steps(element, section, pcs),
        "nodes": lambda element, _: node_steps(element),
        "resources": lambda element, _: resource_steps(element, pcs),
        "fencing-topology": lambda element, _: fencing_level_steps(element),
        "alerts": lambda element, _: alert_steps(element),
        "tags": lambda element, _: tag_steps(element, other_ids, pcs),
        "constraints": lambda element, _: constraints.steps(element),
        "acls": lambda element, _: acl_steps(element),
    }
    yield from (
        Unwritable(child.span, f"<{child.tag}>")
        for child in root.children
        if child.tag not in writers
    )
    for name, write in writers.items():
        for section in root.all(name):
            for element in _in_creation_order(section):
                try:
                    element_steps = list(write(element, section))
                    if name != "nodes":
                        _check_referenced_ids(element, referenced)
                except NoCommandError as error:
                    element_steps = [_xml_step(element, section, str(error))]
                yield from element_steps


def _in_creation_order(section: Element) -> Iterator[Element]:
    """Yields the children of a section in the order in which they must be created, without the properties
    that the cluster sets.

    The default property set comes first, because pcs writes properties to the first set that exists. ACL
    roles come before the users that need them."""
    for child in sorted(
        section.children,
        key=lambda element: element.id != BOOTSTRAP_SET_ID and element.tag != "acl_role",
    ):
        if child.id == BOOTSTRAP_SET_ID:
            yield copy_element(
                child,
                (pair for pair in child.children if pair.get("name") not in SET_BY_THE_CLUSTER),
            )
        else:
            yield child


def _check_referenced_ids(element: Element, referenced: set[str | None]) -> None:
    """Raises NoCommandError if pcs would change an id that an ACL or a tag refers to."""
    for part in element.walk():
        if part.tag in _TAGS_WITH_GENERATED_ID and part.id and part.id in referenced:
            raise NoCommandError(f"the id {part.id!r}, which an ACL or a tag refers to")


def _xml_step(element: Element, section: Element, what: str) -> CibadminCall:
    """Returns the cibadmin step that creates an element. `what` says which part pcs has no command for."""
    if section.tag in ("resources", "constraints"):
        return cibadmin_call(element, what, "--create", "--scope", section.tag)
    # The section may be missing, and the cluster may already have this set or node.
    arguments = ("--modify", "--allow-create", "--scope", "configuration")
    return cibadmin_call(copy_element(section, [element]), what, *arguments, at=element)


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


MAX_DEPTH = 64
_NEW_ROLE_NAMES = {"Master": "Promoted", "Slave": "Unpromoted"}
_NEW_LIMIT_NAMES = {"master-max": "promoted-max", "master-node-max": "promoted-node-max"}


def expand_configuration(configuration: Element, pcs: Target) -> Element:
    """Returns an equivalent configuration that this release of pcs supports. Nested references can multiply
    its size; raises TooLargeError if it gets too large."""
    return _Expansion(configuration, pcs).result()


class _Expansion:
    """Makes the expanded copy of a configuration, within a budget for its size."""

    def __init__(self, configuration: Element, pcs: Target) -> None:
        self.configuration, self.pcs = configuration, pcs
        self.budget = SizeBudget(configuration.source)
        elements = list(configuration.walk())
        self.by_id = {(element.tag, element.id): element for element in elements}
        self.ids = {element.id for element in elements}
        self.primitives_by_template: dict[str, list[Element]] = {}
        for element in elements:
            if ("template", element.get("template")) in self.by_id:
                self.primitives_by_template.setdefault(element.get("template") or "", []).append(
                    element
                )
        self.roles = (
            _NEW_ROLE_NAMES
            if pcs.since("0.11")
            else {new: old for old, new in _NEW_ROLE_NAMES.items()}
        )
        """The spelling that this release of pcs uses, for each role name that it spells differently."""

    def result(self) -> Element:
        root = self.element(self.configuration, "", 0)
        # In a constraint or ACL, a template stands for the primitives that are based on it. The copy has no
        # such templates, so a tag with the same id takes the place of each one that is referenced.
        sections = root.all("constraints", "acls")
        referenced = {
            value.text
            for section in sections
            for element in section.walk()
            for value in element.attributes.values()
        }
        if tags := [self.tag(name) for name in self.primitives_by_template if name in referenced]:
            root.children.append(_new_element("tags", root, *tags))
        return root

    def tag(self, name: str) -> Element:
        """Returns a tag that lists the primitives based on the template `name`."""
        return _new_element("tag", self.by_id["template", name], *self.references(name), id=name)

    def references(self, template: str) -> Iterator[Element]:
        """Yields an `<obj_ref>` for each primitive that is based on a template."""
        return (
            _new_element("obj_ref", primitive, id=primitive.id)
            for primitive in self.primitives_by_template[template]
        )

    def element(self, original: Element, owner: str, depth: int) -> Element:
        """Returns the expanded copy of an element.

        If the element is copied because of a template or an id-ref, `owner` is the id of the element that
        receives the copy, and the copy gets new ids. Otherwise `owner` is empty."""
        self.budget.spend(original.tag, len(original.attributes))
        if depth > MAX_DEPTH:
            raise TooLargeError(f"elements or references are nested more than {MAX_DEPTH} deep")
        result = copy_element(original, (), **self.renamed_roles(original))
        if owner and original.id and original.tag != "resource_ref":
            result = copy_element(result, id=self.new_id(f"{owner}-{original.id}"))
        for child in original.children:
            result.children += self.children(child, owner, result.id or original.tag, depth + 1)
        if original.get("template") in self.primitives_by_template:
            return self.with_template(
                result, self.by_id["template", original.get("template") or ""]
            )
        return self.promotable(result) if original.tag in ("master", "clone") else result

    def children(self, child: Element, owner: str, parent: str, depth: int) -> Iterator[Element]:
        """Yields the elements that replace one child in the expanded copy."""
        # "-" is not a valid id. An empty string would find an element that has no id.
        target = self.by_id.get((child.tag, child.get("id-ref") or "-"))
        if target is not None:
            resolved = self.element(target, owner or parent, depth)
            yield copy_element(
                resolved, resolved.children, name=child.get("name") or resolved.get("name")
            )
        elif child.tag == "obj_ref" and child.id in self.primitives_by_template:
            yield from self.references(child.id)
        elif child.tag == "rsc_location" and self.pcs.since("0.12"):
            yield from self.split_by_rule(self.element(child, owner, depth))
        elif child.tag != "template" or child.id not in self.primitives_by_template:
            yield self.element(child, owner, depth)

    def new_id(self, wanted: str) -> str:
        name = wanted if wanted not in self.ids else f"{wanted}-{len(self.ids)}"
        self.ids.add(name)
        return name

    def renamed_roles(self, element: Element) -> dict[str, str]:
        """Returns the role attributes that this release of pcs spells differently, with their new
        values."""
        names = (name for name in element.attributes if name == "role" or name.endswith("-role"))
        return {
            name: self.roles[text] for name in names if (text := element.get(name)) in self.roles
        }

    def split_by_rule(self, location: Element) -> Iterator[Element]:
        """Yields one location constraint for each rule, because Pacemaker 3 allows only one rule in a
        constraint."""
        rules = list(location.all("rule"))
        if len(rules) < 2 or len(rules) < len(location.children):
            yield location
            return
        yield copy_element(location, rules[:1])
        for number, rule in enumerate(rules[1:], 2):
            yield copy_element(location, [rule], id=self.new_id(f"{location.id}-{number}"))

    def with_template(self, primitive: Element, template: Element) -> Element:
        """Returns a primitive with the agent, attribute lists and operations of its template merged in."""
        base = self.element(template, primitive.id, 0)
        children = [
            nvset
            for tag in NVSET_TAGS
            for nvset in _merge_lists([*base.all(tag)], [*primitive.all(tag)])
        ]
        lists = [*base.all("operations"), *primitive.all("operations")]
        if lists:
            overriding = [
                op for operations in primitive.all("operations") for op in operations.children
            ]
            inherited = [op for operations in base.all("operations") for op in operations.children]
            replaced = set(map(_operation_key, overriding))
            kept = [op for op in inherited if _operation_key(op) not in replaced]
            children.append(copy_element(lists[-1], [*kept, *overriding]))
        agent = {name: base.get(name) for name in ("class", "provider", "type")}
        return copy_element(primitive, children, template=None, **agent)

    def promotable(self, clone: Element) -> Element:
        """Converts a promotable clone to the form of this release: pcs 0.9 supports only `<master>`, and
        later releases only `<clone>`."""
        needs_master_tag = not self.pcs.since("0.10")
        sets = list(clone.all("meta_attributes"))
        flags = [
            pair for nvset in sets for pair in nvset.children if pair.get("name") == "promotable"
        ]
        promotable = any(boolean(pair.get("value") or "") for pair in flags)
        # Nothing changes if the tag is already right, or for an ordinary clone in pcs 0.9.
        if (clone.tag == "master") == needs_master_tag or (needs_master_tag and not promotable):
            return clone
        names = (
            {new: old for old, new in _NEW_LIMIT_NAMES.items()}
            if needs_master_tag
            else _NEW_LIMIT_NAMES
        )
        for nvset in sets:
            kept = (pair for pair in nvset.children if pair not in flags)
            nvset.children = [
                copy_element(
                    pair, pair.children, name=names.get(pair.get("name") or "", pair.get("name"))
                )
                for pair in kept
            ]
        clone.tag = "master" if needs_master_tag else "clone"
        if not needs_master_tag:
            if not (without_rules := [nvset for nvset in sets if nvset.first("rule") is None]):
                without_rules = [
                    _new_element("meta_attributes", clone, id=self.new_id(f"{clone.id}-meta"))
                ]
                clone.children += without_rules
            pair_id = self.new_id(f"{clone.id}-promotable")
            without_rules[0].children.append(
                _new_element("nvpair", clone, id=pair_id, name="promotable", value="true")
            )
        return clone


def _new_element(tag: str, at: Element, *children: Element, **attributes: str) -> Element:
    """Returns a new element at the same text position as the element `at`."""
    return copy_element(
        Element(tag, at.source, at.start, at.end, at.head_end), children, **attributes
    )


def _operation_key(op: Element) -> tuple[str | None, str]:
    """Returns the key by which Pacemaker decides whether an operation replaces an operation of the
    template."""
    role = op.get("role") or "Started"
    return op.get("name"), "Started" if role in ("Slave", "Unpromoted") else role


def _merge_lists(inherited: list[Element], overriding: list[Element]) -> list[Element]:
    """Merges a template's attribute list with the primitive's, if each has exactly one list without rules
    or score. Otherwise returns all the lists."""
    sets = [*inherited, *overriding]
    if len(inherited) != 1 or len(overriding) != 1:
        return sets
    if any(nvset.first("rule") is not None or nvset.get("score") for nvset in sets):
        return sets
    names = {pair.get("name") for pair in overriding[0].children}
    kept = [pair for pair in inherited[0].children if pair.get("name") not in names]
    return [copy_element(overriding[0], [*kept, *overriding[0].children])]
