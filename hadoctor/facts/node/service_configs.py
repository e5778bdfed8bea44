"""Hashes of the configuration files of clustered services, to compare nodes."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import Topic, compared


@compared("{path}", digest="checksum")
class ServiceConfig(NamedTuple):
    path: str
    digest: str
    """The beginning of the SHA-256 of the file's content: without comments, blank lines and lines
    that may contain a secret, and with placeholders for the host's own names and addresses."""


@compared(topic=Topic.RESOURCES)
class ServiceConfigs(NamedTuple):
    """The files of hadoctor.model.pacemaker.service_files that exist on this node."""

    files: tuple[ServiceConfig, ...] = ()
