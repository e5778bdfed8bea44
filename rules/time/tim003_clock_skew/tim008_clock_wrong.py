"""# TIM008 clock-wrong

The clock of this node is more than half a second ahead of its time source, or behind it.

## Why

Pacemaker compares times from different nodes, such as when a failure happened or when a node was fenced. And when
the clock is corrected, it may jump.

## When to ignore it

In the first minutes after a reboot.

## Bad

```facts
{"Clock": {
  "daemons": [{"kind": "ntp", "unit": "ntp", "running": true, "enabled": true}],
  "state": {"command": "ntpq -n -c rv", "source": "192.0.2.1", "offset": -7.25}
}}
```

## Good

```facts
{"Clock": {
  "daemons": [{"kind": "ntp", "unit": "ntp", "running": true, "enabled": true}],
  "state": {"command": "ntpq -n -c rv", "source": "192.0.2.1", "offset": -0.002}
}}
```

## Sources

* chronyc(1): tracking; ntpq(8)
"""

from hadoctor.facts.node.time_sync import Clock
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity
from hadoctor.rule import Condition, Findings, When, rule

TOLERATED_OFFSET = 0.5
"""The largest offset that is not reported, in seconds."""
ERROR_OFFSET = 5.0
"""Above this offset in seconds, times from different nodes cannot be compared."""


@rule(
    "TIM008",
    severity=Severity.WARNING,
    finds=Condition.CLOCK_WRONG,
    when=When.NOW_WITHOUT_OUTAGE,
    advice="let the NTP service catch up; step the clock only while the cluster is stopped on this node",
)
def clock_wrong(clock: Clock) -> Findings:
    state = clock.state
    if not clock.running or state is None or not state.follows_source or state.offset is None:
        return
    if abs(state.offset) > TOLERATED_OFFSET:
        direction = "ahead of" if state.offset > 0 else "behind"
        seconds = f"{abs(state.offset):{'.3g' if abs(state.offset) < 100 else '.0f'}}"
        source = f"its source {state.source}" if state.source else "its source"
        yield Finding(
            f"the clock is {seconds} s {direction} {source}",
            # The output line is machine-readable and says no more than the message, so it is not quoted.
            at=evidence(state.command),
            why="this node's time stamps do not match the other nodes', in logs and in Pacemaker",
            severity=Severity.ERROR if abs(state.offset) > ERROR_OFFSET else Severity.WARNING,
            data=state,
        )
