"""# CON001 constraint-unknown-resource

A constraint refers to a resource that does not exist.

## Why

The shell rejects the file. If a CIB contains such a constraint anyway, Pacemaker ignores it: services run on
different nodes although they belong together, or start in any order.

Unlike pcs, the crm shell has no words `then` and `with` in a constraint, and reads them as the names of resources.

## When to ignore it

For a file that you load into a configuration with that resource. In a file without nodes and cluster
properties, only those two words and names that look misspelt are reported.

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

import re

from hadoctor.facts.pacemaker_file import PacemakerFile, UndefinedName
from hadoctor.finding import Finding, Reach, Severity, Unchecked
from hadoctor.model.refusal import ConfigRefusal, RefusalStage, RefusalTopic
from hadoctor.rule import Findings, Trait, rule
from hadoctor.spelling import suggest

MAX_SUGGESTIONS = 100
"""Each search for a similar name takes time."""


@rule("CON001", severity=Severity.ERROR, depends_only_on=Reach.STATEMENT, traits=Trait.UNDEFINED_ID)
def constraint_unknown_resource(file: PacemakerFile) -> Findings:
    yield from file.findings(RefusalTopic.CONSTRAINT)
    defined = _names_in_session(file)
    for number, at in enumerate(file.undefined_names):
        similar = suggest(at.text, defined) if number < MAX_SUGGESTIONS else None
        refusal = ConfigRefusal(
            RefusalStage.STRUCTURE,
            f"unknown resource '{at.text}'",
            at,
            suggestion=similar or "",
            is_undefined_name=True,
        )
        if refusal.may_exist_in_cluster or at.text in defined:
            yield Unchecked(f"'{at.text}' is not defined here; it must exist in the cluster", at)
        else:
            yield Finding(refusal.text, at, data=UndefinedName(at.text, is_misspelt=True))


def _names_in_session(file: PacemakerFile) -> list[str]:
    """Returns the resources that crm commands define. Their reader refuses no unknown name, not even a
    misspelt one, as they change an existing cluster."""
    if file.pasted_session_at is None or not file.undefined_names:
        return []
    # The fact `Pacemaker` would add objects to the findings, and so change their fingerprints.
    return re.findall(
        r"(?m)^[ \t]*(?:primitive|group|clone|ms|master)[ \t]+([\w.-]+)", file.source.text
    )
