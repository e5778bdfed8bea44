"""# RUN131 proxmox-copy-differs

/etc/corosync/corosync.conf is not a copy of /etc/pve/corosync.conf.

## Why

Corosync reads the first file, and Proxmox VE overwrites it with the second one. So a local change is lost, unless
its `config_version` is higher: then this node no longer gets the cluster's changes.

## When to ignore it

While you use the local file to bring corosync back. Afterwards make the same change in /etc/pve.

## Bad

```facts
{"ClusterFiles": {"pmxcfs": {"differs": true, "version": 3, "local_version": 4}}}
```

## Good

```facts
{"ClusterFiles": {"pmxcfs": {"differs": false, "version": 4, "local_version": 4}}}
```

## Sources

* pve-cluster: dcdb_sync_corosync_conf() in dcdb.c
"""

from hadoctor.command import instruction, one_of, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.files import ClusterFiles
from hadoctor.facts.node.proxmox_ve import (
    LOCAL_CONF,
    PROXMOX_CONF,
    RELOAD_LOCAL_CONF,
    RESTORE_LOCAL_CONF,
)
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, When, rule


@rule(
    "RUN131",
    severity=Severity.WARNING,
    layer="corosync",
    when=When.NOW,
    covers=Condition.CONF_MISSING,
)
def proxmox_copy_differs(files: ClusterFiles, corosync: Corosync | Unknown) -> Findings:
    state = files.pmxcfs
    if state is None or not state.differs:
        return
    local_version = state.local_version
    if local_version is None:
        yield Finding(
            f"{PROXMOX_CONF} exists, but its copy {LOCAL_CONF} is gone",
            at=evidence(f"ls {LOCAL_CONF}"),
            why="corosync cannot start",
            severity=Severity.ERROR,
            fix=guided(RESTORE_LOCAL_CONF),
        )
        return
    is_newer = local_version > state.version
    first = "" if is_newer else f"raise its config_version to {state.version + 1}, and then "
    install = f"{first}distribute it through /etc/pve"
    if state.is_shared_conf_broken and isinstance(corosync, Corosync):
        text = f"the file in /etc/pve has a syntax error, so keep the local one: {install}"
        steps = instruction(text, RELOAD_LOCAL_CONF)
    else:
        # Corosync also rejects files that can be parsed.
        restore = sh("corosync -t -c {} && {}", PROXMOX_CONF, RESTORE_LOCAL_CONF)
        steps = one_of(
            instruction(install, RELOAD_LOCAL_CONF, condition="if the local file is right"),
            instruction("restore it", restore, condition="if the file in /etc/pve is right"),
        )
    yield Finding(
        f"{LOCAL_CONF} (version {local_version}) differs from {PROXMOX_CONF} (version {state.version})",
        at=evidence(f"diff {PROXMOX_CONF} {LOCAL_CONF}"),
        why="this node no longer gets changes from Proxmox VE"
        if is_newer or not state.version
        else "Proxmox VE will overwrite the local file",
        fix=guided(steps),
    )
