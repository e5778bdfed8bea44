"""# NET020 port-taken

Another program on this host uses the port of the cluster.

## Why

corosync can't open the port for its link and doesn't start, or each program receives the other's packets.

## When to ignore it

Never.

## Bad

```corosync one-node
totem {
    version: 2
}
```
```facts
{"Sockets": {"udp": [{"address": "0.0.0.0", "port": 5405, "process": "netserver", "pid": 811}]}}
```

## Good

```corosync one-node
totem {
    version: 2
}
```
```facts
{"Sockets": {"udp": [{"address": "0.0.0.0", "port": 5405, "process": "corosync", "pid": 811}]}}
```

## Sources

* udp(7), ss(8)
"""

from hadoctor.facts.node.udp_sockets import Sockets
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links

WILDCARD_ADDRESSES = ("0.0.0.0", "::", "*")


@rule(
    "NET020",
    severity=Severity.ERROR,
    when=When.NOW,
    causes=Condition.CUT_OFF | Condition.COROSYNC_DOWN,
)
def port_taken(corosync: Corosync, sockets: Sockets) -> Findings:
    addresses = {entry.text for node in corosync.nodes for entry in node.addresses.values()}
    for port in dict.fromkeys(link.port for link in corosync.links if link.port):
        affected = links(*(link.number for link in corosync.links if link.port == port))
        for socket in sockets.on(port):
            overlaps = socket.address in WILDCARD_ADDRESSES or socket.address in addresses
            if overlaps and socket.process not in ("corosync", ""):
                yield Finding(
                    f"'{socket.process}' (pid {socket.pid}) uses corosync's UDP port {port}",
                    at=evidence("ss -a -u -n -p", f"{socket.address}:{port} {socket.process}"),
                    why="corosync cannot open the port for its link",
                    fix=guided("configure a different port for the other program"),
                    about=affected,
                    data=socket,
                )
