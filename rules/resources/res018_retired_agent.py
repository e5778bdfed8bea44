"""# RES018 retired-agent

This agent is deprecated, or current versions no longer include it.

## Why

After the next upgrade a node may not have the agent. The resource is then not installed there and cannot fail
over. If there is a successor, that agent is the maintained one.

If `--target` names a distribution, an agent that it has dropped is an error. The fix then replaces IPaddr with
IPaddr2, if that understands all its parameters.

## When to ignore it

As long as the nodes stay at their version.

## Bad

```crm
primitive vip IPaddr params ip=10.0.0.9
```

## Good

```crm
primitive vip IPaddr2 params ip=10.0.0.9
```

## Sources
* the agents' own notes on deprecation, resource-agents 4.12 to 4.18; Pacemaker's change log
* the packages of Debian 11 to 13; crmsh 5.1, `crm cluster health sles16`
"""

from collections.abc import Iterator

from hadoctor.defect import ForOlderRelease
from hadoctor.finding import Edit, Finding, Occurrence, Reach, Severity
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.release_detection import is_written_before
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.retired_agents import RETIRED_AGENTS, RetiredAgent
from hadoctor.rule import Findings, rule
from hadoctor.target import DISTRIBUTIONS
from hadoctor.thing import resources


@rule("RES018", severity=Severity.WARNING, depends_only_on=Reach.WORD)
def retired_agent(pacemaker: Pacemaker) -> Findings:
    reported = set()
    if pacemaker.target.distribution:
        for name, finding in _dropped_agents(pacemaker):
            reported.add(name)
            yield finding
    for name in dict.fromkeys(
        primitive.agent.name for primitive in pacemaker.primitives if primitive.agent
    ):
        retired = RETIRED_AGENTS.get(name)
        if retired is None or name in reported:
            continue
        first, *others = [
            primitive
            for primitive in pacemaker.primitives
            if primitive.agent and primitive.agent.name == name
        ]
        is_removed = bool(retired.removed_in) and pacemaker.target.since(retired.removed_in)
        yield Finding(
            f"'{first.id}': agent {name} no longer exists"
            if is_removed
            else f"'{first.id}': obsolete agent {name}",
            first.agent_at,
            tuple(Occurrence(other.agent_at, f"'{other.id}'") for other in others),
            why=retired.why,
            # `removed_in` is "0" if the removal is not tied to a release of Pacemaker, so the nodes may
            # still have the agent.
            severity=Severity.ERROR if is_removed and retired.removed_in != "0" else None,
            fix=fix(f"use {retired.successor}") if retired.successor else None,
            # The report merges the findings about settings that were right for an older release.
            data=ForOlderRelease("pacemaker", proof=is_written_before(pacemaker, "2")),
        )


def _dropped_agents(pacemaker: Pacemaker) -> Iterator[tuple[str, Finding]]:
    """Yields each agent that the target distribution has dropped, with its finding."""
    from hadoctor.model.pacemaker.dropped_features import dropped_features

    distribution = pacemaker.target.distribution
    removed = dropped_features(distribution)
    # The agent of a bundled resource is in the container.
    used = [
        (primitive.agent.name, primitive)
        for primitive in pacemaker.primitives
        if primitive.agent and primitive.outermost.kind != "bundle"
    ]
    for name in dict(used):
        successor = removed.replacement_for(name)
        # None means that the agent was not dropped; an empty string, that no replacement is named.
        if successor is None:
            continue
        successor = successor or (RETIRED_AGENTS[name].successor if name in RETIRED_AGENTS else "")
        first, *others = users = [primitive for agent, primitive in used if agent == name]
        edits = (_switch_to_successor(user, RETIRED_AGENTS.get(name)) for user in users)
        finding = Finding(
            f"'{first.id}': {DISTRIBUTIONS[distribution].title} has dropped the agent {name}",
            first.agent_at,
            tuple(Occurrence(other.agent_at, f"'{other.id}'") for other in others),
            why="the device cannot fence" if first.is_fencing else "the resource cannot start",
            severity=Severity.ERROR,
            fix=fix(f"use {successor}" if successor else "replace or remove the resource", *edits),
            about=resources(*(user.id for user in users)),
            data=ForOlderRelease("pacemaker", proof=False),
        )
        yield name, finding


def _switch_to_successor(resource: Resource, retired: RetiredAgent | None) -> Edit | None:
    """Returns the edit that switches a resource to the agent's successor.

    Returns None if the parameters need a change too, or if the agent is set in a template."""
    names = {pair.name for holder in resource.self_and_ancestors for pair in holder.own_params.all}
    if not retired or not retired.shared_parameters or not names <= retired.shared_parameters:
        return None
    return set_value(resource.element, "type", retired.successor.rpartition(":")[2])
