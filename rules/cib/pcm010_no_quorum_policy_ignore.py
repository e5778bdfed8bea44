"""# PCM010 no-quorum-policy-ignore

The cluster continues without quorum.

## Why

A partition without quorum keeps its resources, starts the other partition's resources, and fences it if it can.
With fencing, a node that starts alone fences the healthy ones, as `wait_for_all` can only make it wait for
quorum. Without fencing, everything runs twice. Guides recommended this setting for two-node clusters before
corosync 2. With votequorum's `two_node: 1`, the survivor of a pair keeps its quorum without this setting.

**With `two_node`, a node that boots alone waits for the other** (`wait_for_all`), as after a power cut. Only
this setting lets it start the services at once. Without it, check that the other node is off, and cancel the
wait manually. `hadoctor diagnose --fix` prints the commands.

When you remove the setting, a partition without quorum stops its resources. So first check that there is quorum
(`corosync-quorumtool`). With two nodes and neither `two_node` nor a quorum device, losing one node stops the
other. `--fix` keeps the setting in such a cluster, and also if it cannot read the cluster's corosync.conf.

The finding is an error with three or more nodes, with `two_node`, and with a quorum device. For a single-node
cluster the finding is informational. If fencing is disabled, FEN027 reports the setting instead.

## When to ignore it

In a single-node cluster.

## Bad

```crm
node 1: alice
node 2: bob
property stonith-enabled=true no-quorum-policy=ignore
```

## Good

```crm
node 1: alice
node 2: bob
property stonith-enabled=true
```

## Sources
Pacemaker Explained, "Cluster Options"; votequorum(5): two_node, wait_for_all
"""

from hadoctor.defect import EndsLoneStart
from hadoctor.facts import Unknown
from hadoctor.finding import Finding, FindingKind, Note, Reach, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.edits import fix, remove_pair
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, rule

_TWO_NODE_FIRST = guided(
    "with two nodes, set two_node: 1 in corosync.conf; then remove no-quorum-policy while the cluster has"
    " quorum"
)


@rule(
    "PCM010",
    severity=Severity.WARNING,
    depends_only_on=Reach.REPORTED_STATEMENTS,
    finds=Condition.QUORUM_IGNORED,
)
def no_quorum_policy_ignore(pacemaker: Pacemaker, corosync: Corosync | Unknown) -> Findings:
    setting = pacemaker.property("no-quorum-policy")
    if setting is None or (setting.value or "").lower() != "ignore":
        return
    circumstance, key_path, severity = "", None, Severity.WARNING
    data = None
    if isinstance(corosync, Corosync) and corosync.votes.uses_votequorum:
        if corosync.votes.two_node_in_force:
            circumstance, key_path = (
                "although two_node keeps the survivor quorate",
                "quorum.two_node",
            )
            if corosync.votes.wait_for_all:
                circumstance += ", so a node that boots alone does not wait for the other"
                data = EndsLoneStart()
        elif corosync.votes.device:
            circumstance, key_path = "although there is a quorum device", "quorum.device.model"
    if key_path:
        severity = Severity.ERROR
    elif len(pacemaker.members) >= 3:
        circumstance, severity = f"in a cluster of {len(pacemaker.members)} nodes", Severity.ERROR
    elif pacemaker.is_complete and len(pacemaker.members) == 1:
        severity = Severity.INFO
    if pacemaker.is_fencing_enabled is False:
        severity = min(severity, Severity.WARNING)  # FEN027 reports this case as an error.
    entry = corosync.entry(key_path) if isinstance(corosync, Corosync) and key_path else None
    removal = fix(
        "remove no-quorum-policy while the cluster has quorum (default: stop)", remove_pair(setting)
    )
    yield Finding(
        "no-quorum-policy is 'ignore'" + (f" {circumstance}" if circumstance else ""),
        setting.at,
        notes=(Note(entry.span, "here"),) if entry else (),
        why="a node without quorum, such as one that starts alone, will fence the healthy nodes"
        if pacemaker.is_fencing_enabled and pacemaker.fence_devices
        else "after a network split, both halves will keep running and take over each other's resources",
        severity=severity,
        kind=FindingKind.ADVICE,
        data=data,
        fix=removal if circumstance or _is_not_a_pair(pacemaker, corosync) else _TWO_NODE_FIRST,
    )


def _is_not_a_pair(pacemaker: Pacemaker, corosync: Corosync | Unknown) -> bool:
    """Returns whether that is certain. The survivor of a pair may need the setting."""
    if isinstance(corosync, Corosync) and corosync.nodes:
        return len(corosync.nodes) != 2
    return pacemaker.is_complete and len(pacemaker.members) == 1
