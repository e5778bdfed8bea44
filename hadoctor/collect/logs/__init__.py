"""Reads logs from files, folders, bundles, saved facts, standard input and running nodes.

* `files` and `live` are the two sources. Each gives a `Logs`.
* `dating` gives the lines their years and time zones, and `by_node` sorts them and turns them into
  events.
* `passwords` masks the secrets in them, and `advice` explains why an input is no readable log.
* `period` parses `--since` and `--until`."""

from __future__ import annotations

import os
import re
import stat
import sys
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from io import BytesIO
from itertools import chain
from pathlib import Path
from posixpath import basename, dirname
from typing import NamedTuple

from hadoctor.collect.inputs import archive
from hadoctor.collect.inputs.archive import (
    MIB,
    ArchiveEntry,
    UnpackBudget,
    UnpackError,
    chunks,
    decompressed_chunks,
    is_compressed,
)
from hadoctor.collect.inputs.restore import Alteration, count_log_lines, peek, restored_stream
from hadoctor.collect.inputs.snapshot import NodeSnapshot, configuration_masks, without_passwords
from hadoctor.collect.logs.hosts import ALL_TIME, Logs, Period, ScannedLog, node_names, sort_by_node
from hadoctor.collect.probe.configuration import CIB_PATH, CONF_PATH
from hadoctor.collect.probe.tasks import OldLogs, read_old_logs
from hadoctor.collect.probe.world import DirectWorld, World
from hadoctor.facts import Unknown
from hadoctor.facts.logs.catalogue import search_keys
from hadoctor.facts.logs.events import (
    NodeLog,
    failed_executions,
    find_complaints,
    is_unrecognised_error,
    read_action_in_text,
    read_events,
    with_action_logs,
)
from hadoctor.facts.logs.failures import FAILED_RESULT, ActionLog, FailedAction
from hadoctor.facts.logs.records import (
    MONTH,
    Record,
    line_time,
    parse_stamp,
    read_text_log,
    stated_zone,
)
from hadoctor.facts.logs.scan import Scan, Scanner, has_times
from hadoctor.facts.node.log import Log, RecentLog
from hadoctor.host_name import short_name
from hadoctor.model.distributions import settings_files
from hadoctor.util.secrets import Masks, mentions_secret


def read_log_folder(folder: Path) -> list[NodeLog]:
    """Returns the log of each node in a folder."""
    return list(read_log_files([str(folder)]).nodes)


STDIN = "<stdin>"
EXPORT_COMMAND = "journalctl -o short-iso-precise"
_LOG_NAME = re.compile(
    r"(?:var\.log\.[\w.]*)?(?:messages|syslog|secure|(?:pacemaker|corosync|daemon|kern|auth|sbd)\.log)"
    r"(?:[.-].*)?|(?:ha-log|cluster-log|journal)(?:\.[\w.]*)?|(?:ha|boot)\.txt"
    r"|journalctl_--no-pager(?:_--catalog)?(?:_--(?:boot|since|unit_(?:corosync|pacemaker|sbd)).*)?(?:\.tailed)?"
)
_NON_LOG_NAME = re.compile(
    r"(?:analysis|events|description)\.txt|pe-\w+-\d+.*|.*\.(?:md|html|xml|png|sig)"
)
"""Reports that quote logs, and other files that are stored next to logs."""
_CONFIGURATION_NAME = re.compile(r"cib(?:admin.*|\.xml.*)|pcs_config.*|crm_configure_show.*")
"""The files with a cluster's configuration, wherever they are in a bundle."""
_XML_LINE = re.compile(rb"\n[ \t]*(<[^<>]*>[^\n]*)")
_SHELL_CONFIGURATION = re.compile(rb"primitive |Attributes:|pcs [^\n]{0,80}(?:create|update) ")
"""A sign of resource parameters in the notation of crmsh or pcs."""
_MAX_SCHEDULER_INPUTS = 5
"""How many of the scheduler's inputs are searched for passwords. A bundle may have thousands."""
MAX_CONFIGURATION_SIZE = 64 * MIB
_TIME_ZONE_FILE = re.compile(r"timedatectl.*|(?:basic-environment|ntp|systemd)\.txt")
"""The files of a support bundle that may state the node's time zone."""
_SYSTEM_FOLDER = re.compile(r"(?:^|/)(?:etc|var|usr|sos_commands|proc|sys|run)(?:/|$)")
"""Matches a path inside the copy of a node's file system, or of an sos report's command output."""
_NODE_SUBFOLDER = re.compile(
    r"(?:^|/)(?:(?:var/log|etc|sos_commands)(?:/.*)?|logs?|pacemaker|corosync)$"
)
"""The end of a path that lies below the folder of its node, such as `/var/log/pacemaker`."""
_MAX_METADATA_SIZE = 8 * MIB
_MAX_GAPS = 10
"""At most this many messages about unreadable inputs ("gaps") are listed."""
_MAX_EXCERPTS, _EXCERPT_BYTES = 4, 64 * 1024
"""How many excerpts around failed actions are kept of each log, and how many bytes on each side."""
_MAX_RESULTS = 200
"""How many of Pacemaker's `Result of …` lines at the end of a chunk are searched for a failed action."""


