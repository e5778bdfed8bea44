"""Holds everything known about one node: the texts of its configurations, and the facts from the probes.

It comes from the node itself or from a file with its saved facts."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

from hadoctor.facts import Unknown
from hadoctor.target import DEFAULT_TARGETS, Targets

# The names of the texts in a snapshot. They are the names that these files have next to a corosync.conf.
CONF = "corosync.conf"
HOSTS = "hosts"
ADDRESSES = "ip-addr.json"
DEFAULTS_FILE = "default/corosync"
SBD = "sbd"
SERVICES = "service.d/"
CIB = "cib.xml"


class NodeText(NamedTuple):
    """A text from the node. `origin` is its path there, or the command that printed it."""

    origin: str
    data: bytes


class NodeSnapshot(NamedTuple):
    """A node at one moment. The keys of `texts` are the names above; Unknown says why a text is missing.
    SBD is only included if the node has such a file."""

    name: str
    collected_at: float
    """The time in seconds since the epoch."""
    texts: Mapping[str, NodeText | Unknown]
    facts: Mapping[type, Any]
    """The results of the probes, by kind; Unknown says why a fact is missing."""
    file_content: bytes = b""
    """The content of the file of saved facts that it was loaded from, if any. Only this content shows which
    fields an older release did not save, as they get their defaults when they are loaded."""


def installed_targets(node: NodeSnapshot, requested: Targets = DEFAULT_TARGETS) -> Targets:
    """Returns the releases installed on the node, except where the user has chosen one in `requested`."""
    from hadoctor.facts.node.identity import Identity

    # What is installed on the machine that reads saved facts says nothing about the node. So only the
    # releases that the user has chosen are kept.
    chosen = Targets(
        **{name: target for name, target in requested._asdict().items() if not target.assumed}
    )
    # A chosen distribution is a planned upgrade, and does not describe the node as it is now.
    chosen = chosen.until_upgrade(DEFAULT_TARGETS)
    identity = node.facts.get(Identity, Unknown("not asked"))
    if isinstance(identity, Unknown):
        return chosen
    versions = {name: getattr(identity, name) for name in ("corosync", "pacemaker", "crmsh")}
    return chosen.with_found(versions, "node").with_corosync_build(identity.corosync_build)
