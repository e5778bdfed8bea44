"""# QUO016 qnetd-inside-cluster

The quorum device's server runs on a node of the same cluster.

## Why

If that node fails or is cut off, its vote and the vote of the device are lost together. The other half, which
would now need the device, has no quorum and stops. That is worse than no device. A loopback address means a
server on every node, and each node would agree with itself.

## When to ignore it

Never.

## Bad

```corosync shop-four-nodes
quorum {
    provider: corosync_votequorum
    device {
        model: net
        votes: 1
        net {
            host: 10.0.0.2
            algorithm: ffsplit
        }
    }
}
```

## Good

```corosync shop-four-nodes
quorum {
    provider: corosync_votequorum
    device {
        model: net
        votes: 1
        net {
            host: 10.0.0.9
            algorithm: ffsplit
        }
    }
}
```

## Sources

* corosync-qdevice(8), corosync-qnetd(8)
"""

from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model import address
from hadoctor.model.corosync import Corosync
from hadoctor.model.qnetd_host import qnetd_node
from hadoctor.rule import Findings, rule

MOVE_SERVER_FIX = guided("run corosync-qnetd on a host outside the cluster")


@rule("QUO016", severity=Severity.ERROR)
def qnetd_inside_cluster(corosync: Corosync) -> Findings:
    host = corosync.entry("quorum.device.net.host")
    if not corosync.votes.uses_votequorum or corosync.votes.device != "net" or host is None:
        return
    server = address.parse(host.text)
    local = host.text.lower() in ("localhost", "localhost.localdomain")
    if local or (isinstance(server, address.IpLiteral) and server.loopback):
        yield Finding(
            f"the quorum device server is '{host.text}', so each node asks itself",
            at=host.span,
            why="after a split, each partition will get a vote from its own server",
            fix=MOVE_SERVER_FIX,
        )
        return
    if found := qnetd_node(corosync):
        node, entry = found
        yield Finding(
            f"the quorum device server is cluster node '{node.label}'",
            at=host.span,
            notes=(Note(entry.span, "the same host"),),
            why="if that node fails, the cluster will lose both the node's vote and the quorum device's vote",
            fix=MOVE_SERVER_FIX,
        )
