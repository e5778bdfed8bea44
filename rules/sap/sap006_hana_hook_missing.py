"""# SAP006 hana-hook-missing

HANA has no hook that tells the cluster when the replication fails, or the script of that hook does not exist.

## Why

With the hook for `srConnectionChanged`, HANA reports a failed replication before it continues without the secondary.
Otherwise the cluster learns of it from the next monitor. If the primary fails before that, the cluster promotes a
secondary that lacks committed transactions.

| agents | `provider` | `path` |
|---|---|---|
| SUSE, classic | SAPHanaSR | /usr/share/SAPHanaSR |
| SUSE, angi | susHanaSR | /usr/share/SAPHanaSR-angi |
| Red Hat, classic | SAPHanaSR | /usr/share/SAPHanaSR/srHook |
| Red Hat, sap-hana-ha | HanaSR | /usr/share/sap-hana-ha |

## When to ignore it

If your own hook does this under another name.

## Bad

```crm
primitive hana ocf:suse:SAPHanaController params SID=HA1 InstanceNumber=10
clone hanas hana meta promotable=true
```

```facts
{"HanaDatabases": {"databases": [{"sid": "HA1", "hooks": [{"provider": "susChkSrv"}]}]}}
```

## Good

```crm
primitive hana ocf:suse:SAPHanaController params SID=HA1 InstanceNumber=10
clone hanas hana meta promotable=true
```

```facts
{"HanaDatabases": {"databases": [{"sid": "HA1", "hooks": [{"provider": "susHanaSR"}]}]}}
```

## Sources

* SAPHanaSR.py(7) of SAPHanaSR 0.162.5, and susHanaSR.py(7) of SAPHanaSR-angi 1.3.4
* the role sap_ha_pacemaker_cluster in sap-linuxlab/community.sap_install
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.hana_hooks import HanaDatabases
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, Unchecked, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.rule import Findings, rule
from hadoctor.thing import resources

from ._hooks import (
    ANGI,
    CLASSIC,
    RED_HAT,
    RISK,
    is_classic,
    local_databases,
    replication_hooks,
)


@rule("SAP006", severity=Severity.WARNING)
def hana_hook_missing(pacemaker: Pacemaker, hana: HanaDatabases | Unknown) -> Findings:
    for resource, database in local_databases(pacemaker, hana):
        if database.hooks is None:
            yield Unchecked(database.why_hooks_unknown, resource.id_at)
            continue
        hooks = replication_hooks(database.hooks)
        if not all(hook.missing for hook in hooks):
            continue
        provider, path = _usual_hook(resource)
        yield Finding(
            f"the replication hook of {database.sid} is {hooks[0].script}, which does not exist"
            if hooks
            else f"{database.sid} has no replication hook in global.ini",
            at=evidence(
                database.global_ini_path, f"provider = {hooks[0].provider}" if hooks else ""
            ),
            why=RISK,
            fix=guided(
                f"in global.ini on both sites, set provider = {provider}, path = {path} and"
                f" execution_order = 1 in [ha_dr_provider_{provider.lower()}]. Edit the file only while"
                " HANA is stopped, with its resource in maintenance mode"
            ),
            about=resources(resource.id),
        )


def _usual_hook(resource: Resource) -> tuple[str, str]:
    """Returns the provider and the path of the hook that belongs to the resource's agent."""
    suse = resource.agent is not None and resource.agent.provider == "suse"
    if is_classic(resource):
        return CLASSIC, "/usr/share/SAPHanaSR" if suse else "/usr/share/SAPHanaSR/srHook"
    return (ANGI, "/usr/share/SAPHanaSR-angi") if suse else (RED_HAT, "/usr/share/sap-hana-ha")
