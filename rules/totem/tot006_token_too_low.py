"""# TOT006 token-too-low

The token timeout is below one second.

## Why

A node that does not pass on the token in time is considered lost and is fenced. A backup, the migration of a
virtual machine or a busy processor can pause a host for longer than that.

## When to ignore it

On real hardware with real-time kernels, if you tested the short timeout under load.

## Bad

```corosync
totem {
    version: 2
    token: 500
}
```

## Good

```corosync
totem {
    version: 2
    token: 5000
}
```

## Sources

* corosync.conf(5): token; the default is 3000 since 3.1.0, before it was 1000
"""

from hadoctor.edit import set_value
from hadoctor.finding import Applicability, Finding, Fix, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Condition, Findings, rule

LOW_TOKEN_MS, MIN_TOKEN_MS = 1000, 30
"""A token timeout below LOW_TOKEN_MS is reported here. Corosync rejects one below MIN_TOKEN_MS, which
TOT024 reports."""


@rule("TOT006", severity=Severity.WARNING, finds=Condition.TOKEN_UNSUITABLE)
def token_too_low(corosync: Corosync) -> Findings:
    entry, token = corosync.entry("totem.token"), corosync.timers.token
    if entry and entry.number and MIN_TOKEN_MS <= token < LOW_TOKEN_MS:
        effective = "" if token == entry.number else f", or {token} ms with these nodes"
        yield Finding(
            f"token is only {entry.number} ms{effective}",
            at=entry.span,
            why="a node that pauses for that long will be considered dead and fenced",
            fix=Fix("set token: 3000", (set_value(entry.pair, "3000"),), Applicability.UNSAFE),
        )
