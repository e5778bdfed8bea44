"""# CLD004 fence-delay-too-low-for-platform

Two nodes have a shorter fence delay than the guides for the cloud platform set.

## Why

After a network split, each node asks the cloud to restart the other. A request takes a while, so both requests
will succeed if the delay is too short. The guides set `pcmk_delay_max` to 15 s on Azure, 15 to 45 s on AWS, and
30 s on Google Cloud. A missing delay is reported as a warning, and a short delay as info.

## When to ignore it

If a quorum device breaks the tie. Check corosync.conf together with this file, so that hadoctor sees it.

## Bad

```crm
node 1: a
node 2: b
primitive fence stonith:fence_gce params pcmk_delay_max=5
property cluster-infrastructure=corosync
```

## Good

```crm
node 1: a
node 2: b
primitive fence stonith:fence_gce params pcmk_delay_max=30
property cluster-infrastructure=corosync
```

## Sources

* Microsoft's guide to Pacemaker on SLES in Azure
* SUSE's guide to SAP HANA on AWS
* the role sap_ha_pacemaker_cluster in sap-linuxlab/community.sap_install
"""

from hadoctor.facts import Unknown
from hadoctor.finding import Finding, Severity
from hadoctor.model.cloud_platforms import Platform
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.fencing import fence_devices, has_two_nodes, priority_delay
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.pacemaker.timing import format_milliseconds
from hadoctor.rule import Condition, Findings, rule


@rule("CLD004", severity=Severity.WARNING, covers=Condition.FENCE_RACE)
def fence_delay_too_low_for_platform(
    pacemaker: Pacemaker, platform: Platform, corosync: Corosync | Unknown
) -> Findings:
    conf = corosync if isinstance(corosync, Corosync) else None
    if not (
        pacemaker.is_complete and pacemaker.is_fencing_enabled and has_two_nodes(pacemaker, conf)
    ):
        return
    devices = [
        device
        for device in fence_devices(pacemaker)
        if device.type in platform.fence_agents and not device.disabled
    ]
    if not devices or priority_delay(pacemaker) or (conf and conf.votes.device):
        return
    delays_ms = [
        values.interval(setting_text(device.delay), pacemaker.target) or 0
        for device in devices
        if device.may_delay
    ]
    longest = max(delays_ms, default=0)
    # A 0 in `delays_ms` stands for a delay that differs by node or depends on a rule. Its length is
    # unknown, so nothing is reported.
    if all(delays_ms) and longest < 1000 * platform.fence_delay:
        actual = (
            f"a fence delay of {format_milliseconds(longest)}" if delays_ms else "no fence delay"
        )
        yield Finding(
            f"two nodes with {actual}, but {platform.title} needs {platform.fence_delay}s",
            next(
                (device.delay.at for device in devices if device.delay), devices[0].resource.id_at
            ),
            why="after a network split, the nodes can fence each other",
            severity=Severity.INFO if delays_ms else None,
            fix=fix(f"set pcmk_delay_max={platform.fence_delay} on one device"),
        )
