"""The options that describe the nodes and their votes: the sections `nodelist`, `quorum` and
`quorum.device` of corosync.conf. Settings that must not change while the cluster runs are not reloadable.

`source` names the manual that documents an option; "daemon" means that the option's behaviour was found in
corosync itself."""

from __future__ import annotations

from hadoctor.model.option import Kind, Option

NODELIST_MANUAL = "corosync.conf(5)"


QUORUM_MANUAL = "votequorum(5)"


def _quorum_flag(key: str, meaning: str, default: str = "0", reloadable: bool = False) -> Option:
    """Returns a numeric option of `quorum` that is meant to be 0 (off) or 1 (on). corosync treats any other
    number as on."""
    return Option(
        f"quorum.{key}",
        Kind.U8,
        meaning,
        default=default,
        low=0,
        high=1,
        reloadable=reloadable,
        source=QUORUM_MANUAL,
    )


# In `quorum.device`, corosync itself reads only the model and three numbers. It stores the
# rest as text without checking it, but corosync-qdevice does not start with an invalid value. That is why
# some options of the kind TEXT have a range.
DEVICE_MANUAL = "corosync-qdevice(8)"
# corosync-qdevice reads these words case-insensitively.
_ON_WORDS, _OFF_WORDS = ("on", "yes", "1"), ("off", "no", "0")


def _device_timer(
    key: str, meaning: str, default: str, high: int, reloadable: bool = True
) -> Option:
    """Returns an option of `quorum.device` in milliseconds. corosync stores it as text; only
    corosync-qdevice reads it as a number."""
    return Option(
        f"quorum.device.{key}",
        Kind.TEXT,
        meaning,
        default=default,
        low=1000,
        high=high,
        unit="ms",
        reloadable=reloadable,
        source=DEVICE_MANUAL,
    )


