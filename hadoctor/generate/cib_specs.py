"""Defines the parts of Pacemaker's configuration, before they are written for crmsh or pcs."""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType
from typing import NamedTuple

from hadoctor.target import Targets

Settings = Mapping[str, str]
EMPTY: Settings = MappingProxyType({})
INFINITY = "INFINITY"


class OpSpec(NamedTuple):
    name: str
    attributes: Settings


class PrimitiveSpec(NamedTuple):
    id: str
    agent: str
    parameters: Settings
    operations: tuple[OpSpec, ...]
    meta: Settings = EMPTY


class GroupSpec(NamedTuple):
    id: str
    members: tuple[str, ...]
    meta: Settings = EMPTY


class CloneSpec(NamedTuple):
    resource: str
    """The id of the primitive that is cloned."""
    meta: Settings

    @property
    def id(self) -> str:
        """Returns the id that pcs gives the clone."""
        return f"{self.resource}-clone"


class BanSpec(NamedTuple):
    """A location constraint that keeps a resource off a node."""

    id: str
    resource: str
    node: str


class ColocationSpec(NamedTuple):
    id: str
    score: str
    resource: str
    primary: str
    """The resource that `resource` is placed relative to (`with-rsc`)."""
    primary_role: str = ""


class OrderSpec(NamedTuple):
    id: str
    kind: str
    """Mandatory or Optional."""
    first: tuple[str, str]
    """The resource and action that come first."""
    then: tuple[str, str]
    """The resource and action that follow."""
    options: Settings = EMPTY


ElementSpec = PrimitiveSpec | GroupSpec | CloneSpec | BanSpec | ColocationSpec | OrderSpec
"""A resource or constraint of the configuration."""


def assignments(settings: Settings) -> list[str]:
    return [f"{key}={value}" for key, value in settings.items()]


def monitor(interval: int, timeout: int, **attributes: str) -> OpSpec:
    """Returns a monitor operation. The times are in seconds."""
    return OpSpec("monitor", {"interval": f"{interval}s", "timeout": f"{timeout}s", **attributes})


def timeouts(**seconds: int) -> tuple[OpSpec, ...]:
    """Returns non-recurring operations with timeouts in seconds, e.g. `timeouts(start=60)`."""
    return tuple(
        OpSpec(name, {"interval": "0s", "timeout": f"{timeout}s"})
        for name, timeout in seconds.items()
    )


def role_names(targets: Targets) -> tuple[str, str]:
    """Returns the names of the promoted and the unpromoted role."""
    return ("Promoted", "Unpromoted") if targets.pacemaker.since("2.1") else ("Master", "Slave")


def role_monitors(targets: Targets, interval: int, timeout: int) -> tuple[OpSpec, ...]:
    """Returns a monitor for each role. Their intervals differ, as Pacemaker tells monitors apart only by
    interval."""
    return tuple(
        monitor(interval + offset, timeout, role=role)
        for offset, role in enumerate(role_names(targets))
    )
