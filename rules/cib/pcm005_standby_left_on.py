"""# PCM005 standby-left-on

A node is permanently in standby.

## Why

`crm node standby` and `pcs node standby` set an attribute that survives reboots. They are the usual way to test
a failover. If you forget `online` afterwards, the cluster has one node fewer, and you will only find out when
another node fails. If no node is left, nothing runs at all.

## When to ignore it

For a node that should only vote and never run anything, or during work on it.

On a node, `diagnose` shows who set the standby and when. However old that change is, hadoctor only reverts it
if you select or confirm the repair.

## Bad

```crm
node 1: alice \\
    attributes standby=on
node 2: bob
```

## Good

```crm
node 1: alice \\
    attributes standby=off
node 2: bob
```

## Sources
Pacemaker Explained, "Cluster Nodes"; crm_simulate.
"""

from hadoctor import thing
from hadoctor.defect import Intent
from hadoctor.finding import Finding, FindingKind, Severity
from hadoctor.model.line_faults import repetition_notes
from hadoctor.model.pacemaker.edits import fix, remove_pair
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.values import boolean
from hadoctor.phrase import quoted
from hadoctor.rule import Condition, Findings, Trait, When, rule


@rule(
    "PCM005",
    severity=Severity.WARNING,
    when=When.NOW,
    shows=Condition.STANDBY,
    traits=Trait.TRANSIENT_STATE,
)
def standby_left_on(pacemaker: Pacemaker) -> Findings:
    in_standby = [
        (node, setting)
        for node in pacemaker.nodes
        if (setting := node.attributes.get("standby")) and boolean(setting.value or "") is True
    ]
    if not in_standby:
        return
    active_count = len(pacemaker.nodes) - len(in_standby)
    no_node_left = (
        pacemaker.is_complete and not active_count and not _may_have_unlisted_nodes(pacemaker)
    )
    names = quoted([node.name for node, _ in in_standby], 8)
    # The other nodes may be offline or unhealthy, which the configuration does not show.
    limit = "at most " if active_count else ""
    remaining = (
        "no node" if no_node_left else f"{limit}{active_count} of {len(pacemaker.nodes)} nodes"
    )
    yield Finding(
        (f"nodes {names} are in standby" if len(in_standby) > 1 else f"node {names} is in standby")
        + (f", which leaves {remaining} to run resources" if pacemaker.is_complete else ""),
        in_standby[0][1].at,
        notes=repetition_notes([setting.at for _, setting in in_standby], "and here"),
        why="the node will stay in standby, even after a reboot, until someone brings it back online",
        severity=Severity.ERROR if no_node_left else None,
        kind=FindingKind.ADVICE,
        fix=fix("end the standby", *(remove_pair(setting) for _, setting in in_standby)),
        about=tuple(thing.node(node.name) for node, _ in in_standby),
        intents=tuple(
            Intent(setting.pair.id, f"'{node.name}' in standby") for node, setting in in_standby
        ),
    )


def _may_have_unlisted_nodes(pacemaker: Pacemaker) -> bool:
    """Returns whether resources create nodes that need not be listed: remote nodes, guests, bundles."""
    return any(resource.kind == "bundle" for resource in pacemaker.top_level_resources) or any(
        primitive.meta("remote-node")
        or (primitive.agent and primitive.agent.name == "ocf:pacemaker:remote")
        for primitive in pacemaker.primitives
    )
