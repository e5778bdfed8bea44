"""# PCM284 merge-conflict

A script or playbook with cluster commands has an unresolved merge conflict.

## Why

The shell stops at the marker with a syntax error, after it has run the commands above it. That can leave the
cluster half configured. Ansible does not load the file.

## When to ignore it

Never.

## Bad

```sh
<<<<<<< HEAD
pcs property set stonith-timeout=60s
=======
pcs property set stonith-timeout=90s
>>>>>>> topic
```

## Good

```sh
pcs property set stonith-timeout=90s
```

## Sources
git-merge(1), "How conflicts are presented".
"""

from hadoctor.facts.file_syntax import FileSyntax
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Findings, rule


@rule("PCM284", severity=Severity.ERROR, since="0.11")
def merge_conflict(file: FileSyntax) -> Findings:
    for marker in file.conflict_markers:
        yield Finding(
            "unresolved merge conflict",
            marker,
            why="the conflict markers will cause a syntax error",
            fix=guided("keep one of the two versions, and delete the markers"),
        )
