"""# SYS013 memory-short

The host has almost no free memory.

## Why

The kernel may kill a cluster daemon to free memory. Then the node is fenced.

## When to ignore it

If a cache uses the memory and is not counted as available.

## Bad

```facts
{"Memory": {"total": 8589934592, "available": 85899345}}
```

## Good

```facts
{"Memory": {"total": 8589934592, "available": 4294967296}}
```

## Sources

* proc_meminfo(5)
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.node.capacity import Memory
from hadoctor.facts.node.wording import evidence, format_bytes
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "SYS013",
    severity=Severity.WARNING,
    when=When.NOW,
    may_cause=Condition.RESOURCE_DOWN | Condition.DAEMON_KILLED,
    advice=in_order(
        "find out what is using the memory", sh("ps -eo rss,pid,comm --sort=-rss | head")
    ),
)
def memory_short(memory: Memory) -> Findings:
    # Less than 2% is reported.
    if memory.available < memory.total // 50:
        yield Finding(
            f"only {format_bytes(memory.available)} of {format_bytes(memory.total)} of memory is available",
            at=evidence("/proc/meminfo", f"MemAvailable: {memory.available // 1024} kB"),
            why="the kernel may kill a cluster daemon, and the node will then be fenced",
        )