def read_log_files(
    paths: Sequence[str],
    period: Period = ALL_TIME,
    progress: Callable[[int], None] = lambda size: None,
) -> Logs:
    """Reads the logs at `paths`. `progress` is called with the size of each chunk that is read."""
    now = time.time()
    reader = _LogReader(Scanner(search_keys(), period.to_read(now, live=False), now), progress)
    for path in dict.fromkeys(paths):
        reader.read(path, is_only_input=len(set(paths)) == 1)
    masks = reader.configurations.masks()
    scans = [masked_scan(scan, masks) for scan in reader.scanner.scans()]
    logs = [
        ScannedLog(
            scan, basename(folder), [(now, reader.zones[folder])] if folder in reader.zones else ()
        )
        for scan, (_, folder, _) in zip(scans, reader.log_places, strict=True)
    ]
    node_logs = sort_by_node(logs, reader.names, now)
    # The inputs that have a log with at least one dated line. Every other input gets an explanation.
    with_lines = {
        place[0] for scan, place in zip(scans, reader.log_places, strict=True) if scan.text
    }
    for path in (
        path for path in dict.fromkeys(paths) if path not in with_lines | reader.explained_inputs
    ):
        if with_lines and basename(path) == "corosync.conf":
            continue
        heads = (head for input_path, _, head in reader.log_places if input_path == path)
        reader.gaps.append(f"{STDIN if path == '-' else path}: {explain_missing_log(path, heads)}")
    # An input without any readable log has its explanation already.
    damage = [gap for path, gap in reader.damage if path in with_lines]
    reader.gaps[:0] = damage
    saved = without_passwords(reader.saved, masks)
    nodes = {log.node: log for log in (*saved, *node_logs.nodes)}
    if actions := list(reader.action_logs(now, masks)):
        nodes = {name: with_action_logs(log, actions) for name, log in nodes.items()}
    gaps = [*reader.gaps[:_MAX_GAPS], *node_logs.gaps]
    if len(reader.gaps) > _MAX_GAPS:
        gaps.append(f"{len(reader.gaps) - _MAX_GAPS} more files could not be read")
    if nodes and not any(log.events for log in nodes.values()):
        gaps.append("these logs have no known message of a cluster")
    # Each file of saved facts adds a note to the gaps, although it was read. Any gap beyond these notes means
    # that an input could not be read.
    failed = len(reader.gaps) > len(reader.saved)
    return Logs(
        [nodes[name] for name in sorted(nodes)],
        gaps,
        node_logs.skipped_periods,
        failed,
        reader.files,
        bool(reader.damage),
    )


def masked_scan(scan: Scan, masks: Masks) -> Scan:
    """Returns a scan without the known passwords, before any of its lines is shortened or split up."""
    if not masks.in_messages:
        return scan
    # The line number and the mark stay, as a password may be a number.
    text = re.sub(
        r"(?m)^(\d+.)(.*)",
        lambda line: line[1] + masks.passwords(line[2]),
        scan.text.decode("utf-8", "replace"),
    )
    return scan._replace(text=text.encode())


def is_saved_facts(head: bytes) -> bool:
    return b'"hadoctor-facts' in head[:200]


