"""# SAP007 hana-hook-denied

sudo does not let HANA's replication hook write to the cluster.

## Why

The hook runs `sudo /usr/sbin/crm_attribute` as `<sid>adm`, and cannot enter a password. If that fails, the cluster
learns of a failed replication only from the next monitor, and can promote a secondary that lacks committed transactions.

Entries that list each command must spell the SID in lower case, and the sites exactly as HANA does. hadoctor asks
`sudo -ll -U <sid>adm` on the node, and keeps only which of the hook's commands are refused.

## When to ignore it

If you have changed the hook to run another command.

## Bad

```crm
primitive hana ocf:suse:SAPHanaController params SID=HA1 InstanceNumber=10
clone hanas hana meta promotable=true
```

```facts
{"HanaDatabases": {"databases": [{"sid": "HA1", "hooks": [{"provider": "susHanaSR"}],
  "refused": ["/usr/sbin/crm_attribute -n hana_ha1_site_srHook_DC2 -v SFAIL -t crm_config -s SAPHanaSR"]}]}}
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

* SAPHanaSR.py(7) and its script in SAPHanaSR 0.162.5; susHanaSR.py(7) and its script in SAPHanaSR-angi 1.3.4
* the role sap_ha_pacemaker_cluster in sap-linuxlab/community.sap_install
* sudoers(5), and sudo itself
"""

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.hana_hooks import HanaDatabases
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, Unchecked, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule
from hadoctor.thing import resources

from ._hooks import ANGI, RED_HAT, RISK, is_classic, local_databases, replication_hooks

SUDOERS_ENTRY = "{}adm ALL=(ALL) NOPASSWD: /usr/sbin/crm_attribute -n hana_{}_site_srHook_*"


@rule("SAP007", severity=Severity.WARNING)
def hana_hook_denied(pacemaker: Pacemaker, hana: HanaDatabases | Unknown) -> Findings:
    for resource, database in local_databases(pacemaker, hana):
        hooks = replication_hooks(database.hooks or ())
        command_known = is_classic(resource) or any(
            hook.provider in (ANGI, RED_HAT) for hook in hooks
        )
        if database.refused_commands is None:
            yield Unchecked(database.why_sudo_unknown, resource.id_at)
        elif database.refused_commands and not command_known:
            why = (
                "without a hook of angi, this may be classic scale-out, which sets other attributes"
            )
            yield Unchecked(why, resource.id_at)
        elif database.refused_commands:
            sid = database.sid.lower()
            yield Finding(
                f"sudo does not let {database.user} run the replication hook's command without a"
                " password",
                at=evidence(
                    sh("sudo -ll -U {}", database.user), f"refused: {database.refused_commands[0]}"
                ),
                why=RISK,
                fix=guided(
                    "on both sites",
                    sh(
                        "echo {} | EDITOR='tee -a' visudo -f /etc/sudoers.d/SAPHanaSR",
                        SUDOERS_ENTRY.format(sid, sid),
                    ),
                ),
                about=resources(resource.id),
            )