OPTIONS: tuple[Option, ...] = (
    Option(
        "nodelist.node.ringX_addr",
        Kind.ADDRESS,
        "address or host name of the node on ring X, where X is 0 or 1",
        until="3.0",
        reloadable=True,
        source=NODELIST_MANUAL,
    ),
    Option(
        "nodelist.node.ringX_addr",
        Kind.ADDRESS,
        "address or host name of the node on link X (0 to 7 with knet, only 0 with other transports)",
        since="3.0",
        reloadable=True,
        source=NODELIST_MANUAL,
    ),
    Option(
        "nodelist.node.nodeid",
        Kind.U32,
        "node id, which corosync can generate if the node uses IPv4",
        default="generated from ring0_addr",
        until="3.0",
        reloadable=True,
        source=NODELIST_MANUAL,
    ),
    Option(
        "nodelist.node.nodeid",
        Kind.U32,
        "unique node id (required with knet)",
        default="udp and udpu: generated from ring0_addr",
        since="3.0",
        until="3.2",
        build="udpu",
        reloadable=True,
        source=NODELIST_MANUAL,
    ),
    Option(
        "nodelist.node.nodeid",
        Kind.U32,
        "unique node id (required)",
        low=1,
        high=65535,
        since="3.2",
        build="without_udpu",
        reloadable=True,
        source="daemon",
    ),
    Option(
        "nodelist.node.name",
        Kind.TEXT,
        "name of the node, for programs such as Pacemaker",
        until="3.0",
        reloadable=True,
        source=NODELIST_MANUAL,
    ),
    Option(
        "nodelist.node.name",
        Kind.TEXT,
        "node name, which corosync uses to identify the local node (required with more than one link)",
        since="3.0",
        reloadable=True,
        source=NODELIST_MANUAL,
    ),
    Option(
        "nodelist.node.quorum_votes",
        Kind.U32,
        "how many votes the node has",
        default="1",
        reloadable=True,
        source="votequorum(5)",
    ),
    Option(
        "quorum.provider",
        Kind.WORD,
        "quorum algorithm to use; if it is not set, corosync does not calculate quorum",
        words=("corosync_votequorum", "corosync_ykd"),
        rejection_stage="start",
        source="daemon",
    ),
    Option(
        "quorum.expected_votes",
        Kind.U32,
        "total number of votes in the cluster, which overrides the sum of the votes in the nodelist",
        default="sum of quorum_votes",
        reloadable=True,
        source=QUORUM_MANUAL,
    ),
    Option(
        "quorum.votes",
        Kind.U32,
        "number of votes that this node has (used only if there is no nodelist)",
        default="1",
        reloadable=True,
        source=QUORUM_MANUAL,
    ),
    _quorum_flag(
        "two_node",
        "let a two-node cluster stay quorate with one node (also enables wait_for_all)",
        reloadable=True,
    ),
    _quorum_flag(
        "wait_for_all",
        "the cluster becomes quorate for the first time only after all nodes are online at the same time",
        default="same as two_node",
    ),
    _quorum_flag(
        "last_man_standing",
        "recalculate expected_votes after nodes fail, so that fewer nodes keep quorum (use with"
        " wait_for_all)",
    ),
    Option(
        "quorum.last_man_standing_window",
        Kind.U32,
        "how long last_man_standing waits before it recalculates quorum",
        default="10000",
        unit="ms",
        source=QUORUM_MANUAL,
    ),
    _quorum_flag(
        "auto_tie_breaker",
        "in an even split, the half with the tie breaker node keeps quorum (cannot be used with qdevice)",
    ),
    Option(
        "quorum.auto_tie_breaker_node",
        Kind.TEXT,
        "the tie breaker node: lowest, highest, or a space-separated list of node ids in order of preference",
        default="lowest",
        words=("lowest", "highest"),
        source=QUORUM_MANUAL,
    ),
    _quorum_flag(
        "allow_downscale",
        "lower the expected votes when a node shuts down cleanly; not supported upstream",
    ),
    _quorum_flag(
        "expected_votes_tracking",
        "remember the highest expected votes ever seen across restarts",
    ),
    Option(
        "quorum.leaving_timeout",
        Kind.U32,
        "in earlier versions, how long to wait when a node leaves",
        unit="ms",
        why_ignored="corosync checks the value but never uses it",
        source="daemon",
    ),
    Option(
        "quorum.cancel_wait_for_all",
        Kind.TEXT,
        "tell a running cluster to stop waiting for all nodes (see wait_for_all)",
        why_ignored="works only with corosync-cmapctl on a running corosync, not in the file",
        source="daemon",
    ),
    Option(
        "quorum.device.model",
        Kind.WORD,
        "type of quorum device; without it the whole section is ignored",
        words=("net",),
        reloadable=True,
        source=DEVICE_MANUAL,
    ),
    Option(
        "quorum.device.votes",
        Kind.U32,
        "number of votes that the quorum device has (must be 1 with ffsplit, best left unset with lms)",
        default="votes of the nodes - 1",
        reloadable=True,
        source=DEVICE_MANUAL,
    ),
    Option(
        "quorum.device.timeout",
        Kind.U32,
        "how long corosync waits for corosync-qdevice before it drops the quorum device's vote",
        default="10000",
        unit="ms",
        source=DEVICE_MANUAL,
    ),
    Option(
        "quorum.device.sync_timeout",
        Kind.U32,
        "timeout that is used instead of quorum.device.timeout while a new membership is forming",
        default="30000",
        unit="ms",
        source=DEVICE_MANUAL,
    ),
    Option(
        "quorum.device.master_wins",
        Kind.U8,
        "let the node that has the quorum device's vote stay quorate on its own",
        why_ignored="corosync checks the value but never uses it; corosync-qdevice has its own setting",
        source="daemon",
    ),
    Option(
        "quorum.device.net.host",
        Kind.ADDRESS,
        "address or host name of the qnetd server (required)",
        source=DEVICE_MANUAL,
    ),
    Option(
        "quorum.device.net.port",
        Kind.TEXT,
        "TCP port of the qnetd server",
        default="5403",
        low=1,
        high=65535,
        source=DEVICE_MANUAL,
    ),
    Option(
        "quorum.device.net.algorithm",
        Kind.WORD,
        "how qnetd chooses the partition that gets its vote: fifty-fifty split or last man standing",
        default="ffsplit",
        words=("ffsplit", "lms", "2nodelms", "test"),
        source=DEVICE_MANUAL,
    ),
    Option(
        "quorum.device.net.tls",
        Kind.WORD,
        "use TLS for the connection to qnetd: if possible (on), never (off) or always (required)",
        default="on",
        words=(*_ON_WORDS, *_OFF_WORDS, "required"),
        source=DEVICE_MANUAL,
    ),
    Option(
        "quorum.device.net.tie_breaker",
        Kind.TEXT,
        "which of two equal partitions gets the vote: lowest, highest, or the id of a node",
        default="lowest",
        words=("lowest", "highest"),
        source=DEVICE_MANUAL,
    ),
    _device_timer(
        "net.connect_timeout",
        "how long to wait for a connection to the qnetd server",
        "0.8 * quorum.device.timeout",
        120000,
        reloadable=False,
    ),
    Option(
        "quorum.device.net.force_ip_version",
        Kind.WORD,
        "IP version for the connection to the qnetd server (0 tries IPv6 first)",
        default="0",
        words=("0", "4", "6"),
        source=DEVICE_MANUAL,
    ),
    # corosync-qdevice has this option since its release 3.0.1; the one that comes with corosync 2.x lacks
    # it.
    Option(
        "quorum.device.net.keep_active_partition_tie_breaker",
        Kind.WORD,
        "in a tie, prefer the partition that was quorate before (ffsplit only)",
        default="on",
        words=(*_ON_WORDS, *_OFF_WORDS),
        since="3.0",
        source=DEVICE_MANUAL,
    ),
    Option(
        "quorum.device.heuristics.mode",
        Kind.WORD,
        "when to run the heuristics: always (on), only when the membership changes (sync) or never (off)",
        default="off",
        words=(*_ON_WORDS, "sync", *_OFF_WORDS),
        reloadable=True,
        source=DEVICE_MANUAL,
    ),
    _device_timer(
        "heuristics.timeout",
        "timeout for the regular runs of the heuristics",
        "quorum.device.timeout / 2",
        120000,
    ),
    _device_timer(
        "heuristics.sync_timeout",
        "timeout for the heuristics during a membership change",
        "quorum.device.sync_timeout / 2",
        120000,
    ),
    _device_timer(
        "heuristics.interval",
        "interval between regular runs of the heuristics",
        "3 * quorum.device.timeout",
        3600000,
    ),
    Option(
        "quorum.device.heuristics.exec_NAME",
        Kind.TEXT,
        "command that must succeed for the heuristics to pass (use an absolute path and shell-style quoting)",
        reloadable=True,
        source=DEVICE_MANUAL,
    ),
)
