"""The schema of resources, and of the sets of name-value pairs."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.cib.schema.shape import (
    BOOLEAN,
    ID,
    IDREF,
    INTEGER,
    MANY,
    RANGE,
    SCORE,
    TEXT,
    Attribute,
    Check,
    Child,
    Shape,
    attribute,
    child,
    collapsed,
    group,
    shape_either,
    words,
)
from hadoctor.model.refusal import Refusal, Stage
from hadoctor.syntax.element import Element
from hadoctor.target import Release, release

# Resources: primitives, templates, groups, clones and bundles.

_FEW_CLASSES = words("ocf lsb heartbeat stonith upstart")
_CLASSES = "ocf lsb heartbeat stonith upstart service systemd nagios"
_ON_FAIL = "ignore block stop restart standby fence"
_ON_FAIL_IN_CONTAINERS = _ON_FAIL + " restart-container"


def _class(resource: Element, _schema: Release) -> Iterator[Refusal]:
    """Yields an error if an agent of class ocf has no provider, or an agent of another class has one."""
    agent_class, provider = resource.get("class"), resource.get("provider")
    if agent_class is None:
        return
    if collapsed(agent_class) == "ocf":
        if provider is None:
            message = "class 'ocf' without a provider"
            yield Refusal(Stage.SCHEMA, message, resource.place("class"), "ocf:PROVIDER:TYPE")
    elif provider is not None:
        message = f"class '{agent_class}' cannot have a provider"
        yield Refusal(Stage.SCHEMA, message, resource.place("provider"))


def _sets(instance: str = "nvset", meta: str = "nvset:resource-meta") -> tuple[Child, ...]:
    """Returns the children `<meta_attributes>` and `<instance_attributes>`; the arguments name their
    shapes."""
    return (
        child("meta_attributes", meta, most=MANY),
        child("instance_attributes", instance, most=MANY),
    )


_DESCRIBED = (attribute("id", ID, required=True), attribute("description"))
_AGENT = (
    attribute("provider"),
    attribute("type"),
)
_CLASS = (
    attribute("class", _FEW_CLASSES, until="1.2"),
    attribute("class", words(_CLASSES), since="1.2", until="4.0"),
)
_CLASS_4 = attribute("class", words("ocf lsb heartbeat stonith service systemd"), since="4.0")
_PRIMITIVE_PARTS = (
    *_sets("nvset:primitive-instance", "nvset:primitive-meta"),
    child("operations"),
    child("utilization", "nvset", most=MANY, since="1.2"),
)
_ONE_INSIDE = (
    *_sets(),
    child("primitive"),
    child("group"),
)

_PRIMITIVE = Shape(
    "primitive",
    (*_DESCRIBED, *_AGENT, *_CLASS, _CLASS_4, attribute("template", IDREF, since="1.2")),
    _PRIMITIVE_PARTS,
    (shape_either(group("class type", allows="provider"), group("template")),),
    check=_class,
)
_TEMPLATE = Shape(
    "template",
    (
        *_DESCRIBED,
        *_AGENT,
        # For a while, templates supported fewer classes than primitives.
        attribute("class", _FEW_CLASSES, until="2.7"),
        attribute("class", words(_CLASSES), since="2.7", until="4.0"),
        _CLASS_4,
    ),
    _PRIMITIVE_PARTS,
    (shape_either(group("class type", allows="provider")),),
    check=_class,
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
        attribute("role", words("Stopped Started Slave Master"), until="3.7"),
        attribute("role", words("Stopped Started Promoted Unpromoted Slave Master"), since="3.7"),
        attribute("requires", words("nothing quorum fencing"), until="1.3"),
        attribute("requires", words("nothing quorum fencing unfencing"), since="1.3", until="3.0"),
        attribute("on-fail", words(_ON_FAIL), until="1.2"),
        attribute("on-fail", words(_ON_FAIL_IN_CONTAINERS), since="1.2", until="3.4"),
        attribute("on-fail", words(_ON_FAIL_IN_CONTAINERS + " demote"), since="3.4"),
    ),
    _sets("nvset:op-instance", "nvset:op-meta"),
    (shape_either(group("start-delay"), group("interval-origin"), required=False),),
)


def _container() -> tuple[Attribute, ...]:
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


_PROMOTED = (shape_either(group("masters"), group("promoted-max"), required=False),)
_BUNDLE = (
    Shape(
        "bundle",
        _DESCRIBED,
        (
            *_sets(),
            child("docker", "container"),
            child("rkt", "container", since="2.10", until="4.0"),
            child("podman", "container", since="3.2"),
            child("network"),
            child("storage"),
            child("primitive"),
        ),
        (shape_either(group("<docker>"), group("<rkt>"), group("<podman>")),),
    ),
    Shape("container", _container(), (), _PROMOTED),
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
        (shape_either(group("port", allows="internal-port"), group("range")),),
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
        (shape_either(group("source-dir"), group("source-dir-root")),),
    ),
)
_ONE = (shape_either(group("<primitive>"), group("<group>")),)

RESOURCES_SHAPES = (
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
    Shape("group", _DESCRIBED, (*_sets(), child("primitive", least=1, most=MANY))),
    Shape("clone", _DESCRIBED, _ONE_INSIDE, _ONE),
    Shape("master", _DESCRIBED, _ONE_INSIDE, _ONE),
    Shape(
        "operations",
        (attribute("id", ID), attribute("id-ref", IDREF)),
        (child("op", most=MANY),),
    ),
    _OPERATION,
    *_BUNDLE,
)


# Sets of name-value pairs ("nvsets"): every element that contains `<nvpair>` elements.


class Forbidden(NamedTuple):
    """Names that a pair may not have in schemas from `since` up to, but not including, `until`.

    `what` is the term for such a name in messages, e.g. "property"."""

    what: str
    names: tuple[str, ...]
    since: Release
    until: Release


def _forbidden(what: str, since: str, until: str, names: str) -> Forbidden:
    return Forbidden(what, tuple(names.split()), release(since), release(until))


# Schema 3.0 removed the names that an upgrade of the CIB translates; 4.0 allows these again and
# removed others.
_PROPERTIES = (
    _forbidden(
        "property",
        "3.0",
        "4.0",
        """cluster_recheck_interval dc_deadtime default-action-timeout default_action_timeout
        default-migration-threshold default_migration_threshold
        default-resource-failure-stickiness default_resource_failure_stickiness
        default-resource-stickiness default_resource_stickiness election_timeout
        expected-quorum-votes is-managed-default is_managed_default no_quorum_policy
        notification-agent notification-recipient remove_after_stop shutdown_escalation
        startup_fencing stonith_action stonith_enabled stop_orphan_actions
        stop_orphan_resources symmetric_cluster transition_idle_timeout""",
    ),
    _forbidden(
        "property",
        "4.0",
        "99",
        """crmd-finalization-timeout crmd-integration-timeout crmd-transition-delay
        remove-after-stop""",
    ),
)
_RESOURCE_META = _forbidden("resource meta attribute", "4.0", "99", "restart-type")
_OPERATION_META = _forbidden("operation meta attribute", "4.0", "99", "can_fail role_after_failure")
_CONTEXTS: dict[str, tuple[Forbidden, ...]] = {
    "": (),
    "alert": (),
    "resource-meta": (_RESOURCE_META,),
    "primitive-meta": (
        _forbidden(
            "resource meta attribute",
            "3.0",
            "4.0",
            "isolation isolation-host isolation-instance isolation-wrapper",
        ),
        _RESOURCE_META,
    ),
    "primitive-instance": (
        _forbidden(
            "parameter",
            "3.0",
            "3.1",
            """pcmk_arg_map pcmk_list_cmd pcmk_monitor_cmd pcmk_off_cmd pcmk_on_cmd
            pcmk_reboot_cmd pcmk_status_cmd""",
        ),
    ),
    "op-meta": (
        _forbidden("operation meta attribute", "3.0", "4.0", "requires"),
        _OPERATION_META,
    ),
    "op-instance": (
        _forbidden(
            "parameter of an operation",
            "3.0",
            "3.1",
            """interval-origin start-delay enabled on-fail record-pending role timeout
            requires""",
        ),
    ),
}
# The defaults, like the properties, got the newer features of rules and pairs later than resources did.
_DEFAULTS: dict[str, tuple[Forbidden, ...]] = {
    "rsc-defaults": (_RESOURCE_META,),
    "op-defaults": (_OPERATION_META,),
}

# Values of cluster-infrastructure that schema 3.0 rejects. Its other values stay valid.
_OLD_STACKS = ("heartbeat", "openais", "classic openais", "classic openais (with plugin)", "cman")

# The replacement of a removed property.
_MOVED = {
    "default-action-timeout": "'timeout' in op_defaults",
    "default-migration-threshold": "'migration-threshold' in rsc_defaults",
    "default-resource-failure-stickiness": "'migration-threshold' in rsc_defaults",
    "default-resource-stickiness": "'resource-stickiness' in rsc_defaults",
    "is-managed-default": "'is-managed' in rsc_defaults",
    "notification-agent": "an alert",
    "notification-recipient": "a recipient of an alert",
    "crmd-finalization-timeout": "'join-finalization-timeout'",
    "crmd-integration-timeout": "'join-integration-timeout'",
    "crmd-transition-delay": "'transition-delay'",
    "requires": "the meta attribute 'requires' of the resource",
}
_GONE = ("expected-quorum-votes", "transition-idle-timeout")


def _instead(name: str) -> str:
    """Returns what to write instead of a removed name; empty if there is no replacement."""
    dashed = name.replace("_", "-")
    if dashed in _MOVED:
        return _MOVED[dashed]
    return f"'{dashed}'" if dashed != name and dashed not in _GONE else ""


def _forbids(forbidden: tuple[Forbidden, ...]) -> Check:
    """Returns a check that rejects pairs with one of the forbidden names."""

    def check(pair: Element, schema: Release) -> Iterator[Refusal]:
        # A reference to another pair takes its name from there; its own name is ignored.
        name = pair.get("name")
        if name is None or "id-ref" in pair.attributes:
            return
        normalized = collapsed(name)
        for entry in forbidden:
            if entry.since <= schema < entry.until and normalized in entry.names:
                message = f"{entry.what} '{name}' was removed in schema "
                message += ".".join(map(str, entry.since))
                at, dated = pair.place("name"), entry.since < (4,)
                yield Refusal(Stage.SCHEMA, message, at, _instead(normalized), dated=dated)

    return check


def _property_pair(pair: Element, schema: Release) -> Iterator[Refusal]:
    """Yields an error if the name or the value of a cluster property was removed from the schema."""
    yield from _forbids(_PROPERTIES)(pair, schema)
    name = pair.get("name")
    if name is None or "id-ref" in pair.attributes:
        return
    normalized = collapsed(name)
    if normalized == "cluster-infrastructure" and (3,) <= schema < (4,):
        yield from _infrastructure(pair, name)
    elif normalized == "stonith-action" and schema >= (4,):
        yield from _fencing_action(pair, name)


def _infrastructure(pair: Element, name: str) -> Iterator[Refusal]:
    value = pair.get("value")
    if name != "cluster-infrastructure":
        # White space matters here: only the exact name can have a value.
        message, at = f"unknown property '{name}'", pair.place("name")
        yield Refusal(Stage.SCHEMA, message, at, near="cluster-infrastructure")
    elif value is None:
        message = "'cluster-infrastructure' without a value"
        yield Refusal(Stage.SCHEMA, message, pair.span, "'corosync'")
    elif collapsed(value) in _OLD_STACKS:
        message = f"cluster infrastructure '{value}' was removed in schema 3.0"
        yield Refusal(Stage.SCHEMA, message, pair.place("value"), "'corosync'", dated=True)


def _fencing_action(pair: Element, name: str) -> Iterator[Refusal]:
    if name != "stonith-action":
        message, at = f"unknown property '{name}'", pair.place("name")
        yield Refusal(Stage.SCHEMA, message, at, near="stonith-action")
    elif collapsed(pair.get("value") or "") == "poweroff":
        message = "the value 'poweroff' of stonith-action was removed in schema 4.0"
        yield Refusal(Stage.SCHEMA, message, pair.place("value"), "'off'")


def _context(name: str, check: Check | None, rule: str, references_since: str) -> Iterator[Shape]:
    """Yields the shapes of a set and of its pairs in the context `name`.

    `check` checks each pair, and `rule` names the shape of the set's rule. `references_since` is the first
    schema in which a pair can refer to another pair."""
    suffix = f":{name}" if name else ""
    yield Shape(
        f"nvset{suffix}",
        (attribute("id", ID), attribute("id-ref", IDREF), attribute("score", SCORE)),
        (child("rule", rule), child("nvpair", f"nvpair{suffix}", most=MANY)),
        (shape_either(group("id-ref"), group("id", allows="<rule> <nvpair> score")),),
    )
    pair_attributes = (
        attribute("id", ID),
        attribute("id-ref", IDREF, since=references_since),
        attribute("name", TEXT),
        attribute("value", TEXT),
    )
    eithers = (
        shape_either(group("id name", allows="value"), until=references_since),
        shape_either(
            group("id-ref", allows="name"),
            group("id name", allows="value"),
            since=references_since,
            until="4.0",
        ),
        shape_either(group("id-ref"), group("id name value"), since="4.0"),
    )
    yield Shape(f"nvpair{suffix}", pair_attributes, (), eithers, check=check)


def _shapes() -> Iterator[Shape]:
    yield from _context("property", _property_pair, "rule:options", "3.0")
    for name, forbidden in _DEFAULTS.items():
        yield from _context(name, _forbids(forbidden), "rule:options", "3.0")
    for name, entries in _CONTEXTS.items():
        rule = "rule:late" if name == "alert" else "rule"
        yield from _context(name, _forbids(entries) if entries else None, rule, "1.3")


NVSETS_SHAPES = tuple(_shapes())
