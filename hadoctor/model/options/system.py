"""The corosync.conf options for the process itself, access control, the watchdog, resource monitoring and
the virtual network device (nozzle), and the obsolete options of corosync 1 and 2.

`source` names the manual that documents an option; "daemon" means that the option's behaviour was found in
corosync itself."""

from __future__ import annotations

from hadoctor.model.option import Kind, Option

MANUAL = "corosync.conf(5)"
_IPC_MEANING = (
    "IPC mechanism between local clients and corosync (native uses shared memory if possible)"
)
_CGROUP_MEANING = "move corosync to the root cgroup, where real-time scheduling is allowed"


_POLL_PERIOD_IGNORED = (
    "corosync resets it to 3000 at startup, because it stores a number but expects a string"
)
"""Why a poll period has no effect; the comment above `_RESOURCE_OPTIONS` explains it."""


def _recovery_option(path: str, resource: str) -> Option:
    return Option(
        f"{path}.recovery",
        Kind.WORD,
        f"what to do if {resource} check fails: nothing, trigger the watchdog, or take the node down",
        words=("none", "watchdog", "quit", "reboot", "shutdown"),
        reloadable=True,
        source="daemon",
    )


def _poll_period_option(path: str, resource: str, default: str, kind: Kind = Kind.U64) -> Option:
    """Returns the option for how often corosync checks a resource. `kind` is the type in which the parser
    stores it."""
    return Option(
        f"{path}.poll_period",
        kind,
        f"how often {resource} is checked",
        default=default,
        low=500,
        high=120000,
        unit="ms",
        source="daemon",
    )


def _maximum_option(path: str, meaning: str, unit: str = "") -> Option:
    """Returns the option for the value above which a monitored resource has failed."""
    return Option(path, Kind.TEXT, meaning, unit=unit, reloadable=True, source="daemon")


_LOAD, _MEMORY = "resources.system.load_15min", "resources.system.memory_used"
_PROCESS = "resources.process.NAME"
# corosync's parser stores the poll period of memory_used as a number in every release, and the other poll
# periods as text before 3.0 and as a number since. The service that monitors load and memory expects text,
# while the service that monitors processes expects a number. Where the two types differ, the service uses
# its default, so the option has `why_ignored`.
_RESOURCE_OPTIONS = (
    _recovery_option(_LOAD, "the load"),
    _maximum_option(
        f"{_LOAD}.max", "15-minute load average above which the resource is considered failed"
    ),
    _poll_period_option(_LOAD, "the load", "3000", Kind.TEXT)._replace(until="3.0"),
    _poll_period_option(_LOAD, "the load", "3000")._replace(
        since="3.0", why_ignored=_POLL_PERIOD_IGNORED
    ),
    _recovery_option(_MEMORY, "the memory"),
    _maximum_option(
        f"{_MEMORY}.max",
        "percentage of used memory above which the resource is considered failed",
        "%",
    ),
    _poll_period_option(_MEMORY, "the memory", "3000")._replace(why_ignored=_POLL_PERIOD_IGNORED),
    _recovery_option(_PROCESS, "the process"),
    _poll_period_option(_PROCESS, "the process", "6000", Kind.TEXT)._replace(
        until="3.0",
        why_ignored="corosync resets it to 6000 at startup, because it stores a string but expects a number",
    ),
    _poll_period_option(_PROCESS, "the process", "6000")._replace(since="3.0"),
    Option(
        f"{_PROCESS}.state",
        Kind.TEXT,
        "state that the process reports; if not set here, monitoring starts with its first report",
        source="daemon",
    ),
)


def _nozzle_option(key: str, kind: Kind, meaning: str) -> Option:
    return Option(
        f"nozzle.{key}",
        kind,
        meaning,
        since="3.0.2",
        transports="knet",
        reloadable=True,
        source=MANUAL,
    )


_RRP_REMOVED = "corosync 3 has no redundant rings; use several knet links"


def _rrp_option(
    key: str, meaning: str, default: str, low: int | None = None, unit: str = ""
) -> Option:
    """Returns an option of the redundant ring protocol (RRP) of corosync 2."""
    return Option(
        f"totem.{key}",
        Kind.U32,
        meaning,
        default=default,
        low=low,
        unit=unit,
        until="3.0",
        reloadable=True,
        source=MANUAL,
    )


_RRP_OPTIONS = (
    _rrp_option(
        "rrp_problem_count_timeout",
        "how long to wait before a ring's problem count is decreased by 1",
        "2000",
        30,
        "ms",
    ),
    _rrp_option(
        "rrp_problem_count_threshold", "problem count at which a ring is marked faulty", "10", 2
    ),
    _rrp_option(
        "rrp_problem_count_mcast_threshold",
        "multicast problem count at which a ring is marked faulty in passive mode",
        "10 * rrp_problem_count_threshold",
        2,
    ),
    _rrp_option(
        "rrp_token_expired_timeout",
        "how long to wait for the token from all rings before the problem count is increased",
        "token_retransmit",
        30,
        "ms",
    ),
    _rrp_option(
        "rrp_autorecovery_check_timeout",
        "how often corosync checks whether a faulty ring has recovered",
        "1000",
        unit="ms",
    ),
)


