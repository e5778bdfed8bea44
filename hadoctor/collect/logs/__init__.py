"""Where the logs come from. All sources end in the same `Logs`.

* `files` reads files, folders, bundles, saved facts and standard input; `live` asks nodes.
* `dating` gives their lines a year and a zone, and `hosts` sorts them by node.
* `period` is what `--since` and `--until` ask for, and `selection` finds the incidents in it.
"""

from __future__ import annotations

import os
import re
import stat
import sys
import time
from codecs import iterdecode
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from io import BytesIO
from itertools import chain
from pathlib import Path
from posixpath import basename, dirname
from typing import NamedTuple

from hadoctor.collect.inputs import archive
from hadoctor.collect.inputs.archive import (
    MIB,
    Budget,
    Entry,
    UnpackError,
    chunks,
    decompressed,
    is_compressed,
)
from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.logs.hosts import ALL, Log, Logs, Period, by_node, node_names
from hadoctor.collect.probe.configuration import CONF_PATH
from hadoctor.collect.probe.tasks import OldLogs, old_logs
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown
from hadoctor.facts.logs.catalogue import signs
from hadoctor.facts.logs.events import NodeLog, events
from hadoctor.facts.logs.records import Record, stated_zone
from hadoctor.facts.logs.scan import Scanner, has_times
from hadoctor.model.distributions import settings_files


def in_folder(folder: Path) -> list[NodeLog]:
    return list(in_files([str(folder)]).nodes)


# The logs in files, folders, bundles, saved facts and standard input. Each is read once, as a
# stream, and nothing is unpacked to disk.

STDIN = "<stdin>"
EXPORT = "journalctl -o short-iso-precise"
_LOG = re.compile(
    r"(?:var\.log\.[\w.]*)?(?:messages|syslog|secure|(?:pacemaker|corosync|daemon|kern|auth|sbd)\.log)"
    r"(?:[.-].*)?|(?:ha-log|cluster-log|journal)(?:\.[\w.]*)?|(?:ha|boot)\.txt"
    r"|journalctl_--no-pager(?:_--catalog)?(?:_--(?:boot|since|unit_(?:corosync|pacemaker|sbd)).*)?(?:\.tailed)?"
)
_NO_LOG = re.compile(
    r"(?:analysis|events|description)\.txt|pe-\w+-\d+.*|.*\.(?:md|html|xml|png|sig)"
)
"""Reports that quote logs, and other files next to them."""
_WITH_ZONE = re.compile(r"timedatectl.*|(?:basic-environment|ntp|systemd)\.txt")
_OF_NODE = re.compile(r"(?:^|/)(?:etc|var|usr|sos_commands|proc|sys|run)(?:/|$)")
_BELOW_NODE = re.compile(
    r"(?:^|/)(?:(?:var/log|etc|sos_commands)(?:/.*)?|logs?|pacemaker|corosync)$"
)
_SMALL = 8 * MIB
_GAPS_MAX = 10


def in_files(
    paths: Sequence[str],
    period: Period = ALL,
    progress: Callable[[int], None] = lambda size: None,
) -> Logs:
    """`progress` is told the size of each piece that is read."""
    now = time.time()
    reader = _Reader(Scanner(signs(history=True), period.to_read(now, live=False), now), progress)
    for path in dict.fromkeys(paths):
        reader.read(path, alone=len(set(paths)) == 1)
    scans = reader.scanner.scans()
    logs = [
        Log(scan, basename(folder), [(now, reader.zones[folder])] if folder in reader.zones else ())
        for scan, (_, folder, _) in zip(scans, reader.places, strict=True)
    ]
    found = by_node(logs, reader.names, now)
    read = {place[0] for scan, place in zip(scans, reader.places, strict=True) if scan.text}
    for path in (one for one in dict.fromkeys(paths) if one not in read | reader.done):
        if read and basename(path) == "corosync.conf":
            continue
        heads = (head for given, _, head in reader.places if given == path)
        reader.gaps.append(f"{STDIN if path == '-' else path}: {_no_log(path, heads)}")
    nodes = {one.node: one for one in (*reader.saved, *found.nodes)}
    gaps = [*reader.gaps[:_GAPS_MAX], *found.gaps]
    if len(reader.gaps) > _GAPS_MAX:
        gaps.append(f"{len(reader.gaps) - _GAPS_MAX} more files could not be read")
    if nodes and not any(one.events for one in nodes.values()):
        gaps.append("these logs have no known message of a cluster")
    failed = len(reader.gaps) > len(reader.saved)
    return Logs([nodes[name] for name in sorted(nodes)], gaps, found.skipped, failed, reader.files)


