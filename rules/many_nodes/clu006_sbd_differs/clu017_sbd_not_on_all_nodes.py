"""# CLU017 sbd-not-on-all-nodes

SBD is enabled on some nodes, but not on others.

## Why

If a node without SBD is lost, the others wait for a while, assume that SBD has reset it, and start its services. But the
node may still be running them.

## When to ignore it

If a node without SBD never runs resources.

## Bad

```peers n1-n2
{
  "n1": {"Services": {"services": [{"name": "sbd", "enabled": true}]}},
  "n2": {"Services": {"services": [{"name": "sbd", "enabled": false}]}}
}
```

## Good

```peers n1-n2
{
  "n1": {"Services": {"services": [{"name": "sbd", "enabled": true}]}},
  "n2": {"Services": {"services": [{"name": "sbd", "enabled": true}]}}
}
```

## Sources

* sbd(8)
"""

from hadoctor.facts.node.services import Services
from hadoctor.facts.peers import Peers
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Findings, rule

from .._sides import places, sides, table


@rule(
    "CLU017",
    severity=Severity.ERROR,
    advice="enable sbd on the other nodes, then restart the cluster services there: systemctl enable sbd",
)
def sbd_not_on_all_nodes(peers: Peers) -> Findings:
    units = [(peer, services.get("sbd")) for peer, services in peers.each(Services)]
    known = [
        (p, u is not None and u.enabled) for p, u in units if u is None or u.enabled is not None
    ]
    found = sides((peer, "enabled" if at_boot else "not") for peer, at_boot in known)
    if found:
        at, notes = places(found, lambda peer: peer.evidence("systemctl show sbd", "sbd.service"))
        yield Finding(
            f"sbd is not enabled on all nodes: {table(found)}",
            at,
            notes,
            why="a node without SBD does not reset itself, but the others assume that it did",
        )
