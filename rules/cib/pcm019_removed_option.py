"""# PCM019 removed-option

Pacemaker 3.0 removed this setting.

## Why

Pacemaker 3 translates a CIB of an older schema each time it reads it, and drops what it cannot translate:
resources of class upstart or nagios and bundles of rkt, with all their constraints, locations with a
lifetime, and the property remove-after-stop. It only prints a line on stderr, and exits with 0. Other
settings have a new name: crmd-integration-timeout (join-integration-timeout), stonith-action=poweroff (off),
masters (promoted-max).

Pacemaker 2 already removed some names, such as default-resource-stickiness. Pacemaker translates them in a
CIB with a schema before 3.0, rejects them up to schema 3.10, and stores them without effect with 4.0.

For Pacemaker 2.1 the finding is a warning about what the upgrade will lose.

## When to ignore it

If you do not plan to upgrade to Pacemaker 3.

## Bad

```crm
property crmd-integration-timeout=5min
```

## Good

```crm
property join-integration-timeout=5min
primitive web systemd:web op monitor interval=30s
```

## Sources
crm_verify, crm_simulate and cibadmin --upgrade of Pacemaker 2.1.5, 2.1.10, 3.0.0 and 3.0.2
"""

from hadoctor.defect import ForOlderRelease
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Applicability, Finding, Fix, Reach, Severity
from hadoctor.model.line_faults import repetition_notes
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.release_detection import is_written_before
from hadoctor.rule import Findings, rule

from ._removed_in_3 import RemovedSetting, find_removed_settings


@rule("PCM019", severity=Severity.WARNING, depends_only_on=Reach.WORD)
def removed_option(pacemaker: Pacemaker, file: PacemakerFile) -> Findings:
    is_version_3 = pacemaker.target.since("3.0")
    is_rejected = file.rejected_span_predicate()
    by_kind: dict[str, list[RemovedSetting]] = {}
    for setting in find_removed_settings(pacemaker, translated=pacemaker.has_legacy_schema):
        # The kind `id-ref` is an instance_attributes or meta_attributes element that refers to another one
        # for its values. Only Pacemaker 3.0.2 and later fail to resolve such a reference.
        if not is_rejected(setting.at) and (
            setting.kind != "id-ref" or pacemaker.target.since("3.0.2")
        ):
            by_kind.setdefault(setting.kind, []).append(setting)
    for group in by_kind.values():
        first = group[0]
        more = f", and {len(group) - 1} more" if len(group) > 1 else ""
        if not first.is_dropped:
            severity = Severity.INFO
        else:
            severity = Severity.ERROR if is_version_3 else Severity.WARNING
        yield Finding(
            f"{first.message}{more}",
            first.at,
            notes=repetition_notes([setting.at for setting in group], "this one, too"),
            why=first.effect,
            severity=severity,
            fix=_combine_fixes(group),
            # With this data, the report merges the findings of a file that was written for Pacemaker 1.
            data=ForOlderRelease("pacemaker", proof=is_written_before(pacemaker, "2")),
        )


def _combine_fixes(group: list[RemovedSetting]) -> Fix | None:
    """Returns one fix with the edits for all settings. Returns None if there are several settings and one
    of them has no edits."""
    fixes = [setting.fix for setting in group]
    first = fixes[0]
    if first is None or any(fix is None or not fix.edits for fix in fixes):
        return first if len(group) == 1 else None
    edits = tuple(edit for fix in fixes if fix for edit in fix.edits)
    levels = [fix.applicability for fix in fixes if fix]
    safe = all(level is Applicability.SAFE for level in levels)
    return Fix(first.title, edits, Applicability.SAFE if safe else Applicability.UNSAFE)
