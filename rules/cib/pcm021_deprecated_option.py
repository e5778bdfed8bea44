"""# PCM021 deprecated-option

A cluster property has a name from another version, or will be removed.

## Why

Pacemaker 3.0.2 renamed the `stonith-*` properties to `fencing-*`. Earlier versions silently ignore the new
names: `fencing-enabled=false` leaves fencing on, and `fencing-timeout` keeps the default. That is an error.
3.0.2 reads both names, the new one first. Its crm_verify exits with 78 for the old names, and for some
properties that will be dropped. That finding is informational: rename the properties once every node has 3.0.2.

## When to ignore it

While any node is older than 3.0.2: keep the old names until then.

## Bad

```crm
property fencing-enabled=true
```

## Good

```crm
property stonith-enabled=true concurrent-fencing=true
```

## Sources
Pacemaker 2.1.5, 2.1.10, 3.0.0 and 3.0.2, asked with crm_verify and crm_simulate
"""

from hadoctor.defect import ForNewerRelease
from hadoctor.finding import Finding, Fix, Note, Reach, Severity
from hadoctor.model.line_faults import repetition_notes
from hadoctor.model.pacemaker.edits import fix, remove_pair, rename
from hadoctor.model.pacemaker.option import PacemakerOption, Place
from hadoctor.model.pacemaker.options import definitions_in_all_releases, option
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.release_detection import (
    dc_release,
    effective_target,
    is_written_before,
)
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.model.pacemaker.values import boolean
from hadoctor.rule import Findings, rule
from hadoctor.target import release


@rule("PCM021", severity=Severity.INFO, depends_only_on=Reach.WORD)
def deprecated_option(pacemaker: Pacemaker) -> Findings:
    target = effective_target(pacemaker)
    old_names: list[tuple[Setting, PacemakerOption]] = []
    new_names: list[tuple[Setting, PacemakerOption]] = []
    for setting in pacemaker.properties.all:
        definition = option(Place.PROPERTY, setting.name, target)
        renamed_option = next(
            (
                row
                for row in definitions_in_all_releases(Place.PROPERTY, setting.name)
                if row.renamed_in
            ),
            None,
        )
        if definition is None and renamed_option and renamed_option.name == setting.name:
            # The target does not know the new name yet. Unless the user has asked for exactly this release,
            # the release of the DC decides, if the CIB names it.
            if target.pinned or (dc_release(pacemaker) or target.release) < release(
                renamed_option.renamed_in
            ):
                new_names.append((setting, renamed_option))
        elif definition and definition.name != setting.name and definition.renamed_in:
            # The property has its old name, which is right for a cluster from before the renaming.
            if not is_written_before(pacemaker, definition.renamed_in):
                old_names.append((setting, definition))
        elif (
            definition
            and definition.deprecated_for(target)
            and _differs_from_true(setting)
            # PCM019 reports the options that a known release has removed.
            and not definition.until
        ):
            yield _deprecation_finding(setting, definition)
    yield from _check_new_names(pacemaker, new_names)
    yield from _check_old_names(pacemaker, old_names)


def _check_new_names(
    pacemaker: Pacemaker, new_names: list[tuple[Setting, PacemakerOption]]
) -> Findings:
    """Reports properties that are set by a name that the release of the cluster does not know yet."""
    only_new = [
        (setting, row) for setting, row in new_names if row.old_names[0] not in pacemaker.properties
    ]
    for setting, row in new_names:
        name = row.old_names[0]
        effective = pacemaker.properties.get(name)
        if effective is not None and effective.value != setting.value:
            yield Finding(
                f"'{setting.name}' is '{setting.value}', but '{name}' is '{effective.value}'",
                setting.span,
                notes=(Note(effective.span, f"versions before {row.renamed_in} use this one"),),
                why=f"Pacemaker before {row.renamed_in} silently ignores the new name",
                severity=Severity.ERROR,
                fix=fix(f"remove {setting.name}", remove_pair(setting)),
            )
    if only_new:
        setting, row = only_new[0]
        yield Finding(
            f"'{setting.name}' requires Pacemaker {row.renamed_in}; older versions call it"
            f" '{row.old_names[0]}'",
            setting.name_at,
            notes=repetition_notes([setting.name_at for setting, _ in only_new], "this one, too"),
            why="older versions silently ignore it and use the default",
            severity=Severity.ERROR,
            fix=fix(
                "use the old names",
                *(rename(setting, row.old_names[0]) for setting, row in only_new),
            ),
            data=ForNewerRelease("pacemaker"),
        )


def _differs_from_true(setting: Setting) -> bool:
    """Returns whether the value is anything but true. Later releases behave as if a deprecated property
    were true, so removing one that is true changes nothing. Pacemaker does not warn about that value
    either."""
    value = boolean(setting.value or "")
    return value is False or value is None


def _deprecation_finding(setting: Setting, definition: PacemakerOption) -> Finding:
    return Finding(
        f"'{setting.name}' is deprecated since Pacemaker {definition.deprecated_since}"
        f" and set to '{setting.value or ''}'",
        setting.span,
        why="a later version will always behave as if it were true"
        if boolean(setting.value or "") is False
        else "it no longer has any effect",
        fix=fix(f"remove {setting.name}", remove_pair(setting)),
    )


def _check_old_names(
    pacemaker: Pacemaker, old_names: list[tuple[Setting, PacemakerOption]]
) -> Findings:
    """Reports properties that are still set by their old name."""
    only_old = [
        (setting, row) for setting, row in old_names if row.name not in pacemaker.properties
    ]
    for setting, row in old_names:
        effective = pacemaker.properties.get(row.name)
        if effective is not None and effective.value != setting.value:
            yield Finding(
                f"'{setting.name}' is '{setting.value}', but '{row.name}' is '{effective.value}'",
                setting.span,
                notes=(
                    Note(
                        effective.span, "Pacemaker uses this one; older versions use the old name"
                    ),
                ),
                severity=Severity.ERROR,
                fix=fix(f"remove {setting.name}", remove_pair(setting)),
            )
    if only_old:
        setting, row = only_old[0]
        more = f", and {len(only_old) - 1} more have new names" if len(only_old) > 1 else ""
        yield Finding(
            f"'{setting.name}' is called '{row.name}' since Pacemaker {row.renamed_in}{more}",
            setting.name_at,
            notes=repetition_notes([setting.name_at for setting, _ in only_old], "this one, too"),
            why="a later version will drop the old names",
            fix=_rename_fix(only_old),
        )


def _rename_fix(only_old: list[tuple[Setting, PacemakerOption]]) -> Fix:
    renamed = only_old[0][1].renamed_in
    title = f"use the new names, once all nodes have Pacemaker {renamed}"
    return fix(title, *(rename(setting, row.name) for setting, row in only_old))
