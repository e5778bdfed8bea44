"""# SAP004 ascs-ers-colocation

The ASCS and its ERS can never share a node, or are not kept apart.

## Why

The ERS holds a copy of the locks, so it belongs on another node. But after a failure, the ASCS must be able
to start next to it. With `-inf`, the ASCS waits for the ERS to stop, while their order makes the ERS wait
for the ASCS: neither happens. Without a negative colocation, both stay on one node. If the ASCS avoids the ERS
instead of the other way round, Pacemaker 2 does not move it to the node of the ERS after a failed start.

## When to ignore it

If location constraints keep them apart, or ENSA2 always has a spare node.

## Bad

```crm
primitive ascs SAPInstance params InstanceName=EN2_ASCS00_ascs
primitive ers SAPInstance params InstanceName=EN2_ERS10_ers IS_ERS=true
colocation apart -inf: ers ascs
order ascs-first Optional: ascs:start ers:stop symmetrical=false
```

## Good

```crm
primitive ascs SAPInstance params InstanceName=EN2_ASCS00_ascs
primitive ers SAPInstance params InstanceName=EN2_ERS10_ers IS_ERS=true
colocation apart -5000: ers ascs
order ascs-first Optional: ascs:start ers:stop symmetrical=false
```

## Sources

* SUSE's check 733ED3 in trento-project/checks
* crm_simulate of Pacemaker 2.1.5 and 3.0.0
"""

from hadoctor.finding import Finding, FindingKind, Reach, Severity
from hadoctor.model.pacemaker.completeness import has_all_constraints
from hadoctor.model.pacemaker.constraints import INFINITY
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import ColocatedResources, colocation_pairs
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.rule import Condition, Findings, rule

from ._instances import enqueue_pairs, ties_between

WHY_TOGETHER = "if their node fails, both the locks and their replica will be lost"


@rule(
    "SAP004",
    severity=Severity.WARNING,
    depends_only_on=Reach.REPORTED_STATEMENTS,
    covers=Condition.COLOCATION_OUTWEIGHED,
)
def ascs_ers_colocation(pacemaker: Pacemaker) -> Findings:
    for ascs, ers in enqueue_pairs(pacemaker):
        pair_text = f"ASCS '{ascs.id}' and ERS '{ers.id}'"
        colocation_fix = fix(
            f"colocate '{ers.outermost.id}' with '{ascs.outermost.id}' with the score -5000"
        )
        pairs = ties_between(pacemaker.cached(colocation_pairs), ascs, ers)
        if ascs.outermost is ers.outermost:
            yield Finding(
                f"{pair_text} are in the same group",
                ers.outermost.id_at,
                why=WHY_TOGETHER,
                fix=fix("give each its own group"),
                kind=FindingKind.MISTAKE,
            )
        elif not pairs and pacemaker.cached(ColocatedResources).roles(ascs, ers):
            message = f"{pair_text} always run on the same node: a chain of colocations keeps them together"
            yield Finding(
                message, ers.id_at, why=WHY_TOGETHER, fix=colocation_fix, kind=FindingKind.MISTAKE
            )
        elif (
            not pairs
            and has_all_constraints(pacemaker)
            and not _in_other_colocation(pacemaker, ers)
        ):
            yield Finding(
                f"no colocation keeps {pair_text} apart",
                ers.id_at,
                why="after a failover, both will stay on the same node",
                fix=colocation_fix,
            )
        for pair in pairs:
            element, score = pair.constraint.element, pair.constraint.score_text
            at, score_fix = (
                element.place("score"),
                fix("use the score -5000", set_value(element, "score", "-5000")),
            )
            if pair.score == -INFINITY:
                why = "if only the ERS node is left, the ASCS will stay down or lose its locks"
                yield Finding(
                    f"{pair_text} can never share a node: the score is {score}",
                    at,
                    why=why,
                    fix=score_fix,
                    kind=FindingKind.MISTAKE if len(pacemaker.members) < 3 else FindingKind.ADVICE,
                )
            elif pair.score >= 0:
                yield Finding(
                    f"{pair_text} are not kept apart: the score is {score}",
                    at,
                    why=WHY_TOGETHER,
                    fix=score_fix,
                    kind=FindingKind.MISTAKE,
                )
            elif (
                pair.follower.outermost is ascs.outermost
                and len(pairs) == 1
                and pacemaker.target.before("3.0")
            ):
                message = f"ASCS '{ascs.id}' avoids ERS '{ers.id}', instead of the other way round"
                why = "after a failed start, the ASCS will not move to the ERS node"
                yield Finding(message, pair.follower_member.at, why=why, fix=colocation_fix)


def _in_other_colocation(pacemaker: Pacemaker, ers: Resource) -> bool:
    """Returns whether a negative colocation names the ERS in another way: in a larger set, or by site."""
    return any(
        resource.outermost is ers.outermost
        for colocation in pacemaker.colocations
        if (colocation.score or 0) < 0
        for resource in pacemaker.resources_in(colocation)
    )
