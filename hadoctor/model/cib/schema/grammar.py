"""Assembles one version of the CIB's schema from the shapes of all elements."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from typing import NamedTuple

from hadoctor.model.cib.schema import constraints, resources
from hadoctor.model.cib.schema.shape import (
    BOOLEAN,
    DEVICES,
    ID,
    IDREF,
    LEVEL,
    MANY,
    NOT_NEGATIVE,
    POSITIVE,
    SCORE,
    AttributeSpec,
    ChildSpec,
    ElementCheck,
    SchemaChoice,
    SchemaGroup,
    Shape,
    attribute,
    child,
    either_of,
    enumeration,
    group,
)
from hadoctor.target import Release

_REQUIRED_ID = attribute("id", ID, required=True)


_CIB = (
    Shape(
        "cib",
        (
            attribute("validate-with"),
            attribute("admin_epoch", NOT_NEGATIVE, required=True),
            attribute("epoch", NOT_NEGATIVE, required=True),
            attribute("num_updates", NOT_NEGATIVE, required=True),
            attribute("crm_feature_set"),
            attribute("remote-tls-port", NOT_NEGATIVE),
            attribute("remote-clear-port", NOT_NEGATIVE),
            attribute("have-quorum", BOOLEAN),
            attribute("dc-uuid"),
            attribute("cib-last-written"),
            attribute("no-quorum-panic", BOOLEAN),
            attribute("update-origin", since="1.2"),
            attribute("update-client", since="1.2"),
            attribute("update-user", since="1.2"),
            attribute("execution-date", since="1.2"),
        ),
        (child("configuration", least=1), child("status")),
        order=("configuration", "status"),
    ),
    # The state of the cluster, written by the daemons. The schema accepts anything.
    Shape("status", accepts_anything=True),
    Shape(
        "configuration",
        (),
        (
            child("crm_config", least=1),
            child("rsc_defaults"),
            child("op_defaults"),
            child("nodes", least=1),
            child("resources", least=1),
            child("constraints", least=1),
            child("fencing-topology", since="1.2"),
            child("acls", since="1.2"),
            child("tags", since="1.3"),
            child("alerts", since="2.5"),
        ),
    ),
)
_OPTIONS = (
    Shape("crm_config", (), (child("cluster_property_set", "nvset:property", most=MANY),)),
    Shape("rsc_defaults", (), (child("meta_attributes", "nvset:rsc-defaults", most=MANY),)),
    Shape("op_defaults", (), (child("meta_attributes", "nvset:op-defaults", most=MANY),)),
)
_NODES = (
    Shape("nodes", (), (child("node", most=MANY),)),
    Shape(
        "node",
        (
            # Not an ordinary id: it may be a number and need not be unique.
            attribute("id", required=True),
            attribute("uname", required=True),
            attribute("type", enumeration("normal member ping"), required=True, until="1.2"),
            attribute("type", enumeration("normal member ping"), since="1.2", until="1.3"),
            attribute("type", enumeration("normal member ping remote"), since="1.3", until="3.0"),
            attribute("type", enumeration("member ping remote"), since="3.0", until="4.0"),
            attribute("type", enumeration("member remote"), since="4.0"),
            attribute("description"),
            attribute("score", SCORE, since="1.2"),
        ),
        (
            child("instance_attributes", "nvset", most=MANY),
            child("utilization", "nvset", most=MANY, since="1.2"),
        ),
    ),
)
_FENCING_TARGETS = (
    attribute("target"),
    attribute("target-pattern"),
    attribute("target-attribute", since="2.4"),
    attribute("target-value", since="2.4"),
)
_FENCING = (
    Shape("fencing-topology", (), (child("fencing-level", most=MANY),)),
    Shape(
        "fencing-level",
        (
            _REQUIRED_ID,
            *_FENCING_TARGETS,
            attribute("index", POSITIVE, required=True, until="4.0"),
            attribute("index", LEVEL, required=True, since="4.0"),
            attribute("devices", DEVICES, required=True),
        ),
        (),
        (
            either_of(
                group("target"),
                group("target-pattern"),
                group("target-attribute target-value"),
            ),
        ),
    ),
)
_PERMISSIONS = ("read", "write", "deny")
_ACLS = (
    Shape(
        "acls",
        (),
        (
            child("acl_user", most=MANY, until="2.0"),
            child("acl_target", most=MANY, since="2.0"),
            child("acl_group", most=MANY, since="2.0"),
            child("acl_role", most=MANY),
        ),
    ),
    Shape(
        "acl_user",
        (_REQUIRED_ID,),
        (
            child("role_ref", "acl-role-reference", most=MANY),
            *(child(tag, "acl-entry", most=MANY) for tag in _PERMISSIONS),
        ),
        (
            either_of(
                group("<role_ref>"), group(at_least_one_of="<read> <write> <deny>"), required=False
            ),
        ),
    ),
    Shape(
        "acl_target",
        (attribute("id", required=True), attribute("name", since="3.8")),
        (child("role", "acl-role-reference", most=MANY),),
    ),
    Shape(
        "acl_group",
        (_REQUIRED_ID, attribute("name", since="3.8")),
        (child("role", "acl-role-reference", most=MANY),),
    ),
    Shape("acl-role-reference", (attribute("id", IDREF, required=True),)),
    Shape(
        "acl_role",
        (_REQUIRED_ID, attribute("description", since="2.0")),
        (
            child("acl_permission", most=MANY, since="2.0"),
            *(child(tag, "acl-entry", most=MANY, until="2.0") for tag in _PERMISSIONS),
        ),
    ),
    Shape(
        "acl-entry",
        (
            _REQUIRED_ID,
            attribute("tag"),
            attribute("ref", IDREF),
            attribute("xpath"),
            attribute("attribute"),
        ),
        (),
        (either_of(group("tag", allows="ref"), group("ref", allows="tag"), group("xpath")),),
    ),
    Shape(
        "acl_permission",
        (
            _REQUIRED_ID,
            attribute("kind", enumeration("read write deny"), required=True),
            attribute("xpath"),
            attribute("reference", IDREF),
            attribute("object-type"),
            attribute("attribute"),
            attribute("description"),
        ),
        (),
        (
            either_of(
                group("xpath"),
                group("reference"),
                group("object-type", allows="attribute"),
            ),
        ),
    ),
)
_ALERT_NVSETS = (
    child("meta_attributes", "nvset:alert", most=MANY),
    child("instance_attributes", "nvset:alert", most=MANY),
)
_ALERT_ATTRIBUTES = (_REQUIRED_ID, attribute("description"), attribute("path", required=True))
_RECIPIENT = child("recipient", most=MANY)
_ALERTS = (
    Shape("alerts", (), (child("alert", most=MANY),)),
    Shape(
        "alert",
        _ALERT_ATTRIBUTES,
        (*_ALERT_NVSETS, _RECIPIENT),
        order=("meta_attributes instance_attributes", "recipient"),
        until=(2, 10),
    ),
    Shape("alert", _ALERT_ATTRIBUTES, (*_ALERT_NVSETS, _RECIPIENT, child("select")), since=(2, 10)),
    Shape(
        "recipient",
        (_REQUIRED_ID, attribute("description"), attribute("value", required=True)),
        _ALERT_NVSETS,
    ),
    Shape(
        "select",
        (),
        (
            child("select_attributes"),
            child("select_fencing", "empty"),
            child("select_nodes", "empty"),
            child("select_resources", "empty"),
        ),
    ),
    Shape("select_attributes", (), (child("attribute", most=MANY),)),
    Shape("attribute", (_REQUIRED_ID, attribute("name", required=True))),
    Shape("empty"),
)
_TAGS = (
    Shape("tags", (), (child("tag", most=MANY),)),
    Shape("tag", (_REQUIRED_ID,), (child("obj_ref", least=1, most=MANY),)),
    Shape(
        "obj_ref",
        (
            attribute("id", IDREF, required=True, until="3.3"),
            attribute("id", required=True, since="3.3"),
        ),
    ),
)

SECTION_SHAPES = _CIB + _OPTIONS + _NODES + _FENCING + _ACLS + _ALERTS + _TAGS


ALL_SHAPES: tuple[Shape, ...] = (
    SECTION_SHAPES
    + resources.NVSET_SHAPES
    + constraints.RULE_SHAPES
    + resources.RESOURCE_SHAPES
    + constraints.CONSTRAINT_SHAPES
)


class ElementForm(NamedTuple):
    """A `Shape` reduced to one version of the schema, with its attributes by name and its children by
    tag."""

    attributes: Mapping[str, AttributeSpec]
    required: tuple[str, ...]
    """The names of the required attributes."""
    children: Mapping[str, ChildSpec]
    required_children: tuple[ChildSpec, ...]
    """The children that must occur at least once."""
    choices: tuple[SchemaChoice, ...]
    """The choices between attributes and children that exclude each other."""
    ranks: Mapping[str, int]
    """The position of each tag if the order of the children is fixed; otherwise empty."""
    check: ElementCheck | None
    """A further check for what the other fields cannot express."""
    accepts_anything: bool
    """Whether the schema accepts any attributes and children."""
    other_attributes: Mapping[str, AttributeSpec]
    """The attributes that only other versions of the schema allow here."""
    other_children: Mapping[str, ChildSpec]
    """The children that only other versions of the schema allow here."""
    has_id: bool
    """Whether the attribute `id` is the id of the element, rather than an ordinary name."""
    references: frozenset[str]
    """The attributes that refer to ids."""


@cache
def forms_of(schema: Release) -> Mapping[str, ElementForm]:
    """Returns the form of each shape in one version of the schema, by the name of the shape."""
    return {
        shape.name: _build_form(shape, schema)
        for shape in ALL_SHAPES
        if shape.since <= schema < shape.until
    }


def _build_form(shape: Shape, schema: Release) -> ElementForm:
    attributes = {
        attribute.name: attribute
        for attribute in shape.attributes
        if attribute.since <= schema < attribute.until
    }
    children = {child.tag: child for child in shape.children if child.since <= schema < child.until}
    ranks = {tag: rank for rank, tags in enumerate(shape.order) for tag in tags.split()}
    known = attributes.keys() | {f"<{tag}>" for tag in children}
    choices = tuple(
        choice._replace(groups=_possible_groups(choice.groups, known))
        for choice in shape.choices
        if choice.since <= schema < choice.until
    )
    return ElementForm(
        attributes,
        tuple(spec.name for spec in attributes.values() if spec.required),
        children,
        tuple(spec for spec in children.values() if spec.least),
        choices,
        ranks,
        shape.check,
        shape.accepts_anything,
        {
            attribute.name: attribute
            for attribute in shape.attributes
            if attribute.name not in attributes
        },
        {child.tag: child for child in shape.children if child.tag not in children},
        "id" in attributes and attributes["id"].type is ID,
        frozenset(spec.name for spec in attributes.values() if spec.type is IDREF),
    )


def _possible_groups(groups: tuple[SchemaGroup, ...], known: set[str]) -> tuple[SchemaGroup, ...]:
    """Returns the groups that are possible with the `known` attributes and children, without their unknown
    members."""
    possible: list[SchemaGroup] = []
    for candidate in groups:
        any_of = tuple(name for name in candidate.at_least_one_of if name in known)
        # A group is possible if all its required names are known. If it requires at least one of several
        # names, one of those must be known too.
        if known.issuperset(candidate.needs) and bool(any_of) == bool(candidate.at_least_one_of):
            allows = tuple(name for name in candidate.allows if name in known)
            possible.append(SchemaGroup(candidate.needs, allows, any_of))
    return tuple(possible)
