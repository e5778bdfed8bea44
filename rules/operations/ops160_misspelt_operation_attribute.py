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

from hadoctor.finding import Finding, FindingKind, Occurrence, Reach, Severity
from hadoctor.model.pacemaker import options
from hadoctor.model.pacemaker.agent_history import accepts_parameter
from hadoctor.model.pacemaker.edits import fix, rename
from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.phrase import did_you_mean, quoted
from hadoctor.rule import Condition, Findings, rule
from hadoctor.spelling import suggest
from hadoctor.thing import resources


@rule(
    "OPS160",
    severity=Severity.WARNING,
    reports=FindingKind.MISTAKE,
    covers=Condition.OPTION_MISSING,
    depends_only_on=Reach.WORD,
)
def misspelt_operation_attribute(pacemaker: PacemakerResources) -> Findings:
    # For each pair of a misspelt and a correct name, the settings that have it, with their resources.
    misspelt: dict[tuple[str, str], dict[Setting, Resource]] = {}
    unfixable = set()
    for resource in pacemaker.primitives:
        for operation in resource.operations:
            for setting in (*operation.params.all, *operation.meta.all):
                meant = _suggest_attribute(pacemaker, resource, setting.name)
                if meant is None:
                    continue
                misspelt.setdefault((setting.name, meant), {}).setdefault(setting, resource)
                # Renaming only helps on an `op` line of crm text, where the name decides whether a setting
                # is an attribute of the operation. In an explicit list of name-value pairs, the setting
                # would stay in that list under its new name.
                in_explicit_list = (
                    pacemaker.notation != "crm" or "op_params" in operation.element.whole.text
                )
                existing = operation.element.attributes.get(meant)
                if in_explicit_list or (existing is not None and existing.is_in_text):
                    unfixable.add(setting)
    for (name, meant), owners in misspelt.items():
        first_setting, *others = owners
        ids = [*dict.fromkeys(resource.id for resource in owners.values())]
        edits = (None if setting in unfixable else rename(setting, meant) for setting in owners)
        yield Finding(
            f"{quoted(ids)}: unknown operation attribute '{name}'{did_you_mean(meant)}",
            first_setting.name_at,
            tuple(Occurrence(other.name_at, "this one, too") for other in others),
            why="it has no effect",
            fix=fix(f"set {meant} on the operation instead", *edits),
            about=resources(*ids),
        )


def _suggest_attribute(pacemaker: Pacemaker, resource: Resource, name: str) -> str | None:
    """Returns the operation attribute that `name` is probably a misspelling of, or None."""
    # A name that any release of Pacemaker, or the agent, knows is not a misspelling.
    if options.definitions_in_all_releases(Place.OPERATION, name) or (
        resource.agent_metadata and accepts_parameter(resource.agent_metadata, name)
    ):
        return None
    plain_name = name.lower().replace("_", "-")
    known = options.names(Place.OPERATION, pacemaker.target)
    return (
        plain_name
        if plain_name in known
        # A short name may have only one typo, a longer one two.
        else suggest(plain_name, known, distance=1 if len(name) < 7 else 2)
    )
