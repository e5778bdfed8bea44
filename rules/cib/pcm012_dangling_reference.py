"""# PCM012 dangling-reference

A template, list, role or rule is referenced, but does not exist.

## Why

A resource has no agent if its template does not exist, and a list has no values if the list that it refers to
does not exist. The schema rejects such a CIB.

## When to ignore it

In the dump of a part of a configuration. A dump can hide the ids of lists that others refer to. Then the
cluster is fine, but the dump cannot be loaded.

## Bad

```crm
rsc_template webservers apache
primitive web @webserver
```

## Good

```crm
rsc_template webserver apache
primitive web @webserver
```

## Sources
crmsh 4.4.1 and the schema of Pacemaker 2.1.5, which are asked by the tests.
"""

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Reach, Severity
from hadoctor.model.refusal import RefusalTopic
from hadoctor.rule import Findings, Trait, rule


@rule("PCM012", severity=Severity.ERROR, depends_only_on=Reach.STATEMENT, traits=Trait.UNDEFINED_ID)
def dangling_reference(file: PacemakerFile) -> Findings:
    yield from file.findings(RefusalTopic.REFERENCE)
