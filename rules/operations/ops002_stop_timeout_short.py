"""# OPS002 stop-timeout-short

The stop timeout of a resource is shorter than its agent advises.

## Why

A stop that takes too long has failed, and a failed stop is the worst failure of all: the cluster fences the
node or, without fencing, blocks the resource until somebody intervenes. If neither the operation nor
`op_defaults` sets a timeout, it is 20 seconds. systemd itself waits 90 seconds for a unit.

## When to ignore it

If you know that the service always stops faster.

## Bad

```crm
primitive db pgsql op monitor interval=30s timeout=30s op stop interval=0 timeout=10s
```

## Good

```crm
primitive db pgsql op monitor interval=30s timeout=30s op stop interval=0 timeout=120s
primitive vip IPaddr2 params ip=10.0.0.9 op monitor interval=10s
primitive web systemd:nginx op monitor interval=60s op stop interval=0 timeout=100s
```

## Sources
* the meta-data of the agents (resource-agents 4.12, Pacemaker 2.1.5, drbd-utils 9.22)
* SUSE: SAP HANA System Replication Scale-Up, Performance Optimized Scenario (its shorter timeouts are accepted)
* systemd-system.conf(5): DefaultTimeoutStopSec
"""

from collections.abc import Iterator

from hadoctor.finding import Finding, Note, Reach, Severity
from hadoctor.model.pacemaker.edits import fix, give_timeouts
from hadoctor.model.pacemaker.pacemaker import EachResource, Pacemaker
from hadoctor.model.pacemaker.placement import complete
from hadoctor.model.pacemaker.timing import (
    SYSTEMD,
    Allowed,
    Short,
    Times,
    by_place,
    seconds,
    too_short,
    without,
)
from hadoctor.rule import Findings, rule

UNITS = ("systemd", "upstart")
FAILED = (
    "a slow stop counts as failed: the node is fenced, or without fencing the resource is blocked"
)


@rule("OPS002", severity=Severity.ERROR, reach=Reach.STATEMENT)
def stop_timeout_short(pacemaker: EachResource) -> Findings:
    if not pacemaker.sure:
        return
    for found in by_place(_short(pacemaker)):
        worst = max(found, key=lambda short: short.need / max(short.allowed.milliseconds, 1))
        have, need = worst.allowed, worst.need

        far = have.source == "op" and have.milliseconds * 2 < need and not worst.unit
        # A fragment does not show the op_defaults of its cluster.
        least = Severity.WARNING if have.written or complete(pacemaker) else Severity.INFO
        if have.resource.facts is not None and have.resource.facts.presumed:
            far = False  # The advice is that of the original.
        edits = give_timeouts((short.allowed, seconds(short.need)) for short in found)
        yield Finding(
            too_short(found, worst, pacemaker),
            have.at,
            tuple(
                Note(s.allowed.at, f"'{s.allowed.resource.id}': {seconds(s.need)}")
                for s in found
                if s is not worst and s.allowed.at != have.at
            ),
            why=FAILED,
            severity=None if far and pacemaker.fencing else least,
            fix=fix("set the recommended timeout", *edits),
        )
    unknown = _unknown(pacemaker)
    if unknown:
        first, *others = unknown
        yield Finding(
            without([one.resource.id for one in unknown], "stop", pacemaker),
            first.at,
            tuple(Note(one.at, f"'{one.resource.id}'") for one in others),
            why=FAILED,
            severity=Severity.INFO,
        )


def _stops(pacemaker: Pacemaker) -> Iterator[Allowed]:
    """An upgrade turns the old `default-action-timeout` into the default that is missing here."""
    moved = "default-action-timeout" in pacemaker.properties
    for one in pacemaker.once(Times).of_services:
        if one.action == "stop" and not (moved and one.source == "default"):
            yield one


def _short(pacemaker: Pacemaker) -> Iterator[Short]:
    for one in _stops(pacemaker):
        agent = one.resource.agent
        if agent is None:
            continue
        unit = agent.class_ in UNITS
        need = SYSTEMD if unit else one.advised
        if need is not None and one.milliseconds < need:
            yield Short(one, need, unit)


def _unknown(pacemaker: Pacemaker) -> list[Allowed]:
    """Stops without a timeout, of agents that do not advise one."""
    return [
        one
        for one in _stops(pacemaker)
        if one.source == "default"
        and one.advised is None
        and one.resource.agent is not None
        and one.resource.agent.class_ not in UNITS
    ]
