"""# COR041 empty-logfile

`logfile` is set but empty.

## Why

Corosync opens the log file when it starts, even if `to_logfile` is off, and rejects the file if that fails
(`Can't open logfile ''`). To log to no file, remove the key.

## When to ignore it

Never: corosync does not start with such a file, and rejects it on reload.

## Bad

```corosync one-node
logging {
    to_logfile: no
    logfile:
}
```

## Good

```corosync one-node
logging {
    to_logfile: no
}
```

## Sources

* corosync.conf(5)
* the daemon, `corosync -t`
"""

from hadoctor.edit import delete
from hadoctor.finding import Blocks, Finding, Fix, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.log_settings import logfiles
from hadoctor.rule import Findings, Reach, rule


@rule("COR041", severity=Severity.ERROR, depends_only_on=Reach.STATEMENT)
def empty_logfile(corosync: Corosync) -> Findings:
    for entry in logfiles(corosync):
        if not entry.text:
            section = entry.path.rpartition(".")[0]
            # If a log file is wanted, removing the key would only hide the error.
            switch = corosync.text(f"{section}.to_logfile")
            wanted = switch in ("yes", "on")
            yield Finding(
                "logfile is empty",
                at=entry.pair.span,
                why="corosync cannot open its log file and does not start",
                blocks=Blocks.LOAD,
                fix=guided("set a path")
                if wanted
                else Fix("remove logfile", (delete(entry.pair),)),
            )
