"""# RES017 fragile-class

Resources of class lsb or heartbeat use init scripts.

## Why

The cluster relies on the exit codes of an init script. `status` must distinguish running (0) from stopped (3)
and dead (1). `start` of a running service and `stop` of a stopped one must succeed. Many scripts do not
follow this. Then the cluster believes that a service runs twice, or fences a node although the stop
succeeded. Scripts of class `heartbeat` date from before 2008.

## When to ignore it

If you tested the scripts manually: start, start, status, stop, stop, status, each with its exit code.

## Bad

```crm
primitive web lsb:apache2 op monitor interval=30s
```

## Good

```crm
primitive web systemd:apache2 op monitor interval=30s
```

## Sources
* Linux Standard Base, init script actions; Pacemaker Explained: LSB resource agents
"""

from hadoctor.finding import Finding, Occurrence, Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, rule


@rule("RES017", severity=Severity.INFO, finds=Condition.CLASS_DEPRECATED)
def fragile_class(pacemaker: Pacemaker) -> Findings:
    scripts = [
        service
        for service in pacemaker.services
        if service.agent and service.agent.class_ in ("lsb", "heartbeat")
    ]
    if scripts:
        first, *others = scripts
        assert first.agent is not None
        yield Finding(
            f"'{first.id}' and {len(others)} more are init scripts, not resource agents"
            if others
            else f"'{first.id}' is an init script ({first.agent.name}), not a resource agent",
            first.agent_at,
            tuple(
                Occurrence(other.agent_at, f"'{other.agent.name}'")
                for other in others
                if other.agent
            ),
            why="a wrong exit code from status or stop can cause unnecessary restarts, failovers or fencing",
        )
