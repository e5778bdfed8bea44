"""# COR021 missing-totem-version

`version: 2` is missing from `totem`, or the version is not 2.

## Why

The file format has only one version, 2, and corosync requires it:
`This totem parser can only parse version 2 configurations.`

## When to ignore it

Never.

## Bad

```corosync one-node
totem {
    cluster_name: test
}
```

## Good

```corosync one-node
totem {
    version: 2
    cluster_name: test
}
```

## Sources

* corosync.conf(5): version
* the daemon, `corosync -t`
"""

from hadoctor.edit import prepend, set_value
from hadoctor.finding import Blocks, Finding, Fix, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.phrase import must_be
from hadoctor.rule import Condition, Findings, rule

VERSION_PATH = "totem.version"


@rule("COR021", severity=Severity.ERROR, finds=Condition.SECTION_INCOMPLETE)
def missing_totem_version(corosync: Corosync) -> Findings:
    entry = corosync.entry(VERSION_PATH)
    why = "corosync accepts only version: 2"
    if entry and entry.number != 2:
        yield Finding(
            # A version that is not stored as a number was written as a dotted key, `totem.version: 2`.
            must_be("version", "2", entry.text)
            if entry.number is not None
            else "version must be inside section totem",
            at=entry.span,
            why=why,
            blocks=Blocks.LOAD,
            fix=Fix("change to 2", (set_value(entry.pair, "2"),))
            if entry.number is not None
            else None,
        )
    # Other rules report the keys that are in the file, but that corosync could not store.
    if entry or VERSION_PATH in corosync.cmap.unstored_paths:
        return
    # A malformed line that has the key is left to COR003: since 3.0, corosync rejects the file for it.
    if corosync.target.since("3.0") and not corosync.is_certainly_unset(VERSION_PATH):
        return
    totem_sections = corosync.sections("totem")
    yield Finding(
        "missing version: 2 in section totem" if totem_sections else "missing section totem",
        at=corosync.place("totem"),
        why=why,
        blocks=Blocks.LOAD,
        fix=Fix("add version: 2", (prepend(totem_sections[0], "version: 2"),))
        if totem_sections
        else guided("add section totem with version: 2"),
    )
