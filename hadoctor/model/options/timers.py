"""The timers and counters of the membership protocol, in the `totem` section of corosync.conf.

For most options, including all with a calculated default, the value 0 selects the default. An option's
minimum (`low`) applies only to values other than 0."""

from __future__ import annotations

from hadoctor.model.option import Kind, Option

MANUAL = "corosync.conf(5)"


def _timer_option(
    key: str, meaning: str, default: str, low: int | None = 30, since: str = "", until: str = ""
) -> Option:
    """Returns a reloadable option of `totem` in milliseconds. `low` is its minimum, which is 30 ms for most
    timers."""
    return Option(
        f"totem.{key}",
        Kind.U32,
        meaning,
        default=default,
        low=low,
        unit="ms",
        since=since,
        until=until,
        reloadable=True,
        source=MANUAL,
    )


def _counter_option(key: str, meaning: str, default: str) -> Option:
    return Option(
        f"totem.{key}", Kind.U32, meaning, default=default, reloadable=True, source=MANUAL
    )


_TOKEN_MEANING = (
    "how long to wait for the token before a node is considered lost (increases with the"
    " number of nodes)"
)
_HOLD_MEANING = "how long a node holds the token when there are no messages to send"

OPTIONS: tuple[Option, ...] = (
    _timer_option("token", _TOKEN_MEANING, "1000", until="3.1"),
    _timer_option("token", _TOKEN_MEANING, "3000", since="3.1"),
    _timer_option(
        "token_coefficient",
        "time that is added to the token timeout for each node after the first two",
        "650",
        low=None,
    ),
    Option(
        "totem.token_warning",
        Kind.U32,
        "log a warning if the token has not arrived after this percentage of its timeout (0 disables it)",
        default="75",
        low=0,
        high=100,
        unit="%",
        since="3.0",
        reloadable=True,
        source=MANUAL,
    ),
    _timer_option(
        "token_retransmit",
        "how long to wait for the token before it is retransmitted",
        "token / (token_retransmits_before_loss_const + 0.2)",
    ),
    _counter_option(
        "token_retransmits_before_loss_const",
        "how many times the token is retransmitted before a node is considered lost",
        "4",
    ),
    _timer_option("hold", _HOLD_MEANING, "0.8 * token_retransmit - 10", until="3.0"),
    _timer_option("hold", _HOLD_MEANING, "0.8 * token_retransmit - 10", low=14, since="3.0"),
    _timer_option("join", "how long to wait for join messages when a membership forms", "50"),
    _timer_option(
        "send_join",
        "maximum random delay before a join message, for clusters of 32 nodes and more",
        "0",
        low=None,
    ),
    _timer_option(
        "consensus",
        "membership timeout; must be at least totem.join, and should exceed totem.token with 3 or more nodes",
        "1.2 * token",
    ),
    _timer_option(
        "merge",
        "how long to wait before checking for a partition when no messages are being sent",
        "200",
    ),
    _timer_option(
        "downcheck",
        "how long to wait before checking whether a network interface that went down is up again",
        "1000",
    ),
    _counter_option(
        "fail_recv_const",
        "how many token rotations may pass without the expected messages before a new membership forms",
        "2500",
    ),
    _counter_option(
        "seqno_unchanged_const",
        "how many token rotations may pass without new messages before the token is held",
        "30",
    ),
    _counter_option(
        "heartbeat_failures_allowed",
        "number of missed heartbeats that are tolerated (0 disables heartbeats)",
        "0",
        # corosync reads it only at startup (totemsrp_initialize), although its cmap shows the new value
        # after a reload.
    )._replace(reloadable=False),
    _timer_option(
        "max_network_delay",
        "maximum network delay between nodes, used for heartbeat failure detection",
        "50",
    ),
    _counter_option(
        "window_size", "maximum number of messages sent during one token rotation", "50"
    ),
    _counter_option(
        "max_messages",
        "maximum number of messages that a node may send each time it receives the token",
        "17",
    ),
    _counter_option(
        "miss_count_const",
        "how many times a message is found missing before its retransmission is requested",
        "5",
    ),
    Option(
        "totem.cancel_token_hold_on_retransmit",
        Kind.WORD,
        "do not hold the token while messages are being retransmitted (enabled only by the exact value yes)",
        default="no",
        words=("yes", "no"),
        since="2.4.6",
        until="3.0",
        reloadable=True,
        source=MANUAL,
    ),
    Option(
        "totem.cancel_token_hold_on_retransmit",
        Kind.WORD,
        "do not hold the token while messages are being retransmitted (enabled only by the exact value yes)",
        default="no",
        words=("yes", "no"),
        since="3.1.6",
        reloadable=True,
        source=MANUAL,
    ),
)
