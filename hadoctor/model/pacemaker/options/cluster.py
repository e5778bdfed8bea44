"""The cluster properties, except those about fencing."""

from __future__ import annotations

from hadoctor.model.pacemaker.option import OptionType, PacemakerOption, Place


def _property(
    name: str,
    type: OptionType,
    meaning: str,
    default: str = "",
    *,
    words: tuple[str, ...] = (),
    since: str = "",
    until: str = "",
    old_names: tuple[str, ...] = (),
    warns_of_old_names: bool = False,
    deprecated_since: str = "",
    is_set_by_cluster: bool = False,
    is_for_experts: bool = False,
    note: str = "",
) -> PacemakerOption:
    """Returns a row of the table: a property as the releases from `since` to just before `until` know it."""
    return PacemakerOption(
        place=Place.PROPERTY,
        name=name,
        type=type,
        meaning=meaning,
        default=default,
        words=words,
        since=since,
        until=until,
        old_names=old_names,
        warns_of_old_names=warns_of_old_names,
        deprecated_since=deprecated_since,
        is_set_by_cluster=is_set_by_cluster,
        is_for_experts=is_for_experts,
        note=note,
    )


def _renamed_crmd_option(
    name: str, meaning: str, default: str, old_name: str
) -> tuple[PacemakerOption, ...]:
    """Returns the rows of a controller option whose old name began with `crmd-`. 2.1.10 warns about that
    name, and 3.0 ignores it."""
    return (
        _property(
            name,
            OptionType.INTERVAL,
            meaning,
            default,
            is_for_experts=True,
            old_names=(old_name,),
            until="2.1.10",
        ),
        _property(
            name,
            OptionType.INTERVAL,
            meaning,
            default,
            is_for_experts=True,
            old_names=(old_name,),
            warns_of_old_names=True,
            since="2.1.10",
            until="3.0",
        ),
        _property(name, OptionType.INTERVAL, meaning, default, is_for_experts=True, since="3.0"),
    )


_NO_QUORUM_POLICIES = ("stop", "freeze", "ignore", "demote", "suicide")
_NO_QUORUM_MEANING = "what a partition without quorum does with its resources"
_NO_QUORUM_NOTE = (
    "with ignore, every partition of a split cluster will run all resources; freeze keeps resources"
    " running but recovers none from other partitions, and is required for GFS2, OCFS2 and DLM"
)
_ORPHAN_RESOURCES_MEANING = "stop resources that are no longer in the configuration"
_ORPHAN_ACTIONS_MEANING = "cancel recurring actions that are no longer in the configuration"

