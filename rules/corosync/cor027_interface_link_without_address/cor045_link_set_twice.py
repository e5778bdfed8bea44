"""# COR045 link-set-twice

Two `interface` sections set the same key of the same link to different values.

## Why

Corosync merges the sections for one link, and the last value applies. Usually the number of a link is missing:
without `linknumber` a section is for link 0.

## When to ignore it

Never.

## Bad

```corosync two-links
totem {
    version: 2
    interface {
        mcastport: 5405
    }
    interface {
        mcastport: 5415
    }
}
```

## Good

```corosync two-links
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
* the daemon, `corosync -t`
"""

from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, Reach, rule
from hadoctor.syntax.corosync_tree import Section


@rule("COR045", severity=Severity.ERROR, depends_only_on=Reach.REPORTED_STATEMENTS)
def link_set_twice(corosync: Corosync) -> Findings:
    key = "ringnumber" if corosync.target.before("3.0") else "linknumber"
    first_entries: dict[str, Entry] = {}
    reported: set[Section] = set()
    for entry in corosync.cmap.stored_entries:
        parts = entry.path.split(".")
        # Only keys of the form totem.interface.<link number>.<key> count.
        if (
            not entry.path.startswith("totem.interface.")
            or len(parts) != 4
            or not parts[2].isdigit()
        ):
            continue
        earlier = first_entries.setdefault(entry.path, entry)
        if entry.section is earlier.section or entry.value == earlier.value:
            continue
        if entry.section in reported or (
            key == "linknumber" and _has_key(entry.section, "ringnumber")
        ):
            continue  # Already reported, or COR012 reports the ringnumber.
        reported.add(entry.section)
        yield Finding(
            f"two sections set {entry.pair.key} of link {parts[2]}: '{earlier.text}' and '{entry.text}'",
            at=entry.span,
            notes=(Note(earlier.span, "this value is ignored"),),
            why=f"without {key}, both sections configure link 0, and the last one wins",
            fix=guided(f"set {key} in every section"),
        )


def _has_key(section: Section, key: str) -> bool:
    return any(getattr(child, "key", "") == key for child in section.children)
