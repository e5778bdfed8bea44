"""# CON001 constraint-unknown-resource

A constraint names a resource that does not exist.

## Why

The shell rejects the file. If a CIB contains such a constraint anyway, Pacemaker ignores it: services run on
different nodes although they belong together, or start in any order.

## When to ignore it

For a file that you load into a configuration with that resource. In a file without nodes and cluster
properties, only names that look misspelt are reported.

## Bad

```crm
primitive web apache
location web-on-a webs 100: a
```

## Good

```crm
primitive web apache
location web-on-a web 100: a
```

## Sources
crmsh 4.4.1 and the schema of Pacemaker 2.1.5, which are asked by the tests.
"""

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Reach, Severity, Unchecked
from hadoctor.model.refusal import RefusalTopic
from hadoctor.rule import Findings, rule


@rule("CON001", severity=Severity.ERROR, depends_only_on=Reach.STATEMENT)
def constraint_unknown_resource(file: PacemakerFile) -> Findings:
    yield from file.findings(RefusalTopic.CONSTRAINT)
    for at in file.undefined_names:
        yield Unchecked(f"'{at.text}' is not defined here; it must exist in the cluster", at)
