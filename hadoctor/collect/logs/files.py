"""Reads the logs in files, folders, bundles, saved facts and standard input. Each is read once, as a
stream, and nothing is unpacked to disk."""

from __future__ import annotations

import os
import re
import stat
import sys
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from io import BytesIO
from itertools import chain
from posixpath import basename, dirname

from hadoctor.collect.inputs import archive
from hadoctor.collect.inputs.archive import ArchiveEntry, UnpackBudget
from hadoctor.collect.inputs.compression import (
    MIB,
    UnpackError,
    chunks,
    decompressed_chunks,
    is_compressed,
)
from hadoctor.collect.inputs.restore_lines import peek, restored_stream
from hadoctor.collect.inputs.snapshot_secrets import without_passwords
from hadoctor.collect.logs.advice import (
    EXPORT_COMMAND,
    describe_damage,
    explain_missing_log,
    unknown_month,
)
from hadoctor.collect.logs.by_node import Logs, ScannedLog, node_names, sort_by_node
from hadoctor.collect.logs.passwords import NearbyConfigurations, is_saved_facts, masked_scan
from hadoctor.collect.logs.period import ALL_TIME, Period
from hadoctor.facts.logs.actions_in_text import (
    failed_executions,
    read_action_in_text,
    with_action_logs,
)
from hadoctor.facts.logs.catalogue import search_keys
from hadoctor.facts.logs.complaints import explain_complaint_line
from hadoctor.facts.logs.denials import AUDIT_RECORD, MAX_DENIALS, audit_records
from hadoctor.facts.logs.events import NodeLog, read_events
from hadoctor.facts.logs.executions import FAILED_RESULT
from hadoctor.facts.logs.failed_actions import ActionLog
from hadoctor.facts.logs.records import Record, read_text_log
from hadoctor.facts.logs.scan import Scanner, has_times
from hadoctor.facts.logs.timestamps import stated_zone
from hadoctor.facts.node.log import Log, RecentLog
from hadoctor.host_name import short_name
from hadoctor.source import Source
from hadoctor.util.masks import Masks

STDIN = "<stdin>"
_LOG_NAME = re.compile(
    r"(?:var\.log\.[\w.]*)?(?:messages|syslog|secure|(?:pacemaker|corosync|daemon|kern|auth|sbd|audit)\.log)"
    r"(?:[.-].*)?|(?:ha-log|cluster-log|journal)(?:\.[\w.]*)?|(?:ha|boot)\.txt"
    r"|journalctl_--no-pager(?:_--catalog)?(?:_--(?:boot|since|unit_(?:corosync|pacemaker|sbd)).*)?(?:\.tailed)?"
)
_NON_LOG_NAME = re.compile(
    r"(?:analysis|events|description)\.txt|pe-\w+-\d+.*|.*\.(?:md|html|xml|png|sig)"
)
"""Reports that quote logs, and other files that are stored next to logs."""
_CONFIGURATION_NAME = re.compile(r"cib(?:admin.*|\.xml.*)|pcs_config.*|crm_configure_show.*")
"""The files with a cluster's configuration, wherever they are in a bundle."""
_MAX_SCHEDULER_INPUTS = 5
"""How many of the scheduler's inputs are searched for passwords. A bundle may have thousands."""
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
    reader = _LogReader(period, progress)
    for path in dict.fromkeys(paths):
        reader.read(path, is_only_input=len(set(paths)) == 1)
    return _sorted_logs(reader, paths)


class ArchiveLogs:
    """Scans the logs in the archives among `paths` while a diagnosis unpacks them, so that it need not unpack
    them again for their incidents."""

    def __init__(self, paths: Sequence[str]) -> None:
        self._paths = set(paths)
        self._scanned: set[str] = set()
        self._reader = _LogReader(ALL_TIME, lambda size: None)

    def begin(self, path: str, size: int) -> Callable[[ArchiveEntry, str], None]:
        """Returns the function that takes each entry of an archive of `size` bytes, with the path of the
        nested archive around it. The function may leave content unread, and raises no error."""
        self._scanned.add(path)
        self._reader.input = path
        top = "" if len(self._paths) == 1 else f"{path}/"
        # Compressed logs have their own budget: if they exceed it, the rest of the bundle is still useful.
        budget = UnpackBudget(size)

        def scan(entry: ArchiveEntry, prefix: str) -> None:
            if not budget.exceeded and not entry.name.endswith(archive.SUFFIXES):
                with suppress(OSError, UnpackError):
                    self._reader.read_entries([entry], top + prefix, budget, 0)

        return scan

    def logs(self, paths: Sequence[str]) -> Logs:
        """Returns the same as `read_log_files`. The inputs are only read again if one is not an archive, or
        if some are left out, as their lines have taken the place of others in the scanner."""
        if set(paths) == self._paths == self._scanned:
            return _sorted_logs(self._reader, paths)
        return read_log_files(paths)


