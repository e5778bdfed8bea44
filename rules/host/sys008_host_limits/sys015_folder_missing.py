"""# SYS015 folder-missing

A directory that the cluster writes to is missing, or is not a directory.

## Why

corosync doesn't start without /var/lib/corosync or the directory of its log file. Without the directory in which agents store
their state, a failover fails.

## When to ignore it

Never.

## Bad

```facts
{"ClusterFiles": {"users": ["user hacluster", "group haclient"], "missing": ["/var/lib/pacemaker/cib"]}}
```

## Good

```facts
{"ClusterFiles": {"users": ["user hacluster", "group haclient"]}}
```

## Sources

* the packages; the daemons, without their folders
"""

from hadoctor.command import sh
from hadoctor.facts.node.files import ClusterFiles
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import file


@rule(
    "SYS015",
    severity=Severity.ERROR,
    when=When.NOW,
    causes=Condition.COROSYNC_DOWN
    | Condition.PACEMAKER_DOWN
    | Condition.PACEMAKER_FAILING
    | Condition.RESOURCE_DOWN,
    advice="create it with the owner and mode that the package sets",
)
def folder_missing(files: ClusterFiles) -> Findings:
    if files.missing:
        yield Finding(
            f"{listed(files.missing)} {'is' if len(files.missing) == 1 else 'are'} missing",
            at=evidence(sh("ls -d -- {}", files.missing[0])),
            why="daemons or agents cannot write there, and fail",
            about=tuple(map(file, files.missing)),
        )
    for path in ("/var/lib/corosync", "/var/log/cluster"):
        state = files.get(path)
        if state is not None and state.kind not in ("folder", "link"):
            yield Finding(
                f"{path} is not a directory",
                at=evidence(sh("ls -ld -- {}", path), state.ls_line),
                why="corosync does not start",
                about=(file(path),),
            )
