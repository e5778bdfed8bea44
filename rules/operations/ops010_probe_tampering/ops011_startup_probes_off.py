"""# OPS011 startup-probes-off

The cluster does not check what is already running on a node when it starts.

## Why

With `enable-startup-probes=false` the cluster does not see a resource that somebody started manually, and
starts it a second time on another node.

## When to ignore it

Never.

## Bad

```crm
property enable-startup-probes=false
```

## Good

```crm
property enable-startup-probes=true
```

## Sources
* Pacemaker Explained: enable-startup-probes
"""

from hadoctor.finding import Finding, Severity
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.edits import fix, remove_pair
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.rule import Findings, rule

PROPERTY = "enable-startup-probes"


@rule("OPS011", severity=Severity.WARNING)
def startup_probes_off(pacemaker: PacemakerResources) -> Findings:
    setting = pacemaker.property(PROPERTY)
    if setting is None or values.boolean(setting_text(setting)) is not False:
        return
    if not pacemaker.properties.depends_on_rule(PROPERTY):
        yield Finding(
            f"{PROPERTY} is '{setting.value}': the cluster does not check what is already running on a node",
            setting.at,
            why="a service that was started manually can be started again on another node",
            fix=fix(f"remove {PROPERTY}", remove_pair(setting)),
        )
