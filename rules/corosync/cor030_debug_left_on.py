"""# COR030 debug-left-on

Debug messages are on.

## Why

Corosync then logs every step of every membership change and of every message. The important lines get lost,
and disks fill up. `trace` logs even more.

## When to ignore it

While you are looking for a problem.

## Bad

```corosync
logging {
    to_syslog: yes
    debug: on
}
```

## Good

```corosync
logging {
    to_syslog: yes
    debug: off
}
```

## Sources

* corosync.conf(5): debug
"""

from hadoctor.edit import set_value
from hadoctor.finding import Applicability, Finding, Fix, Reach, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.line_faults import repetition_notes
from hadoctor.rule import Findings, rule


@rule("COR030", severity=Severity.INFO, depends_only_on=Reach.WORD)
def debug_left_on(corosync: Corosync) -> Findings:
    enabled = [
        entry
        for entry in corosync.cmap.entries.values()
        if entry.schema_path in ("logging.debug", "logging.logger_subsys.debug")
        and entry.value in ("on", "trace")
    ]
    enabled.sort(key=lambda entry: entry.pair.start)
    if enabled:
        yield Finding(
            f"debug is {enabled[0].text}",
            at=enabled[0].span,
            notes=repetition_notes([entry.span for entry in enabled], "here too"),
            why="debug messages fill the log. You can disable them while the cluster is running",
            fix=Fix(
                "set debug: off",
                tuple(set_value(entry.pair, "off") for entry in enabled),
                Applicability.UNSAFE,
            ),
        )
