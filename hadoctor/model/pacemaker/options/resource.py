"""The options of resources, clones, bundles, operations and nodes, and those that Pacemaker has
retired."""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType

from hadoctor.model.pacemaker.option import Option, Place, Type

# Meta-attributes of resources and groups. Members inherit those of their group, and the resource in a clone
# or bundle inherits those of the clone or bundle. rsc_defaults have the lowest priority.


ROLES = ("Stopped", "Started", "Unpromoted", "Promoted", "Slave", "Master")

_THRESHOLD = Option(
    Place.RESOURCE,
    "migration-threshold",
    Type.SCORE,
    "number of failures after which the resource leaves the node",
    "INFINITY",
    note="0 and INFINITY turn it off; without failure-timeout the ban lasts until a cleanup; one"
    " failed start is enough unless start-failure-is-fatal is false",
)
_MANAGED = Option(
    Place.RESOURCE,
    "is-managed",
    Type.BOOLEAN,
    "the cluster may start and stop the resource; monitors continue in any case",
    "true",
    unreadable="false",
    note="with false, failures are not recovered; easily forgotten",
)
_TARGET_ROLE = Option(
    Place.RESOURCE,
    "target-role",
    Type.WORD,
    "the state that the cluster keeps the resource in",
    "Started",
    words=ROLES,
    note="Master and Slave are the old names of Promoted and Unpromoted, which work only for"
    " promotable clones; set by `crm resource stop`, and easily forgotten",
)
_PRIORITY = Option(
    Place.RESOURCE,
    "priority",
    Type.SCORE,
    "importance: if not all resources can run, those with a lower priority are stopped first",
    "0",
)

RESOURCE: tuple[Option, ...] = (
    _PRIORITY,
    Option(
        Place.RESOURCE,
        "critical",
        Type.BOOLEAN,
        "the resource may cause resources that are colocated with it to move, too",
        "true",
        unreadable="false",
        since="2.1.0",
    ),
    _TARGET_ROLE,
    _MANAGED,
    Option(
        Place.RESOURCE,
        "maintenance",
        Type.BOOLEAN,
        "leave the resource alone: no start, no stop, no monitoring",
        "false",
    ),
    Option(
        Place.RESOURCE,
        "resource-stickiness",
        Type.SCORE,
        "how strongly the resource prefers its current node",
        "0; 1 for the instances of a clone",
        note="with INFINITY it never moves back, whatever the location constraints say",
        unreadable="0",
    ),
    Option(
        Place.RESOURCE,
        "requires",
        Type.WORD,
        "what the resource waits for before it starts",
        "unfencing if the cluster uses it; otherwise fencing, or quorum if fencing is off; quorum"
        " for fence devices",
        words=("nothing", "quorum", "fencing", "unfencing"),
        note="with nothing, every partition of a split cluster starts it",
    ),
    _THRESHOLD._replace(until="2.1.9", unreadable="0; a negative number counts as 1"),
    _THRESHOLD._replace(since="2.1.9", until="3.0", unreadable=""),
    _THRESHOLD._replace(since="3.0"),
    Option(
        Place.RESOURCE,
        "failure-timeout",
        Type.INTERVAL,
        "failures expire after this time; 0: never",
        "0",
        unreadable="0",
        note="checked at least every cluster-recheck-interval",
    ),
    Option(
        Place.RESOURCE,
        "multiple-active",
        Type.WORD,
        "what to do when the resource is found running on several nodes",
        "stop_start",
        words=("block", "stop_only", "stop_start", "stop_unexpected"),
    ),
    Option(
        Place.RESOURCE,
        "allow-migrate",
        Type.BOOLEAN,
        "move the resource without stopping it; the agent needs migrate_to and migrate_from",
        "false; true for ocf:pacemaker:remote",
        unreadable="false",
    ),
    Option(
        Place.RESOURCE,
        "allow-unhealthy-nodes",
        Type.BOOLEAN,
        "the resource may run on nodes that are not healthy",
        "false",
        since="2.1.3",
    ),
    Option(
        Place.RESOURCE,
        "container-attribute-target",
        Type.TEXT,
        "host: attributes of a resource in a bundle are set on the node, not on the container",
    ),
    Option(
        Place.RESOURCE,
        "remote-node",
        Type.TEXT,
        "the resource is a virtual machine or container that joins the cluster as a node with this"
        " name",
        note="no other node or resource may have this name",
    ),
    Option(Place.RESOURCE, "remote-addr", Type.TEXT, "address of the guest node", "its name"),
    Option(
        Place.RESOURCE,
        "remote-port",
        Type.PORT,
        "port of pacemaker-remoted in the guest node",
        "3121",
    ),
    Option(
        Place.RESOURCE,
        "remote-connect-timeout",
        Type.TIMEOUT,
        "how long to wait for the connection to the guest node",
        "60s",
    ),
    Option(
        Place.RESOURCE,
        "remote-allow-migrate",
        Type.BOOLEAN,
        "the connection of the guest node moves with it without a stop",
        "true",
        unreadable="false",
    ),
    Option(
        Place.RESOURCE,
        "restart-type",
        Type.WORD,
        "whether the resource restarts together with one that it follows in an optional order",
        "ignore",
        words=("ignore", "restart"),
        until="3.0",
        deprecated="2.1",
        note="the kind of the order constraint has the same effect",
    ),
    Option(
        Place.RESOURCE,
        "provides",
        Type.TEXT,
        "unfencing: a fence device that must turn nodes on before they can run resources",
        note="not needed if the agent's meta-data say so",
    ),
)

