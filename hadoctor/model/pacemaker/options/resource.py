"""The meta attributes of resources, groups and clones.

Members inherit those of their group, and the resource in a clone or bundle inherits those of the clone
or bundle. rsc_defaults have the lowest priority.

Each row describes an option in the releases from `since` to just before `until`."""

from __future__ import annotations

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
