"""# FW260 conntrack-table-full

The kernel's table of tracked connections is full, or at least 90 % full.

## Why

Stateful firewall rules and NAT need an entry for each connection. When the table is full, the kernel drops the
packets of new connections unless it can evict an entry, and logs `nf_conntrack: table full, dropping packet`.
Established connections keep working, so the node looks healthy. But clients cannot connect, monitors time out,
a fence agent cannot reach its device, and a node that restarts cannot join.

## When to ignore it

If the table is filled by short connections that get no reply: the kernel evicts those first.

## Bad

```facts
{"Conntrack": {"entries": 262144, "limit": 262144}}
```

## Good

```facts
{"Conntrack": {"entries": 1200, "limit": 262144}}
```

## Sources

* Documentation/networking/nf_conntrack-sysctl.rst of the kernel
"""

from hadoctor.command import sh
from hadoctor.facts.node.packet_drops import Conntrack
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Findings, When, rule


@rule("FW260", severity=Severity.WARNING, when=When.NOW)
def conntrack_table_full(table: Conntrack) -> Findings:
    # The table counts as full from 90%.
    if table.limit and table.entries >= 0.9 * table.limit:
        yield Finding(
            f"the connection tracking table is {100 * table.entries // table.limit} % full:"
            f" {table.entries} of {table.limit} entries",
            at=evidence("/proc/sys/net/netfilter/nf_conntrack_count", str(table.entries)),
            why="when the table is full, the kernel drops new connections, even from monitors and fence"
            " agents",
            fix=guided(
                "raise the limit",
                sh("sysctl -w net.netfilter.nf_conntrack_max={}", 2 * table.limit),
                "and keep it in /etc/sysctl.d",
            ),
        )
