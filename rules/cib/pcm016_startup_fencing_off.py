"""# PCM016 startup-fencing-off

The cluster assumes that nodes it has not seen since its start are down.

## Why

With `startup-fencing=false` a cluster that starts without one of its nodes does not fence that node, but
considers it down. If the node runs and is only unreachable, the cluster starts all its resources a second
time.

## When to ignore it

Never in a cluster with data.

## Bad

```crm
property stonith-enabled=true startup-fencing=false
```

## Good

```crm
property stonith-enabled=true
```

## Sources
Pacemaker Explained, "Cluster Options"; crm_verify -VV names the risk and exits with 0
"""

from hadoctor.finding import Finding, FindingKind, Reach, Severity
from hadoctor.model.pacemaker.edits import fix, remove_pair
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.values import boolean
from hadoctor.phrase import use_default
from hadoctor.rule import Findings, rule


@rule(
    "PCM016",
    severity=Severity.ERROR,
    reports=FindingKind.ADVICE,
    depends_only_on=Reach.REPORTED_STATEMENTS,
)
def startup_fencing_off(pacemaker: Pacemaker) -> Findings:
    setting = pacemaker.property("startup-fencing")
    if setting is None or boolean(setting.value or "") is not False:
        return
    # Without fencing, FEN001 reports the larger problem.
    if pacemaker.is_fencing_enabled is not False:
        yield Finding(
            f"startup-fencing is '{setting.value}': nodes not seen yet are assumed to be down",
            setting.at,
            why="resources that are still running on such a node will be started a second time",
            fix=fix(use_default("startup-fencing"), remove_pair(setting)),
        )
