"""# RUN100 agent-not-executable

The agent of a resource or fence device is installed on this node, but cannot be executed.

## Why

Pacemaker reports only "insufficient privileges" or "not installed", and may not notice before the next failover. A
resource that runs here cannot even be stopped, so the node is fenced.

A copy often loses its mode. An agent that was edited on Windows names an interpreter that ends with a carriage return.

## When to ignore it

If the resource is never probed on this node (`resource-discovery=never`).

## Bad

```facts two-nodes
{"InstalledAgents": {"ocf": ["site:shop"], "broken": [
  {"agent": "ocf:site:shop", "path": "/usr/lib/ocf/resource.d/site/shop", "mode": 420}
]}}
```

## Good

```facts two-nodes
{"InstalledAgents": {"ocf": ["site:shop"], "broken": []}}
```

## Sources

* execve(2): EACCES, ENOENT
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.installed_agents import BrokenAgent, InstalledAgents
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import file, resources


@rule(
    "RUN100",
    severity=Severity.ERROR,
    layer="resources",
    when=When.NOW,
    causes=Condition.RESOURCE_DOWN,
)
def agent_not_executable(agents: InstalledAgents, cluster: ClusterState | Unknown) -> Findings:
    states = () if isinstance(cluster, Unknown) else cluster.resources
    for broken in agents.broken:
        # Pacemaker 2.0 prints ocf::heartbeat:Dummy.
        users = dict.fromkeys(
            without_instance_number(state.id)
            for state in states
            if state.agent.replace("::", ":") == broken.agent
        )
        reason, remedy = _cause_and_remedy(broken)
        yield Finding(
            f"agent {broken.agent} cannot be executed: {broken.path} {reason}",
            at=evidence(broken.path),
            why="all of its actions will fail on this node",
            fix=guided(remedy),
            about=(file(broken.path), *resources(*users)),
            data=broken,
            layer="fencing" if broken.agent.startswith("stonith:") else "",
        )


def _cause_and_remedy(broken: BrokenAgent) -> tuple[str, str]:
    """Returns what is wrong with the agent's file, and what to do about it."""
    if broken.interpreter.endswith("\r"):
        return "has Windows line endings", in_order(
            "convert it", sh("sed -i 's/\\r$//' -- {}", broken.path)
        )
    if broken.interpreter:
        missing = f"needs {broken.interpreter}, which does not exist"
        return missing, f"install {broken.interpreter}, or correct the first line of the agent"
    return f"has mode {broken.mode:04o}", in_order(
        "make it executable", sh("chmod 755 -- {}", broken.path)
    )
