"""# RUN053 drbd-disk-unusable

The disk of a DRBD resource on this node has failed, is detached, has incomplete data or is blocked.

## Why

DRBD then reads and writes over the network, on the disk of the peer. If the peer fails, the data is gone.
Incomplete data is not reported during a resynchronization. In pasted text, the disk of a connected peer is judged too.

A node that has lost DRBD's quorum cannot be promoted. On a primary, reads and writes then fail or hang. They also hang
while DRBD has suspended its I/O for another reason. Pacemaker may still show the service as running.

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

from collections.abc import Iterator

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.drbd_status import Drbd, DrbdResource
from hadoctor.facts.node.replication import ReplicaReports
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import listed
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
    advice=in_order("look for disk errors", sh("drbdadm status"), sh("journalctl -k -p err")),
)
def drbd_disk_unusable(drbd: Drbd, reports: ReplicaReports | Unknown) -> Findings:
    for resource in drbd.resources:
        # If the replicas were asked, RUN440 reports the peers.
        if isinstance(reports, Unknown):
            yield from _bad_peers(resource, drbd.command)
        if resource.is_suspended or not resource.has_quorum:
            yield _blocked(resource, drbd.command)
        syncing = any(peer.is_resyncing for peer in resource.peers)
        peer_disks = {state for peer in resource.peers for state in peer.disks}
        has_copy = not peer_disks or "UpToDate" in peer_disks
        holder = "only the peer has the data" if has_copy else "no connected node has all data"
        for volume, state in enumerate(resource.disks):
            if state in BAD_STATES and not (state == "Inconsistent" and syncing):
                yield Finding(
                    f"volume {volume} of DRBD resource '{resource.name}' is {state}",
                    at=evidence(drbd.command, state),
                    why=f"{BAD_STATES[state]}: {holder}",
                    severity=Severity.ERROR if state == "Failed" else None,
                )


def _bad_peers(resource: DrbdResource, command: str) -> Iterator[Finding]:
    """In a pasted status, a third node without a disk cannot be told from a failed one."""
    for peer in (peer for peer in resource.peers if peer.is_connected and not peer.is_resyncing):
        bad = {*BAD_STATES, "Outdated"} - ({"Diskless"} if resource.peers[1:] else set())
        if "UpToDate" in resource.disks and (states := sorted(bad.intersection(peer.disks))):
            name = peer.name or "its peer"
            yield Finding(
                f"the disk of DRBD resource '{resource.name}' on {name} is {states[0]}",
                at=evidence(command, states[0]),
                why="that node cannot take over",
                fix=guided(f"on {name}, see what has happened", sh("journalctl -k | grep -i drbd")),
            )


def _blocked(resource: DrbdResource, command: str) -> Finding:
    states = {"lost quorum": not resource.has_quorum, "suspended its I/O": resource.is_suspended}
    problem = listed(text for text, applies in states.items() if applies)
    is_primary = resource.role == "Primary"
    return Finding(
        f"DRBD resource '{resource.name}' has {problem}",
        at=evidence(command, "suspended" if resource.has_quorum else "quorum"),
        why="the service cannot use its data" if is_primary else "this node cannot take over",
        severity=Severity.ERROR if is_primary else None,
        fix=guided(
            in_order(
                "see why DRBD waits, for example for its fence handler",
                sh("journalctl -k | grep -i drbd"),
            )
            if resource.has_quorum
            else in_order(
                "bring back or reconnect its peers", sh("drbdadm status {}", resource.argument)
            )
        ),
    )
