"""# PCM018 property-set-twice

A cluster property is set twice.

## Why

Only one of the two values applies. Within a set it is the first one. Of several sets, `cib-bootstrap-options`
has priority; if there are several of that name, the last one applies. Reading or changing the other value is
misleading. If crm text has a name twice in one list, the shell stores the last value.

## When to ignore it

Never.

## Bad

```crm
property stonith-enabled=true stonith-enabled=false
```

## Good

```crm
property stonith-enabled=true
```

## Sources
The scheduler of Pacemaker 2.1.5 and 3.0.2, asked with crm_simulate; crmsh 4.4.1 and 5.1.0
"""

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Applicability, Finding, FindingKind, Severity
from hadoctor.model.line_faults import repetition_notes
from hadoctor.model.pacemaker.edits import fix, is_repeated_name, remove_pair
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.rule import Findings, Trait, rule


@rule("PCM018", severity=Severity.WARNING, reports=FindingKind.MISTAKE, traits=Trait.CONTRADICTION)
def property_set_twice(pacemaker: Pacemaker, file: PacemakerFile) -> Findings:
    by_name: dict[str, list[Setting]] = {}
    for setting in pacemaker.properties.all:
        # In a shell session, commands run one after the other, so a second value is a deliberate change.
        if is_repeated_name(setting) and file.pasted_session_at is None:
            yield Finding(
                f"'{setting.name}' is set twice; the crm shell stores the last value,"
                f" '{setting.value}'",
                setting.at,
                why="the first value is silently lost",
            )
        if not setting.conditional:
            by_name.setdefault(setting.name, []).append(setting)
    for name, settings in by_name.items():
        effective = pacemaker.properties.get(name)
        overridden = [setting for setting in settings if setting != effective]
        if effective is None or not overridden:
            continue
        same = all(
            (setting.value or "").lower() == (effective.value or "").lower()
            for setting in overridden
        )
        values = " and ".join(
            f"'{setting.value or ''}'" for setting in (effective, *overridden)[:4]
        )
        yield Finding(
            f"'{name}' is set twice"
            + (
                f", to '{effective.value}'"
                if same
                else f", to {values}; Pacemaker uses '{effective.value}'"
            ),
            overridden[0].span,
            notes=repetition_notes([overridden[0].span, effective.span], "Pacemaker uses this one"),
            severity=Severity.INFO if same else None,
            fix=fix(
                "remove the one that is ignored",
                *(remove_pair(setting) for setting in overridden),
                applicability=Applicability.SAFE if same else Applicability.UNSAFE,
            ),
        )