class NearbyConfigurations:
    """The configurations next to the logs, or pasted among them. An agent may have logged their passwords."""

    def __init__(self) -> None:
        self._xml_lines: dict[bytes, None] = {}
        """The distinct lines of all CIBs, in order. The copies of a CIB share nearly all of them."""
        self._shell_texts: set[bytes] = set()
        self._size = 0

    def collecting(self, content: Iterable[bytes]) -> Iterator[bytes]:
        """Yields the chunks of a file, and keeps the configurations in them."""
        last_line, is_saved = b"\n", False
        for number, chunk in enumerate(content):
            is_saved = is_saved if number else is_saved_facts(chunk)
            if b"<nvpair" in chunk or b"<nvpair" in last_line:
                self._add_xml(last_line + chunk)
            # Telling crm and pcs text from a log is too slow for the whole of a large file. Saved facts
            # are JSON, in which no line is such text.
            if number < 2 and not is_saved and _SHELL_CONFIGURATION.search(chunk):
                self._add_shell_text(chunk)
            end = chunk.rfind(b"\n")
            last_line = chunk[end:] if end >= 0 else b"\n<>" + (last_line + chunk)[-4096:]
            yield chunk

    def _add_xml(self, data: bytes) -> None:
        for line in _XML_LINE.findall(data):
            if line not in self._xml_lines and self._size < MAX_CONFIGURATION_SIZE:
                self._xml_lines[line] = None
                self._size += len(line)

    def _add_shell_text(self, data: bytes) -> None:
        # The log lines are left out first, as splitting them into parts is slow.
        lines = (line for line in data.split(b"\n") if not re.match(rb".{0,40}\d:\d\d:\d\d", line))
        text = b"\n".join(lines)
        if self._size < MAX_CONFIGURATION_SIZE and (b"://" in text or mentions_secret(text)):
            from hadoctor.collect.pasted.part import plain_lines
            from hadoctor.collect.pasted.split import split

            self._size += len(text)
            self._shell_texts.update(
                part.text.encode(errors="replace")
                for reader, part in split(plain_lines(text))
                if reader.config_notation
            )

    def masks(self) -> Masks:
        return configuration_masks([b"\n".join(self._xml_lines), *self._shell_texts])


