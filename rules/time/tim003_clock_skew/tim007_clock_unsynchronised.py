"""# TIM007 clock-unsynchronised

A time service is running, but does not synchronise the clock.

## Why

Without a source that answers, the clock drifts away from those of the other nodes. Pacemaker compares times from
different nodes, such as when a failure happened or when a node was fenced.

Some servers follow their own clock if they have no source, and report it as synchronised.

## When to ignore it

In the first minutes after a reboot.

## Bad

```facts
{"Clock": {
  "daemons": [{"kind": "chrony", "unit": "chrony", "running": true, "enabled": true}],
  "state": {"command": "chronyc -n -c tracking", "synchronized": false, "sources": 4, "reachable": 0}
}}
```

## Good

```facts
{"Clock": {
  "daemons": [{"kind": "chrony", "unit": "chrony", "running": true, "enabled": true}],
  "state": {"command": "chronyc -n -c tracking", "synchronized": true, "sources": 4, "reachable": 4}
}}
```

## Sources

* chronyc(1): tracking, sources; ntpq(8); systemd-timesyncd.service(8)
* RFC 5905: a leap indicator of 3 and a stratum of 16 mean that a clock is not synchronised
"""

from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.host import Clock
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, Unchecked, guided
from hadoctor.model.address import Literal, parse
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.thing import Thing, interface

SETTLE_SECONDS = 20.0
"""The time that a daemon needs after its start to evaluate its sources."""
ANSWER_SECONDS = 10.0
"""The time within which at least one source answers. At the start, they are polled every 2 s."""


@rule("TIM007", severity=Severity.WARNING, finds=Condition.CLOCK_UNSYNCHRONISED, when=When.STATE)
def clock_unsynchronised(clock: Clock, interfaces: Interfaces | Unknown) -> Findings:
    if not clock.running:
        return  # TIM005 reports that.
    state = clock.state
    if state is None:
        yield Unchecked(f"whether the clock is right: {clock.why}", evidence("clock", clock.why))
        return
    at, name = evidence(state.command, state.line), clock.running[0].label
    no_source_answers = bool(state.sources) and state.reachable == 0
    if state.follows and not no_source_answers and state.sources != 0:
        return
    grace_period = ANSWER_SECONDS if no_source_answers else SETTLE_SECONDS
    if (
        not state.follows
        and state.sources != 0
        and clock.age is not None
        and clock.age < grace_period
    ):
        yield Unchecked(
            f"whether {name} synchronises the clock: it was started {clock.age:.0f} s ago", at
        )
        return
    if state.sources == 0:
        message = f"{name} has no time source"
    elif no_source_answers:
        servers = f": {listed(state.servers, 4)}" if state.servers else ""
        message = f"no time source of {name} answers{servers}"
    else:
        message = f"{name} has not synchronised the clock"
    yield Finding(
        message,
        at=at,
        why="the clock drifts away from those of the other nodes",
        fix=guided("configure time sources that this node can reach (UDP port 123)"),
        about=() if isinstance(interfaces, Unknown) else _interfaces_to(state.servers, interfaces),
    )


def _interfaces_to(servers: tuple[str, ...], interfaces: Interfaces) -> tuple[Thing, ...]:
    """Returns the interfaces in the networks of the servers, or all working interfaces if the servers are
    behind a router."""
    literals = [address for address in map(parse, servers) if isinstance(address, Literal)]
    near = [local.interface for literal in literals for local in interfaces.near(literal)]
    working = (
        nic.name
        for nic in interfaces.interfaces
        if nic.up and nic.addresses and not nic.flags & {"LOOPBACK", "NO-CARRIER"}
    )
    return tuple(map(interface, dict.fromkeys(near or working)))
