"""# FEN042 fence-port-fixed

A fence device has a fixed port, which overrides its map of nodes.

## Why

The fencer passes a fixed `port` to the agent for every node, and does not use the ports of `pcmk_host_map`. So
the agent will always fence the same machine.

## When to ignore it

Never: remove the parameter.

## Bad

```crm
primitive fence stonith:fence_apc params ip=10.0.1.1 port=3 pcmk_host_map="a:3;b:4"
```

## Good

```crm
primitive fence stonith:fence_apc params ip=10.0.1.1 pcmk_host_map="a:3;b:4"
```

## Sources
* daemons/fenced/fenced_commands.c and lib/fencing/st_actions.c of Pacemaker 2.1.5
"""

from hadoctor.finding import Finding, Reach, Severity
from hadoctor.model.pacemaker.agent_info import agent_metadata
from hadoctor.model.pacemaker.edits import fix, remove_pair
from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule


@rule("FEN042", severity=Severity.ERROR, depends_only_on=Reach.REPORTED_STATEMENTS)
def fence_port_fixed(pacemaker: Pacemaker) -> Findings:
    for device in fence_devices(pacemaker):
        agent = agent_metadata(device.resource)
        if agent is None or device.param("pcmk_host_argument") is not None:
            continue
        name = "port" if "port" in agent.parameters else "plug"
        port, host_map = device.param(name), device.param("pcmk_host_map")
        if port is None or host_map is None or (port.value or "").lower() == "dynamic":
            continue
        if any(entry.port != port.value for entry in device.host_map.entries):
            yield Finding(
                f"'{device.id}': {name} '{port.value}' overrides pcmk_host_map",
                port.at,
                why=f"whichever node must be fenced, the agent will act on '{port.value}'",
                fix=fix(f"remove {name}", remove_pair(port)),
            )
