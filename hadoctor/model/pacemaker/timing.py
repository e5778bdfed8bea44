"""The times of a resource's actions: their timeouts, the times that the agent recommends, and the
intervals of monitors."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import cached_property, lru_cache
from typing import NamedTuple

from hadoctor.model.pacemaker import agents, values
from hadoctor.model.pacemaker.agent_info import agent_metadata
from hadoctor.model.pacemaker.configured_operations import ConfiguredOperation
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import PROMOTED_ROLES, UNPROMOTED_ROLES, Resource
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.source import Span
from hadoctor.target import Target

DEFAULT_OP_TIMEOUT = 20_000
"""The default timeout in milliseconds."""
SYSTEMD_TIMEOUT = 90_000
"""The default time in milliseconds that systemd allows for starting or stopping a unit
(DefaultTimeoutStopSec)."""
_NON_RECURRING_ACTIONS = ("start", "stop", "promote", "demote")


class ActionTimeout(NamedTuple):
    """The effective timeout of one action of a resource."""

    resource: Resource
    action: str
    milliseconds: int
    configured_text: str | None
    """The timeout as written; None if the default of 20s applies."""
    source: str
    """Where the timeout comes from: `op`, `op_defaults` or `default`."""
    operation: ConfiguredOperation | None
    advised_milliseconds: int | None
    """The milliseconds that the agent recommends; None if unknown. If a vendor's guide recommends less, and
    the timeout is at least that long, this is the guide's value instead."""
    default: Setting | None = None
    """The value in op_defaults that applies."""

    @property
    def at(self) -> Span:
        """Returns the span where the timeout is set, or else the span of the operation or the resource."""
        if self.default is not None:
            return self.default.at
        if self.operation is None:
            return self.resource.id_at
        return self.operation.place("timeout") if self.source == "op" else self.operation.span


class TimeoutCache:
    """The timeouts of all actions, calculated once per resource."""

    def __init__(self, pacemaker: Pacemaker) -> None:
        self._pacemaker = pacemaker
        self._known: dict[Resource, tuple[ActionTimeout, ...]] = {}

    def of(self, resource: Resource) -> tuple[ActionTimeout, ...]:
        """Returns the timeouts of the actions of one resource."""
        timeouts = self._known.get(resource)
        if timeouts is None:
            timeouts = self._known[resource] = tuple(_compute_timeouts(self._pacemaker, resource))
        return timeouts

    @cached_property
    def of_services(self) -> tuple[ActionTimeout, ...]:
        """Returns the timeouts of all resources except fence devices."""
        return tuple(
            [timeout for service in self._pacemaker.services for timeout in self.of(service)]
        )


def action_timeouts(pacemaker: Pacemaker, resource: Resource) -> tuple[ActionTimeout, ...]:
    """Returns the timeout of each action that is configured or that the cluster always runs. Timeouts that
    depend on a `<rule>` of the configuration are left out."""
    return pacemaker.cached(TimeoutCache).of(resource)


def timeout_of(pacemaker: Pacemaker, resource: Resource, action: str) -> ActionTimeout | None:
    """Returns the timeout of any action, such as a migration; None if a `<rule>` decides it."""
    if all(operation.name != action for operation in resource.operations):
        return _action_timeout(pacemaker, resource, action, None)
    timeouts = action_timeouts(pacemaker, resource)
    return next((timeout for timeout in timeouts if timeout.action == action), None)


def _has_unknown_operations(pacemaker: Pacemaker, resource: Resource) -> bool:
    """Returns whether pcs adds operations that are unknown here: it adds those that the agent recommends,
    but hadoctor lacks the agent's meta-data."""
    return (
        pacemaker.notation == "pcs"
        and resource.agent_metadata is None
        and not _is_system_service(resource)
    )


def _known_operations(pacemaker: Pacemaker, resource: Resource) -> Iterable[ConfiguredOperation]:
    """Returns the operations of a resource, except the placeholder for the monitor that pcs adds for an
    unknown agent."""
    if _has_unknown_operations(pacemaker, resource):
        return (operation for operation in resource.operations if not operation.is_added_by_shell)
    return resource.operations


def _is_system_service(resource: Resource) -> bool:
    return resource.agent is not None and resource.agent.class_ in ("systemd", "service", "lsb")


def _compute_timeouts(pacemaker: Pacemaker, resource: Resource) -> Iterator[ActionTimeout]:
    seen = set()
    unknown = _has_unknown_operations(pacemaker, resource)
    for operation in _known_operations(pacemaker, resource):
        if operation.enabled and not operation.meta.depends_on_rule("timeout"):
            if operation.name in _NON_RECURRING_ACTIONS and (
                operation.name in seen or cached_interval(operation.interval, pacemaker.target)
            ):
                continue  # Pacemaker uses the first such operation that does not recur.
            seen.add(operation.name)
            timeout = _action_timeout(pacemaker, resource, operation.name, operation)
            if timeout is not None:
                yield timeout
    promotable = resource.promotable is True and _agent_can_promote(resource)
    # Add the actions that run although they are not configured. The first two are start and stop.
    for name in _NON_RECURRING_ACTIONS if promotable else _NON_RECURRING_ACTIONS[:2]:
        if name not in seen and not unknown:
            timeout = _action_timeout(pacemaker, resource, name, None)
            if timeout is not None:
                yield timeout


