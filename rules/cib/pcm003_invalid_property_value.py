"""# PCM003 invalid-property-value

Pacemaker cannot read the value of a cluster property.

## Why

Pacemaker logs the error and uses the default. `stonith-enabled=fales` leaves fencing on,
`no-quorum-policy=ignored` stops everything without quorum, and `maintenance-mode=enabled` does not start
maintenance. crm_verify exits with 78 for most of these, but loading and committing succeed.

Pacemaker ignores the case of words. Booleans are true, on, yes, y, 1 and false, off, no, n, 0. If a value
begins with a number, Pacemaker reads that number with its unit and ignores the rest: `2m30` means two
minutes, and is not reported.

## When to ignore it

Never.

## Bad

```crm
property no-quorum-policy=ignored
```

## Good

```crm
property no-quorum-policy=ignore \\
    cluster-recheck-interval=PT10M \\
    stonith-watchdog-timeout=-1
```

## Sources
The options of Pacemaker 2.1.5, 2.1.10 and 3.0.2, and how they read values; crm_verify.
"""

from hadoctor.finding import Finding, FindingKind, Reach, Severity
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.option import OptionType, PacemakerOption, Place
from hadoctor.model.pacemaker.options import definitions_in_all_releases, option
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.release_detection import effective_target
from hadoctor.phrase import must_be
from hadoctor.rule import Findings, rule
from hadoctor.spelling import suggest

ERROR_TYPES = (OptionType.BOOLEAN, OptionType.WORD)
"""For the other types, an invalid value is only a warning."""


@rule("PCM003", severity=Severity.ERROR, depends_only_on=Reach.WORD)
def invalid_property_value(pacemaker: Pacemaker) -> Findings:
    target = effective_target(pacemaker)
    for setting in pacemaker.properties.all:
        definition, value = option(Place.PROPERTY, setting.name, target), setting.value
        if (
            definition is None
            or definition.is_set_by_cluster
            or value is None
            or definition.can_parse(value, target)
        ):
            continue
        if not setting.conditional and pacemaker.properties.get(setting.name) != setting:
            continue  # Another setting overrides this one; PCM018 reports that.
        if any(
            row.can_parse(value, target)
            for row in definitions_in_all_releases(Place.PROPERTY, setting.name)
        ):
            continue  # PCM013 and PCM019 report the values of other releases.
        meant = suggest(value, _allowed_words(definition))
        default = f" ({definition.default})" if definition.default else ""
        yield Finding(
            must_be(setting.name, definition.expected, value),
            setting.at,
            why=f"Pacemaker uses the default{default} and only logs the error",
            severity=None if definition.type in ERROR_TYPES else Severity.WARNING,
            kind=FindingKind.MISTAKE,
            fix=fix(f"set {setting.name}={meant}", set_value(setting.pair, "value", meant))
            if meant
            else None,
        )


def _allowed_words(definition: PacemakerOption) -> list[str]:
    return ["true", "false"] if definition.type is OptionType.BOOLEAN else list(definition.words)
