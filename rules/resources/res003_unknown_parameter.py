"""# RES003 unknown-parameter

The agent does not have this parameter.

## Why

Pacemaker passes on every parameter, and the agent ignores those that it does not know. So the intended
parameter keeps its default. The crm shell warns, but stores it. pcs rejects the command, unless it has
`--force`.

## When to ignore it

If you or your distribution changed the agent. So a name that resembles no known one is only advice.

## Bad

```crm
primitive vip IPaddr2 params ip=10.0.0.9 cidr_netmsk=24
```

## Good

```crm
primitive vip IPaddr2 params ip=10.0.0.9 cidr_netmask=24
primitive web apache params configfile=/etc/apache2/httpd.conf trace_ra=1
primitive own ocf:site:proxy params prefix=24
```

## Sources
* the agents of resource-agents 3.9 to 4.18 and of Pacemaker 1.1 to 3.0: what their meta-data names, and what they read
* of fence agents and others only one release is known: there only what is nearly another name is reported
"""

from hadoctor.finding import Finding, FindingKind, Reach, Severity
from hadoctor.model.pacemaker import agent_history
from hadoctor.model.pacemaker.agent_info import agent_metadata
from hadoctor.model.pacemaker.edits import fix, rename
from hadoctor.model.pacemaker.meta_attributes import as_meta_attribute
from hadoctor.model.pacemaker.misspellings import is_modified_copy, suggest_parameter
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import configured_parameters
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.phrase import did_you_mean
from hadoctor.rule import Findings, Trait, rule
from hadoctor.source import Span
from hadoctor.syntax.pcs import parse_commands

INTERNAL_PREFIXES = ("CRM_meta_", "OCF_", "trace_", "$")
"""Parameters with these prefixes are not expected in the meta-data of an agent."""


@rule(
    "RES003",
    severity=Severity.WARNING,
    reports=FindingKind.MISTAKE,
    depends_only_on=Reach.WORD,
    traits=Trait.UNKNOWN_PARAMETER,
)
def unknown_parameter(pacemaker: PacemakerResources) -> Findings:
    for resource, setting in configured_parameters(pacemaker.primitives):
        agent = agent_metadata(resource)
        name = setting.name
        if (
            agent is None
            or agent_history.accepts_parameter(agent, name)
            or name.startswith(INTERNAL_PREFIXES)
        ):
            continue
        # A name is certainly wrong only if the parameters of all releases of the agent are known. For other
        # agents, only a near miss of a known name is reported.
        if as_meta_attribute(name, certain=agent_history.has_complete_history(agent)):
            continue  # RES012 says where it belongs.
        meant = suggest_parameter(agent, name)
        if meant is None and not agent_history.has_complete_history(agent):
            continue
        # The meta-data of a known agent do not apply to a site's own, changed copy of it.
        if is_modified_copy(agent, resource.own_params.names()):
            continue
        already_set = meant is not None and meant in resource.own_params.names()
        yield Finding(
            f"'{resource.id}': unknown parameter '{name}'{did_you_mean(meant)}",
            setting.name_at,
            why="pcs rejects the command"
            if _is_checked_by_pcs(pacemaker, setting.name_at)
            else f"{agent.label} ignores it",
            fix=fix(f"rename it to {meant}", rename(setting, meant))
            if meant and not already_set
            else None,
            kind=None if meant else FindingKind.ADVICE,
        )


def _is_checked_by_pcs(pacemaker: Pacemaker, at: Span) -> bool:
    """Returns whether a place is in a pcs command without `--force`."""
    return pacemaker.notation == "pcs" and not any(
        command.start <= at.start < command.end for command in pacemaker.cached(_forced_commands)
    )


def _forced_commands(pacemaker: Pacemaker) -> list[Span]:
    commands = parse_commands(pacemaker.source)
    return [command.at for command in commands if "--force" in command.options]
