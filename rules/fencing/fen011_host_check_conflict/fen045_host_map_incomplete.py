"""# FEN045 host-map-incomplete

The map of a fence device has no port for one of its nodes.

## Why

If a node in `pcmk_host_list` is missing from `pcmk_host_map`, the fencer passes the name of the node to the
agent instead of a port. An agent that expects numbers then fails.

## When to ignore it

If the device knows the port by the name of the node.

## Bad

```crm
primitive fence stonith:fence_apc params ip=10.0.1.1 pcmk_host_list="a b" pcmk_host_map="a:3"
```

## Good

```crm
primitive fence stonith:fence_apc params ip=10.0.1.1 pcmk_host_map="a:3;b:4"
```

## Sources
* daemons/fenced/fenced_commands.c of Pacemaker 2.1.5 and 3.0.2
* the meta-data of the agents, fence-agents 4.12
"""

from hadoctor.finding import Finding, FindingKind, Severity
from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, Reach, rule


@rule(
    "FEN045",
    severity=Severity.WARNING,
    reports=FindingKind.MISTAKE,
    depends_only_on=Reach.STATEMENT,
)
def host_map_incomplete(pacemaker: Pacemaker) -> Findings:
    for device in fence_devices(pacemaker):
        ports, setting = device.host_map.ports, device.param("pcmk_host_map")
        lacking = [name for name in device.host_list if name.lower() not in ports]
        numeric = all(port.replace(",", "").isdigit() for port in ports.values())
        if (
            device.host_check == "static-list"
            and ports
            and numeric
            and lacking
            and setting is not None
        ):
            yield Finding(
                f"'{device.id}': pcmk_host_map has no port for '{lacking[0]}'",
                setting.at,
                why=f"the agent expects a number but gets '{lacking[0]}'",
            )
