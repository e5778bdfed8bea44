"""# SAP001 takeover-blocked

The stickiness of an address or load balancer delays the takeover of a failed HANA primary.

## Why

The agent asks for a takeover with small scores: 5 for a failed primary, 100 for a secondary in sync.
Resources that are colocated with the primary add a share of their stickiness to its score, and the share
grows with the score of the colocation. With `inf`, or with a second sticky member in the group, the failed
primary wins: the cluster stops it and starts it again on the same node. Only in that start does the agent
lower the score to -9000, and the takeover begins.

Use a score of 2000 (4000 for a group), and `resource-stickiness=0` for all members after the first. The
loss of a whole node leads to a takeover in any case.

## When to ignore it

If you prefer a local restart. Say so with `PREFER_SITE_TAKEOVER=false`.

## Bad

```crm
primitive hana ocf:suse:SAPHana params SID=HA1 InstanceNumber=10
clone hanas hana meta promotable=true
primitive vip IPaddr2 params ip=10.0.0.9
colocation with-primary inf: vip hanas:Promoted
rsc_defaults resource-stickiness=1000
```

## Good

```crm
primitive hana ocf:suse:SAPHana params SID=HA1 InstanceNumber=10
clone hanas hana meta promotable=true
primitive vip IPaddr2 params ip=10.0.0.9
colocation with-primary 2000: vip hanas:Promoted
rsc_defaults resource-stickiness=1000
```

## Sources

* SAPHanaSR_basic_cluster(7), and the monitor and start actions of SAPHana 0.152 to 0.162 and of SAPHanaController 1.3
* crm_simulate of Pacemaker 2.1.5 and 3.0.0
"""

from itertools import accumulate

from hadoctor.finding import Finding, Reach, Severity
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.model.pacemaker.constraints import INFINITY
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import ConstraintPair, colocation_pairs
from hadoctor.model.pacemaker.resources import Resource, stickiness
from hadoctor.model.pacemaker.sap_hana import HANA_AGENTS
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.phrase import quoted
from hadoctor.rule import Findings, rule

MARGIN = 95
"""The promotion score of a secondary in sync, minus that of a primary whose monitor has failed."""


@rule("SAP001", severity=Severity.WARNING, depends_only_on=Reach.REPORTED_STATEMENTS)
def takeover_blocked(pacemaker: Pacemaker) -> Findings:
    by_database: dict[Resource, list[tuple[int, ConstraintPair]]] = {}
    for pair in pacemaker.cached(colocation_pairs):
        if pair.score > 0 and is_promoted(pair.leader_member.role) and _has_influence(pair):
            by_database.setdefault(pair.leader.outermost, []).append(
                (_promotion_bonus(pacemaker, pair), pair)
            )
    for database in pacemaker.services:
        prefers_takeover = setting_text(database.param("PREFER_SITE_TAKEOVER")).lower() not in (
            "false",
            "no",
            "0",
            "never",
        )
        if not is_agent(database, *HANA_AGENTS) or not prefers_takeover:
            continue
        bonuses = by_database.get(database.outermost, [])
        if sum(bonus for bonus, _ in bonuses) >= MARGIN:
            yield _takeover_finding(max(bonuses, key=lambda entry: entry[0])[1])


def _has_influence(pair: ConstraintPair) -> bool:
    """Returns whether the colocated resource affects the placement of the database. Its meta attribute
    `critical` is the default for the constraint's `influence`."""
    influence = pair.constraint.element.get("influence") or setting_text(
        pair.follower.meta("critical")
    )
    return not pair.follower.clone and values.boolean(influence) is not False


def _promotion_bonus(pacemaker: Pacemaker, pair: ConstraintPair) -> int:
    """Returns what the colocated resource adds to the promotion score of its node.

    Pacemaker 2.1.5 and 3.0.0, the tested releases, both count the resource's stickiness twice, but weigh
    the members of a group differently. For other releases before 3.0, the lower result is used."""

    def share(value: int) -> int:
        # The value times score/INFINITY, rounded, but at least 1.
        return max(1, (value * pair.score + INFINITY // 2) // INFINITY) if value > 0 else 0

    # The stickiness of each member of the group, or of the single resource.
    scores = stickiness(pair.follower) or [0]
    bonus_in_2_1 = share(scores[0]) + sum(scores[1:])
    bonus_in_3_0 = sum(map(share, accumulate(reversed(scores))))
    if pacemaker.target.release == (2, 1, 5):
        return 2 * bonus_in_2_1
    return 2 * (bonus_in_3_0 if pacemaker.target.since("3.0") else min(bonus_in_2_1, bonus_in_3_0))


def _takeover_finding(pair: ConstraintPair) -> Finding:
    element, scores = pair.constraint.element, stickiness(pair.follower)
    later = [
        member.id
        for member, score in zip(pair.follower.children[1:], scores[1:], strict=True)
        if score > 1
    ]
    # The advised score is 2000, or 4000 for a group. If it is that low already, the stickiness has to go.
    if pair.score > 4000:
        remedy = fix("use the score 2000", set_value(element, "score", "2000"))
    else:
        remedy = fix(f"set resource-stickiness=0 for {quoted(later or [pair.follower.id])}")
    return Finding(
        f"'{pair.follower.id}' delays a takeover of '{pair.leader.id}':"
        f" stickiness {' + '.join(map(str, scores))} with colocation score {pair.constraint.score_text}",
        element.place("score"),
        why="when the database fails, its node still scores higher than the secondary,"
        " so the cluster will first try to restart it there",
        fix=remedy,
    )