class _LogReader:
    """Walks through inputs, archives and folders, and passes each log to the scanner."""

    def __init__(self, scanner: Scanner, progress: Callable[[int], None]) -> None:
        self.scanner, self._progress = scanner, progress
        self.log_places: list[tuple[str, str, bytes]] = []
        """For each log: the input that contains it, the folder of its node, and its first bytes."""
        self.names: dict[str, str] = {}
        """The node names by node ID, from every corosync.conf that was found."""
        self.zones: dict[str, int] = {}
        """The UTC offset in seconds, by the folder of the node."""
        self.saved: list[NodeLog] = []
        """The logs that come from files of saved facts, and so bypass the scanner."""
        self.gaps: list[str] = []
        """Messages about what could not be read."""
        self.damage: list[tuple[str, str]] = []
        """For each log that has lost text or times: the input that contains it, and a message."""
        self.files: list[str] = []
        """The possible paths of the logs that were read, so that `--output` does not overwrite one."""
        self.explained_inputs: set[str] = set()
        """The inputs that already have a message in `gaps`."""
        self.configurations = NearbyConfigurations()
        self._scheduler_inputs = 0
        self._excerpts: dict[str, deque[bytes]] = {}
        """The text around the last failed actions, by the name of the log."""
        self._input = ""
        """The path of the input that is being read."""

    def read(self, path: str, *, is_only_input: bool) -> None:
        """Reads one input. If it is the only one, the names of its files need no prefix."""
        self._input, name = path, STDIN if path == "-" else path
        try:
            if os.path.isdir(path):
                prefix = "" if is_only_input else os.path.join(path, "")
                self._entries(archive.folder_entries(path), prefix, None, 0)
                return
            # A pipe, such as <(journalctl), is read like standard input.
            with open(
                sys.stdin.fileno() if path == "-" else path, "rb", closefd=path != "-"
            ) as file:
                status, head = os.fstat(file.fileno()), file.read(MIB)
                regular = stat.S_ISREG(status.st_mode)
                if stat.S_ISCHR(status.st_mode) and path != "-":
                    raise UnpackError("not a regular file")
                # The budget limits unpacking by the packed size. A pipe has no size, so a fixed one is
                # assumed.
                budget = UnpackBudget(
                    min(status.st_size, archive.PACKED_MAX) if regular else 100 * MIB
                )
                content = chain(
                    chunks(BytesIO(head).read), chunks(file.read) if len(head) == MIB else ()
                )
                prefix = "" if is_only_input else f"{name}/"
                if regular and head.startswith(archive.ZIP_MAGIC):
                    file.seek(0)
                    self._entries(archive.entries(file, budget), prefix, budget, 0)
                elif archive.is_archive(head):
                    self._entries(archive.tar_entries(content, budget), prefix, budget, 0)
                else:
                    modified = status.st_mtime if regular else 0
                    self._file(name, content, modified, budget, must_look_like_log=False)
        except (OSError, UnpackError) as error:
            self._failed(name, error)

    def _entries(
        self, entries: Iterator[ArchiveEntry], prefix: str, budget: UnpackBudget | None, depth: int
    ) -> None:
        """Reads the entries of an archive or folder.

        `budget` is None in a folder, where each file has its own. `depth` counts the nested archives around
        the entries."""
        for entry in entries:
            name, base = prefix + entry.name, basename(entry.name)
            if entry.kind != "file" or not entry.size or len(name) > 1024:
                continue
            file_budget = budget or UnpackBudget(min(entry.size, archive.PACKED_MAX))
            in_node_tree = _SYSTEM_FOLDER.search(dirname(entry.name))
            try:
                if base.endswith(archive.SUFFIXES):
                    if not in_node_tree and depth < 2:
                        inner = archive.tar_entries(entry.content, file_budget)
                        self._entries(inner, f"{name}/", file_budget, depth + 1)
                elif _LOG_NAME.fullmatch(base) and "/etc/" not in f"/{entry.name}":
                    self._file(
                        name, entry.content, entry.modified, file_budget, must_look_like_log=False
                    )
                elif base == "corosync.conf" or _TIME_ZONE_FILE.fullmatch(base):
                    self._read_metadata(
                        name, b"".join(entry.content) if entry.size < _MAX_METADATA_SIZE else b""
                    )
                elif self._is_configuration(base, in_node_tree=bool(in_node_tree)):
                    content = restored_stream(self._counted(entry.content, file_budget))[0]
                    deque(self.configurations.collecting(content), maxlen=0)
                # Near the top of the input, a log may have any name, so the content decides.
                elif (
                    not in_node_tree
                    and entry.name.count("/") < 3
                    and not _NON_LOG_NAME.fullmatch(base)
                ):
                    self._file(
                        name, entry.content, entry.modified, file_budget, must_look_like_log=True
                    )
            except (OSError, UnpackError) as error:
                if budget and budget.exceeded:
                    raise
                self._failed(name, error)

    def _is_configuration(self, base: str, *, in_node_tree: bool) -> bool:
        """Returns whether the file with this base name is to be searched for passwords, and not for logs."""
        if re.fullmatch(r"pe-\w+-\d+(?:\.bz2)?", base):
            self._scheduler_inputs += 1
            return self._scheduler_inputs <= _MAX_SCHEDULER_INPUTS
        return bool(_CONFIGURATION_NAME.fullmatch(base)) or (
            base.endswith(".xml") and not in_node_tree
        )

    def _file(
        self,
        name: str,
        packed: Iterator[bytes],
        modified: float,
        budget: UnpackBudget,
        *,
        must_look_like_log: bool,
    ) -> None:
        """Reads one file. It `must_look_like_log` if its name does not identify it as one."""
        content, alterations = restored_stream(self._counted(packed, budget))
        head, content = peek(self.configurations.collecting(content))
        # The magic number of zstd.
        if head.startswith(b"\x28\xb5\x2f\xfd"):
            raise UnpackError("the compression method is not supported: unpack it first")
        if is_saved_facts(head):
            self._read_saved_facts(name, content)
        elif basename(name) == "corosync.conf":
            self._read_metadata(name, next(content, b""))
            # It is listed as an empty log, so that `explain_missing_log` sees its first bytes.
            self.log_places.append((self._input, "", head[:2048]))
            self.scanner.add(name, ())
        elif not must_look_like_log or has_times(head) or unknown_month(head):
            # supportconfig puts logs and other output into one file.
            if basename(name) not in ("ha.txt", "boot.txt") and (
                damage := describe_damage(head, alterations)
            ):
                self.damage.append((self._input, f"{name}: {damage}"))
            self.log_places.append(
                (self._input, _node_folder(name, is_input=name == self._input), head[:2048])
            )
            # The name is either a path itself, or relative to the input folder, so both are recorded.
            self.files += [name, os.path.join(self._input, name)]
            kept = self._excerpts[name] = deque(maxlen=_MAX_EXCERPTS)
            self.scanner.add(name, _keeping_failures(content, kept), modified)
        elif b"<nvpair" in head:
            # Reading the rest of a CIB passes it to `self.configurations`.
            deque(content, maxlen=0)

    def action_logs(self, now: float, masks: Masks) -> Iterator[ActionLog]:
        """Yields what the logs say about their last failed actions."""
        for name, excerpts in self._excerpts.items():
            for excerpt in excerpts:
                text = masks.passwords(excerpt.decode("utf-8", "replace"))
                # The empty search text selects every line.
                records = list(read_text_log(text, {"": 0}, now, 0))
                for run in failed_executions(records)[-_MAX_EXCERPTS:]:
                    host = records[run.position].host
                    own = [record for record in records if record.host in ("", host)]
                    yield read_action_in_text(run.action(), name, own)

    def _counted(self, packed: Iterator[bytes], budget: UnpackBudget) -> Iterator[bytes]:
        """Yields the decompressed chunks, and counts them against the budget and as progress."""
        head = next(packed, b"")
        for chunk in decompressed_chunks(chain((head,), packed)):
            if is_compressed(head):
                budget.admit(len(chunk))
            self._progress(len(chunk))
            yield chunk

    def _read_metadata(self, name: str, data: bytes) -> None:
        """Reads the node names from a corosync.conf, or the time zone from another file next to the
        logs."""
        if basename(name) == "corosync.conf":
            self.names.update(node_names(data))
        elif (zone := stated_zone(data.decode("utf-8", "replace"), "")) is not None:
            self.zones[_node_folder(name, is_input=False)] = zone

    def _read_saved_facts(self, name: str, content: Iterable[bytes]) -> None:
        """Reads the log lines in a file of saved facts."""
        from hadoctor.collect.inputs import snapshot
        from hadoctor.collect.inputs.language import SIZE_MAX
        from hadoctor.facts.serialize import LoadError

        data = bytearray()
        for chunk in content:
            data += chunk
            if len(data) > SIZE_MAX:
                raise UnpackError(f"larger than {SIZE_MAX // MIB} MiB")
        try:
            node = snapshot.load_facts(bytes(data))
        except LoadError as error:
            raise UnpackError(str(error)) from error
        if isinstance(recent := node.facts.get(RecentLog), RecentLog):
            self.saved.append(recent.of_node(node.name))
            self.gaps.append(f"{name}: saved facts have only the log lines of the latest trouble")
            self.explained_inputs.add(self._input)
            return
        log = node.facts.get(Log)
        if not isinstance(log, Log) or not log.events:
            raise UnpackError(
                f"these saved facts have no log lines; give the output of '{EXPORT_COMMAND}'"
            )
        # The saved events were parsed without `history=True`, and so lack the values by which `hadoctor
        # history` tells causes apart. Their lines are therefore parsed again. The dictionary is an ordered
        # set: one line can have several events.
        lines = {
            (
                Record(event.time, event.line, event.program, event.pid, event.line_number),
                event.origin,
            ): 0
            for event in log.events
            if event.time
        }
        reparsed = (
            event
            for record, origin in sorted(lines, key=lambda line: line[0].time)
            for event in read_events(origin, [record], 0, history=True)
        )
        self.saved.append(NodeLog(short_name(node.name), tuple(reparsed), names=log.names))
        self.gaps.append(f"{name}: saved facts have only a few kinds of log lines")
        self.explained_inputs.add(self._input)

    def _failed(self, name: str, error: OSError | UnpackError) -> None:
        why = (error.strerror or str(error)).lower() if isinstance(error, OSError) else error
        self.gaps.append(f"{name}: {why}")
        self.explained_inputs.add(self._input)


