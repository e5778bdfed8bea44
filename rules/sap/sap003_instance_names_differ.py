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
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import Setting, setting_text
from hadoctor.rule import Condition, Findings, Reach, rule

from ._instances import Instance, enqueue_pairs, sap_instances

WHY = "the agent will manage the wrong instance, or fail to start it"


@rule(
    "SAP003",
    severity=Severity.ERROR,
    causes=Condition.RESOURCE_DOWN,
    depends_only_on=Reach.REPORTED_STATEMENTS,
)
def instance_names_differ(pacemaker: Pacemaker) -> Findings:
    by_resource = {instance.resource: instance for instance in sap_instances(pacemaker)}
    for instance in by_resource.values():
        yield from _check_parameters(instance)
    for group in pacemaker.top_level_resources:
        in_group = {
            setting_text(by_resource[child].name): by_resource[child]
            for child in group.children
            if child in by_resource
        }
        if not in_group:
            continue
        for service in group.children:
            name = service.param("InstanceName")
            if name and is_agent(service, "ocf:suse:SAPStartSrv") and name.value not in in_group:
                yield _mismatch_finding(
                    next(iter(in_group.values())),
                    name,
                    f"'{service.id}' in its group is for '{name.value}'",
                )
    for ascs, ers in enqueue_pairs(pacemaker):
        if {ascs, ers} <= by_resource.keys() and by_resource[ascs].number == by_resource[
            ers
        ].number:
            why = "they use the same ports, so they cannot run on one node"
            yield _mismatch_finding(
                by_resource[ascs], by_resource[ers].name, f"'{ers.id}' has the same number", why
            )


def _check_parameters(instance: Instance) -> Findings:
    profile, is_ers = instance.resource.param("START_PROFILE"), instance.resource.param("IS_ERS")
    match = re.match(r"[A-Z][A-Z0-9]{2}_[A-Z]+[0-9]{2}_", setting_text(profile).rpartition("/")[2])
    if profile and match and not setting_text(instance.name).startswith(match[0]):
        yield _mismatch_finding(instance, profile, f"START_PROFILE is for '{match[0][:-1]}'")
    if is_ers and values.boolean(setting_text(is_ers)) and instance.kind != "ERS":
        why = "the agent marks the wrong node as the one with the replicated locks"
        yield _mismatch_finding(instance, is_ers, f"IS_ERS is '{is_ers.value}'", why)


def _mismatch_finding(
    instance: Instance, setting: Setting, conflict: str, why: str = WHY
) -> Finding:
    message = f"'{instance.resource.id}' is the instance '{instance.name.value}', but {conflict}"
    return Finding(message, setting.at, (Note(instance.name.at, "the instance"),), why=why)
