"""# OPS002 stop-timeout-short

The stop timeout of a resource is shorter than its agent recommends.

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

from hadoctor.defect import ShortStopTimeout
from hadoctor.facts.understood import Understood
from hadoctor.finding import Finding, FindingKind, Occurrence, Reach, Severity
from hadoctor.model.pacemaker.completeness import is_complete_configuration
from hadoctor.model.pacemaker.edits import fix, set_timeouts
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.model.pacemaker.short_timeouts import (
    ShortTimeout,
    describe_missing_timeout,
    describe_short_timeouts,
    group_by_origin,
)
from hadoctor.model.pacemaker.timing import (
    DEFAULT_OP_TIMEOUT,
    SYSTEMD_TIMEOUT,
    ActionTimeout,
    TimeoutCache,
    format_milliseconds,
)
from hadoctor.rule import Condition, Findings, rule

UNIT_CLASSES = ("systemd", "upstart")
WHY = "if a stop times out, the node will be fenced, or the resource will be blocked if fencing is disabled"


@rule(
    "OPS002",
    severity=Severity.ERROR,
    reports=FindingKind.ADVICE,
    finds=Condition.OPTION_MISSING,
    depends_only_on=Reach.STATEMENT,
)
def stop_timeout_short(pacemaker: PacemakerResources, understood: Understood) -> Findings:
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

        # The stop is far too short if the operation itself sets less than half of what the agent advises.
        far_too_short = (
            timeout.source == "op"
            and timeout.milliseconds * 2 < needed
            and not worst.is_systemd_limit
        )
        # The default timeout may not really apply in a fragment of a configuration, which does not show the
        # op_defaults of its cluster. The finding is then only an info.
        lower_severity = (
            Severity.WARNING
            if timeout.configured_text or is_complete_configuration(pacemaker)
            else Severity.INFO
        )
        if (
            timeout.resource.agent_metadata is not None
            and timeout.resource.agent_metadata.is_presumed_copy
        ):
            # The advice is that of a known agent, which this one only resembles.
            far_too_short = False
        edits = set_timeouts(
            (short.configured, format_milliseconds(short.needed_milliseconds))
            for short in short_timeouts
        )
        yield Finding(
            describe_short_timeouts(short_timeouts, worst, pacemaker),
            timeout.at,
            tuple(
                Occurrence(
                    short.configured.at,
                    f"'{short.configured.resource.id}' needs a stop timeout of"
                    f" {format_milliseconds(short.needed_milliseconds)}",
                )
                for short in short_timeouts
                if short is not worst and short.configured.at != timeout.at
            ),
            why=WHY,
            severity=None if far_too_short and pacemaker.is_fencing_enabled else lower_severity,
            fix=fix("set the recommended timeout", *edits),
            data=ShortStopTimeout(
                tuple(short.configured.resource.id for short in short_timeouts),
                far_too_short
                or (worst.is_systemd_limit and timeout.milliseconds < DEFAULT_OP_TIMEOUT),
            ),
        )
    unadvised = _stops_without_advice(pacemaker)
    if unadvised:
        first, *others = unadvised
        yield Finding(
            describe_missing_timeout([stop.resource.id for stop in unadvised], "stop", pacemaker),
            first.at,
            tuple(Occurrence(stop.at, f"'{stop.resource.id}'") for stop in others),
            why=WHY,
            severity=Severity.INFO,
        )


def _stop_timeouts(pacemaker: Pacemaker) -> Iterator[ActionTimeout]:
    """Yields the stop timeouts of the services.

    Skips default timeouts if the old `default-action-timeout` is set, because an upgrade turns that
    property into the missing operation default."""
    has_old_default = "default-action-timeout" in pacemaker.properties
    for timeout in pacemaker.cached(TimeoutCache).of_services:
        if timeout.action == "stop" and not (has_old_default and timeout.source == "default"):
            yield timeout


def _short_timeouts(pacemaker: Pacemaker) -> Iterator[ShortTimeout]:
    for timeout in _stop_timeouts(pacemaker):
        agent = timeout.resource.agent
        if agent is None:
            continue
        is_unit = agent.class_ in UNIT_CLASSES
        needed = SYSTEMD_TIMEOUT if is_unit else timeout.advised_milliseconds
        if needed is not None and timeout.milliseconds < needed:
            yield ShortTimeout(timeout, needed, is_unit)


def _stops_without_advice(pacemaker: Pacemaker) -> list[ActionTimeout]:
    """Returns the stops that have no configured timeout and whose agents do not advise one."""
    return [
        timeout
        for timeout in _stop_timeouts(pacemaker)
        if timeout.source == "default"
        and timeout.advised_milliseconds is None
        and timeout.resource.agent is not None
        and timeout.resource.agent.class_ not in UNIT_CLASSES
    ]
