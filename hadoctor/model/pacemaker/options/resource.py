"""The meta attributes of resources, groups and clones.

Members inherit those of their group, and the resource in a clone or bundle inherits those of the clone
or bundle. rsc_defaults have the lowest priority.

Each row describes an option in the releases from `since` to just before `until`."""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType

from hadoctor.model.pacemaker.option import OptionType, PacemakerOption, Place

ROLES = ("Stopped", "Started", "Unpromoted", "Promoted", "Slave", "Master")

_THRESHOLD = PacemakerOption(
    Place.RESOURCE,
    "migration-threshold",
    OptionType.SCORE,
    "number of failures after which the resource leaves the node",
    "INFINITY",
    note="0 and INFINITY turn it off; without failure-timeout the ban lasts until a cleanup; one"
    " failed start is enough unless start-failure-is-fatal is false",
)
_MANAGED = PacemakerOption(
    Place.RESOURCE,
    "is-managed",
    OptionType.BOOLEAN,
    "the cluster may start and stop the resource; monitors continue in any case",
    "true",
    value_if_invalid="false",
    note="with false, failures are not recovered; easily forgotten",
)
_TARGET_ROLE = PacemakerOption(
    Place.RESOURCE,
    "target-role",
    OptionType.WORD,
    "the state that the cluster keeps the resource in",
    "Started",
    words=ROLES,
    note="Master and Slave are the old names of Promoted and Unpromoted, which work only for"
    " promotable clones; set by `crm resource stop`, and easily forgotten",
)
_PRIORITY = PacemakerOption(
    Place.RESOURCE,
    "priority",
    OptionType.SCORE,
    "importance: if not all resources can run, those with a lower priority are stopped first",
    "0",
)

RESOURCE_OPTIONS: tuple[PacemakerOption, ...] = (
    _PRIORITY,
    PacemakerOption(
        Place.RESOURCE,
        "critical",
        OptionType.BOOLEAN,
        "the resource may cause resources that are colocated with it to move, too",
        "true",
        value_if_invalid="false",
        since="2.1.0",
    ),
    _TARGET_ROLE,
    _MANAGED,
    PacemakerOption(
        Place.RESOURCE,
        "maintenance",
        OptionType.BOOLEAN,
        "leave the resource alone: no start, no stop, no monitoring",
        "false",
    ),
    PacemakerOption(
        Place.RESOURCE,
        "resource-stickiness",
        OptionType.SCORE,
        "how strongly the resource prefers its current node",
        "0; 1 for the instances of a clone",
        note="with INFINITY it never moves back, whatever the location constraints say",
        value_if_invalid="0",
    ),
    PacemakerOption(
        Place.RESOURCE,
        "requires",
        OptionType.WORD,
        "what the resource waits for before it starts",
        "unfencing if the cluster uses it; otherwise fencing, or quorum if fencing is off; quorum"
        " for fence devices",
        words=("nothing", "quorum", "fencing", "unfencing"),
        note="with nothing, every partition of a split cluster starts it",
    ),
    _THRESHOLD._replace(until="2.1.9", value_if_invalid="0; a negative number counts as 1"),
    _THRESHOLD._replace(since="2.1.9", until="3.0", value_if_invalid=""),
    _THRESHOLD._replace(since="3.0"),
    PacemakerOption(
        Place.RESOURCE,
        "failure-timeout",
        OptionType.INTERVAL,
        "failures expire after this time; 0: never",
        "0",
        value_if_invalid="0",
        note="checked at least every cluster-recheck-interval",
    ),
    PacemakerOption(
        Place.RESOURCE,
        "multiple-active",
        OptionType.WORD,
        "what to do when the resource is found running on several nodes",
        "stop_start",
        words=("block", "stop_only", "stop_start", "stop_unexpected"),
    ),
    PacemakerOption(
        Place.RESOURCE,
        "allow-migrate",
        OptionType.BOOLEAN,
        "move the resource without stopping it; the agent needs migrate_to and migrate_from",
        "false; true for ocf:pacemaker:remote",
        value_if_invalid="false",
    ),
    PacemakerOption(
        Place.RESOURCE,
        "allow-unhealthy-nodes",
        OptionType.BOOLEAN,
        "the resource may run on nodes that are not healthy",
        "false",
        since="2.1.3",
    ),
    PacemakerOption(
        Place.RESOURCE,
        "container-attribute-target",
        OptionType.TEXT,
        "host: attributes of a resource in a bundle are set on the node, not on the container",
    ),
    PacemakerOption(
        Place.RESOURCE,
        "remote-node",
        OptionType.TEXT,
        "the resource is a virtual machine or container that joins the cluster as a node with this"
        " name",
        note="no other node or resource may have this name",
    ),
    PacemakerOption(
        Place.RESOURCE, "remote-addr", OptionType.TEXT, "address of the guest node", "its name"
    ),
    PacemakerOption(
        Place.RESOURCE,
        "remote-port",
        OptionType.PORT,
        "port of pacemaker-remoted in the guest node",
        "3121",
    ),
    PacemakerOption(
        Place.RESOURCE,
        "remote-connect-timeout",
        OptionType.TIMEOUT,
        "how long to wait for the connection to the guest node",
        "60s",
    ),
    PacemakerOption(
        Place.RESOURCE,
        "remote-allow-migrate",
        OptionType.BOOLEAN,
        "the connection of the guest node moves with it without a stop",
        "true",
        value_if_invalid="false",
    ),
    PacemakerOption(
        Place.RESOURCE,
        "restart-type",
        OptionType.WORD,
        "whether the resource restarts together with one that it follows in an optional order",
        "ignore",
        words=("ignore", "restart"),
        until="3.0",
        deprecated_since="2.1",
        note="the kind of the order constraint has the same effect",
    ),
    PacemakerOption(
        Place.RESOURCE,
        "provides",
        OptionType.TEXT,
        "unfencing: a fence device that must turn nodes on before they can run resources",
        note="not needed if the agent's meta-data say so",
    ),
)

