"""How the host is set up. No rule reads this: it is there to be compared."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.facts.compared import MODE, Field, Topic, compared

_PROGRAMS = Topic.DAEMONS | Topic.RESOURCES


@compared("{path}", kind="type", mode=MODE, digest="checksum")
class UsedFile(NamedTuple):
    """A file or folder that the daemons or resources depend on. None: not known, or not comparable."""

    path: str
    kind: str
    """file, folder, other or missing; links are followed."""
    mode: int | None = None
    owner: str | None = None
    group: str | None = None
    digest: str | None = None
    """Only of programs and configurations, and without their comments and secrets."""


@compared(
    network=Field("sysctl {}", topic=Topic.NETWORK | Topic.RESOURCES, partial=True),
    kernel=Field("sysctl {}", topic=_PROGRAMS, partial=True),
    boot=Field("kernel option {}", topic=Topic.DAEMONS),
    routing=Field("{}", topic=Topic.NETWORK | Topic.RESOURCES, moves=True),
    mounts=Field("mount {}", topic=_PROGRAMS, moves=True),
    limits=Field("{}", topic=_PROGRAMS, partial=True),
    accounts=Field("{}", topic=_PROGRAMS, partial=True),
    settings=Field("{}", topic=_PROGRAMS),
    files=Field(topic=_PROGRAMS, partial=True),
    packages="package {}",
)
class Inventory(NamedTuple):
    """A part is None if it could not be read."""

    network: Mapping[str, str] | None = None
    """The sysctls below `net`."""
    kernel: Mapping[str, str] | None = None
    """Other sysctls."""
    boot: Mapping[str, str] | None = None
    """The kernel's command line."""
    routing: tuple[str, ...] | None = None
    """Routes, routing rules and permanent neighbours."""
    mounts: Mapping[str, str] | None = None
    """The type and the restrictions of each file system, by its mount point."""
    limits: Mapping[str, str] | None = None
    """Those of the running daemons."""
    accounts: Mapping[str, str] | None = None
    """The users and groups of the cluster and its resources."""
    settings: tuple[str, ...] | None = None
    """The lines of small files of the host, each after its path."""
    files: tuple[UsedFile, ...] | None = None
    packages: Mapping[str, str] | None = None
