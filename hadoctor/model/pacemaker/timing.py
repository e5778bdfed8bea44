"""The timeouts of the actions of a resource, and the times that their agent recommends."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property, lru_cache
from typing import NamedTuple

from hadoctor.model.pacemaker import agents, values
from hadoctor.model.pacemaker.agent_info import known
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.placement import complete
from hadoctor.model.pacemaker.resources import PROMOTED, UNPROMOTED, Resource
from hadoctor.model.pacemaker.settings import Operation, Setting
from hadoctor.phrase import quoted
from hadoctor.source import Span
from hadoctor.target import Target

STANDARD = 20_000
"""The default timeout in milliseconds."""
SYSTEMD = 90_000
"""The default time in milliseconds that systemd allows for starting or stopping a unit
(DefaultTimeoutStopSec)."""
_ONCE = ("start", "stop", "promote", "demote")


class Allowed(NamedTuple):
    """The timeout of an action."""

    resource: Resource
    action: str
    milliseconds: int
    written: str | None
    """As written; None for the default of 20s."""
    source: str
    """`op`, `op_defaults` or `default`."""
    operation: Operation | None
    advised: int | None
    """The milliseconds that the agent recommends, or its vendor's guide if the timeout meets that; None if
    unknown."""
    default: Setting | None = None
    """The value in op_defaults that applies."""

    @property
    def at(self) -> Span:
        """The place where it is set; otherwise that of the operation or the resource."""
        if self.default is not None:
            return self.default.at
        if self.operation is None:
            return self.resource.id_at
        return self.operation.place("timeout") if self.source == "op" else self.operation.span


class Times:
    """The timeouts of all actions, calculated once per resource."""

    def __init__(self, pacemaker: Pacemaker) -> None:
        self._pacemaker = pacemaker
        self._known: dict[Resource, tuple[Allowed, ...]] = {}

    def of(self, resource: Resource) -> tuple[Allowed, ...]:
        found = self._known.get(resource)
        if found is None:
            found = self._known[resource] = tuple(_times(self._pacemaker, resource))
        return found

    @cached_property
    def of_services(self) -> tuple[Allowed, ...]:
        """The timeouts of all resources except fence devices."""
        return tuple([one for service in self._pacemaker.services for one in self.of(service)])


def allowed(pacemaker: Pacemaker, resource: Resource) -> tuple[Allowed, ...]:
    """The timeout of each action that is configured or that the cluster always runs. Timeouts that depend
    on a rule are left out."""
    return pacemaker.once(Times).of(resource)


def _has_unknown_operations(pacemaker: Pacemaker, resource: Resource) -> bool:
    """pcs adds the operations that the agent recommends. Without its data, we lack them."""
    return pacemaker.notation == "pcs" and resource.facts is None and not _is_service(resource)


def _certain(pacemaker: Pacemaker, resource: Resource) -> Iterable[Operation]:
    """Without the monitor that stands in for that of an unknown agent."""
    if _has_unknown_operations(pacemaker, resource):
        return (operation for operation in resource.operations if not operation.added)
    return resource.operations


def _is_service(resource: Resource) -> bool:
    return resource.agent is not None and resource.agent.class_ in ("systemd", "service", "lsb")


def _times(pacemaker: Pacemaker, resource: Resource) -> Iterator[Allowed]:
    names = set()
    unknown = _has_unknown_operations(pacemaker, resource)
    for operation in _certain(pacemaker, resource):
        if operation.enabled and not operation.meta.depends("timeout"):
            if operation.name in _ONCE and (
                operation.name in names or interval(operation.interval, pacemaker.target)
            ):
                continue  # Pacemaker takes the first that does not recur.
            names.add(operation.name)
            found = _allowed(pacemaker, resource, operation.name, operation)
            if found is not None:
                yield found
    promoted = resource.promotable is True and _is_promotable(resource)
    for name in _ONCE if promoted else _ONCE[:2]:
        if name not in names and not unknown:
            found = _allowed(pacemaker, resource, name, None)
            if found is not None:
                yield found


def _is_promotable(resource: Resource) -> bool:
    agent = known(resource)
    return agent is not None and agent.promotable


def _allowed(
    pacemaker: Pacemaker, resource: Resource, name: str, operation: Operation | None
) -> Allowed | None:
    text = None if operation is None else operation.get("timeout")
    source, default = "op", None
    if text is None:
        if pacemaker.op_defaults.depends("timeout"):
            return None
        setting = pacemaker.op_defaults.get("timeout")
        text = None if setting is None else setting.value
        source, default = ("default", None) if text is None else ("op_defaults", setting)
    size = STANDARD if text is None else _timeout(text, pacemaker.target)
    advised = advice(resource, name, operation)
    for action, guide in resource.traits.timeouts:
        if action == name and size >= guide:
            advised = min(advised or guide, guide)
    return Allowed(resource, name, size, text, source, operation, advised, default)


def advice(resource: Resource, name: str, operation: Operation | None = None) -> int | None:
    """The milliseconds that the agent recommends for an action with the role of an operation.
    Recommendations for monitors of another depth are ignored."""
    agent = resource.agent
    if agent is None or (operation is not None and _depth(operation) not in ("", "0")):
        return None
    role = "" if operation is None else (operation.role or "").lower()
    return advised(agent.class_, agent.provider or "", agent.type, name, role)


@lru_cache(maxsize=1000)
def advised(cls: str, provider: str, type: str, name: str, role: str = "") -> int | None:
    """The milliseconds that an agent recommends; the lowest value if its releases differ."""
    found = (_advised(one, name, role) for one in agents.releases(cls, provider, type))
    return min((size for size in found if size is not None), default=None)


def _advised(agent: agents.Agent, name: str, role: str) -> int | None:
    found = [
        action
        for action in agent.actions
        if action.name == name and action.depth in ("", "0") and action.timeout
    ]
    fit = [a for a in found if _same(a.role.lower(), role)] or found
    return values.milliseconds(fit[0].timeout) if fit else None


@lru_cache(maxsize=1000)
def interval(text: str, pacemaker: Target) -> int | None:
    """Like `values.interval`, but cached: a configuration has few different intervals, and rules read them
    often."""
    return values.interval(text, pacemaker)


@lru_cache(maxsize=1000)
def _timeout(text: str, pacemaker: Target) -> int:
    return values.timeout(text, pacemaker)


def _depth(operation: Operation) -> str:
    if not operation.params.sets:
        return ""
    for name in ("OCF_CHECK_LEVEL", "depth"):
        setting = operation.params.get(name)
        if setting is not None:
            return setting.value or ""
    return ""


def _same(one: str, other: str) -> bool:
    return any(one in roles and other in roles for roles in (PROMOTED, UNPROMOTED, ("", "started")))


def recurring(pacemaker: Pacemaker, resource: Resource) -> list[tuple[Operation, int]]:
    """The recurring monitors of a resource, with their intervals in milliseconds."""
    found = []
    for operation in _certain(pacemaker, resource):
        if operation.name == "monitor" and operation.enabled:
            size = interval(operation.interval, pacemaker.target)
            if size:
                found.append((operation, size))
    return found


def seconds(milliseconds: int) -> str:
    """A time in the usual notation: 20s, 1500ms, 2h."""
    if milliseconds % 1000:
        return f"{milliseconds}ms"
    size = milliseconds // 1000
    if size >= 7200 and size % 3600 == 0:
        return f"{size // 3600}h"
    return f"{size}s"


# Timeouts below the time that an agent needs, grouped by where they are set.


class Short(NamedTuple):
    """A timeout, and the milliseconds that are needed."""

    allowed: Allowed
    need: int
    unit: bool = False
    """Whether systemd sets the time that is needed, not the agent."""


def too_short(found: Sequence[Short], worst: Short, pacemaker: Pacemaker) -> str:
    """`'db' and 'fs': stop timeout is '10s', the agent recommends 120s`, for a group of timeouts"""
    one = worst.allowed
    ids = [*dict.fromkeys(short.allowed.resource.id for short in (worst, *found))]
    who = "systemd allows" if worst.unit else "the agent recommends"
    wanted = f"{who} {seconds(worst.need)}"
    if one.written is None:
        return f"{without(ids, one.action, pacemaker)}, {wanted}"
    where = " (op_defaults)" if one.source == "op_defaults" else ""
    return f"{quoted(ids)}: {one.action} timeout is '{one.written}'{where}, {wanted}"


def without(ids: Sequence[str], action: str, pacemaker: Pacemaker) -> str:
    """`'db' has no stop timeout: the default is 20s`"""
    have = "have" if len(ids) > 1 else "has"
    unless = "" if complete(pacemaker) else " unless the cluster has op_defaults"
    return f"{quoted(ids)} {have} no {action} timeout: the default is {seconds(STANDARD)}{unless}"


def by_place(found: Iterable[Short]) -> list[list[Short]]:
    """Groups of timeouts: those set for one resource, those that come from one value in op_defaults, and
    those that are not set."""
    groups: dict[object, list[Short]] = {}
    for short in found:
        one = short.allowed
        key = one.resource.id if one.source == "op" else one.at if one.written else one.source
        groups.setdefault(key, []).append(short)
    return list(groups.values())


# The number of failures after which a resource leaves its node, and the time after which failures expire.

LEAST = 120_000
"""Milliseconds; after a shorter time a cluster may not have recovered a resource yet."""
FEW = 100
"""Thresholds from here on have no practical effect. Guides for SAP set 5000."""


class Expiry(NamedTuple):
    """A `failure-timeout` above 0 and the resources that it applies to."""

    setting: Setting
    milliseconds: int
    resources: tuple[Resource, ...]


class Threshold(NamedTuple):
    """An effective `migration-threshold` and the resources that it applies to."""

    setting: Setting
    failures: int
    resources: tuple[Resource, ...]


def failure_timeout(pacemaker: Pacemaker, resource: Resource) -> int | None:
    """Milliseconds, 0 for never; None if a rule decides."""
    if resource.meta_depends("failure-timeout"):
        return None
    setting = resource.meta("failure-timeout")
    return (interval((setting.value if setting else "") or "0", pacemaker.target)) or 0


def expiries(pacemaker: Pacemaker) -> Iterator[Expiry]:
    for setting, resources in _settings(pacemaker, "failure-timeout"):
        size = interval(setting.value or "", pacemaker.target)
        if size:
            yield Expiry(setting, size, resources)


def thresholds(pacemaker: Pacemaker) -> Iterator[Threshold]:
    for setting, resources in _settings(pacemaker, "migration-threshold"):
        size = values.score(setting.value or "", pacemaker.target)
        if size is not None and 0 < size < FEW:
            yield Threshold(setting, size, resources)


def _settings(pacemaker: Pacemaker, name: str) -> Iterator[tuple[Setting, tuple[Resource, ...]]]:
    """The values of a meta attribute and the primitives that they apply to. Without any primitive, the
    default."""
    found: dict[int, tuple[Setting, list[Resource]]] = {}
    default = pacemaker.rsc_defaults.get(name)
    if default is not None and not pacemaker.rsc_defaults.depends(name):
        found[id(default.pair)] = (default, [])
    for resource in pacemaker.services:
        setting = resource.meta(name)
        if setting is not None and not resource.meta_depends(name):
            found.setdefault(id(setting.pair), (setting, []))[1].append(resource)
    for setting, resources in found.values():
        if resources or not pacemaker.services:
            yield setting, tuple(resources)


def longest(pacemaker: Pacemaker) -> Allowed | None:
    """The action with the longest timeout."""
    every = (
        a
        for service in pacemaker.services
        for a in allowed(pacemaker, service)
        if a.action != "meta-data"
    )
    return max(every, key=lambda a: a.milliseconds, default=None)
