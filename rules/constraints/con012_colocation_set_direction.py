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

from hadoctor.finding import Finding, Fix, Note, Reach, Severity
from hadoctor.model.pacemaker.constraints import Constraint
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import reversed_colocations
from hadoctor.rule import Findings, rule


@rule("CON012", severity=Severity.WARNING, depends_only_on=Reach.REPORTED_STATEMENTS)
def colocation_set_direction(pacemaker: Pacemaker) -> Findings:
    reported = set()
    for colocation, _, _, dependent, primary in reversed_colocations(pacemaker):
        if colocation.sets and colocation not in reported:
            reported.add(colocation)
            yield Finding(
                f"reversed colocation set: '{dependent.name}' follows '{primary.name}' but starts first",
                dependent.at,
                (Note(primary.at, f"'{dependent.name}' follows this one"),),
                why=f"'{dependent.name}' stops where '{primary.name}' cannot run: in a set, the later"
                " resource follows the earlier one",
                fix=_reverse_fix(colocation),
            )


def _reverse_fix(colocation: Constraint) -> Fix:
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
