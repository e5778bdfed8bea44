"""Defines what the configuration files of clustered services show: the addresses that they bind, and
hashes to compare nodes."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import NOT_COMPARED, Field, SymptomTopic, compared
from hadoctor.facts.stored_names import stored_as


@compared("{path}, line '{line}'", program=NOT_COMPARED, address=NOT_COMPARED, port=NOT_COMPARED)
class ServiceBind(NamedTuple):
    """An address that a service is configured to listen on. `program` is haproxy, nginx or apache."""

    program: str
    path: str
    line: str
    """The setting, without its options."""
    address: str
    port: str


@compared(topic=SymptomTopic.RESOURCES)
class ServiceBinds(NamedTuple):
    """The specific addresses that services listen on. Wildcard addresses are left out."""

    binds: tuple[ServiceBind, ...] = ()


@compared(
    "{path}",
    neutral_digest=NOT_COMPARED,
    exact_digest=Field("checksum", convert=lambda digest: digest or None),
)
@stored_as(neutral_digest="digest", exact_digest="plain")
class ServiceConfig(NamedTuple):
    path: str
    neutral_digest: str
    """The beginning of the SHA-256 of the file's content: without comments, blank lines and lines
    that may contain a secret, and with placeholders for the host's own names and addresses."""
    exact_digest: str = ""
    """The same without those placeholders, so that it is equal for equal files."""


@compared(topic=SymptomTopic.RESOURCES)
class ServiceConfigs(NamedTuple):
    """The configuration files from `hadoctor.model.pacemaker.services` that exist on this node."""

    files: tuple[ServiceConfig, ...] = ()
