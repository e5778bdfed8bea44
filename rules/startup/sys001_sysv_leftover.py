"""# SYS001 sysv-leftover

START in /etc/default/corosync has no effect.

## Why

Only the init script of old Debian versions read `START=yes`. With systemd, `systemctl enable corosync` decides whether
corosync starts at boot.

## When to ignore it

On a host without systemd, if its init script reads the line.

## Bad

```file default/corosync with=two-nodes
START=yes
```

## Good

```file default/corosync with=two-nodes
#COROSYNC_RUN_DIR=/var/lib/corosync
```

## Sources

* the unit and the init script of the distributions
"""

import re

from hadoctor.command import in_order, sh
from hadoctor.facts.input_facts import DefaultsFile
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Findings, rule

START_LINE = r"(?m)^[ \t]*START[ \t]*=[ \t]*[\"']?(\w*)"


@rule("SYS001", severity=Severity.INFO)
def sysv_leftover(defaults: DefaultsFile) -> Findings:
    match = re.search(START_LINE, defaults.source.text)
    if match:
        yield Finding(
            f"START='{match[1]}' has no effect: only old init scripts read it",
            at=defaults.source.span(match.start(), match.end()),
            why=in_order(
                "to see whether corosync starts at boot", sh("systemctl is-enabled corosync")
            ),
            fix=guided("remove the line"),
        )
