"""# COR026 rrp-mode-on-corosync3

`rrp_mode` is set, but corosync 3 ignores it.

## Why

Corosync 3 removed redundant rings. If nodes have several addresses, knet uses several links without any mode.
`link_mode` defines how it uses them; the default is `passive`.

## When to ignore it

Never. You can remove the line: nothing changes.

## Bad

```corosync
totem {
    version: 2
    rrp_mode: active
}
```

## Good

```corosync
totem {
    version: 2
    link_mode: active
}
```

## Sources

* corosync.conf(5): link_mode
* the daemon, started
"""

from hadoctor.defect import Obsolete
from hadoctor.edit import rename
from hadoctor.finding import Applicability, Finding, Fix, Reach, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.rule import Findings, rule


@rule("COR026", severity=Severity.INFO, depends_only_on=Reach.REPORTED_STATEMENTS)
def rrp_mode_on_corosync3(corosync: Corosync) -> Findings:
    entry = corosync.entry("totem.rrp_mode")
    if entry is None or corosync.target.before("3.0"):
        return
    fix = Fix("remove rrp_mode", remove_keys(corosync, entry.path))
    if entry.text == "active" and corosync.is_certainly_unset("totem.link_mode"):
        title = "change to link_mode: active, which uses all links at once"
        fix = Fix(title, (rename(entry.pair, "link_mode"),), Applicability.UNSAFE)
    yield Finding(
        "rrp_mode has no effect since corosync 3",
        at=entry.pair.span,
        why="knet uses every address of a node as a link, and link_mode sets how the links are used",
        fix=fix,
        data=Obsolete("rrp_mode", "3"),
    )
