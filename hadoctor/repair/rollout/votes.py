"""Whether the other nodes keep quorum, and their watchdogs stay quiet, while corosync is stopped on some."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.node.quorum import QuorumState
from hadoctor.phrase import listed
from hadoctor.repair.rollout.allowed import COROSYNC
from hadoctor.repair.rollout.look import SBD, View

TWO_NODE = "2Node"


def without_nodes(view: View, nodes: Collection[str]) -> Iterator[str]:
    """last_man_standing and auto_tie_breaker only ever help, and are not relied on. wait_for_all only
    concerns a node that starts."""
    states = (view.nodes[name].quorum for name in nodes)
    leaving = {one.nodeid for one in states if not isinstance(one, Unknown)}
    for name in view.running(COROSYNC):
        node = view.nodes[name]
        if name in nodes:
            continue
        if isinstance(node.quorum, Unknown):
            yield f"cannot check quorum on {name}: {node.quorum.why}"
            continue
        staying = (view.nodes[one].quorum for one in view.partition(name) if one not in nodes)
        known = {one.nodeid for one in staying if not isinstance(one, Unknown)}
        # A member that we cannot name may be one whose corosync hangs, and is about to stop.
        gone = node.members - (known - leaving)
        if not node.quorate or not gone:
            continue
        left = _left(node.quorum, gone, device=_device_votes(node.quorum))
        if left < node.quorum.quorum:
            yield (
                f"without {listed(nodes)}, {name} would lose quorum:"
                f" {left} of {node.quorum.quorum} required votes"
            )
        elif SBD in node.running and TWO_NODE in node.quorum.flags and not node.disks:
            yield f"without {listed(nodes)}, the watchdog would reset {name}: its SBD has no disk"


def without_device(view: View) -> Iterator[str]:
    for name in view.running(COROSYNC):
        state = view.nodes[name].quorum
        if isinstance(state, Unknown):
            yield f"cannot check quorum on {name}: {state.why}"
        elif state.quorate and _left(state, (), device=False) < state.quorum:
            yield f"without the quorum device, {name} would lose quorum"


def _left(state: QuorumState, gone: Collection[int], *, device: bool) -> int:
    counted = (one for one in state.voters if one.nodeid not in gone)
    return sum(one.votes for one in counted if one.nodeid or device)


def _device_votes(state: QuorumState) -> bool:
    """Whether the quorum device votes for the node that reports this."""
    own = (one for one in state.voters if one.nodeid == state.nodeid)
    return any({"A", "V"} <= set(one.device.split(",")) for one in own)
