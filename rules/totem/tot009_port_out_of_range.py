"""# TOT009 port-out-of-range

`mcastport` is 0.

## Why

Up to 3.0 corosync rejects the file: `No multicast port specified`. Later versions use the default port
instead, but `corosync-cmapctl` shows 0.

## When to ignore it

Never.

## Bad

```corosync one-node
totem {
    version: 2
    interface {
        mcastport: 0
    }
}
```

## Good

```corosync one-node
totem {
    version: 2
    interface {
        mcastport: 5405
    }
}
```

## Sources

* corosync.conf(5): mcastport
* the daemon, `corosync -t`, and started
"""

from hadoctor.finding import Applicability, Blocks, Finding, Fix, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.phrase import REJECTED, use_default
from hadoctor.rule import Findings, rule


@rule("TOT009", severity=Severity.WARNING)
def port_out_of_range(corosync: Corosync) -> Findings:
    for link in corosync.links:
        entry = link.port_entry
        if entry and entry.number == 0:
            refused = corosync.target.before("3.1")
            yield Finding(
                "mcastport 0 is not a valid port",
                at=entry.span,
                why=REJECTED if refused else "corosync uses the default port",
                blocks=Blocks.LOAD if refused else None,
                severity=Severity.ERROR if refused else None,
                fix=Fix(
                    use_default("mcastport"),
                    remove_keys(corosync, entry.path),
                    Applicability.SAFE if refused else Applicability.UNSAFE,
                ),
            )
