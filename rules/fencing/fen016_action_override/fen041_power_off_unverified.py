"""# FEN041 power-off-unverified

A fence device does not verify that the machine was off.

## Why

With `method=cycle` the agent sends a single command for a power cycle. With `onoff` it powers the machine off,
waits until it is off, and powers it on again.

## When to ignore it

If the hardware supports nothing else.

## Bad

```crm
primitive board stonith:fence_ipmilan params ip=10.0.1.2 method=cycle pcmk_host_list=a
```

## Good

```crm
primitive board stonith:fence_ipmilan params ip=10.0.1.2 method=onoff pcmk_host_list=a
```

## Sources
* the meta-data of the agents, fence-agents 4.12: method
"""

from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.agent_info import agent_metadata
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.fencing import fence_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule

AGENTS_WITHOUT_POWER = ("fence_sbd", "fence_heuristics_ping")
"""These agents do not switch power, so `onoff` would verify nothing either."""


@rule("FEN041", severity=Severity.WARNING)
def power_off_unverified(pacemaker: Pacemaker) -> Findings:
    for device in fence_devices(pacemaker):
        method, agent = device.param("method"), agent_metadata(device.resource)
        parameter = agent.parameters.get("method") if agent is not None else None
        if method is None or parameter is None or "cycle" not in parameter.words:
            continue
        if (method.value or "").lower() == "cycle" and device.type not in AGENTS_WITHOUT_POWER:
            yield Finding(
                f"'{device.id}' uses method '{method.value}'",
                method.at,
                why="the agent does not verify that the machine was powered off",
                fix=fix("set method=onoff", set_value(method.pair, "value", "onoff")),
            )
