"""# SYS026 hostname-not-unique

The host has a name like `localhost`, which every host can have.

## Why

If a node has no `name` in the nodelist, its host name is its name in the cluster, and two nodes can't have the same.
Agents and tools use the host name, too.

## When to ignore it

If every node has a name in the nodelist, and no agent uses the host name.

## Bad

```facts
{"Identity": {"hostname": "localhost"}}
```

## Good

```facts
{"Identity": {"hostname": "node1"}}
```

## Sources

* Pacemaker Administration: where the name of a node comes from
* uname(1)
"""

from hadoctor.command import instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule

from . import wrong_hostname_effect

DEFAULT_HOSTNAMES = ("localhost", "localhost.localdomain", "(none)", "")


@rule("SYS026", severity=Severity.ERROR, layer="names")
def hostname_not_unique(identity: Identity, corosync: Corosync | Unknown) -> Findings:
    name = identity.hostname
    if name.lower() in DEFAULT_HOSTNAMES:
        severity, why = wrong_hostname_effect(corosync)
        yield Finding(
            f"the host name is '{name}'",
            at=evidence("uname -n", name),
            why=why,
            severity=severity,
            fix=guided(
                instruction(
                    "",
                    sh("hostnamectl set-hostname NAME"),
                    condition="while the cluster is stopped on this node",
                )
            ),
        )
