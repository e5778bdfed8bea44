"""# FEN002 no-fence-device

Fencing is on, which is the default, but there is no fence device.

## Why

The scheduler will not start any resource until fencing is possible: all resources of a new cluster stay
"Stopped". If SBD runs, it counts as a way to fence, but the cluster waits for it only with
`stonith-watchdog-timeout`.

## When to ignore it

If you will load the devices from another file.

## Bad

```crm
node n1
node n2
primitive web nginx
property no-quorum-policy=stop
```

## Good

```crm
node n1
node n2
primitive fence stonith:fence_virsh params pcmk_host_map="n1:vm-n1;n2:vm-n2" pcmk_delay_max=15s op monitor interval=60s
primitive web nginx
property stonith-enabled=true
```

## Sources
* crm_verify of Pacemaker 2.1.5: "Resource start-up disabled since no STONITH resources have been defined"
* Pacemaker Explained, "Fencing"; sbd(8)
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.fencing_setup import fencing_setup
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.shell import shell_of
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.completeness import leaves_fencing_open
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.watchdog_fencing import watchdog_timeout
from hadoctor.rule import Condition, Findings, rule


@rule(
    "FEN002",
    severity=Severity.ERROR,
    covers=Condition.NEVER_STARTS,
    causes=Condition.RESOURCE_STOPPED | Condition.NO_FENCE_DEVICE | Condition.FENCING_FAILED,
)
def no_fence_device(
    pacemaker: Pacemaker, corosync: Corosync | Unknown, identity: Identity | Unknown
) -> Findings:
    if (
        not pacemaker.is_complete
        or leaves_fencing_open(pacemaker)
        or pacemaker.is_fencing_enabled is not True
        or pacemaker.fence_devices
    ):
        return
    if not pacemaker.services or any(primitive.agent is None for primitive in pacemaker.primitives):
        return
    if watchdog_timeout(pacemaker) is not None:
        return
    fencing_setting = pacemaker.fencing_enabled_setting
    name = pacemaker.property_names("fencing-enabled")[0]
    have_watchdog = pacemaker.property("have-watchdog")
    sbd_runs = have_watchdog is not None and values.boolean(have_watchdog.value or "") is True
    if fencing_setting is None:
        state = f"{name} defaults to true"
    elif fencing_setting.value is None:
        state = f"{name} has no value, which means true"
    else:
        state = f"{name} is '{fencing_setting.value}'"
    crm_config = next(iter(pacemaker.configuration.all("crm_config")), pacemaker.configuration)
    place = crm_config.children[0].span if crm_config.children else pacemaker.services[0].id_at
    timeout = pacemaker.property_names("fencing-watchdog-timeout")[0]
    yield Finding(
        f"{state}, but there is no fence device"
        + (f", and SBD runs without {timeout}" if sbd_runs else ""),
        fencing_setting.at if fencing_setting is not None else place,
        why="a lost node cannot be fenced, so its resources will never be started on another node"
        if sbd_runs
        else "the cluster will not start any resources",
        fix=guided(
            f"add a fence device, or set {timeout} to twice SBD_WATCHDOG_TIMEOUT (not with two_node)"
            if sbd_runs
            else fencing_setup(shell_of(identity, pacemaker), pacemaker, corosync).steps
        ),
    )
