"""# PCM008 schema-version

The CIB has no schema, an old one, or one that the target version does not support.

## Why

`validate-with` names the schema that the CIB must follow. Pacemaker 3 rejects a CIB without a schema or with
an unknown one; 2.1 accepts it without any check. An old schema does not allow newer attributes. Pacemaker 3
also translates such a CIB each time it reads it, and may drop parts of it.

## When to ignore it

Until all nodes are upgraded: the oldest node determines which schema all can read.

## Bad

```cib
<cib validate-with="none"><configuration><crm_config/><nodes/><resources/><constraints/></configuration></cib>
```

## Good

```cib
<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes/><resources/><constraints/></configuration></cib>
```

## Sources
crm_verify of Pacemaker 2.1.5, 2.1.10, 3.0.0 and 3.0.2 on CIBs with these names; the schemas that they install.
"""

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Finding, FindingKind, Severity
from hadoctor.model.cib.releases import (
    SCHEMA_NAMES,
    first_release_with_schema,
    is_outdated_schema,
    may_have_features_of,
    newest_schema,
)
from hadoctor.rule import Findings, rule


@rule("PCM008", severity=Severity.ERROR)
def schema_version(file: PacemakerFile) -> Findings:
    if file.cib is None:
        return
    target = file.targets.pacemaker
    newest_supported = newest_schema(target)
    schema = file.cib.get("validate-with")
    at = file.cib.place("validate-with")
    rejected = "Pacemaker 3 rejects the CIB"
    if schema is None:
        severity = Severity.ERROR if target.since("3.0") else Severity.WARNING
        yield Finding(
            "the CIB does not specify its schema (validate-with)",
            at,
            why=rejected,
            severity=severity,
        )
    elif schema == "none":
        why = "Pacemaker will accept an invalid configuration, and cannot upgrade this CIB"
        yield Finding(
            "validation of the CIB is off: validate-with is 'none'",
            at,
            why=why,
            kind=FindingKind.ADVICE,
        )
    elif schema not in SCHEMA_NAMES:
        if target.beyond:
            return  # A release newer than all known ones may have new schemas.
        yield Finding(f"unknown schema '{schema}'", at, why=rejected)
    elif not may_have_features_of(target, first_release_with_schema(schema)):
        yield Finding(
            f"schema '{schema}' is too new for Pacemaker {target.words}, which supports '{newest_supported}'",
            at,
        )
    elif is_outdated_schema(schema, target):
        name = target.words if target.known else target.name
        yield Finding(
            f"outdated schema '{schema}'; Pacemaker {name} has '{newest_supported}'",
            at,
            why="'cibadmin --upgrade' converts the CIB permanently",
            severity=Severity.INFO,
        )
