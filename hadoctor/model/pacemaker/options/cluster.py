"""The cluster properties, except those about fencing."""

from __future__ import annotations

from hadoctor.model.pacemaker.option import Option, Place, Type


def _row(
    name: str,
    type: Type,
    meaning: str,
    default: str = "",
    *,
    words: tuple[str, ...] = (),
    since: str = "",
    until: str = "",
    legacy: tuple[str, ...] = (),
    legacy_warns: bool = False,
    deprecated: str = "",
    generated: bool = False,
    advanced: bool = False,
    note: str = "",
) -> Option:
    return Option(
        Place.PROPERTY,
        name,
        type,
        meaning,
        default,
        words,
        since,
        until,
        legacy,
        legacy_warns,
        deprecated,
        generated,
        advanced,
        note=note,
    )


def _joining(name: str, meaning: str, default: str, legacy: str) -> tuple[Option, ...]:
    """Returns the rows of a controller option whose old name began with `crmd-`. 2.1.10 warns about that
    name, and 3.0 ignores it."""
    return (
        _row(
            name,
            Type.INTERVAL,
            meaning,
            default,
            advanced=True,
            legacy=(legacy,),
            until="2.1.10",
        ),
        _row(
            name,
            Type.INTERVAL,
            meaning,
            default,
            advanced=True,
            legacy=(legacy,),
            legacy_warns=True,
            since="2.1.10",
            until="3.0",
        ),
        _row(name, Type.INTERVAL, meaning, default, advanced=True, since="3.0"),
    )


_POLICIES = ("stop", "freeze", "ignore", "demote", "suicide")
_NO_QUORUM = "what a partition without quorum does with its resources"
_RESOURCES = "stop resources that are no longer in the configuration"
_ACTIONS = "cancel recurring actions that are no longer in the configuration"

