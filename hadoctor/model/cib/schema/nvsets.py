"""The CIB's schema for sets of name-value pairs ("nvsets"): every element that contains `<nvpair>`
elements.

`shape` explains the notation. In a `group`, a child is written as `<tag>`."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.cib.schema.attribute_types import ID, IDREF, SCORE, TEXT, collapse_whitespace
from hadoctor.model.cib.schema.shape import (
    MANY,
    ElementCheck,
    Shape,
    attribute,
    child,
    either_of,
    group,
)
from hadoctor.model.refusal import ConfigRefusal, RefusalStage
from hadoctor.syntax.element import Element
from hadoctor.target import Release, release


class ForbiddenNames(NamedTuple):
    """Names that a pair may not have in schemas from `since` up to, but not including, `until`.

    `what` is the term for such a name in messages, e.g. "property"."""

    what: str
    names: tuple[str, ...]
    since: Release
    until: Release


def _forbidden(what: str, since: str, until: str, names: str) -> ForbiddenNames:
    """Returns the space-separated `names` as forbidden names. An `until` of 99 means that no later schema
    allows them."""
    return ForbiddenNames(what, tuple(names.split()), release(since), release(until))


# Schema 3.0 removed the names that an upgrade of the CIB translates; 4.0 allows these again and
# removed others.
_FORBIDDEN_PROPERTIES = (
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
_FORBIDDEN_RESOURCE_META = _forbidden("resource meta attribute", "4.0", "99", "restart-type")
_FORBIDDEN_OPERATION_META = _forbidden(
    "operation meta attribute", "4.0", "99", "can_fail role_after_failure"
)
# The key is the kind of set. It becomes the suffix in the names of the set's shapes, as in `nvset:op-meta`.
_FORBIDDEN_BY_CONTEXT: dict[str, tuple[ForbiddenNames, ...]] = {
    "": (),
    "alert": (),
    "resource-meta": (_FORBIDDEN_RESOURCE_META,),
    "primitive-meta": (
        _forbidden(
            "resource meta attribute",
            "3.0",
            "4.0",
            "isolation isolation-host isolation-instance isolation-wrapper",
        ),
        _FORBIDDEN_RESOURCE_META,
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
        _FORBIDDEN_OPERATION_META,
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
# These sets are kept apart from those above because they need other shapes in `_nvset_shapes`: like the
# properties, they got `value-source` in rules and `id-ref` in pairs only with schema 3.0.
_FORBIDDEN_IN_DEFAULTS: dict[str, tuple[ForbiddenNames, ...]] = {
    "rsc-defaults": (_FORBIDDEN_RESOURCE_META,),
    "op-defaults": (_FORBIDDEN_OPERATION_META,),
}

# Values of cluster-infrastructure that schema 3.0 rejects. Its other values stay valid.
_OLD_STACKS = ("heartbeat", "openais", "classic openais", "classic openais (with plugin)", "cman")

# The replacement of a removed property.
_REPLACEMENTS = {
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
_WITHOUT_REPLACEMENT = ("expected-quorum-votes", "transition-idle-timeout")


def _replacement(name: str) -> str:
    """Returns what to write instead of a removed name; empty if there is no replacement."""
    dashed = name.replace("_", "-")
    if dashed in _REPLACEMENTS:
        return _REPLACEMENTS[dashed]
    return f"'{dashed}'" if dashed != name and dashed not in _WITHOUT_REPLACEMENT else ""


def _make_name_check(forbidden: tuple[ForbiddenNames, ...]) -> ElementCheck:
    """Returns a check that rejects pairs with one of the forbidden names."""

    def check(pair: Element, schema: Release) -> Iterator[ConfigRefusal]:
        # A reference to another pair takes its name from there; its own name is ignored.
        name = pair.get("name")
        if name is None or "id-ref" in pair.attributes:
            return
        normalized = collapse_whitespace(name)
        for entry in forbidden:
            if entry.since <= schema < entry.until and normalized in entry.names:
                message = f"{entry.what} '{name}' was removed in schema "
                message += ".".join(map(str, entry.since))
                # Pacemaker 1 accepted the names that schema 3.0 removed.
                at, removed_in_schema_3 = pair.place("name"), entry.since < (4,)
                yield ConfigRefusal(
                    RefusalStage.SCHEMA,
                    message,
                    at,
                    _replacement(normalized),
                    is_valid_in_pacemaker_1=removed_in_schema_3,
                )

    return check


def _check_property(pair: Element, schema: Release) -> Iterator[ConfigRefusal]:
    """Yields an error if the name or the value of a cluster property was removed from the schema."""
    yield from _make_name_check(_FORBIDDEN_PROPERTIES)(pair, schema)
    name = pair.get("name")
    if name is None or "id-ref" in pair.attributes:
        return
    normalized = collapse_whitespace(name)
    if normalized == "cluster-infrastructure" and (3,) <= schema < (4,):
        yield from _check_infrastructure(pair, name)
    elif normalized == "stonith-action" and schema >= (4,):
        yield from _check_fencing_action(pair, name)


def _check_infrastructure(pair: Element, name: str) -> Iterator[ConfigRefusal]:
    """Yields an error if the property cluster-infrastructure has no value, or one that schema 3.0 removed.
    `name` is its name as written, which may have white space around it."""
    value = pair.get("value")
    if name != "cluster-infrastructure":
        # The schema allows this property only under its exact name, without white space around it.
        message, at = f"unknown property '{name}'", pair.place("name")
        yield ConfigRefusal(RefusalStage.SCHEMA, message, at, suggestion="cluster-infrastructure")
    elif value is None:
        message = "'cluster-infrastructure' without a value"
        yield ConfigRefusal(RefusalStage.SCHEMA, message, pair.span, "'corosync'")
    elif collapse_whitespace(value) in _OLD_STACKS:
        message = f"cluster infrastructure '{value}' was removed in schema 3.0"
        yield ConfigRefusal(
            RefusalStage.SCHEMA,
            message,
            pair.place("value"),
            "'corosync'",
            is_valid_in_pacemaker_1=True,
        )


def _check_fencing_action(pair: Element, name: str) -> Iterator[ConfigRefusal]:
    """Yields an error if the property stonith-action has a value that schema 4.0 removed, or if its `name`
    is written with white space around it."""
    if name != "stonith-action":
        message, at = f"unknown property '{name}'", pair.place("name")
        yield ConfigRefusal(RefusalStage.SCHEMA, message, at, suggestion="stonith-action")
    elif collapse_whitespace(pair.get("value") or "") == "poweroff":
        message = "the value 'poweroff' of stonith-action was removed in schema 4.0"
        yield ConfigRefusal(RefusalStage.SCHEMA, message, pair.place("value"), "'off'")


def _context_shapes(
    name: str, check: ElementCheck | None, rule: str, references_since: str
) -> Iterator[Shape]:
    """Yields the shapes of a set and of its pairs in the context `name`.

    `check` checks each pair, and `rule` names the shape of the set's rule. `references_since` is the first
    schema in which a pair can refer to another pair."""
    suffix = f":{name}" if name else ""
    yield Shape(
        f"nvset{suffix}",
        (attribute("id", ID), attribute("id-ref", IDREF), attribute("score", SCORE)),
        (child("rule", rule), child("nvpair", f"nvpair{suffix}", most=MANY)),
        (either_of(group("id-ref"), group("id", allows="<rule> <nvpair> score")),),
    )
    pair_attributes = (
        attribute("id", ID),
        attribute("id-ref", IDREF, since=references_since),
        attribute("name", TEXT),
        attribute("value", TEXT),
    )
    choices = (
        either_of(group("id name", allows="value"), until=references_since),
        either_of(
            group("id-ref", allows="name"),
            group("id name", allows="value"),
            since=references_since,
            until="4.0",
        ),
        either_of(group("id-ref"), group("id name value"), since="4.0"),
    )
    yield Shape(f"nvpair{suffix}", pair_attributes, (), choices, check=check)


def _nvset_shapes() -> Iterator[Shape]:
    yield from _context_shapes("property", _check_property, "rule:options", "3.0")
    for name, forbidden in _FORBIDDEN_IN_DEFAULTS.items():
        yield from _context_shapes(name, _make_name_check(forbidden), "rule:options", "3.0")
    for name, entries in _FORBIDDEN_BY_CONTEXT.items():
        rule = "rule:constraints-alerts" if name == "alert" else "rule"
        yield from _context_shapes(
            name, _make_name_check(entries) if entries else None, rule, "1.3"
        )


NVSET_SHAPES = tuple(_nvset_shapes())
