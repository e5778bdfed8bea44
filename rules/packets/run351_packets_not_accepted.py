"""# RUN351 packets-not-accepted

The packets of another node reach corosync's socket, but corosync does not accept them.

## Why

The network and the firewall are fine. knet discards packets that it cannot decrypt or read, or that come from a node ID
that it does not know, and often logs nothing. If the log names the reason, RUN010 reports it instead.
The source ports of the packets tell knet from the other transports.

## When to ignore it

Never.

## Bad

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Traffic": {"followed": true, "capture": {"seconds": 2.0,
    "flows": [{"source": "10.0.0.2", "source_port": 5405, "target": "10.0.0.1", "port": 5405, "packets": 3}],
    "passed": [{"source": "10.0.0.2", "port": 5405, "packets": 3}]},
    "exchanges": [{"nodeid": 2, "link": 0, "sent": 3, "accepted": 0}]}
}
```

## Good

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Traffic": {"followed": true, "capture": {"seconds": 2.0,
    "flows": [{"source": "10.0.0.2", "source_port": 5405, "target": "10.0.0.1", "port": 5405, "packets": 3}],
    "passed": [{"source": "10.0.0.2", "port": 5405, "packets": 3}]},
    "exchanges": [{"nodeid": 2, "link": 0, "sent": 3, "accepted": 3}]}
}
```

## Sources

* the daemon, with other crypto settings, transports and node IDs than its peers
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import Authkey
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.packet_paths import MIN_PACKETS, PacketPath, PacketPaths
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.phrase import repair_step
from hadoctor.rule import Condition, Findings, When, rule

from ._shared import COMPARE_FIX, group_paths

RECENT_SECONDS = 60.0
"""A log message counts as current for this many seconds, as in RUN010."""


@rule(
    "RUN351",
    severity=Severity.ERROR,
    layer="corosync",
    when=When.NOW,
    shows=Condition.LINK_DOWN | Condition.PACKETS_REJECTED,
    causes=Condition.CUT_OFF,
    explains=Condition.LINK_LOST | Condition.FOREIGN_PACKETS,
)
def packets_not_accepted(
    paths: PacketPaths, running: RunningMap, key: Authkey | Unknown, log: Log | Unknown
) -> Findings:
    is_key_mismatch_logged = isinstance(log, Log) and any(
        symptom.kind == "key-differs" and log.now - (symptom.last or 0) <= RECENT_SECONDS
        for symptom in log.symptoms
    )
    for group in group_paths(paths, _foreign_transport):
        path = group.first
        yield Finding(
            f"corosync on {group.names} seems to use the transport {path.peer_transport},"
            f" but this node uses {running.transport}",
            group.capture_evidence(
                f"{path.passed_firewall} from {path.route.peer} passed the firewall"
            ),
            why="knet uses the same source and destination port, while udp and udpu use different ports",
            fix=COMPARE_FIX,
            about=group.about,
            data=path,
        )
    # RUN010 reports a reason that is in the log, and NET350 reports packets that the socket drops.
    if is_key_mismatch_logged or paths.has_socket_drops:
        return
    for group in group_paths(
        paths,
        lambda path: (
            path.is_rejected_by_knet
            and not path.peer_transport
            and _rejection_reason(path, running, key)
        ),
    ):
        path = group.first
        yield Finding(
            f"packets from {group.names} reach corosync's socket, but corosync does not accept them",
            group.capture_evidence(
                f"{path.passed_firewall} from {path.route.peer} passed the firewall, knet counted none"
            ),
            notes=() if path.is_member else _own_settings(running),
            why=_rejection_reason(path, running, key),
            severity=group.severity,
            fix=guided(
                "compare the keys and corosync.conf of the nodes",
                sh("hadoctor diagnose --all"),
                with_all_nodes=in_order(
                    "give all nodes the same authkey and corosync.conf",
                    repair_step("and apply them with"),
                ),
            ),
            about=group.about,
            data=group.first,
        )


def _foreign_transport(path: PacketPath) -> str:
    """Returns the transport that the other node seems to use, if corosync here does not accept its packets.

    A node that uses udp or udpu has no knet counters that could show a rejection. Then it is enough that
    knet packets pass the firewall, because those transports cannot read them."""
    not_accepted = path.is_rejected_by_knet or (
        path.peer_transport == "knet" and (path.passed_firewall or 0) >= MIN_PACKETS
    )
    return path.peer_transport if not_accepted else ""


def _rejection_reason(path: PacketPath, running: RunningMap, key: Authkey | Unknown) -> str:
    if path.is_member:
        return f"the nodes have different settings or addresses for link {path.route.link}"
    if isinstance(key, Authkey) and not running.encrypts:
        return "this node has an authkey but does not use it; the other side probably does"
    if running.encrypts and running.keys.get("totem.crypto_cipher") == "none":
        return (
            "this node has crypto_cipher: none, so it cannot read a node that encrypts;"
            " otherwise the keys, crypto_hash or node IDs differ"
        )
    return "the nodes have different keys, crypto settings, transports or node IDs"


def _own_settings(running: RunningMap) -> tuple[Note, ...]:
    """Returns a note with this node's crypto settings, for comparison with those of the other node."""
    settings = ", ".join(
        f"{name}: {running.keys[f'totem.{name}']}"
        for name in ("crypto_cipher", "crypto_hash", "secauth")
        if f"totem.{name}" in running.keys
    )
    return (Note(evidence("corosync-cmapctl", settings), "on this node"),) if settings else ()
