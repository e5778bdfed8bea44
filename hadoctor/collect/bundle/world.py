"""A node in a bundle as a `World`. What was not collected is unknown, never missing.

If a bundle has no ready-made output for a query, such as the route to one peer, the answer is derived from
the outputs that it has."""

from __future__ import annotations

import json
import re
import time
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from itertools import pairwise
from typing import Any, TypeVar

from hadoctor.collect.bundle.tree import (
    NOT_COLLECTED,
    CollectedNode,
    cluster_records,
    command_name,
    output_names,
    sections,
)
from hadoctor.collect.inputs.archive import UnpackError, decompressed_chunks
from hadoctor.collect.probe import tasks
from hadoctor.collect.probe.fencing import newest_first, read_history
from hadoctor.collect.probe.files import mount_of
from hadoctor.collect.probe.gather import BundledCommand, declared
from hadoctor.collect.probe.query import field_value, parse_xml_output
from hadoctor.collect.probe.routes import IPV4_TABLE, IPV6_TABLE, REJECTING_TYPES, read_main_table
from hadoctor.collect.probe.systemd import read_show, read_unit_files
from hadoctor.collect.probe.tasks import LogExcerpt, read_journal
from hadoctor.collect.probe.world import (
    COMMAND_TIMEOUT,
    PROCESS_NAME_MAX,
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
from hadoctor.facts.interfaces import Hosts
from hadoctor.facts.logs.events import Event
from hadoctor.facts.logs.records import wall_time
from hadoctor.facts.node.fencing import FenceEvent, FenceHistory
from hadoctor.facts.node.host import Memory
from hadoctor.facts.node.running import parse_unsigned
from hadoctor.model.address import IpLiteral, parse
from hadoctor.model.addresses import ADDRESS_BITS, network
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
        `diagnosis.bundles.undecided_rules` then lists SEC003 as not fully checked."""
        if file := self._node.files.get(path):
            return file.stat or FileStat("file", 0o400, "root", "root", len(file.data), self.now())
        installed = path in _PACKAGE_BY_PROGRAM and package_version_lines(
            self._node, [_PACKAGE_BY_PROGRAM[path]]
        )
        # Bundles do not contain these paths, but probes check that they exist: a program to see whether it
        # is installed, /run/systemd/system before they run systemctl, and a device before they run sbd. The
        # last two always seem to exist, so that the recorded output of the command decides.
        if installed or path == "/run/systemd/system" or path.startswith("/dev/"):
            return FileStat("other", 0, "root", "root", 0, self.now())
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
            tasks.timed_resolve: lambda _, name: (self.resolve(name), 0.0),
        }
        answer: Callable[..., T] = replaced.get(task, task)
        return answer(self, *arguments)

    def _last_run(self, *arguments: Any) -> LogExcerpt | Unknown:
        """Returns what a unit logged in one invocation. This replaces the task `read_journal`, which on a
        bundle only `systemd._journal` calls.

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


FENCE_EVENT_PATTERN = (
    r"(reboot|turning off|off|unfencing|turning on|on) of (\S+)(?: by (\S+))?(?: for (\S+))?"
    r" (?:last )?(success|succeeded|failed|pending)"
)
_ACTIONS = {"turning off": "off", "unfencing": "on", "turning on": "on"}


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


def read_plain_fence_history(lines: Iterable[str]) -> FenceHistory:
    """Reads the fencing history from the plain text of crm_mon or stonith_admin. `lines` must have no
    bullets."""
    events = []
    for match in filter(None, (re.match(FENCE_EVENT_PATTERN, line) for line in lines)):
        action, target, delegate, client, status = match.groups("")
        details = match.string[match.end() :]
        values = dict(re.findall(r" ([a-z-]+)='?([^,']*)", details))
        when = values.get("completed") or values.get("last-failed") or details.rpartition(" at ")[2]
        with suppress(ValueError):
            when = time.strftime("%Y-%m-%d %H:%M:%S", time.strptime(when))
        reason = re.match(r" \((?!a later attempt)(.*?)\)(?::| at | \(a later|$)", details)
        event = FenceEvent(
            target,
            _ACTIONS.get(action, action),
            status.replace("succeeded", "success"),
            values.get("delegate", delegate),
            values.get("client", client.partition("@")[0]),
            when[:40] if when[:1].isdigit() else "",
            reason[1] if reason else "",
        )
        # A failure with a later success is left out. The output lists the successful attempt only on request,
        # so the failure would look like the last result for its target.
        if "a later attempt succeeded" not in details:
            events.append(event)
    return newest_first(dict.fromkeys(events))


def recorded_fence_history(node: CollectedNode, logged: Sequence[Event]) -> FenceHistory | Unknown:
    """Returns the fencing history from crm_mon's XML, else from pcs, else from what was logged since
    Pacemaker started."""
    _, start, xml_tail = node.outputs.get("crm_mon", "").partition("<pacemaker-result")
    root = parse_xml_output("crm_mon", start + xml_tail)
    if root is not None and root.first("nodes") is not None:
        return read_history(root)
    text = node.outputs.get("pcs_stonith_history_show", "")
    events = list(read_plain_fence_history(line.lstrip(" *") for line in text.splitlines()).events)
    if events or text.startswith("0 events found"):
        return FenceHistory(tuple(events))
    for entry in sorted(logged, key=lambda event: event.time):
        # The event `pacemakerd` is a start of Pacemaker.
        if entry.kind == "pacemakerd":
            events.clear()
        elif entry.time and entry.kind in ("fenced", "not fenced"):
            when = time.strftime("%Y-%m-%d %H:%M:%SZ", time.gmtime(entry.time))
            status, values = "success" if entry.kind == "fenced" else "failed", dict(entry.values)
            events.append(
                FenceEvent(
                    values["target"], values["action"], status, values.get("by", ""), "", when
                )
            )
    # Keeps only the latest event for each target, as the log does not show whether somebody has cleaned up
    # the earlier ones.
    latest = {event.target: event for event in events}
    return FenceHistory(tuple(reversed(latest.values()))) if events else NOT_COLLECTED


_SIZE = re.compile(r"(\d{1,18}(?:\.\d+)?)([KMGTP]?)")
_MOUNT = re.compile(r"^\S+ on (\S+) type (\S+) \((r[ow])", re.M)


def processes(node: CollectedNode) -> Iterator[ProcessInfo]:
    """Yields the processes in the recorded output of ps, without zombies."""
    text = node.output(
        "ps_axo_flags.*", "ps_axwwo_user.*cmd", "ps_axf", "ps_auxw+m?", required_text="PID"
    )
    head, *lines = (text or "").strip().split("\n")
    # The start time has five words (`Mon Mar 3 10:00:00 2025`), so its heading is padded to five columns.
    columns = head.replace("STARTED", "STARTED . . . .").split()
    for line in lines:
        row = dict(zip(columns, line.split(None, len(columns) - 1), strict=False))
        words = (row.get("CMD") or row.get("COMMAND", "")).lstrip("|\\_ ").split()
        state = row.get("STAT", row.get("S", "S"))[0]
        if words and state != "Z" and (pid := parse_unsigned(row.get("PID"))):
            local_start = wall_time(line) if "STARTED" in row else None
            name = words[0].rpartition("/")[2].rstrip(":")[:PROCESS_NAME_MAX]
            yield ProcessInfo(
                name, pid, tuple(words), state, local_start - node.zone if local_start else None
            )


def package_version_lines(node: CollectedNode, names: Sequence[str]) -> str:
    """Answers `rpm -q` with a line of name and version for each of these packages that the bundle lists."""
    lists = ("dpkg_-l", "sh_-c_rpm.*", "rpm_-qa.*", "sysinfo")
    text = "\n".join(listing for pattern in lists for listing in node.all_outputs(pattern))
    version = r"(?:\d+:)?(\d+(?:\.\d+)+)"
    version_lines = []
    for name in names:
        # supportconfig has the distribution, which may end with a number, in the middle.
        forms = (
            rf"^(?:[ih]i +)?{name}(?::\w+)?(?:-|[ \t]+){version}",
            rf"^{name} .* {version}\S*$",
        )
        if match := next(filter(None, (re.search(form, text, re.M) for form in forms)), None):
            version_lines.append(f"{name} {match[1]}\n")
    return "".join(version_lines)


def mounts(node: CollectedNode) -> dict[str, tuple[str, str]]:
    """Returns the file system type and the mode (`ro` or `rw`), by mount point."""
    return {
        match[1]: (match[2], match[3])
        for match in _MOUNT.finditer(node.output("mount(_-l)?") or "")
    }


def spaces(node: CollectedNode) -> dict[str, Space]:
    """Returns the total and free space from the output of df, by mount point."""
    inodes = dict(_read_df(node.output(r"df_-(al)?i.*")))
    read_only = {path for path, (_, mode) in mounts(node).items() if mode == "ro"}
    return {
        path: Space(total * 1024, free * 1024, *inodes.get(path, (0, 0)), path in read_only)
        for path, (total, free) in _read_df(node.output(r"df(_-al(_.*)?|_-hT?|_-Th)?"))
    }


def _read_df(text: str | None) -> Iterator[tuple[str, tuple[int, int]]]:
    """Yields each mount point in the output of df, with its total and free amount in KiB or inodes."""
    for words in map(str.split, (text or "").splitlines()):
        # Counted from the end, the columns are mount point, percentage, free, used and total.
        if len(words) >= 5 and words[-2].endswith("%"):
            matches = filter(None, map(_SIZE.fullmatch, (words[-5], words[-3])))
            sizes = [int(float(match[1]) * 1024 ** "KMGTP".index(match[2])) for match in matches]
            if len(sizes) == 2:
                yield words[-1], (sizes[0], sizes[1])


def memory(node: CollectedNode) -> Memory | None:
    text = node.files.text("proc/meminfo")
    values = [
        field_value(text, name) for name in ("MemTotal", "MemAvailable", "SwapTotal", "SwapFree")
    ]
    return (
        Memory(*(parse_unsigned(value.split()[0]) * 1024 for value in values))
        if all(values)
        else None
    )


_INTERFACE_LINE = re.compile(r"(\d+): ([^\s:@]+)(?:@[^\s:]+)?: <([^>]*)>")
_STANDARD_RULE = re.compile(r"\d+:\s+from all lookup (?:local|main|default) *")


def addresses_json(node: CollectedNode) -> str | None:
    return ip_addr_to_json(
        node.output(r"ip_(-d_)?addr(ess)?(_list|_show)?", required_text=" mtu ") or ""
    )


def ip_addr_to_json(text: str) -> str | None:
    """Converts the plain output of `ip addr` to the JSON of `ip -j addr`; None without interfaces.

    The conversion is needed because saved facts store that JSON itself, among a node's texts.
    """
    interfaces: list[dict[str, Any]] = []
    for line in text.splitlines():
        words = line.split()
        next_word = dict(pairwise(words))
        if head := _INTERFACE_LINE.match(line):
            named = {
                "ifindex": parse_unsigned(head[1]),
                "ifname": head[2],
                "flags": head[3].split(","),
            }
            settings = {
                "mtu": parse_unsigned(next_word.get("mtu")),
                "master": next_word.get("master"),
            }
            interfaces.append({**named, **settings, "addr_info": [], "altnames": []})
        elif not interfaces or len(words) < 2:
            continue
        elif words[0].startswith("link/"):
            interfaces[-1].update(link_type=words[0].removeprefix("link/"), address=words[1])
        elif words[0] == "altname":
            interfaces[-1]["altnames"].append(words[1])
        elif words[0] in ("inet", "inet6"):
            length = parse_unsigned(next_word.get("peer", words[1]).partition("/")[2])
            flags: dict[str, Any] = {
                flag: True for flag in ("dynamic", "secondary", "dadfailed") if flag in words
            }
            local = words[1].partition("/")[0]
            interfaces[-1]["addr_info"].append({"local": local, "prefixlen": length, **flags})
    return json.dumps(interfaces) if interfaces else None


def answer_route_get(node: CollectedNode, peer: str) -> CommandResult | None:
    """Answers `ip route get` with the line of the routing table that the kernel would choose, or
    with the kernel's error. Returns None if routing rules or several next hops take part."""
    address = parse(peer)
    if not isinstance(address, IpLiteral):
        return None
    recorded = IPV4_TABLE if address.family == 4 else IPV6_TABLE
    table = node.output(*recorded.other_names, required_text=recorded.required_text)
    rules = node.output(r"ip_(-4_)?rule.*" if address.family == 4 else r"ip_-6_rule.*")
    if not table or not rules or not all(map(_STANDARD_RULE.fullmatch, rules.strip().splitlines())):
        return None
    candidates = []
    for entry in read_main_table(table, address.family):
        start, _, bits = entry.destination.partition("/")
        base, max_length = parse(start), ADDRESS_BITS[address.family]
        # The kernel prefers the longest prefix, and then the lowest metric.
        length = (
            0
            if start == "default"
            else min(parse_unsigned(bits), max_length)
            if bits
            else max_length
        )
        if not isinstance(base, IpLiteral) or network(base, length) == network(address, length):
            candidates.append(((length, -entry.metric), entry))
    if not candidates:
        return CommandResult(2, "", "RTNETLINK answers: Network is unreachable")
    best = max(candidates, key=lambda pair: pair[0])[1]
    if best.rejecting_type:
        return CommandResult(2, "", f"RTNETLINK answers: {REJECTING_TYPES[best.rejecting_type]}")
    return PlainOutput(0, best.line, "") if best.interface else None


class RecordedUnits:
    """Answers `systemctl` from the recorded properties of all loaded services and the recorded list of unit
    files."""

    def __init__(self, node: CollectedNode) -> None:
        listed = node.output("systemctl_.*list-unit-files", required_text=".service") or ""
        self._files = read_unit_files(listed).states
        self._loaded = {
            name: block
            for text in node.all_outputs("systemctl_show_.*")
            for block in read_show(text)
            for name in block.get("Names", block.get("Id", "")).split()
        }
        self.known = bool(self._files and self._loaded)
        """Whether the bundle has both the list of unit files and the properties of the loaded units."""

    def show(self, names: Sequence[str]) -> str | None:
        """Returns the output of `systemctl show` for these units, or None if the bundle lacks the data."""
        blocks = ("\n".join(map("=".join, self._properties(name).items())) for name in names)
        return "\n\n".join(blocks) if self.known else None

    def files(self, names: Sequence[str]) -> str | None:
        """Returns the output of `systemctl list-unit-files` for these units, or None if the bundle lacks
        the data."""
        lines = (f"{name} {self._files[name]}" for name in names if name in self._files)
        return "\n".join(lines) if self._files else None

    def processes(self) -> Iterator[ProcessInfo]:
        """Yields the main processes of the services, for a bundle without the output of ps."""
        # Yields nothing unless the unit of corosync was recorded. `BundleWorld` then reports the processes
        # as unknown, instead of corosync as stopped.
        if "corosync.service" not in self._loaded:
            return
        for unit in self._loaded.values():
            path = unit.get("ExecStart", "").partition("path=")[2].partition(" ")[0]
            if pid := parse_unsigned(unit.get("MainPID")):
                yield ProcessInfo(path.rpartition("/")[2][:PROCESS_NAME_MAX], pid, (path,))

    def main_pid(self, invocation: str) -> str | None:
        """Returns the ID of the main process of the service run that has this InvocationID."""
        runs = (unit for unit in self._loaded.values() if unit.get("InvocationID") == invocation)
        return next((run.get("ExecMainPID") for run in runs), None)

    def _properties(self, name: str) -> dict[str, str]:
        if name in self._loaded:
            return self._loaded[name]
        state = self._files.get(name)
        if state in (None, "alias"):
            return {"LoadState": "not-found"}
        # The unit has a file, but is not among the loaded ones. systemd unloads a unit that is stopped and
        # that nothing refers to, so a disabled or masked one is inactive. For any other, the state is left
        # unknown.
        active = "inactive" if state in ("disabled", "masked") else ""
        return {"LoadState": "loaded", "UnitFileState": state or "", "ActiveState": active}
