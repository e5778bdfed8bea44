"""# CLD001 token-too-low-for-platform

The token timeout is lower than the guides for the cloud platform require.

## Why

A virtual machine can pause for many seconds while its host is serviced. If the token times out meanwhile, a
healthy node is fenced. The guides set 30000 ms for Azure, AWS and IBM PowerVS, and 20000 ms for Google
Cloud.

## When to ignore it

If the guide for your workload has other values: these are from the guides for SAP. `--platform none` turns
off all CLD rules.

## Bad

```corosync two-nodes
totem {
    version: 2
    cluster_name: demo
    token: 5000
}
```
```file cluster.crm
primitive fence stonith:fence_azure_arm params msi=true
```

## Good

```corosync two-nodes
totem {
    version: 2
    cluster_name: demo
    token: 30000
}
```
```file cluster.crm
primitive fence stonith:fence_azure_arm params msi=true
```

## Sources

* Microsoft's guide to Pacemaker on SLES in Azure
* SUSE's check 156F64 in trento-project/checks
* the role sap_ha_pacemaker_cluster in sap-linuxlab/community.sap_install
"""

from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.cloud_platforms import Platform
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule


@rule("CLD001", severity=Severity.WARNING, layer="corosync", covers=Condition.TOKEN_UNSUITABLE)
def token_too_low_for_platform(corosync: Corosync, platform: Platform) -> Findings:
    entry, token = corosync.entry("totem.token"), corosync.timers.token
    if token < platform.token:
        consensus = (
            # consensus must be at least 1.2 times the token timeout.
            f" and consensus: {platform.token * 6 // 5}"
            if corosync.entry("totem.consensus")
            else ""
        )
        yield Finding(
            f"the token timeout is {token} ms, but {platform.title} needs {platform.token} ms",
            entry.span if entry else corosync.place("totem"),
            why="a node that pauses during maintenance of its host will be fenced",
            fix=guided(f"set token: {platform.token}{consensus} on all nodes"),
        )
