"""# RUN104 nothing-promoted

A promotable clone runs, but none of its instances is promoted.

## Why

The status shows no failure, yet there is no primary: nothing can be written, and resources that need the promoted
instance stay stopped. Pacemaker promotes an instance only if its agent has set a promotion score and no constraint
forbids it. Agents withhold the score if the data may be outdated, so forcing a promotion can lose data.
The finding has the reason that Pacemaker's scheduler confirms, as in `hadoctor why`.

## When to ignore it

In the first minutes after a start, while the agents compare their data, or on the standby site of a replication.

## Bad

```crm
primitive db ocf:pacemaker:Stateful
clone dbs db meta promotable=true
```
```facts two-nodes
{"ClusterState": {"resources": [
  {"id": "db", "agent": "ocf:pacemaker:Stateful", "role": "Unpromoted", "nodes": ["node1"], "parents": ["dbs"]}
]}}
```

## Good

```crm
primitive db ocf:pacemaker:Stateful
clone dbs db meta promotable=true
```
```facts two-nodes
{"ClusterState": {"resources": [
  {"id": "db", "agent": "ocf:pacemaker:Stateful", "role": "Promoted", "nodes": ["node1"], "parents": ["dbs"]}
]}}
```

## Sources

* crm_mon and crm_simulate of 2.1.5
"""

from hadoctor.command import in_order, sh
from hadoctor.defect import KeptFromRunning
from hadoctor.facts.down_explainer import DownExplainer
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import Instances, by_resource
from hadoctor.facts.node.manual_promotion import how_to_find_newest, promotion_command
from hadoctor.facts.node.replication import Replications
from hadoctor.facts.reasons import Reasons, WhyDownQuestion
from hadoctor.finding import Finding, Fix, Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import UNPROMOTED_ROLES
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import resources

from .._status_evidence import crm_mon_evidence
from ._standing_still import confirmed_remedy, rate_stopped


@rule(
    "RUN104",
    severity=Severity.ERROR,
    finds=Condition.NOT_PROMOTABLE,
    layer="resources",
    when=When.NOW,
    always_in_overview=True,
    shows=Condition.RESOURCE_FAULTY,
    causes=Condition.RESOURCE_STOPPED,
    advice=in_order(
        "check the replication, and the scores",
        sh("crm_simulate --live-check --show-scores | grep promotion"),
    ),
)
def nothing_promoted(
    cluster: ClusterState, pacemaker: Pacemaker, reasons: Reasons, replications: Replications
) -> Findings:
    all_instances = by_resource(cluster)
    demoted = [
        instances
        for instances in all_instances
        if instances.unpromoted and _should_be_promoted(instances, pacemaker)
    ]
    explanation = DownExplainer(pacemaker, cluster, reasons)
    for instances, severity, why_intended in rate_stopped(cluster, pacemaker, reasons, demoted):
        query = WhyDownQuestion(instances.id, promoted=True)
        explained = bool(reasons.of(query).reasons)
        roots = explanation.waiting.root_blockers(
            [instances.id, *(other.id for other in all_instances if not other.nodes)]
        )
        waiting = (name for name in roots if roots[name] == instances.id)
        yield Finding(
            f"no instance of '{instances.id}' is promoted",
            at=crm_mon_evidence(f'id="{instances.id}" role="{instances.first.role}"'),
            why=why_intended if why_intended and not explained else explanation.why(query),
            fix=_choice_of_copy(replications, instances.id, cluster)
            or confirmed_remedy(reasons, query),
            severity=None if severity is Severity.ERROR else severity,
            about=resources(instances.id, *instances.first.parents, *waiting),
            data=KeptFromRunning(explained, has_remedy=bool(reasons.of(query).remedy)),
        )


def _choice_of_copy(replications: Replications, name: str, cluster: ClusterState) -> Fix | None:
    replication = replications.by_id.get(name)
    if not (replication and (compare := how_to_find_newest(replication, cluster))):
        return None
    return guided(
        compare,
        "then promote the NODE with the highest position, because promoting any other node would"
        " lose writes",
        promotion_command(replication, "NODE"),
    )


def _should_be_promoted(instances: Instances, pacemaker: Pacemaker) -> bool:
    resource = pacemaker.resources.get(instances.id)
    if resource is None or not instances.should_run:
        return False
    settings = map(resource.meta, ("target-role", "promoted-max", "master-max"))
    return not any(
        (setting.value or "").lower() in ("0", *UNPROMOTED_ROLES) for setting in settings if setting
    )
