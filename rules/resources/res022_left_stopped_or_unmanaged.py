"""# RES022 left-stopped-or-unmanaged

A resource is disabled, unmanaged or in maintenance.

## Why

These settings are meant to be temporary, and are easy to forget. A disabled resource does not run anywhere.
The cluster does not recover a resource that is unmanaged or in maintenance, and stopping its node fails or
hangs. That also applies to an unmanaged group or clone whose members are managed: Pacemaker plans their start,
but cannot carry it out. A member's own `target-role`, however, overrides its group's.

## When to ignore it

During maintenance, or if the resource should be off. DRBD at a standby site is not reported: it stays
unpromoted on purpose. FEN008 reports a stopped fence device that a node depends on.

On a node, `diagnose` shows who set it and when. hadoctor will only remove the setting if you select or confirm
the repair, however old the setting is. A resource that was unmanaged or in maintenance may then start or move.

## Bad

```crm
primitive web apache meta target-role=Stopped
```

## Good

```crm
primitive web apache meta target-role=Started op monitor interval=10s
```

## Sources
* Pacemaker Explained: target-role, is-managed, maintenance
* crm_simulate -S of Pacemaker 2.1.5 and 3.0.0, and a running cluster: the managed members of an unmanaged group are
  listed under "Start", but the transition fails and they stay stopped
* DRBD user's guide: stacked resources; two SAN-backed Pacemaker clusters
"""

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.defect import Intent
from hadoctor.facts import Unknown
from hadoctor.facts.reasons import Reasons, WhyDownQuestion
from hadoctor.finding import Finding, Occurrence, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import GUEST_AGENTS, is_agent
from hadoctor.model.pacemaker.configured_operations import ConfiguredOperation
from hadoctor.model.pacemaker.constraint_graphs import is_promoted
from hadoctor.model.pacemaker.edits import fix, remove_pair, set_value
from hadoctor.model.pacemaker.fencing_coverage import unusable_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resource_pairs import colocation_pairs
from hadoctor.model.pacemaker.resources import UNPROMOTED_ROLES, Resource
from hadoctor.model.pacemaker.settings import AttributeSets, Setting, setting_text
from hadoctor.model.pacemaker.storage import DRBD_AGENT
from hadoctor.model.pacemaker.timing import cached_interval
from hadoctor.phrase import quoted
from hadoctor.rule import Condition, Findings, Trait, When, rule
from hadoctor.thing import option, resources


class InactiveState(NamedTuple):
    """The state in which a setting leaves a resource, and its consequence."""

    text: str
    why: str


STOPPED = InactiveState("stopped", "the cluster will not start a resource with this target-role")
DEMOTED = InactiveState("never promoted", "the cluster only runs unpromoted instances")
UNMANAGED = InactiveState(
    "unmanaged", "the cluster does not start, stop or recover unmanaged resources"
)
MAINTENANCE = InactiveState(
    "in maintenance", "the cluster does not start, stop, monitor or recover such resources"
)


class Switch(NamedTuple):
    """A setting that stops the cluster from running or managing a resource."""

    setting: Setting
    guest: bool
    """Whether the resource is a virtual machine. Some virtual machines are usually off."""
    resource: str
    """The id of the resource; empty for rsc_defaults."""
    applies_to: tuple[Resource, ...]
    """The resources that do not override the setting."""


@rule(
    "RES022",
    severity=Severity.WARNING,
    finds=Condition.SWITCHED_OFF,
    when=When.NOW,
    explains=Condition.WAITS_FOR_RESOURCE,
    traits=Trait.TRANSIENT_STATE | Trait.READS_SWITCHES,
)
def left_stopped_or_unmanaged(
    pacemaker: Pacemaker, corosync: Corosync | Unknown, reasons: Reasons
) -> Findings:
    conf = corosync if isinstance(corosync, Corosync) else None
    for (state, in_defaults), switches in _find_switches(pacemaker, conf).items():
        first, *others = switches
        names = quoted([switch.resource for switch in switches])
        subject = "resources are" if in_defaults else f"{names} {'are' if others else 'is'}"
        where = " in rsc_defaults" if in_defaults else ""
        only_guests = all(switch.guest for switch in switches)
        message, why = f"{subject} {state.text}", state.why
        affected = [resource for switch in switches for resource in switch.applies_to]
        if affected and all(resource.children for resource in affected):
            verb, possessive = ("are", "their") if affected[1:] else ("is", "its")
            message = f"{quoted([resource.id for resource in affected])} {verb} {state.text}, unlike {possessive} members"
            why = "the members depend on their group or clone, so they cannot start, recover or fail over"
        if state is STOPPED:
            # The scheduler may show that the resource would stay stopped even without its target-role.
            other_reasons = (
                f"; '{resource.id}' would not start without that either: {reason.description}"
                for resource in affected
                for reason in reasons.of(WhyDownQuestion(resource.id)).reasons
                if "target-role" not in reason.element_ids
            )
            why += next(other_reasons, "")
        yield Finding(
            f"{message}: {first.setting.name} is '{first.setting.value}'{where}",
            first.setting.at,
            tuple(Occurrence(switch.setting.at, f"'{switch.resource}'") for switch in others),
            why=why,
            severity=Severity.INFO if only_guests else None,
            fix=fix(
                f"remove {first.setting.name}",
                *(remove_pair(switch.setting) for switch in switches),
            ),
            about=(option(first.setting.name),)
            if in_defaults
            else resources(*(switch.resource for switch in switches)),
            intents=tuple(_switch_intent(switch, state) for switch in switches),
        )
    for resource, operation in _disabled_monitors(pacemaker):
        yield Finding(
            f"'{resource.id}': the monitor with interval '{operation.interval}' is disabled",
            operation.place("enabled"),
            why="the cluster will not notice failures",
            fix=fix("enable it", set_value(operation.element, "enabled", "true")),
        )


