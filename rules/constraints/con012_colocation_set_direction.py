"""# CON012 colocation-set-direction

In a colocation of three or more resources, the one that starts first depends on those that start later.

## Why

`colocation id inf: A B` makes A follow B. With a third resource it becomes a set, and the direction is
reversed: in `A B C`, B follows A and C follows B. So adding a resource to a colocation of two silently
reverses the first pair. If a mandatory order first starts the resource that should follow, the direction is
wrong: the base stops when the resource on top of it cannot run.

## When to ignore it

If you want this direction.

## Bad

```crm
primitive ip IPaddr2 params ip=10.0.0.9
primitive db Dummy
primitive web Dummy
colocation together inf: web db ip
order in-turn Mandatory: ip db web
```

## Good

```crm
primitive ip IPaddr2 params ip=10.0.0.9
primitive db Dummy
primitive web Dummy
colocation together inf: ip db web
order in-turn Mandatory: ip db web
```

## Sources
* Pacemaker Explained, "Colocating Sets of Resources"
* crm_simulate of 2.1.5
"""

from hadoctor.finding import Finding, Fix, Note, Severity
from hadoctor.model.pacemaker.constraints import Colocation
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.relations import (
    ConstraintGraphs,
    constraint_pairs,
    is_colocated_with,
    starts_before,
)
from hadoctor.model.pacemaker.services import member_resources
from hadoctor.model.pacemaker.values import INFINITY
from hadoctor.rule import Findings, rule


@rule("CON012", severity=Severity.WARNING)
def colocation_set_direction(pacemaker: Pacemaker) -> Findings:
    with_sets = [
        colocation
        for colocation in pacemaker.colocations
        if colocation.sets and colocation.score == INFINITY
    ]
    if not with_sets or not pacemaker.orders:
        return
    order_graph, colocation_graph = (
        pacemaker.cached(ConstraintGraphs).mandatory,
        pacemaker.cached(ConstraintGraphs).mandatory_colocations,
    )
    for colocation in with_sets:
        for dependent, primary in constraint_pairs(colocation):
            dependents, primaries = (
                member_resources(pacemaker, dependent),
                member_resources(pacemaker, primary),
            )
            if len(dependents) != 1 or len(primaries) != 1 or dependents[0] is primaries[0]:
                continue
            if starts_before(order_graph, dependents[0], primaries[0]) is not True:
                continue
            if is_colocated_with(colocation_graph, primaries[0], dependents[0]) is not False:
                continue
            yield Finding(
                f"reversed colocation set: '{dependent.name}' follows '{primary.name}' but starts first",
                dependent.at,
                (Note(primary.at, f"'{dependent.name}' follows this one"),),
                why=f"'{dependent.name}' stops where '{primary.name}' cannot run: in a set, the later"
                " resource follows the earlier one",
                fix=_reverse_fix(colocation),
            )
            break


def _reverse_fix(colocation: Colocation) -> Fix:
    """Returns a fix that reverses the resources of the set. With several sets, the fix has no edits."""
    title = "reverse the set"
    if len(colocation.sets) != 1:
        return fix(title)
    references = list(colocation.sets[0].element.all("resource_ref"))
    edits = [
        set_value(reference, "id", opposite.id)
        for reference, opposite in zip(references, reversed(references), strict=True)
        if reference is not opposite
    ]
    return fix(title, *edits)
