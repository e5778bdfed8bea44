"""# SAP002 hana-ids-differ

The agents of a HANA database do not have the same SID and instance number.

## Why

SAPHanaTopology writes the state of each node to attributes that are named after the SID. SAPHana and
SAPHanaController read them, and cannot manage the database without them. The instance number is part of
paths, so `3` is not the same as `03`.

## When to ignore it

Never.

## Bad

```crm
primitive hana ocf:suse:SAPHana params SID=HA1 InstanceNumber=10
clone hanas hana meta promotable=true
primitive topology ocf:suse:SAPHanaTopology params SID=HA2 InstanceNumber=10
clone topologies topology
```

## Good

```crm
primitive hana ocf:suse:SAPHana params SID=HA1 InstanceNumber=10
clone hanas hana meta promotable=true
primitive topology ocf:suse:SAPHanaTopology params SID=HA1 InstanceNumber=10
clone topologies topology
```

## Sources

* the agents of SAPHanaSR 0.162.5 and SAPHanaSR-angi 1.3.4
"""

from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.sap_hana import HANA_AGENTS
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.rule import Condition, Findings, Reach, rule
from hadoctor.thing import resources

ID_PARAMETERS = ("SID", "InstanceNumber")
TOPOLOGY, FILESYSTEM = "ocf:suse:SAPHanaTopology", "ocf:suse:SAPHanaFilesystem"
WHY = "the cluster cannot manage the database"


@rule("SAP002", severity=Severity.ERROR, causes=Condition.RESOURCE_DOWN)
def hana_ids_differ(pacemaker: Pacemaker) -> Findings:
    databases = {
        _sid(service): service for service in pacemaker.services if is_agent(service, *HANA_AGENTS)
    }
    for agent in (TOPOLOGY, FILESYSTEM):
        helpers = {
            _sid(service): service for service in pacemaker.services if is_agent(service, agent)
        }
        unmatched = (helper for sid, helper in helpers.items() if sid not in databases)
        for sid, database in databases.items():
            helper = helpers.get(sid) or next(unmatched, None)
            if helper is not None:
                yield from _compare_ids(database, helper)
            elif agent == TOPOLOGY and pacemaker.is_complete:
                message = f"'{database.id}' has no SAPHanaTopology resource with the same SID"
                yield Finding(message, database.id_at, why=WHY)
    for database in databases.values():
        number = database.param("InstanceNumber")
        if number and setting_text(number).isdecimal() and len(setting_text(number)) != 2:
            message = f"'{database.id}': InstanceNumber must have two digits, not '{number.value}'"
            yield Finding(message, number.at, reach=Reach.STATEMENT, why=WHY)


def _sid(resource: Resource) -> str:
    return setting_text(resource.param("SID")).upper()


def _compare_ids(database: Resource, helper: Resource) -> Findings:
    for name in ID_PARAMETERS:
        setting, other = database.param(name), helper.param(name)
        if setting and other and setting_text(setting).upper() != setting_text(other).upper():
            yield Finding(
                f"{name} is '{setting.value}' for '{database.id}', but '{other.value}' for '{helper.id}'",
                setting.at,
                (Note(other.at, f"'{helper.id}'"),),
                why=WHY,
                about=resources(database.id, helper.id),
                reach=Reach.REPORTED_STATEMENTS,
            )
