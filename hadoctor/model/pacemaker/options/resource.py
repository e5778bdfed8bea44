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
    "number of failures after which the resource is banned from the node",
    "INFINITY",
    note="0 and INFINITY disable the threshold; without failure-timeout, the ban lasts until a"
    " cleanup; one failed start causes a ban unless start-failure-is-fatal is false",
)
_MANAGED = PacemakerOption(
    Place.RESOURCE,
    "is-managed",
    OptionType.BOOLEAN,
    "the cluster may start and stop the resource; monitors continue in any case",
    "true",
    value_if_invalid="false",
    note="if false, the resource is not recovered after a failure; it is easy to forget to set"
    " it back to true",
)
_TARGET_ROLE = PacemakerOption(
    Place.RESOURCE,
    "target-role",
    OptionType.WORD,
    "the state that the cluster keeps the resource in",
    "Started",
    words=ROLES,
    note="Promoted and Unpromoted (formerly Master and Slave) apply only to promotable clones;"
    " `crm resource stop` sets target-role, and it is easy to forget to reset it",
)
_PRIORITY = PacemakerOption(
    Place.RESOURCE,
    "priority",
    OptionType.SCORE,
    "if not all resources can run, those with a lower priority are stopped first",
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
        "do not start, stop or monitor the resource",
        "false",
    ),
    PacemakerOption(
        Place.RESOURCE,
        "resource-stickiness",
        OptionType.SCORE,
        "how strongly the resource prefers its current node",
        "0; 1 for the instances of a clone",
        note="with INFINITY, the resource never fails back, regardless of location preferences",
        value_if_invalid="0",
    ),
    PacemakerOption(
        Place.RESOURCE,
        "requires",
        OptionType.WORD,
        "condition that must be met before the resource can start",
        "unfencing if the cluster uses it; otherwise fencing, or quorum if fencing is disabled;"
        " quorum for fence devices",
        words=("nothing", "quorum", "fencing", "unfencing"),
        note="with requires=nothing, every partition of a split cluster will start the resource",
    ),
    _THRESHOLD._replace(until="2.1.9", value_if_invalid="0, and a negative number as 1"),
    _THRESHOLD._replace(since="2.1.9", until="3.0", value_if_invalid=""),
    _THRESHOLD._replace(since="3.0"),
    PacemakerOption(
        Place.RESOURCE,
        "failure-timeout",
        OptionType.INTERVAL,
        "time after which failures expire (0 means never)",
        "0",
        value_if_invalid="0",
        note="before Pacemaker 2.0.3, a failure could outlast this time by up to cluster-recheck-interval",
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
        "live-migrate the resource instead of restarting it (the agent must support migrate_to"
        " and migrate_from)",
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
        "if set to host, a bundled resource's node attributes are set on the host, not on the container",
    ),
    PacemakerOption(
        Place.RESOURCE,
        "remote-node",
        OptionType.TEXT,
        "name under which this virtual machine or container joins the cluster as a guest node",
        note="no other node or resource may have this name",
    ),
    PacemakerOption(
        Place.RESOURCE,
        "remote-addr",
        OptionType.TEXT,
        "address of the guest node",
        "the guest node's name",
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
        "allow the connection to the guest node to be live-migrated along with the guest",
        "true",
        value_if_invalid="false",
    ),
    PacemakerOption(
        Place.RESOURCE,
        "restart-type",
        OptionType.WORD,
        "whether the resource restarts along with a resource that precedes it in an optional"
        " order constraint",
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
        "if set to unfencing, this fence device must unfence a node before the node can run resources",
        note="not needed if the agent's meta-data already declare unfencing",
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
        "all members run on the same node",
        "true",
        deprecated_since="2.1",
        note="a resource set in a constraint does the same",
    ),
    PacemakerOption(
        Place.GROUP,
        "container",
        OptionType.TEXT,
        "the resource that provides the guest node on which the members run",
        note="set by Pacemaker for guest nodes",
    ),
)


_CLONE_PROMOTED_MAX = PacemakerOption(
    Place.CLONE, "promoted-max", OptionType.INTEGER, "how many instances may be promoted", "1"
)
_PROMOTED_NODE_MAX = PacemakerOption(
    Place.CLONE,
    "promoted-node-max",
    OptionType.INTEGER,
    "how many instances may be promoted on one node",
    "1",
)
_GLOBALLY_UNIQUE = PacemakerOption(
    Place.CLONE,
    "globally-unique",
    OptionType.BOOLEAN,
    "each instance has its own identity, so the instances are not interchangeable",
    "false",
    note="must be true if clone-node-max is above 1",
)


CLONE_OPTIONS: tuple[PacemakerOption, ...] = (
    PacemakerOption(
        Place.CLONE,
        "clone-max",
        OptionType.INTEGER,
        "number of instances to run",
        "the number of nodes",
        value_if_invalid="0",
        note="with 0, no instance runs",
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
        "how many instances must be running before resources ordered after the clone can start",
        "0 (all instances)",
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
        note="if false, a dependent clone restarts on all nodes when one instance of the other clone"
        " restarts",
    ),
    PacemakerOption(
        Place.CLONE,
        "promotable",
        OptionType.BOOLEAN,
        "instances can be promoted (the agent must support promote and demote)",
        "false; true for ms",
    ),
    _CLONE_PROMOTED_MAX._replace(old_names=("master-max",), until="2.1.8"),
    _CLONE_PROMOTED_MAX._replace(old_names=("master-max",), warns_of_old_names=True, since="2.1.8"),
    _PROMOTED_NODE_MAX._replace(old_names=("master-node-max",), until="2.1.8"),
    _PROMOTED_NODE_MAX._replace(
        old_names=("master-node-max",), warns_of_old_names=True, since="2.1.8"
    ),
)
