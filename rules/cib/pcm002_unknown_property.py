"""# PCM002 unknown-property

Pacemaker does not know this cluster property.

## Why

Pacemaker stores any name, but reads only those that it knows. The setting silently keeps its default: with
`no-quorom-policy=freeze` resources stop without quorum. A meta attribute such as `resource-stickiness`
belongs in `rsc_defaults`, one of operations in `op_defaults`.

Agents such as SAPHanaSR, mysql and redis keep notes in properties. So this rule does not report names with an
underscore, and sets without any known name, unless they resemble a known property.

## When to ignore it

If one of your agents or tools reads the property.

## Bad

```crm
property cib-bootstrap-options: \\
    no-quorom-policy=freeze
```

## Good

```crm
property cib-bootstrap-options: \\
    no-quorum-policy=freeze
property SAPHanaSR: \\
    hana_ha1_site_srHook_WDF=PRIM
rsc_defaults resource-stickiness=100
```

## Sources
The options of Pacemaker 2.1.5, 2.1.10 and 3.0.2, as their daemons list them; crm_verify, which says nothing.
"""

from hadoctor.facts.kinds import PacemakerFile
from hadoctor.finding import Edit, Finding, Fix, Reach, Severity
from hadoctor.model.crm.session import KEYWORDS
from hadoctor.model.pacemaker.cib_release import from_before, judged
from hadoctor.model.pacemaker.edits import fix, rename
from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pacemaker.options import elsewhere, instead, near, option, rows
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import BOOTSTRAP, Setting
from hadoctor.phrase import NOT_USED, did_you_mean
from hadoctor.rule import Findings, rule
from hadoctor.source import Span

MOST = 500
"""So many names are compared with those that Pacemaker knows."""
LISTS = {
    Place.RESOURCE: ("a meta attribute of resources", "rsc_defaults", "'pcs resource defaults'"),
    Place.OPERATION: ("an option of operations", "op_defaults", "'pcs resource op defaults'"),
}
"""What an option is, and where it belongs: in the CIB, and for users of pcs."""


@rule("PCM002", severity=Severity.WARNING, reach=Reach.WORD)
def unknown_property(pacemaker: Pacemaker, file: PacemakerFile) -> Findings:
    target, refused, looked = judged(pacemaker), file.refused(), 0
    usual = {
        id(setting.set)
        for setting in pacemaker.properties.all
        if setting.set.id == BOOTSTRAP or option(Place.PROPERTY, setting.name, target)
    }
    swallowed: Setting | None = None
    for setting in pacemaker.properties.all:
        name = setting.name
        if swallowed is not None and swallowed.set is setting.set:
            continue
        if file.notation == "crm" and (backslash := _backslash_before(setting)):
            swallowed = setting
            yield Finding(
                f"'{name}' is read as a cluster property: the line above ends with a backslash",
                setting.name_at,
                why="it does not begin a new statement, so its settings have no effect",
                fix=fix("remove the backslash", Edit(backslash, "")),
            )
            continue
        if option(Place.PROPERTY, name, target) or refused(setting.span):
            continue
        known = rows(Place.PROPERTY, name)
        if known and all(row.since for row in known) and from_before(pacemaker, known[0].since):
            if known[0].legacy:
                continue  # A new name: PCM021.
            yield Finding(
                f"'{name}' requires Pacemaker {known[0].since}, but this cluster is older",
                setting.name_at,
                why=NOT_USED,
            )
        if known or instead(Place.PROPERTY, name):
            continue  # Of another release: PCM019, PCM021.
        looked += 1
        meant = near(Place.PROPERTY, name, target) if looked < MOST else None
        own = id(setting.set) not in usual
        if meant and (not own or _plain(name) == meant):
            message, severity = f"unknown cluster property '{name}'{did_you_mean(meant)}", None
        elif not own and (place := _elsewhere(name, file.notation)):
            message, severity = f"'{name}' is not a cluster property but {place}", None
        elif not own and "_" not in name:
            message, severity = f"unknown cluster property '{name}'", Severity.INFO
        else:
            continue
        yield Finding(
            message,
            setting.name_at,
            why=NOT_USED,
            severity=severity,
            fix=_fix(pacemaker, setting, meant),
        )


def _backslash_before(setting: Setting) -> Span | None:
    """The backslash that makes the next statement a part of this one."""
    if setting.value is not None or setting.name not in KEYWORDS:
        return None
    source, text = setting.span.source, setting.span.source.text[: setting.span.start].rstrip()
    return Span(source, len(text) - 1, len(text)) if text.endswith("\\") else None


def _plain(name: str) -> str:
    return name.lower().replace("_", "-")


def _elsewhere(name: str, notation: str) -> str | None:
    for what, section, command in (LISTS[place] for place in elsewhere(name) if place in LISTS):
        return f"{what}: it belongs in {command if notation.startswith('pcs') else section}"
    return None


def _fix(pacemaker: Pacemaker, setting: Setting, meant: str | None) -> Fix | None:
    if meant is None or meant in pacemaker.properties:
        return None
    return fix(f"rename it to {meant}", rename(setting, meant))
