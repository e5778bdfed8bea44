"""# OPS160 misspelt-operation-attribute

An attribute of an operation is misspelt.

## Why

The crm shell stores an unknown attribute as a parameter of the operation, without an error. The agent
ignores it, and Pacemaker uses the default: `timout=40` leaves the timeout at 20 seconds.

## When to ignore it

If your own agent has a parameter with this name.

## Bad

```crm
primitive app Dummy op monitor interval=20 timout=40 on_fail=fence
```

## Good

```crm
primitive app Dummy op monitor interval=20 timeout=40 on-fail=fence
```

## Sources

* crmsh 4.4.1
* crm_simulate of Pacemaker 2.1.5 and 3.0.0
"""

from hadoctor.finding import Finding, Note, Reach, Severity
from hadoctor.model.pacemaker import options
from hadoctor.model.pacemaker.agent_history import takes
from hadoctor.model.pacemaker.edits import fix, rename
from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pacemaker.pacemaker import EachResource, Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.phrase import did_you_mean, quoted
from hadoctor.rule import Findings, rule
from hadoctor.source import suggest
from hadoctor.thing import resources


@rule("OPS160", severity=Severity.WARNING, covers=("OPS001", "OPS002", "OPS005"), reach=Reach.WORD)
def misspelt_operation_attribute(pacemaker: EachResource) -> Findings:
    found: dict[tuple[str, str], dict[Setting, Resource]] = {}
    manual = set()
    for resource in pacemaker.primitives:
        for operation in resource.operations:
            for setting in (*operation.params.all, *operation.meta.all):
                meant = _meant(pacemaker, resource, setting.name)
                if meant is None:
                    continue
                found.setdefault((setting.name, meant), {}).setdefault(setting, resource)
                # In an explicit list, the right name would still be a parameter.
                listed = pacemaker.notation != "crm" or "op_params" in operation.element.whole.text
                there = operation.element.attributes.get(meant)
                if listed or (there is not None and there.written):
                    manual.add(setting)
    for (name, meant), owners in found.items():
        first, *others = owners
        ids = [*dict.fromkeys(one.id for one in owners.values())]
        edits = (None if owner in manual else rename(owner, meant) for owner in owners)
        yield Finding(
            f"{quoted(ids)}: unknown operation attribute '{name}'{did_you_mean(meant)}",
            first.name_at,
            tuple(Note(one.name_at, "this one, too") for one in others),
            why="it has no effect",
            fix=fix(f"set {meant} on the operation instead", *edits),
            about=resources(*ids),
        )


def _meant(pacemaker: Pacemaker, resource: Resource, name: str) -> str | None:
    if options.rows(Place.OPERATION, name) or (resource.facts and takes(resource.facts, name)):
        return None
    plain_name = name.lower().replace("_", "-")
    known = options.names(Place.OPERATION, pacemaker.target)
    return (
        plain_name
        if plain_name in known
        else suggest(plain_name, known, distance=1 if len(name) < 7 else 2)
    )
