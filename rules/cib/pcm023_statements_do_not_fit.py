"""# PCM023 statements-do-not-fit

Each statement is correct, but they do not fit together.

## Why

The shell reads all statements before it applies any of them. If one needs something that the others do not
define, the shell rejects the whole file.

## When to ignore it

For a file that you load into a configuration with the missing parts.

## Bad

```crm
primitive web apache
group services web
monitor services 10s:20s
```

## Good

```crm
primitive web apache
group services web
monitor web 10s:20s
```

## Sources
crmsh 4.4.1 and 5.1.0, which are asked by the tests.
"""

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Reach, Severity
from hadoctor.model.refusal import RefusalTopic
from hadoctor.rule import Findings, Trait, rule


@rule(
    "PCM023", severity=Severity.ERROR, depends_only_on=Reach.STATEMENT, traits=Trait.CONTRADICTION
)
def statements_do_not_fit(file: PacemakerFile) -> Findings:
    yield from file.findings(RefusalTopic.FIT)
    yield from file.findings(RefusalTopic.MEMBER)
