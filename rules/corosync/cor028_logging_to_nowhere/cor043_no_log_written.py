"""# COR043 no-log-written

All log destinations are off, or the log file is not written.

## Why

If all destinations are off, or a log file is on but has no name, there are no messages to look at after a
node failed or was fenced. `to_file`, the old name of `to_logfile`, does not help: `to_logfile` overrides it,
and defaults to off.

## When to ignore it

If logging is off on purpose, in a test.

## Bad

```corosync one-node
logging {
    to_syslog: no
    to_stderr: no
}
```

## Good

```corosync one-node
logging {
    to_syslog: yes
    to_stderr: no
}
```

## Sources

* corosync.conf(5)
* the daemon, `corosync -t` and started
"""

from hadoctor.finding import Applicability, Finding, Fix, Occurrence, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import set_key
from hadoctor.model.log_settings import logs_to, subsystems
from hadoctor.rule import Findings, rule

_DESTINATION_KEYS = ("to_syslog", "to_stderr", "to_logfile")


@rule("COR043", severity=Severity.WARNING)
def no_log_written(corosync: Corosync) -> Findings:
    entries = [entry for key in _DESTINATION_KEYS if (entry := corosync.entry(f"logging.{key}"))]
    switches = [
        f"{subsys.path.removesuffix('.subsys')}.{key}"
        for subsys in subsystems(corosync)
        for key in _DESTINATION_KEYS
    ]
    if any(corosync.text(path) in ("yes", "on") for path in switches):
        return  # A subsystem has a destination of its own.
    obsolete = corosync.entry("logging.to_file")
    to_file = corosync.text("logging.to_logfile") in ("yes", "on")
    if to_file and corosync.is_certainly_unset("logging.logfile"):
        yield Finding(
            "to_logfile is on, but no logfile is set",
            at=entries[-1].span,
            why="no log file is written",
            fix=guided("set a logfile, or turn to_logfile off"),
        )
    elif obsolete and obsolete.text in ("yes", "on") and not to_file:
        yield Finding(
            "to_file is ignored; corosync uses to_logfile, which is off",
            at=obsolete.span,
            why="no log file is written",
            fix=Fix(
                "set to_logfile: yes",
                set_key(corosync, "logging.to_logfile", "yes"),
                Applicability.UNSAFE,
            ),
        )
    elif entries and not any(logs_to(corosync, key) for key in _DESTINATION_KEYS):
        yield Finding(
            "logging is off: no syslog, standard error or log file",
            at=entries[0].span,
            notes=tuple(Occurrence(entry.span, "off too") for entry in entries[1:]),
            why="after a failure, there will be no logs to show the cause",
            fix=Fix(
                "set to_syslog: yes",
                set_key(corosync, "logging.to_syslog", "yes"),
                Applicability.UNSAFE,
            ),
        )