def _sorted_logs(reader: _LogReader, paths: Sequence[str]) -> Logs:
    """Returns the log of each node, after `reader` has read all `paths`."""
    now, unread = reader.now, list(reader.gaps)
    scans = reader.scanner.scans()
    masks = reader.configurations.masks(scans)
    scans = [masked_scan(scan, masks) for scan in scans]
    placed_scans = zip(scans, reader.log_places, strict=True)
    logs = [
        ScannedLog(
            scan, basename(folder), [(now, reader.zones[folder])] if folder in reader.zones else ()
        )
        for scan, (_, folder, _) in sorted(placed_scans, key=lambda log: paths.index(log[1][0]))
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
        unread.append(f"{STDIN if path == '-' else path}: {explain_missing_log(path, heads)}")
    # An input without any readable log has its explanation already.
    damage = [gap for path, gap in reader.damage if path in with_lines]
    unread[:0] = damage
    saved = without_passwords(reader.saved, masks)
    nodes = {log.node: log for log in (*saved, *node_logs.nodes)}
    if actions := list(reader.action_logs([log.scan.origin for log in logs], masks)):
        nodes = {name: with_action_logs(log, actions) for name, log in nodes.items()}
    gaps = [*unread[:_MAX_GAPS], *node_logs.gaps]
    if len(unread) > _MAX_GAPS:
        gaps.append(f"{len(unread) - _MAX_GAPS} more files could not be read")
    if not nodes and not gaps:
        gaps.append("an audit log alone shows no incident; hadoctor diagnose explains its denials")
    if nodes and not any(map(_has_known_message, nodes.values())):
        gaps.append("these logs have no known message of a cluster")
    # Each file of saved facts adds a note to the gaps, although it was read. Any gap beyond these notes means
    # that an input could not be read.
    failed = len(unread) > len(reader.saved) or node_logs.incomplete
    return Logs(
        [nodes[name] for name in sorted(nodes)],
        gaps,
        node_logs.skipped_periods,
        failed,
        reader.files,
        bool(reader.damage),
        configurations=[Source("", text) for text in reader.configurations.texts()],
    )


class _LogReader:
    """Walks through inputs, archives and folders, and passes each log to the scanner."""

    def __init__(self, period: Period, progress: Callable[[int], None]) -> None:
        self.now = time.time()
        self._period, self._progress = period, progress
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
        self._denials: dict[str, deque[Record]] = {}
        """The last denials of SELinux in audit logs, by the folder of the node."""
        self.input = ""
        """The path of the input that is being read."""

    @cached_property
    def scanner(self) -> Scanner:
        return Scanner(search_keys(), self._period.to_read(self.now, live=False), self.now)

    def read(self, path: str, *, is_only_input: bool) -> None:
        """Reads one input. If it is the only one, the names of its files need no prefix."""
        self.input, name = path, STDIN if path == "-" else path
        try:
            if os.path.isdir(path):
                prefix = "" if is_only_input else os.path.join(path, "")
                self.read_entries(archive.folder_entries(path), prefix, None, 0)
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
                    self.read_entries(archive.entries(file, budget), prefix, budget, 0)
                elif archive.is_archive(head):
                    self.read_entries(archive.tar_entries(content, budget), prefix, budget, 0)
                else:
                    modified = status.st_mtime if regular else 0
                    self._file(name, content, modified, budget, must_look_like_log=False)
        except (OSError, UnpackError) as error:
            self._failed(name, error)

    def read_entries(
        self, entries: Iterable[ArchiveEntry], prefix: str, budget: UnpackBudget | None, depth: int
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
                        self.read_entries(inner, f"{name}/", file_budget, depth + 1)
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
        elif re.match(AUDIT_RECORD, head[:400].decode("utf-8", "replace")):
            self._read_audit_log(name, content)
        elif basename(name) == "corosync.conf":
            self._read_metadata(name, next(content, b""))
            # It is listed as an empty log, so that `explain_missing_log` sees its first bytes.
            self.log_places.append((self.input, "", head[:2048]))
            self.scanner.add(name, ())
        elif not must_look_like_log or has_times(head) or unknown_month(head):
            # supportconfig puts logs and other output into one file.
            if basename(name) not in ("ha.txt", "boot.txt") and (
                damage := describe_damage(head, alterations)
            ):
                self.damage.append((self.input, f"{name}: {damage}"))
            self.log_places.append(
                (self.input, _node_folder(name, is_input=name == self.input), head[:2048])
            )
            # The name is either a path itself, or relative to the input folder, so both are recorded.
            self.files += [name, os.path.join(self.input, name)]
            kept = self._excerpts[name] = deque(maxlen=_MAX_EXCERPTS)
            self.scanner.add(name, _keeping_failures(content, kept), modified)
        elif b"<nvpair" in head:
            # Reading the rest of a CIB passes it to `self.configurations`.
            deque(content, maxlen=0)

    def _read_audit_log(self, name: str, content: Iterable[bytes]) -> None:
        """Keeps the last denials of SELinux. They show no incident, but can explain a failed action."""
        kept = self._denials.setdefault(
            _node_folder(name, is_input=False), deque(maxlen=MAX_DENIALS)
        )
        partial_line = b""
        for chunk in chain(content, [b"\n"]):
            lines, _, partial_line = (partial_line[-MIB:] + chunk).rpartition(b"\n")
            if b"avc: " in lines:
                kept += audit_records(lines.decode("utf-8", "replace"), 0, 0)
        self.files += [name, os.path.join(self.input, name)]
        if name in (self.input, STDIN):
            self.explained_inputs.add(self.input)

    def _denials_of(self, name: str, host: str) -> list[Record]:
        """Returns the denials from the node of a log. A single audit log apart from them fits all."""
        folder = _node_folder(name, is_input=False)
        if len(self._denials) == 1 and self._denials.keys().isdisjoint(
            _node_folder(other, is_input=False) for other in self._excerpts
        ):
            folder = next(iter(self._denials))
        return [record for record in self._denials.get(folder, ()) if record.host in ("", host)]

    def action_logs(self, names: Sequence[str], masks: Masks) -> Iterator[ActionLog]:
        """Yields what the logs with these names say about their last failed actions."""
        for name in dict.fromkeys(names):
            for excerpt in self._excerpts.get(name, ()):
                text = masks.passwords(excerpt.decode("utf-8", "replace"))
                # The empty search text selects every line.
                records = list(read_text_log(text, {"": 0}, self.now, 0))
                for run in failed_executions(records)[-_MAX_EXCERPTS:]:
                    host = records[run.position].host
                    own = [record for record in records if record.host in ("", host)]
                    own += self._denials_of(name, host)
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
        from hadoctor.collect.inputs.saved_facts import load_facts
        from hadoctor.collect.inputs.size_limits import SIZE_MAX
        from hadoctor.facts.serialize import LoadError

        data = bytearray()
        for chunk in content:
            data += chunk
            if len(data) > SIZE_MAX:
                raise UnpackError(f"larger than {SIZE_MAX // MIB} MiB")
        try:
            node = load_facts(bytes(data))
        except LoadError as error:
            raise UnpackError(str(error)) from error
        if isinstance(recent := node.facts.get(RecentLog), RecentLog):
            self.saved.append(recent.of_node(node.name))
            self.gaps.append(f"{name}: saved facts have only the log lines of the latest trouble")
            self.explained_inputs.add(self.input)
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
        self.explained_inputs.add(self.input)

    def _failed(self, name: str, error: OSError | UnpackError) -> None:
        why = (error.strerror or str(error)).lower() if isinstance(error, OSError) else error
        self.gaps.append(f"{name}: {why}")
        self.explained_inputs.add(self.input)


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


def _has_known_message(log: NodeLog) -> bool:
    meanings = (explain_complaint_line(record.line, log.node) for record in log.records)
    return bool(log.events) or any(meanings)
