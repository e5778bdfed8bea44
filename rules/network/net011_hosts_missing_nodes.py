"""# NET011 hosts-missing-nodes

The hosts file has the names of some nodes, but not of all.

## Why

If the node addresses are host names, the nodes must resolve them when they start. Names in the hosts file are
always available. For the others the node needs a name server, which may be down when you need the cluster. If
all names are missing, the name server is intended, and nothing is reported.

## When to ignore it

If a name server that does not depend on the cluster has the missing names.

## Bad

```corosync no-nodes
nodelist {
    node {
        ring0_addr: node1
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: node2
        name: node2
        nodeid: 2
    }
}
```
```file hosts
127.0.0.1 localhost
10.0.0.1 node1
```

## Good

```corosync no-nodes
nodelist {
    node {
        ring0_addr: node1
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: node2
        name: node2
        nodeid: 2
    }
}
```
```file hosts
127.0.0.1 localhost
10.0.0.1 node1
10.0.0.2 node2
```

## Sources

* corosync.conf(5): ringX_addr
* hosts(5)
"""

from hadoctor.defect import WrongHosts
from hadoctor.facts import Unknown
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.proxmox_ve import Proxmox
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.address import HostName, parse
from hadoctor.model.corosync import Corosync
from hadoctor.model.line_faults import repetition_notes
from hadoctor.rule import Findings, rule


@rule("NET011", severity=Severity.WARNING, layer="names")
def hosts_missing_nodes(
    corosync: Corosync, hosts: Hosts | Unknown, resolver: Names | Unknown, proxmox: Proxmox
) -> Findings:
    if isinstance(hosts, Hosts):
        yield from _check_ring_addresses(corosync, hosts)
    # Proxmox VE learns the addresses of its other nodes from pmxcfs.
    if isinstance(resolver, Names) and not proxmox.present:
        names = [node.name for node in corosync.nodes if node.name is not None]
        unresolved = [entry for entry in names if _is_unresolvable(entry.text, corosync, resolver)]
        if unresolved:
            yield Finding(
                f"node name '{unresolved[0].text}' does not resolve on this host",
                at=unresolved[0].span,
                notes=repetition_notes([entry.span for entry in unresolved], "here too"),
                why="corosync uses the addresses, but crm, pcs and ssh use the names",
                severity=Severity.INFO,
                fix=guided("add the names to the hosts file"),
            )


def _is_unresolvable(name: str, corosync: Corosync, resolver: Names) -> bool:
    """Returns whether the resolver does not know the node name. Returns False for a name that is also used
    as an address, because NET009 checks those."""
    used = {entry.text.lower() for node in corosync.nodes for entry in node.addresses.values()}
    answer = resolver.of(name)
    known = answer is None or answer.timeout or bool(answer.addresses)
    return not known and name.lower() not in used


def _check_ring_addresses(corosync: Corosync, hosts: Hosts) -> Findings:
    present, missing = [], []
    for node in corosync.nodes:
        for entry in node.addresses.values():
            # Text with `%` is an IPv6 address with a zone, such as `fe80::1%eth0`, not a host name.
            if isinstance(parse(entry.text), HostName) and "%" not in entry.text:
                line = hosts.resolve(entry.text, corosync.families)
                if line is None:
                    missing.append(entry)
                elif not line.literal.loopback:
                    # A loopback line does not count: the installer writes one with 127.0.1.1 for the host
                    # itself. Any other line shows that somebody keeps the nodes in this file on purpose.
                    present.append((entry, line))
    if present and missing:
        entry, line = present[0]
        yield Finding(
            f"{missing[0].pair.key} '{missing[0].text}' is not in the hosts file, but '{entry.text}' is",
            at=missing[0].span,
            notes=(
                Note(line.name, "another node"),
                *repetition_notes([other.span for other in missing], "here too"),
            ),
            why="corosync can start only if a DNS server responds",
            fix=guided("add the names to the hosts file"),
            data=WrongHosts(tuple(entry.text for entry in missing)),
        )
