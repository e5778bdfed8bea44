"""# RUN400 ring-unreliable

A redundant ring of corosync 2 loses tokens, or is marked as faulty again and again.

## Why

`corosync-cfgtool -s` shows such a ring as "active with no faults" most of the time. With `rrp_mode: active`, a quiet
cluster loses too few tokens to mark it as faulty, even if none arrives. The cluster then depends on the other ring.

Each node gets the token from the member with the next lower address, so a node that misses it knows which path is broken.

## When to ignore it

While somebody works on the network, and for ten minutes afterwards.

## Bad

```facts
{"RingAddresses": {"links": [{"link": 0, "address": "10.0.0.1"}, {"link": 1, "address": "10.1.0.1", "problems": 4}]}}
```

## Good

```facts
{"RingAddresses": {"links": [{"link": 0, "address": "10.0.0.1"}, {"link": 1, "address": "10.1.0.1"}]}}
```

## Sources

* corosync.conf(5) of corosync 2.4: rrp_problem_count_timeout, rrp_autorecovery_check_timeout
* corosync 2.4.6, with packets lost in one direction
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.links import LinkHealth, RingAddress
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.unstable_links import MIN_FLAPS, RECENT_SECONDS
from hadoctor.facts.node.wording import ago, evidence
from hadoctor.finding import Finding, Severity
from hadoctor.model.address import IpLiteral, parse
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links, node

from . import address_suffix


@rule(
    "RUN400",
    severity=Severity.WARNING,
    layer="network",
    when=When.NOW,
    shows=Condition.LINK_DOWN,
    advice=in_order(
        "check the cables, switch and firewalls of that ring; to see errors", sh("ip -s link")
    ),
)
def ring_unreliable(health: LinkHealth, log: Log | Unknown) -> Findings:
    # Pasted lines are reported by RUN300.
    log = Log() if isinstance(log, Unknown) or log.pasted else log
    for ring in health.rings.links:
        if not ring.faulty:
            yield from _check_ring(ring, health, log)


def _check_ring(ring: RingAddress, health: LinkHealth, log: Log) -> Findings:
    name = f"ring {ring.link}{address_suffix(health.rings, ring.link)}"
    marked = log.recent_events(RECENT_SECONDS, "link-faulty", link=str(ring.link))
    missed = log.recent_events(RECENT_SECONDS, "ring-misses-token", address=ring.address)
    if len(marked) >= MIN_FLAPS:
        last = marked[-1]
        yield Finding(
            f"{name} was marked as faulty {len(marked)} times,"
            f" last {ago(log.now - (last.time or log.now))}",
            at=evidence(last.origin, last.line),
            why="it loses packets, and corosync uses it again whenever a test gets through",
            about=links(ring.link),
        )
    elif len(missed) >= MIN_FLAPS or ring.problems >= MIN_FLAPS:
        senders = _predecessor(health.running)
        yield Finding(
            f"tokens{''.join(f' from {sender}' for sender in senders)} get lost on {name}",
            at=evidence(missed[-1].origin, missed[-1].line)
            if missed
            else evidence("corosync-cfgtool -s", f"problem counter {ring.problems}"),
            why="they arrive only on the other ring, although corosync has not marked this one as faulty",
            about=(*links(ring.link), *map(node, senders)),
        )


def _predecessor(running: RunningMap) -> list[str]:
    """Returns a list with the member that passes the token to this node, or an empty list if that is
    unknown."""
    addresses = {
        member.nodeid: address.value
        for member in running.members
        if member.status == "joined"
        and isinstance(address := parse(member.addresses.get(0, "")), IpLiteral)
    }
    if (
        addresses.keys() != running.member_ids
        or running.local_nodeid not in addresses
        or len(addresses) < 2
    ):
        return []
    # Each node gets the token from the member with the next lower address, and the lowest one from the
    # highest.
    token_order = sorted(addresses, key=addresses.__getitem__)
    return [running.name(token_order[token_order.index(running.local_nodeid) - 1])]
