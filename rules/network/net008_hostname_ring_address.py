"""# NET008 hostname-ring-address

Nodes have host names instead of addresses.

## Why

Corosync resolves the names when it starts. If the name server is down, returns the other IP version, or
/etc/hosts has a line `127.0.1.1 node1` from an installer, the node does not start or is isolated. An address in
the file does not need a lookup.

## When to ignore it

If /etc/hosts on every node has the names with the right addresses.

## Bad

```corosync
nodelist {
    node {
        ring0_addr: node1.example.com
        name: node1
        nodeid: 1
    }
}
```

## Good

```corosync
nodelist {
    node {
        ring0_addr: 10.0.0.1
        name: node1
        nodeid: 1
    }
}
```

## Sources

* corosync.conf(5): ringX_addr, ip_version
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.name_resolution import Names
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.address import HostName, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.line_faults import repetition_notes
from hadoctor.rule import Findings, rule

SLOW_SECONDS = 1.0
"""A lookup that takes longer than this is a warning."""


@rule("NET008", severity=Severity.INFO, layer="names")
def hostname_ring_address(corosync: Corosync, resolver: Names | Unknown) -> Findings:
    names = [
        entry
        for node in sorted(corosync.nodes, key=lambda node: node.position)
        for entry in node.addresses.values()
        # Text with `%` is an IPv6 address with a zone, such as `fe80::1%eth0`, not a host name.
        if isinstance(parse(entry.text), HostName) and "%" not in entry.text
    ]
    slow = [entry for entry in names if _lookup_seconds(entry.text, resolver) > SLOW_SECONDS]
    if slow:
        yield Finding(
            f"resolving '{slow[0].text}' took {_lookup_seconds(slow[0].text, resolver):.1f} s",
            at=slow[0].span,
            why="corosync waits for it on startup, when the name server may not be reachable",
            severity=Severity.WARNING,
            fix=guided("use IP addresses"),
        )
    elif names:
        yield Finding(
            f"{names[0].pair.key} is a host name: '{names[0].text}'",
            at=names[0].span,
            notes=repetition_notes([entry.span for entry in names], "here too"),
            why="corosync can start only if the name resolves",
            fix=guided("use IP addresses"),
        )


def _lookup_seconds(name: str, resolver: Names | Unknown) -> float:
    """Returns how long the host's resolver took for the name, or 0 if it was not asked."""
    answer = resolver.of(name) if isinstance(resolver, Names) else None
    return answer.seconds if answer is not None else 0.0