def _keeping_failures(content: Iterator[bytes], excerpts: deque[bytes]) -> Iterator[bytes]:
    """Yields the chunks of a log, and adds the text around the last failed action in each chunk to
    `excerpts`. The scanner keeps only the lines of the cluster, but the lines of the failed service may
    explain the failure."""
    for chunk in content:
        at = chunk.rfind(b"Result of ")
        for _ in range(_MAX_RESULTS):
            if at < 0 or FAILED_RESULT.match(chunk, at):
                break
            at = chunk.rfind(b"Result of ", 0, at)
        if at >= 0 and FAILED_RESULT.match(chunk, at):
            excerpts.append(chunk[max(at - _EXCERPT_BYTES, 0) : at + _EXCERPT_BYTES])
        yield chunk


def _node_folder(name: str, *, is_input: bool) -> str:
    """Returns the folder of the node that a file belongs to.

    `is_input` means that the user named the file itself. Such a file may be named after its node."""
    folder, base = _NODE_SUBFOLDER.sub("", dirname(name)), basename(name)
    if name == STDIN or _LOG_NAME.fullmatch(base) or _TIME_ZONE_FILE.fullmatch(base):
        return folder or "unnamed"
    return folder if folder and not is_input else base.partition(".")[0] or "unnamed"


def describe_damage(head: bytes, alterations: Sequence[Alteration]) -> str:
    """Returns why messages of a log may be missed, and what to do; empty if all of it can be read."""
    remedy = f"give the original file, or the output of '{EXPORT_COMMAND}'"
    if Alteration.CUT in alterations:
        return Alteration.CUT.value
    if re.search(rb"(?m)^(?: {4})?MESSAGE=", head) and re.search(rb"(?m)^(?: {4})?_BOOT_ID=", head):
        return f"journalctl's modes 'verbose' and 'export' are not read; {remedy}"
    if month := unknown_month(head):
        return f"unknown month {month!r}; give the output of '{EXPORT_COMMAND}'"
    timed, untimed = count_log_lines(head)
    if len(untimed) >= 3 and 4 * len(untimed) > timed:
        return f"many lines have no readable time, or are wrapped; {remedy}"
    if not has_times(head) and not timed and re.search(rb"(?m)\[\d+\]: |^\[ *\d+\.\d{6}\] ", head):
        return f"no log line with a date and a time; {remedy}"
    return ""


