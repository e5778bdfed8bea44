"""Checks that fencing can work for each node."""

from __future__ import annotations

from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.facts import Facts
from hadoctor.facts.breaches.breach import CRM_MON, Breach, CheckResults, known_or_none
from hadoctor.facts.breaches.membership import remote_connections
from hadoctor.facts.breaches.resources import failed_resources
from hadoctor.facts.fence_verdicts import FenceVerdict, fence_verdicts
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FENCE_TEST, FenceDevices, FenceHistory
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.sbd import SbdDisks
from hadoctor.finding import Severity
from hadoctor.model.pacemaker.fencing_coverage import FencingPredictor
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.thing import node


def check_fencing(facts: Facts) -> CheckResults:
    cluster, pacemaker = known_or_none(facts, ClusterState), known_or_none(facts, Pacemaker)
    if cluster and not cluster.fencing_enabled:
        yield "fencing is off"
        return
    if cluster is None or pacemaker is None or not pacemaker.is_complete or cluster.is_pasted:
        return
    running = known_or_none(facts, RunningMap)
    ids = {str(entry.nodeid) for entry in running.nodes} if running else set()
    members = [
        state.name
        for state in cluster.nodes
        if state.type == "member" and (state.online or not ids or state.id in ids)
    ]
    # A guest node is fenced by stopping its virtual machine.
    remotes = [name for name, resource in remote_connections(facts).items() if name == resource]
    # A single member has no peer that could fence it, and is left out.
    targets = members + remotes if len(members) > 1 else remotes
    predictor = FencingPredictor(pacemaker, members)
    if not targets:
        yield "a single node needs no fencing"
    elif not (predictor.has_fencing_method or pacemaker.services):
        yield "there are no resources and no fence devices yet"
    elif not predictor.has_fencing_method:
        yield Breach("there is no fence device", CRM_MON, _CANNOT_FENCE)
    else:
        by_reason: dict[tuple[str, Severity], list[str]] = {}
        by_devices: dict[frozenset[str], list[FenceVerdict]] = {}
        tested = {verdict.node: verdict for verdict in fence_verdicts(facts)}
        for name in targets:
            if why := predictor.why_not_fenceable(name):
                by_reason.setdefault((why, Severity.ERROR), []).append(name)
            elif name in tested and tested[name].is_broken:
                by_devices.setdefault(tested[name].broken_devices, []).append(tested[name])
            elif why := _why_fencing_fails(name, predictor, cluster, facts):
                lost = any(state.name == name and state.unclean for state in cluster.nodes)
                severity = Severity.ERROR if lost and cluster.quorate else Severity.WARNING
                by_reason.setdefault((why, severity), []).append(name)
        yield from map(_failed_test, by_devices.values())
        for (why, severity), names in by_reason.items():
            yield Breach(
                f"{listed(names)} cannot be fenced: {why}",
                sh("stonith_admin --list={}", names[0]),
                # A failed device does not say which node is affected, which matters once it is lost.
                _CANNOT_FENCE
                if severity is Severity.ERROR
                else _CANNOT_FENCE | Condition.FENCE_DEVICE_FAILED,
                tuple(map(node, names)),
                severity,
            )


_CANNOT_FENCE = Condition.NO_FENCE_DEVICE | Condition.FENCING_FAILED | Condition.SBD_DOWN


def _failed_test(verdicts: list[FenceVerdict]) -> Breach:
    """Returns one breach for the nodes that depend on the same broken devices. No other finding replaces
    it, as that may be a mere warning."""
    names = [verdict.node for verdict in verdicts]
    why = "; ".join(dict.fromkeys(verdict.why for verdict in verdicts))
    text = f"{listed(names)} cannot be fenced: {why}"
    return Breach(text, FENCE_TEST, about=tuple(map(node, names)))


def _why_fencing_fails(
    name: str, predictor: FencingPredictor, cluster: ClusterState, facts: Facts
) -> str:
    """Returns what the running cluster shows against fencing a node that its configuration covers."""
    stack, disks = known_or_none(facts, Stack), known_or_none(facts, SbdDisks)
    history, fencer = known_or_none(facts, FenceHistory), known_or_none(facts, FenceDevices)
    running = known_or_none(facts, RunningMap)
    is_local = running is not None and cluster.name_of(running.local_nodeid) == name
    events = [event for event in history.events if event.target == name] if history else []
    if next((event.status for event in events if event.status != "pending"), "") == "failed":
        return "the last attempt failed"
    devices = [
        device
        for device in predictor.devices
        if not device.disabled and (device.targets is None or name.lower() in device.targets)
    ]
    only_sbd = all(device.is_sbd for device in devices)
    if only_sbd and is_local and stack and stack.corosync and not stack.sbd:
        return "sbd is not running there"
    if predictor.uses_watchdog:
        return ""
    if only_sbd and disks and disks.disks and not disks.has_usable_majority:
        return "too few SBD disks are usable"
    failed = failed_resources(cluster)
    if devices and all(device.id in failed for device in devices):
        return f"'{devices[0].id}' has failed"
    # A fencer can only answer for other nodes, and only if it knows every device that could fence them.
    if not fencer or is_local or not {device.id for device in devices} <= {*fencer.registered}:
        return ""
    unlisted = any(entry.node == name and not entry.devices for entry in fencer.coverage)
    return "no fence device lists it" if unlisted else ""