OPTIONS: tuple[PacemakerOption, ...] = (
    _property(
        "no-quorum-policy",
        OptionType.WORD,
        _NO_QUORUM_MEANING,
        "stop",
        words=_NO_QUORUM_POLICIES,
        until="2.1.9",
        note=_NO_QUORUM_NOTE,
    ),
    _property(
        "no-quorum-policy",
        OptionType.WORD,
        _NO_QUORUM_MEANING,
        "stop",
        words=(*_NO_QUORUM_POLICIES, "fence"),
        since="2.1.9",
        note=f"{_NO_QUORUM_NOTE}; fence is the new name of suicide",
    ),
    _property(
        "symmetric-cluster",
        OptionType.BOOLEAN,
        "resources may run on every node unless a constraint forbids it",
        "true",
        note="if false, a resource without a location constraint cannot run on any node",
    ),
    _property(
        "maintenance-mode",
        OptionType.BOOLEAN,
        "do not start, stop or monitor any resource",
        "false",
        note="failed resources are not recovered while the cluster is in maintenance mode",
    ),
    _property("stop-all-resources", OptionType.BOOLEAN, "stop every resource", "false"),
    _property(
        "start-failure-is-fatal",
        OptionType.BOOLEAN,
        "one failed start bans the resource from the node",
        "true",
        note="if false, migration-threshold also applies to failed starts",
    ),
    _property(
        "enable-startup-probes",
        OptionType.BOOLEAN,
        "probe for resources that are already running when a node joins",
        "true",
        deprecated_since="3.0.2",
        note="3.0.2 warns if it is false",
    ),
    _property(
        "shutdown-lock",
        OptionType.BOOLEAN,
        "when a node is shut down cleanly, keep its resources stopped until it rejoins",
        "false",
    ),
    _property(
        "shutdown-lock-limit",
        OptionType.INTERVAL,
        "how long shutdown-lock keeps resources locked to a node (0 means no limit)",
        "0",
    ),
    _property(
        "enable-acl", OptionType.BOOLEAN, "apply the access control lists of the CIB", "false"
    ),
    _property(
        "stop-orphan-resources",
        OptionType.BOOLEAN,
        _ORPHAN_RESOURCES_MEANING,
        "true",
        until="3.0.2",
        is_for_experts=True,
    ),
    _property(
        "stop-removed-resources",
        OptionType.BOOLEAN,
        _ORPHAN_RESOURCES_MEANING,
        "true",
        since="3.0.2",
        old_names=("stop-orphan-resources",),
        warns_of_old_names=True,
        deprecated_since="3.0.2",
        note="Pacemaker warns if it is false",
    ),
    _property(
        "stop-orphan-actions",
        OptionType.BOOLEAN,
        _ORPHAN_ACTIONS_MEANING,
        "true",
        until="3.0.2",
        is_for_experts=True,
    ),
    _property(
        "cancel-removed-actions",
        OptionType.BOOLEAN,
        _ORPHAN_ACTIONS_MEANING,
        "true",
        since="3.0.2",
        old_names=("stop-orphan-actions",),
        warns_of_old_names=True,
        deprecated_since="3.0.2",
        note="Pacemaker warns if it is false",
    ),
    _property(
        "remove-after-stop",
        OptionType.BOOLEAN,
        "remove a resource from the executor after it has stopped",
        "false",
        until="3.0",
        deprecated_since="2.1",
        note="Pacemaker warns if it is true",
    ),
    _property(
        "placement-strategy",
        OptionType.WORD,
        "how utilization and capacity affect the choice of nodes",
        "default",
        words=("default", "utilization", "minimal", "balanced"),
        note="with default, utilization is ignored",
    ),
    _property(
        "batch-limit", OptionType.INTEGER, "how many actions may run at once in the cluster", "0"
    ),
    _property(
        "migration-limit",
        OptionType.INTEGER,
        "how many live migrations may run at once on a node (-1 means no limit)",
        "-1",
    ),
    _property(
        "node-action-limit",
        OptionType.INTEGER,
        "how many actions may run at once on a node (0 means twice the number of CPU cores)",
        "0",
    ),
    _property(
        "load-threshold",
        OptionType.PERCENTAGE,
        "if a node's load exceeds this threshold, the cluster starts fewer actions",
        "80%",
        note="a value without the % sign is invalid, so the default applies (crm_verify reports this"
        " since 2.1.10)",
    ),
    _property(
        "cluster-delay",
        OptionType.INTERVAL,
        "longest expected delay of a message between nodes",
        "60s",
    ),
    _property(
        "dc-deadtime",
        OptionType.INTERVAL,
        "how long a node waits for a response from other nodes at startup",
        "20s",
    ),
    _property(
        "cluster-recheck-interval",
        OptionType.INTERVAL,
        "how often time-based rules are rechecked if no other event occurs (0 disables the recheck)",
        "15min",
    ),
    _property(
        "election-timeout",
        OptionType.INTERVAL,
        "timeout for the election of a Designated Controller (DC)",
        "2min",
        is_for_experts=True,
    ),
    _property(
        "shutdown-escalation",
        OptionType.INTERVAL,
        "how long a graceful shutdown may take before Pacemaker exits immediately",
        "20min",
        is_for_experts=True,
    ),
    *_renamed_crmd_option(
        "join-integration-timeout",
        "how long to wait for a response from a joining node",
        "3min",
        "crmd-integration-timeout",
    ),
    *_renamed_crmd_option(
        "join-finalization-timeout",
        "how long a node may take to finish joining the cluster",
        "30min",
        "crmd-finalization-timeout",
    ),
    *_renamed_crmd_option(
        "transition-delay",
        "how long to wait for more events before starting a transition, which delays every recovery",
        "0s",
        "crmd-transition-delay",
    ),
    _property(
        "cluster-ipc-limit",
        OptionType.POSITIVE,
        "how many IPC messages may be queued for a client before it is disconnected",
        "500",
        until="3.0.2",
    ),
    _property(
        "cluster-ipc-limit",
        OptionType.POSITIVE,
        "former limit on the IPC messages queued for a client, now ignored",
        since="3.0.2",
        deprecated_since="3.0.2",
    ),
    _property(
        "pe-error-series-max",
        OptionType.INTEGER,
        "number of scheduler inputs with errors to keep (-1 keeps all)",
        "-1",
    ),
    _property(
        "pe-warn-series-max",
        OptionType.INTEGER,
        "number of scheduler inputs with warnings to keep (-1 keeps all)",
        "5000",
    ),
    _property(
        "pe-input-series-max",
        OptionType.INTEGER,
        "number of scheduler inputs without errors or warnings to keep (-1 keeps all)",
        "4000",
    ),
    _property(
        "node-health-strategy",
        OptionType.WORD,
        "how the health attributes (#health...) of a node affect its resources",
        "none",
        words=("none", "migrate-on-red", "only-green", "progressive", "custom"),
    ),
    _property(
        "node-health-base",
        OptionType.SCORE,
        "base health score of a node, if node-health-strategy is progressive",
        "0",
    ),
    _property(
        "node-health-green",
        OptionType.SCORE,
        "score of a green health attribute, if node-health-strategy is progressive or custom",
        "0",
    ),
    _property(
        "node-health-yellow",
        OptionType.SCORE,
        "score of a yellow health attribute, if node-health-strategy is progressive or custom",
        "0",
    ),
    _property(
        "node-health-red",
        OptionType.SCORE,
        "score of a red health attribute, if node-health-strategy is progressive or custom",
        "-INFINITY",
    ),
    _property(
        "cluster-name", OptionType.TEXT, "name of the cluster, which rules can use as #cluster-name"
    ),
    _property(
        "dc-version",
        OptionType.TEXT,
        "Pacemaker version on the Designated Controller (DC)",
        is_set_by_cluster=True,
    ),
    _property(
        "cluster-infrastructure",
        OptionType.TEXT,
        "the messaging layer",
        "corosync",
        is_set_by_cluster=True,
    ),
    _property(
        "last-lrm-refresh",
        OptionType.TEXT,
        "time of the last resource cleanup; a change only triggers a new scheduler run",
        is_set_by_cluster=True,
    ),
)
