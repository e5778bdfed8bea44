"""# RUN053 drbd-disk-unusable

The disk of a DRBD resource on this node has failed, is detached or has incomplete data.

## Why

DRBD then reads and writes over the network, on the disk of the peer. If the peer fails, the data is gone.

## When to ignore it

While you replace the disk.

## Bad

```facts
{"Drbd": {"resources": [
  {"name": "data", "role": "Primary", "disks": ["Diskless"],
   "peers": [{"name": "node2", "connection": "Connected"}]}
]}}
```

## Good

```facts
{"Drbd": {"resources": [
  {"name": "data", "role": "Primary", "disks": ["UpToDate"],
   "peers": [{"name": "node2", "connection": "Connected"}]}
]}}
```

## Sources

* drbdsetup(8), DRBD 8.4 and 9 User's Guide
"""

from hadoctor.facts.node.drbd_status import Drbd
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule

BAD_STATES = {
    "Inconsistent": "its data is incomplete",
    "Failed": "the disk reports errors",
    "Diskless": "its disk is detached",
}
"""The meaning of the unusable states of the local disk. Outdated is not listed: its data is old, but
complete."""


@rule(
    "RUN053",
    severity=Severity.WARNING,
    finds=Condition.DRBD_FAULTY,
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_FAULTY,
    advice="look for disk errors: drbdadm status; journalctl -k -p err",
)
def drbd_disk_unusable(drbd: Drbd) -> Findings:
    for resource in drbd.resources:
        syncing = any(peer.connection.startswith("Sync") for peer in resource.peers)
        for volume, state in enumerate(resource.disks):
            if state in BAD_STATES and not (state == "Inconsistent" and syncing):
                yield Finding(
                    f"volume {volume} of DRBD resource '{resource.name}' is {state}",
                    at=evidence(drbd.command, state),
                    why=f"{BAD_STATES[state]}: only the peer has the data",
                    severity=Severity.ERROR if state == "Failed" else None,
                )
