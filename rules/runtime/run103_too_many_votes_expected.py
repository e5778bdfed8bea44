"""# RUN103 too-many-votes-expected

The running cluster expects more votes than its nodes have.

## Why

Quorum is a majority of the expected votes, so the cluster survives fewer lost nodes than its nodelist suggests.
Somebody has raised the number with `corosync-quorumtool -e`, or another node has a longer nodelist.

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

from hadoctor.command import sh
from hadoctor.facts.node.place import evidence
from hadoctor.facts.node.quorum import QuorumState
from hadoctor.facts.node.running import RunningMap
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Findings, When, rule

CONFIGURED = ("quorum.expected_votes", "quorum.device.")
"""With these, corosync.conf decides the number; see QUO008."""


@rule("RUN103", severity=Severity.WARNING, layer="quorum", when=When.NOW)
def too_many_votes_expected(quorum: QuorumState, running: RunningMap) -> Findings:
    if "Qdevice" in quorum.flags or any(key.startswith(CONFIGURED) for key in running.keys):
        return
    listed = sum(node.votes for node in running.nodes)
    # Lowering the number is only safe while no node is missing.
    if 0 < listed == quorum.total < quorum.expected:
        step = sh("if all nodes have the same nodelist: corosync-quorumtool -e {}", listed)
        yield Finding(
            f"the cluster expects {quorum.expected} votes, but its nodes have {listed}",
            at=evidence("corosync-quorumtool -s", f"Expected votes: {quorum.expected}"),
            why=f"quorum needs {quorum.quorum} votes",
            fix=guided(step),
        )
