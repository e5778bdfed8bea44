"""# RUN048 resource-not-started

A resource should run, but is stopped on all nodes.

## Why

Nobody has stopped it, and it has not failed. So something keeps it from starting: a constraint, a resource that it
depends on, missing fencing, or the state of the nodes. If the finding names no reason, `crm_simulate -sL` shows the
scores of each node.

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
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.codes import meaning
from hadoctor.facts.node.codes import said as told
from hadoctor.facts.node.copies import plain
from hadoctor.facts.node.log import Log
from hadoctor.facts.reasons import words
from hadoctor.facts.stopped import Explanation
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources

from .._trouble import shown, with_agent_error
from ._standing_still import Still, standing_still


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
    cluster: ClusterState, pacemaker: Pacemaker, log: Log | Unknown
) -> Findings:
    # One finding for all that wait for the same resource.
    stopped = {one.copies.id: one for one in standing_still(cluster, pacemaker)}
    found: dict[str, list[Still]] = {}
    explanation = Explanation(pacemaker, cluster)
    for name, first in explanation.first_stopped(stopped).items():
        found.setdefault(first, []).append(stopped[name])
    for first, waiting in found.items():
        others = [one for one in waiting if one.copies.id != first]
        yield _stopped(cluster, explanation, stopped[first], others, log)


def _stopped(
    cluster: ClusterState,
    explanation: Explanation,
    still: Still,
    others: list[Still],
    log: Log | Unknown,
) -> Finding:
    copies = still.copies
    unfit = [one for one in cluster.unfit if plain(one.resource) == copies.id]
    doubtful = Severity.INFO if still.proper else Severity.WARNING
    if unfit:
        more, why = f": {told(unfit[0])}", meaning(unfit[0])
    elif still.proper:
        more, why = f": {still.doubt}", "this may be on purpose"
    else:
        unknown = f"no reason found; {still.doubt}" if still.doubt else "no reason found"
        more, why = ", although it should run", words(explanation.why(copies.id)) or unknown
    found = Finding(
        f"resource '{copies.id}' is stopped on all nodes{more}",
        at=shown(f'id="{copies.id}" role="Stopped"'),
        notes=(
            *(
                Note(
                    shown(f'id="{one.copies.id}" role="Stopped"'), f"'{one.copies.id}' waits for it"
                )
                for one in others
            ),
            *(Note(shown(f'id="{name}"'), f"it is in '{name}'") for name in copies.first.parents),
            *(
                Note(shown(f'ban id="{ban.id}"'), f"it may not run on {ban.node}")
                for ban in cluster.bans
                if ban.resource in (copies.id, *copies.first.parents)
            ),
            *(Note(shown(f'node name="{one.node}"'), told(one)) for one in unfit[1:]),
            *(
                Note(shown(f'node name="{n.name}"'), f"the health of {n.name} is {n.health}")
                for n in cluster.nodes
                if n.health in ("red", "yellow")
            ),
        ),
        why=why,
        fix=guided(sh("correct that; then: crm_resource --refresh --resource={}", copies.id))
        if unfit
        else None,
        severity=doubtful if still.doubt and not unfit else Severity.ERROR,
        about=resources(copies.id, *(one.copies.id for one in others), *copies.first.parents),
        data=None if unfit else KeptFromRunning(),
    )
    return with_agent_error(found, unfit, log)
