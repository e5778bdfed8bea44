"""# COR012 ringnumber-on-corosync3

An `interface` section uses `ringnumber`, which corosync 3 ignores.

## Why

Since 3.0 the key is `linknumber`. With `ringnumber`, every section describes link 0. Of several sections the
last one applies, and the other links get default ports and priorities.

## When to ignore it

Never.

## Bad

```corosync
totem {
    version: 2
    interface {
        ringnumber: 0
        mcastport: 5405
    }
    interface {
        ringnumber: 1
        mcastport: 5415
    }
}
```

## Good

```corosync
totem {
    version: 2
    interface {
        linknumber: 0
        mcastport: 5405
    }
    interface {
        linknumber: 1
        mcastport: 5415
    }
}
```

## Sources

* corosync.conf(5): linknumber
* the daemon, started: both sections end in link 0
"""

from hadoctor.defect import Obsolete
from hadoctor.edit import delete, rename
from hadoctor.finding import Applicability, Edit, Finding, Fix, Reach, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.line_faults import repetition_notes
from hadoctor.rule import Findings, rule
from hadoctor.syntax.corosync_tree import Pair, Section


@rule("COR012", severity=Severity.WARNING, depends_only_on=Reach.REPORTED_STATEMENTS)
def ringnumber_on_corosync3(corosync: Corosync) -> Findings:
    sections = corosync.sections("totem.interface") if corosync.target.since("3.0") else []
    pairs: list[Pair] = []
    edits: list[Edit] = []
    link_0_settings: dict[str, str] = {}
    other_settings: dict[str, str] = {}
    for section in sections:
        keys = {child.key: child for child in section.children if isinstance(child, Pair)}
        ring = keys.get("ringnumber")
        if ring is not None:
            pairs.append(ring)
            edits.append(delete(ring) if "linknumber" in keys else rename(ring, "linknumber"))
        if "linknumber" not in keys:
            settings = link_0_settings if ring is None or ring.value == "0" else other_settings
            settings.update(
                (key, pair.value) for key, pair in keys.items() if _is_used(corosync, key)
            )
    if not pairs:
        return
    # corosync applies the settings that are meant for another link to link 0.
    misdirected = bool(other_settings.items() - link_0_settings.items())
    fix_keeps_links = all(
        "linknumber" in _values_by_key(section)
        or _values_by_key(section).get("ringnumber", "0") == "0"
        for section in sections
    )
    why = "a section without linknumber configures link 0"
    if misdirected and len(sections) > 1:
        why = "all these sections configure link 0, and the last one wins"
    yield Finding(
        "ringnumber is ignored since corosync 3; use linknumber",
        at=pairs[0].key_span,
        notes=repetition_notes([pair.key_span for pair in pairs], "here too"),
        why=why,
        severity=None if misdirected else Severity.INFO,
        fix=Fix(
            "change to linknumber",
            tuple(edits),
            Applicability.SAFE if fix_keeps_links else Applicability.UNSAFE,
        )
        if all(pair.value.isascii() and pair.value.isdigit() for pair in pairs)
        else None,
        data=None if misdirected else Obsolete("ringnumber", "3"),
    )


def _values_by_key(section: Section) -> dict[str, str]:
    return {child.key: child.value for child in section.children if isinstance(child, Pair)}


def _is_used(corosync: Corosync, key: str) -> bool:
    """Returns whether corosync uses this key of an interface section."""
    option = corosync.schema.option("totem.interface", key)
    return option is not None and option.works_with(corosync.transport)
