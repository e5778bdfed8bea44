"""# SYS031 unit-memory-limit

The memory of a cluster daemon is limited.

## Why

If the daemon reaches the limit, the kernel kills it, and the node is fenced. For Pacemaker the limit includes the
memory of its resources.

## When to ignore it

If the limit is far above what the daemon and its resources need.

## Bad

```facts
{"Services": {"services": [
  {"name": "pacemaker", "memory_max": 536870912,
   "drop_ins": ["/etc/systemd/system/pacemaker.service.d/memory.conf"]}
]}}
```

## Good

```facts
{"Services": {"services": [
  {"name": "pacemaker", "drop_ins": ["/etc/systemd/system/pacemaker.service.d/memory.conf"]}
]}}
```

## Sources

* systemd.resource-control(5): MemoryMax
"""

from hadoctor.defect import UnitSetting
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import evidence, format_bytes
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import listed
from hadoctor.rule import Findings, rule

from . import changed_units


@rule("SYS031", severity=Severity.WARNING)
def unit_memory_limit(services: Services) -> Findings:
    for unit, files in changed_units(services):
        if unit.memory_max is not None:
            yield Finding(
                f"{unit.name}.service may use only {format_bytes(unit.memory_max)} of memory, set in"
                f" {listed(files)}",
                at=evidence(files[0], f"MemoryMax={format_bytes(unit.memory_max)}"),
                why="if the daemon needs more, the kernel will kill it, and the node will be fenced",
                fix=guided("remove the limit"),
                data=UnitSetting(unit.name, "MemoryMax"),
            )
