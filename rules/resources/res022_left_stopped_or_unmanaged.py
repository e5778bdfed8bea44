"""# RES022 left-stopped-or-unmanaged

A resource is disabled, unmanaged or in maintenance.

## Why

These switches are meant for an hour of work, and easy to forget. A disabled resource does not run anywhere.
The cluster does not recover a resource that is unmanaged or in maintenance, and stopping its node fails or
hangs. That also applies to an unmanaged group or clone whose members are managed: Pacemaker plans their start,
but cannot carry it out. A member's own `target-role`, however, overrides that of its group.

## When to ignore it

During the work, or if the resource should be off. DRBD at a standby site is not reported: it stays unpromoted on
purpose. FEN008 reports a stopped fence device that a node depends on.

On a node, `diagnose` shows who set it and when. It counts as left over only if the stored versions of the CIB show
that it is older than a day. Otherwise a repair ends it only if you select or confirm that repair. A resource that was
unmanaged or in maintenance may then start or move.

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
from hadoctor.facts.reasons import Question, Reasons
from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import GUESTS, is_agent, plain
from hadoctor.model.pacemaker.edits import fix, remove_pair, set_value
from hadoctor.model.pacemaker.fencing import unusable_devices
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.placement import colocated
from hadoctor.model.pacemaker.relations import is_promoted
from hadoctor.model.pacemaker.resources import UNPROMOTED, Resource
from hadoctor.model.pacemaker.services import DRBD
from hadoctor.model.pacemaker.settings import Operation, Setting, Settings
from hadoctor.model.pacemaker.timing import interval
from hadoctor.phrase import quoted
from hadoctor.rule import Findings, When, rule
from hadoctor.thing import option, resources


class State(NamedTuple):
    """What a setting does to a resource."""

    text: str
    why: str


STOPPED = State("stopped", "the cluster does not start a resource with this role")
DEMOTED = State("never promoted", "the cluster only runs unpromoted instances")
UNMANAGED = State("unmanaged", "the cluster does not start, stop or recover unmanaged resources")
MAINTENANCE = State(
    "in maintenance", "the cluster does not start, stop, monitor or recover such resources"
)


class Switch(NamedTuple):
    """A setting that stops the cluster from running or managing a resource."""

    setting: Setting
    guest: bool
    """Whether the resource is a virtual machine: some of those are usually off."""
    resource: str
    """Its id; empty for the defaults of all."""
    applies_to: tuple[Resource, ...]
    """The resources that do not override it."""


@rule("RES022", severity=Severity.WARNING, when=When.NOW, explains=("RUN108",))
def left_stopped_or_unmanaged(
    pacemaker: Pacemaker, corosync: Corosync | Unknown, reasons: Reasons
) -> Findings:
    known = corosync if isinstance(corosync, Corosync) else None
    for (state, default), found in _switches(pacemaker, known).items():
        first, *others = found
        names = quoted([one.resource for one in found])
        who = "resources are" if default else f"{names} {'are' if others else 'is'}"
        where = " in rsc_defaults" if default else ""
        guests = all(one.guest for one in found)
        said, why = f"{who} {state.text}", state.why
        affected = [resource for one in found for resource in one.applies_to]
        if affected and all(one.children for one in affected):
            verb, whose = ("are", "their") if affected[1:] else ("is", "its")
            said = f"{quoted([one.id for one in affected])} {verb} {state.text}, unlike {whose} members"
            why = "the members depend on their group or clone: they cannot start, recover or fail over"
        further = (
            f"; '{one.id}' would not start without that either: {reason.words}"
            for one in (affected if state is STOPPED else ())
            for reason in reasons.of(Question(one.id)).reasons
            if "target-role" not in reason.ids
        )
        why += next(further, "")
        yield Finding(
            f"{said}: {first.setting.name} is '{first.setting.value}'{where}",
            first.setting.at,
            tuple(Note(one.setting.at, f"'{one.resource}'") for one in others),
            why=why,
            severity=Severity.INFO if guests else None,
            fix=fix(f"remove {first.setting.name}", *(remove_pair(one.setting) for one in found)),
            about=(option(first.setting.name),)
            if default
            else resources(*(one.resource for one in found)),
            intents=tuple(_intent(switch, state) for switch in found),
        )
    for resource, operation in _disabled_monitors(pacemaker):
        yield Finding(
            f"'{resource.id}': the monitor with interval '{operation.interval}' is disabled",
            operation.place("enabled"),
            why="the cluster does not notice failures",
            fix=fix("enable it", set_value(operation.element, "enabled", "true")),
        )


def _intent(switch: Switch, state: State) -> Intent:
    subject = f"'{switch.resource}'" if switch.resource else "resources"
    unwatched = state in (UNMANAGED, MAINTENANCE)
    return Intent(switch.setting.pair.id, f"{subject} {state.text}", unwatched)


def _switches(
    pacemaker: Pacemaker, corosync: Corosync | None
) -> dict[tuple[State, bool], list[Switch]]:
    """By state, those of the defaults apart."""
    found: dict[tuple[State, bool], list[Switch]] = {}
    everywhere: list[tuple[Settings, Resource | None]] = [
        *((r.own_meta, r) for r in pacemaker.resources.values()),
        (pacemaker.rsc_defaults, None),
    ]
    others = [one for one in pacemaker.resources.values() if not one.is_fencing]
    needed = {one.device.resource for one in unusable_devices(pacemaker, corosync)}
    seen: set[int] = set()
    for settings, resource in everywhere:
        for setting in settings:
            state = None if settings.depends(setting.name) else _state(setting, resource)
            if state is None or id(setting.pair) in seen:
                continue
            below = list(resource.walk()) if resource else others
            affected = [one for one in below if _inherits(one, setting)]
            if state is STOPPED:
                affected = [one for one in affected if one not in needed]  # FEN008 says more.
            elif state is DEMOTED:
                affected = [one for one in affected if not _is_standby(pacemaker, one)]
            # Without any resource, a default applies to those to come.
            if affected or not below:
                seen.add(id(setting.pair))
                name = resource.id if resource else ""
                switch = Switch(setting, _is_guest(resource), name, tuple(affected))
                found.setdefault((state, resource is None), []).append(switch)
    return found


def _inherits(resource: Resource, setting: Setting) -> bool:
    """Returns whether the setting has an effect on the resource. Only the roles of its members count for a
    group or clone."""
    if setting.name == "target-role" and resource.children and resource.kind != "bundle":
        return False
    effective = resource.meta(setting.name)
    return effective is not None and effective.pair is setting.pair


def _is_standby(pacemaker: Pacemaker, resource: Resource) -> bool:
    """Returns whether it is DRBD with its primary at another site: it has no peer here, or nothing needs it
    promoted. Promoting it would cause a split brain."""
    clone = resource.clone
    if clone is None or not is_agent(resource, DRBD):
        return False
    return plain(clone.meta("clone-max")) == "1" or clone not in pacemaker.once(_needed_promoted)


def _needed_promoted(pacemaker: Pacemaker) -> set[Resource]:
    return {tie.leader.top for tie in pacemaker.once(colocated) if is_promoted(tie.as_leader.role)}


def _state(setting: Setting, resource: Resource | None) -> State | None:
    text = setting.value or ""
    if setting.name == "target-role" and text.lower() == "stopped":
        return STOPPED
    if setting.name == "target-role" and text.lower() in UNPROMOTED:
        promotable = resource is not None and any(r.promotable for r in resource.walk())
        return DEMOTED if promotable else None
    if setting.name == "is-managed" and values.boolean(text) is False:
        return UNMANAGED
    if setting.name == "maintenance" and values.boolean(text) is True:
        return MAINTENANCE
    return None


def _is_guest(resource: Resource | None) -> bool:
    return resource is not None and resource.agent is not None and resource.agent.type in GUESTS


def _disabled_monitors(pacemaker: Pacemaker) -> Iterator[tuple[Resource, Operation]]:
    """Disabled recurring monitors; one that several resources share is reported once."""
    seen: set[int] = set()
    for resource in pacemaker.services:
        for operation in resource.operations:
            if (
                operation.name == "monitor"
                and not operation.enabled
                and resource.traits.monitor != "forbidden"
                and id(operation.element) not in seen
            ):
                seen.add(id(operation.element))
                if interval(operation.interval, pacemaker.target):
                    yield resource, operation
