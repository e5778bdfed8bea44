"""# RUN103 too-many-votes-expected

The running cluster expects more votes than its nodes have.

## Why

Quorum is a majority of the expected votes, so the cluster survives fewer lost nodes than its nodelist suggests.
Somebody has raised the number with `corosync-quorumtool -e`, another node has a longer nodelist, or a node that was
removed still counts.

## When to ignore it

While you add or remove a node.

## Bad

```facts two-nodes
{"QuorumState": {"quorate": true, "expected": 3, "total": 2, "quorum": 2}}
```

## Good

```facts two-nodes
{"QuorumState": {"quorate": true, "expected": 2, "total": 2, "quorum": 2}}
```

## Sources

* corosync-quorumtool(8), votequorum(5)
"""

from hadoctor.command import instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import repair_step
from hadoctor.rule import Condition, Findings, When, rule

VOTE_KEYS = ("quorum.expected_votes", "quorum.device.")
"""With these keys, corosync.conf decides the number of expected votes; see QUO008."""


@rule("RUN103", severity=Severity.WARNING, layer="quorum", when=When.NOW)
def too_many_votes_expected(
    quorum: QuorumState, running: RunningMap | Unknown, cluster: ClusterState | Unknown
) -> Findings:
    if "Qdevice" in quorum.flags:
        return
    if isinstance(running, Unknown):
        # A pasted status may be cut off. Its list of nodes is only known to be complete if the resources,
        # which follow it, are there too.
        if isinstance(cluster, ClusterState) and not {"nodes", "resources"} & {
            *cluster.missing_parts
        }:
            yield from _check_against_status(quorum, cluster)
        return
    if any(key.startswith(VOTE_KEYS) for key in running.keys):
        return
    nodelist_votes = sum(node.votes for node in running.nodes)
    # Lowering the number is only safe while no node is missing.
    if 0 < nodelist_votes == quorum.total < quorum.expected:
        step = instruction(
            "",
            sh("corosync-quorumtool -e {}", nodelist_votes),
            condition="if all nodes have the same nodelist",
        )
        yield Finding(
            f"the cluster expects {quorum.expected} votes, but its nodes have {nodelist_votes}",
            at=evidence("corosync-quorumtool -s", f"Expected votes: {quorum.expected}"),
            why=f"quorum needs {quorum.quorum} votes",
            fix=guided(step),
        )


def _check_against_status(quorum: QuorumState, cluster: ClusterState) -> Findings:
    """Yields a finding if more votes are expected than the status has nodes.

    Without the running nodelist, only the list of members shows that each node has one vote."""
    nodes = sum(node.type == "member" for node in cluster.nodes)
    offline = [node.name for node in cluster.nodes if node.type == "member" and not node.online]
    first_step = f"bring {', '.join(offline)} back; or " if offline else ""
    one_vote_each = all(voter.nodeid and voter.votes == 1 for voter in quorum.voters)
    # All the voters have one vote each, and more votes are expected than there are nodes.
    if one_vote_each and 0 < len(quorum.voters) == quorum.total <= nodes < quorum.expected:
        costs_quorum = not quorum.quorate and 2 * quorum.total > nodes
        yield Finding(
            f"corosync expects {quorum.expected} votes, but the cluster has only {nodes} nodes",
            at=evidence("corosync-quorumtool -s", f"Expected votes: {quorum.expected}"),
            why=f"quorum needs {quorum.quorum} votes: a removed node, or a quorum device that is"
            " not running, is still counted",
            fix=guided(
                f"{first_step}take the removed node out of corosync.conf on all nodes",
                repair_step("and reload it with"),
            ),
            severity=Severity.ERROR if costs_quorum else None,
            causes=Condition.NO_QUORUM | Condition.NODE_ABSENT if costs_quorum else Condition.NONE,
        )
