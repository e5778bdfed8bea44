"""# TOT025 pong-count-overflow

`knet_pong_count` does not fit into knet's eight bits.

## Why

knet uses the number modulo 256, and rejects the result if it is 0. Up to 3.1.7 corosync logs that and
continues; later versions do not start. `corosync -t` does not notice it.

## When to ignore it

Never.

## Bad

```corosync one-node
totem {
    version: 2
    interface {
        linknumber: 0
        knet_pong_count: 300
    }
}
```

## Good

```corosync one-node
totem {
    version: 2
    interface {
        linknumber: 0
        knet_pong_count: 5
    }
}
```

## Sources

* corosync.conf(5): knet_pong_count
* the daemon, started; corosync-cmapctl
"""

from hadoctor.finding import Applicability, Blocks, Finding, FindingKind, Fix, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.phrase import use_default
from hadoctor.rule import Findings, rule


@rule("TOT025", severity=Severity.WARNING, reports=FindingKind.MISTAKE)
def pong_count_overflow(corosync: Corosync) -> Findings:
    if corosync.transport != "knet":
        return
    for link in corosync.links:
        entry = link.keys.get("knet_pong_count")
        number = entry.number if entry else None
        if entry is None or number is None or number < 256:
            continue
        truncated = number & 0xFF
        fatal = truncated == 0 and bool(link.members) and corosync.target.since("3.1.8")
        yield Finding(
            f"knet_pong_count is {number}, but knet reads it as {truncated}",
            at=entry.span,
            why="knet uses only the lowest 8 bits"
            if truncated
            else "knet rejects 0, and corosync does not start"
            if fatal
            else "knet rejects 0 and uses its own default",
            blocks=Blocks.START if fatal else None,
            severity=Severity.ERROR if fatal else None,
            fix=Fix(
                use_default(entry.pair.key),
                remove_keys(corosync, entry.path),
                Applicability.UNSAFE,
            ),
        )
