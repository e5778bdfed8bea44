"""# CLU025 port-differs

The running daemons use different ports for the same link.

## Why

Corosync sends to the port that it listens on, so a node with another port neither hears the others nor is heard.
Correcting the file is not enough: the daemon keeps its port until it is restarted.

## When to ignore it

Never.

## Bad

```peers n1-n2
{
  "n1": {"RunningMap": {"keys": {"totem.interface.0.mcastport": "5405"}}},
  "n2": {"RunningMap": {"keys": {"totem.interface.0.mcastport": "5415"}}}
}
```

## Good

```peers n1-n2
{
  "n1": {"RunningMap": {"keys": {"totem.interface.0.mcastport": "5405"}}},
  "n2": {"RunningMap": {"keys": {"totem.interface.0.mcastport": "5405"}}}
}
```

## Sources

* corosync.conf(5): mcastport
"""

from hadoctor.command import in_order
from hadoctor.facts.node.running_corosync import RunningMap, parse_unsigned
from hadoctor.facts.peers import Peer, Peers
from hadoctor.finding import Finding, Severity, by_repair, guided
from hadoctor.model.links import DEFAULT_PORT
from hadoctor.phrase import FIX_COMMAND, listed, repair_step
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links, option

from ._sides import format_groups, group_by_value, group_locations, minority_nodes

FIX = guided("set the same mcastport on all nodes", repair_step("and apply it with"))


@rule(
    "CLU025",
    severity=Severity.ERROR,
    when=When.NOW,
    causes=Condition.CUT_OFF,
    explains=Condition.CONF_DIFFERS,
    clues=Condition.STALE_SETTINGS,
)
def port_differs(peers: Peers) -> Findings:
    for link in peers.links:
        key = f"totem.interface.{link}.mcastport"
        ports = {
            peer: parse_unsigned(running.keys.get(key)) or _default_port(peer, link)
            for peer, running in peers.with_fact(RunningMap)
            if key in running.keys or link in running.links
        }
        groups = group_by_value(ports.items())
        if groups:
            spans = {
                peer: peer.evidence("corosync-cmapctl", f"mcastport {port}")
                for peer, port in ports.items()
            }
            configured = {peer: _configured_port(peer, link) for peer in ports}
            stale = listed(peer.name for peer in ports if ports[peer] != configured[peer])
            files_agree = len(set(configured.values())) == 1 and all(configured.values())
            restart = in_order(
                f"the files already have the same port, so restart the cluster services on {stale} with",
                FIX_COMMAND,
            )
            yield Finding(
                f"corosync uses different ports on link {link}: {format_groups(groups)}",
                *group_locations(groups, spans.__getitem__),
                why="each node sends to its own port number, where the other side does not listen",
                fix=by_repair(restart) if files_agree else FIX,
                about=(*minority_nodes(groups), *links(link), option(key)),
            )


def _configured_port(peer: Peer, link: int) -> int:
    return next(
        (candidate.port for candidate in peer.corosync.links if candidate.number == link), 0
    )


def _default_port(peer: Peer, link: int) -> int:
    # Since corosync 3, each link has its own default port.
    return DEFAULT_PORT + (link if peer.corosync.target.since("3.0") else 0)
