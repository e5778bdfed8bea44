"""# FEN015 topology-broken

A fencing topology refers to an unknown or unsuitable device, an unknown node, or an invalid level.

## Why

The fencer tries the levels of a node in order. A level always fails if one of its devices does not exist, or is
only for other nodes. Levels range from 1 to 9; the fencer ignores others, and Pacemaker 3 drops them. No tool reports
that. In crm text, a topology without targets applies to every node of the cluster.

## When to ignore it

For nodes that will join later.

## Bad

```crm
node a
node b
primitive fence stonith:fence_virsh params pcmk_host_map="a:x;b:y"
fencing_topology a: ipmi fence b: fence
property stonith-enabled=true
```

## Good

```crm
node a
node b
primitive fence stonith:fence_virsh params pcmk_host_map="a:x;b:y"
primitive ipmi stonith:fence_ipmilan params ip=10.0.1.1 pcmk_host_list=a
fencing_topology a: ipmi fence b: fence
property stonith-enabled=true
```

## Sources
* lib/fencing and daemons/fenced of Pacemaker 2.1.5; crm_verify says nothing
* Pacemaker Explained, "Fencing Topologies"
"""

from hadoctor.facts import Unknown
from hadoctor.finding import Finding, FindingKind, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.fencing import KDUMP_AGENT, fence_devices
from hadoctor.model.pacemaker.node_names import NodeNames
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.phrase import NOT_USED, did_you_mean, quoted
from hadoctor.rule import Condition, Findings, Reach, Trait, rule
from hadoctor.spelling import suggest
from hadoctor.syntax.element import Element
from hadoctor.thing import node

MAX_LEVEL = 9


@rule(
    "FEN015", severity=Severity.ERROR, causes=Condition.FENCING_FAILED, traits=Trait.CONTRADICTION
)
def topology_broken(pacemaker: Pacemaker, corosync: Corosync | Unknown) -> Findings:
    nodes = NodeNames(pacemaker, corosync if isinstance(corosync, Corosync) else None)
    reported: set[tuple[str, str]] = set()
    used_devices: dict[str, set[str]] = {}
    for level in pacemaker.fencing_levels:
        yield from _check_devices(pacemaker, level, reported, used_devices)
        target = level.get("target")
        if (
            target
            and nodes.knows_all_nodes
            and not nodes.has(target)
            and ("target", target) not in reported
        ):
            reported.add(("target", target))
            meant = nodes.similar_name(target)
            yield Finding(
                f"fencing level for unknown node '{target}'{did_you_mean(meant)}",
                level.place("target"),
                why="this fencing level will never be used",
                fix=guided("use the node's name in the cluster, or delete the level"),
                severity=Severity.WARNING if meant else Severity.INFO,
                kind=FindingKind.MISTAKE if meant else FindingKind.ADVICE,
            )
        index = level.get("index") or ""
        # Only nine digits are converted, as `int` rejects a huge text. Nine are far above the maximum.
        if index.isascii() and index.isdigit() and int(index[:9]) > MAX_LEVEL:
            yield Finding(
                f"fencing level {index} is above the maximum of {MAX_LEVEL}",
                level.place("index"),
                why=NOT_USED,
                fix=guided(f"number the levels of each node from 1 to {MAX_LEVEL}"),
                reach=Reach.STATEMENT,
            )
    yield from _check_device_targets(pacemaker, nodes)


def _check_devices(
    pacemaker: Pacemaker,
    level: Element,
    reported: set[tuple[str, str]],
    used_devices: dict[str, set[str]],
) -> Findings:
    """Checks the devices of one level.

    `reported` holds the names that already have a finding. `used_devices` holds, for each target, the
    devices of the levels checked so far. Both are updated."""
    target_key = "/".join(
        level.get(attribute) or "" for attribute in ("target", "target-attribute", "target-value")
    )
    target_key += level.get("target-pattern") or ""
    earlier = used_devices.setdefault(target_key, set())
    for name in _device_names(level):
        resource = pacemaker.resources.get(name)
        if not name or ("device", name) in reported:
            continue
        if resource is None and pacemaker.is_complete:
            reported.add(("device", name))
            meant = suggest(name, [device.id for device in pacemaker.fence_devices])
            yield Finding(
                f"fencing level with unknown device '{name}'{did_you_mean(meant)}",
                level.place("devices"),
                why="this fencing level will always fail",
                fix=guided("correct the name in the level, or create that fence device"),
            )
        elif resource is not None and resource.agent is not None and not resource.is_fencing:
            reported.add(("device", name))
            yield Finding(
                f"fencing level with '{name}', which is not a fence device ({resource.agent.name})",
                level.place("devices"),
                why="this fencing level will always fail",
                fix=guided("replace it in the level with a fence device of that node"),
                reach=Reach.REPORTED_STATEMENTS,
            )
        elif name in earlier and resource is not None and not _may_be_kdump(resource):
            reported.add(("device", name))
            yield Finding(
                f"'{name}' is in two fencing levels for the same target",
                level.place("devices"),
                why="if the device fails in the first level, the later level will only retry the same device",
                fix=guided("use another device in the later level, or delete that level"),
                severity=Severity.INFO,
            )
        earlier.add(name)


def _check_device_targets(pacemaker: Pacemaker, nodes: NodeNames) -> Findings:
    """Reports levels with a device that cannot fence the target of the level.

    That is an error only if the node has no other usable level, since the fencer continues with the next
    one."""
    if not pacemaker.fencing_levels:
        return
    # A device that names an unknown node has its own finding.
    targets_of = {
        device.id: targets
        for device in fence_devices(pacemaker)
        if (targets := device.targets) and all(map(nodes.has, targets))
    }
    useless: list[tuple[Element, str, str]] = []
    usable = set()
    for level in pacemaker.fencing_levels:
        target = level.get("target") or ""
        wrong = [
            device_id
            for device_id in _device_names(level)
            if device_id in targets_of and target.lower() not in targets_of[device_id]
        ]
        if wrong and nodes.has(target):
            useless.append((level, target, wrong[0]))
        else:
            usable.add(target)
    for level, target, name in useless:
        yield Finding(
            f"fencing level for '{target}' with '{name}', which fences only {quoted(sorted(targets_of[name]))}",
            level.place("devices"),
            why="this fencing level will always fail",
            fix=guided(f"replace it in the level with a device that can fence '{target}'"),
            severity=Severity.INFO if target in usable else None,
            about=(node(target),),
        )


def _device_names(level: Element) -> list[str]:
    return [word.strip() for word in (level.get("devices") or "").split(",")]


def _may_be_kdump(resource: Resource) -> bool:
    return resource.agent is None or resource.agent.type == KDUMP_AGENT
