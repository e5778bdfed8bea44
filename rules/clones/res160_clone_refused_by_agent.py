"""# RES160 clone-refused-by-agent

The agent refuses to run with the settings of its clone.

## Why

Some agents check their clone before they do anything else. Those for SQL Server and PostgreSQL (pgsqlms)
need `notify=true`. Those for SAP HANA need one instance on each node and one promoted instance. The classic
SAPHana also needs `clone-max=2`, which is not the default if there is a third node. RES026 checks the same
for DRBD.

The agent of Redis runs without `notify=true`, but a replica that starts before the promotion is then never told
where the primary is. That is a warning.

## When to ignore it

If you have removed the check from your copy of the agent.

## Bad

```crm
primitive ag ocf:mssql:ag params ag_name=orders
clone ags ag meta promotable=true
```

## Good

```crm
primitive ag ocf:mssql:ag params ag_name=orders
clone ags ag meta promotable=true notify=true
```

## Sources

* the agents of SAPHanaSR 0.162.5, SAPHanaSR-angi 1.3.4, mssql-server-ha and PAF 2.3.0
"""

from hadoctor.facts.understood import Understood
from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.clone_requirements import set_meta, unmet_requirements
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.rule import Condition, Findings, Reach, rule
from hadoctor.thing import resources


@rule("RES160", severity=Severity.ERROR)
def clone_refused_by_agent(pacemaker: PacemakerResources, understood: Understood) -> Findings:
    yield from understood.unchecked()
    for service in filter(understood.covers, pacemaker.services):
        clone, metadata = service.clone, service.agent_metadata
        # RES026 checks the clones of DRBD.
        if clone is None or metadata is None or is_agent(service, "ocf:linbit:drbd"):
            continue
        for required, setting, value in unmet_requirements(pacemaker, service):
            name = setting.name if setting else required.name
            actual = f"not '{setting.value}'" if setting else f"but it defaults to {value}"
            yield Finding(
                f"'{clone.id}': {metadata.label} requires {name}={required.allowed_values[0]}, {actual}",
                setting.at if setting else clone.id_at,
                why=required.malfunction or "the agent refuses to run",
                severity=Severity.WARNING if required.malfunction else None,
                causes=Condition.NONE if required.malfunction else Condition.RESOURCE_DOWN,
                fix=set_meta(clone, name, required.allowed_values[0]),
                about=resources(clone.id, service.id),
                reach=Reach.REPORTED_STATEMENTS if setting else Reach.FILE,
            )