class _Reader:
    def __init__(self, scanner: Scanner, progress: Callable[[int], None]) -> None:
        self.scanner, self._progress = scanner, progress
        self.places: list[tuple[str, str, bytes]] = []
        """For each log: the input that has it, the folder of its node, and how it begins."""
        self.names: dict[str, str] = {}
        self.zones: dict[str, int] = {}
        self.saved: list[NodeLog] = []
        self.gaps: list[str] = []
        self.files: list[str] = []
        self.done: set[str] = set()
        """The inputs about which nothing more is to be said."""
        self._given = ""

    def read(self, path: str, *, alone: bool) -> None:
        self._given, name = path, STDIN if path == "-" else path
        try:
            if os.path.isdir(path):
                top = "" if alone else os.path.join(path, "")
                self._entries(archive.in_folder(path), top, None, 0)
                return
            # A pipe, such as <(journalctl), is read like standard input.
            with open(
                sys.stdin.fileno() if path == "-" else path, "rb", closefd=path != "-"
            ) as file:
                state, head = os.fstat(file.fileno()), file.read(MIB)
                regular = stat.S_ISREG(state.st_mode)
                if stat.S_ISCHR(state.st_mode) and path != "-":
                    raise UnpackError("not a regular file")
                budget = Budget(min(state.st_size, archive.PACKED_MAX) if regular else 100 * MIB)
                content = chain(
                    chunks(BytesIO(head).read), chunks(file.read) if len(head) == MIB else ()
                )
                top = "" if alone else f"{name}/"
                if regular and head.startswith(archive.ZIP):
                    file.seek(0)
                    self._entries(archive.entries(file, budget), top, budget, 0)
                elif archive.is_archive(head):
                    self._entries(archive.tar_entries(content, budget), top, budget, 0)
                else:
                    written = state.st_mtime if regular else 0
                    self._file(name, content, written, budget, by_content=False)
        except (OSError, UnpackError) as error:
            self._failed(name, error)

    def _entries(self, found: Iterator[Entry], top: str, budget: Budget | None, depth: int) -> None:
        """`budget`: None in a folder, where each file has its own."""
        for entry in found:
            name, base = top + entry.name, basename(entry.name)
            if entry.kind != "file" or not entry.size or len(name) > 1024:
                continue
            own = budget or Budget(min(entry.size, archive.PACKED_MAX))
            of_node = _OF_NODE.search(dirname(entry.name))
            try:
                if base.endswith(archive.SUFFIXES):
                    if not of_node and depth < 2:
                        inner = archive.tar_entries(entry.content, own)
                        self._entries(inner, f"{name}/", own, depth + 1)
                elif _LOG.fullmatch(base) and "/etc/" not in f"/{entry.name}":
                    self._file(name, entry.content, entry.modified, own, by_content=False)
                elif base == "corosync.conf" or _WITH_ZONE.fullmatch(base):
                    self._beside(name, b"".join(entry.content) if entry.size < _SMALL else b"")
                elif not of_node and entry.name.count("/") < 3 and not _NO_LOG.fullmatch(base):
                    self._file(name, entry.content, entry.modified, own, by_content=True)
            except (OSError, UnpackError) as error:
                if budget and budget.exceeded:
                    raise
                self._failed(name, error)

    def _file(
        self,
        name: str,
        packed: Iterator[bytes],
        written: float,
        budget: Budget,
        *,
        by_content: bool,
    ) -> None:
        """`by_content`: its name does not say that it is a log."""
        content = self._counted(packed, budget)
        head = next(content, b"")
        content = chain((head,), content)
        if head.startswith(b"\x28\xb5\x2f\xfd"):
            raise UnpackError("the compression method is not supported: unpack it first")
        if head.startswith((b"\xff\xfe", b"\xfe\xff")):
            content = (one.encode() for one in iterdecode(content, "utf-16", "replace"))
        if b'"hadoctor-facts' in head[:200]:
            self._saved(name, content)
        elif basename(name) == "corosync.conf":
            self._beside(name, head)
            self.places.append((self._given, "", head[:2048]))
            self.scanner.add(name, ())
        elif not by_content or has_times(head):
            self.places.append((self._given, _place(name, given=name == self._given), head[:2048]))
            self.files += [name, os.path.join(self._given, name)]
            self.scanner.add(name, content, written)

    def _counted(self, packed: Iterator[bytes], budget: Budget) -> Iterator[bytes]:
        first = next(packed, b"")
        for chunk in decompressed(chain((first,), packed)):
            if is_compressed(first):
                budget.admit(len(chunk))
            self._progress(len(chunk))
            yield chunk

    def _beside(self, name: str, data: bytes) -> None:
        if basename(name) == "corosync.conf":
            self.names.update(node_names(data))
        elif (zone := stated_zone(data.decode("utf-8", "replace"), "")) is not None:
            self.zones[_place(name, given=False)] = zone

    def _saved(self, name: str, content: Iterable[bytes]) -> None:
        from hadoctor.collect.inputs import snapshot
        from hadoctor.collect.inputs.language import SIZE_MAX
        from hadoctor.facts.node.log import Log as Fact
        from hadoctor.facts.serialize import LoadError

        data = bytearray()
        for chunk in content:
            data += chunk
            if len(data) > SIZE_MAX:
                raise UnpackError(f"larger than {SIZE_MAX // MIB} MiB")
        try:
            node = snapshot.load(bytes(data))
        except LoadError as error:
            raise UnpackError(str(error)) from error
        log = node.facts.get(Fact)
        if not isinstance(log, Fact) or not log.events:
            raise UnpackError(f"these saved facts have no log lines; give the output of '{EXPORT}'")
        # The lines are read again, as their events lack values that tell causes apart.
        lines = {
            (
                Record(event.time, event.line, event.program, event.pid, event.number),
                event.origin,
            ): 0
            for event in log.events
            if event.time
        }
        found = (
            event
            for record, origin in sorted(lines, key=lambda one: one[0].time)
            for event in events(origin, [record], 0, history=True)
        )
        self.saved.append(NodeLog(node.name.partition(".")[0], tuple(found), names=log.names))
        self.gaps.append(f"{name}: saved facts have only a few kinds of log lines")
        self.done.add(self._given)

    def _failed(self, name: str, error: OSError | UnpackError) -> None:
        why = (error.strerror or str(error)).lower() if isinstance(error, OSError) else error
        self.gaps.append(f"{name}: {why}")
        self.done.add(self._given)


