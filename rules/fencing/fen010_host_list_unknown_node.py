"""# FEN010 host-list-unknown-node

A fence device lists a node that the cluster does not have.

## Why

The fencer compares the whole names in its list with the cluster's node names, and ignores case. If the list has
a different name for a node (the short one instead of the long one, or an old one), the cluster cannot fence the
real node.

## When to ignore it

For nodes that will join later, or that belong to another cluster with the same device.

## Bad

```crm
node alice.example.com
node bob.example.com
primitive fence stonith:fence_virsh params pcmk_host_map="alice:vm-a;bob:vm-b" op monitor interval=60s
property stonith-enabled=true
```

## Good

```crm
node alice
node bob
primitive fence stonith:fence_virsh params pcmk_host_map="Alice:vm-a;bob:vm-b" op monitor interval=60s
property stonith-enabled=true
```

## Sources
daemons/fenced/fenced_commands.c of Pacemaker 2.1.5
"""

import re
from collections.abc import Iterator, Sequence

from hadoctor.facts import Unknown
from hadoctor.finding import Finding, Fix, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.fence_parameters import commas_between_pairs
from hadoctor.model.pacemaker.fencing import FenceDevice, fence_devices
from hadoctor.model.pacemaker.node_names import NodeNames
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.phrase import did_you_mean, quoted
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import node, resources


@rule("FEN010", severity=Severity.WARNING, may_cause=Condition.FENCING_BROKEN)
def host_list_unknown_node(pacemaker: Pacemaker, corosync: Corosync | Unknown) -> Findings:
    nodes = NodeNames(pacemaker, corosync if isinstance(corosync, Corosync) else None)
    if not nodes.knows_all_nodes:
        return
    devices = fence_devices(pacemaker)
    all_targets = {name for device in devices for name in device.targets or ()}
    for device in devices:
        reported: set[str] = set()
        for setting, listed in _node_lists(device):
            unknown = [
                name
                for name in dict.fromkeys(listed)
                if not nodes.has(name) and name not in reported
            ]
            if not unknown:
                continue
            reported.update(unknown)
            similar_name = nodes.similar_name(unknown[0])
            uncovered = similar_name is not None and similar_name.lower() not in all_targets
            yield Finding(
                f"{setting.name} of '{device.id}': unknown node{'s' if unknown[1:] else ''}"
                f" {quoted(unknown, 6)}{did_you_mean(similar_name)}",
                setting.at,
                why=f"'{similar_name}' cannot be fenced under this name"
                if uncovered
                else "this entry has no effect",
                severity=Severity.ERROR if uncovered else Severity.INFO,
                # A plugin may also use the name to find the machine.
                fix=_rename_fix(setting, {name: nodes.similar_name(name) for name in unknown})
                if uncovered and setting.name.startswith("pcmk_")
                else None,
                about=(*resources(device.id), *((node(similar_name),) if similar_name else ())),
            )


def _node_lists(device: FenceDevice) -> Iterator[tuple[Setting, Sequence[str]]]:
    """Yields each parameter that names nodes, with those names."""
    if host_list := device.param("pcmk_host_list"):
        yield host_list, device.host_list
    host_map = device.param("pcmk_host_map")
    # FEN003 reports a map with commas.
    if host_map and not any(commas_between_pairs(host_map.value or "")):
        yield host_map, [entry.node for entry in device.host_map.entries]
    if plugin_hosts := device.plugin_hosts:
        yield plugin_hosts


def _rename_fix(setting: Setting, meant: dict[str, str | None]) -> Fix | None:
    """Returns a fix that replaces each unknown name with the most similar node name, or None if one of them
    has no similar name."""
    text = setting.value or ""
    for name, similar_name in meant.items():
        if similar_name is None:
            return None
        text = re.sub(rf"(?<![\w.-]){re.escape(name)}(?![\w.-])", similar_name, text)
    title = f"use {', '.join(similar_name for similar_name in meant.values() if similar_name)}"
    return fix(title, set_value(setting.pair, "value", text))
