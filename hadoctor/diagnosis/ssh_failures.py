"""Finds the cause that also keeps ssh from reaching a node.

The report then names it, to keep the user from searching for a second defect on that node."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.collect.snapshots import Snapshots
from hadoctor.command import instruction, sh
from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.proxmox import has_proxmox
from hadoctor.diagnosis.root_causes.measurements import is_path_measurement
from hadoctor.diagnosis.urgency import layer_of
from hadoctor.engine import Cause
from hadoctor.facts.node.absent_nodes import Alive
from hadoctor.facts.node.packet_paths import PacketPath
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable
from hadoctor.finding import Reported, Severity
from hadoctor.thing import ThingKind, node

_SSH_NETWORK_FAILURES = (
    ConnectionFailure.OFF,
    ConnectionFailure.HANGS,
    ConnectionFailure.LOST,
    ConnectionFailure.OTHER,
)
"""How ssh fails if packets to the node are lost."""
_SSH_WRONG_HOST_FAILURES = (
    ConnectionFailure.REFUSED,
    ConnectionFailure.WRONG_HOST,
    ConnectionFailure.CHANGED_HOST_KEY,
    ConnectionFailure.LOGIN,
)
"""How ssh fails if another host answers at the node's address."""
_FROZEN_FOLDER = instruction(
    "its /etc/pve may be frozen, and root's SSH keys are stored there. On its console, run",
    sh("hadoctor diagnose"),
)


def with_ssh_hints(snapshots: Snapshots, causes: Sequence[Cause]) -> Snapshots:
    """Returns the snapshots with a hint on each unreachable node whose ssh failure one of `causes`
    explains."""

    def with_hint(host: Unreachable) -> Unreachable:
        for cause in causes:
            stopped = {name for stop in cause.orderly_stops for name in stop.absent}
            if host.name in stopped and host.kind is ConnectionFailure.OFF:
                why = "it was stopped in an orderly way, and is probably powered off"
                return host._replace(why=why, hint="")
            if any(
                _explains_ssh_failure(reported, host, snapshots.local_member_name)
                for reported in cause.findings
            ):
                why = (
                    "SSH does not get through"
                    if host.kind in (ConnectionFailure.OFF, ConnectionFailure.HANGS)
                    else host.why
                )
                # The screen may not show the cause, so its code would say nothing.
                hint = f"first fix what may also be blocking SSH: {cause.finding.finding.message}"
                return host._replace(why=why, hint=hint)
        if host.kind is ConnectionFailure.HANGS and has_proxmox([snapshots.members[0].facts]):
            return host._replace(hint=_FROZEN_FOLDER)
        return host

    return snapshots._replace(unreachable=tuple(map(with_hint, snapshots.unreachable)))


def _explains_ssh_failure(reported: Reported, target: Unreachable, local_node: str) -> bool:
    """Returns whether a finding explains why ssh from the node `local_node` did not reach `target`."""
    about = reported.finding.about
    kinds = {component.kind for component in about}
    if isinstance(reported.finding.data, Alive):
        # The host is known to be up, so the user should not be told to check its power.
        return target.kind is ConnectionFailure.OFF and target.name in reported.finding.data.names
    # The finding traced corosync's packets to that node, and found that they get lost.
    if isinstance(reported.finding.data, PacketPath):
        return target.kind is ConnectionFailure.OFF and node(target.name) in about
    # The finding measured a bad path to the node. If it is about an address, another host may be using that
    # address.
    if is_path_measurement(reported):
        failures = _SSH_NETWORK_FAILURES + (
            _SSH_WRONG_HOST_FAILURES if ThingKind.ADDRESS in kinds else ()
        )
        return target.kind in failures and (
            target.name in reported.on or node(target.name) in about
        )
    # A defect of a whole link on the node that runs ssh.
    return (
        target.kind in _SSH_NETWORK_FAILURES
        and reported.on == (local_node,)
        and kinds == {ThingKind.LINK}
        and reported.severity is Severity.ERROR
        and layer_of(reported) == "network"
        and bool(causal_role(reported).causes & Condition.CUT_OFF)
    )