def _place(name: str, *, given: bool) -> str:
    """The folder of the node that a file belongs to. A file on its own may be named after its node."""
    folder, base = _BELOW_NODE.sub("", dirname(name)), basename(name)
    if name == STDIN or _LOG.fullmatch(base) or _WITH_ZONE.fullmatch(base):
        return folder or "unnamed"
    return folder if folder and not given else base.partition(".")[0] or "unnamed"


def _no_log(path: str, heads: Iterable[bytes]) -> str:
    """What to do with an input that has no log line with a time."""
    head = next(filter(None, heads), b"")
    if os.path.isdir(path) and not head:
        return f"no log in this folder; for the files of a journal, use '{EXPORT} -D FOLDER'"
    if head.startswith(b"LPKSHHRH"):
        return f"a binary journal; give the output of '{EXPORT} --file FILE'"
    if re.search(rb"(?m)^\[ *\d+\.\d{6}\] ", head):
        return f"its times count from the boot, and have no date; give the output of '{EXPORT}'"
    if re.search(rb"(?m)^\s*(?:\w+ ?\{|<cib|<\?xml|primitive |property |node \d)", head):
        return "a configuration, not a log; use 'hadoctor check'"
    if re.search(rb"Cluster Summary|Current DC|Quorum information|Cluster name:", head):
        return "status output, not a log; give pacemaker.log, syslog or a bundle"
    return (
        f"no log line with a time; give pacemaker.log, syslog, a bundle or the output of '{EXPORT}'"
    )


# The logs of running nodes.


class Answer(NamedTuple):
    logs: OldLogs | Unknown
    names: Mapping[str, str]


def asked(period: Period, world: World) -> NodeSnapshot:
    """A node with one fact, its `Answer`. No probe runs."""
    settings = [CONF_PATH, *settings_files("pacemaker")]
    logs = world.on_node(
        old_logs, signs(history=True), settings, *period.to_read(time.time(), live=True)
    )
    conf, host = world.reads([CONF_PATH, "/proc/sys/kernel/hostname"], 1024 * 1024)
    name = "unnamed" if isinstance(host, Unknown) else host.decode("utf-8", "replace").strip()
    answer = Answer(logs, {} if isinstance(conf, Unknown) else node_names(conf))
    return NodeSnapshot(name.partition(".")[0], world.now(), {}, {Answer: answer})


def of_nodes(nodes: Mapping[str, NodeSnapshot]) -> Logs:
    """`nodes`: from `asked`, by their names."""
    logs: list[Log] = []
    failures: list[str] = []
    notes: list[str] = []
    names: dict[str, str] = {}
    for name, node in nodes.items():
        answer: Answer = node.facts[Answer]
        names.update(answer.names)
        if isinstance(answer.logs, Unknown):
            failures.append(f"{name}: not read: {answer.logs.why}")
            continue
        logs += (Log(scan, name, answer.logs.zones, live=True) for scan in answer.logs.scans)
        failures += (f"{name}: {gap}" for gap in answer.logs.gaps)
        if answer.logs.volatile:
            notes.append(f"{name}: the journal is not persistent, so it begins with the last boot")
        if not any(scan.text for scan in answer.logs.scans):
            failures.append(f"{name}: found no log line in this period")
    found = by_node(logs, names, time.time())
    return found._replace(gaps=[*failures, *notes, *found.gaps], incomplete=bool(failures))
