"""# RUN051 drbd-split-brain

A DRBD resource has given up the connection to its peer.

## Why

DRBD does so after a split brain, when both nodes have written different data. It also does if it refuses the peer for
another reason, or if somebody has disconnected it. It does not connect again by itself. Until then the data on one node
gets older, and a failover to that node loses what was written.

The finding quotes the kernel's reason, unless DRBD has been connected since. After a split brain, **the primary may have
the older data**, so you choose whose data to keep. hadoctor prints these steps, and never makes them:

1. Save the other copy. The next steps destroy all that was only written there.
2. If that copy is the primary, let the cluster demote it. This stops the service.
3. On its node, run `drbdadm disconnect RESOURCE` and `drbdadm connect --discard-my-data RESOURCE`.
4. On the node whose data you keep, run `drbdadm connect RESOURCE`.
5. Once they are connected, allow the promotion again.

`disconnect` fails on a node that is already StandAlone, and `connect` on one that is waiting for its peer.
You can ignore these two errors.

hadoctor searches three days of the kernel's log. If it finds no reason there, the steps begin with "if it is a split
brain". For another refusal, such as a wrong shared secret, the finding has the fix for that reason instead.

## When to ignore it

If you have disconnected it yourself, for example before an upgrade.

## Bad

```facts
{"Drbd": {"resources": [
  {"name": "data", "role": "Primary", "disks": ["UpToDate"],
   "peers": [{"name": "node2", "connection": "StandAlone"}]}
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

import re
from collections.abc import Sequence

from hadoctor.command import in_order, instruction, prefixed, sh
from hadoctor.defect import DestructiveFix
from hadoctor.facts import Unknown
from hadoctor.facts.logs.events import Event
from hadoctor.facts.logs.explanations import explain_kind
from hadoctor.facts.node.drbd_status import Drbd, DrbdPeer, DrbdResource
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.replication import Replication, Replications
from hadoctor.facts.node.shell import Shell
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided, guided_choice
from hadoctor.host_name import short_name
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule

_SPLIT_BRAIN, _CONNECTED = "drbd-split-brain", "drbd-connected"
_SUBJECT = re.compile(r"\bblock drbd(\d+): |\bdrbd ([^\s/:]+)(?:/\d+ drbd\d+)?(?: ([^\s:]+))?: ")
"""What a line of the kernel is about. The groups are: 1 the minor number, 2 the resource, 3 the peer."""


@rule(
    "RUN051",
    severity=Severity.ERROR,
    finds=Condition.DRBD_FAULTY,
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_FAULTY,
    advice=in_order(
        "look for a split brain before you reconnect", sh("journalctl -k | grep -i drbd")
    ),
)
def drbd_split_brain(
    drbd: Drbd,
    log: Log | Unknown,
    identity: Identity | Unknown,
    replications: Replications | Unknown,
    pacemaker: Pacemaker | Unknown,
) -> Findings:
    here = "this node" if isinstance(identity, Unknown) else identity.hostname
    known = () if isinstance(replications, Unknown) else replications.by_id.values()
    for resource in drbd.resources:
        replication = next((item for item in known if item.drbd_resource == resource.name), None)
        for peer in resource.peers:
            refusal = None if isinstance(log, Unknown) else _refusal(log, drbd, resource, peer)
            is_split = refusal is not None and refusal.kind == _SPLIT_BRAIN
            # The node that notices a split brain last may go on waiting for its peer.
            if peer.connection != "StandAlone" and (peer.is_connected or not is_split):
                continue
            to = f" to {peer.name}" if peer.name else ""
            finding = Finding(
                f"DRBD resource '{resource.name}' has given up its connection{to} ({peer.connection})",
                at=evidence(drbd.command, peer.connection),
            )
            if refusal:
                note = Note(evidence(refusal.origin, refusal.line), "the kernel's reason")
                finding = finding._replace(notes=(note,))
                finding = finding.quoting("the kernel", f'"{refusal.line.rpartition(": ")[2]}"')
            if refusal and not is_split and (meaning := explain_kind(refusal.kind, refusal.values)):
                yield finding._replace(why=meaning.sentence, fix=guided(meaning.next_step))
            else:
                clone = ""
                if replication and isinstance(pacemaker, Pacemaker):
                    clone = pacemaker.resources[replication.resource].outermost.id
                yield _with_way_out(finding, resource, here, replication, clone, is_split=is_split)


def _refusal(log: Log, drbd: Drbd, resource: DrbdResource, peer: DrbdPeer) -> Event | None:
    """Returns why DRBD has last refused the peer, unless the two have been connected since."""
    refusal = None
    for event in sorted(log.events, key=lambda event: event.time):
        if not (event.kind.startswith("drbd-") and (subject := _SUBJECT.search(event.line))):
            continue
        minor, name, other = subject.groups()
        is_own = name == resource.name or minor in resource.minors
        is_own |= bool(minor) and not (resource.minors or drbd.resources[1:])
        if is_own and (other or peer.name) == (peer.name or other or ""):
            if event.kind == _CONNECTED:
                refusal = None
            elif refusal is None or refusal.kind != event.kind:
                refusal = event
    return refusal


def _with_way_out(
    finding: Finding,
    resource: DrbdResource,
    here: str,
    replication: Replication | None,
    clone: str,
    *,
    is_split: bool,
) -> Finding:
    nodes = [copy.node for copy in replication.copies if copy.running] if replication else []
    here = next((node for node in nodes if short_name(node) == short_name(here)), here)
    near = sorted([here, *(peer.name for peer in resource.peers if peer.is_connected)])
    far = sorted(peer.name for peer in resource.peers if peer.name and not peer.is_connected)
    others = [node for node in nodes if node != here]
    far = far or (others if len(others) == 1 else ["the peer"])
    primaries = {*(replication.primaries if replication else ())} - {here}
    primaries |= {here} if resource.role == "Primary" else set()
    # The way that needs no outage comes first.
    sides = sorted((near, far), key=lambda side: (primaries.isdisjoint(side), side))
    # /proc/drbd only has the device, which drbdadm does not accept.
    is_device = re.fullmatch(r"drbd\d+", resource.name) and not replication
    name = "RESOURCE" if is_device else resource.argument
    first, second = (
        _steps(name, kept, lost, clone, must_demote=not primaries.isdisjoint(lost))
        for kept, lost in (sides, sides[::-1])
    )
    choice = "choose whose data to keep, and first back up the other copy"
    reconnect = []
    if not is_split:
        choice = f"if it is a split brain, {choice}"
        reconnect = [
            instruction(
                "", sh("drbdadm connect {}", name), condition="if somebody has only disconnected it"
            )
        ]
    image = in_order(
        "its files, or an image of the disk that this command prints",
        sh("drbdadm sh-ll-dev {}", name),
    )
    warning = "no node is the primary, and either may have the older data"
    if primaries:
        warning = f"the primary is {listed(sorted(primaries))}, but may have the older data"
    ways = (
        in_order(prefixed(f"{choice}: ", image), prefixed("then, ", first)),
        prefixed("after the backup, ", second),
        *reconnect,
    )
    ending = f"{choice} ({warning})", "RUN051 above has the steps", *reconnect
    return finding._replace(
        why=f"{warning}; a failover to {listed(sides[1])} would switch to different data",
        fix=guided_choice(*ways),
        data=DestructiveFix(in_order(*ending)),
    )


def _steps(
    name: str, kept: Sequence[str], lost: Sequence[str], clone: str, *, must_demote: bool
) -> str:
    discard = sh("drbdadm disconnect {}", name), sh("drbdadm connect --discard-my-data {}", name)
    steps = [
        instruction("", *discard, node=listed(lost)),
        instruction("", sh("drbdadm connect {}", name), node=listed(kept)),
    ]
    if must_demote and clone:
        # All releases of Pacemaker accept this older name of the role.
        demote = Shell.NONE.set_meta(clone, "target-role", "Slave")
        steps.insert(
            0,
            instruction(
                f"stop the service on {listed(lost)}", sh("{} && crm_resource --wait", demote)
            ),
        )
        steps.append(
            instruction(
                "",
                Shell.NONE.delete_meta(clone, "target-role"),
                condition="once they are connected",
            )
        )
    elif must_demote:
        steps.insert(
            0,
            in_order(f"stop what uses it on {listed(lost)}, and", sh("drbdadm secondary {}", name)),
        )
    loss = f"which destroys the writes that are only on {listed(lost)}"
    first = prefixed(f"to keep the data on {listed(kept)}, {loss}: ", steps[0])
    return in_order(first, *(prefixed("then ", step) for step in steps[1:]))
