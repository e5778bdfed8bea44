"""Defines the inventory: how a host is set up. No rule reads it; it is only compared between nodes and
over time."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.facts.compared import (
    MODE,
    Field,
    SymptomTopic,
    compared,
)

_DAEMONS_AND_RESOURCES = SymptomTopic.DAEMONS | SymptomTopic.RESOURCES


@compared("{path}", kind="type", mode=MODE, digest="checksum")
class UsedFile(NamedTuple):
    """A file or folder that the daemons or resources depend on. A field is None if it is unknown or not
    comparable."""

    path: str
    kind: str
    """file, folder, other or missing; links are followed."""
    mode: int | None = None
    owner: str | None = None
    group: str | None = None
    digest: str | None = None
    """The checksum of a program or configuration file, without comments and secrets; None for other
    files."""


@compared(
    network=Field(
        "sysctl {}", topic=SymptomTopic.NETWORK | SymptomTopic.RESOURCES, may_be_incomplete=True
    ),
    kernel=Field("sysctl {}", topic=_DAEMONS_AND_RESOURCES, may_be_incomplete=True),
    boot=Field("kernel option {}", topic=SymptomTopic.DAEMONS),
    routing=Field(
        "{}", topic=SymptomTopic.NETWORK | SymptomTopic.RESOURCES, moves_with_resources=True
    ),
    mounts=Field("mount {}", topic=_DAEMONS_AND_RESOURCES, moves_with_resources=True),
    limits=Field("{}", topic=_DAEMONS_AND_RESOURCES, may_be_incomplete=True),
    accounts=Field("{}", topic=_DAEMONS_AND_RESOURCES, may_be_incomplete=True),
    settings=Field("{}", topic=_DAEMONS_AND_RESOURCES),
    files=Field(topic=_DAEMONS_AND_RESOURCES, may_be_incomplete=True),
    packages="package {}",
)
class Inventory(NamedTuple):
    """The setup of the host. A field is None if it could not be read."""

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
    """The resource limits of the running daemons."""
    accounts: Mapping[str, str] | None = None
    """The users and groups of the cluster and its resources."""
    settings: tuple[str, ...] | None = None
    """The lines of the host's small configuration files, each prefixed with the path of its file."""
    files: tuple[UsedFile, ...] | None = None
    packages: Mapping[str, str] | None = None
