"""# RUN411 votes-differ-from-nodelist

Corosync counts other votes than the nodelist has, for example after `corosync-quorumtool -e 1`.

## Why

Lowering the expected votes gives quorum to a minority. If the other nodes are only cut off, they keep their quorum too, and
both sides run the resources and change shared data. The lower number stays until enough nodes join.

With `last_man_standing` or `allow_downscale`, corosync lowers the number itself, which is not reported.

## When to ignore it

While you are certain that the missing nodes are off, and cannot start without you.

## Bad

```facts two-nodes
{"RunningMap": {"keys": {"runtime.members.2.status": "left"}},
 "QuorumState": {"quorate": true, "expected": 1, "total": 1, "quorum": 1}}
```

## Good

```facts two-nodes
{"QuorumState": {"quorate": true, "expected": 2, "total": 2, "quorum": 2}}
```

## Sources

* votequorum(5), corosync-quorumtool(8); corosync 3.1.7
"""

from hadoctor.command import in_order, sh
from hadoctor.facts.invariants import Health, Invariant
from hadoctor.finding import Severity
from hadoctor.rule import Findings, When, rule


@rule(
    "RUN411",
    severity=Severity.ERROR,
    since="0.3",
    layer="quorum",
    when=When.NOW,
    advice=in_order(
        "make sure that any missing node is off, or reconnect it; compare",
        sh("corosync-quorumtool -s"),
    ),
)
def votes_differ_from_nodelist(health: Health) -> Findings:
    yield from health.findings(
        Invariant.QUORUM,
        "quorum protects against a split brain only if the expected votes match the nodelist",
    )
