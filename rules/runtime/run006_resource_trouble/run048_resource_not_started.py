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
primitive web Dummy meta target-role=Stopped
property stonith-enabled=false cluster-infrastructure=corosync
```
```facts two-nodes
{"ClusterState": {"resources": [
  {"id": "web", "agent": "ocf:heartbeat:Dummy", "role": "Stopped", "target_role": "Stopped"}
]}}
```

## Sources

* crm_mon and crm_simulate of 2.1.5
"""

from hadoctor.command import sh
from hadoctor.defect import KeptFromRunning
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, meaning, plain
from hadoctor.facts.node.cluster import said as told
from hadoctor.facts.node.log import Log
from hadoctor.facts.reasons import Explanation, Question, Reasons
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources

from .._trouble import shown, waits, with_agent_error
from ._standing_still import Still, next_step, standing_still

INTENDED = "this may be on purpose"


@rule(
    "RUN048",
    severity=Severity.ERROR,
    layer="resources",
    when=When.NOW,
    noted=True,
    shows=Condition.RESOURCE_STOPPED,
    advice="see what keeps it from running: crm_simulate --live-check --show-scores",
)
def resource_not_started(
    cluster: ClusterState, pacemaker: Pacemaker, reasons: Reasons, log: Log | Unknown
) -> Findings:
    # One finding for all that wait for the same resource.
    stopped = {one.copies.id: one for one in standing_still(cluster, pacemaker, reasons)}
    found: dict[str, list[Still]] = {}
    explanation = Explanation(pacemaker, cluster, reasons)
    for name, first in explanation.waiting.firsts(stopped).items():
        found.setdefault(first, []).append(stopped[name])
    for first, waiting in found.items():
        others = [one for one in waiting if one.copies.id != first]
        yield _stopped(cluster, explanation, reasons, stopped[first], others, log)


def _stopped(
    cluster: ClusterState,
    explanation: Explanation,
    reasons: Reasons,
    still: Still,
    others: list[Still],
    log: Log | Unknown,
) -> Finding:
    copies = still.copies
    unfit = [one for one in cluster.unfit if plain(one.resource) == copies.id]
    question = Question(copies.id)
    confirmed = reasons.of(question).reasons
    if unfit:
        more, why = f": {told(unfit[0])}", meaning(unfit[0])
    elif still.purpose and confirmed:
        more, why = f": {confirmed[0].summary}", f"{INTENDED}: {explanation.why(question)}"
    elif still.purpose:
        more, why = f": {still.purpose}", INTENDED
    else:
        more = f", because {confirmed[0].summary}" if confirmed else ", although it should run"
        why = explanation.why(question)
    found = Finding(
        f"resource '{copies.id}' is stopped on all nodes{more}",
        at=shown(f'id="{copies.id}" role="Stopped"'),
        notes=(
            *(waits(explanation.waiting, one.copies.id) for one in others),
            *(Note(shown(f'id="{name}"'), f"it is in '{name}'") for name in copies.first.parents),
            *(Note(shown(f'node name="{one.node}"'), told(one)) for one in unfit[1:]),
        ),
        why=why,
        fix=guided(sh("correct that; then: crm_resource --refresh --resource={}", copies.id))
        if unfit
        else next_step(reasons, copies.id),
        severity=Severity.ERROR if unfit else still.severity,
        about=resources(copies.id, *(one.copies.id for one in others), *copies.first.parents),
        data=None if unfit else KeptFromRunning(bool(confirmed)),
    )
    return with_agent_error(found, unfit, log)