OPTIONS: tuple[Option, ...] = (
    _row(
        "no-quorum-policy",
        Type.WORD,
        _NO_QUORUM,
        "stop",
        words=_POLICIES,
        until="2.1.9",
        note="with ignore, both halves of a split cluster run all resources; GFS2, OCFS2 and the DLM need"
        " freeze",
    ),
    _row(
        "no-quorum-policy",
        Type.WORD,
        _NO_QUORUM,
        "stop",
        words=(*_POLICIES, "fence"),
        since="2.1.9",
        note="suicide is called fence since 2.1.9; with ignore, both halves of a split cluster run all"
        " resources",
    ),
    _row(
        "symmetric-cluster",
        Type.BOOLEAN,
        "resources may run on every node unless a constraint forbids it",
        "true",
        note="with false, a resource without a location constraint runs nowhere",
    ),
    _row(
        "maintenance-mode",
        Type.BOOLEAN,
        "leave all resources alone: no start, no stop, no monitoring",
        "false",
        note="nothing is recovered while it is true",
    ),
    _row("stop-all-resources", Type.BOOLEAN, "stop every resource", "false"),
    _row(
        "start-failure-is-fatal",
        Type.BOOLEAN,
        "one failed start bans the resource from the node",
        "true",
        note="with false, migration-threshold also applies to failed starts",
    ),
    _row(
        "enable-startup-probes",
        Type.BOOLEAN,
        "check what already runs on a node that joins",
        "true",
        deprecated="3.0.2",
        note="3.0.2 warns if it is false",
    ),
    _row(
        "shutdown-lock",
        Type.BOOLEAN,
        "resources of a node that was shut down cleanly wait for it to return",
        "false",
    ),
    _row("shutdown-lock-limit", Type.INTERVAL, "how long shutdown-lock waits; 0: forever", "0"),
    _row("enable-acl", Type.BOOLEAN, "apply the access control lists of the CIB", "false"),
    _row("stop-orphan-resources", Type.BOOLEAN, _RESOURCES, "true", until="3.0.2", advanced=True),
    _row(
        "stop-removed-resources",
        Type.BOOLEAN,
        _RESOURCES,
        "true",
        since="3.0.2",
        legacy=("stop-orphan-resources",),
        legacy_warns=True,
        deprecated="3.0.2",
        note="Pacemaker warns if it is false",
    ),
    _row("stop-orphan-actions", Type.BOOLEAN, _ACTIONS, "true", until="3.0.2", advanced=True),
    _row(
        "cancel-removed-actions",
        Type.BOOLEAN,
        _ACTIONS,
        "true",
        since="3.0.2",
        legacy=("stop-orphan-actions",),
        legacy_warns=True,
        deprecated="3.0.2",
        note="Pacemaker warns if it is false",
    ),
    _row(
        "remove-after-stop",
        Type.BOOLEAN,
        "forget a resource in the executor once it has stopped",
        "false",
        until="3.0",
        deprecated="2.1",
        note="warned about if it is true",
    ),
    _row(
        "placement-strategy",
        Type.WORD,
        "how utilization and capacity affect the choice of nodes",
        "default",
        words=("default", "utilization", "minimal", "balanced"),
        note="with default, utilization is ignored",
    ),
    _row("batch-limit", Type.INTEGER, "how many actions may run at once in the cluster", "0"),
    _row("migration-limit", Type.INTEGER, "live migrations at once on a node; -1: no limit", "-1"),
    _row(
        "node-action-limit",
        Type.INTEGER,
        "actions at once on a node; 0: twice its processor cores",
        "0",
    ),
    _row(
        "load-threshold",
        Type.PERCENTAGE,
        "above this load of a node, the cluster starts fewer actions",
        "80%",
        note="without the % sign the value is invalid, and the default applies; crm_verify reports it"
        " since 2.1.10",
    ),
    _row(
        "cluster-delay", Type.INTERVAL, "longest expected delay of a message between nodes", "60s"
    ),
    _row("dc-deadtime", Type.INTERVAL, "how long a starting node waits for others", "20s"),
    _row(
        "cluster-recheck-interval",
        Type.INTERVAL,
        "how often date rules are checked when nothing else happens; 0: never",
        "15min",
    ),
    _row("election-timeout", Type.INTERVAL, "time limit for an election", "2min", advanced=True),
    _row(
        "shutdown-escalation",
        Type.INTERVAL,
        "time limit for the shutdown of a node; after it, Pacemaker exits at once",
        "20min",
        advanced=True,
    ),
    *_joining(
        "join-integration-timeout",
        "time limit for the answer of a joining node",
        "3min",
        "crmd-integration-timeout",
    ),
    *_joining(
        "join-finalization-timeout",
        "time limit for joining",
        "30min",
        "crmd-finalization-timeout",
    ),
    *_joining(
        "transition-delay",
        "how long to wait for further events before acting; slows down every recovery",
        "0s",
        "crmd-transition-delay",
    ),
    _row(
        "cluster-ipc-limit",
        Type.POSITIVE,
        "messages that may wait for a client before it is disconnected",
        "500",
        until="3.0.2",
    ),
    _row(
        "cluster-ipc-limit",
        Type.POSITIVE,
        "formerly a limit for messages to a client; ignored",
        since="3.0.2",
        deprecated="3.0.2",
    ),
    _row(
        "pe-error-series-max", Type.INTEGER, "scheduler inputs with errors to keep; -1: all", "-1"
    ),
    _row(
        "pe-warn-series-max",
        Type.INTEGER,
        "scheduler inputs with warnings to keep; -1: all",
        "5000",
    ),
    _row("pe-input-series-max", Type.INTEGER, "other scheduler inputs to keep; -1: all", "4000"),
    _row(
        "node-health-strategy",
        Type.WORD,
        "how the health attributes (#health...) of a node affect its resources",
        "none",
        words=("none", "migrate-on-red", "only-green", "progressive", "custom"),
    ),
    _row("node-health-base", Type.SCORE, "initial health score; with progressive", "0"),
    _row("node-health-green", Type.SCORE, "score of green; with progressive and custom", "0"),
    _row("node-health-yellow", Type.SCORE, "score of yellow; with progressive and custom", "0"),
    _row("node-health-red", Type.SCORE, "score of red; with progressive and custom", "-INFINITY"),
    _row("cluster-name", Type.TEXT, "a name; in rules it is #cluster-name"),
    _row("dc-version", Type.TEXT, "release of Pacemaker on the controlling node", generated=True),
    _row("cluster-infrastructure", Type.TEXT, "the messaging layer", "corosync", generated=True),
    _row(
        "last-lrm-refresh",
        Type.TEXT,
        "time of the last resource cleanup; only makes the cluster check again",
        generated=True,
    ),
)
