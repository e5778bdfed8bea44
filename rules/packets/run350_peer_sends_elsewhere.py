"""# RUN350 peer-sends-elsewhere

Corosync on another node sends to another port or multicast address, or from another address.

## Why

Its packets arrive at this node, but not where corosync expects them. Each node sends to the port and multicast address of
its own configuration. Without `mcastaddr`, corosync derives the multicast address from `cluster_name`, so nodes with
different names never meet.

One node cannot tell which side is wrong: `hadoctor diagnose --all` compares them.

## When to ignore it

Never.

## Bad

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Sockets": {"udp": []},
  "Traffic": {"followed": true, "capture": {"seconds": 2.0,
    "flows": [{"source": "10.0.0.2", "source_port": 5415, "target": "10.0.0.1", "port": 5415, "packets": 3}]}}
}
```

## Good

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Sockets": {"udp": []},
  "Traffic": {"followed": true, "capture": {"seconds": 2.0,
    "flows": [{"source": "10.0.0.2", "source_port": 5405, "target": "10.0.0.1", "port": 5405, "packets": 3}],
    "passed": [{"source": "10.0.0.2", "port": 5405, "packets": 3}]}}
}
```

## Sources

* corosync.conf(5): mcastport, mcastaddr, cluster_name
* the daemon, with other ports, names and transports than its peers
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.packet_paths import PacketPath, PacketPaths
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.traffic import Flow
from hadoctor.finding import Edit, Finding, Fix, Severity, proposed
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import set_link_key
from hadoctor.model.links import Link
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule

from ._shared import COMPARE_FIX, group_paths


@rule(
    "RUN350",
    severity=Severity.ERROR,
    layer="corosync",
    when=When.NOW,
    shows=Condition.LINK_DOWN | Condition.PACKETS_REJECTED,
    causes=Condition.CUT_OFF,
    explains=Condition.LINK_LOST,
)
def peer_sends_elsewhere(
    paths: PacketPaths, running: RunningMap, conf: Corosync | Unknown
) -> Findings:
    fix = _match_peers(conf, paths) if isinstance(conf, Corosync) else None
    for group in group_paths(
        paths, lambda path: path.misdirected and (path.misdirected.target, path.misdirected.port)
    ):
        if flow := group.first.misdirected:
            destination, why = _describe_difference(
                flow, group.first.route.source, group.first.port, running, conf
            )
            yield Finding(
                f"corosync on {group.names} sends to {destination}",
                group.capture_evidence(
                    f"{flow.packets} from {flow.source} to {flow.target} port {flow.port}"
                ),
                why=why,
                severity=group.severity,
                fix=fix or COMPARE_FIX,
                about=group.about,
                data=group.first,
            )
    for group in group_paths(paths, lambda path: not path.is_member and path.unlisted_source):
        path = group.first
        yield Finding(
            f"packets from {path.name} come from {path.unlisted_source}, but the nodelist has {path.route.peer}",
            group.capture_evidence(
                f"{path.unlisted_source} has the hardware address of {path.name}, {path.route.mac}"
            ),
            why=f"the nodelist on {path.name} has another address for it, or NAT rewrites its packets",
            fix=COMPARE_FIX,
            about=group.about,
            data=group.first,
        )


def _describe_difference(
    flow: Flow, own_address: str, port: int, running: RunningMap, conf: Corosync | Unknown
) -> tuple[str, str]:
    """Returns where the other node sends to, and which setting probably differs."""
    if flow.target in (own_address, running.multicast_address):
        return f"port {flow.port}, but this node uses {port}", "mcastport differs between the nodes"
    if not running.multicast_address:
        return (
            f"{flow.target}, but this node uses unicast ({running.transport})",
            "the transport differs between the nodes",
        )
    derived = isinstance(conf, Corosync) and not any(link.mcastaddr for link in conf.links)
    name = running.keys.get("totem.cluster_name")
    return (
        f"the multicast address {flow.target}, but this node uses {running.multicast_address}",
        f"cluster_name differs ('{name}' here, which gives that address), or the other side sets mcastaddr"
        if derived
        else "mcastaddr differs between the nodes",
    )


def _match_peers(conf: Corosync, paths: PacketPaths) -> Fix | None:
    """Proposes the edits after which this node listens where the other nodes send to. There are none if
    these disagree, or if the packets may also come from another transport or another cluster."""
    if any(path.arrived for path in paths.trails):
        return None
    edits: list[Edit] = []
    lines: list[str] = []
    for link in conf.links:
        seen = [
            _settings_of_sender(conf, link, path, path.misdirected)
            for path in paths.trails
            if path.route.link == link.number and path.misdirected
        ]
        if not seen:
            continue
        if seen[0] is None or any(settings != seen[0] for settings in seen):
            return None
        for key, value in seen[0].items():
            edits += set_link_key(conf, link.number, key, value)
            lines.append(f"{key}: {value}")
    if not edits:
        return None
    senders = listed(dict.fromkeys(path.name for path in paths.trails if path.misdirected))
    return proposed(
        f"set {listed(lines)} here, or else correct corosync.conf on {senders}",
        edits,
        f"corosync on {senders} sends with {listed(lines)}",
    )


def _settings_of_sender(
    conf: Corosync, link: Link, path: PacketPath, flow: Flow
) -> dict[str, str] | None:
    """Returns the keys of a link in which the sender differs from the file; None if that is not certain."""
    settings = {} if flow.port == link.port else {"mcastport": str(flow.port)}
    if conf.transport == "knet":
        is_knet = flow.target == path.route.source and flow.source_port == flow.port
        return settings if is_knet else None
    group = parse(flow.target)
    # udpu sends from any port, so nothing tells its packets from those of another program.
    if conf.transport != "udp" or link.broadcast or flow.source_port != flow.port - 1:
        return None
    # A derived address differs if cluster_name does, and the sender may then be in another cluster.
    if not (isinstance(group, IpLiteral) and group.multicast and link.mcastaddr):
        return None
    is_same_group = group == parse(link.mcastaddr.text)
    return settings if is_same_group else {"mcastaddr": flow.target, **settings}
