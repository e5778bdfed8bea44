"""# OPS001 no-monitor

A resource has no recurring monitor, or none for the promoted role.

## Why

Without a monitor Pacemaker checks a resource only once, when a node joins. It never notices that a service
has died. A monitor without a role does not run for a promoted instance. So a promotable clone needs one
monitor per role, with different intervals.

## When to ignore it

For a resource that cannot fail by itself, such as an entry in a table.

## Bad

```crm
primitive web apache
```

## Good

```crm
primitive web apache op monitor interval=10s timeout=20s
primitive state ocf:pacemaker:Stateful op monitor interval=10s role=Promoted op monitor interval=11s role=Unpromoted
clone state-clone state meta promotable=true
```

## Sources
* crm_simulate of Pacemaker 2.1.5; the advice in the agents' meta-data; ocf_suse_SAPStartSrv(7)
"""

from hadoctor.facts.understood import Understood
from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import agent_metadata
from hadoctor.model.pacemaker.configured_operations import ConfiguredOperation
from hadoctor.model.pacemaker.edits import NewOperation, add_operations, fix
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import PROMOTED_ROLES, Resource
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.model.pacemaker.timing import cached_interval, recurring_monitors
from hadoctor.phrase import quoted
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import option, resources

SYSTEMD_MONITOR = ("60s", "100s")
"""Interval and timeout that the crm shell and pcs advise for the monitor of a systemd unit."""


# The rule `covers` itself: the report lists further findings of this rule about the same resource or option
# under the first, instead of separately.
@rule("OPS001", severity=Severity.WARNING, finds=Condition.OPTION_MISSING, covers=("OPS001",))
def no_monitor(pacemaker: PacemakerResources, understood: Understood) -> Findings:
    yield from understood.unchecked()
    unmonitored = [
        service
        for service in pacemaker.services
        if understood.covers(service) and _is_unmonitored(pacemaker, service)
    ]
    if unmonitored:
        first, *others = unmonitored
        advice = [(service, _advised_monitor(service)) for service in unmonitored]

        # An edit is None if the agent's advice is unknown.
        edits = [
            times and add_operations(service.element, NewOperation("monitor", *times))
            for service, times in advice
        ]
        yield Finding(
            f"{quoted([service.id for service in unmonitored])} {'have' if others else 'has'} no"
            " recurring monitor",
            first.id_at,
            tuple(Note(service.id_at, f"'{service.id}'") for service in others),
            why="the cluster will not notice failures",
            fix=fix("add the monitors that the agents recommend", *edits),
            about=(*resources(*(service.id for service in unmonitored)), option("op.monitor")),
        )
    for service in pacemaker.services:
        if _lacks_promoted_monitor(pacemaker, service):
            yield Finding(
                f"'{service.id}' has no monitor for the role Promoted",
                service.id_at,
                why="the cluster will not notice when the promoted instance fails",
                fix=fix("add 'op monitor role=Promoted' with a different interval"),
                about=(*resources(service.id), option("op.monitor.role")),
            )


def _is_unmonitored(pacemaker: Pacemaker, resource: Resource) -> bool:
    return (
        resource.agent is not None
        and not any(_may_recur(pacemaker, operation) for operation in resource.operations)
        and values.boolean(setting_text(resource.meta("is-managed")) or "true") is True
        and resource.agent_traits.monitor == "needed"
    )


def _may_recur(pacemaker: Pacemaker, operation: ConfiguredOperation) -> bool:
    """Returns whether an operation is meant as a recurring monitor. Other rules report monitors that are
    disabled or have an unreadable interval."""
    if operation.name.lower() != "monitor":
        return False
    return cached_interval(operation.interval, pacemaker.target) != 0


def _lacks_promoted_monitor(pacemaker: Pacemaker, resource: Resource) -> bool:
    """Returns whether a promotable resource has monitors, but none for the role Promoted.

    Tested with crm_simulate of 2.1.5: a monitor without a role does not run for promoted instances, and a
    monitor with a role runs in that role only."""
    agent = agent_metadata(resource)
    if resource.promotable is not True or (agent is not None and not agent.promotable):
        return False
    monitors = recurring_monitors(pacemaker, resource)
    roles = {(operation.role or "").lower() for operation, _ in monitors}
    return bool(monitors) and not roles & set(PROMOTED_ROLES)


def _advised_monitor(resource: Resource) -> tuple[str, str] | None:
    """Returns the interval and timeout that the agent advises for its monitor, or None if they are
    unknown."""
    if resource.agent is not None and resource.agent.class_ == "systemd":
        return SYSTEMD_MONITOR
    agent = agent_metadata(resource)
    advice = agent.declared_action("monitor") if agent is not None else None
    if advice is None or not advice.interval or advice.role or resource.promotable is not False:
        return None
    return advice.interval, advice.timeout