GROUP_OPTIONS: tuple[PacemakerOption, ...] = (
    PacemakerOption(
        Place.GROUP,
        "ordered",
        OptionType.BOOLEAN,
        "members start one after the other",
        "true",
        deprecated_since="2.1",
        note="a resource set in a constraint does the same",
    ),
    PacemakerOption(
        Place.GROUP,
        "collocated",
        OptionType.BOOLEAN,
        "members run on one node",
        "true",
        deprecated_since="2.1",
        note="a resource set in a constraint does the same",
    ),
    PacemakerOption(
        Place.GROUP,
        "container",
        OptionType.TEXT,
        "the resource whose node the members run in",
        note="set by Pacemaker for guest nodes",
    ),
)


_CLONE_PROMOTED_MAX = PacemakerOption(
    Place.CLONE, "promoted-max", OptionType.INTEGER, "instances that may be promoted", "1"
)
_PROMOTED_NODE_MAX = PacemakerOption(
    Place.CLONE,
    "promoted-node-max",
    OptionType.INTEGER,
    "instances that may be promoted on one node",
    "1",
)
_GLOBALLY_UNIQUE = PacemakerOption(
    Place.CLONE,
    "globally-unique",
    OptionType.BOOLEAN,
    "the instances differ from each other",
    "false",
    note="required for clone-node-max above 1",
)


_BUNDLE_PROMOTED_MAX = PacemakerOption(
    Place.CONTAINER,
    "promoted-max",
    OptionType.INTEGER,
    "containers whose resource may be promoted; above 0 the resource is promotable",
    "0",
)


_RECORD_PENDING = PacemakerOption(
    Place.OPERATION,
    "record-pending",
    OptionType.BOOLEAN,
    "record operations that have begun but not finished",
    "true",
)
_TIMEOUT = PacemakerOption(
    Place.OPERATION,
    "timeout",
    OptionType.TIMEOUT,
    "an operation that takes longer has failed",
    "20s",
)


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
        (Place.OPERATION, "requires"): "requires of the resource",
        (Place.OPERATION, "prereq"): "requires of the resource",
        (Place.OPERATION, "can_fail"): "on-fail=ignore",
        (Place.OPERATION, "role_after_failure"): "on-fail",
    }
)
"""The replacement of each retired option, by its place and name."""


