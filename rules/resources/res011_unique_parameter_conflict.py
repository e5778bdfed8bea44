"""# RES011 unique-parameter-conflict

Two resources manage the same thing, or have the same value for a parameter that must be unique.

## Why

Both manage the same object: an address, a DRBD resource, a volume, a mount point, an export or its `fsid`,
an iSCSI unit, a probe port, a PID file. Each finds it running where the other one started it, and when one
stops, the other one loses it.

Things that each node has, such as a mount point, are reported only if the two resources run together, or if
no constraint can keep them apart. Other parameters that the agent's meta-data call unique give a warning.

## When to ignore it

If the two never run at the same time or on the same node.

## Bad

```crm
primitive vip1 IPaddr2 params ip=10.0.0.9 cidr_netmask=24
primitive vip2 IPaddr2 params ip=10.0.0.9 cidr_netmask=32
```

## Good

```crm
primitive vip1 IPaddr2 params ip=10.0.0.9 cidr_netmask=24
primitive vip2 IPaddr2 params ip=10.0.0.10 cidr_netmask=24
primitive director IPaddr2 params ip=10.0.0.11 cidr_netmask=24
primitive real IPaddr2 params ip=10.0.0.11 cidr_netmask=32 nic=lo lvs_support=true
```

## Sources
* the meta-data of the agents: `unique`
"""

from hadoctor.finding import Finding, FindingKind, Note, Reach, Severity
from hadoctor.model.pacemaker.identities import LOCAL_DEVICE, shared_things
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import quoted
from hadoctor.rule import Condition, Findings, Trait, rule
from hadoctor.thing import resources


@rule(
    "RES011",
    severity=Severity.ERROR,
    depends_only_on=Reach.REPORTED_STATEMENTS,
    causes=Condition.RESOURCE_DOWN,
    explains=Condition.VIP_USED_TWICE,
    traits=Trait.CONTRADICTION,
)
def unique_parameter_conflict(pacemaker: Pacemaker) -> Findings:
    shared = pacemaker.cached(shared_things)
    certain = {holders[-1][1].at for identity, holders in shared if identity}
    declared_unique = {holders[-1][1].at for identity, holders in shared if not identity}
    for identity, holders in shared:
        at = holders[-1][1].at
        # RES035 reports devices. A parameter that the agent also declares unique gets one finding.
        if identity is LOCAL_DEVICE or (identity and at in declared_unique):
            continue
        first, setting = holders[0]
        ids = [resource.id for resource, _ in holders]
        # Only values that identify an object are quoted in the message.
        value = f" '{setting.value}'" if identity else ""
        agent = first.agent.name if first.agent else ""
        thing = identity.thing if identity else f"thing: {agent} requires different values"
        yield Finding(
            f"{quoted(ids)} have the same {setting.name}{value}",
            at,
            tuple(Note(held.at, f"'{resource.id}'") for resource, held in holders[:-1]),
            why=f"{'both' if len(holders) == 2 else 'all'} manage the same {thing}",
            severity=None if identity else Severity.WARNING,
            about=resources(*ids),
            kind=FindingKind.MISTAKE if at in certain else FindingKind.ADVICE,
        )
