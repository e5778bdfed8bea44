"""# RUN002 not-quorate

This node, with the nodes that it can reach, has no quorum.

## Why

Without quorum Pacemaker starts no resources, and by default stops those that run. The finding says which votes are
missing: of a node that cannot be reached, or of the quorum device. With `wait_for_all`, a node that has just started
also waits until it has seen every other node once, as those may still be running. If they were stopped on purpose,
this finding comes first, and says how to go on without them.

## When to ignore it

Never. But do not lower the expected votes and do not end the wait manually before you are certain that the missing
nodes are off: both sides could then run the same resources. If a missing node was a database's primary, going on without it
can lose its last writes.

## Bad

```facts two-nodes
{"QuorumState": {"quorate": false, "expected": 3, "total": 1, "quorum": 2, "voters": [{"nodeid": 1, "votes": 1}]}}
```

## Good

```facts two-nodes
{"QuorumState": {"quorate": true, "expected": 3, "total": 2, "quorum": 2, "flags": ["Quorate"]}}
```

## Sources

* votequorum(5), corosync-quorumtool(8)
* the daemon, with nodes cut off
"""

from collections.abc import Iterator

from hadoctor.command import in_order, sh
from hadoctor.defect import AloneOfTwo
from hadoctor.facts import Unknown
from hadoctor.facts.node.absent_nodes import WaitsForAll
from hadoctor.facts.node.cluster import ClusterState, OtherPartitions
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QdeviceState, Quorate, QuorumState
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed, repair_step
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links

COMMAND = "corosync-quorumtool -s"
ADVICE = in_order("bring the missing nodes back. On each of them, run", sh("hadoctor diagnose"))
FIX = guided(
    ADVICE,
    with_all_nodes=in_order(
        "bring the missing nodes back. On each of them, run", sh("systemctl status corosync")
    ),
)
ONE_OF_TWO = (
    "this node has no quorum: it is waiting for its peer (wait_for_all), or has neither two_node"
    " nor a quorum device"
)
ONE_OF_TWO_FIX = guided("look for 'two_node: 1' in corosync.conf; it is only safe with fencing")


@rule(
    "RUN002",
    severity=Severity.ERROR,
    layer="quorum",
    when=When.NOW,
    shows=Condition.NO_QUORUM,
    advice=ADVICE,
)
def not_quorate(
    quorate: Quorate,
    quorum: QuorumState | Unknown,
    running: RunningMap | Unknown,
    device: QdeviceState | Unknown,
    cluster: ClusterState | Unknown,
    partitions: OtherPartitions | Unknown,
    pacemaker: Pacemaker | Unknown,
) -> Findings:
    if quorate.value:
        return
    why = "the cluster will not start resources, and by default it stops the running ones"
    if isinstance(quorum, Unknown):
        at = evidence(quorate.origin, quorate.line)
        # If both nodes run apart, two_node would give quorum to both.
        if _shows_one_of_two(cluster) and isinstance(partitions, Unknown):
            yield Finding(ONE_OF_TWO, at, why=why, fix=ONE_OF_TWO_FIX, data=AloneOfTwo())
        else:
            yield Finding("this node has no quorum", at, why=why, fix=FIX)
        return
    if not (quorum.expected and quorum.total and quorum.quorum) and not quorum.voters:
        yield Finding("this node has no quorum", evidence(COMMAND, "Quorate: No"), why=why, fix=FIX)
        return
    cmap = RunningMap({}) if isinstance(running, Unknown) else running
    main_reason, *others = _no_quorum_reasons(quorum, cmap, device)
    data: WaitsForAll | AloneOfTwo | None = None
    if _waits_for_all(quorum):
        data = WaitsForAll(
            _wait_for_all_advice(_missing_names(quorum, cmap), cmap.multicast_address, pacemaker)
        )
    elif _needs_both(quorum, cmap):
        data = AloneOfTwo()
    yield Finding(
        f"this node has no quorum: {main_reason}",
        at=evidence(COMMAND, "Quorate: No"),
        notes=tuple(
            Note(evidence(COMMAND, f"Expected votes: {quorum.expected}"), reason)
            for reason in others
        ),
        why=why,
        fix=FIX,
        about=links(*cmap.links),
        data=data,
    )


def _shows_one_of_two(cluster: ClusterState | Unknown) -> bool:
    if isinstance(cluster, Unknown):
        return False
    members = [node for node in cluster.nodes if node.type == "member"]
    return len(members) == 2 and sum(node.online for node in members) == 1


def _needs_both(quorum: QuorumState, running: RunningMap) -> bool:
    """Returns whether two nodes need both their votes. If the nodelist is unknown, two expected votes count
    as two nodes."""
    simple_majority = not {"Qdevice", "AutoTieBreaker", "2Node"} & {*quorum.flags}
    return simple_majority and (len(running.nodes) or 2) == quorum.expected == quorum.quorum == 2


def _waits_for_all(quorum: QuorumState) -> bool:
    return quorum.total >= quorum.quorum > 0 and "WaitForAll" in quorum.flags


def _missing_names(quorum: QuorumState, running: RunningMap) -> list[str]:
    present = {voter.nodeid for voter in quorum.voters}
    return [node.name for node in running.nodes if node.nodeid and node.nodeid not in present]


def _wait_for_all_advice(missing: list[str], group: str, pacemaker: Pacemaker | Unknown) -> str:
    names = listed(missing) if missing else "the missing nodes"
    multicast = (
        f"if it is already running there, the network may drop multicast to {group}"
        if group
        else ""
    )
    risks = "fencing may follow"
    if not isinstance(pacemaker, Unknown) and any(
        service.promotable for service in pacemaker.services
    ):
        risks += ", and a promoted replica may lack the last writes"
    return in_order(
        repair_step(f"start the cluster on {names} with"),
        multicast,
        f"or, only after making sure that nothing is running there ({risks})",
        sh("corosync-cmapctl -s quorum.cancel_wait_for_all u8 1"),
    )


def _no_quorum_reasons(
    quorum: QuorumState, running: RunningMap, device: QdeviceState | Unknown
) -> Iterator[str]:
    """Yields the reasons why the node has no quorum, the main one first."""
    missing = _missing_names(quorum, running)
    missing_text = f"; missing: {', '.join(missing)}" if missing else ""
    if _waits_for_all(quorum):
        yield f"it has just started and waits until it has seen all nodes (wait_for_all){missing_text}"
    else:
        needs_both = _needs_both(quorum, running)
        why = ", because there is neither two_node nor a quorum device" if needs_both else ""
        yield f"it has {quorum.total} of {quorum.expected} votes and needs {quorum.quorum}{why}{missing_text}"
    if "Qdevice" not in quorum.flags:
        nodelist_votes = sum(node.votes for node in running.nodes)
        if running.nodes and quorum.expected > nodelist_votes:
            yield f"{quorum.expected} votes are expected, but the nodes in the nodelist have only {nodelist_votes}"
    # The quorum device is listed as the voter with ID 0.
    elif quorum.voters and not any(voter.nodeid == 0 and voter.votes for voter in quorum.voters):
        if isinstance(device, Unknown) or not device.state:
            yield "the quorum device gives no vote"
        elif device.out_of_reach:
            yield f"the quorum device gives no vote ({device.state.lower()}, {device.host})"
        else:
            yield f"the quorum device at {device.host} works, but does not vote for this partition"
