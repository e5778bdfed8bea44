"""# RES041 dropped-feature

A resource needs a class or a file system that the target distribution no longer supports.

## Why

SLES 16 has dropped OCFS2 and the resource classes `lsb` and `service`. RHEL 10 has dropped the Resilient
Storage Add-On, and with it GFS2. Replace these resources before the upgrade; the data of a file system has to
be copied to a new one. The rule only applies if `--target` names a distribution.

## When to ignore it

If you get the missing part from another vendor.

## Bad

```crm distribution=sles16
primitive web lsb:apache2 op monitor interval=30s
```

## Good

```crm distribution=sles16
primitive web systemd:apache2 op monitor interval=30s
```

## Sources
* crmsh 5.1, `crm cluster health sles16`
* Red Hat, Considerations in adopting RHEL 10: High availability and clusters
"""

from hadoctor.finding import Finding, Note, Reach, Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.rule import Condition, Findings, rule
from hadoctor.source import Span
from hadoctor.target import DISTRIBUTIONS
from hadoctor.thing import resources


@rule(
    "RES041",
    severity=Severity.ERROR,
    covers=Condition.CLASS_DEPRECATED,
    depends_only_on=Reach.STATEMENT,
)
def dropped_feature(pacemaker: Pacemaker) -> Findings:
    name = pacemaker.target.distribution
    if not name:
        return
    from hadoctor.model.pacemaker.dropped_features import dropped_features

    removed = dropped_features(name)
    users: dict[tuple[str, str], list[tuple[Resource, Span]]] = {}
    for primitive in pacemaker.primitives:
        if primitive.agent is None:
            continue
        if (class_ := primitive.agent.class_) in removed.classes:
            key = f"resource class '{class_}'", removed.classes[class_]
            users.setdefault(key, []).append((primitive, primitive.agent_at))
        fstype = primitive.param("fstype") if primitive.agent.type == "Filesystem" else None
        if fstype and (kind := (fstype.value or "").lower()) in removed.file_systems:
            key = f"file system '{kind}'", removed.file_systems[kind]
            users.setdefault(key, []).append((primitive, fstype.at))
    for (feature, successor), ((first, at), *others) in users.items():
        yield Finding(
            f"'{first.id}': {DISTRIBUTIONS[name].title} does not support the {feature}",
            at,
            tuple(Note(place, f"'{other.id}'") for other, place in others),
            why="the resource will probably not start after the upgrade",
            fix=guided(f"use {successor}" if successor else "move the data to other storage"),
            about=resources(first.id, *(other.id for other, _ in others)),
        )
