"""What a tool has collected on one node, in the same form for all tools."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from hadoctor.bundle.tree import Tree
from hadoctor.facts import Unknown
from hadoctor.probe.declared import Recorded

NOT_COLLECTED = Unknown("not in the bundle")
CONF_FILE = "etc/corosync/corosync.conf"
PACEMAKER_LOG = "var/log/pacemaker/pacemaker.log"
COROSYNC_LOG = "var/log/cluster/corosync.log"


class Collected(NamedTuple):
    name: str
    tool: str
    taken: float
    zone: int
    """Seconds east of UTC."""
    files: Tree
    """By their paths on the node. Only those with their original owner and mode have a `stat`."""
    outputs: Mapping[str, str]
    """By `command_name`."""
    journal: str = ""
    """Or the system log."""
    cleaned: bool = False

    def output(self, *patterns: str, having: str = "") -> str | None:
        """Of the first command that matches. `having`: a text that tells an answer from an error
        message, as exit codes are rarely recorded."""
        return next((text for one in patterns for text in self.every(one) if having in text), None)

    def every(self, pattern: str) -> Iterator[str]:
        return (text for name, text in self.outputs.items() if re.fullmatch(pattern, name))

    @property
    def logs(self) -> dict[str, str]:
        """By their origin, as findings name it."""
        found = {
            "journalctl": self.journal,
            f"/{PACEMAKER_LOG}": self.files.text(PACEMAKER_LOG),
            "corosync.log": self.files.text(COROSYNC_LOG),
        }
        return {origin: text for origin, text in found.items() if text}


def command_name(command: str) -> str:
    """The name that sos gives to the file with its output: `ip_-d_address`."""
    command = re.sub(r"^/(?:usr/)?s?bin/", "", command[:255])
    return re.sub(r"[^\w./-]+", "_", command).replace("/", ".").strip("._-")


def output_names(command: Recorded) -> tuple[str, ...]:
    """Patterns for the names under which bundles have the output."""
    return re.escape(command_name(command.line)), *command.also


def sections(text: str, heading: str) -> Iterator[tuple[str, str]]:
    """Titles and their texts. `heading` matches whole lines, with the title as its only group."""
    parts = re.split(f"(?m)^{heading}\n", text)
    return zip(parts[1::2], parts[2::2], strict=True)


def field(text: str | None, name: str) -> str:
    """The value in the first line of the form `name: value`."""
    found = re.search(rf"(?m)^[ *]{{0,40}}{name} *:(.*)", text or "")
    return found[1].strip() if found else ""
