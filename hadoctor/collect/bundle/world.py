"""A node in a bundle as a `World`. What was not collected is unknown, never missing.

If a bundle has no ready-made output for a query, such as the route to one peer, the answer is derived from
the outputs that it has."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from typing import Any, TypeVar

from hadoctor.collect.bundle.collected_node import (
    CollectedNode,
    command_name,
    output_names,
    sections,
)
from hadoctor.collect.bundle.host import memory, mounts, package_version_lines, processes, spaces
from hadoctor.collect.bundle.logs import cluster_records
from hadoctor.collect.bundle.network import addresses_json, answer_route_get
from hadoctor.collect.bundle.units import RecordedUnits
from hadoctor.collect.inputs.compression import UnpackError, decompressed_chunks
from hadoctor.collect.probe.commands import field_value
from hadoctor.collect.probe.declarations import BundledCommand, declared
from hadoctor.collect.probe.files.capacity import mount_of
from hadoctor.collect.probe.tasks.recent_logs import LogExcerpt, read_journal
from hadoctor.collect.probe.tasks.resolver import timed_resolve
from hadoctor.collect.probe.world import (
    COMMAND_TIMEOUT,
    SIZE_MAX,
    CommandResult,
    DirectWorld,
    FileStat,
    Mounts,
    PlainOutput,
    ProcessInfo,
    Space,
)
from hadoctor.facts import Unknown
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.logs.events import Event
from hadoctor.facts.node.gaps import NOT_COLLECTED
from hadoctor.source import Source

T = TypeVar("T")
_PACKAGE_BY_PROGRAM = {"/usr/sbin/pacemakerd": "pacemaker", "/usr/sbin/pcs": "pcs"}


class BundleWorld(DirectWorld):
    """Answers the queries of probes from the data that was collected on one node."""

    root = True
    answers_instantly = True
    """No query waits for a program or the network."""

    def __init__(self, node: CollectedNode, events: Sequence[Event]) -> None:
        self._node = node
        self.units = RecordedUnits(node)
        # If ps shows no start time, the log provides it: the event for the start of corosync or pacemakerd
        # has the name of that process as its kind.
        starts = {event.kind: event.time for event in sorted(events, key=lambda event: event.time)}
        self._processes = sorted(
            (
                process._replace(started=process.started or starts.get(process.name))
                for process in list(processes(node)) or self.units.processes()
            ),
            key=lambda process: process.pid,
        )
        self._spaces = spaces(node)
        types = {path: kind for path, (kind, _) in mounts(node).items()}
        self._mounts = Mounts({**dict.fromkeys(self._spaces, ""), **types})
        self._hosts = Hosts(Source("/etc/hosts", node.files.text("etc/hosts").encode()))
        kernel = "".join(node.outputs.get("uname_-a", "").split()[2:3])
        self._implied = {
            "/proc/sys/kernel/hostname": node.name,
            "/proc/sys/kernel/osrelease": kernel
            or field_value(node.output("sysinfo"), "Kernel release"),
            "/etc/machine-id": field_value(node.output("hostnamectl.*"), "Machine ID"),
        }
        """The contents of files that the bundle may lack, derived from its other data."""

    def read(self, path: str, size: int = SIZE_MAX) -> bytes | Unknown:
        if file := self._node.files.get(path):
            return file.data[:size]
        return self._implied.get(path, "").encode()[:size] or NOT_COLLECTED

    def content(self, path: str) -> Iterator[bytes]:
        """Yields the decompressed content of a file in pieces. Raises OSError."""
        file = self._node.files.get(path)
        try:
            yield from decompressed_chunks(iter((file.data,) if file else ()))
        except UnpackError as error:
            raise OSError(f"{path}: {error}") from error

    def tail(self, path: str, size: int) -> bytes | Unknown:
        """Returns Unknown, because `logged_events` reads the logs of a bundle in full instead."""
        return NOT_COLLECTED

    def stat(self, path: str) -> FileStat | Unknown:
        """Returns the attributes of a file. If the bundle has lost its owner and mode, the file appears as
        readable by root only, so that no rule reports its permissions. For the authkey,
        `diagnosis.bundle_facts.undecided_rules` then lists SEC003 as not fully checked."""
        if file := self._node.files.get(path):
            return file.stat or FileStat(
                kind="file",
                mode=0o400,
                owner="root",
                group="root",
                size=len(file.data),
                modified=self.now(),
            )
        installed = path in _PACKAGE_BY_PROGRAM and package_version_lines(
            self._node, [_PACKAGE_BY_PROGRAM[path]]
        )
        # Bundles do not contain these paths, but probes check that they exist: a program to see whether it
        # is installed, /run/systemd/system before they run systemctl, and a device before they run sbd. The
        # last two always seem to exist, so that the recorded output of the command decides.
        if installed or path == "/run/systemd/system" or path.startswith("/dev/"):
            return FileStat(
                kind="other", mode=0, owner="root", group="root", size=0, modified=self.now()
            )
        return NOT_COLLECTED

    def real(self, path: str) -> str:
        return path

    def names(self, folder: str) -> tuple[str, ...] | Unknown:
        # The drop-in folders of units (`.service.d`) are hidden. A probe compares their files with the
        # DropInPaths that systemd reports, and SYS029 asks for a daemon-reload if a file is not among them. A
        # bundle has no DropInPaths for a unit that was not loaded, so all of its drop-ins would be reported.
        # For loaded units, SYS029 then relies on systemd's NeedDaemonReload alone.
        names = () if folder.endswith(".service.d") else self._node.files.names(folder)
        return names or NOT_COLLECTED

    def space(self, path: str) -> Space | Unknown:
        return self._spaces.get(mount_of(path, self._mounts.types), NOT_COLLECTED)

    def run(self, *command: str, limit: float = COMMAND_TIMEOUT) -> CommandResult | Unknown:
        answer = self._answer(command)
        return CommandResult(0, answer, "") if isinstance(answer, str) else answer or NOT_COLLECTED

    def _answer(self, command: Sequence[str]) -> CommandResult | str | None:
        """Returns the result of a command, or only its output if it succeeded, or None if the bundle has no
        answer."""
        node, line = self._node, " ".join(command)
        # Each module of probes declares in `READS` what it reads. A `BundledCommand` entry is a command whose
        # output bundles contain, so it is simply looked up. The answers to the other commands are derived
        # below.
        for entry in declared("READS"):
            if isinstance(entry, BundledCommand) and entry.line == line:
                text = node.output(*output_names(entry), required_text=entry.required_text)
                return (
                    PlainOutput(0, text, "") if entry.is_plain_text and text is not None else text
                )
        match command:
            case ["corosync-cmapctl", "-m", "stats", *prefixes]:
                text = node.output("corosync-cmapctl_-m_stats", required_text=") = ")
                return text and "\n".join(
                    row for row in text.splitlines() if row.startswith(tuple(prefixes))
                )
            case ["ip", "-j", "addr"]:
                return addresses_json(node)
            case ["ip", "-j", "route", "get", peer, *_]:
                return answer_route_get(node, peer)
            case ["rpm", "-q", "--qf", _, *names]:
                return package_version_lines(node, names)
            case ["sbd", "-d", device, action]:
                return answer_sbd(node, device, action)
            case ["systemctl", "show", _, _, *names]:
                return self.units.show(names)
            case ["systemctl", "list-unit-files", *names]:
                return self.units.files(names)
            case ["systemd-detect-virt"]:
                return field_value(node.output("hostnamectl.*"), "Virtualization")
        return None

    def resolve(self, name: str) -> tuple[str, ...] | Unknown:
        mappings = sorted(
            self._hosts.mappings(name), key=lambda mapping: not mapping.literal.loopback
        )
        return tuple(dict.fromkeys(str(mapping.literal) for mapping in mappings)) or NOT_COLLECTED

    def processes(self, names: Collection[str]) -> tuple[ProcessInfo, ...] | Unknown:
        matching = tuple(process for process in self._processes if process.name in names)
        return matching if self._processes else NOT_COLLECTED

    def measure(self, kind: type[T]) -> T | Unknown:
        measurements = (self._mounts, memory(self._node))
        return next((value for value in measurements if isinstance(value, kind)), NOT_COLLECTED)

    def now(self) -> float:
        return self._node.collected_at

    def pause(self, seconds: float) -> None:
        """Returns at once, as nothing changes in a bundle."""

    def on_node(self, task: Callable[..., T], *arguments: Any) -> T | Unknown:
        # A bundle has no journalctl to run, and no resolver whose delay could be measured.
        replaced: dict[object, Callable[..., Any]] = {
            read_journal: self._last_run,
            timed_resolve: lambda _, name: (self.resolve(name), 0.0),
        }
        answer: Callable[..., T] = replaced.get(task, task)
        return answer(self, *arguments)

    def _last_run(self, *arguments: Any) -> LogExcerpt | Unknown:
        """Returns what a unit logged in one invocation. This replaces the task `read_journal`, which on a
        bundle only `systemd.unit_failures` calls.

        A journal in text form has no invocation IDs, so the lines are selected by the ID of the main
        process."""
        # The arguments of `read_journal` end with the filters for journalctl, the maximum number of lines,
        # and the search texts. For a unit, the first filter is `_SYSTEMD_INVOCATION_ID=…`.
        *_, (match, *_), max_lines, _ = arguments
        node, pid = self._node, self.units.main_pid(match.partition("=")[2])
        if not pid or not node.journal:
            return NOT_COLLECTED
        # Selects the lines that contain `[PID]: `, with 0 lines of context before each.
        records = cluster_records(node, node.journal, {f"[{pid}]: ": 0})
        return LogExcerpt(
            tuple(record for record in records if record.pid == pid)[-max_lines:], node.zone
        )


def answer_sbd(node: CollectedNode, device: str, action: str) -> CommandResult | None:
    """Answers `sbd -d DEVICE ACTION`, where `action` is `dump` or `list`. Returns None if the bundle has no
    answer.

    crm report has one output for all disks together, in which the slots cannot be assigned to a disk. So that
    output is only used for `list` if there is a single disk."""
    device_output = node.outputs.get(command_name(f"sbd -d {device} {action}"))
    text = device_output or node.outputs.get("sbd_dump_list", "").partition("\n# crm ")[0]
    dumps = dict(sections(text, r"==Dumping header on disk (\S+)"))
    if action == "list":
        return CommandResult(0, text, "") if device_output or len(dumps) == 1 else None
    if f"disk {device} unreadable" in "".join(node.all_outputs("sbd_.*")):
        return CommandResult(1, "", "unreadable")
    if f"disk {device} NOT dumped" in text:
        return CommandResult(1, "", "")
    return CommandResult(0, dumps[device], "") if "msgwait" in dumps.get(device, "") else None
