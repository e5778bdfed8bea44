"""# RES002 missing-required-parameter

A resource lacks a parameter that its agent requires.

## Why

The agent reports "not configured", and Pacemaker then does not run the resource on any node. The shell only
warns, and not if the commit is forced. For a fence device, only the address and the user name are checked, and
only if it has any parameter of its agent.

## When to ignore it

If your version of the agent does not require the parameter.

## Bad

```crm
primitive vip IPaddr2 op monitor interval=10s
```

## Good

```crm
rsc_template web Filesystem params fstype=xfs
primitive vip IPaddr2 params ip=10.0.0.9 op monitor interval=10s
primitive fs @web params device=/dev/vg/data directory=/srv
```

## Sources
* the meta-data of the agents: resource-agents 3.9 to 4.18, Pacemaker 2.1.5, drbd-utils 9.22
"""

from hadoctor.facts.understood import Understood
from hadoctor.finding import Finding, Reach, Severity
from hadoctor.model.pacemaker import agent_history
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.misspellings import is_modified_copy
from hadoctor.model.pacemaker.resources import Resource, has_dangling_reference
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.phrase import AGENT_ERROR, quoted
from hadoctor.rule import Condition, Findings, Trait, rule
from hadoctor.thing import resources


@rule(
    "RES002",
    severity=Severity.ERROR,
    causes=Condition.RESOURCE_DOWN | Condition.FENCING_BROKEN,
    depends_only_on=Reach.STATEMENT,
    traits=Trait.MISSING_PARAMETER,
)
def missing_required_parameter(pacemaker: PacemakerResources, understood: Understood) -> Findings:
    yield from understood.unchecked()
    for resource in filter(understood.covers, pacemaker.primitives):
        agent = resource.agent
        if agent is None or resource.agent_metadata is None:
            continue
        # The meta-data of a known agent do not apply to a site's own, changed copy of it.
        if is_modified_copy(resource.agent_metadata, resource.own_params.names()):
            continue
        # Examples often leave out all that a fence device needs to log in.
        names = resource.own_params.names()
        if resource.is_fencing and all(name.startswith("pcmk_") for name in names):
            continue
        needed = agent_history.required_parameters(agent.class_, agent.provider or "", agent.type)
        missing = [name for name in needed if not _has_parameter(resource, agent.type, name)]
        if missing and not any(
            has_dangling_reference(holder) for holder in resource.self_and_ancestors
        ):
            yield Finding(
                f"'{resource.id}': {resource.agent_metadata.label} requires {quoted(missing, len(missing))}",
                resource.agent_at,
                why=AGENT_ERROR,
                severity=Severity.WARNING if resource.agent_metadata.is_presumed_copy else None,
                fix=fix("add " + " ".join(f"{name}=…" for name in missing)),
                about=resources(resource.id),
            )


def _has_parameter(resource: Resource, agent: str, name: str) -> bool:
    """Returns whether the resource, or one that contains it, sets the parameter under its current or its
    former name."""
    former = agent_history.FORMER_NAMES.get((agent, name), name)
    names = (name, *agent_history.FENCE_LOGIN[name]) if resource.is_fencing else (name, former)
    return any(
        known in holder.own_params for holder in resource.self_and_ancestors for known in names
    )
