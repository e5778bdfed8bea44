"""# RES011 unique-parameter-conflict

Two resources of the same agent have the same value for a parameter that must be unique.

## Why

Both manage the same object: an address, a DRBD resource, a PID file. Each finds it running where the other
one started it, and when one stops, the other one loses it.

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

from collections.abc import Iterator

from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker.agent_info import agent_metadata, is_passive
from hadoctor.model.pacemaker.floating_addresses import FloatingAddress
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.phrase import quoted
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import resources

IDENTIFYING = frozenset(
    {"ip", "drbd_resource", "pool", "volgrpname", "elastic_ip", "secondary_private_ip"}
)
"""Parameters that identify an object outside the cluster: two equal values mean the same object."""
NODE_LOCAL = frozenset({"reader_attribute", "tomcat_name", "slapd", "services", "name"})
"""Parameters that agents declare unique although equal values on different nodes are normal."""
Holder = tuple[Resource, Setting]
"""A resource, and its setting of the unique parameter."""


@rule(
    "RES011",
    severity=Severity.ERROR,
    causes=Condition.RESOURCE_DOWN,
    explains=Condition.VIP_USED_TWICE,
)
def unique_parameter_conflict(pacemaker: Pacemaker) -> Findings:
    for agent, name, holders in _find_conflicts(pacemaker):
        (_, setting), *others = holders
        # Only values that identify an object are quoted in the message.
        value = f" '{setting.value}'" if name in IDENTIFYING else ""
        yield Finding(
            f"{quoted([resource.id for resource, _ in holders])} have the same {name}{value}",
            others[-1][1].at,
            tuple(Note(held.at, f"'{resource.id}'") for resource, held in holders[:-1]),
            why=f"both manage the same thing: {agent} requires different values"
            if len(holders) == 2
            else f"all manage the same thing: {agent} requires different values",
            severity=None if name in IDENTIFYING else Severity.WARNING,
            about=resources(*(resource.id for resource, _ in holders)),
        )


def _find_conflicts(pacemaker: Pacemaker) -> Iterator[tuple[str, str, list[Holder]]]:
    """Yields the agent, the name of a unique parameter, and the resources that share one value of it."""
    by_value: dict[tuple[str, str, str], list[Holder]] = {}
    for resource in pacemaker.services:
        agent = agent_metadata(resource)
        if agent is None or is_passive(resource) or _is_isolated(resource):
            continue
        for parameter in agent.parameters.values():
            if not parameter.unique or parameter.name in NODE_LOCAL:
                continue
            setting = resource.param(parameter.name)
            if (
                setting is not None
                and setting.value
                and not _depends_on_rule(resource, parameter.name)
            ):
                key = agent.name, parameter.name, setting.value
                by_value.setdefault(key, []).append((resource, setting))
    for (agent_name, name, _), holders in by_value.items():
        if len({resource.id for resource, _ in holders}) > 1:
            yield agent_name, name, holders


def _depends_on_rule(resource: Resource, name: str) -> bool:
    return any(owner.own_params.depends_on_rule(name) for owner in resource.self_and_ancestors)


def _is_isolated(resource: Resource) -> bool:
    """Returns whether a second copy of the address is intended: on a real server behind an LVS director, or
    in a network namespace of its own."""
    agent = resource.agent
    if agent is None or agent.type != "IPaddr2":
        return False
    return (
        FloatingAddress(resource).is_lvs_real_server
        or resource.param("network_namespace") is not None
    )