GROUP: tuple[Option, ...] = (
    Option(
        Place.GROUP,
        "ordered",
        Type.BOOLEAN,
        "members start one after the other",
        "true",
        deprecated="2.1",
        note="a resource set in a constraint does the same",
    ),
    Option(
        Place.GROUP,
        "collocated",
        Type.BOOLEAN,
        "members run on one node",
        "true",
        deprecated="2.1",
        note="a resource set in a constraint does the same",
    ),
    Option(
        Place.GROUP,
        "container",
        Type.TEXT,
        "the resource whose node the members run in",
        note="set by Pacemaker for guest nodes",
    ),
)


# Clones, promotable or not, `ms` included.


_CLONE_PROMOTED = Option(
    Place.CLONE, "promoted-max", Type.INTEGER, "instances that may be promoted", "1"
)
_PROMOTED_NODE = Option(
    Place.CLONE,
    "promoted-node-max",
    Type.INTEGER,
    "instances that may be promoted on one node",
    "1",
)
_UNIQUE = Option(
    Place.CLONE,
    "globally-unique",
    Type.BOOLEAN,
    "the instances differ from each other",
    "false",
    note="required for clone-node-max above 1",
)


# Bundles: the attributes of their container, network and storage. The schema decides which releases
# accept old forms such as `masters` and `rkt`.


_BUNDLE_PROMOTED = Option(
    Place.CONTAINER,
    "promoted-max",
    Type.INTEGER,
    "containers whose resource may be promoted; above 0 the resource is promotable",
    "0",
)


# Attributes of an operation; op_defaults takes the same names.


_PENDING = Option(
    Place.OPERATION,
    "record-pending",
    Type.BOOLEAN,
    "record operations that have begun but not finished",
    "true",
)
_TIMEOUT = Option(
    Place.OPERATION,
    "timeout",
    Type.TIMEOUT,
    "an operation that takes longer has failed",
    "20s",
)


# Names that Pacemaker 2.x and 3.x no longer know. The schemas from 3.0 to 3.10 reject most of these
# properties; 4.0 accepts and ignores them.

_SPELLED = (
    "cluster-recheck-interval dc-deadtime election-timeout no-quorum-policy remove-after-stop"
    " shutdown-escalation startup-fencing stonith-action stonith-enabled stop-orphan-actions"
    " stop-orphan-resources symmetric-cluster"
)
_DEFAULTS = {
    "default-action-timeout": "timeout in op_defaults",
    "default-migration-threshold": "migration-threshold in rsc_defaults",
    "default-resource-failure-stickiness": "migration-threshold in rsc_defaults",
    "default-resource-stickiness": "resource-stickiness in rsc_defaults",
    "is-managed-default": "is-managed in rsc_defaults",
}

