"""# FEN035 sbd-not-running

The cluster relies on SBD, but SBD does not run on the nodes.

## Why

SBD with a disk has two parts: the fence device in the CIB writes messages to the disk, and the service on each
node reads them and resets its node. Without the service a node does not read the message that fences it. And
with `stonith-watchdog-timeout`, Pacemaker exits on a node without SBD, while the others assume that its
watchdog has reset it.

## When to ignore it

While you set up SBD.

## Bad

```crm
node a
node b
primitive fence stonith:external/sbd params pcmk_delay_max=30s
property stonith-enabled=true have-watchdog=false
```

## Good

```crm
node a
node b
primitive fence stonith:external/sbd params pcmk_delay_max=30s
property stonith-enabled=true have-watchdog=true
```

## Sources
* sbd(8)
"""

from hadoctor import thing
from hadoctor.facts import Unknown
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.watchdog_fencing import is_sbd_running, watchdog_timeout
from hadoctor.phrase import after_plan
from hadoctor.rule import Condition, Findings, rule

from . import sbd_devices


@rule(
    "FEN035",
    severity=Severity.ERROR,
    causes=Condition.SBD_DOWN | Condition.PACEMAKER_DOWN | Condition.NOT_JOINED,
    advice=after_plan("enable sbd, then restart the cluster services on this node"),
)
def sbd_not_running(pacemaker: Pacemaker, services: Services | Unknown) -> Findings:
    devices = sbd_devices(pacemaker)
    if isinstance(services, Services):
        yield from _check_sbd_enabled(services, pacemaker)
        return
    # have-watchdog describes only the DC. On a node, the state of its services says more.
    have_watchdog = pacemaker.property("have-watchdog")
    if devices and have_watchdog and is_sbd_running(pacemaker) is False:
        yield Finding(
            f"'{devices[0].id}' is an SBD device, but have-watchdog is '{have_watchdog.value}'",
            devices[0].resource.id_at,
            (Note(have_watchdog.at, "Pacemaker found no SBD running when it started"),),
            why="a node without SBD will not read its fencing message from the SBD disk",
            severity=Severity.WARNING,
        )


def _check_sbd_enabled(services: Services, pacemaker: Pacemaker) -> Findings:
    """Reports that sbd is needed but not enabled on this node.

    A node without corosync is skipped: Pacemaker Remote has its own service for SBD."""
    devices = sbd_devices(pacemaker)
    unit, timeout = services.get("sbd"), watchdog_timeout(pacemaker)
    if services.get("corosync") is None or (unit is not None and unit.enabled is not False):
        return
    missing_state = "installed" if unit is None else "enabled at boot"
    state = evidence("systemctl is-enabled sbd", unit.unit_file_state if unit is not None else "")
    if devices:
        yield Finding(
            f"'{devices[0].id}' is an SBD device, but sbd is not {missing_state} on this node",
            devices[0].resource.id_at,
            (Note(state, "this node"),),
            why="this node will not read its fencing message from the SBD disk",
            about=(thing.unit("sbd"),),
        )
    elif timeout is not None:
        yield Finding(
            f"{timeout.name} is '{timeout.value}', but sbd is not {missing_state} on this node",
            timeout.at,
            (Note(state, "this node"),),
            why="Pacemaker exits on this node, and the others assume that its watchdog has reset it",
            about=(thing.unit("sbd"),),
        )