def _agent_can_promote(resource: Resource) -> bool:
    agent = agent_metadata(resource)
    return agent is not None and agent.promotable


def _action_timeout(
    pacemaker: Pacemaker, resource: Resource, name: str, operation: ConfiguredOperation | None
) -> ActionTimeout | None:
    text = None if operation is None else operation.get("timeout")
    source, default = "op", None
    if text is None:
        if pacemaker.op_defaults.depends_on_rule("timeout"):
            return None
        setting = pacemaker.op_defaults.get("timeout")
        text = None if setting is None else setting.value
        source, default = ("default", None) if text is None else ("op_defaults", setting)
    milliseconds = DEFAULT_OP_TIMEOUT if text is None else _cached_timeout(text, pacemaker.target)
    recommended = recommended_timeout(resource, name, operation)
    # A timeout that follows the vendor's guide is long enough, even if the agent's meta-data recommend
    # more.
    for action, vendor_timeout in resource.agent_traits.timeouts:
        if action == name and milliseconds >= vendor_timeout:
            recommended = min(recommended or vendor_timeout, vendor_timeout)
    return ActionTimeout(
        resource=resource,
        action=name,
        milliseconds=milliseconds,
        configured_text=text,
        source=source,
        operation=operation,
        advised_milliseconds=recommended,
        default=default,
    )


def recommended_timeout(
    resource: Resource, name: str, operation: ConfiguredOperation | None = None
) -> int | None:
    """Returns the milliseconds that the agent recommends for the action `name`, in the role of `operation`.

    Returns None for a monitor with an OCF_CHECK_LEVEL other than 0, as only the recommendations for level 0
    are looked up."""
    agent = resource.agent
    if agent is None or (operation is not None and _check_level(operation) not in ("", "0")):
        return None
    role = "" if operation is None else (operation.role or "").lower()
    return agent_recommendation(agent.class_, agent.provider or "", agent.type, name, role)


@lru_cache(maxsize=1000)
def agent_recommendation(
    cls: str, provider: str, type: str, name: str, role: str = ""
) -> int | None:
    """Returns the milliseconds that an agent recommends for an action; the lowest value if its releases
    differ."""
    timeouts = (
        _release_recommendation(release, name, role)
        for release in agents.releases(cls, provider, type)
    )
    return min((timeout for timeout in timeouts if timeout is not None), default=None)


def _release_recommendation(agent: agents.Agent, name: str, role: str) -> int | None:
    """Returns the milliseconds that one release of an agent recommends for an action in this role, or else
    in any role."""
    actions = [
        action
        for action in agent.actions
        if action.name == name and action.depth in ("", "0") and action.timeout
    ]
    for_role = [action for action in actions if _is_same_role(action.role.lower(), role)] or actions
    return values.milliseconds(for_role[0].timeout) if for_role else None


@lru_cache(maxsize=1000)
def cached_interval(text: str, pacemaker: Target) -> int | None:
    """Returns `values.interval` from a cache. A configuration has few different intervals, and rules read
    them often."""
    return values.interval(text, pacemaker)


@lru_cache(maxsize=1000)
def _cached_timeout(text: str, pacemaker: Target) -> int:
    return values.timeout(text, pacemaker)


def _check_level(operation: ConfiguredOperation) -> str:
    """Returns the OCF_CHECK_LEVEL or depth of an operation; empty if it has neither."""
    if not operation.params.sets:
        return ""
    for name in ("OCF_CHECK_LEVEL", "depth"):
        setting = operation.params.get(name)
        if setting is not None:
            return setting.value or ""
    return ""


def _is_same_role(role: str, other: str) -> bool:
    return any(
        role in roles and other in roles
        for roles in (PROMOTED_ROLES, UNPROMOTED_ROLES, ("", "started"))
    )


def recurring_monitors(
    pacemaker: Pacemaker, resource: Resource
) -> list[tuple[ConfiguredOperation, int]]:
    """Returns the recurring monitors of a resource, with their intervals in milliseconds."""
    monitors = []
    for operation in _known_operations(pacemaker, resource):
        if operation.name == "monitor" and operation.enabled:
            milliseconds = cached_interval(operation.interval, pacemaker.target)
            if milliseconds:
                monitors.append((operation, milliseconds))
    return monitors


def format_milliseconds(milliseconds: int) -> str:
    """Returns a time in the usual notation: 20s, 1500ms, 2h."""
    if milliseconds % 1000:
        return f"{milliseconds}ms"
    whole_seconds = milliseconds // 1000
    # Whole hours are written as such from two hours on.
    if whole_seconds >= 7200 and whole_seconds % 3600 == 0:
        return f"{whole_seconds // 3600}h"
    return f"{whole_seconds}s"


def longest_timeout(pacemaker: Pacemaker) -> ActionTimeout | None:
    """Returns the longest timeout of any action of any service."""
    timeouts = (
        timeout
        for service in pacemaker.services
        for timeout in action_timeouts(pacemaker, service)
        if timeout.action != "meta-data"
    )
    return max(timeouts, key=lambda timeout: timeout.milliseconds, default=None)