INSTEAD: Mapping[tuple[Place, str], str] = MappingProxyType(
    {(Place.PROPERTY, name.replace("-", "_")): name for name in _SPELLED.split()}
    | {(Place.PROPERTY, name): instead for name, instead in _DEFAULTS.items()}
    | {(Place.PROPERTY, name.replace("-", "_")): instead for name, instead in _DEFAULTS.items()}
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


OPTIONS: tuple[Option, ...] = (
    *RESOURCE,
    *GROUP,
    # Clones
    Option(
        Place.CLONE,
        "clone-max",
        Type.INTEGER,
        "how many instances there are",
        "the number of nodes",
        unreadable="0",
        note="with 0 there are none",
    ),
    Option(
        Place.CLONE,
        "clone-node-max",
        Type.INTEGER,
        "how many instances may run on one node",
        "1",
        unreadable="0",
    ),
    Option(
        Place.CLONE,
        "clone-min",
        Type.INTEGER,
        "instances that must run before resources ordered after the clone can start",
        "0: all",
    ),
    _UNIQUE._replace(until="3.0"),
    _UNIQUE._replace(default="true if clone-node-max is above 1, otherwise false", since="3.0"),
    Option(
        Place.CLONE,
        "notify",
        Type.BOOLEAN,
        "the agent is notified before and after instances start, stop or change their role",
        "false",
        note="ocf:linbit:drbd and some databases need it",
    ),
    Option(
        Place.CLONE,
        "ordered",
        Type.BOOLEAN,
        "instances start one after the other, not all at once",
        "false",
    ),
    Option(
        Place.CLONE,
        "interleave",
        Type.BOOLEAN,
        "an instance depends only on the instance of the other clone on the same node",
        "false",
        note="without it, a dependent clone restarts everywhere when one instance restarts",
    ),
    Option(
        Place.CLONE,
        "promotable",
        Type.BOOLEAN,
        "instances can be promoted; the agent needs promote and demote",
        "false; true for ms",
    ),
    _CLONE_PROMOTED._replace(legacy=("master-max",), until="2.1.8"),
    _CLONE_PROMOTED._replace(legacy=("master-max",), legacy_warns=True, since="2.1.8"),
    _PROMOTED_NODE._replace(legacy=("master-node-max",), until="2.1.8"),
    _PROMOTED_NODE._replace(legacy=("master-node-max",), legacy_warns=True, since="2.1.8"),
    # Bundles
    Option(Place.CONTAINER, "image", Type.TEXT, "the image of the container; needed"),
    Option(
        Place.CONTAINER,
        "replicas",
        Type.POSITIVE,
        "how many containers there are",
        "promoted-max, otherwise 1",
    ),
    Option(
        Place.CONTAINER,
        "replicas-per-host",
        Type.POSITIVE,
        "containers that may run on one node",
        "1",
        note="with control-port but without ip-range-start, only 1 works",
    ),
    _BUNDLE_PROMOTED._replace(legacy=("masters",), until="2.1.8"),
    _BUNDLE_PROMOTED._replace(legacy=("masters",), legacy_warns=True, since="2.1.8", until="3.0"),
    _BUNDLE_PROMOTED._replace(since="3.0"),
    Option(
        Place.CONTAINER,
        "network",
        Type.TEXT,
        "network of the container, as the container program names it",
    ),
    Option(
        Place.CONTAINER,
        "run-command",
        Type.TEXT,
        "what runs in the container",
        "pacemaker-remoted with a resource inside, otherwise the command of the image",
    ),
    Option(
        Place.CONTAINER,
        "options",
        Type.TEXT,
        "further options for the command that creates the container",
    ),
    Option(
        Place.NETWORK,
        "ip-range-start",
        Type.TEXT,
        "address of the first container; each further one gets the next",
        note="a resource inside needs this or control-port",
    ),
    Option(
        Place.NETWORK,
        "control-port",
        Type.PORT,
        "port of pacemaker-remoted in the container",
        "3121",
    ),
    Option(Place.NETWORK, "host-netmask", Type.INTEGER, "prefix length for the addresses", "32"),
    Option(
        Place.NETWORK,
        "host-interface",
        Type.TEXT,
        "interface of the node for the addresses",
        "the one that has the network",
    ),
    Option(
        Place.NETWORK,
        "add-host",
        Type.BOOLEAN,
        "the containers' names go into their /etc/hosts",
        "true",
    ),
    Option(Place.PORT_MAPPING, "port", Type.PORT, "port on the address of the container"),
    Option(Place.PORT_MAPPING, "internal-port", Type.PORT, "port inside the container", "port"),
    Option(
        Place.PORT_MAPPING,
        "range",
        Type.TEXT,
        "ports from-to, the same inside and outside; instead of port",
    ),
    Option(Place.STORAGE_MAPPING, "source-dir", Type.TEXT, "path on the node"),
    Option(
        Place.STORAGE_MAPPING,
        "source-dir-root",
        Type.TEXT,
        "path on the node below which each container has a directory of its own; instead of"
        " source-dir",
    ),
    Option(Place.STORAGE_MAPPING, "target-dir", Type.TEXT, "path in the container"),
    Option(Place.STORAGE_MAPPING, "options", Type.TEXT, "options of the mount: rw, ro, Z"),
    # Operations
    Option(
        Place.OPERATION,
        "interval",
        Type.INTERVAL,
        "how often the operation runs; 0: only when needed",
        "0",
        unreadable="0",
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
    Option(
        Place.OPERATION,
        "on-fail",
        Type.WORD,
        "what to do when the operation fails",
        "restart; for stop: fence if fencing is on, otherwise block",
        words=(
            *("ignore", "block", "demote", "stop", "restart", "standby", "fence"),
            "restart-container",
        ),
        note="demote works only for promote and recurring monitors of the promoted role; fence and"
        " standby need fencing",
    ),
    Option(
        Place.OPERATION,
        "role",
        Type.WORD,
        "the monitor runs only where the resource is in this role",
        words=("Stopped", "Started", "Promoted", "Unpromoted", "Master", "Slave"),
        note="a promotable clone needs a monitor for each role, with different intervals",
    ),
    Option(Place.OPERATION, "enabled", Type.BOOLEAN, "whether the operation is used", "true"),
    Option(
        Place.OPERATION,
        "start-delay",
        Type.TIMEOUT,
        "wait before the first run",
        "0",
        unreadable="0",
    ),
    Option(
        Place.OPERATION,
        "interval-origin",
        Type.DATE,
        "runs are scheduled relative to this time (ISO 8601)",
        note="not together with start-delay",
    ),
    _PENDING._replace(until="3.0"),
    _PENDING._replace(since="3.0", deprecated="3.0"),
    Option(Place.OPERATION, "name", Type.TEXT, "the action of the agent; needed"),
    Option(Place.OPERATION, "description", Type.TEXT, "a comment"),
    Option(
        Place.OPERATION,
        "OCF_CHECK_LEVEL",
        Type.INTEGER,
        "how thorough the agent's monitor is; an instance attribute of the operation",
        "0",
        note="the agent's meta-data list the levels as depth",
    ),
    # Node attributes that the cluster itself reads. Any other name is for rules and agents.
    Option(
        Place.NODE,
        "standby",
        Type.BOOLEAN,
        "the node runs no resources",
        "false",
        unreadable="false",
        note="easily forgotten after maintenance",
    ),
    Option(
        Place.NODE,
        "maintenance",
        Type.BOOLEAN,
        "leave the resources on the node alone: no start, no stop, no monitoring",
        "false",
        unreadable="false",
    ),
    Option(
        Place.NODE,
        "terminate",
        Type.TEXT,
        "fence the node: a boolean, or a number that is true above 0",
        "false",
        note="meant to be set only briefly",
    ),
    Option(
        Place.NODE,
        "resource-discovery-enabled",
        Type.BOOLEAN,
        "check what already runs on a remote node",
        "true",
        deprecated="2.1.8",
        note="false works only for remote and guest nodes; resource-discovery in a location constraint"
        " does the same",
    ),
    Option(
        Place.NODE,
        "site-name",
        Type.TEXT,
        "site of the node; in rules it is #site-name",
        "cluster-name",
    ),
    Option(
        Place.NODE,
        "#health",
        Type.SCORE,
        "health of the node: green, yellow, red or a score; any name that starts with #health counts",
        note="node-health-strategy defines its effect",
    ),
)
