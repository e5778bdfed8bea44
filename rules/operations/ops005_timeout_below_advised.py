"""# OPS005 timeout-below-advised

The timeout of an action is shorter than its agent recommends.

## Why

Under load the action takes longer, times out and is treated as a failure. A failed monitor restarts a working
service, and a failed start bans the node. If neither the operation nor `op_defaults` sets a timeout, it is 20
seconds.

## When to ignore it

If you know that the action is always fast, or if your version of the agent recommends less. OPS002 checks the
stop timeout.

## Bad

```crm
primitive web apache op start interval=0 timeout=10s op monitor interval=10s timeout=20s
```

## Good

```crm
primitive web apache op start interval=0 timeout=40s op monitor interval=10s timeout=20s
primitive vip IPaddr2 params ip=10.0.0.9 op monitor interval=10s
```

## Sources
* the meta-data of the agents (resource-agents 4.12, Pacemaker 2.1.5, drbd-utils 9.22)
* SUSE: SAP HANA System Replication Scale-Up, Performance Optimized Scenario (its shorter timeouts are accepted)
"""

from collections.abc import Iterator

from hadoctor.facts.understood import Understood
from hadoctor.finding import Finding, Occurrence, Reach, Severity
from hadoctor.model.pacemaker.edits import fix, set_timeouts
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.model.pacemaker.short_timeouts import (
    ShortTimeout,
    describe_short_timeouts,
    group_by_origin,
)
from hadoctor.model.pacemaker.timing import TimeoutCache, format_milliseconds
from hadoctor.rule import Condition, Findings, rule


@rule(
    "OPS005",
    severity=Severity.WARNING,
    finds=Condition.OPTION_MISSING,
    depends_only_on=Reach.STATEMENT,
)
def timeout_below_advised(pacemaker: PacemakerResources, understood: Understood) -> Findings:
    yield from understood.unchecked()
    certain = (
        short
        for short in _short_timeouts(pacemaker)
        if understood.covers(short.configured.resource)
    )
    for short_timeouts in group_by_origin(certain):
        worst = max(
            short_timeouts,
            key=lambda short: short.needed_milliseconds / max(short.configured.milliseconds, 1),
        )
        timeout, needed = worst.configured, worst.needed_milliseconds

        edits = set_timeouts(
            (short.configured, format_milliseconds(short.needed_milliseconds))
            for short in short_timeouts
        )
        # A timeout is far too short if it is configured, and less than half of what the agent advises.
        far_too_short = timeout.configured_text is not None and timeout.milliseconds * 2 < needed
        yield Finding(
            describe_short_timeouts(short_timeouts, worst, pacemaker),
            timeout.at,
            tuple(
                Occurrence(
                    short.configured.at,
                    f"{short.configured.action} of '{short.configured.resource.id}': {format_milliseconds(short.needed_milliseconds)}",
                )
                for short in short_timeouts
                if short is not worst and short.configured.at != timeout.at
            ),
            why=f"under load, a slow {timeout.action} will time out and be treated as a failure",
            severity=None if far_too_short else Severity.INFO,
            fix=fix("set the recommended timeout", *edits),
        )


def _short_timeouts(pacemaker: Pacemaker) -> Iterator[ShortTimeout]:
    """Yields the timeouts that are shorter than the agent advises. Skips stop, which OPS002 checks."""
    for timeout in pacemaker.cached(TimeoutCache).of_services:
        if timeout.action in ("stop", "meta-data", "validate-all", "status"):
            continue
        if (
            timeout.advised_milliseconds is not None
            and timeout.milliseconds < timeout.advised_milliseconds
        ):
            yield ShortTimeout(timeout, timeout.advised_milliseconds)
