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

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing_setup import FencingSetup
from hadoctor.facts.node.shell import Shell
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "RUN284",
    severity=Severity.ERROR,
    layer="fencing",
    when=When.NOW,
    causes=Condition.RESOURCE_STOPPED | Condition.NO_FENCE_DEVICE | Condition.FENCING_FAILED,
)
def pcs_finds_no_fence_device(cluster: ClusterState, pacemaker: Pacemaker | Unknown) -> Findings:
    if cluster.lacks_fence_device and not (
        isinstance(pacemaker, Pacemaker) and pacemaker.is_complete
    ):
        members = [node.name for node in cluster.nodes if node.type == "member"]
        yield Finding(
            "fencing is enabled, but there is no fence device",
            at=evidence("pcs status"),
            why="the cluster will not start any resource, and cannot fence a lost node",
            fix=guided(FencingSetup(Shell.PCS, members, needs_delay=len(members) == 2).steps),
        )
