"""# PCM011 duplicate-id

Two objects have the same id, or an id is invalid.

## Why

Ids are global: a group and a location cannot have the same one. In a file to load, the shell rejects the
second object; in XML, the schema rejects the CIB. An id begins with a letter or an underscore, and contains
letters, digits, `_`, `.` and `-`.

## When to ignore it

Never: no part of the file is stored.

## Bad

```crm
primitive web apache
primitive web nginx
```

## Good

```crm
primitive web apache
primitive proxy nginx
```

## Sources
crmsh 4.4.1 and the schema of Pacemaker 2.1.5, which are asked by the tests.
"""

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Reach, Severity
from hadoctor.model.refusal import RefusalTopic
from hadoctor.rule import Findings, Trait, rule


@rule(
    "PCM011", severity=Severity.ERROR, depends_only_on=Reach.STATEMENT, traits=Trait.CONTRADICTION
)
def duplicate_id(file: PacemakerFile) -> Findings:
    for finding in file.findings(RefusalTopic.ID):
        if file.notation == "crm" and finding.at.text.lstrip("\"'").startswith("#health"):
            # A name such as `#health-cpu` gives an invalid id. The cluster is fine, though: `crm configure
            # show` prints such text for an attribute that was set with crm_attribute.
            why = "the attribute is valid, but to load this text it needs an id: $ID:NAME=VALUE"
            yield finding._replace(severity=Severity.INFO, blocks=None, why=why)
        else:
            yield finding
