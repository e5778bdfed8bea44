"""# PCM273 pcs-command-repeated

A script creates something that one of its earlier commands has already created.

## Why

pcs rejects a second resource with the same id, a second clone of a resource, and a repeated fencing level.
Without `--force`, it also rejects a second monitor for the same role, and a constraint between the same
resources with the same roles or actions, even with another score or kind. The earlier one stays in effect,
and a script with `set -e` ends there. Often a line was copied and not changed.

Commands in a branch, with a guard such as `|| true`, or after a deletion are not reported. Neither are
those of documents, and tasks with different conditions, which may be alternatives.

## When to ignore it

If the two commands run on different clusters.

## Bad

```pcs
pcs resource create vip IPaddr2 ip=10.0.0.9
pcs resource create vip IPaddr2 ip=10.0.0.10
```

## Good

```pcs
pcs resource create vip IPaddr2 ip=10.0.0.9
pcs resource create vip2 IPaddr2 ip=10.0.0.10
```

## Sources
pcs 0.11.5, which the tests ask.
"""

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Reach, Severity
from hadoctor.model.refusal import RefusalTopic
from hadoctor.rule import Findings, rule


@rule(
    "PCM273",
    severity=Severity.ERROR,
    since="0.4",
    depends_only_on=Reach.REPORTED_STATEMENTS,
    advice="correct the later command, or remove one of the two",
)
def pcs_command_repeated(file: PacemakerFile) -> Findings:
    yield from file.findings(RefusalTopic.REPEAT)
