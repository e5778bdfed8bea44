"""# RUN029 node-missing

A configured node is not a member of corosync's ring.

## Why

The missing node runs no resources, so the next failure finds fewer nodes than planned. A two-node cluster
stays quorate without its peer: `Quorate: Yes` proves nothing.

The finding names the likeliest causes, and what is ruled out. If all other nodes fail alike, it suspects this one.
The evidence is whether a host
answers for the node's address, whether its packets arrive here and are accepted, and which ICMP errors come back.
Where it only shows in which direction packets are lost, the finding says that, and lists the possible reasons.
`hadoctor diagnose --probe` also measures the path, and `--all` compares the nodes.

The packets show where the traffic is lost, even if tc, BPF or a firewall rule that hadoctor cannot read drops it.
Listening has limits:

* Evidence for one direction says nothing about the other.
* Silence proves nothing with udp and udpu, or with knet and a token timeout above 4 s. Corosync may send nothing in
  that time.
* A switch or network card may hide packets to another multicast address. `--all` compares the addresses.
* hadoctor cannot follow outgoing packets with IPsec, or count those behind the firewall with SCTP. Packets that XDP
  drops seem never to arrive.
* hadoctor finds less if corosync does not answer its own tools.

## When to ignore it

While a node is down on purpose.

## Bad

```facts
{"RunningMap": {"keys": {
  "nodelist.node.0.nodeid": "1", "nodelist.node.0.name": "alice",
  "nodelist.node.1.nodeid": "2", "nodelist.node.1.name": "bob",
  "runtime.members.1.status": "joined", "runtime.members.2.status": "left"
}}}
```

## Good

```facts
{"RunningMap": {"keys": {
  "nodelist.node.0.nodeid": "1", "nodelist.node.0.name": "alice",
  "nodelist.node.1.nodeid": "2", "nodelist.node.1.name": "bob",
  "runtime.members.1.status": "joined", "runtime.members.2.status": "joined"
}}}
```

## Sources

* cmap_keys(7): runtime.members
* the daemons, with nodes cut off, stopped and killed
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.cluster import OtherPartitions
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.files import Authkey
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.membership import Membership
from hadoctor.facts.node.packet_paths import PacketPaths
from hadoctor.facts.node.pings import Pings
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links, node


@rule(
    "RUN029",
    severity=Severity.ERROR,
    finds=Condition.NODE_LOST,
    layer="corosync",
    when=When.NOW,
    shows=Condition.NODE_ABSENT,
    explains=Condition.SPLIT_BRAIN_POSSIBLE,
)
def node_missing(
    membership: Membership,
    cmap: RunningMap | Unknown,
    hosts: Hosts | Unknown,
    log: Log | Unknown,
    key: Authkey | Unknown,
    history: FenceHistory | Unknown,
    paths: PacketPaths | Unknown,
    pings: Pings | Unknown,
    interfaces: Interfaces | Unknown,
    partitions: OtherPartitions | Unknown,
) -> Findings:
    absent = membership.absent
    running = RunningMap({}) if isinstance(cmap, Unknown) else cmap
    if absent:
        from ._elimination import (
            MissingNodeFacts,
            fencing_reason,
            still_forming_reason,
        )

        names = ", ".join(peer.name for peer in absent)
        are = "is" if len(absent) == 1 else "are"
        forming_reason = still_forming_reason(running, log)
        facts = MissingNodeFacts(
            running=running,
            paths=paths,
            pings=pings,
            hosts=hosts,
            key=key,
            interfaces=interfaces,
            log=log,
        )
        fenced_reason = (
            None
            if facts.evidence_for(absent[0]).corosync_runs
            else fencing_reason(absent[0], history, log)
        )
        reason = forming_reason or fenced_reason or facts.reason(absent)
        detailed = [peer for peer in absent if peer.name not in reason.repeated]
        # Pasted output may give only the ID or address of a peer, whose own output has its name.
        apart = () if isinstance(partitions, Unknown) else partitions.nodes
        peers = dict.fromkeys((*apart, *(peer.name for peer in absent)))
        yield Finding(
            f"{len(absent)} of {membership.configured} nodes {are} missing from the cluster: {names}"
            + (" (not certain yet)" if forming_reason else ""),
            at=evidence(membership.origin),
            notes=(
                *(
                    Note(evidence(origin), text)
                    for peer in detailed
                    for origin, text in peer.details
                ),
                *reason.notes,
                *(
                    Note(evidence(membership.origin, peer.line), peer.description)
                    for peer in detailed
                ),
            ),
            why=reason.why,
            guess=reason.guess,
            by_exclusion=reason.by_exclusion,
            fix=guided(reason.step, with_all_nodes=reason.step if reason.is_local else ""),
            data=reason.alive,
            about=(*map(node, peers), *links(*running.links)),
        )
    elif membership.unattributed_votes:
        votes = membership.configured
        yield Finding(
            f"a node is missing, or too many votes are expected: {membership.unattributed_votes} of {votes}"
            f" votes {'is' if membership.unattributed_votes == 1 else 'are'} not accounted for",
            at=evidence(membership.origin, f"Expected votes: {votes}"),
            why="a node is off or cut off, or corosync is down there; a node that was removed, or"
            " a quorum device that is not running, may also still be counted",
            fix=guided(
                "compare the members with the nodelist; on the missing node",
                sh("hadoctor diagnose"),
                with_all_nodes=in_order(
                    "compare the members with the nodelist", sh("corosync-quorumtool -s")
                ),
            ),
        )
