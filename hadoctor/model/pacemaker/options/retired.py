"""Names that Pacemaker 2.x and 3.x no longer know. The schemas from 3.0 to 3.10 reject most of these
properties; 4.0 accepts and ignores them."""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType

from hadoctor.model.pacemaker.option import Place

_FORMERLY_WITH_UNDERSCORES = (
    "cluster-recheck-interval dc-deadtime election-timeout no-quorum-policy remove-after-stop"
    " shutdown-escalation startup-fencing stonith-action stonith-enabled stop-orphan-actions"
    " stop-orphan-resources symmetric-cluster"
)
_MOVED_TO_DEFAULTS = {
    "default-action-timeout": "timeout in op_defaults",
    "default-migration-threshold": "migration-threshold in rsc_defaults",
    "default-resource-failure-stickiness": "migration-threshold in rsc_defaults",
    "default-resource-stickiness": "resource-stickiness in rsc_defaults",
    "is-managed-default": "is-managed in rsc_defaults",
}

REPLACEMENTS: Mapping[tuple[Place, str], str] = MappingProxyType(
    {(Place.PROPERTY, name.replace("-", "_")): name for name in _FORMERLY_WITH_UNDERSCORES.split()}
    | {(Place.PROPERTY, name): instead for name, instead in _MOVED_TO_DEFAULTS.items()}
    | {
        (Place.PROPERTY, name.replace("-", "_")): instead
        for name, instead in _MOVED_TO_DEFAULTS.items()
    }
    | {
        (Place.PROPERTY, "expected-quorum-votes"): "quorum.expected_votes in corosync.conf",
        (Place.PROPERTY, "notification-agent"): "an alert",
        (Place.PROPERTY, "notification-recipient"): "a recipient of an alert",
        (Place.PROPERTY, "transition_idle_timeout"): "cluster-delay",
        (Place.PROPERTY, "transition-idle-timeout"): "cluster-delay",
        (Place.RESOURCE, "isolation"): "a bundle",
        (Place.RESOURCE, "isolation-host"): "a bundle",
        (Place.RESOURCE, "isolation-instance"): "a bundle",
        (Place.RESOURCE, "isolation-wrapper"): "a bundle",
        (Place.OPERATION, "requires"): "the resource's requires meta attribute",
        (Place.OPERATION, "prereq"): "the resource's requires meta attribute",
        (Place.OPERATION, "can_fail"): "on-fail=ignore",
        (Place.OPERATION, "role_after_failure"): "on-fail",
    }
)
"""The replacement of each retired option, by its place and name."""
