"""Holds the files and command outputs that a tool has collected on one node, in the same form for all
tools."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from hadoctor.collect.bundle.tree import FileTree
from hadoctor.collect.probe.declarations import BundledCommand

CONF_FILE = "etc/corosync/corosync.conf"
PACEMAKER_LOG = "var/log/pacemaker/pacemaker.log"
COROSYNC_LOG = "var/log/cluster/corosync.log"


class CollectedNode(NamedTuple):
    """What a tool has collected on one node, in the same form for all tools. `collected_at` is the time of
    collection."""

    name: str
    tool: str
    collected_at: float
    zone: int
    """The node's time zone, in seconds east of UTC."""
    files: FileTree
    """The files by their paths on the node. Only files with their original owner and mode have a `stat`."""
    outputs: Mapping[str, str]
    """The output of each command, by the name that `command_name` gives it."""
    journal: str = ""
    """The text of the journal, or of the system log if there is no journal."""
    is_obfuscated: bool = False
    """Whether `sos clean` has replaced the names and addresses."""

    def output(self, *patterns: str, required_text: str = "") -> str | None:
        """Returns the first output whose name matches one of the patterns and that contains `required_text`.

        `required_text` distinguishes an answer from an error message, as exit codes are rarely recorded."""
        return next(
            (
                text
                for pattern in patterns
                for text in self.all_outputs(pattern)
                if required_text in text
            ),
            None,
        )

    def all_outputs(self, pattern: str) -> Iterator[str]:
        """Yields all outputs whose name matches the pattern."""
        return (text for name, text in self.outputs.items() if re.fullmatch(pattern, name))

    @property
    def logs(self) -> dict[str, str]:
        """Returns the text of each log, by the name under which findings cite that log."""
        texts = {
            "journalctl": self.journal,
            f"/{PACEMAKER_LOG}": self.files.text(PACEMAKER_LOG),
            "corosync.log": self.files.text(COROSYNC_LOG),
        }
        return {origin: text for origin, text in texts.items() if text}


def command_name(command: str) -> str:
    """Returns the name that sos gives to the file with a command's output, e.g. `ip_-d_address`."""
    command = re.sub(r"^/(?:usr/)?s?bin/", "", command[:255])
    return re.sub(r"[^\w./-]+", "_", command).replace("/", ".").strip("._-")


def output_names(command: BundledCommand) -> tuple[str, ...]:
    """Returns patterns for the names under which bundles have a command's output. If they only have the
    program's plain text, the name that follows from the command line does not apply."""
    if command.is_plain_text:
        return command.other_names
    return re.escape(command_name(command.line)), *command.other_names


def sections(text: str, heading: str) -> Iterator[tuple[str, str]]:
    """Returns the title and text of each section. `heading` is a pattern for whole lines, with the title as
    its only group."""
    parts = re.split(f"(?m)^{heading}\n", text)
    return zip(parts[1::2], parts[2::2], strict=True)
