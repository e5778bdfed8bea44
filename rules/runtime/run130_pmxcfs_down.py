"""# RUN130 pmxcfs-down

The cluster file system of Proxmox VE is not running, does not answer, or is not that of the cluster.

## Why

pmxcfs provides /etc/pve, which holds the configuration of the cluster and its guests. Corosync keeps its vote without
it, so `pvecm status` on the other nodes shows nothing.

* It refuses to start if the host name resolves only to a loopback address, or not at all.
* After `pmxcfs -l`, the node has an /etc/pve of its own. When it joins again, the newer of the two databases replaces
  the other. So a change on either side can be lost.
* While it is frozen, each program that reads /etc/pve hangs. That includes the login with an ssh key.

## When to ignore it

While you have stopped pve-cluster for maintenance.

## Bad

```facts
{"ClusterFiles": {"pmxcfs": {"down": true}}}
```

## Good

```facts
{"ClusterFiles": {"pmxcfs": {"down": false}}}
```

## Sources

* pve-cluster: pmxcfs.c, dcdb_select_leader() in dcdb.c, pve-cluster.service
* pmxcfs 8.1.3, stopped, frozen and in local mode
"""

from hadoctor.command import Command, sh
from hadoctor.facts import Unknown
from hadoctor.facts.hosts_file import Hosts, HostsMapping
from hadoctor.facts.logs.catalogue import match_line
from hadoctor.facts.node.files import ClusterFiles, Pmxcfs
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.proxmox_ve import MEMBERS
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.host_name import short_name
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.corosync import Corosync
from hadoctor.phrase import listed
from hadoctor.rule import Findings, When, rule
from hadoctor.thing import daemon, node

_WHY = "without /etc/pve, this node cannot start or manage guests"
_START = "systemctl start pve-cluster"
_LOG = "journalctl -u pve-cluster -n 30"
_ABOUT = (daemon("pmxcfs"),)


@rule("RUN130", severity=Severity.ERROR, layer="corosync", when=When.NOW)
def pmxcfs_down(
    files: ClusterFiles,
    identity: Identity | Unknown,
    hosts: Hosts | Unknown,
    corosync: Corosync | Unknown,
) -> Findings:
    state = files.pmxcfs
    if state is None:
        return
    at = evidence(sh("cat {}", MEMBERS))
    if state.down:
        name = "" if isinstance(identity, Unknown) else short_name(identity.hostname)
        lines = () if isinstance(hosts, Unknown) else hosts.mappings(name)
        is_on_loopback = lines and all(line.literal.loopback for line in lines)
        finding = _not_running(state)
        yield _on_loopback(finding, name, lines[0], corosync) if is_on_loopback else finding
    elif state.is_frozen or state.is_cut_off:
        yield Finding(
            "pmxcfs is frozen: /etc/pve does not answer"
            if state.is_frozen
            else "pmxcfs keeps /etc/pve read-only, although corosync has quorum",
            at,
            why=f"{_WHY}; if it has HA guests, its watchdog resets it within a minute",
            about=_ABOUT,
            fix=guided("restart pmxcfs; the guests keep running: systemctl restart pve-cluster"),
        )
    elif state.is_separate:
        yield Finding(
            "pmxcfs runs in local mode, so this node has an /etc/pve of its own",
            at,
            why="when it joins again, the changes of one side are lost",
            about=_ABOUT,
            fix=guided("save its /etc/pve; only then let it join again"),
        )
    if state.silent_peers:
        peers = listed(state.silent_peers)
        yield Finding(
            f"{peers} votes in corosync, but does not share /etc/pve"
            if len(state.silent_peers) == 1
            else f"{peers} vote in corosync, but do not share /etc/pve",
            at,
            why="pmxcfs is down or in local mode there, and the login with an ssh key may fail",
            about=tuple(map(node, state.silent_peers)),
            fix=guided(f"on {peers}, at the console: hadoctor diagnose"),
            data=state,
        )


def _not_running(state: Pmxcfs) -> Finding:
    known = next(
        (kind for kind, _ in match_line(state.last_error, "cause") if kind.next_step), None
    )
    return Finding(
        known.explanation if known else "pmxcfs is not running",
        at=evidence(_LOG, state.last_error)
        if state.last_error
        else evidence("systemctl status pve-cluster"),
        why=_WHY,
        about=_ABOUT,
        fix=guided(known.next_step if known else f"read why: {_LOG}; then: {_START}"),
    )


def _on_loopback(
    finding: Finding, name: str, line: HostsMapping, corosync: Corosync | Unknown
) -> Finding:
    nodes = () if isinstance(corosync, Unknown) else corosync.nodes
    entries = (entry for own in nodes if own.label == name for entry in own.addresses.values())
    address = next((item.text for item in entries if isinstance(parse(item.text), IpLiteral)), "")
    edit = (
        f"put {address} there: {_hosts_edit(name, line, address)}"
        if address
        else "put the node's own address there"
    )
    return finding._replace(
        message=f"pmxcfs cannot start, as /etc/hosts maps {name} to {line.literal}",
        notes=(Note(line.name, "a loopback address"),),
        fix=guided(f"{edit}; then: systemctl reset-failed pve-cluster && {_START}"),
    )


def _hosts_edit(name: str, line: HostsMapping, address: str) -> Command:
    """Returns the command that gives a name its address. The line of localhost must stay as it is."""
    number, text = line.address.line, line.address.source.text
    if "localhost" in text[line.address.start :].partition("\n")[0]:
        return sh("sed -i {} /etc/hosts", f"{number}i {address} {name}")
    return sh("sed -i {} /etc/hosts", f"{number}s/{line.address.text}/{address}/")
