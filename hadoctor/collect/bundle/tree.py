"""The files and logs that a tool has collected on one node, in memory and in the same form for all
tools."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from hadoctor.collect.inputs.archive import MIB
from hadoctor.collect.probe.file_history import INPUTS
from hadoctor.collect.probe.gather import Recorded
from hadoctor.collect.probe.tasks import TAIL
from hadoctor.collect.probe.world import FileStat
from hadoctor.facts import Unknown
from hadoctor.facts.logs import events as reader
from hadoctor.facts.logs.catalogue import clues
from hadoctor.facts.logs.records import LINE_MAX, Record, in_text

# Files in memory. Links are followed only inside the tree.

LINKS_MAX = 16


class File(NamedTuple):
    data: bytes = b""
    stat: FileStat | None = None
    link: str = ""


class Tree:
    def __init__(self, files: Mapping[str, File]) -> None:
        self.files = files
        self.paths = sorted(files)

    def below(self, folder: str) -> Tree:
        """A folder as a tree of its own."""
        prefix = f"{folder}/" if folder else ""
        return Tree({name: self.files[prefix + name] for name in self._inside(folder)})

    def get(self, path: str) -> File | None:
        return self.files.get(self._real(path) or "")

    def text(self, path: str) -> str:
        """Empty if there is no such file."""
        file = self.get(path)
        return file.data.decode("utf-8", "replace") if file else ""

    def names(self, folder: str) -> tuple[str, ...]:
        real = self._real(folder)
        inside = () if real is None else self._inside(real)
        return tuple(sorted({path.partition("/")[0] for path in inside}))

    def _inside(self, folder: str) -> list[str]:
        if not folder:
            return self.paths
        # "0" sorts right after "/".
        start, end = (bisect_left(self.paths, folder + mark) for mark in "/0")
        return [path[len(folder) + 1 :] for path in self.paths[start:end]]

    def _real(self, path: str) -> str | None:
        done: list[str] = []
        todo, links = path.split("/")[::-1], 0
        while todo:
            part = todo.pop()
            if links > LINKS_MAX or (part == ".." and not done):
                return None
            if part == "..":
                done.pop()
            elif part not in ("", "."):
                done.append(part)
                if link := self.files.get("/".join(done), File()).link:
                    links += 1
                    done = [] if link.startswith("/") else done[:-1]
                    todo += link.split("/")[::-1]
        return "/".join(done)


# What a tool has collected on one node, in the same form for all tools.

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
        return next(
            (text for pattern in patterns for text in self.every(pattern) if having in text), None
        )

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
    if command.plain:
        return command.also
    return re.escape(command_name(command.line)), *command.also


def sections(text: str, heading: str) -> Iterator[tuple[str, str]]:
    """Titles and their texts. `heading` matches whole lines, with the title as its only group."""
    parts = re.split(f"(?m)^{heading}\n", text)
    return zip(parts[1::2], parts[2::2], strict=True)


# Reports in which `sos clean` has replaced names and addresses. It damages some on the way.

_IP = r"\b\d{1,3}(?:\.\d{1,3}){3}"
_ANY = rf"{_IP}|\b[0-9a-f]{{4}}:[0-9a-f]{{0,4}}:[0-9a-f:]{{0,30}}"
_WITH_LENGTH = re.compile(rf"({_ANY})/\d{{1,3}}\b")
_FILES = (CONF_FILE, "etc/hosts", "var/lib/pacemaker/cib/cib.xml")


def is_cleaned(node: Collected, label: str) -> bool:
    """Nothing inside a report says so, but the replacements follow a pattern."""
    text = node.files.text("etc/hosts") + node.files.text(CONF_FILE)
    if "-obfuscated" in label or "obfuscateddomain" in text:
        return True
    addresses = node.output("ip_-d_address") or text
    return bool(re.fullmatch(r"host\d+", node.name) and re.search(r"\b10\d\.0\.\d+\.\d", addresses))


def restored(node: Collected) -> Collected:
    """Without the prefix lengths that were added to addresses. Networks do not keep their
    relations, so routes are dropped, and firewall rules with addresses become uncertain."""
    outputs = {}
    for name, text in node.outputs.items():
        if re.match(r"nft|ip6?tables", name):
            outputs[name] = re.sub(rf"(?!0\.0\.0\.0/0|127\.)(?:{_ANY})", "obfuscated", text)
        elif not name.startswith("ip_"):
            outputs[name] = _WITH_LENGTH.sub(r"\1", text)
    texts = {path: _WITH_LENGTH.sub(r"\1", node.files.text(path)) for path in _FILES}
    addresses = node.output("ip_-d_address") or ""
    own = set(re.findall(rf"inet6? ({_ANY})/", addresses))
    if own & set(re.findall(_ANY, texts[CONF_FILE] + texts["etc/hosts"])) - {"127.0.0.1"}:
        outputs["ip_-d_address"] = addresses
    files = {path: File(text.encode()) for path, text in texts.items() if text}
    # If the scheduler's inputs are left, their real names and addresses would look like changes.
    kept = {path: one for path, one in node.files.files.items() if not path.startswith(INPUTS[1:])}
    return node._replace(files=Tree({**kept, **files}), outputs=outputs, cleaned=True)


# The logs in a bundle, which are text in several formats.

SEARCHED = 32 * MIB
OLDER = 2 * MIB
_DAEMONS = "corosync|pacemaker|sbd|crmd|pengine|stonith-ng|lrmd|chronyd|kernel|audit"
_RELEVANT = re.compile(_DAEMONS.encode())
_OURS = re.compile(rf"{_DAEMONS}|[\w.-]+\([^ )]+\): |\S+: (?:corosync|pacemaker|sbd)\.service: ")
"""The lines of the daemons, of resource agents, and of systemd about the daemons."""


def condensed(content: Iterable[bytes]) -> bytes:
    """The end of a log, and the cluster's notices from the time before."""
    last: deque[bytes] = deque()
    size = 0
    for chunk in content:
        last.append(chunk)
        size += len(chunk)
        if size > SEARCHED:
            size -= len(last.popleft())
    data = b"".join(last)
    end = data.rfind(b"\n", 0, max(0, size - TAIL)) + 1
    parts, size = [data[end:][-2 * TAIL :]], 0
    while end and size < OLDER:
        start = data.rfind(b"\n", 0, max(0, end - MIB)) + 1
        lines = filter(_RELEVANT.search, data[start:end].splitlines(keepends=True))
        parts.append(
            b"".join(line for line in lines if b"info: " not in line and len(line) < LINE_MAX)
        )
        end, size = start, size + len(parts[-1])
    return b"".join(reversed(parts))


def events(node: Collected) -> list[reader.Event]:
    return [
        event
        for origin, text in node.logs.items()
        for event in reader.events(origin, records(node, text, clues()), node.zone)
    ]


def records(node: Collected, log: str, wanted: Mapping[str, int]) -> Iterator[Record]:
    """Without the lines of other programs, which a live node is not asked for either."""
    every = in_text(log, wanted, node.taken, node.zone)
    return (one for one in every if not one.shared or _OURS.match(one.line))