OPTIONS: tuple[Option, ...] = (
    Option(
        "qb.ipc_type",
        Kind.WORD,
        _IPC_MEANING,
        default="native",
        words=("native", "shm", "socket"),
        rejection_stage="load",
        until="3.0",
        source=MANUAL,
    ),
    Option(
        "system.qb_ipc_type",
        Kind.WORD,
        _IPC_MEANING,
        default="native",
        words=("native", "shm", "socket"),
        rejection_stage="load",
        since="3.0",
        source=MANUAL,
    ),
    Option(
        "system.sched_rr",
        Kind.WORD,
        "run with real-time priority",
        default="yes",
        words=("yes", "no"),
        rejection_stage="load",
        since="3.0",
        source=MANUAL,
    ),
    Option(
        "system.priority",
        Kind.TEXT,
        "process priority if sched_rr is no: max, min, or a nice(1) value",
        words=("max", "min"),
        rejection_stage="start",
        since="3.0",
        source=MANUAL,
    ),
    Option(
        "system.move_to_root_cgroup",
        Kind.WORD,
        _CGROUP_MEANING,
        default="yes",
        words=("yes", "no"),
        rejection_stage="load",
        since="3.0",
        until="3.1.5",
        source=MANUAL,
    ),
    Option(
        "system.move_to_root_cgroup",
        Kind.WORD,
        "move corosync to the root cgroup (with auto, only if real-time scheduling requires it)",
        default="auto",
        words=("yes", "no", "auto"),
        rejection_stage="load",
        since="3.1.5",
        source=MANUAL,
    ),
    Option(
        "system.allow_knet_handle_fallback",
        Kind.WORD,
        "start even if corosync lacks the privileges that knet normally needs, for example in a container",
        default="no",
        words=("yes", "no"),
        rejection_stage="load",
        since="3.1.1",
        transports="knet",
        source=MANUAL,
    ),
    Option(
        "system.state_dir",
        Kind.PATH,
        "existing directory for state files and the blackbox",
        default="/var/lib/corosync",
        since="3.0",
        until="3.1.10",
        source=MANUAL,
    ),
    Option(
        "system.state_dir",
        Kind.PATH,
        "existing directory for state files and the blackbox",
        default="$STATE_DIRECTORY or /var/lib/corosync",
        since="3.1.10",
        source="daemon",
    ),
    Option(
        "uidgid.uid",
        Kind.TEXT,
        "name or UID of a user who may connect to corosync in addition to root",
        reloadable=True,
        source="daemon",
    ),
    Option(
        "uidgid.gid",
        Kind.TEXT,
        "name or GID of a group that may connect to corosync",
        reloadable=True,
        source="daemon",
    ),
    Option(
        "resources.watchdog_device",
        Kind.PATH,
        "watchdog device that corosync uses (off disables the watchdog)",
        default="/dev/watchdog",
        until="3.0",
        source="daemon",
    ),
    Option(
        "resources.watchdog_device",
        Kind.PATH,
        "watchdog device that corosync uses (the watchdog is disabled if this is off or unset)",
        default="off",
        since="3.0",
        source=MANUAL,
    ),
    Option(
        "resources.watchdog_timeout",
        Kind.U32,
        "how long corosync may be unresponsive before the watchdog resets the node",
        default="6",
        low=2,
        high=120,
        unit="s",
        reloadable=True,
        source="daemon",
    ),
    *_RESOURCE_OPTIONS,
    _nozzle_option("name", Kind.TEXT, "name of the virtual network device, at most 15 characters"),
    _nozzle_option(
        "ipaddr",
        Kind.ADDRESS,
        "IP address of the device; corosync replaces the host part with the node id",
    ),
    _nozzle_option(
        "ipprefix", Kind.TEXT, "network prefix length (8 to 30 for IPv4, 8 to 64 for IPv6)"
    ),
    _nozzle_option(
        "macaddr",
        Kind.TEXT,
        "MAC address of the device; corosync replaces the last bytes with the node id",
    ),
    Option(
        "totem.rrp_mode",
        Kind.WORD,
        "redundant ring mode: one ring (none), both rings at once (active) or alternating (passive)",
        default="none",
        words=("none", "active", "passive"),
        rejection_stage="load",
        until="3.0",
        source=MANUAL,
    ),
    Option(
        "totem.rrp_mode",
        Kind.TEXT,
        "redundant ring mode in corosync 2",
        since="3.0",
        why_ignored=_RRP_REMOVED,
        source="daemon",
    ),
    *_RRP_OPTIONS,
    # Since 3.0 the RRP options have no effect, but corosync's parser still rejects values that are not
    # numbers. Since 3.1.10 it no longer knows these options.
    *(
        option._replace(
            default="",
            low=None,
            since="3.0",
            until="3.1.10",
            reloadable=False,
            why_ignored=_RRP_REMOVED,
            source="daemon",
        )
        for option in _RRP_OPTIONS
    ),
    Option(
        "totem.threads",
        Kind.U32,
        "in earlier versions, the number of threads that encrypt and send messages",
        why_ignored="corosync accepts the value but never uses it",
        source="daemon",
    ),
    Option(
        "totem.vsftype",
        Kind.TEXT,
        "virtual synchrony filter, in corosync 1",
        why_ignored="corosync 2 and later uses quorum.provider instead",
        source="daemon",
    ),
    Option(
        "compatibility",
        Kind.TEXT,
        "compatibility with OpenAIS, in corosync 1",
        why_ignored="it belongs to OpenAIS and corosync 1",
        source="daemon",
    ),
    Option(
        "pload.count",
        Kind.TEXT,
        "number of messages of the built-in load test",
        why_ignored="corosync stores it as text, but the load test reads only a number",
        source="daemon",
    ),
    Option(
        "pload.size",
        Kind.TEXT,
        "size of the messages of the built-in load test",
        why_ignored="corosync stores it as text, but the load test reads only a number",
        source="daemon",
    ),
)
