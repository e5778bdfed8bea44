"""# RUN287 failure-in-status

A pasted status lists a failure that no other finding reports.

## Why

A status with a failure is never normal, even if hadoctor cannot explain the failure. So the report is compared with
the status. Each failed action, failed fencing action, failed resource, unclean node and stopped fence device that no
other warning or error names is listed here. So is an entry that mentions a failure, but could not be read.

## When to ignore it

If you know the cause, and it has been corrected.

## Bad

```facts two-nodes
{"ClusterState": {"unshown": ["configuration"], "resources": [{"id": "fence", "agent": "stonith:fence_ipmilan", "role": "Stopped"}]}}
```

## Good

```facts two-nodes
{"ClusterState": {"unshown": ["configuration"], "resources": [{"id": "fence", "agent": "stonith:fence_ipmilan", "role": "Started", "nodes": ["node1"]}]}}
```

## Sources

* crm_mon of Pacemaker 2.1.5 and 3.0.0
"""

from collections.abc import Iterator

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.action_failures import ListedInStatus, explain_exit_code, summarize_failure
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.instances import by_resource, stopped_resources
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import node, resources

from .._fence_device_blame import stopped_unfencing_device
from .._status_evidence import crm_mon_evidence
from ._status_only import obstacle_to_devices


@rule(
    "RUN287",
    severity=Severity.WARNING,
    layer="resources",
    when=When.NOW,
    since="0.3",
    advice=in_order("read Pacemaker's log from that time", sh("journalctl -u pacemaker")),
)
def failure_in_status(cluster: ClusterState, history: FenceHistory | Unknown) -> Findings:
    if not cluster.is_pasted:
        return
    yield from _failed_actions(cluster)
    yield from _failed_resources(cluster)
    for member in cluster.nodes:
        if member.unclean:
            yield _status_finding(f"node '{member.name}' is unclean")._replace(
                why="" if cluster.quorate else "without quorum, the cluster will not fence it",
                about=(node(member.name),),
                shows=Condition.NODE_UNCLEAN,
            )
    events = () if isinstance(history, Unknown) else history.events
    newest = {event.target: event for event in reversed(events) if event.status == "failed"}
    for target, event in newest.items():
        details = ", ".join(filter(None, (event.action, event.completed, event.reason)))
        yield _status_finding(f"fencing of '{target}' failed earlier ({details})")._replace(
            data=ListedInStatus(target=target)
        )
    for entry in cluster.unparsed_failures:
        yield _status_finding(f"the status also says: {entry}")


def _status_finding(message: str) -> Finding:
    """Returns a finding that only repeats a failure from the status. By its `ListedInStatus`, the diagnosis
    drops it if another finding reports that failure."""
    return Finding(message, crm_mon_evidence("failures"), data=ListedInStatus())


def _failed_actions(cluster: ClusterState) -> Iterator[Finding]:
    # crm_mon only mentions a failed probe next to a stopped instance.
    stopped = {without_instance_number(entry.id) for entry in cluster.resources if not entry.active}
    probes = (
        probe
        for probe in cluster.failed_probes
        if without_instance_number(probe.resource) in stopped
    )
    for failure in (*cluster.failures, *probes):
        name = without_instance_number(failure.resource)
        message = f"an action of '{name}' failed: {summarize_failure(failure)}"
        yield _status_finding(message)._replace(
            why=explain_exit_code(failure), about=resources(name), data=ListedInStatus(failure)
        )


def _failed_resources(cluster: ClusterState) -> Iterator[Finding]:
    """Yields a finding for each failed resource and each stopped fence device."""
    obstacle, unfencing = obstacle_to_devices(cluster), stopped_unfencing_device(cluster)
    for resource in by_resource(cluster):
        about = resources(resource.id)
        if any(instance.failed or instance.ignored for instance in resource.instances):
            if not resource.failures:
                yield _status_finding(f"resource '{resource.id}' has failed")._replace(about=about)
        elif resource.is_fencing and not resource.nodes:
            finding = _status_finding(f"fence device '{resource.id}' is stopped")._replace(
                why=obstacle or "the cluster may be unable to fence a node with it",
                about=about,
                shows=Condition.RESOURCE_STOPPED if obstacle else Condition.FENCE_DEVICE_FAILED,
            )
            if resource.id == unfencing and not obstacle:
                finding = finding._replace(
                    why="it must unfence a node before any resource can start there",
                    about=(*about, *resources(*stopped_resources(cluster))),
                    causes=Condition.RESOURCE_STOPPED,
                )
            yield finding
