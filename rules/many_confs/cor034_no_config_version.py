"""# COR034 no-config-version

Files of one cluster differ, and `config_version` does not protect the cluster from the older one.

## Why

A node that was down while the others got a new corosync.conf returns with the old one: with other timers, or
without the node that was added. `config_version` prevents that. A node that starts and meets another one with
a higher number stops, and logs the reason. Without the key (or with 0) corosync compares nothing. Increase
the number with each change, on all nodes.

## When to ignore it

If something else, such as configuration management, keeps the files of all nodes equal, including those of
nodes that were down.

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
```file node2/corosync.conf one-node
totem {
    version: 2
    cluster_name: shop
    config_version: 8
}
```

## Sources

* corosync.conf(5): config_version
* the daemon: beside a node with 2 one without the key joins, one with 1 stops: "Received config version
  (2) is different than my config version (1)! Exiting"
"""

from hadoctor.facts.conf_fleet import Fleet
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.setting_differences import differences
from hadoctor.rule import Condition, Findings, rule

VERSION_PATH = "totem.config_version"
FIX = guided("set the same config_version on all nodes, and increase it with each change")


@rule("COR034", severity=Severity.INFO, finds=Condition.NO_CONFIG_VERSION)
def no_config_version(fleet: Fleet) -> Findings:
    for cluster in fleet.clusters:
        entries = [file.entry(VERSION_PATH) for file in cluster.files]
        unversioned = [
            file
            for file, entry in zip(cluster.files, entries, strict=True)
            if (entry.number == 0 if entry else file.is_certainly_unset(VERSION_PATH))
        ]
        if not unversioned or len(cluster.files) < 2:
            continue
        newest = max(
            (entry for entry in entries if entry and entry.number),
            key=lambda entry: entry.number or 0,
            default=None,
        )
        if newest is None and next(differences(cluster), None) is None:
            continue
        yield Finding(
            f"no config_version, but {newest.number} in '{newest.span.source.name}' of the same cluster"
            if newest
            else "the files of this cluster differ, but have no config_version",
            at=unversioned[0].place("totem"),
            notes=(Note(newest.span, "the other file"),) if newest else (),
            why="corosync will not detect an outdated file when a node joins",
            fix=FIX,
        )
