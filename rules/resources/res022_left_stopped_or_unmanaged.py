"""# RES022 left-stopped-or-unmanaged

A resource is disabled, unmanaged or in maintenance.

## Why

These switches are meant for an hour of work, and easy to forget. A disabled resource does not run anywhere.
The cluster does not recover a resource that is unmanaged or in maintenance, and stopping its node fails or
hangs.

## When to ignore it

During the work, or if the resource should be off.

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
"""

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import GUESTS
from hadoctor.model.pacemaker.alike import EachResource
from hadoctor.model.pacemaker.edits import fix, remove_pair, set_value
from hadoctor.model.pacemaker.operations import Operation
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import UNPROMOTED, Resource
from hadoctor.model.pacemaker.settings import Setting, Settings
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


@rule("RES022", severity=Severity.WARNING, when=When.NOW, explains=("RUN108",))
def left_stopped_or_unmanaged(pacemaker: EachResource) -> Findings:
    for (state, default), found in _switches(pacemaker).items():
        first, *others = found
        names = quoted([one.resource for one in found])
        who = "resources are" if default else f"{names} {'are' if others else 'is'}"
        where = " in rsc_defaults" if default else ""
        guests = all(one.guest for one in found)
        yield Finding(
            f"{who} {state.text}: {first.setting.name} is '{first.setting.value}'{where}",
            first.setting.at,
            tuple(Note(one.setting.at, f"'{one.resource}'") for one in others),
            why=state.why,
            severity=Severity.INFO if guests else None,
            fix=fix(f"remove {first.setting.name}", *(remove_pair(one.setting) for one in found)),
            about=(option(first.setting.name),)
            if default
            else resources(*(one.resource for one in found)),
        )
    for resource, operation in _disabled_monitors(pacemaker):
        yield Finding(
            f"'{resource.id}': the monitor with interval '{operation.interval}' is disabled",
            operation.place("enabled"),
            why="the cluster does not notice failures",
            fix=fix("enable it", set_value(operation.element, "enabled", "true")),
        )


def _switches(pacemaker: Pacemaker) -> dict[tuple[State, bool], list[Switch]]:
    """By state, those of the defaults apart."""
    found: dict[tuple[State, bool], list[Switch]] = {}
    everywhere: list[tuple[Settings, Resource | None]] = [
        *((r.own_meta, r) for r in pacemaker.resources.values()),
        (pacemaker.rsc_defaults, None),
    ]
    seen: set[int] = set()
    for settings, resource in everywhere:
        for setting in settings:
            state = None if settings.depends(setting.name) else _state(setting, resource)
            if resource is None and not _is_default_in_use(pacemaker, setting):
                continue
            if state is not None and id(setting.pair) not in seen:
                seen.add(id(setting.pair))
                switch = Switch(setting, _is_guest(resource), resource.id if resource else "")
                found.setdefault((state, resource is None), []).append(switch)
    return found


def _is_default_in_use(pacemaker: Pacemaker, default: Setting) -> bool:
    """Whether a resource inherits a value from rsc_defaults. Without resources, those to come will."""
    # Groups and clones inherit it, too, and then their members do not start.
    used = [one.meta(default.name) for one in pacemaker.resources.values() if not one.is_fencing]
    return not used or any(one is not None and one.pair is default.pair for one in used)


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
