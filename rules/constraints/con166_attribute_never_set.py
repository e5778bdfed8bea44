"""# CON166 attribute-never-set

A location rule uses a node attribute that no node has and no resource sets.

## Why

The rule gives the same result on every node. A preference has no effect, and a ban such as `-inf: NAME ne
1` stops the resource everywhere. CON014 checks the same for the attribute of ping resources.

## When to ignore it

If a script or an administrator sets the attribute. A ban that applies only once the attribute is set looks like
such a manual switch, and is only reported as info.

## Bad

```crm
node 1: a
primitive link ethmonitor params interface=eth0
clone links link
primitive vip IPaddr2 params ip=10.0.0.9
location connected vip rule -inf: ethmonitor-eth1 ne 1
property cluster-infrastructure=corosync
```

## Good

```crm
node 1: a
primitive link ethmonitor params interface=eth0
clone links link
primitive vip IPaddr2 params ip=10.0.0.9
location connected vip rule -inf: ethmonitor-eth0 ne 1
property cluster-infrastructure=corosync
```

## Sources

* the agents of resource-agents 4.12 and Pacemaker 2.1.5
* crm_simulate of Pacemaker 2.1.5 and 3.0.0
"""

from collections import defaultdict
from collections.abc import Iterator
from fnmatch import fnmatchcase

from hadoctor.facts import Unknown
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Finding, FindingKind, Severity, Unchecked
from hadoctor.model.pacemaker.node_attributes import attributes_in_parameters
from hadoctor.model.pacemaker.pacemaker import HiddenParts, Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.phrase import did_you_mean
from hadoctor.rule import Findings, rule
from hadoctor.spelling import suggest
from hadoctor.syntax.element import Element

from ._attributes import transient_attribute_names

SKIPPED_PREFIXES = (
    "#",
    "ping",
    "master-",
    "fail-count-",
    "last-failure-",
    "standby",
    "maintenance",
)
"""Prefixes of the attributes that Pacemaker sets, or that other hadoctor rules check."""


@rule("CON166", severity=Severity.WARNING)
def attribute_never_set(pacemaker: Pacemaker, file: PacemakerFile | Unknown) -> Findings:
    used = dict(_used_attributes(pacemaker)) if pacemaker.is_complete and pacemaker.nodes else {}
    if not used:
        return
    patterns = {
        pattern for service in pacemaker.services for pattern in _patterns_set_by_agent(service)
    }
    defined = transient_attribute_names(file) | {
        name for node in pacemaker.nodes for name in node.attributes.names()
    }
    named = {name for service in pacemaker.services for name in attributes_in_parameters(service)}
    unknown_service = next(filter(_has_unknown_agent, pacemaker.services), None)
    for name, (rule_element, expression) in used.items():
        if (
            name in defined
            or name in named
            or any(fnmatchcase(name.lower(), pattern.lower()) for pattern in patterns)
        ):
            continue
        at = expression.place("attribute")
        if HiddenParts.NODE_ATTRIBUTES in pacemaker.hidden_parts:
            yield Unchecked(f"the output does not show whether a node has '{name}'", at)
            continue
        if unknown_service is not None:
            yield Unchecked(
                f"the agent of '{unknown_service.id}' may set the node attribute '{name}'", at
            )
            continue
        meant = suggest(
            name, sorted(defined | named | {pattern for pattern in patterns if "*" not in pattern})
        )
        is_ban = (rule_element.get("score") or "").startswith("-")
        # An administrator may set such an attribute by hand, to ban the resource for a while.
        is_manual_switch = is_ban and expression.get("operation") in ("eq", "defined")
        yield Finding(
            f"a rule uses the node attribute '{name}', but nothing sets it{did_you_mean(meant)}",
            at,
            why="the condition gives the same result on every node",
            severity=Severity.INFO if is_manual_switch and not meant else None,
            kind=FindingKind.MISTAKE if meant else FindingKind.ADVICE,
        )


def _used_attributes(pacemaker: Pacemaker) -> Iterator[tuple[str, tuple[Element, Element]]]:
    """Yields the name of each node attribute that a location constraint uses, with the rule and the
    expression."""
    for location in pacemaker.locations:
        for rule_element in location.rules:
            for expression in rule_element.walk():
                name = expression.get("attribute")
                if name and not name.startswith(SKIPPED_PREFIXES) and "%" not in name:
                    yield name, (rule_element, expression)


def _patterns_set_by_agent(resource: Resource) -> Iterator[str]:
    """Yields shell patterns for the node attributes that the agent of the resource sets."""
    for pattern in resource.agent_traits.node_attributes:
        params = {param.name: setting_text(param) for param in resource.own_params}
        # The pattern has placeholders for the id and the parameters. One without a value matches anything.
        yield pattern.format_map(defaultdict(lambda: "*", params, id=resource.id))


def _has_unknown_agent(resource: Resource) -> bool:
    agent, metadata = resource.agent, resource.agent_metadata
    # An agent that only has the name of a known one may have been changed in any way.
    return agent is None or (
        agent.class_ == "ocf" and (metadata is None or metadata.is_presumed_copy)
    )
