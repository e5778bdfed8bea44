"""# PCM014 dlm-needs-freeze

The cluster has a distributed lock manager (DLM), but no-quorum-policy is not `freeze`.

## Why

Stopping a GFS2 file system requires its locks, and the DLM grants none without quorum. With the default `stop`,
a node that lost quorum hangs while it unmounts, and the other nodes fence it or wait for it. With `freeze`
resources stay as they are until quorum returns. For OCFS2, lvmlockd and clustered RAID the finding is
informational.

## When to ignore it

With two nodes and `two_node: 1`, because such a cluster never loses quorum.

## Bad

```crm
primitive dlm ocf:pacemaker:controld op monitor interval=60
primitive shared Filesystem params device=/dev/vg/lv directory=/srv fstype=gfs2
group storage dlm shared
clone storage-clone storage meta interleave=true
property stonith-enabled=true no-quorum-policy=stop
```

## Good

```crm
primitive dlm ocf:pacemaker:controld op monitor interval=60
primitive shared Filesystem params device=/dev/vg/lv directory=/srv fstype=gfs2
group storage dlm shared
clone storage-clone storage meta interleave=true
property stonith-enabled=true no-quorum-policy=freeze
```

## Sources
The guides for GFS2 of Red Hat and SUSE; Pacemaker Explained, "Cluster Options"; crmsh 5 warns of it, too
"""

from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker.edits import add_pair, fix, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, rule

CONTROLD = ("ocf:pacemaker:controld", "ocf:heartbeat:controld")


@rule("PCM014", severity=Severity.WARNING)
def dlm_needs_freeze(pacemaker: Pacemaker) -> Findings:
    policy = pacemaker.property("no-quorum-policy")
    if (policy is None and not pacemaker.is_complete) or pacemaker.properties.depends_on_rule(
        "no-quorum-policy"
    ):
        return
    value = "stop" if policy is None else (policy.value or "").lower()
    dlm = next(
        (
            primitive
            for primitive in pacemaker.primitives
            if primitive.agent and primitive.agent.name in CONTROLD
        ),
        None,
    )
    if dlm is None or value == "freeze":
        return
    fstypes = [(primitive, primitive.param("fstype")) for primitive in pacemaker.primitives]
    gfs2 = next(
        (resource for resource, fstype in fstypes if fstype and fstype.value == "gfs2"), None
    )
    note = Note(dlm.id_at, "the lock manager") if policy else None
    sets = pacemaker.properties.sets
    edit = (
        set_value(policy.pair, "value", "freeze")
        if policy
        else add_pair(sets[0], "no-quorum-policy", "freeze")
        if sets
        else None
    )
    yield Finding(
        f"{'GFS2 file system' if gfs2 else 'lock manager'} '{(gfs2 or dlm).id}' needs"
        f" no-quorum-policy 'freeze', not '{value}'{'' if policy else ' (the default)'}",
        policy.at if policy else dlm.id_at,
        notes=(note,) if note else (),
        why="the file system cannot stop without quorum, so the node will hang until it is fenced",
        severity=None if gfs2 else Severity.INFO,
        fix=fix("set no-quorum-policy=freeze", edit),
    )
