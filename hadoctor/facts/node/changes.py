"""What has changed on a node lately, and when its problems began. Only a node that shows trouble is
asked for more than the origins of its settings. All times are by its own clock."""

from __future__ import annotations

import re
from collections.abc import Mapping
from enum import Enum
from typing import NamedTuple

from hadoctor.defect import Intent
from hadoctor.facts import Unknown
from hadoctor.facts.compared import varying
from hadoctor.thing import Kind, Thing


class Sort(Enum):
    FILE = "file"
    FOLDER = "folder"
    """A file seems to have been removed."""
    CIB = "cib"
    PACKAGE = "package"
    UNIT = "unit"
    COMMAND = "command"
    BOOT = "boot"
    SETTING = "setting"
    """Of the running system: its firewall, a connection, or its clock."""


class Topic(Enum):
    COROSYNC = "corosync"
    PACEMAKER = "pacemaker"
    FIREWALL = "firewall"
    NETWORK = "network"
    STORAGE = "storage"
    HOST = "host"
    OTHER = "other"


_TOPICS = {
    Topic.COROSYNC: r"corosync|(?:lib)?knet|kronosnet|libqb",
    Topic.PACEMAKER: r"pacemaker|sbd\b|watchdog|(?:resource|fence)-agents|fence_|ocf\b|booth"
    r"|pcs$|crm\w*$|cibadmin|stonith",
    Topic.FIREWALL: r"nft(?:ables)?\b|ip6?tables|netfilter|ufw\b|firewall|shorewall|fail2ban",
    Topic.NETWORK: r"network|netplan|wicked|nmcli|if(?:up|down|config|reload)|(?:ip|tc)$|ethtool"
    r"|iproute|ipsec|swanctl|strongswan|wireguard|openvswitch|host(?:s|name(?:ctl)?)$|resolv"
    r"|nsswitch|gai\.conf",
    Topic.STORAGE: r"fstab|crypttab|lvm|multipath|iscsi|drbd|mdadm|dlm|exports|u?mount$",
    Topic.HOST: r"sysctl|modprobe|modules|udev|limits|selinux|setenforce|apparmor|fapolicyd|chrony"
    r"|ntp|timesync|timedatectl|localtime|tmpfiles|system\.conf|ld\.so\.(?:conf|preload)"
    r"|(?:passwd|group)$",
}


def topic(name: str) -> Topic:
    """Of a path, unit, package or program."""
    fitting = (
        one for one, words in _TOPICS.items() if re.search(f"(?<![a-z])(?:{words})", name.lower())
    )
    return next(fitting, Topic.OTHER)


class Change(NamedTuple):
    sort: Sort
    time: float
    text: str
    """A clause: '/etc/hosts was edited'."""
    name: str = ""
    """The path, unit or package; the version of the CIB; the command line."""
    topic: Topic = Topic.OTHER
    about: tuple[Thing, ...] = ()
    """The resources that use it; for the CIB, what was changed."""
    details: tuple[str, ...] = ()
    """The difference, without secrets."""
    applies: bool = False
    """Whether it puts earlier edits into effect, as a restart does."""

    @property
    def of_resources(self) -> bool:
        return any(one.kind is Kind.RESOURCE for one in self.about)


class Trouble(Enum):
    """Of those that a problem shows, the first one dates it: the others may follow from it."""

    COROSYNC = "corosync"
    NODE = "node"
    LINK = "link"
    PACEMAKER = "pacemaker"
    RESOURCE = "resource"
    LOG = "log"


class Onset(NamedTuple):
    trouble: Trouble
    name: str
    """Of the node, link or resource, or the kind of log message."""
    time: float
    text: str
    """A clause: 'n2 went missing'."""
    worked: float = 0.0
    """When it had last begun to work; 0 if that is not known."""


LEFT_OVER = 24 * 3600.0
"""Seconds after which a setting or a stop counts as forgotten."""


class Origin(NamedTuple):
    """When an `Intent` began, and who set it."""

    key: str
    time: float
    """It has been in effect without a break since then."""
    exact: bool = False
    """If not, it may be older."""
    user: str = ""
    node: str = ""
    """Where the user ran the command."""


@varying
class Changes(NamedTuple):
    changes: tuple[Change, ...] = ()
    onsets: tuple[Onset, ...] = ()
    now: float = 0.0
    unread: Mapping[str, Unknown] = {}
    """What could not be searched for changes, such as 'files'."""
    origins: tuple[Origin, ...] = ()

    def origin(self, intent: Intent) -> Origin | None:
        return next((origin for origin in self.origins if origin.key == intent.key), None)

    def left_over(self, intent: Intent) -> bool:
        """Returns whether it is known to be older than a day."""
        origin = self.origin(intent)
        return origin is not None and self.now - origin.time > LEFT_OVER
