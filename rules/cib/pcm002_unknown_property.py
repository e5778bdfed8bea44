"""# PCM002 unknown-property

Pacemaker does not recognize this cluster property.

## Why

Pacemaker stores any name, but only reads the names that it supports. The setting silently keeps its default:
with `no-quorom-policy=freeze` resources stop without quorum. A meta attribute such as `resource-stickiness`
belongs in `rsc_defaults`, and an operation option in `op_defaults`.

Agents such as SAPHanaSR, mysql and redis store their state in properties. So this rule does not report names
with an underscore, and sets without any known name, unless they resemble a known property.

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

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Edit, Finding, FindingKind, Fix, Reach, Severity
from hadoctor.model.crm.session import KEYWORDS
from hadoctor.model.pacemaker.edits import fix, rename
from hadoctor.model.pacemaker.option import Place
from hadoctor.model.pacemaker.options import (
    definitions_in_all_releases,
    option,
    places_with_option,
    replacement_for,
    suggest_option,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.release_detection import effective_target, is_written_before
from hadoctor.model.pacemaker.settings import BOOTSTRAP_SET_ID, Setting
from hadoctor.phrase import NOT_USED, did_you_mean
from hadoctor.rule import Findings, rule
from hadoctor.source import Span

MAX_NAMES_TO_SPELL_CHECK = 500
"""The number of unknown names for which a similar known name is searched."""
DEFAULTS_SECTIONS = {
    Place.RESOURCE: ("a meta attribute of resources", "rsc_defaults", "'pcs resource defaults'"),
    Place.OPERATION: ("an option of operations", "op_defaults", "'pcs resource op defaults'"),
}
"""By the place where an option belongs: what to call the option, its section in the CIB, and the pcs
command that sets it."""


@rule("PCM002", severity=Severity.WARNING, reports=FindingKind.MISTAKE, depends_only_on=Reach.WORD)
def unknown_property(pacemaker: Pacemaker, file: PacemakerFile) -> Findings:
    target, is_rejected, unknown_count = (
        effective_target(pacemaker),
        file.rejected_span_predicate(),
        0,
    )
    # The sets with Pacemaker's own properties. Agents keep their own data in the other sets.
    pacemaker_sets = {
        id(setting.set)
        for setting in pacemaker.properties.all
        if setting.set.id == BOOTSTRAP_SET_ID or option(Place.PROPERTY, setting.name, target)
    }
    # A keyword that a stray backslash turned into a property. The settings after it in the same set belong
    # to the statement that it should have begun, so they are not reported one by one.
    swallowed_keyword: Setting | None = None
    for setting in pacemaker.properties.all:
        name = setting.name
        if swallowed_keyword is not None and swallowed_keyword.set is setting.set:
            continue
        if file.notation == "crm" and (backslash := _backslash_before(setting)):
            swallowed_keyword = setting
            yield Finding(
                f"'{name}' is read as a cluster property: the line above ends with a backslash",
                setting.name_at,
                why="it does not begin a new statement, so its settings have no effect",
                fix=fix("remove the backslash", Edit(backslash, "")),
            )
            continue
        if option(Place.PROPERTY, name, target) or is_rejected(setting.span):
            continue
        variants = definitions_in_all_releases(Place.PROPERTY, name)
        # Only releases newer than the one that wrote this CIB have the property.
        if (
            variants
            and all(row.since for row in variants)
            and is_written_before(pacemaker, variants[0].since)
        ):
            if variants[0].old_names:
                continue  # PCM021 reports the new name of a renamed property.
            yield Finding(
                f"'{name}' requires Pacemaker {variants[0].since}, but this cluster is older",
                setting.name_at,
                why=NOT_USED,
            )
        if variants or replacement_for(Place.PROPERTY, name):
            continue  # PCM019 and PCM021 report the properties of other releases.
        unknown_count += 1
        meant = (
            suggest_option(Place.PROPERTY, name, target)
            if unknown_count < MAX_NAMES_TO_SPELL_CHECK
            else None
        )
        in_custom_set = id(setting.set) not in pacemaker_sets
        if meant and (not in_custom_set or _normalize_name(name) == meant):
            message, severity = f"unknown cluster property '{name}'{did_you_mean(meant)}", None
        elif not in_custom_set and (place := _describe_misplaced(name, file.notation)):
            message, severity = f"'{name}' is not a cluster property but {place}", None
        elif not in_custom_set and "_" not in name:
            # Names with an underscore are left out, because agents use such names for their data.
            message, severity = f"unknown cluster property '{name}'", Severity.INFO
        else:
            continue
        yield Finding(
            message,
            setting.name_at,
            why=NOT_USED,
            severity=severity,
            fix=_rename_fix(pacemaker, setting, meant),
        )


def _backslash_before(setting: Setting) -> Span | None:
    """Returns the backslash at the end of the previous line, if it turned the keyword of a new statement
    into this setting."""
    if setting.value is not None or setting.name not in KEYWORDS:
        return None
    source, text = setting.span.source, setting.span.source.text[: setting.span.start].rstrip()
    return Span(source, len(text) - 1, len(text)) if text.endswith("\\") else None


def _normalize_name(name: str) -> str:
    return name.lower().replace("_", "-")


def _describe_misplaced(name: str, notation: str) -> str | None:
    """Returns what the option is and where it belongs, if it is an option of resources or operations."""
    for description, section, command in (
        DEFAULTS_SECTIONS[place] for place in places_with_option(name) if place in DEFAULTS_SECTIONS
    ):
        return f"{description}: it belongs in {command if notation.startswith('pcs') else section}"
    return None


def _rename_fix(pacemaker: Pacemaker, setting: Setting, meant: str | None) -> Fix | None:
    if meant is None or meant in pacemaker.properties:
        return None
    return fix(f"rename it to {meant}", rename(setting, meant))
