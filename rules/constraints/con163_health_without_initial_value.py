"""# CON163 health-without-initial-value

A rule takes its score from a health attribute that a node does not have.

## Why

Before Pacemaker 3.0, a missing attribute is treated as -INFINITY: none of the resources that the rule applies
to can run on that node. Later versions skip the rule. The agent azure-events-az changes `#health-azure`
when an event is due, so every node needs an initial value, including nodes that join later.

## When to ignore it

If a script sets the attribute each time the node starts.

## Bad

```crm
node 1: a attributes $a-health:"#health-azure"=0
node 2: b
primitive app Dummy
location healthy app rule '#health-azure': defined '#uname'
property cluster-infrastructure=corosync
```

## Good

```crm
node 1: a attributes $a-health:"#health-azure"=0
node 2: b attributes $b-health:"#health-azure"=0
primitive app Dummy
location healthy app rule '#health-azure': defined '#uname'
property cluster-infrastructure=corosync
```

## Sources

* Microsoft's guide to Pacemaker on SLES in Azure, section on scheduled events
* crm_simulate of Pacemaker 2.1.5 and 3.0.0
* lib/pacemaker/pcmk_sched_location.c of Pacemaker 2.1.9
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Finding, Severity, Unchecked
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.pacemaker import HiddenParts, Pacemaker
from hadoctor.phrase import quoted
from hadoctor.rule import Condition, Findings, rule

from ._attributes import transient_attribute_names

SET_AT_START = ("#health-cpu", "#health-iowait", "#health-smart", "#health_disk")
"""The attributes that Pacemaker's own health agents set."""


@rule("CON163", severity=Severity.ERROR, causes=Condition.RESOURCE_DOWN)
def health_without_initial_value(pacemaker: Pacemaker, file: PacemakerFile | Unknown) -> Findings:
    if not pacemaker.is_complete:
        return
    for location in pacemaker.locations:
        for rule_element in location.rules:
            name = rule_element.get("score-attribute") or ""
            # An attribute that is named after a resource, as in `#health-ID`, is assumed to be set by that
            # resource.
            if (
                not name.startswith("#health")
                or name in SET_AT_START
                or name.removeprefix("#health-") in pacemaker.resources
            ):
                continue
            # An expression on the same attribute, such as `defined`, can keep the rule from the nodes
            # without it.
            guarded = any(expression.get("attribute") == name for expression in rule_element.walk())
            nodes = [node.name for node in pacemaker.members if name not in node.attributes]
            if guarded or not nodes or name in transient_attribute_names(file):
                continue
            if HiddenParts.NODE_ATTRIBUTES in pacemaker.hidden_parts:
                why = f"the output does not show whether a node has '{name}'"
                yield Unchecked(why, rule_element.place("score-attribute"))
                continue
            bans = pacemaker.target.before("3.0")
            yield Finding(
                f"'{name}' has no initial value on {quoted(nodes)}",
                rule_element.place("score-attribute"),
                why=f"'{location.id}' bans its resources from any node that does not have this attribute"
                if bans
                else "Pacemaker before 3.0 would ban the resources from such a node",
                severity=None if bans else Severity.INFO,
                fix=fix(
                    in_order(
                        "for each of these nodes",
                        sh("crm_attribute --node NODE --name {} --update 0", name),
                    )
                ),
            )
