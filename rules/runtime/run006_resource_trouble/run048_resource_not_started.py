"""# RUN048 resource-not-started

A resource should run, but is stopped on all nodes.

## Why

Nobody has stopped it, and it has not failed. So something keeps it from starting: a constraint, a resource that it
depends on, missing fencing, or the state of the nodes. hadoctor finds out which by asking Pacemaker's scheduler, on
changed copies of the CIB. `hadoctor why RESOURCE` also shows the commands that would start it. Without `crm_simulate`,
or if the search reaches its limit, only obvious reasons are named.

## When to ignore it

If it runs only at some hours, or only at one of several sites.

## Bad

```crm
node 1: node1
node 2: node2
primitive web Dummy
property stonith-enabled=false cluster-infrastructure=corosync
```
```facts two-nodes
{"ClusterState": {"resources": [{"id": "web", "agent": "ocf:heartbeat:Dummy", "role": "Stopped"}]}}
```

## Good

```crm
node 1: node1
node 2: node2
primitive web Dummy
property stonith-enabled=false cluster-infrastructure=corosync
```
```facts two-nodes
{"ClusterState": {"resources": [
  {"id": "web", "agent": "ocf:heartbeat:Dummy", "role": "Started", "nodes": ["node1"]}
]}}
```

## Sources

* crm_mon and crm_simulate of 2.1.5
"""

from hadoctor.command import in_order, sh
from hadoctor.defect import KeptFromRunning
from hadoctor.facts.down_explainer import DownExplainer
from hadoctor.facts.node.action_failures import (
    explain_exit_code,
    leading_failure,
    summarize_failure,
)
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.reasons import Reasons, WhyDownQuestion
from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources

from .._agent_errors import with_agent_error
from .._status_evidence import crm_mon_evidence, waiting_note
from .._trouble_wording import failure_fix
from ._standing_still import StoppedResource, find_not_started, why_command_fix

INTENDED = "this may be on purpose"


@rule(
    "RUN048",
    severity=Severity.ERROR,
    layer="resources",
    when=When.NOW,
    always_in_overview=True,
    shows=Condition.RESOURCE_STOPPED,
    advice=in_order(
        "see what keeps it from running", sh("crm_simulate --live-check --show-scores")
    ),
)
def resource_not_started(cluster: ClusterState, pacemaker: Pacemaker, reasons: Reasons) -> Findings:
    # Resources that wait for the same resource share one finding.
    stopped = {
        resource.instances.id: resource
        for resource in find_not_started(cluster, pacemaker, reasons)
    }
    by_root: dict[str, list[StoppedResource]] = {}
    explanation = DownExplainer(pacemaker, cluster, reasons)
    for name, root in explanation.waiting.root_blockers(stopped).items():
        by_root.setdefault(root, []).append(stopped[name])
    for root, waiting in by_root.items():
        others = [resource for resource in waiting if resource.instances.id != root]
        yield _stopped_finding(cluster, explanation, reasons, stopped[root], others)


def _stopped_finding(
    cluster: ClusterState,
    explanation: DownExplainer,
    reasons: Reasons,
    stopped: StoppedResource,
    others: list[StoppedResource],
) -> Finding:
    instances = stopped.instances
    failed_probes = [
        failure
        for failure in cluster.failed_probes
        if without_instance_number(failure.resource) == instances.id
    ]
    query = WhyDownQuestion(instances.id)
    # The reasons that Pacemaker's scheduler has confirmed.
    confirmed = reasons.of(query).reasons
    if failed_probes:
        detail, why = (
            f": {summarize_failure(failed_probes[0])}",
            explain_exit_code(failed_probes[0]),
        )
    elif stopped.why_intended and confirmed:
        detail, why = f": {confirmed[0].summary}", f"{INTENDED}: {explanation.why(query)}"
    elif stopped.why_intended:
        detail, why = f": {stopped.why_intended}", INTENDED
    else:
        detail = f", because {confirmed[0].summary}" if confirmed else ", although it should run"
        why = explanation.why(query)
    finding = Finding(
        f"resource '{instances.id}' is stopped on all nodes{detail}",
        at=crm_mon_evidence(f'id="{instances.id}" role="Stopped"'),
        notes=(
            *(waiting_note(explanation.waiting, other.instances.id) for other in others),
            *(
                Note(crm_mon_evidence(f'id="{name}"'), f"it is in '{name}'")
                for name in instances.first.parents
            ),
            *(
                Note(crm_mon_evidence(f'node name="{failure.node}"'), summarize_failure(failure))
                for failure in failed_probes[1:]
            ),
        ),
        why=why,
        fix=failure_fix(
            leading_failure(failed_probes) or failed_probes[0],
            instances,
            sh("crm_resource --refresh --resource={}", instances.id),
        )
        if failed_probes
        else why_command_fix(reasons, instances.id),
        severity=Severity.ERROR if failed_probes else stopped.severity,
        about=resources(
            instances.id, *(other.instances.id for other in others), *instances.first.parents
        ),
        data=None
        if failed_probes
        else KeptFromRunning(bool(confirmed), confirmed[0].summary if confirmed else ""),
    )
    return with_agent_error(finding, failed_probes)
