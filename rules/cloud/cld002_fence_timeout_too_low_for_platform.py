"""# CLD002 fence-timeout-too-low-for-platform

The fence agent of a cloud platform has less time than the guides require.

## Why

A cloud can take minutes to restart a machine. If the cluster gives up earlier, fencing fails and no
resource is recovered. The guides allow 900 s on Azure, 600 s on IBM PowerVS, 300 s on Google Cloud, and 300
s on AWS (600 s for HANA). The device's own timeout applies if it has one. Otherwise `stonith-timeout` applies.

## When to ignore it

If the guide for your workload has other values: these are from the guides for SAP. `--platform none` turns
off all CLD rules.

## Bad

```crm
primitive fence stonith:fence_azure_arm params msi=true pcmk_reboot_timeout=60
```

## Good

```crm
primitive fence stonith:fence_azure_arm params msi=true pcmk_reboot_timeout=900
```

## Sources

* Microsoft's guide to Pacemaker on SLES in Azure
* SUSE's checks 373DB8 and DE74B2 in trento-project/checks
* the role sap_ha_pacemaker_cluster in sap-linuxlab/community.sap_install
"""

from hadoctor.finding import Finding, Severity
from hadoctor.model.cloud_platforms import Platform
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.fencing import effective_timeout, fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.timing import format_milliseconds
from hadoctor.rule import Findings, rule


@rule("CLD002", severity=Severity.WARNING)
def fence_timeout_too_low_for_platform(pacemaker: Pacemaker, platform: Platform) -> Findings:
    if pacemaker.is_fencing_enabled is False:
        return
    for device in fence_devices(pacemaker):
        if device.type not in platform.fence_agents or device.disabled:
            continue
        key, timeout_ms, setting, _ = effective_timeout(pacemaker, device)
        # The guides for one platform may differ. Only a timeout below all of them is reported, but the fix
        # sets one that satisfies all.
        minimum = min(platform.fence_timeouts)
        if (
            timeout_ms is None
            or timeout_ms >= 1000 * minimum
            or not (setting or pacemaker.is_complete)
        ):
            continue
        recommended = str(platform.fence_timeout)
        yield Finding(
            f"{key} {'is' if setting else 'defaults to'} {format_milliseconds(timeout_ms)}, but {platform.title} needs at least {minimum}s",
            setting.at if setting else device.resource.id_at,
            why="slow fencing will time out, and the resources will not be recovered",
            fix=fix(
                f"set {key}={recommended}",
                set_value(setting.pair, "value", recommended) if setting else None,
            ),
        )
