"""The number of failures after which a resource leaves its node, and the time after which failures
expire."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.model.pacemaker.timing import cached_interval

MIN_FAILURE_TIMEOUT = 120_000
"""The shortest sensible failure-timeout in milliseconds. After a shorter time, the cluster may not have
recovered the resource yet."""
INEFFECTIVE_THRESHOLD = 100
"""A migration-threshold of this size or more has no practical effect. Guides for SAP set 5000."""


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
    """Returns the failure-timeout of a resource in milliseconds, 0 for never; None if a `<rule>` sets it."""
    if resource.meta_depends_on_rule("failure-timeout"):
        return None
    setting = resource.meta("failure-timeout")
    return (cached_interval((setting.value if setting else "") or "0", pacemaker.target)) or 0


def expiries(pacemaker: Pacemaker) -> Iterator[Expiry]:
    """Yields each failure-timeout above 0, with the resources that it applies to."""
    for setting, resources in _meta_settings(pacemaker, "failure-timeout"):
        milliseconds = cached_interval(setting.value or "", pacemaker.target)
        if milliseconds:
            yield Expiry(setting, milliseconds, resources)


def thresholds(pacemaker: Pacemaker) -> Iterator[Threshold]:
    """Yields each migration-threshold that is low enough to have an effect, with the resources that it
    applies to."""
    for setting, resources in _meta_settings(pacemaker, "migration-threshold"):
        failures = values.score(setting.value or "", pacemaker.target)
        if failures is not None and 0 < failures < INEFFECTIVE_THRESHOLD:
            yield Threshold(setting, failures, resources)


def _meta_settings(
    pacemaker: Pacemaker, name: str
) -> Iterator[tuple[Setting, tuple[Resource, ...]]]:
    """Yields each setting of a meta attribute, with the services that it applies to. Services are the
    primitives that are not fence devices.

    The setting in rsc_defaults is also yielded if there are no services at all. Settings that depend on a
    rule are left out."""
    by_pair: dict[int, tuple[Setting, list[Resource]]] = {}
    default = pacemaker.rsc_defaults.get(name)
    if default is not None and not pacemaker.rsc_defaults.depends_on_rule(name):
        by_pair[id(default.pair)] = (default, [])
    for resource in pacemaker.services:
        setting = resource.meta(name)
        if setting is not None and not resource.meta_depends_on_rule(name):
            by_pair.setdefault(id(setting.pair), (setting, []))[1].append(resource)
    for setting, resources in by_pair.values():
        if resources or not pacemaker.services:
            yield setting, tuple(resources)
