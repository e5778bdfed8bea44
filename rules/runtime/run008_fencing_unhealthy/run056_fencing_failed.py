"""# RUN056 fencing-failed

The last attempt to fence a node failed.

## Why

If the node is lost, its resources stay down: the cluster waits until it is certain that the node is off. If the node
is back, the next attempt will probably fail for the same reason. The history is kept until the daemons stop.

While a lost node is not fenced, no resource is started or moved. If you cannot repair the device now, power the node off manually
and make sure of it. Only then run `stonith_admin --confirm NODE`: if the node still runs, that can destroy shared data.

If the fencer has no device for that node, the finding says so. It then stays until there is one, even after a confirmation.

## When to ignore it

After the cause is corrected and tested: `stonith_admin --cleanup --history NODE`.

## Bad

```facts
{"FenceHistory": {"events": [
  {"target": "node2", "action": "reboot", "status": "failed", "delegate": "node1", "completed": "2026-11-25 04:33:23Z"}
]}}
```

## Good

```facts
{"FenceHistory": {"events": [
  {"target": "node2", "action": "reboot", "status": "success", "completed": "2026-11-25 04:35:23Z"},
  {"target": "node2", "action": "reboot", "status": "failed", "completed": "2026-11-25 04:33:23Z"}
]}}
```

## Sources

* stonith_admin(8)
* the fencer of 2.1.5, with a device that fails
"""

from hadoctor.command import in_order, prefixed, sh
from hadoctor.defect import FailedFencing
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FENCE_TEST, FenceDevices, FenceEvent, FenceHistory
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.watchdog_fencing import watchdog_timeout
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import links, node

from . import (
    history_evidence,
    list_devices,
    with_agent_message,
)


@rule(
    "RUN056",
    severity=Severity.WARNING,
    layer="fencing",
    when=When.NOW,
    shows=Condition.FENCING_FAILED,
    explains=Condition.NODE_LOST,
)
def fencing_failed(
    history: FenceHistory,
    devices: FenceDevices | Unknown,
    cluster: ClusterState | Unknown,
    running: RunningMap | Unknown,
    log: Log | Unknown,
    pacemaker: Pacemaker | Unknown,
) -> Findings:
    nodes = (
        {} if isinstance(cluster, Unknown) else {member.name: member for member in cluster.nodes}
    )
    agents = (
        {}
        if isinstance(cluster, Unknown)
        else {resource.id: resource.agent for resource in cluster.resources}
    )
    # For each node, the devices that can fence it.
    coverage = () if isinstance(devices, Unknown) else devices.coverage
    uncovered = _failures_without_device(history, devices, cluster, running, pacemaker)
    for target, last in (history.last_failures | uncovered).items():
        state = nodes.get(target)
        lost = state is not None and state.unclean
        by = f" by {last.delegate}" if last.delegate else ""
        when = f", {last.completed}" if last.completed else ""
        reason = f": {last.reason}" if last.reason else ""
        device_names = [
            name for entry in coverage if entry.node == target for name in entry.devices
        ]
        with_devices = f" with {listed(map(repr, device_names))}" if device_names else ""
        finding = Finding(
            f"the last fencing of '{target}'{with_devices} failed ({last.action}{by}{when}){reason}",
            at=history_evidence(last),
            why="its resources will stay down until it is certain that the node is off"
            if lost
            else "it is not a node of this cluster"
            if nodes and state is None
            else "the next fencing may fail as well",
            severity=Severity.ERROR if lost else None,
            fix=guided(
                in_order(
                    "correct its fence device, and only then fence it",
                    sh("stonith_admin --reboot={}", target),
                )
                if lost
                else in_order("test its fence device", FENCE_TEST)
            )
            if state is not None or not nodes
            else guided(sh("stonith_admin --cleanup --history={}", target)),
            about=(node(target), *(() if isinstance(running, Unknown) else links(*running.links))),
            data=FailedFencing(target),
        )
        if target in uncovered:
            yield _with_missing_device(finding, target, lost=lost)
            continue
        finding = with_agent_message(
            finding, log, (agents[name] for name in device_names if name in agents)
        )
        if (
            finding.fix
            and state is not None
            and (advice := _host_map_advice(target, device_names, pacemaker))
        ):
            finding = finding._replace(fix=guided(advice, finding.fix.title))
        yield finding


def _failures_without_device(
    history: FenceHistory,
    devices: FenceDevices | Unknown,
    cluster: ClusterState | Unknown,
    running: RunningMap | Unknown,
    pacemaker: Pacemaker | Unknown,
) -> dict[str, FenceEvent]:
    """Returns the last failed fencing of each node for which this node's fencer still has no device. A
    person's confirmation has ended the wait for such a node, but not the fault."""
    if isinstance(devices, Unknown) or isinstance(cluster, Unknown) or isinstance(running, Unknown):
        return {}
    here = cluster.name_of(running.local_nodeid)
    if here is None or not cluster.fencing_enabled:
        return {}
    # A node's own device is usually banned from it, and a watchdog needs none.
    peers = {member.name for member in cluster.nodes} - {here}
    if isinstance(pacemaker, Pacemaker) and watchdog_timeout(pacemaker) and not devices.registered:
        return {}
    attempts = FenceHistory(tuple(event for event in history.events if not event.is_confirmation))
    return {
        target: event
        for target, event in attempts.last_failures.items()
        if target in peers and devices.has_none_for(target)
        # Another node that has tried it has a device.
        if event.delegate in ("", here)
    }


def _with_missing_device(finding: Finding, target: str, *, lost: bool) -> Finding:
    then = sh("stonith_admin --reboot={}", target) if lost else FENCE_TEST
    return finding._replace(
        message=f"{finding.message}; the fencer still has no device for {target}",
        common=finding.message,
        notes=(Note(evidence(list_devices(target), "0 fence devices found"), "now"),),
        why=finding.why if lost else "its next fencing will fail too",
        fix=guided(
            f"give {target} a fence device that is enabled, can run on the other nodes, and lists"
            " it in pcmk_host_list or pcmk_host_map",
            prefixed("only then: " if lost else "then: ", then),
        ),
    )


def _host_map_advice(target: str, names: list[str], pacemaker: Pacemaker | Unknown) -> str:
    """Returns the advice to check the port that a device maps the node to, as a device's monitor does not
    use it. Returns an empty string if no device has one."""
    if isinstance(pacemaker, Unknown):
        return ""
    for device in fence_devices(pacemaker):
        if device.id in names and (port := device.host_map.ports.get(target.lower())):
            return f"check that {target} is '{port}' on the device, as pcmk_host_map of '{device.id}' says"
    return ""
