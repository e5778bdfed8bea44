"""# RES001 unknown-agent

The agent does not exist, although its name resembles an existing one. Or the id and the agent are
swapped. Or, on a node, the agent is not installed.

## Why

Names of agents are file names: they are case-sensitive, and the provider is a directory. A node that does not
find the agent reports "not installed" and may not run the resource. If no node finds it, the resource does
not run at all.

## When to ignore it

If the agent is your own and its name resembles another one. Completely unknown agents are not reported, but
listed as not checked; so are those whose parameters don't fit the similar agent. A known agent under another
provider is checked like the original, and listed, too.
On a node that never runs the resource, the agent can be missing.

## Bad

```crm
primitive vip ocf:heartbeat:IPAddr2 params ip=10.0.0.9
```

## Good

```crm
primitive vip ocf:heartbeat:IPaddr2 params ip=10.0.0.9
```

## Sources
* the agents of resource-agents 3.9 to 4.18, Pacemaker 1.1 to 3.0, fence-agents 4.12
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.installed_agents import InstalledAgents
from hadoctor.finding import Finding, Reach, Severity, Unchecked
from hadoctor.model.pacemaker import agent_history, agents
from hadoctor.model.pacemaker.agent_info import agent_metadata
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.misspellings import correct_agent_name, suggest_parameter
from hadoctor.model.pacemaker.resources import AgentSpec, Resource
from hadoctor.model.pacemaker.retired_agents import RETIRED_AGENTS
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.phrase import did_you_mean
from hadoctor.rule import Condition, Findings, rule
from hadoctor.source import Span
from hadoctor.thing import resources


@rule(
    "RES001",
    severity=Severity.ERROR,
    causes=Condition.RESOURCE_DOWN | Condition.FENCING_BROKEN,
    depends_only_on=Reach.WORD,
)
def unknown_agent(pacemaker: PacemakerResources, installed: InstalledAgents | Unknown) -> Findings:
    seen: set[str] = set()
    for resource in pacemaker.primitives:
        agent = resource.agent
        if agent is None or agent.class_ not in ("ocf", "stonith") or agent.name in seen:
            continue
        # None means that it is unknown whether the agent is installed.
        is_installed = None
        # The agent of a bundled resource is in the container.
        if isinstance(installed, InstalledAgents) and resource.outermost.kind != "bundle":
            is_installed = installed.has(agent.class_, agent.provider or "", agent.type)
        metadata = agent_metadata(resource)
        is_copy = metadata is not None and metadata.is_presumed_copy
        is_standard = (metadata is not None and not is_copy) or agent.name in RETIRED_AGENTS
        if (is_installed and not is_copy) or (is_standard and is_installed is None):
            continue
        seen.add(agent.name)
        if is_standard:
            owner = resource.template or resource.element
            yield _not_installed_finding(resource.id, agent.name, owner.place("type"))
        else:
            yield _judge_unusual_name(resource, agent, is_installed=is_installed, is_copy=is_copy)


def _judge_unusual_name(
    resource: Resource, agent: AgentSpec, *, is_installed: bool | None, is_copy: bool
) -> Finding | Unchecked:
    """Judges an agent that is not a standard one. It may be a slip, or the site's own agent."""
    owner = resource.template or resource.element
    at = owner.place("type")
    parameters = list(resource.own_params.names())
    meant = correct_agent_name(agent.class_, agent.provider or "", agent.type, parameters)
    if meant is not None and not is_copy and not _fits_agent(resource, meant):
        meant = None
    if meant is None and not is_copy and _has_swapped_id_and_agent(resource, agent.class_):
        return Finding(
            f"'{resource.id}': unknown agent '{agent.name}'; the id and the agent are swapped",
            at,
            why="the nodes will report it as not installed, so the resource cannot run",
            fix=fix(f"write '{agent.type} {resource.id}': the id comes first"),
            about=resources(resource.id),
        )
    if meant is None and is_installed is False:
        return _not_installed_finding(resource.id, agent.name, at)
    if is_copy and (is_installed or meant is None):
        return Unchecked(f"{agent.name} is assumed to be a copy of {agent.original_name}", at)
    if meant is None:
        return Unchecked(f"hadoctor has no data about the agent {agent.name}", at)
    *_, type_ = meant.split(":")
    same_provider = meant.rpartition(":")[0] == agent.name.rpartition(":")[0]
    edit = set_value(owner, "type", type_) if same_provider else None
    return Finding(
        f"'{resource.id}': unknown agent '{agent.name}'{did_you_mean(meant)}",
        at,
        why="the nodes will report it as not installed, so the resource cannot run",
        fix=fix(f"use {meant}", edit),
        about=resources(resource.id),
    )


def _fits_agent(resource: Resource, meant: str) -> bool:
    """Returns whether the resource may have meant the agent `meant`.

    A similar name alone proves little if none of the parameters fits that agent."""
    class_, *provider, type_ = meant.split(":")
    agent, names = agents.agent(class_, "".join(provider), type_), list(resource.own_params.names())
    if (
        agent is None
        or not names
        or (resource.agent and resource.agent.type.lower() == type_.lower())
    ):
        return True
    return any(
        agent_history.accepts_parameter(agent, name) or suggest_parameter(agent, name)
        for name in names
    )


def _has_swapped_id_and_agent(resource: Resource, class_: str) -> bool:
    """Returns whether the id is a known agent that has all the parameters. That proves nothing if the
    agent has another provider, or a name such as `mysql-custom` for the id `mysql`."""
    owner = resource.element
    provider = "heartbeat" if class_ == "ocf" else ""
    agent, names = agents.agent(class_, provider, resource.id), list(resource.own_params.names())
    return (
        agent is not None
        and bool(names)
        and (owner.get("provider") or "") == provider
        and resource.id.lower() not in (owner.get("type") or resource.id).lower()
        and all(agent_history.accepts_parameter(agent, name) for name in names)
    )


def _not_installed_finding(resource: str, agent: str, at: Span) -> Finding:
    return Finding(
        f"'{resource}': agent {agent} is not installed on this node",
        at,
        why="this node can neither run the resource nor check whether it is running here",
        severity=Severity.WARNING,
        fix=fix("install it on every node"),
        about=resources(resource),
    )
