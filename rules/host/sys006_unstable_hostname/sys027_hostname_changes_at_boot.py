"""# SYS027 hostname-changes-at-boot

/etc/hostname does not match the current host name.

## Why

After the next reboot this host will have the name in that file. If a node has no `name` in the nodelist, its
host name is its name in the cluster, so Pacemaker will then treat it as a different node.

## When to ignore it

If every node has a name in the nodelist, and no agent uses the host name.

## Bad

```facts
{"Identity": {"hostname": "node1", "stored_hostname": "debian"}}
```

## Good

```facts
{"Identity": {"hostname": "node1", "stored_hostname": "node1"}}
```

## Sources

* Pacemaker Administration: where the name of a node comes from
* hostname(5)
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule

from . import wrong_hostname_effect
from .sys026_hostname_not_unique import DEFAULT_HOSTNAMES


@rule("SYS027", severity=Severity.ERROR, layer="names", finds=Condition.CHANGES_AT_BOOT)
def hostname_changes_at_boot(identity: Identity, corosync: Corosync | Unknown) -> Findings:
    current, stored = identity.hostname, identity.stored_hostname
    applied_at_boot = identity.systemd or not identity.container
    if (
        stored
        and stored != current
        and applied_at_boot
        and current.lower() not in DEFAULT_HOSTNAMES
    ):
        severity, why = wrong_hostname_effect(corosync)
        yield Finding(
            f"the host name will change from '{current}' to '{stored}' at the next reboot",
            at=evidence("/etc/hostname", stored),
            why=why,
            severity=severity,
            fix=guided(_advice(current, stored, corosync)),
        )


def _advice(current: str, stored: str, corosync: Corosync | Unknown) -> str:
    """Returns the advice to keep one of the two names. The nodelist shows which one is right."""
    names = {node.label for node in corosync.nodes} if isinstance(corosync, Corosync) else set()
    if stored in names and current not in names:
        return f"with Pacemaker stopped on this node, set its host name back to {stored}"
    return f"write {current} to /etc/hostname"
