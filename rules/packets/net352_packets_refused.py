"""# NET352 packets-refused

Another host answers corosync's packets with an ICMP error.

## Why

The error names the host that stops the packets. "Prohibited" comes from a firewall. So does "port unreachable" from a node
whose own packets arrive, as its corosync evidently runs. "Time exceeded" means that routers pass the packets in a circle.

"Port unreachable" from a silent node usually means that corosync is down there: RUN029 reports that.

## When to ignore it

Never.

## Bad

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Traffic": {"followed": true, "capture": {"seconds": 2.0,
    "refusals": [{"kind": "prohibited", "sender": "10.0.0.2", "target": "10.0.0.2", "port": 5405}]}}
}
```

## Good

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Traffic": {"followed": true, "capture": {"seconds": 2.0,
    "refusals": [{"kind": "closed", "sender": "10.0.0.2", "target": "10.0.0.2", "port": 5405}]}}
}
```

## Sources

* RFC 792, RFC 1812, RFC 4443
* the daemon, with a firewall on the other node that rejects its packets
"""

from hadoctor.facts.node.packet_paths import REPEATED, Trail, Trails
from hadoctor.facts.node.traffic import CLOSED, LOOP, PROHIBITED
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule

from ._shared import affected

WORDS = {CLOSED: "port unreachable", PROHIBITED: "prohibited", LOOP: "time exceeded"}


@rule(
    "NET352",
    severity=Severity.ERROR,
    when=When.NOW,
    shows=Condition.LINK_DOWN,
    causes=Condition.CUT_OFF,
    explains=("RUN073",),
)
def packets_refused(trails: Trails) -> Findings:
    for some in affected(trails, _refusal):
        one = some.first
        kind, sender = _refusal(one)
        host = sender or some.names
        yield Finding(
            f"corosync's packets to {some.names} are caught in a routing loop at {host}"
            if kind == LOOP
            else f"a firewall on {host} rejects corosync's packets"
            + (f" to {some.names}" if sender else " from this node"),
            some.seen(f"ICMP '{WORDS[kind]}' from {sender or one.route.peer} for port {one.port}"),
            why="they never reach corosync there"
            + (", although its packets arrive here" if one.arrived else ""),
            severity=some.severity,
            fix=guided(
                f"correct the routes to {one.route.peer}"
                if kind == LOOP
                else f"allow UDP port {one.port} from {one.route.own} on {host}"
            ),
            about=some.about,
            data=some.first,
        )


def _refusal(one: Trail) -> tuple[str, ...]:
    """Its kind, and its sender unless that is the node itself."""
    found = one.refusal
    if found is None or found.kind not in WORDS:
        return ()
    sender = "" if found.sender == one.route.peer else found.sender
    # A corosync that starts or stops just now has also done both.
    if found.kind == CLOSED and not sender and (one.arrived < REPEATED or not found.meanwhile):
        return ()
    return found.kind, sender
