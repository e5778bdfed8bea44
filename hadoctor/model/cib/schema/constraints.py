"""The CIB's schema for constraints: location, colocation, order and tickets, with their resource sets.

`shape` explains the notation. In a `group`, a child is written as `<tag>`."""

from __future__ import annotations

from hadoctor.model.cib.schema.attribute_types import (
    BOOLEAN,
    ID,
    IDREF,
    SCORE,
    enumeration,
)
from hadoctor.model.cib.schema.shape import (
    MANY,
    AttributeSpec,
    Shape,
    attribute,
    child,
    either_of,
    group,
)

_ACTIONS = enumeration("start promote demote stop")
_ROLES = "Stopped Started Master Slave"
_ORDER_KINDS = enumeration("Optional Mandatory Serialize")
_REQUIRED_ID = attribute("id", ID, required=True)


def _role_attribute(name: str, since: str = "1.0") -> tuple[AttributeSpec, ...]:
    """Returns a role attribute for all schemas: 3.7 added the values Promoted and Unpromoted."""
    return (
        attribute(name, enumeration(_ROLES), since=since, until="3.7"),
        attribute(name, enumeration(_ROLES + " Promoted Unpromoted"), since="3.7"),
    )


_LOCATION = Shape(
    "rsc_location",
    (
        _REQUIRED_ID,
        attribute("rsc", IDREF),
        attribute("rsc-pattern", since="2.6"),
        *_role_attribute("role", "1.2"),
        attribute("score", SCORE),
        attribute("node"),
        attribute("resource-discovery", enumeration("always never exclusive"), since="2.2"),
    ),
    (
        child("resource_set", most=MANY, since="1.2"),
        child("rule", "rule:constraints-alerts", most=MANY, until="4.0"),
        child("rule", "rule:constraints-alerts", since="4.0"),
        child("lifetime", until="4.0"),
    ),
    (
        either_of(
            group("rsc", allows="role"),
            group("rsc-pattern", allows="role"),
            group("<resource_set>"),
        ),
        either_of(group("score node"), group("<rule>")),
    ),
    order=("resource_set", "rule", "lifetime"),
)
_COLOCATION = Shape(
    "rsc_colocation",
    (
        _REQUIRED_ID,
        attribute("score", SCORE),
        attribute("score-attribute", until="3.0"),
        attribute("score-attribute-mangle", until="3.0"),
        attribute("influence", since="3.6"),
        attribute("rsc", IDREF),
        attribute("with-rsc", IDREF),
        attribute("node-attribute"),
        *_role_attribute("rsc-role"),
        *_role_attribute("with-rsc-role"),
    ),
    (child("lifetime", until="4.0"), child("resource_set", most=MANY)),
    (
        either_of(
            group("<resource_set>"),
            group("rsc with-rsc", allows="node-attribute rsc-role with-rsc-role"),
        ),
        either_of(
            group("score"),
            group("score-attribute"),
            group("score-attribute-mangle"),
            required=False,
        ),
    ),
    order=("lifetime", "resource_set"),
)
_ORDER = Shape(
    "rsc_order",
    (
        _REQUIRED_ID,
        attribute("symmetrical", BOOLEAN),
        attribute("require-all", BOOLEAN, since="2.3"),
        attribute("score", SCORE),
        attribute("kind", _ORDER_KINDS),
        attribute("first", IDREF),
        attribute("then", IDREF),
        attribute("first-action", _ACTIONS),
        attribute("then-action", _ACTIONS),
    ),
    (child("lifetime", until="4.0"), child("resource_set", most=MANY)),
    (
        either_of(group("<resource_set>"), group("first then", allows="first-action then-action")),
        either_of(group("score"), group("kind"), required=False),
    ),
    order=("lifetime", "resource_set"),
)
_TICKET = Shape(
    "rsc_ticket",
    (
        _REQUIRED_ID,
        attribute("rsc", IDREF),
        *_role_attribute("rsc-role"),
        attribute("ticket", required=True),
        attribute("loss-policy", enumeration("stop demote fence freeze")),
    ),
    (child("resource_set", most=MANY),),
    (either_of(group("<resource_set>"), group("rsc", allows="rsc-role")),),
)

CONSTRAINT_SHAPES = (
    Shape(
        "constraints",
        (),
        (
            child("rsc_location", most=MANY),
            child("rsc_colocation", most=MANY),
            child("rsc_order", most=MANY),
            child("rsc_ticket", most=MANY, since="1.2"),
        ),
    ),
    _LOCATION,
    _COLOCATION,
    _ORDER,
    _TICKET,
    Shape(
        "resource_set",
        (
            attribute("id", ID),
            attribute("id-ref", IDREF),
            attribute("sequential", BOOLEAN),
            attribute("require-all", BOOLEAN, since="1.2"),
            attribute("ordering", enumeration("group listed"), since="2.1"),
            attribute("action", _ACTIONS),
            *_role_attribute("role"),
            attribute("score", SCORE),
            attribute("kind", _ORDER_KINDS, since="3.0"),
        ),
        (child("resource_ref", most=MANY),),
        (
            either_of(
                group("id-ref"),
                group(
                    "id <resource_ref>",
                    allows="sequential require-all ordering action role score kind",
                ),
            ),
            either_of(group("score"), group("kind"), required=False),
        ),
    ),
    Shape("resource_ref", (attribute("id", IDREF, required=True),)),
    Shape("lifetime", (), (child("rule", "rule:constraints-alerts", least=1, most=MANY),)),
)
