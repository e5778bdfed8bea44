"""# RUN073 link-down

A link to a member is down, or corosync 2 has marked a ring as faulty.

## Why

The members are connected over the other links only. Nobody notices it until the last link fails as well, and with it
the cluster.

Corosync 2 does not say which node it misses on a ring; `diagnose --probe` finds out. It uses a faulty ring again once
that works. If not, run `corosync-cfgtool -r`.

## When to ignore it

While somebody works on the network.

## Bad

```facts two-nodes
{"KnetLinks": {"links": [
  {"nodeid": 2, "link": 0, "connected": true},
  {"nodeid": 2, "link": 1, "connected": false}
]}}
```

## Good

```facts two-nodes
{"KnetLinks": {"links": [
  {"nodeid": 2, "link": 0, "connected": true},
  {"nodeid": 2, "link": 1, "connected": true}
]}}
```

## Sources

* corosync-cfgtool(8), cmap_keys(7): stats.knet
* the daemon, with interfaces taken down
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.links import LinkHealth
from hadoctor.facts.node.pings import Ping, Pings
from hadoctor.facts.node.running_corosync import FAULTY_RING_KEY, RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links, node

from . import STATS, address_suffix

CHECK_LINK = "check the cables and switch of that link"
LINK_FIX = guided(
    f"{CHECK_LINK}, and run this on the other node",
    sh("hadoctor diagnose"),
    with_all_nodes=CHECK_LINK,
)


@rule(
    "RUN073",
    severity=Severity.WARNING,
    finds=Condition.LINK_LOST,
    layer="corosync",
    when=When.NOW,
    shows=Condition.LINK_DOWN,
    advice=CHECK_LINK,
)
def link_down(health: LinkHealth, pings: Pings | Unknown) -> Findings:
    running, knet, rings = health
    # RUN029 reports nodes that are not members. All links to them are down.
    members = [
        link for link in knet.links if link.nodeid in (running.member_ids or knet.connected_nodeids)
    ]
    up = [member.nodeid for member in members if member.connected and member.enabled]
    for link in sorted({member.link for member in members}):
        down = [
            member
            for member in members
            if member.link == link and not (member.connected and member.enabled)
        ]
        if down:
            names = [running.name(peer.nodeid) for peer in down]
            working = min(up.count(peer.nodeid) for peer in down)
            address_notes = (
                Note(evidence("corosync-cfgtool -s"), f"link {link} uses {ring.address} here")
                for ring in rings.links
                if ring.link == link and ring.address
            )
            loss_notes = (
                Note(evidence(STATS), f"{running.name(peer.nodeid)}: {peer.one_way_loss}")
                for peer in down
                if peer.one_way
            )
            yield Finding(
                # The message omits the local address, so that all nodes that lose the same peer report the
                # same text.
                f"link {link} to {listed(names)} is down",
                at=evidence(STATS, f"stats.knet.node{down[0].nodeid}.link{link}.connected = 0")
                if running.keys or not rings.links
                else evidence("corosync-cfgtool", f"link {link}, nodeid {down[0].nodeid}"),
                notes=(*loss_notes, *address_notes),
                why="no other link works"
                if not working
                else f"{working} other link{'s still work' if working > 1 else ' still works'}",
                fix=LINK_FIX,
                about=(*links(link), *map(node, names)),
            )
    for ring in rings.links:
        if ring.faulty:
            yield _faulty_ring_finding(
                ring.link, health, _unanswered_pings(ring.link, running, pings)
            )
        elif running.transport != "knet" and _arp_works(pings):
            # Only a peer that does not answer ARP either counts: a firewall may drop the pings on one
            # network, but hardly ARP.
            unreachable = [
                ping
                for ping in _unanswered_pings(ring.link, running, pings)
                if ping.answering_macs == ()
            ]
            yield from (_unmarked_ring_finding(ping) for ping in unreachable)


def _unanswered_pings(ring_number: int, running: RunningMap, pings: Pings | Unknown) -> list[Ping]:
    """Returns the unanswered pings on this ring, to members that answer on the other ring.

    They show which node is missing on the ring, which corosync 2 does not say."""
    results = () if isinstance(pings, Unknown) else pings.pings
    members = {running.name(nodeid) for nodeid in running.member_ids}
    alive = {ping.node for ping in results if ping.answered} & members
    return [
        ping
        for ping in results
        if ping.link == ring_number
        and ping.node in alive
        and not (ping.answered or ping.answering_macs)
    ]


def _arp_works(pings: Pings | Unknown) -> bool:
    """Returns whether any node answered an ARP probe. Some networks answer none."""
    return not isinstance(pings, Unknown) and any(ping.answering_macs for ping in pings.pings)


def _unmarked_ring_finding(ping: Ping) -> Finding:
    return Finding(
        f"ring {ping.link} to {ping.name} is down",
        at=evidence(sh("ping -- {}", ping.peer), "no answer, not even to ARP"),
        why="only the other ring still works, although corosync has not marked this one as faulty",
        fix=LINK_FIX,
        about=(*links(ping.link), node(ping.name)),
        layer="network",
    )


def _faulty_ring_finding(ring_number: int, health: LinkHealth, unanswered: list[Ping]) -> Finding:
    rings, names = health.rings, [ping.name for ping in unanswered]
    return Finding(
        f"ring {ring_number} is marked as faulty"
        + (f": no answer from {', '.join(names)}" if names else ""),
        at=evidence(
            "corosync-cfgtool -s", f"ring {ring_number}{address_suffix(rings, ring_number)}: FAULTY"
        )
        if address_suffix(rings, ring_number)
        else evidence("corosync-cmapctl", f"{FAULTY_RING_KEY.format(ring_number)} = 1"),
        notes=tuple(
            Note(
                evidence(sh("ping -- {}", ping.peer)), f"{ping.name} answers only on the other ring"
            )
            for ping in unanswered
        ),
        why="no ring works"
        if all(link.faulty for link in rings.links)
        else "only the other ring still works, so the cluster has no redundancy",
        fix=guided(
            f"check the cables and switch ports of that ring at {', '.join(names)} and here"
            if names
            else in_order(
                "check the cables and switch of that ring; to find the node",
                sh("hadoctor diagnose --probe"),
            )
        ),
        about=(*links(ring_number), *map(node, names)),
        layer="network",
    )
