"""# SAP003 instance-names-differ

The parameters of an SAP instance name different instances.

## Why

`InstanceName` holds the SID, the kind and the number of the instance. `START_PROFILE`, `IS_ERS` and the
SAPStartSrv resource in the same group have to agree with it. An ASCS and its ERS need different numbers,
because ports are derived from them and both may run on one node.

## When to ignore it

If the profile is intentionally named after another instance.

## Bad

```crm
primitive ers SAPInstance params InstanceName=EN2_ERS10_ers IS_ERS=true START_PROFILE=/sapmnt/EN2/profile/EN2_ASCS00_ascs
```

## Good

```crm
primitive ers SAPInstance params InstanceName=EN2_ERS10_ers IS_ERS=true START_PROFILE=/sapmnt/EN2/profile/EN2_ERS10_ers
```

## Sources

* ocf_suse_SAPStartSrv(7)
* ocf:heartbeat:SAPInstance of resource-agents 4.12
"""

import re

from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import is_agent, plain
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.rule import Condition, Findings, rule

from ._instances import Instance, enqueue_pairs, instances

WHY = "the agent manages the wrong instance, or fails to start"


@rule("SAP003", severity=Severity.ERROR, causes=Condition.RESOURCE_DOWN)
def instance_names_differ(pacemaker: Pacemaker) -> Findings:
    found = {one.resource: one for one in instances(pacemaker)}
    for one in found.values():
        yield from _parameters(one)
    for group in pacemaker.top:
        inside = {
            plain(found[child].name): found[child] for child in group.children if child in found
        }
        for service in group.children if inside else ():
            name = service.param("InstanceName")
            if name and is_agent(service, "ocf:suse:SAPStartSrv") and name.value not in inside:
                yield _finding(
                    next(iter(inside.values())),
                    name,
                    f"'{service.id}' in its group is for '{name.value}'",
                )
    for ascs, ers in enqueue_pairs(pacemaker):
        if found[ascs].number == found[ers].number:
            why = "they use the same ports, so they cannot run on one node"
            yield _finding(found[ascs], found[ers].name, f"'{ers.id}' has the same number", why)


def _parameters(one: Instance) -> Findings:
    profile, flag = one.resource.param("START_PROFILE"), one.resource.param("IS_ERS")
    named = re.match(r"[A-Z][A-Z0-9]{2}_[A-Z]+[0-9]{2}_", plain(profile).rpartition("/")[2])
    if profile and named and not plain(one.name).startswith(named[0]):
        yield _finding(one, profile, f"START_PROFILE is for '{named[0][:-1]}'")
    if flag and values.boolean(plain(flag)) and one.kind != "ERS":
        why = "the agent marks the wrong node as the one with the copy of the locks"
        yield _finding(one, flag, f"IS_ERS is '{flag.value}'", why)


def _finding(one: Instance, setting: Setting, but: str, why: str = WHY) -> Finding:
    message = f"'{one.resource.id}' is the instance '{one.name.value}', but {but}"
    return Finding(message, setting.at, (Note(one.name.at, "the instance"),), why=why)
