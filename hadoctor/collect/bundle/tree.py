"""Holds the files of a bundle in memory. Links are followed only inside the tree."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from hadoctor.collect.inputs.archive import MIB
from hadoctor.collect.inputs.restore import Alteration, restored_stream
from hadoctor.collect.probe.file_history import SCHEDULER_INPUTS
from hadoctor.collect.probe.gather import BundledCommand
from hadoctor.collect.probe.tasks import TAIL_BYTES
from hadoctor.collect.probe.world import FileStat
from hadoctor.facts import Unknown
from hadoctor.facts.logs import events as log_events
from hadoctor.facts.logs.catalogue import clues
from hadoctor.facts.logs.records import LINE_MAX, Record, read_text_log

LINKS_MAX = 16


class BundleFile(NamedTuple):
    """A file in memory. `link` is the target if it is a symbolic link."""

    data: bytes = b""
    stat: FileStat | None = None
    link: str = ""


class FileTree:
    """Files in memory, by their relative paths."""

    def __init__(self, files: Mapping[str, BundleFile]) -> None:
        self.files = files
        self.paths = sorted(files)

    def below(self, folder: str) -> FileTree:
        """Returns a folder as a tree of its own."""
        prefix = f"{folder}/" if folder else ""
        return FileTree({name: self.files[prefix + name] for name in self._inside(folder)})

    def get(self, path: str) -> BundleFile | None:
        return self.files.get(self._real(path) or "")

    def text(self, path: str) -> str:
        """Returns the text of a file, or an empty string if there is no such file."""
        file = self.get(path)
        return file.data.decode("utf-8", "replace") if file else ""

    def names(self, folder: str) -> tuple[str, ...]:
        """Returns the sorted names in a folder."""
        real = self._real(folder)
        inside = () if real is None else self._inside(real)
        return tuple(sorted({path.partition("/")[0] for path in inside}))

    def _inside(self, folder: str) -> list[str]:
        """Returns the paths of all files below a folder, relative to that folder."""
        if not folder:
            return self.paths
        # The sorted paths below the folder run from `folder/` up to `folder0`, because "0" is the character
        # after "/".
        start, end = (bisect_left(self.paths, folder + mark) for mark in "/0")
        return [path[len(folder) + 1 :] for path in self.paths[start:end]]

    def _real(self, path: str) -> str | None:
        """Returns the path after following all links, or None if it leaves the tree or has too many
        links."""
        resolved: list[str] = []
        todo, links = path.split("/")[::-1], 0
        while todo:
            part = todo.pop()
            if links > LINKS_MAX or (part == ".." and not resolved):
                return None
            if part == "..":
                resolved.pop()
            elif part not in ("", "."):
                resolved.append(part)
                if link := self.files.get("/".join(resolved), BundleFile()).link:
                    links += 1
                    resolved = [] if link.startswith("/") else resolved[:-1]
                    todo += link.split("/")[::-1]
        return "/".join(resolved)


NOT_COLLECTED = Unknown("not in the bundle")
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


_IPV4 = r"\b\d{1,3}(?:\.\d{1,3}){3}"
_ADDRESS = rf"{_IPV4}|\b[0-9a-f]{{4}}:[0-9a-f]{{0,4}}:[0-9a-f:]{{0,30}}"
_WITH_LENGTH = re.compile(rf"({_ADDRESS})/\d{{1,3}}\b")
_FILES_WITH_ADDRESSES = (CONF_FILE, "etc/hosts", "var/lib/pacemaker/cib/cib.xml")


def is_cleaned(node: CollectedNode, archive_and_folder: str) -> bool:
    """Returns whether `sos clean` has processed a report. Nothing inside the report says so, but the
    replacements follow a pattern."""
    text = node.files.text("etc/hosts") + node.files.text(CONF_FILE)
    if "-obfuscated" in archive_and_folder or "obfuscateddomain" in text:
        return True
    addresses = node.output("ip_-d_address") or text
    # `sos clean` names hosts host0, host1 …, and takes the new networks from 100.0.0.0, 101.0.0.0 and so
    # on.
    return bool(re.fullmatch(r"host\d+", node.name) and re.search(r"\b10\d\.0\.\d+\.\d", addresses))


def repair_cleaned_report(node: CollectedNode) -> CollectedNode:
    """Returns the node without the prefix lengths that `sos clean` has added to addresses.

    An address that was inside a network need not be inside it after both are replaced. So the outputs of
    `ip` are dropped, and the addresses in firewall rules become a word that cannot be evaluated, which
    makes those rules uncertain."""
    outputs = {}
    for name, text in node.outputs.items():
        if re.match(r"nft|ip6?tables", name):
            outputs[name] = re.sub(
                rf"(?!0\.0\.0\.0/0|127\.)(?:{_ADDRESS})", "obfuscated", text
            )
        elif not name.startswith("ip_"):
            outputs[name] = _WITH_LENGTH.sub(r"\1", text)
    texts = {path: _WITH_LENGTH.sub(r"\1", node.files.text(path)) for path in _FILES_WITH_ADDRESSES}
    # The node's addresses are only kept if they were replaced consistently: one of them, besides the
    # loopback address, is still in corosync.conf or /etc/hosts.
    addresses = node.output("ip_-d_address") or ""
    own_addresses = set(re.findall(rf"inet6? ({_ADDRESS})/", addresses))
    if own_addresses & set(re.findall(_ADDRESS, texts[CONF_FILE] + texts["etc/hosts"])) - {
        "127.0.0.1"
    }:
        outputs["ip_-d_address"] = addresses
    files = {path: BundleFile(text.encode()) for path, text in texts.items() if text}
    # The scheduler's inputs are dropped, because they still have the real names and addresses.
    # `probe.changes.cib` would compare them with the cleaned CIB, and report the differences as changes.
    kept = {
        path: file
        for path, file in node.files.files.items()
        if not path.startswith(SCHEDULER_INPUTS[1:])
    }
    return node._replace(files=FileTree({**kept, **files}), outputs=outputs, is_obfuscated=True)


SEARCHED_MAX = 32 * MIB
"""Maximum number of bytes to search at the end of a log."""
OLDER_LINES_MAX = 2 * MIB
"""The last TAIL_BYTES of a log are kept in full. Of the part before them, selected lines are kept until they
add up to this many bytes."""
_DAEMONS = "corosync|pacemaker|sbd|crmd|pengine|stonith-ng|lrmd|chronyd|kernel|audit"
_RELEVANT = re.compile(_DAEMONS.encode())
_CLUSTER_LINE = re.compile(
    rf"{_DAEMONS}|[\w.-]+\([^ )]+\): |\S+: (?:corosync|pacemaker|sbd)\.service: "
)
"""The lines of the daemons, of resource agents, and of systemd about the daemons."""


def condense_log(content: Iterable[bytes], alterations: set[Alteration]) -> bytes:
    """Restores a log, and returns its last TAIL_BYTES in full. Of the time before, it keeps only the lines
    that mention one of `_DAEMONS` and are not of the level `info`. What was undone is added to
    `alterations`."""
    content, undone = restored_stream(content)
    alterations.update(undone)
    chunks: deque[bytes] = deque()
    size = 0
    for chunk in content:
        chunks.append(chunk)
        size += len(chunk)
        if size > SEARCHED_MAX:
            size -= len(chunks.popleft())
    data = b"".join(chunks)
    end = data.rfind(b"\n", 0, max(0, size - TAIL_BYTES)) + 1
    parts, size = [data[end:][-2 * TAIL_BYTES :]], 0
    while end and size < OLDER_LINES_MAX:
        start = data.rfind(b"\n", 0, max(0, end - MIB)) + 1
        lines = filter(_RELEVANT.search, data[start:end].splitlines(keepends=True))
        parts.append(
            b"".join(line for line in lines if b"info: " not in line and len(line) < LINE_MAX)
        )
        end, size = start, size + len(parts[-1])
    return b"".join(reversed(parts))


def logged_events(node: CollectedNode) -> list[log_events.Event]:
    """Returns the known events in all logs of a node. The logs are only searched for the messages that the
    diagnosis of a node uses, which the catalogue of log messages lists under "node"."""
    return [
        event
        for origin, text in node.logs.items()
        for event in log_events.read_events(
            origin, cluster_records(node, text, clues("node")), node.zone
        )
    ]


def cluster_records(
    node: CollectedNode, log: str, search_texts: Mapping[str, int]
) -> Iterator[Record]:
    """Yields the lines of a log that contain a search text. In a log that all programs share, such as the
    journal, the lines of unrelated programs are left out, as they are on a live node.

    `search_texts` maps each text to the number of lines before a match that are yielded too."""
    all_records = read_text_log(log, search_texts, node.collected_at, node.zone)
    return (
        record
        for record in all_records
        if not record.is_from_shared_log or _CLUSTER_LINE.match(record.line)
    )
