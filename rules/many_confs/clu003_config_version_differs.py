"""# CLU003 config-version-differs

Two files of one cluster have different versions.

## Why

A node sends its `config_version` when it joins. If another node has a higher one, the node stops: `Received
config version (8) is different than my config version (7)! Exiting`. A running cluster continues, but the
node with the old file is missing after its next start. Files without `config_version`, or with 0, are not
compared.

## When to ignore it

If the older file is a copy that no node uses.

## Bad

```corosync one-node
totem {
    version: 2
    cluster_name: shop
    config_version: 8
}
```
```file node2/corosync.conf one-node
totem {
    version: 2
    cluster_name: shop
    config_version: 7
}
```

## Good

```corosync one-node
totem {
    version: 2
    cluster_name: shop
    config_version: 8
}
```
```file web/corosync.conf web-one-node
totem {
    version: 2
    cluster_name: web
    config_version: 7
}
```

## Sources

* corosync.conf(5): config_version
* the daemon: exec/cmap.c
"""

from hadoctor.facts.conf_fleet import Fleet
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.rule import Condition, Findings, rule


@rule(
    "CLU003",
    severity=Severity.WARNING,
    finds=Condition.CONF_DIFFERS,
    causes=Condition.COROSYNC_DOWN,
    clues=Condition.STALE_SETTINGS,
)
def config_version_differs(fleet: Fleet) -> Findings:
    for cluster in fleet.clusters:
        entries = [file.entry("totem.config_version") for file in cluster.files]
        versions = [(entry.number, entry) for entry in entries if entry and entry.number]
        if not versions:
            continue
        highest, newest = max(versions, key=lambda pair: pair[0] or 0)
        for number, entry in versions:
            if number != highest:
                name = newest.span.source.name
                yield Finding(
                    f"config_version is {number}, but {highest} in '{name}' of the same cluster",
                    at=entry.span,
                    notes=(Note(newest.span, "the newest one"),),
                    why="a node with the lower version will exit when it joins a node with the higher one",
                    fix=guided("copy the newest file to all nodes"),
                )
