"""The CIB's schema for resources: primitives, templates, groups, clones and bundles.

`shape` explains the notation. In a `group`, a child is written as `<tag>`."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.model.cib.schema.attribute_types import (
    BOOLEAN,
    ID,
    IDREF,
    INTEGER,
    RANGE,
    collapse_whitespace,
    enumeration,
)
from hadoctor.model.cib.schema.shape import (
    MANY,
    AttributeSpec,
    ChildSpec,
    Shape,
    attribute,
    child,
    either_of,
    group,
)
from hadoctor.model.refusal import ConfigRefusal, RefusalStage
from hadoctor.syntax.element import Element
from hadoctor.target import Release

_EARLY_CLASSES = enumeration("ocf lsb heartbeat stonith upstart")
_CLASSES = "ocf lsb heartbeat stonith upstart service systemd nagios"
_ON_FAIL = "ignore block stop restart standby fence"
_ON_FAIL_IN_CONTAINERS = _ON_FAIL + " restart-container"


def _check_provider(resource: Element, _schema: Release) -> Iterator[ConfigRefusal]:
    """Yields an error if an agent of class ocf has no provider, or an agent of another class has one."""
    agent_class, provider = resource.get("class"), resource.get("provider")
    if agent_class is None:
        return
    if collapse_whitespace(agent_class) == "ocf":
        if provider is None:
            message = "class 'ocf' without a provider"
            yield ConfigRefusal(
                RefusalStage.SCHEMA, message, resource.place("class"), "ocf:PROVIDER:TYPE"
            )
    elif provider is not None:
        message = f"class '{agent_class}' cannot have a provider"
        yield ConfigRefusal(RefusalStage.SCHEMA, message, resource.place("provider"))


def _nvset_children(
    instance: str = "nvset", meta: str = "nvset:resource-meta"
) -> tuple[ChildSpec, ...]:
    """Returns the children `<meta_attributes>` and `<instance_attributes>`; the arguments name their
    shapes."""
    return (
        child("meta_attributes", meta, most=MANY),
        child("instance_attributes", instance, most=MANY),
    )


_ID_AND_DESCRIPTION = (attribute("id", ID, required=True), attribute("description"))
_PROVIDER_AND_TYPE = (
    attribute("provider"),
    attribute("type"),
)
_CLASS_BEFORE_4 = (
    attribute("class", _EARLY_CLASSES, until="1.2"),
    attribute("class", enumeration(_CLASSES), since="1.2", until="4.0"),
)
_CLASS_SINCE_4 = attribute(
    "class", enumeration("ocf lsb heartbeat stonith service systemd"), since="4.0"
)
_PRIMITIVE_CHILDREN = (
    *_nvset_children("nvset:primitive-instance", "nvset:primitive-meta"),
    child("operations"),
    child("utilization", "nvset", most=MANY, since="1.2"),
)
_CLONE_CHILDREN = (
    *_nvset_children(),
    child("primitive"),
    child("group"),
)

_PRIMITIVE = Shape(
    "primitive",
    (
        *_ID_AND_DESCRIPTION,
        *_PROVIDER_AND_TYPE,
        *_CLASS_BEFORE_4,
        _CLASS_SINCE_4,
        attribute("template", IDREF, since="1.2"),
    ),
    _PRIMITIVE_CHILDREN,
    (either_of(group("class type", allows="provider"), group("template")),),
    check=_check_provider,
)
_TEMPLATE = Shape(
    "template",
    (
        *_ID_AND_DESCRIPTION,
        *_PROVIDER_AND_TYPE,
        # For a while, templates supported fewer classes than primitives.
        attribute("class", _EARLY_CLASSES, until="2.7"),
        attribute("class", enumeration(_CLASSES), since="2.7", until="4.0"),
        _CLASS_SINCE_4,
    ),
    _PRIMITIVE_CHILDREN,
    (either_of(group("class type", allows="provider")),),
    check=_check_provider,
)
_OPERATION = Shape(
    "op",
    (
        attribute("id", ID, required=True),
        attribute("name", required=True),
        attribute("interval", required=True),
        attribute("description"),
        attribute("start-delay"),
        attribute("interval-origin"),
        attribute("timeout"),
        attribute("enabled", BOOLEAN),
        attribute("record-pending", BOOLEAN),
        attribute("role", enumeration("Stopped Started Slave Master"), until="3.7"),
        attribute(
            "role", enumeration("Stopped Started Promoted Unpromoted Slave Master"), since="3.7"
        ),
        attribute("requires", enumeration("nothing quorum fencing"), until="1.3"),
        attribute(
            "requires", enumeration("nothing quorum fencing unfencing"), since="1.3", until="3.0"
        ),
        attribute("on-fail", enumeration(_ON_FAIL), until="1.2"),
        attribute("on-fail", enumeration(_ON_FAIL_IN_CONTAINERS), since="1.2", until="3.4"),
        attribute("on-fail", enumeration(_ON_FAIL_IN_CONTAINERS + " demote"), since="3.4"),
    ),
    _nvset_children("nvset:op-instance", "nvset:op-meta"),
    (either_of(group("start-delay"), group("interval-origin"), required=False),),
)


def _container_attributes() -> tuple[AttributeSpec, ...]:
    return (
        attribute("image", required=True),
        attribute("replicas", INTEGER),
        attribute("replicas-per-host", INTEGER),
        attribute("masters", INTEGER, until="4.0"),
        attribute("promoted-max", INTEGER, since="3.0"),
        attribute("run-command"),
        attribute("network"),
        attribute("options"),
    )


_MASTERS_OR_PROMOTED_MAX = (either_of(group("masters"), group("promoted-max"), required=False),)
_BUNDLE = (
    Shape(
        "bundle",
        _ID_AND_DESCRIPTION,
        (
            *_nvset_children(),
            child("docker", "container"),
            child("rkt", "container", since="2.10", until="4.0"),
            child("podman", "container", since="3.2"),
            child("network"),
            child("storage"),
            child("primitive"),
        ),
        (either_of(group("<docker>"), group("<rkt>"), group("<podman>")),),
    ),
    Shape("container", _container_attributes(), (), _MASTERS_OR_PROMOTED_MAX),
    Shape(
        "network",
        (
            attribute("ip-range-start"),
            attribute("control-port", INTEGER),
            attribute("host-interface"),
            attribute("host-netmask", INTEGER),
            attribute("add-host", BOOLEAN, since="3.0"),
        ),
        (child("port-mapping", most=MANY),),
    ),
    Shape(
        "port-mapping",
        (
            attribute("id", ID, required=True),
            attribute("port", INTEGER),
            attribute("internal-port", INTEGER),
            attribute("range", RANGE),
        ),
        (),
        (either_of(group("port", allows="internal-port"), group("range")),),
    ),
    Shape("storage", (), (child("storage-mapping", most=MANY),)),
    Shape(
        "storage-mapping",
        (
            attribute("id", ID, required=True),
            attribute("source-dir"),
            attribute("source-dir-root"),
            attribute("target-dir", required=True),
            attribute("options"),
        ),
        (),
        (either_of(group("source-dir"), group("source-dir-root")),),
    ),
)
_PRIMITIVE_OR_GROUP = (either_of(group("<primitive>"), group("<group>")),)

RESOURCE_SHAPES = (
    Shape(
        "resources",
        (),
        (
            child("primitive", most=MANY),
            child("template", most=MANY, since="1.2"),
            child("group", most=MANY),
            child("clone", most=MANY),
            child("master", most=MANY, until="4.0"),
            child("bundle", most=MANY, since="2.8"),
        ),
    ),
    _PRIMITIVE,
    _TEMPLATE,
    Shape(
        "group", _ID_AND_DESCRIPTION, (*_nvset_children(), child("primitive", least=1, most=MANY))
    ),
    Shape("clone", _ID_AND_DESCRIPTION, _CLONE_CHILDREN, _PRIMITIVE_OR_GROUP),
    Shape("master", _ID_AND_DESCRIPTION, _CLONE_CHILDREN, _PRIMITIVE_OR_GROUP),
    Shape(
        "operations",
        (attribute("id", ID), attribute("id-ref", IDREF)),
        (child("op", most=MANY),),
    ),
    _OPERATION,
    *_BUNDLE,
)
