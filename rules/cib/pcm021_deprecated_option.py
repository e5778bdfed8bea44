"""# PCM021 deprecated-option

A cluster property has a name from another release, or will be removed.

## Why

Pacemaker 3.0.2 renamed the `stonith-*` properties to `fencing-*`. Earlier releases silently ignore the new
names: `fencing-enabled=false` leaves fencing on, and `fencing-timeout` keeps the default. That is an error.
3.0.2 reads both names, the new one first. Its crm_verify exits with 78 for the old names, and for some
properties that will be dropped. That finding is for information, for the time when every node has 3.0.2.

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

from hadoctor.defect import Early
from hadoctor.finding import Finding, Fix, Note, Reach, Severity
from hadoctor.model.outline import also
from hadoctor.model.pacemaker.cib_release import from_before, judged, own_release
from hadoctor.model.pacemaker.edits import fix, remove_pair, rename
from hadoctor.model.pacemaker.option import Option, Place
from hadoctor.model.pacemaker.options import option, rows
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.model.pacemaker.values import boolean
from hadoctor.rule import Findings, rule
from hadoctor.target import release


@rule("PCM021", severity=Severity.INFO, reach=Reach.WORD)
def deprecated_option(pacemaker: Pacemaker) -> Findings:
    target = judged(pacemaker)
    old: list[tuple[Setting, Option]] = []
    new: list[tuple[Setting, Option]] = []
    for setting in pacemaker.properties.all:
        known = option(Place.PROPERTY, setting.name, target)
        later = next((row for row in rows(Place.PROPERTY, setting.name) if row.renamed), None)
        if known is None and later and later.name == setting.name:
            if target.pinned or (own_release(pacemaker) or target.release) < release(later.renamed):
                new.append((setting, later))
        elif known and known.name != setting.name and known.renamed:
            if not from_before(pacemaker, known.renamed):
                old.append((setting, known))
        elif known and known.deprecated_for(target) and _matters(setting) and not known.until:
            yield _deprecated(setting, known)
    yield from _too_new(pacemaker, new)
    yield from _old(pacemaker, old)


def _too_new(pacemaker: Pacemaker, new: list[tuple[Setting, Option]]) -> Findings:
    alone = [(setting, row) for setting, row in new if row.legacy[0] not in pacemaker.properties]
    for setting, row in new:
        name = row.legacy[0]
        counts = pacemaker.properties.get(name)
        if counts is not None and counts.value != setting.value:
            yield Finding(
                f"'{setting.name}' is '{setting.value}', but '{name}' is '{counts.value}'",
                setting.span,
                notes=(Note(counts.span, f"releases before {row.renamed} use this one"),),
                why=f"Pacemaker before {row.renamed} silently ignores the new name",
                severity=Severity.ERROR,
                fix=fix(f"remove {setting.name}", remove_pair(setting)),
            )
    if alone:
        setting, row = alone[0]
        yield Finding(
            f"'{setting.name}' requires Pacemaker {row.renamed}; older releases call it"
            f" '{row.legacy[0]}'",
            setting.name_at,
            notes=also([s.name_at for s, _ in alone], "this one, too"),
            why="older releases silently ignore it and use the default",
            severity=Severity.ERROR,
            fix=fix("use the old names", *(rename(s, one.legacy[0]) for s, one in alone)),
            data=Early("pacemaker"),
        )


def _matters(setting: Setting) -> bool:
    """Returns whether dropping the property would change anything: as Pacemaker it speaks of `false`
    only."""
    value = boolean(setting.value or "")
    return value is False or value is None


def _deprecated(setting: Setting, known: Option) -> Finding:
    return Finding(
        f"'{setting.name}' is deprecated since Pacemaker {known.deprecated}"
        f" and set to '{setting.value or ''}'",
        setting.span,
        why="a later release will always behave as if it were true"
        if boolean(setting.value or "") is False
        else "it no longer has any effect",
        fix=fix(f"remove {setting.name}", remove_pair(setting)),
    )


def _old(pacemaker: Pacemaker, old: list[tuple[Setting, Option]]) -> Findings:
    alone = [(setting, known) for setting, known in old if known.name not in pacemaker.properties]
    for setting, known in old:
        newer = pacemaker.properties.get(known.name)
        if newer is not None and newer.value != setting.value:
            yield Finding(
                f"'{setting.name}' is '{setting.value}', but '{known.name}' is '{newer.value}'",
                setting.span,
                notes=(
                    Note(newer.span, "Pacemaker uses this one; older releases use the old name"),
                ),
                severity=Severity.ERROR,
                fix=fix(f"remove {setting.name}", remove_pair(setting)),
            )
    if alone:
        setting, known = alone[0]
        more = f", and {len(alone) - 1} more have new names" if len(alone) > 1 else ""
        yield Finding(
            f"'{setting.name}' is called '{known.name}' since Pacemaker {known.renamed}{more}",
            setting.name_at,
            notes=also([s.name_at for s, _ in alone], "this one, too"),
            why="a later release will drop the old names",
            fix=_rename(alone),
        )


def _rename(alone: list[tuple[Setting, Option]]) -> Fix:
    renamed = alone[0][1].renamed
    title = f"use the new names, once all nodes have Pacemaker {renamed}"
    return fix(title, *(rename(setting, known.name) for setting, known in alone))
