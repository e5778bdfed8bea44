"""# RES033 unique-service-clone

A clone of a systemd unit or an init script is set to be globally unique.

## Why

The instances of a globally unique clone differ, so an agent must know which one it manages. A systemd unit or
an init script cannot know that: it exists once on each node. Pacemaker ignores the setting.

## When to ignore it

Never: the setting has no effect.

## Bad

```crm
primitive web systemd:nginx
clone c web meta globally-unique=true
```

## Good

```crm
primitive web systemd:nginx
clone c web
```

## Sources
* crm_verify of Pacemaker 2.1.5 and 3.0.2
"""

from hadoctor.finding import Finding, FindingKind, Severity
from hadoctor.model.pacemaker.edits import fix, remove_pair
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Findings, Reach, rule

from . import clones, is_unique


@rule(
    "RES033",
    severity=Severity.WARNING,
    reports=FindingKind.MISTAKE,
    depends_only_on=Reach.REPORTED_STATEMENTS,
)
def unique_service_clone(pacemaker: Pacemaker) -> Findings:
    for clone in clones(pacemaker):
        setting = clone.meta("globally-unique")
        if setting is None or not is_unique(clone):
            continue
        services = (
            primitive
            for primitive in clone.primitives()
            if primitive.agent is not None
            and primitive.agent.class_ in ("systemd", "lsb", "service")
        )
        service = next(services, None)
        if service is not None and service.agent is not None:
            yield Finding(
                f"'{clone.id}': globally-unique has no effect on '{service.id}' ({service.agent.class_})",
                setting.at,
                why="such a service has only one instance on each node",
                fix=fix(f"remove {setting.name}", remove_pair(setting)),
            )