def unknown_month(head: bytes) -> str:
    """Returns the first name of a month in a log that `parse_stamp` does not know; empty if there is none."""
    stamps = re.finditer(
        rf"(?m)^({MONTH}|[^\s\d!-~]{{1,12}})\.? {{1,5}}\d\d? [0-2]\d:\d\d:\d\d(?= \S+ \S+[:\]] )",
        head.decode("utf-8", "replace"),
    )
    return next((stamp[1] for stamp in stamps if not parse_stamp(stamp[0])), "")


def explain_missing_log(path: str, heads: Iterable[bytes]) -> str:
    """Returns advice for an input that has no log line with a time."""
    head = next(filter(None, heads), b"")
    if os.path.isdir(path) and not head:
        return (
            f"no log in this folder; for the files of a journal, use '{EXPORT_COMMAND} -D FOLDER'"
        )
    # The magic number of systemd's journal files.
    if head.startswith(b"LPKSHHRH"):
        return f"a binary journal; give the output of '{EXPORT_COMMAND} --file FILE'"
    if re.search(rb"(?m)^\[ *\d+\.\d{6}\] ", head):
        return f"its times count from the boot, and have no date; give the output of '{EXPORT_COMMAND}'"
    if re.search(rb"(?m)^\s*(?:\w+ ?\{|<cib|<\?xml|primitive |property |node \d)", head):
        return "a configuration, not a log; use 'hadoctor check'"
    if re.search(rb"Cluster Summary|Current DC|Quorum information|Cluster name:", head):
        return "status output, not a log; give pacemaker.log, syslog or a bundle"
    if unknown_month(head):
        return describe_damage(head, ())
    return (
        f"no log line with a time; give pacemaker.log, syslog, a bundle"
        f" or the output of '{EXPORT_COMMAND}'"
    )


class LiveLogs(NamedTuple):
    """The logs of a running node, and the node names in its corosync.conf by node ID."""

    logs: OldLogs | Unknown
    names: Mapping[str, str]
    actions: tuple[ActionLog, ...] = ()
    """What the node and its services have logged about the latest failed actions."""


def fetch_logs(period: Period, world: World) -> NodeSnapshot:
    """Fetches the logs of a running node, as a snapshot with `LiveLogs` as its only fact. No probe runs."""
    return _fetch_logs(world, *period.to_read(time.time(), live=True))


