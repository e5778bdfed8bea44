"""# RUN063 config-versions-differ

The members of the cluster run with different versions of corosync.conf.

## Why

A node that starts with a lower `config_version` than the others stops again, except with version 0. The settings
may differ as well, and a cluster whose nodes have different timers or votes breaks apart in the next failure.

## When to ignore it

While you roll out a change.

## Bad

```facts two-nodes
{"RunningMap": {"keys": {
  "runtime.members.1.config_version": "4", "runtime.members.2.config_version": "3"
}}}
```

## Good

```facts two-nodes
{"RunningMap": {"keys": {
  "runtime.members.1.config_version": "4", "runtime.members.2.config_version": "4"
}}}
```

## Sources

* cmap_keys(7): runtime.members
* the daemon, with different files
"""

from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.phrase import repair_step
from hadoctor.rule import Condition, Findings, When, rule

from . import CMAPCTL


@rule(
    "RUN063",
    severity=Severity.WARNING,
    when=When.NOW_WITHOUT_OUTAGE,
    layer="corosync",
    shows=Condition.STALE_SETTINGS,
)
def config_versions_differ(running: RunningMap) -> Findings:
    members = [member for member in running.members if member.status == "joined"]
    if len({member.config_version for member in members}) > 1:
        versions = ", ".join(
            f"{running.name(member.nodeid)} {member.config_version}" for member in members
        )
        yield Finding(
            f"the nodes have loaded files with different config_version values: {versions}",
            at=evidence(CMAPCTL, "runtime.members.*.config_version"),
            why="a node with a lower version than the others will exit at its next start",
            fix=guided(
                "copy the right corosync.conf to all nodes", repair_step("then reload it with")
            ),
        )