CLONE_OPTIONS: tuple[PacemakerOption, ...] = (
    PacemakerOption(
        Place.CLONE,
        "clone-max",
        OptionType.INTEGER,
        "how many instances there are",
        "the number of nodes",
        value_if_invalid="0",
        note="with 0 there are none",
    ),
    PacemakerOption(
        Place.CLONE,
        "clone-node-max",
        OptionType.INTEGER,
        "how many instances may run on one node",
        "1",
        value_if_invalid="0",
    ),
    PacemakerOption(
        Place.CLONE,
        "clone-min",
        OptionType.INTEGER,
        "instances that must run before resources ordered after the clone can start",
        "0: all",
    ),
    _GLOBALLY_UNIQUE._replace(until="3.0"),
    _GLOBALLY_UNIQUE._replace(
        default="true if clone-node-max is above 1, otherwise false", since="3.0"
    ),
    PacemakerOption(
        Place.CLONE,
        "notify",
        OptionType.BOOLEAN,
        "the agent is notified before and after instances start, stop or change their role",
        "false",
        note="ocf:linbit:drbd and some databases need it",
    ),
    PacemakerOption(
        Place.CLONE,
        "ordered",
        OptionType.BOOLEAN,
        "instances start one after the other, not all at once",
        "false",
    ),
    PacemakerOption(
        Place.CLONE,
        "interleave",
        OptionType.BOOLEAN,
        "an instance depends only on the instance of the other clone on the same node",
        "false",
        note="without it, a dependent clone restarts everywhere when one instance restarts",
    ),
    PacemakerOption(
        Place.CLONE,
        "promotable",
        OptionType.BOOLEAN,
        "instances can be promoted; the agent needs promote and demote",
        "false; true for ms",
    ),
    _CLONE_PROMOTED_MAX._replace(old_names=("master-max",), until="2.1.8"),
    _CLONE_PROMOTED_MAX._replace(old_names=("master-max",), warns_of_old_names=True, since="2.1.8"),
    _PROMOTED_NODE_MAX._replace(old_names=("master-node-max",), until="2.1.8"),
    _PROMOTED_NODE_MAX._replace(
        old_names=("master-node-max",), warns_of_old_names=True, since="2.1.8"
    ),
)

BUNDLE_OPTIONS: tuple[PacemakerOption, ...] = (
    PacemakerOption(
        Place.CONTAINER, "image", OptionType.TEXT, "the image of the container; needed"
    ),
    PacemakerOption(
        Place.CONTAINER,
        "replicas",
        OptionType.POSITIVE,
        "how many containers there are",
        "promoted-max, otherwise 1",
    ),
    PacemakerOption(
        Place.CONTAINER,
        "replicas-per-host",
        OptionType.POSITIVE,
        "containers that may run on one node",
        "1",
        note="with control-port but without ip-range-start, only 1 works",
    ),
    _BUNDLE_PROMOTED_MAX._replace(old_names=("masters",), until="2.1.8"),
    _BUNDLE_PROMOTED_MAX._replace(
        old_names=("masters",), warns_of_old_names=True, since="2.1.8", until="3.0"
    ),
    _BUNDLE_PROMOTED_MAX._replace(since="3.0"),
    PacemakerOption(
        Place.CONTAINER,
        "network",
        OptionType.TEXT,
        "network of the container, as the container program names it",
    ),
    PacemakerOption(
        Place.CONTAINER,
        "run-command",
        OptionType.TEXT,
        "what runs in the container",
        "pacemaker-remoted with a resource inside, otherwise the command of the image",
    ),
    PacemakerOption(
        Place.CONTAINER,
        "options",
        OptionType.TEXT,
        "further options for the command that creates the container",
    ),
    PacemakerOption(
        Place.NETWORK,
        "ip-range-start",
        OptionType.TEXT,
        "address of the first container; each further one gets the next",
        note="a resource inside needs this or control-port",
    ),
    PacemakerOption(
        Place.NETWORK,
        "control-port",
        OptionType.PORT,
        "port of pacemaker-remoted in the container",
        "3121",
    ),
    PacemakerOption(
        Place.NETWORK, "host-netmask", OptionType.INTEGER, "prefix length for the addresses", "32"
    ),
    PacemakerOption(
        Place.NETWORK,
        "host-interface",
        OptionType.TEXT,
        "interface of the node for the addresses",
        "the one that has the network",
    ),
    PacemakerOption(
        Place.NETWORK,
        "add-host",
        OptionType.BOOLEAN,
        "the containers' names go into their /etc/hosts",
        "true",
    ),
    PacemakerOption(
        Place.PORT_MAPPING, "port", OptionType.PORT, "port on the address of the container"
    ),
    PacemakerOption(
        Place.PORT_MAPPING, "internal-port", OptionType.PORT, "port inside the container", "port"
    ),
    PacemakerOption(
        Place.PORT_MAPPING,
        "range",
        OptionType.TEXT,
        "ports from-to, the same inside and outside; instead of port",
    ),
    PacemakerOption(Place.STORAGE_MAPPING, "source-dir", OptionType.TEXT, "path on the node"),
    PacemakerOption(
        Place.STORAGE_MAPPING,
        "source-dir-root",
        OptionType.TEXT,
        "path on the node below which each container has a directory of its own; instead of"
        " source-dir",
    ),
    PacemakerOption(Place.STORAGE_MAPPING, "target-dir", OptionType.TEXT, "path in the container"),
    PacemakerOption(
        Place.STORAGE_MAPPING, "options", OptionType.TEXT, "options of the mount: rw, ro, Z"
    ),
)

