"""# RES161 wrong-kind-of-clone

A clone is promotable although its agent cannot be promoted, or an agent is not in the kind of clone that it
needs.

## Why

Pacemaker promotes only the instances of a promotable clone, and only agents with the action `promote`
support that. SAP HANA has two or three clones, which are easy to mix up: only the one with SAPHana or
SAPHanaController is promotable. RES026 checks the clone of DRBD.

## When to ignore it

If your version of the agent can be promoted.

## Bad

```crm
primitive topology ocf:suse:SAPHanaTopology params SID=HA1 InstanceNumber=10
clone topologies topology meta promotable=true
```

## Good

```crm
primitive topology ocf:suse:SAPHanaTopology params SID=HA1 InstanceNumber=10
clone topologies topology meta interleave=true
```

## Sources

* the meta-data of the agents
* crm_simulate of Pacemaker 2.1.5 and 3.0.0
"""

from hadoctor.facts.understood import Understood
from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.clone_requirements import set_meta
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.rule import Condition, Findings, Reach, rule
from hadoctor.thing import resources


@rule(
    "RES161",
    severity=Severity.ERROR,
    explains=Condition.NOT_PROMOTABLE,
    covers=Condition.NOT_PROMOTABLE,
)
def wrong_kind_of_clone(pacemaker: PacemakerResources, understood: Understood) -> Findings:
    yield from understood.unchecked()
    for top in filter(understood.covers, pacemaker.top_level_resources):
        primitives = list(top.primitives())
        if top.promotable and primitives and all(map(_cannot_be_promoted, primitives)):
            setting = top.own_meta.get("promotable")
            yield Finding(
                f"'{top.id}' is promotable, but the agent of '{primitives[0].id}' cannot be promoted",
                setting.at if setting else top.id_at,
                why="the agent has no promote action",
                fix=fix("make it an ordinary clone"),
                about=resources(top.id),
                reach=Reach.REPORTED_STATEMENTS,
            )
        for primitive in primitives:
            if _lacks_clone(pacemaker, primitive):
                kind = primitive.agent_traits.required_clone_kind
                yield Finding(
                    f"'{primitive.id}' is not in a {kind}, which its agent requires",
                    (primitive.clone or primitive).id_at,
                    why="it runs on one node only"
                    if kind == "clone"
                    else "no instance will be promoted",
                    fix=set_meta(top, "promotable", "true")
                    if top.kind == "clone"
                    else fix(f"put it in a {kind}"),
                    about=resources(top.id, primitive.id),
                )


def _cannot_be_promoted(resource: Resource) -> bool:
    metadata = resource.agent_metadata
    # An agent that only has the name of a known one may have been changed in any way.
    return metadata is not None and not metadata.is_presumed_copy and not metadata.promotable


def _lacks_clone(pacemaker: Pacemaker, resource: Resource) -> bool:
    kind = resource.agent_traits.required_clone_kind
    # RES026 checks the clones of DRBD.
    if not kind or is_agent(resource, "ocf:linbit:drbd"):
        return False
    if resource.clone is None:
        # In an incomplete configuration, the clone may be in the part that is missing.
        return pacemaker.is_complete
    return kind == "promotable clone" and resource.promotable is False
