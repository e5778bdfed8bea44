"""# COR042 invalid-logger-section

A section of `logging` does not say what it is for.

## Why

Corosync rejects the whole file if a `logger_subsys` has no `subsys`, a `logging_daemon` has no `name`, or the
name of a subsystem has more than 63 characters.

## When to ignore it

Never: corosync does not start.

## Bad

```corosync one-node
logging {
    to_syslog: yes
    logger_subsys {
        debug: on
    }
}
```

## Good

```corosync one-node
logging {
    to_syslog: yes
    logger_subsys {
        subsys: TOTEM
        debug: on
    }
}
```

## Sources

* corosync.conf(5)
* the daemon, `corosync -t`
"""

from hadoctor.finding import Blocks, Finding, Severity
from hadoctor.model.cmap import FaultKind
from hadoctor.model.corosync import Corosync
from hadoctor.model.log_settings import SUBSYS_MAX, subsystems
from hadoctor.phrase import REJECTED, too_long
from hadoctor.rule import Findings, rule

_MISSING_KEYS = {FaultKind.NO_SUBSYS: "subsys", FaultKind.NO_NAME: "name"}


@rule("COR042", severity=Severity.ERROR)
def invalid_logger_section(corosync: Corosync) -> Findings:
    for fault in corosync.cmap.faults:
        if fault.kind in _MISSING_KEYS:
            section = fault.path.rpartition(".")[2]
            yield Finding(
                f"section {section} without {_MISSING_KEYS[fault.kind]}",
                at=fault.at,
                why=REJECTED,
                blocks=Blocks.LOAD,
            )
    for entry in subsystems(corosync):
        if len(entry.text) > SUBSYS_MAX:
            yield Finding(
                too_long("subsys", len(entry.text), "characters", SUBSYS_MAX),
                at=entry.span,
                why=REJECTED,
                blocks=Blocks.LOAD,
            )
