"""# RUN048 resource-not-started

A resource should run, but is stopped on all nodes.

## Why

Nobody has stopped it, and it has not failed. So something keeps it from starting: a constraint, a resource that it
depends on, missing fencing, or the state of the nodes. hadoctor finds out which by asking Pacemaker's scheduler, on
changed copies of the CIB. The fix has commands with which it starts in such a simulation, and `hadoctor why RESOURCE`
shows alternatives. Without `crm_simulate`, or if the search reaches its limit, only obvious reasons are named.

If a location rule needs a node attribute, the finding quotes what the monitor of a running resource writes to standard
error. An agent can fail to set its attribute, and still report success.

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
from hadoctor.facts import Unknown
from hadoctor.facts.down_explainer import DownExplainer
from hadoctor.facts.logs.quoting import quote_line
from hadoctor.facts.node.action_failures import (
    explain_exit_code,
    leading_failure,
    summarize_failure,
)
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.instances import by_resource
from hadoctor.facts.node.log import AgentError, Log
from hadoctor.facts.node.wording import evidence
from hadoctor.facts.reasons import Reasons, SchedulerAnswer, WhyDownQuestion
from hadoctor.finding import Finding, Note, Severity, guided, guided_choice
from hadoctor.model.pacemaker.node_attributes import attribute_readers, ping_resources
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources

from .._agent_errors import with_agent_error
from .._status_evidence import crm_mon_evidence, waiting_note
from .._trouble_wording import failure_fix
from ._standing_still import StoppedResource, confirmed_remedy, find_not_started

INTENDED = "this may be intended"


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
def resource_not_started(
    cluster: ClusterState, pacemaker: Pacemaker, reasons: Reasons, log: Log | Unknown
) -> Findings:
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
        finding = _stopped_finding(cluster, explanation, reasons, stopped[root], others)
        attribute = _awaited_attribute(pacemaker, reasons.of(WhyDownQuestion(root)))
        error = _error_of_running_agent(cluster, log) if attribute else None
        yield _with_running_agent(finding, attribute, error) if error else finding


def _awaited_attribute(pacemaker: Pacemaker, answer: SchedulerAnswer) -> str:
    """Returns a node attribute that keeps a resource stopped, and that only an agent can have set."""
    ids = {id_ for reason in answer.reasons for id_ in reason.element_ids}
    rules = (
        rule for location in pacemaker.locations if location.id in ids for rule in location.rules
    )
    parts = [part for rule in rules for part in rule.walk()]
    for name, readers in attribute_readers(pacemaker).items():
        is_known = name.startswith("#") or name in ping_resources(pacemaker)
        if not is_known and any(part in readers for part in parts):
            return name
    return ""


def _error_of_running_agent(cluster: ClusterState, log: Log | Unknown) -> AgentError | None:
    """Returns what a monitor writes to standard error although it succeeds. Clones come first, because
    they usually set the node attributes."""
    running = {item.id: item for item in by_resource(cluster) if item.nodes and not item.failures}
    errors = () if isinstance(log, Unknown) else log.agent_errors
    by_monitors = [item for item in errors if item.action == "monitor" and item.resource in running]
    return min(
        by_monitors, key=lambda item: len(running[item.resource].instances) < 2, default=None
    )


def _with_running_agent(finding: Finding, attribute: str, error: AgentError) -> Finding:
    """Setting the attribute manually would only help on one node, and until its next restart."""
    finding = finding.quoting(f"the monitor of '{error.resource}'", quote_line(error.line))
    note = Note(evidence(error.origin, error.line), "logged although the monitor succeeds")
    fix = guided(
        f"correct that error of '{error.resource}', if its agent is the one that sets {attribute}"
    )
    if finding.fix:
        fix = guided_choice(fix.title, finding.fix.title)
    return finding._replace(notes=(note, *finding.notes), fix=fix)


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
    summary = confirmed[0].summary if confirmed else ""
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
        else confirmed_remedy(reasons, query),
        severity=Severity.ERROR if failed_probes else stopped.severity,
        about=resources(
            instances.id, *(other.instances.id for other in others), *instances.first.parents
        ),
        data=None
        if failed_probes
        else KeptFromRunning(bool(confirmed), summary, bool(reasons.of(query).remedy)),
    )
    return with_agent_error(finding, failed_probes)
