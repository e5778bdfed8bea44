"""# NET004 name-resolves-to-loopback

A node's address is a host name that the hosts file maps to a loopback address.

## Why

The installers of Debian and Ubuntu map the host's own name to 127.0.1.1. Corosync looks up the name, uses the
loopback address, and the node is isolated: every node forms a separate cluster, and each may start all
resources. 2.x does not start in this case. A second line with the right address does not help, because the
loopback address is sorted first. If the nodelist has addresses, and only the node's name has such a line,
corosync is not affected, but other programs that look up the name are.

## When to ignore it

For a line with only the node's name, if nothing else looks up that name.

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
127.0.1.1 node1
10.0.0.1 node1
10.0.0.2 node2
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

* corosync.conf(5): ringX_addr, ip_version
* the daemon, started; getaddrinfo(3)
"""

from hadoctor.command import sh
from hadoctor.defect import WrongHosts
from hadoctor.edit import set_value
from hadoctor.facts import Unknown
from hadoctor.facts.hosts_file import Hosts, HostsMapping
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.wording import evidence
from hadoctor.facts.nodelist_corrections import NodelistCorrections
from hadoctor.finding import Applicability, Finding, Fix, Note, Severity, guided
from hadoctor.model.address import HostName, IpLiteral, parse
from hadoctor.model.address_uses import address_uses
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.line_faults import repetition_notes
from hadoctor.rule import Condition, Findings, rule


@rule(
    "NET004",
    severity=Severity.ERROR,
    layer="names",
    causes=Condition.CUT_OFF,
    explains=Condition.LINK_ADDRESS_DEAD,
)
def name_resolves_to_loopback(
    corosync: Corosync, hosts: Hosts, resolver: Names | Unknown, corrections: NodelistCorrections
) -> Findings:
    if len(corosync.nodes) == 1:
        return
    entries = [use.entry for use in address_uses(corosync) if use.key != "mcastaddr"]
    loopback_names = [
        (entry, line)
        for entry, line in _loopback_lines(entries, corosync, hosts)
        if _resolves_to_loopback(entry, corosync, resolver) is not False
    ]
    if loopback_names:
        entry, line = loopback_names[0]
        yield Finding(
            f"{entry.pair.key} '{entry.text}' resolves to the loopback address {line.literal} (hosts file)",
            at=entry.span,
            notes=(
                _hosts_line_note(line),
                *repetition_notes([other.span for other, _ in loopback_names], "here too"),
            ),
            why="other nodes cannot reach this address"
            if corosync.target.since("3.0")
            else "corosync cannot find this host in the nodelist, and other nodes cannot reach this address",
            fix=_address_fix([other for other, _ in loopback_names], corosync, hosts, corrections),
            data=WrongHosts(tuple(other.text for other, _ in loopback_names)),
        )
        return
    resolved = next(
        (entry for entry in entries if _resolves_to_loopback(entry, corosync, resolver)), None
    )
    if resolved is not None:
        yield Finding(
            f"{resolved.pair.key} '{resolved.text}' resolves to a loopback address on this host",
            at=resolved.span,
            notes=(
                Note(evidence(sh("getent hosts -- {}", resolved.text)), "not from the hosts file"),
            ),
            why="other nodes cannot reach this address",
            fix=corrections.address_fix(resolved) or guided("use the IP address of the node"),
            data=WrongHosts((resolved.text,)),
        )
        return
    names = _loopback_lines([node.name for node in corosync.nodes if node.name], corosync, hosts)
    if names:
        entry, line = names[0]
        yield Finding(
            f"node name '{entry.text}' resolves to the loopback address {line.literal} (hosts file)",
            at=entry.span,
            notes=(
                _hosts_line_note(line),
                *repetition_notes([other.span for other, _ in names], "here too"),
            ),
            why="corosync uses the addresses in the nodelist, but other programs use the name",
            severity=Severity.INFO,
            data=WrongHosts(tuple(other.text for other, _ in names)),
        )


def _loopback_lines(
    entries: list[Entry], corosync: Corosync, hosts: Hosts
) -> list[tuple[Entry, HostsMapping]]:
    """Returns each name that the hosts file maps to a loopback address, with that line."""
    loopback_names = []
    for entry in entries:
        if isinstance(parse(entry.text), HostName):
            line = hosts.resolve(entry.text, corosync.families)
            if line and line.literal.loopback:
                loopback_names.append((entry, line))
    return loopback_names


def _resolves_to_loopback(
    entry: Entry, corosync: Corosync, resolver: Names | Unknown
) -> bool | None:
    """Returns whether the host's resolver gives a loopback address, or None if it gave no usable answer."""
    answer = resolver.of(entry.text) if isinstance(resolver, Names) else None
    if answer is None or not answer.addresses:
        return None
    literals = [parsed for parsed in map(parse, answer.addresses) if isinstance(parsed, IpLiteral)]
    for family in corosync.families:
        first = next((literal for literal in literals if literal.family == family), None)
        if first is not None:
            return first.loopback
    return None


def _hosts_line_note(line: HostsMapping) -> Note:
    return Note(line.name, f"this line sets {line.address.text}")


def _address_fix(
    entries: list[Entry], corosync: Corosync, hosts: Hosts, corrections: NodelistCorrections
) -> Fix:
    """Returns a fix that uses the addresses from other lines of the hosts file, if it has one for each
    name."""
    edits = []
    for entry in entries:
        for line in hosts.mappings(entry.text):
            if line.literal.family in corosync.families and not line.literal.loopback:
                edits.append(set_value(entry.pair, str(line.literal)))
                break
    if len(edits) < len(entries):
        return corrections.address_fix(*entries) or guided("use the IP address of the node")
    return Fix("use the other addresses from the hosts file", tuple(edits), Applicability.UNSAFE)