def _fetch_logs(world: World, since: float, until: float) -> NodeSnapshot:
    settings = [CONF_PATH, *settings_files("pacemaker")]
    logs = world.on_node(read_old_logs, search_keys(), settings, since, until)
    conf, host = world.reads([CONF_PATH, "/proc/sys/kernel/hostname"], 1024 * 1024)
    name = "unnamed" if isinstance(host, Unknown) else host.decode("utf-8", "replace").strip()
    names = {} if isinstance(conf, Unknown) else node_names(conf)
    answer = LiveLogs(logs, names)
    if not isinstance(logs, Unknown):
        # Another node has masked its answers already.
        cib = (
            world.read(CIB_PATH, MAX_CONFIGURATION_SIZE) if isinstance(world, DirectWorld) else b""
        )
        masks = configuration_masks([] if isinstance(cib, Unknown) else [cib])
        logs = logs._replace(scans=tuple(masked_scan(scan, masks) for scan in logs.scans))
        answer = LiveLogs(logs, names, without_passwords(_read_actions(world, logs), masks))
    return NodeSnapshot(short_name(name), world.now(), {}, {LiveLogs: answer})


def _read_actions(world: World, logs: OldLogs) -> tuple[ActionLog, ...]:
    """Asks a node about the latest actions that its logs show to have failed."""
    zone, now = logs.zones[-1][1] if logs.zones else 0, world.now()
    failed: dict[tuple[int, str, str], tuple[FailedAction, str]] = {}
    for scan in logs.scans:
        results = [line for line in scan.text.split(b"\n") if FAILED_RESULT.search(line)]
        # Each line of a scan begins with its line number and one character that says why it was kept. Both
        # are removed.
        for line in (
            line.decode("utf-8", "replace").lstrip("0123456789")[1:] for line in results[-50:]
        ):
            for run in failed_executions([Record(line_time(line, now, zone), line)]):
                failed[int(run.ended), run.resource, run.task] = run.action(), line[:40]
    if not failed:
        return ()
    from hadoctor.collect.probe.log import read_actions

    return read_actions(world, [failed[key] for key in sorted(failed, reverse=True)])


def join_live_logs(nodes: Mapping[str, NodeSnapshot]) -> Logs:
    """Joins the logs of running nodes. `nodes` maps node names to the results of `fetch_logs`."""
    logs: list[ScannedLog] = []
    failures: list[str] = []
    notes: list[str] = []
    names: dict[str, str] = {}
    for name, node in nodes.items():
        answer: LiveLogs = node.facts[LiveLogs]
        names.update(answer.names)
        if isinstance(answer.logs, Unknown):
            failures.append(f"{name}: not read: {answer.logs.why}")
            continue
        logs += (ScannedLog(scan, name, answer.logs.zones, live=True) for scan in answer.logs.scans)
        failures += (f"{name}: {gap}" for gap in answer.logs.gaps)
        if answer.logs.volatile:
            notes.append(f"{name}: the journal is not persistent, so it begins with the last boot")
        if not any(scan.text for scan in answer.logs.scans):
            failures.append(f"{name}: found no log line in this period")
    node_logs = sort_by_node(logs, names, time.time())
    actions = [action for node in nodes.values() for action in node.facts[LiveLogs].actions]
    return node_logs._replace(
        nodes=[with_action_logs(log, actions) for log in node_logs.nodes],
        gaps=[*failures, *notes, *node_logs.gaps],
        incomplete=bool(failures),
    )


MAX_RECENT_EVENTS = 5000


def read_recent_log(since: float, world: World) -> RecentLog | Unknown:
    """Returns the events in the logs of a running node from the time `since` on."""
    node = _fetch_logs(world, since, 0)
    logs = join_live_logs({node.name: node})
    # A central syslog may have the lines of other nodes, too.
    log = max(logs.nodes, key=lambda log: (log.node == node.name, len(log.events)), default=None)
    if log is None:
        return Unknown("; ".join(logs.gaps))
    events = log.events[-MAX_RECENT_EVENTS:]
    has_gaps = logs.incomplete or logs.skipped_periods or events != log.events
    # The events may also be incomplete if the log has an error message that the catalogue does not know.
    complete = not has_gaps and not any(map(is_unrecognised_error, find_complaints(log.records)))
    return RecentLog(events, log.covered_periods, log.zone, log.names, complete)
