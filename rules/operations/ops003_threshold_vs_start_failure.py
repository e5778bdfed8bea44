"""# OPS003 threshold-vs-start-failure

`migration-threshold` is above 1, but a single failed start already bans the node.

## Why

`start-failure-is-fatal` defaults to true: a failed start counts as an infinite number of failures, whatever
the threshold is. If you expect three attempts, you get one. The threshold applies to failed monitors.

## When to ignore it

If you know and want that; it is the default.

## Bad

```crm
node a
primitive web apache op monitor interval=10s
rsc_defaults migration-threshold=3 failure-timeout=1h
property no-quorum-policy=stop
```

## Good

```crm
node a
primitive web apache op monitor interval=10s
rsc_defaults migration-threshold=3 failure-timeout=1h
property start-failure-is-fatal=false
```

## Sources
* Pacemaker Explained: start-failure-is-fatal, migration-threshold
"""

from hadoctor.finding import Finding, Note, Occurrence, Severity
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.completeness import is_complete_configuration
from hadoctor.model.pacemaker.failure_limits import thresholds
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.rule import Findings, rule

PROPERTY = "start-failure-is-fatal"


@rule("OPS003", severity=Severity.INFO)
def threshold_vs_start_failure(pacemaker: PacemakerResources) -> Findings:
    setting = pacemaker.property(PROPERTY)
    if pacemaker.properties.depends_on_rule(PROPERTY) or (
        setting is None and not is_complete_configuration(pacemaker)
    ):
        return
    if values.boolean(setting_text(setting)) is False:
        return
    above_one = [threshold for threshold in thresholds(pacemaker) if threshold.failures > 1]
    if above_one:
        first, *others = above_one
        notes: list[Note] = [
            Occurrence(other.setting.at, f"'{other.setting.value}'") for other in others
        ]
        if setting is not None:
            notes.append(Note(setting.at, PROPERTY))
        yield Finding(
            f"migration-threshold '{first.setting.value}' does not apply to failed starts: {PROPERTY} is true",
            first.setting.at,
            tuple(notes),
            why="the resource will move off the node after a single failed start",
        )
