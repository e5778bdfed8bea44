"""What has changed on a node recently, and when its problems began.

On a healthy node, only the origins are collected: who made a deliberate setting such as a standby, and when.
All times are by the node's own clock."""

from __future__ import annotations

import re
from collections.abc import Mapping
from enum import Enum
from typing import NamedTuple

from hadoctor.defect import Intent
from hadoctor.facts import Unknown
from hadoctor.facts.compared import ignored_when_comparing_snapshots
from hadoctor.facts.stored_names import stored_as
from hadoctor.thing import Thing, ThingKind


class NodeChangeKind(Enum):
    """What sort of thing was changed."""

    FILE = "file"
    FOLDER = "folder"
    """A file seems to have been removed. The time of the change is that of its folder."""
    CIB = "cib"
    PACKAGE = "package"
    UNIT = "unit"
    COMMAND = "command"
    BOOT = "boot"
    SETTING = "setting"
    """A setting of the running system: its firewall, a connection, or its clock."""


class ChangeTopic(Enum):
    """The area that a change affects."""

    COROSYNC = "corosync"
    PACEMAKER = "pacemaker"
    FIREWALL = "firewall"
    NETWORK = "network"
    STORAGE = "storage"
    HOST = "host"
    OTHER = "other"


_TOPIC_PATTERNS = {
    ChangeTopic.COROSYNC: r"corosync|(?:lib)?knet|kronosnet|libqb",
    ChangeTopic.PACEMAKER: r"pacemaker|sbd\b|watchdog|(?:resource|fence)-agents|fence_|ocf\b|booth"
    r"|pcs$|crm\w*$|cibadmin|stonith",
    ChangeTopic.FIREWALL: r"nft(?:ables)?\b|ip6?tables|netfilter|ufw\b|firewall|shorewall|fail2ban",
    ChangeTopic.NETWORK: r"network|netplan|wicked|nmcli|if(?:up|down|config|reload)|(?:ip|tc)$|ethtool"
    r"|iproute|ipsec|swanctl|strongswan|wireguard|openvswitch|host(?:s|name(?:ctl)?)$|resolv"
    r"|nsswitch|gai\.conf",
    ChangeTopic.STORAGE: r"fstab|crypttab|lvm|multipath|iscsi|drbd|mdadm|dlm|exports|u?mount$",
    ChangeTopic.HOST: r"sysctl|modprobe|modules|udev|limits|selinux|setenforce|apparmor|fapolicyd|chrony"
    r"|ntp|timesync|timedatectl|localtime|tmpfiles|system\.conf|ld\.so\.(?:conf|preload)"
    r"|(?:passwd|group)$",
}


def topic_of(name: str) -> ChangeTopic:
    """Returns the area that a path, unit, package or program belongs to."""
    if name.startswith("/etc/logrotate.d/"):
        return ChangeTopic.OTHER  # These files only have the names of the daemons.
    matches = (
        area
        for area, pattern in _TOPIC_PATTERNS.items()
        if re.search(f"(?<![a-z])(?:{pattern})", name.lower())
    )
    return next(matches, ChangeTopic.OTHER)


@stored_as(kind="sort", applies_edits="applies")
class Change(NamedTuple):
    """One change to a node."""

    kind: NodeChangeKind
    time: float
    text: str
    """A description as a clause, such as '/etc/hosts was edited'."""
    name: str = ""
    """What was changed, depending on the kind: a path, a unit, a package, the version of the CIB, or a
    command line."""
    topic: ChangeTopic = ChangeTopic.OTHER
    about: tuple[Thing, ...] = ()
    """The resources that use the changed file, unit or package; for the CIB, the objects that were
    changed."""
    details: tuple[str, ...] = ()
    """The lines that describe the difference, without secrets."""
    applies_edits: bool = False
    """Whether it puts earlier edits into effect, as a restart does."""

    @property
    def concerns_resource(self) -> bool:
        """Returns whether the change concerns a resource."""
        return any(thing.kind is ThingKind.RESOURCE for thing in self.about)


class ProblemKind(Enum):
    """The kinds of problems. If several occur together, the first in this order gives the starting time, as
    the others may be its consequences."""

    COROSYNC = "corosync"
    NODE = "node"
    LINK = "link"
    PACEMAKER = "pacemaker"
    RESOURCE = "resource"
    LOG = "log"


@stored_as(kind="trouble", working_since="worked")
class Onset(NamedTuple):
    """The beginning of a problem."""

    kind: ProblemKind
    name: str
    """The name of the node, link or resource, or the kind of log message."""
    time: float
    text: str
    """A description as a clause, such as 'n2 went missing'."""
    working_since: float = 0.0
    """When the affected part last started working, in seconds since the epoch; 0 if that is not known."""


FORGOTTEN_AFTER = 24 * 3600.0
"""Seconds after which a deliberate setting or stop, such as a standby, is assumed to have been forgotten."""


@stored_as(is_exact="exact")
class Origin(NamedTuple):
    """When a deliberate setting or stop (an `Intent`), such as a standby, began, and who made it."""

    key: str
    """The `Intent.key` of the setting or stop."""
    time: float
    """The intent has been in effect without interruption since this time."""
    is_exact: bool = False
    """Whether `time` is its beginning. Otherwise the intent may be older."""
    user: str = ""
    node: str = ""
    """Where the user ran the command."""


@ignored_when_comparing_snapshots
@stored_as(why_not_searched="unread")
class Changes(NamedTuple):
    """The recent changes and problems of a node. `now` is the time at which they were collected."""

    changes: tuple[Change, ...] = ()
    onsets: tuple[Onset, ...] = ()
    now: float = 0.0
    why_not_searched: Mapping[str, Unknown] = {}
    """Why each source, such as 'files', could not be searched for changes."""
    origins: tuple[Origin, ...] = ()

    def origin(self, intent: Intent) -> Origin | None:
        return next((origin for origin in self.origins if origin.key == intent.key), None)
