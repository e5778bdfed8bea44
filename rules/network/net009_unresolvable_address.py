"""# NET009 unresolvable-address

A host name in the file cannot be resolved.

## Why

Corosync resolves the names of all nodes when it starts: `failed to parse node address`. 2.x ignores a node
whose name it cannot resolve. Names under `.invalid` and `.example` are reserved for examples, and no name
server knows them. The rule resolves names with the hosts file next to the configuration. Only a check on the
node can tell whether other names resolve, so they are listed as not checked.

## When to ignore it

If /etc/hosts on every node has the name. Save that file as `hosts` next to the configuration.

## Bad

```corosync
nodelist {
    node {
        ring0_addr: node1.example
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

* corosync.conf(5): ringX_addr
* RFC 2606, RFC 6761: reserved names
* the daemon, `corosync -t`
"""

from collections.abc import Iterator

from hadoctor.command import prefixed, sh
from hadoctor.defect import WrongHosts
from hadoctor.facts import Unknown
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.node.name_resolution import Answer, Names
from hadoctor.facts.node.wording import evidence
from hadoctor.facts.nodelist_corrections import NodelistCorrections
from hadoctor.finding import Finding, FindingKind, Fix, Note, Severity, Unchecked, guided
from hadoctor.model.address import HostName, IpLiteral, parse
from hadoctor.model.address_uses import address_uses
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule

RESERVED_DOMAINS = ("invalid", "example")
USE_FILES = guided("put 'files' first in the line 'hosts:' of /etc/nsswitch.conf")


@rule(
    "NET009",
    severity=Severity.ERROR,
    layer="names",
    causes=Condition.COROSYNC_DOWN | Condition.COROSYNC_SILENT,
)
def unresolvable_address(
    corosync: Corosync,
    hosts: Hosts | Unknown,
    resolver: Names | Unknown,
    corrections: NodelistCorrections,
) -> Findings:
    seen = set()
    for use in address_uses(corosync):
        name, text = parse(use.entry.text), use.entry.text
        if not isinstance(name, HostName) or text.lower() in seen:
            continue
        seen.add(text.lower())
        answer = resolver.of(text) if isinstance(resolver, Names) else None
        in_hosts = isinstance(hosts, Hosts) and hosts.resolve(text, corosync.families) is not None
        if answer is not None and not answer.timeout and isinstance(resolver, Names):
            if not _has_usable_address(answer, corosync.families):
                yield Finding(
                    f"{use.key} '{text}' does not resolve on this host"
                    + (
                        ", although the hosts file has it"
                        if in_hosts
                        else _other_family_remark(answer, corosync.families)
                    ),
                    at=use.entry.span,
                    why="corosync will not start, or will run without this link",
                    blocks=use.blocks,
                    notes=tuple(_resolver_notes(answer, resolver)),
                    fix=corrections.address_fix(use.entry)
                    or _resolver_advice(answer, resolver, text, in_hosts=in_hosts),
                    data=None if in_hosts else WrongHosts((text,)),
                )
            continue
        if in_hosts:
            continue
        if text.lower().rstrip(".").rpartition(".")[2] in RESERVED_DOMAINS:
            yield Finding(
                f"{use.key} '{text}' is reserved for examples and does not resolve",
                at=use.entry.span,
                why="corosync can start only if the name resolves",
                fix=_hosts_advice(text),
                data=WrongHosts((text,)),
                kind=FindingKind.ADVICE,
            )
        # Text with `%` is an IPv6 address with a zone, such as `fe80::1%eth0`, not a host name.
        if "%" in text:
            yield Unchecked(f"needs the node: whether it has the address {text}", use.entry.span)
        else:
            yield Unchecked(f"needs the node: whether {text} resolves there", use.entry.span)


def _resolver_notes(answer: Answer, resolver: Names) -> Iterator[Note]:
    """Yields notes on why the lookup failed.

    `resolver.sources` are the services in the line `hosts:` of /etc/nsswitch.conf. They are only known on a
    live node."""
    if resolver.sources and "files" not in resolver.sources:
        line = f"hosts: {' '.join(resolver.sources)}"
        yield Note(evidence("/etc/nsswitch.conf", line), "the resolver does not read /etc/hosts")
    if resolver.sources and answer.why:
        meaning = "no name server answers" if answer.unanswered else "the name is unknown"
        yield Note(evidence(sh("getent ahosts -- {}", answer.name), answer.why), meaning)


def _resolver_advice(answer: Answer, resolver: Names, name: str, *, in_hosts: bool) -> Fix:
    if in_hosts and resolver.asks_files_first:
        return guided("check that everyone can read /etc/hosts, and restart nscd if it runs")
    if in_hosts:
        return USE_FILES
    hosts = _hosts_advice(name)
    if answer.unanswered and resolver.sources:
        return guided(hosts.title, prefixed("or ", resolver.server_advice))
    return hosts


def _hosts_advice(name: str) -> Fix:
    return guided(f"use the IP address, or add {name} to /etc/hosts on all nodes")


def _has_usable_address(answer: Answer, families: tuple[int, ...]) -> bool:
    parsed = [parse(text.partition("%")[0]) for text in answer.addresses]
    return any(isinstance(address, IpLiteral) and address.family in families for address in parsed)


def _other_family_remark(answer: Answer, families: tuple[int, ...]) -> str:
    """Returns the end of the message for a name that only has an address that ip_version excludes."""
    return (
        f" to an IPv{families[0]} address, only to {answer.addresses[0]}"
        if answer.addresses
        else ""
    )
