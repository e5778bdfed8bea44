"""Says how a repair that could not use ssh continues on the other nodes."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.urgency import is_current_problem
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.files import Authkey
from hadoctor.facts.node.packet_paths import PacketPath
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.services import Services, unit_of
from hadoctor.finding import Reported

_PCS_KEY_BYTES = 256
"""pcs rejects a key of any other size."""


class PcsCommand(NamedTuple):
    """A command that changes all nodes through pcsd. pcs makes none of the gate's checks."""

    command: str
    condition: str
    """What a person must check first."""
    afterwards: str = ""


_SYNC = PcsCommand(
    "pcs cluster sync",
    "this node's corosync.conf is right for all nodes",
    "that only copies the file; before you reload it, check that all nodes have the same key",
)
_SAME_CIB = "no CIB was erased or edited while the nodes were apart"
_START = PcsCommand(
    "pcs cluster start --all",
    "all nodes are up and have the same corosync.conf and key, that nothing blocks corosync's"
    f" packets, and that {_SAME_CIB}",
)


def peers_without_pacemaker(facts: Facts) -> tuple[str, ...]:
    """Returns the other members of corosync's ring that have not joined this node's Pacemaker."""
    state, running = facts.get(ClusterState), facts.get(RunningMap)
    if isinstance(state, Unknown) or isinstance(running, Unknown) or not state.dc:
        return ()
    peers = {str(id_) for id_ in running.member_ids if id_ != running.local_nodeid}
    return tuple(
        node.name for node in state.nodes if node.id in peers and (node.pending or not node.online)
    )


def pcs_command(
    facts: Facts,
    findings: Sequence[Reported],
    *,
    has_edited_conf: bool = False,
    has_refusal: bool = False,
    is_waiting: bool = False,
) -> PcsCommand | None:
    """Returns the command of pcs that fits what a repair of this node has left, if pcsd runs.

    `has_refusal` says that the gate has refused a step, and `is_waiting` that this node starts Pacemaker by
    itself when it sees the others."""
    pcsd = unit_of(facts.get(Services), "pcsd")
    if pcsd is None or pcsd.active_state != "active":
        return None
    if has_edited_conf:
        return _SYNC  # The gate has allowed this file, and the copy activates nothing.
    if has_refusal:
        return None
    current = [(item, causal_role(item)) for item in findings if is_current_problem([item])]
    for reported, role in current:
        if role.shows & Condition.PACKETS_REJECTED:
            return _SYNC if _shows_other_conf(reported) else _key_command(facts)
    roles = map(causal_role, findings)
    if any(role.causes & Condition.CUT_OFF and not role.is_peer_symptom for role in roles):
        return None
    is_absent = any(role.shows & Condition.NODE_ABSENT for _, role in current)
    # `--all` includes this node, so the repair must not have left it stopped.
    is_started = is_waiting or isinstance(facts.get(ClusterState), ClusterState)
    return _START if (is_absent and is_started) or peers_without_pacemaker(facts) else None


def _shows_other_conf(reported: Reported) -> bool:
    path = reported.finding.data
    return isinstance(path, PacketPath) and bool(
        path.misdirected or path.unlisted_source or path.peer_transport or path.is_member
    )


def _key_command(facts: Facts) -> PcsCommand | None:
    key, running = facts.get(Authkey), facts.get(RunningMap)
    if isinstance(key, Unknown) or isinstance(running, Unknown):
        return None
    # pcs reloads corosync after the copy, and only knet can load a key that way.
    if key.file.size != _PCS_KEY_BYTES or running.transport != "knet" or not running.encrypts:
        return None
    return PcsCommand(
        sh("pcs cluster authkey corosync {}", key.file.path),
        "pcs is version 0.10.8 or later, that this node has the right key, that all nodes have the"
        f" same corosync.conf, that no service runs twice, and that {_SAME_CIB}",
        "that reloads only one partition; if a node stays away, repeat this repair there",
    )
