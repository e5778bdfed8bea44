"""# FEN027 no-fencing-and-no-quorum

Fencing is off and quorum is ignored.

## Why

Each setting is a risk. Together they leave nothing that keeps the halves of a split cluster from running the
same resources. Both halves continue, consider each other dead, and start each other's resources: two instances
of a database, one file system mounted twice, one address on two hosts. A pulled cable is enough, or a node that
is busy for longer than the token timeout.

FEN001 and PCM010 explain each of the two settings.

## When to ignore it

In a lab without data.

## Bad

```crm
property stonith-enabled=false no-quorum-policy=ignore
```

## Good

```crm
property stonith-enabled=true no-quorum-policy=stop
```

## Sources
Pacemaker Explained, "Fencing" and "Cluster Options"; votequorum(5): two_node
"""

from hadoctor.command import instruction
from hadoctor.facts import Unknown
from hadoctor.facts.node.fencing_setup import fencing_setup
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.shell import shell_of
from hadoctor.finding import Finding, FindingKind, Note, Reach, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, rule


@rule(
    "FEN027",
    severity=Severity.ERROR,
    reports=FindingKind.ADVICE,
    depends_only_on=Reach.REPORTED_STATEMENTS,
    covers=Condition.FENCING_OFF | Condition.QUORUM_IGNORED,
)
def no_fencing_and_no_quorum(
    pacemaker: Pacemaker, corosync: Corosync | Unknown, identity: Identity | Unknown
) -> Findings:
    fencing_setting, policy = (
        pacemaker.fencing_enabled_setting,
        pacemaker.property("no-quorum-policy"),
    )
    if fencing_setting is None or policy is None or pacemaker.is_fencing_enabled is not False:
        return
    if (policy.value or "").lower() != "ignore":
        return
    if pacemaker.is_complete and len(pacemaker.members) == 1:
        return  # There is nothing to split.
    keeps_quorum = isinstance(corosync, Corosync) and (
        corosync.votes.two_node_in_force or corosync.votes.device or len(corosync.nodes) > 2
    )
    two_node = "" if keeps_quorum else "With two nodes, set two_node: 1 in corosync.conf."
    shell = shell_of(identity, pacemaker)
    yield Finding(
        f"no protection against split-brain: {fencing_setting.name} is '{fencing_setting.value}' and no-quorum-policy is"
        f" '{policy.value}'",
        fencing_setting.at,
        notes=(Note(policy.at, "quorum is ignored"),),
        why="after a network split, both partitions will run all resources,"
        " write to the same data and use the same IP addresses",
        fix=guided(
            fencing_setup(shell, pacemaker, corosync).steps,
            two_node,
            instruction("Then remove no-quorum-policy", shell.delete_property(policy.name)),
        ),
    )
