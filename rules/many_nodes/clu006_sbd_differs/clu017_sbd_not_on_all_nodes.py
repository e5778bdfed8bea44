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

from hadoctor.command import in_order, sh
from hadoctor.facts.node.services import Services
from hadoctor.facts.peers import Peers
from hadoctor.finding import Finding, Severity
from hadoctor.phrase import after_plan
from hadoctor.rule import Findings, rule

from .._sides import format_groups, group_by_value, group_locations


@rule(
    "CLU017",
    severity=Severity.ERROR,
    advice=in_order(
        "on the other nodes",
        sh("systemctl enable sbd"),
        after_plan("then restart the cluster services there"),
    ),
)
def sbd_not_on_all_nodes(peers: Peers) -> Findings:
    units = [(peer, services.get("sbd")) for peer, services in peers.with_fact(Services)]
    known = [
        (peer, unit is not None and unit.enabled)
        for peer, unit in units
        if unit is None or unit.enabled is not None
    ]
    groups = group_by_value((peer, "enabled" if at_boot else "disabled") for peer, at_boot in known)
    if groups:
        at, notes = group_locations(
            groups, lambda peer: peer.evidence("systemctl show sbd", "sbd.service")
        )
        yield Finding(
            f"sbd is {format_groups(groups)}",
            at,
            notes,
            why="a node without SBD will not reset itself, but the other nodes will assume that it did",
        )
