"""# COR032 packaged-stub-config

The file is still the example from the package.

## Why

Debian and Ubuntu start corosync when the package is installed. The example has one node, `node1` at
127.0.0.1, and the cluster name `debian`: each host forms a separate cluster. If Pacemaker runs, it keeps a
node `node1` in the CIB. That node will be considered lost once you install the real configuration.

## When to ignore it

On a host that should not be in a cluster. Then run `systemctl disable --now corosync` there.

## Bad

```corosync
totem {
    version: 2
    cluster_name: debian
    crypto_cipher: none
    crypto_hash: none
}
quorum {
    provider: corosync_votequorum
}
nodelist {
    node {
        name: node1
        nodeid: 1
        ring0_addr: 127.0.0.1
    }
}
```

## Good

```corosync two-nodes
totem {
    version: 2
    cluster_name: shop
    crypto_cipher: aes256
    crypto_hash: sha256
}
```

## Sources

* /etc/corosync/corosync.conf of the Debian package 3.1.7
* Launchpad bug 1874719: the node `node1` in the CIB
"""

from hadoctor.command import sh
from hadoctor.finding import Finding, FindingKind, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule


@rule(
    "COR032",
    severity=Severity.ERROR,
    reports=FindingKind.ADVICE,
    causes=Condition.NODE_ABSENT,
    explains=Condition.NODE_UNKNOWN | Condition.NODE_UNFENCEABLE,
)
def packaged_stub_config(corosync: Corosync) -> Findings:
    if len(corosync.nodes) != 1:
        return
    node = corosync.nodes[0]
    name, address = node.keys.get("name"), node.keys.get("ring0_addr")
    if name and address and (name.text, address.text) == ("node1", "127.0.0.1"):
        yield Finding(
            "unchanged example from the package: the only node is 'node1' at 127.0.0.1",
            at=node.span,
            why="this host will form a separate one-node cluster",
            fix=guided(
                "copy the file from another node; for a new cluster", sh("hadoctor generate")
            ),
        )