def _switch_intent(switch: Switch, state: InactiveState) -> Intent:
    """Returns the switch as a state that a person may have set on purpose, so that the diagnosis can add who
    set it and when."""
    subject = f"'{switch.resource}'" if switch.resource else "resources"
    is_unmanaged = state in (UNMANAGED, MAINTENANCE)
    return Intent(switch.setting.pair.id, f"{subject} {state.text}", is_unmanaged)


def _find_switches(
    pacemaker: Pacemaker, corosync: Corosync | None
) -> dict[tuple[InactiveState, bool], list[Switch]]:
    """Returns the switches, grouped by their state and by whether they are in rsc_defaults."""
    switches: dict[tuple[InactiveState, bool], list[Switch]] = {}
    meta_sets: list[tuple[AttributeSets, Resource | None]] = [
        *((owner.own_meta, owner) for owner in pacemaker.resources.values()),
        (pacemaker.rsc_defaults, None),
    ]
    non_fencing = [member for member in pacemaker.resources.values() if not member.is_fencing]
    fence_devices = {unusable.device.resource for unusable in unusable_devices(pacemaker, corosync)}
    seen: set[int] = set()
    for settings, resource in meta_sets:
        for setting in settings:
            state = (
                None
                if settings.depends_on_rule(setting.name)
                else _resulting_state(setting, resource)
            )
            if state is None or id(setting.pair) in seen:
                continue
            members = list(resource.walk()) if resource else non_fencing
            affected = [member for member in members if _inherits(member, setting)]
            if state is STOPPED:
                affected = [
                    member for member in affected if member not in fence_devices
                ]  # FEN008 reports these.
            elif state is DEMOTED:
                affected = [
                    member for member in affected if not _is_drbd_standby(pacemaker, member)
                ]
            # If there are no resources yet, a default applies to future ones.
            if affected or not members:
                seen.add(id(setting.pair))
                name = resource.id if resource else ""
                switch = Switch(setting, _is_guest(resource), name, tuple(affected))
                switches.setdefault((state, resource is None), []).append(switch)
    return switches


def _inherits(resource: Resource, setting: Setting) -> bool:
    """Returns whether the setting has an effect on the resource.

    For target-role, returns False for a group or clone itself, because only the target-role of its members
    counts."""
    if setting.name == "target-role" and resource.children and resource.kind != "bundle":
        return False
    effective = resource.meta(setting.name)
    return effective is not None and effective.pair is setting.pair


def _is_drbd_standby(pacemaker: Pacemaker, resource: Resource) -> bool:
    """Returns whether the resource is DRBD with its primary at another site: it has no peer here, or
    nothing needs it promoted. Promoting it would cause a split brain."""
    clone = resource.clone
    if clone is None or not is_agent(resource, DRBD_AGENT):
        return False
    return setting_text(clone.meta("clone-max")) == "1" or clone not in pacemaker.cached(
        _promoted_primaries
    )


def _promoted_primaries(pacemaker: Pacemaker) -> set[Resource]:
    """Returns the resources whose promoted instance another resource is colocated with."""
    return {
        pair.leader.outermost
        for pair in pacemaker.cached(colocation_pairs)
        if is_promoted(pair.leader_member.role)
    }


def _resulting_state(setting: Setting, resource: Resource | None) -> InactiveState | None:
    text = setting.value or ""
    if setting.name == "target-role" and text.lower() == "stopped":
        return STOPPED
    if setting.name == "target-role" and text.lower() in UNPROMOTED_ROLES:
        promotable = resource is not None and any(member.promotable for member in resource.walk())
        return DEMOTED if promotable else None
    if setting.name == "is-managed" and values.boolean(text) is False:
        return UNMANAGED
    if setting.name == "maintenance" and values.boolean(text) is True:
        return MAINTENANCE
    return None


def _is_guest(resource: Resource | None) -> bool:
    return (
        resource is not None and resource.agent is not None and resource.agent.type in GUEST_AGENTS
    )


def _disabled_monitors(pacemaker: Pacemaker) -> Iterator[tuple[Resource, ConfiguredOperation]]:
    """Yields the disabled recurring monitors. A monitor that several resources share is yielded once."""
    seen: set[int] = set()
    for resource in pacemaker.services:
        for operation in resource.operations:
            if (
                operation.name == "monitor"
                and not operation.enabled
                and resource.agent_traits.monitor != "forbidden"
                and id(operation.element) not in seen
            ):
                seen.add(id(operation.element))
                if cached_interval(operation.interval, pacemaker.target):
                    yield resource, operation
