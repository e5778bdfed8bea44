"""# TOT017 consensus-below-token

`consensus` is shorter than allowed, or too short for the token timeout.

## Why

Corosync rejects a value below `join`. With three or more nodes it should be at least 1.2 times the token
timeout; otherwise nodes can time out while a new membership is still forming. The effective token timeout grows
with the cluster: it is `token` plus 650 ms (`token_coefficient`) for each node after the second. The default of
consensus grows with it, but a configured value does not.

## When to ignore it

With two nodes, any value between `join` and the token timeout is safe, and is not reported.

## Bad

```corosync three-nodes
totem {
    version: 2
    token: 5000
    consensus: 6000
}
```

## Good

```corosync three-nodes
totem {
    version: 2
    token: 5000
}
```

## Sources

* corosync.conf(5): consensus, token_coefficient
* the daemon, `corosync -t`, and the values that it shows when started
"""

from hadoctor.finding import Applicability, Blocks, Finding, Fix, Note, Severity, guided
from hadoctor.model.corosync import Corosync
from hadoctor.model.key_edits import remove_keys
from hadoctor.phrase import REJECTED, use_default
from hadoctor.rule import Findings, rule

MIN_CONSENSUS_MS = 30
"""Corosync rejects a shorter consensus timeout."""
NEARLY_ENOUGH = 0.9
"""From this share of the token timeout on, consensus is only a little too short."""


@rule("TOT017", severity=Severity.WARNING)
def consensus_below_token(corosync: Corosync) -> Findings:
    timers = corosync.timers
    consensus, join = corosync.entry("totem.consensus"), corosync.entry("totem.join")
    written = consensus if consensus and consensus.number else None
    fix = Fix(
        use_default("consensus"),
        remove_keys(corosync, "totem.consensus"),
        Applicability.UNSAFE,
    )
    if timers.consensus < MIN_CONSENSUS_MS:
        return  # TOT024 reports that.
    if timers.consensus < timers.join:
        cause = written or join
        if cause:
            yield Finding(
                f"consensus ({timers.consensus} ms) is shorter than join ({timers.join} ms)",
                at=cause.span,
                notes=(Note(join.span, "join"),) if join and join is not cause else (),
                why=REJECTED,
                blocks=Blocks.LOAD,
                severity=Severity.ERROR,
                fix=fix if written else guided("use a lower join"),
            )
        return
    token = corosync.entry("totem.token")
    # What corosync adds to the configured token timeout, by token_coefficient.
    added = timers.token - token.number if token and token.number else 0
    minimum = timers.token * 6 // 5
    if written and corosync.counted_members > 2 and timers.consensus < minimum:
        yield Finding(
            f"consensus is {timers.consensus} ms, but with {corosync.counted_members} nodes"
            f" it should be at least {minimum} ms"
            + (f": corosync adds {added} ms to token" if added > 0 else ""),
            at=written.span,
            why="nodes can time out while a new membership is still forming. The minimum is 1.2 times"
            f" the token timeout ({timers.token} ms with {corosync.counted_members} nodes)",
            severity=Severity.INFO if timers.consensus >= NEARLY_ENOUGH * timers.token else None,
            fix=fix,
        )
