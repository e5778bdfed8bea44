"""# CON162 stickiness-outweighs-colocation

The stickiness of a resource outweighs the score of its colocation.

## Why

A running resource moves only if another node scores higher than its stickiness, and the stickiness of a
group is the sum of its members. A weaker colocation applies when the resource starts, but never moves it.
Two resources that should avoid each other then stay together after a failover; one that should follow
another stays behind.

## When to ignore it

If the colocation is only meant for the first placement.

## Bad

```crm
primitive a Dummy
primitive b Dummy
primitive c Dummy
group both b c
colocation apart -5000: both a
rsc_defaults resource-stickiness=3000
```

## Good

```crm
primitive a Dummy
primitive b Dummy
primitive c Dummy
group both b c
colocation apart -5000: both a
rsc_defaults resource-stickiness=1000
```

## Sources

* crm_simulate of Pacemaker 2.1.5 and 3.0.0
"""

from hadoctor.finding import Finding, Reach, Severity
from hadoctor.model.pacemaker.constraints import INFINITY
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import colocation_pairs
from hadoctor.model.pacemaker.resources import stickiness
from hadoctor.rule import Condition, Findings, rule


@rule(
    "CON162",
    severity=Severity.WARNING,
    depends_only_on=Reach.REPORTED_STATEMENTS,
    finds=Condition.COLOCATION_OUTWEIGHED,
)
def stickiness_outweighs_colocation(pacemaker: Pacemaker) -> Findings:
    # Only a finite score other than 0 can be outweighed.
    if all(abs(colocation.score or 0) in (0, INFINITY) for colocation in pacemaker.colocations):
        return
    pairs = pacemaker.cached(colocation_pairs)
    totals = {top: min(sum(stickiness(top)), INFINITY) for top in pacemaker.top_level_resources}
    mandatory_followers = {pair.follower.outermost for pair in pairs if pair.score == INFINITY}
    seen = set()
    for pair in pairs:
        follower, leader, score = pair.follower.outermost, pair.leader.outermost, abs(pair.score)
        total = totals[follower]
        if (
            follower.clone
            or follower in mandatory_followers
            # With equal scores, a resource stays behind, but it does leave a resource that it avoids.
            or not (0 < score < total or 0 < pair.score == total)
            or pair.constraint in seen
        ):
            continue
        # Pacemaker adds the follower's stickiness, times score / INFINITY, to the leader's score for that
        # node. If that exceeds the leader's own stickiness, the leader moves.
        if not leader.clone and totals[leader] * INFINITY < total * score:
            continue  # The other resource moves instead.
        seen.add(pair.constraint)
        # The total is not in the message, as it can differ between the readings of a template.
        amount = "INFINITY" if total == INFINITY else str(total)
        amount += f" (the sum of {len(follower.children)} members)" if follower.children[1:] else ""
        effect = (
            f"it stays behind when '{leader.id}' moves"
            if pair.score > 0
            else f"once it shares a node with '{leader.id}', it stays there"
        )
        yield Finding(
            f"the stickiness of '{follower.id}' outweighs the colocation score {pair.score}",
            pair.constraint.element.place("score"),
            why=f"with a stickiness of {amount}, {effect}",
            severity=Severity.INFO if total == INFINITY else None,
            fix=fix(f"lower the stickiness of '{follower.id}' to less than {score} in total"),
        )
