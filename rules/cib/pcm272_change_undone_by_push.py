"""# PCM272 change-undone-by-push

A later command pushes a copy of the CIB that was made before this change.

## Why

`pcs cluster cib FILE` makes a copy of the configuration, `pcs -f FILE` changes the copy, and
`pcs cluster cib-push FILE` replaces the configuration with it. What changed in the cluster in between is lost,
typically a command that lacks `-f`. Without `--config`, the push may fail instead, because the file is older.

With `diff-against=ORIGINAL`, pcs pushes only the differences.

## When to ignore it

If the change is meant to last only until the push.

## Bad

```pcs
pcs cluster cib work.xml
pcs -f work.xml resource create vip IPaddr2 ip=10.0.0.9
pcs resource defaults update resource-stickiness=100
pcs cluster cib-push work.xml --config
```

## Good

```pcs
pcs cluster cib work.xml
pcs -f work.xml resource create vip IPaddr2 ip=10.0.0.9
pcs -f work.xml resource defaults update resource-stickiness=100
pcs cluster cib-push work.xml --config
```

## Sources
pcs(8); pcs 0.11.5 and 0.12.0, which the tests ask.
"""

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Finding, FindingKind, Note, Severity, guided
from hadoctor.rule import Findings, Reach, rule


@rule(
    "PCM272",
    severity=Severity.WARNING,
    reports=FindingKind.MISTAKE,
    depends_only_on=Reach.REPORTED_STATEMENTS,
)
def change_undone_by_push(file: PacemakerFile) -> Findings:
    for at, push in file.undone_commands:
        yield Finding(
            "this change will be lost: a later command pushes a copy of the CIB that does not contain it",
            at=at,
            notes=(Note(push, "replaces the configuration"),),
            fix=guided("make the change in the same file with -f, or push with diff-against="),
        )