OPERATION_OPTIONS: tuple[PacemakerOption, ...] = (
    PacemakerOption(
        Place.OPERATION,
        "interval",
        OptionType.INTERVAL,
        "how often the operation runs; 0: only when needed",
        "0",
        value_if_invalid="0",
        note="only monitors recur; without a unit it means seconds; with an invalid value (10x, 1d) the"
        " monitor never runs",
    ),
    _TIMEOUT._replace(
        until="2.1.8",
        note="without a unit it means seconds; no ISO 8601, no sign before the number",
    ),
    _TIMEOUT._replace(
        since="2.1.8", note="without a unit it means seconds; no ISO 8601; 0 means the default"
    ),
    PacemakerOption(
        Place.OPERATION,
        "on-fail",
        OptionType.WORD,
        "what to do when the operation fails",
        "restart; for stop: fence if fencing is on, otherwise block",
        words=(
            *("ignore", "block", "demote", "stop", "restart", "standby", "fence"),
            "restart-container",
        ),
        note="demote works only for promote and recurring monitors of the promoted role; fence and"
        " standby need fencing",
    ),
    PacemakerOption(
        Place.OPERATION,
        "role",
        OptionType.WORD,
        "the monitor runs only where the resource is in this role",
        words=("Stopped", "Started", "Promoted", "Unpromoted", "Master", "Slave"),
        note="a promotable clone needs a monitor for each role, with different intervals",
    ),
    PacemakerOption(
        Place.OPERATION, "enabled", OptionType.BOOLEAN, "whether the operation is used", "true"
    ),
    PacemakerOption(
        Place.OPERATION,
        "start-delay",
        OptionType.TIMEOUT,
        "wait before the first run",
        "0",
        value_if_invalid="0",
    ),
    PacemakerOption(
        Place.OPERATION,
        "interval-origin",
        OptionType.DATE,
        "runs are scheduled relative to this time (ISO 8601)",
        note="not together with start-delay",
    ),
    _RECORD_PENDING._replace(until="3.0"),
    _RECORD_PENDING._replace(since="3.0", deprecated_since="3.0"),
    PacemakerOption(Place.OPERATION, "name", OptionType.TEXT, "the action of the agent; needed"),
    PacemakerOption(Place.OPERATION, "description", OptionType.TEXT, "a comment"),
    PacemakerOption(
        Place.OPERATION,
        "OCF_CHECK_LEVEL",
        OptionType.INTEGER,
        "how thorough the agent's monitor is; an instance attribute of the operation",
        "0",
        note="the agent's meta-data list the levels as depth",
    ),
)

NODE_OPTIONS: tuple[PacemakerOption, ...] = (
    PacemakerOption(
        Place.NODE,
        "standby",
        OptionType.BOOLEAN,
        "the node runs no resources",
        "false",
        value_if_invalid="false",
        note="easily forgotten after maintenance",
    ),
    PacemakerOption(
        Place.NODE,
        "maintenance",
        OptionType.BOOLEAN,
        "leave the resources on the node alone: no start, no stop, no monitoring",
        "false",
        value_if_invalid="false",
    ),
    PacemakerOption(
        Place.NODE,
        "terminate",
        OptionType.TEXT,
        "fence the node: a boolean, or a number that is true above 0",
        "false",
        note="meant to be set only briefly",
    ),
    PacemakerOption(
        Place.NODE,
        "resource-discovery-enabled",
        OptionType.BOOLEAN,
        "check what already runs on a remote node",
        "true",
        deprecated_since="2.1.8",
        note="false works only for remote and guest nodes; resource-discovery in a location constraint"
        " does the same",
    ),
    PacemakerOption(
        Place.NODE,
        "site-name",
        OptionType.TEXT,
        "site of the node; in rules it is #site-name",
        "cluster-name",
    ),
    PacemakerOption(
        Place.NODE,
        "#health",
        OptionType.SCORE,
        "health of the node: green, yellow, red or a score; any name that starts with #health counts",
        note="node-health-strategy defines its effect",
    ),
)
