"""# SYS014 journal-not-stored

The logs of this host are lost at every reboot.

## Why

After a node was fenced, its logs show the reason. The journal is kept only in memory, and no other program stores logs.

## When to ignore it

If a program that hadoctor doesn't recognize sends the logs to another host.

## Bad

```facts
{"LogStorage": {"storage": "volatile", "origin": "/etc/systemd/journald.conf", "line": "Storage=volatile"}}
```

## Good

```facts
{"LogStorage": {"storage": "persistent"}}
```

## Sources

* journald.conf(5): Storage
"""

from hadoctor.facts.node.log_storage import LogStorage
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Findings, rule


@rule("SYS014", severity=Severity.WARNING)
def journal_not_stored(journal: LogStorage) -> Findings:
    if journal.is_lost_at_reboot and not journal.other_logs:
        yield Finding(
            "the logs are lost at every reboot: the journal is kept only in memory",
            at=evidence(journal.origin or "/var/log/journal", journal.line),
            why="after a node is fenced, its logs will be gone",
            severity=Severity.WARNING if journal.storage != "auto" else Severity.INFO,
            fix=guided("set Storage=persistent in /etc/systemd/journald.conf"),
        )
