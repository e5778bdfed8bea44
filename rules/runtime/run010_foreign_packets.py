"""# RUN010 foreign-packets

A node is missing, and this node receives packets that it cannot authenticate.

## Why

The nodes reach each other, so the network and the firewall are fine. But they have different keys, ciphers or hashes, so
each side forms a cluster of its own. It usually begins with a restart: a running corosync keeps the key that it has
read at its start, whatever the file contains now.

## When to ignore it

Never, while a node is missing. If all nodes are members, another cluster sends the packets: RUN037.

## Bad

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Log": {"now": 10000.0, "symptoms": [
    {"kind": "key-differs", "times": 42, "first": 9000.0, "last": 9999.0, "origin": "journalctl",
     "line": "corosync: [KNET  ] rx: Unable to decrypt packet from 10.0.0.2:5405 (size 80)!"}
  ]}
}
```

## Good

```facts two-nodes
{
  "RunningMap": {"keys": {"runtime.members.2.status": "left"}},
  "Log": {"now": 10000.0}
}
```

## Sources

* the daemon, started with another key and with another cipher than its peers
"""

from hadoctor.command import sh
from hadoctor.facts.node.absent_nodes import absent_nodes
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import node

RECENT_SECONDS = 60.0
"""A log message counts as current for this many seconds. The other node sends several packets a second."""


@rule(
    "RUN010",
    severity=Severity.ERROR,
    finds=Condition.FOREIGN_PACKETS,
    layer="corosync",
    when=When.NOW,
    shows=Condition.PACKETS_REJECTED,
    causes=Condition.CUT_OFF,
)
def foreign_packets(running: RunningMap, log: Log) -> Findings:
    missing = absent_nodes(running, links=None)
    symptom = next((symptom for symptom in log.symptoms if symptom.kind == "key-differs"), None)
    if not missing or symptom is None:
        return
    if symptom.last is None or log.now - symptom.last > RECENT_SECONDS:
        return
    address = symptom.values.get("sender")
    sender = running.owner(address) if address else None
    if address and (sender is None or sender.name not in {peer.name for peer in missing}):
        return  # Another host sends them. That does not keep the node away.
    name = sender.name if sender is not None else missing[0].name
    # The second of margin allows for lines that were logged at nearly the same time.
    if any(
        running.name(down.nodeid) == name and (down.last or 0) > symptom.last + 1
        for down in log.link_downs
    ):
        return  # A link to it has been up since, so the keys were right again.
    yield Finding(
        f"this node receives packets from {name}, but cannot authenticate them"
        if sender is not None
        else f"{name} is missing, and this node receives packets that it cannot authenticate",
        at=evidence(symptom.origin, symptom.line),
        why="the nodes have different keys or crypto settings",
        fix=guided(
            "compare the keys and crypto settings of the nodes", sh("hadoctor diagnose --all")
        ),
        about=(node(name),),
    )
