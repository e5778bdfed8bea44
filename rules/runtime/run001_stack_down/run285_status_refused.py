"""# RUN285 status-refused

A tool could not show the status, because Pacemaker does not run on the node.

## Why

The message is the same whether nobody started the cluster, corosync failed or Pacemaker failed. The state of the two
services and their logs tell these apart.

## When to ignore it

If the cluster was stopped on purpose.

## Bad

```facts two-nodes
{"NoCluster": {"line": "Error: cluster is not currently running on this node"}}
```

## Good

```facts two-nodes
{"NoCluster": {"line": ""}}
```

## Sources

* crm_mon of Pacemaker 2.1.5 and 3.0.0, and pcs
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import NoCluster
from hadoctor.facts.node.daemon_status import Daemons
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "RUN285",
    severity=Severity.ERROR,
    layer="pacemaker",
    when=When.NOW,
    shows=Condition.PACEMAKER_DOWN | Condition.COROSYNC_DOWN,
    advice=in_order(
        "see why",
        sh("systemctl status corosync pacemaker"),
        sh("journalctl -b -u corosync -u pacemaker -n 50"),
    ),
)
def status_refused(
    refusal: NoCluster, quorum: QuorumState | Unknown, daemons: Daemons | Unknown
) -> Findings:
    if not refusal.line:
        return
    finding = Finding(
        "Pacemaker is not running on this node",
        at=evidence("crm_mon", refusal.line),
        why="the message does not show whether it failed or was never started",
    )
    if isinstance(daemons, Daemons) and daemons.stopped("corosync"):
        finding = finding._replace(shows=Condition.COROSYNC_DOWN)
    elif isinstance(quorum, QuorumState):
        # corosync-quorumtool has answered, so corosync runs, and only Pacemaker is down.
        finding = finding._replace(shows=Condition.PACEMAKER_DOWN)
    yield finding
