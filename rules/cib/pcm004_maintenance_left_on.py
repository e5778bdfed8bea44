"""# PCM004 maintenance-left-on

The stored configuration keeps the cluster or a node in maintenance, or stops all resources.

## Why

In maintenance mode Pacemaker does not start, stop or monitor anything. A failed service stays down, and no node
takes over the services of a lost one. `stop-all-resources` keeps everything down. These settings are meant to
be temporary. Only the person who set them will unset them, and the cluster looks healthy in the meantime.

## When to ignore it

During maintenance. A configuration that is kept in a file should not contain them.

On a node, `diagnose` shows who set the setting and when. However old that change is, hadoctor only reverts it
if you select or confirm the repair. Resources may start or move when maintenance ends, because their monitors
were off.

## Bad

```crm
property maintenance-mode=true
```

## Good

```crm
node 1: alice
property maintenance-mode=false
```

## Sources
Pacemaker Explained, "Cluster Options" and "Cluster Nodes"; crm_simulate.
"""

from hadoctor import thing
from hadoctor.defect import Intent
from hadoctor.finding import Finding, Severity
from hadoctor.model.line_faults import repetition_notes
from hadoctor.model.pacemaker.edits import fix, remove_pair
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.values import boolean
from hadoctor.phrase import quoted
from hadoctor.rule import Condition, Findings, Trait, When, rule

PROPERTY_EFFECTS = {
    "maintenance-mode": "no resource is started, stopped, monitored or recovered",
    "stop-all-resources": "all resources stay stopped",
}


@rule(
    "PCM004",
    severity=Severity.WARNING,
    when=When.NOW,
    shows=Condition.MAINTENANCE,
    traits=Trait.TRANSIENT_STATE | Trait.READS_SWITCHES,
)
def maintenance_left_on(pacemaker: Pacemaker) -> Findings:
    for name, effect in PROPERTY_EFFECTS.items():
        setting = pacemaker.property(name)
        if setting is not None and boolean(setting.value or "") is True:
            unmonitored = name == "maintenance-mode"
            state = "in maintenance" if unmonitored else "all resources stopped"
            yield Finding(
                f"{name} is '{setting.value}': {effect}",
                setting.at,
                fix=fix(f"remove {name}", remove_pair(setting)),
                about=(thing.option(name),),
                intents=(Intent(setting.pair.id, state, unmonitored),),
            )
    in_maintenance = [
        (node, setting)
        for node in pacemaker.nodes
        if (setting := node.attributes.get("maintenance")) and boolean(setting.value or "") is True
    ]
    if in_maintenance:
        names = quoted([node.name for node, _ in in_maintenance], 8)
        yield Finding(
            f"nodes {names} are in maintenance"
            if len(in_maintenance) > 1
            else f"node {names} is in maintenance",
            in_maintenance[0][1].at,
            notes=repetition_notes([setting.at for _, setting in in_maintenance], "and here"),
            why="no resource is started, stopped, monitored or recovered there",
            fix=fix(
                "end the maintenance", *(remove_pair(setting) for _, setting in in_maintenance)
            ),
            about=tuple(thing.node(node.name) for node, _ in in_maintenance),
            intents=tuple(
                Intent(setting.pair.id, f"'{node.name}' in maintenance", unwatched=True)
                for node, setting in in_maintenance
            ),
        )
