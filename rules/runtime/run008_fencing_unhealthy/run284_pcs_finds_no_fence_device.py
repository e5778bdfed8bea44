"""# RUN284 pcs-finds-no-fence-device

`pcs status` warns that fencing is enabled, but that there is no fence device.

## Why

Pacemaker starts no resources in this state, and cannot recover from the loss of a node. With the whole
configuration, FEN002 reports it.

## When to ignore it

While a new cluster is being set up.

## Bad

```facts two-nodes
{"ClusterState": {"lacks_fence_device": true}}
```

## Good

```facts two-nodes
{"ClusterState": {"lacks_fence_device": false}}
```

## Sources

* pcs status of pcs 0.9 to 0.12. Since 0.12.2, it only prints the error of Pacemaker, which says "no fencing resources"
  since 3.0.2.
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "RUN284",
    severity=Severity.ERROR,
    layer="fencing",
    when=When.NOW,
    causes=Condition.RESOURCE_STOPPED | Condition.NO_FENCE_DEVICE | Condition.FENCING_FAILED,
    advice=in_order("add a fence device for every node", sh("pcs stonith create")),
)
def pcs_finds_no_fence_device(cluster: ClusterState, pacemaker: Pacemaker | Unknown) -> Findings:
    if cluster.lacks_fence_device and not (
        isinstance(pacemaker, Pacemaker) and pacemaker.is_complete
    ):
        yield Finding(
            "fencing is enabled, but there is no fence device",
            at=evidence("pcs status"),
            why="the cluster does not start any resource, and cannot fence a lost node",
        )
