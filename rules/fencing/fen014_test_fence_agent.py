"""# FEN014 test-fence-agent

A fence device only pretends to fence.

## Why

Test agents (`null`, `external/ssh`, `fence_dummy`) report success although the node is still running, or depend
on the unresponsive node itself. `meatware` waits for a person. The cluster will then start all resources a
second time. fence_kdump only asks whether the node is writing a crash dump: it cannot fence on its own.

## When to ignore it

In tests.

## Bad

```crm
primitive fence stonith:external/ssh params hostlist="a b"
```

## Good

```crm
primitive fence stonith:fence_virsh params pcmk_host_map="a:vm-a;b:vm-b"
primitive dump stonith:fence_kdump params pcmk_host_list="a b"
fencing_topology a: dump fence b: dump fence
```

## Sources
* the descriptions of the agents, cluster-glue and fence-agents
"""

from hadoctor.finding import Finding, FindingKind, Reach, Severity
from hadoctor.model.pacemaker.fencing import KDUMP_AGENT, fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.watchdog_fencing import watchdog_timeout
from hadoctor.rule import Findings, rule

UNRELIABLE_AGENTS = {
    "null": "reports success without fencing",
    "external/null": "reports success without fencing",
    "fence_null": "reports success without fencing",
    "fence_dummy": "reports success without fencing",
    "ssh": "asks the lost node to shut itself down",
    "external/ssh": "asks the lost node to shut itself down",
    "suicide": "works only on the node itself",
    "meatware": "waits for a person to confirm",
    "fence_manual": "waits for a person to confirm",
}


@rule(
    "FEN014",
    severity=Severity.ERROR,
    reports=FindingKind.ADVICE,
    depends_only_on=Reach.REPORTED_STATEMENTS,
)
def test_fence_agent(pacemaker: Pacemaker) -> Findings:
    devices = fence_devices(pacemaker)
    for device in devices:
        if device.type in UNRELIABLE_AGENTS:
            yield Finding(
                f"'{device.id}' uses stonith:{device.type}, which {UNRELIABLE_AGENTS[device.type]}",
                device.resource.agent_at,
                why="a lost node is not reliably fenced",
            )
    others = [device for device in devices if device.type != KDUMP_AGENT]
    if devices and pacemaker.is_complete and not others and watchdog_timeout(pacemaker) is None:
        yield Finding(
            f"'{devices[0].id}' is the only fence device, but {KDUMP_AGENT} cannot power off a node",
            devices[0].resource.agent_at,
            why="a node that does not write a crash dump will never be fenced",
        )
