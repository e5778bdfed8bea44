"""Fence devices: the nodes that they can fence, their delays and their timeouts.

From daemons/fenced/fenced_commands.c and lib/fencing/st_actions.c of Pacemaker 2.1.5 and 3.0.2."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import cached_property
from typing import NamedTuple

from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import agent_metadata, setting_text
from hadoctor.model.pacemaker.node_names import NodeNames
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.placement import banned_from, bans
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.source import Source, Span
from hadoctor.target import Target

SBD_AGENTS = ("external/sbd", "fence_sbd")
"""Agents that fence with messages on a shared disk."""
RESERVATION_AGENTS = ("fence_scsi", "fence_mpath")
"""Agents that revoke a node's access to its disks. If two nodes fence each other at the same time with such
an agent, only one of them succeeds."""
KDUMP_AGENT = "fence_kdump"
"""This agent only checks whether the node is writing a crash dump."""
WATCHDOG_AGENT = "fence_watchdog"
"""The pseudo device that stands for the watchdogs of the nodes."""
DELAY_PARAMETERS = ("pcmk_delay_max", "pcmk_delay_base", "delay")
"""The parameters that delay fencing. The fencer reads the first two, and the agent reads `delay`."""
BOARD_AGENTS = re.compile(
    r"fence_(?:ipmilan(?:plus)?|idrac|drac5?|ilo[2-5]?(?:_ssh)?|ilo_mp|imm|redfish|rsa|rsb|amt|amt_ws|alom)"
)
"""Agents for the management board of a single machine. They fence that machine, whichever node is
requested."""


class FenceDevice:
    """A primitive of class stonith."""

    def __init__(self, resource: Resource, target: Target) -> None:
        self.resource = resource
        self.target = target

    @property
    def id(self) -> str:
        return self.resource.id

    @property
    def type(self) -> str:
        """Returns the type of the agent, e.g. fence_ipmilan or external/sbd."""
        return self.resource.agent.type if self.resource.agent is not None else ""

    @property
    def is_sbd(self) -> bool:
        return self.type in SBD_AGENTS

    @property
    def is_management_board(self) -> bool:
        """Returns whether the device is the management board of one machine. If a parameter names a port or
        module, the device may reach several machines, so it does not count."""
        has_port = any(
            self.param(name) is not None for name in ("port_as_ip", "module_name", "plug", "port")
        )
        return BOARD_AGENTS.fullmatch(self.type) is not None and not has_port

    def param(self, name: str) -> Setting | None:
        """Returns a parameter; None if it is not set or depends on a rule."""
        return None if self.depends_on_rule(name) else self.resource.param(name)

    def depends_on_rule(self, name: str) -> bool:
        """Returns whether a `<rule>` of the configuration decides the value of a parameter."""
        return any(
            resource.own_params.depends_on_rule(name)
            for resource in self.resource.self_and_ancestors
        )

    def text(self, name: str) -> str | None:
        """Returns the value of a parameter; None if it is not set or depends on a rule."""
        setting = self.param(name)
        return None if setting is None else setting.value

    @cached_property
    def host_map(self) -> HostMap:
        """Returns the parsed pcmk_host_map."""
        return parse_host_map(self.text("pcmk_host_map") or "")

    @cached_property
    def host_list(self) -> tuple[str, ...]:
        """Returns the nodes in pcmk_host_list."""
        return parse_host_list(self.text("pcmk_host_list") or "")

    @property
    def host_check(self) -> str | None:
        """Returns the effective pcmk_host_check: static-list, dynamic-list, status or none; None if it is
        unknown.

        It says how the fencer finds out which nodes the device can fence."""
        if any(
            self.depends_on_rule(name)
            for name in ("pcmk_host_check", "pcmk_host_list", "pcmk_host_map")
        ):
            return None
        configured = self.text("pcmk_host_check")
        if configured is not None:
            return configured.lower()
        if self.param("pcmk_host_list") is not None or self.param("pcmk_host_map") is not None:
            return "static-list"
        agent = agent_metadata(self.resource)
        if agent is None:
            return None
        actions = {action.name for action in agent.actions}
        if "list" in actions:
            return "dynamic-list"
        return "status" if "status" in actions else "none"

    @property
    def targets(self) -> frozenset[str] | None:
        """Returns the nodes that the device can fence, in lower case; None if the configuration does not
        name them."""
        if self.host_check != "static-list":
            return None
        return frozenset(name.lower() for name in (*self.host_list, *self.host_map.ports))

    @property
    def delay(self) -> Setting | None:
        """Returns the first parameter that sets a delay above 0 before the device fences."""
        for name in DELAY_PARAMETERS:
            setting = self.resource.param(name)
            if setting is not None and self._is_nonzero_delay(name, setting.value or ""):
                return setting
        return None

    @property
    def may_delay(self) -> bool:
        """Returns whether the device has a delay, or a rule may set one."""
        return self.delay is not None or any(map(self.depends_on_rule, DELAY_PARAMETERS))

    def _is_nonzero_delay(self, name: str, text: str) -> bool:
        """Returns whether `text`, as the value of the parameter `name`, delays fencing by at least one
        second."""
        if name == "delay":
            return (values.integer(text, self.target) or 0) > 0
        times = (
            [text]
            if name == "pcmk_delay_max"
            else [time for _, time in parse_delay_base(text).times]
        )
        return any((values.interval(time, self.target) or 0) >= 1000 for time in times)

    @property
    def disabled(self) -> bool:
        """Returns whether the device has target-role=Stopped, so that the fencer does not use it."""
        if self.resource.meta_depends_on_rule("target-role"):
            return False
        role = self.resource.meta("target-role")
        return role is not None and (role.value or "").lower() == "stopped"


def fence_devices(pacemaker: Pacemaker) -> tuple[FenceDevice, ...]:
    """Returns all fence devices except the pseudo device for watchdogs."""
    devices = (
        FenceDevice(fence_device, pacemaker.target) for fence_device in pacemaker.fence_devices
    )
    return tuple(device for device in devices if device.type != WATCHDOG_AGENT)


class DeviceTimeout(NamedTuple):
    """The time that a device has to fence a node. `name` is the parameter or property that sets it."""

    name: str
    milliseconds: int | None
    """None if a rule decides, or if the value is not a positive time."""
    setting: Setting | None
    is_device_parameter: bool
    """Whether the timeout is a parameter of the device, which overrides the cluster property."""


def effective_timeout(pacemaker: Pacemaker, device: FenceDevice) -> DeviceTimeout:
    """Returns the device's timeout for the configured fencing action, or else the cluster's."""
    off = setting_text(pacemaker.property("fencing-action")) in ("off", "poweroff")
    name = "pcmk_off_timeout" if off else "pcmk_reboot_timeout"
    if device.depends_on_rule(name):
        return DeviceTimeout(name, None, None, is_device_parameter=True)
    if (parameter := device.param(name)) is not None:
        text = setting_text(parameter)
        if device.target.before(values.SIGNED_TIMES_SINCE):
            # Before that release (2.1.8), the fencer also ignores the unit: 2m means 2 seconds. So keep only
            # the text up to the end of the number.
            text = re.split(r"(?<=\d)\D", text)[0]
        return DeviceTimeout(
            name,
            values.milliseconds(text, device.target) or None,
            parameter,
            is_device_parameter=True,
        )
    milliseconds, setting = fencing_timeout(pacemaker) or (None, None)
    # Releases differ in the name of this property (stonith-timeout, fencing-timeout).
    name = setting.name if setting else pacemaker.property_names("fencing-timeout")[0]
    return DeviceTimeout(name, milliseconds, setting, is_device_parameter=False)


def has_two_nodes(pacemaker: Pacemaker, corosync: Corosync | None) -> bool:
    """Returns whether exactly two nodes run corosync, according to corosync.conf or otherwise the CIB."""
    if corosync is not None and corosync.reads_nodelist:
        return len(corosync.nodes) == 2
    return len(pacemaker.members) == 2


def racing_devices(pacemaker: Pacemaker) -> list[FenceDevice]:
    """Returns the devices with which two nodes can fence each other at the same time."""
    return [
        device
        for device in fence_devices(pacemaker)
        if device.type not in (*RESERVATION_AGENTS, KDUMP_AGENT) and not device.disabled
    ]


def priority_delay(pacemaker: Pacemaker) -> Setting | None:
    """Returns the property priority-fencing-delay if it is above 0."""
    setting = pacemaker.property("priority-fencing-delay")
    milliseconds = (
        None if setting is None else values.interval(setting.value or "", pacemaker.target)
    )
    return setting if milliseconds else None


_CHAR_OR_ESCAPE = re.compile(r"\\.|[^\\]", re.DOTALL)
_NODE_NAME = re.compile(r"[a-zA-Z0-9_.-]+")
LINE_BREAK = re.compile(r"[\r\n]+|(?<!\\)(?:\\[rn]){1,9}(?=$|[;\s]|[^;\s:=]{1,255}[:=])")
"""Matches a line break in a pcmk_host_map, for rule FEN003. Before 2.1.8, Pacemaker stores it as a backslash
followed by `n` or `r`."""


class HostMapEntry(NamedTuple):
    """A pair of node and port, as the fencer reads it."""

    node: str
    port: str


class HostMap(NamedTuple):
    """A parsed pcmk_host_map."""

    entries: tuple[HostMapEntry, ...]
    """The pairs in the order of the text. If a node has several, the last one applies."""
    ignored_words: tuple[str, ...]
    """Words that the fencer ignores, as they are not pairs."""

    @property
    def ports(self) -> dict[str, str]:
        """Returns the ports by the name of their node in lower case."""
        return {entry.node.lower(): entry.port for entry in self.entries}


def parse_host_map(text: str) -> HostMap:
    """Parses a pcmk_host_map as the fencer does."""
    entries: list[HostMapEntry] = []
    ignored: list[str] = []
    name: str | None = None
    word = ""
    # The empty text at the end finishes the last pair.
    for char in (*_CHAR_OR_ESCAPE.findall(text), ""):
        if char in (":", "="):
            if word:
                name = word
            word = ""
        elif char in ("", ";", " ", "\t"):
            if name is not None:
                entries.append(HostMapEntry(name, word.replace("\\", "")))
            elif word:
                ignored.append(word)
            name, word = None, ""
        else:
            word += char
    return HostMap(tuple(entries), tuple(ignored))


def parse_host_list(text: str) -> tuple[str, ...]:
    """Returns the nodes of a pcmk_host_list, which commas, semicolons or spaces separate.

    As in the fencer, `on` and `off` are not names, and a name ends at the first invalid character."""
    names: list[str] = []
    for line in re.split(r"\n|\\n", text):
        # The fencer uses this parser for the output of an agent's `list` too, and skips lines that look
        # like errors.
        if "invalid" in line or "variable" in line:
            continue
        for entry in re.split(r"[\s,;]+", line):
            match = _NODE_NAME.match(entry)
            if match and match[0].lower() not in ("on", "off"):
                names.append(match[0])
    return tuple(names)


class DelayBase(NamedTuple):
    """A pcmk_delay_base: one time for all nodes, or one per node."""

    times: tuple[tuple[str, str], ...]
    """Each node with its delay as text. The node is empty if the delay applies to all nodes."""
    broken: tuple[str, ...]
    """The words from which the fencer cannot read a delay, such as pairs in the notation of a host map."""


def parse_delay_base(text: str) -> DelayBase:
    """Parses a pcmk_delay_base: either a single time, or pairs such as `node1:1s;node2:10s`."""
    times: list[tuple[str, str]] = []
    broken: list[str] = []
    words = re.split(r"[; \t]+", text.strip("; \t"))
    for word in filter(None, words):
        node, colon, time = word.partition(":")
        if colon and node and time and "," not in time:
            times.append((node, time))
        elif not colon and "=" not in word and len(words) == 1:
            times.append(("", word))
        else:
            broken.append(word)
    return DelayBase(tuple(times), tuple(broken))


def commas_between_pairs(text: str) -> Iterator[tuple[int, int]]:
    """Yields the start and end of each comma between two pairs of a host map, including the spaces around
    it. Such a comma should be a semicolon."""
    comma = re.compile(r"(?<=[^,;\s:=\\])\s*,\s*(?=[^,;:=\s]+[:=][^,;:=\s])")
    for match in comma.finditer(text):
        yield match.start(), match.end()


def watchdog_timeout(pacemaker: Pacemaker) -> Setting | None:
    """Returns the property stonith-watchdog-timeout if it is set and not 0, or if a rule may set it."""
    conditional = pacemaker.rule_dependent_setting("fencing-watchdog-timeout")
    if conditional is not None:
        return conditional
    setting = pacemaker.property("fencing-watchdog-timeout")
    if setting is None:
        return None
    text = (setting.value or "").strip()
    # A negative time enables the watchdog too, but `values.milliseconds` returns None for it.
    if text.startswith("-"):
        return setting
    return setting if values.milliseconds(text, pacemaker.target) else None


def fencing_timeout(pacemaker: Pacemaker) -> tuple[int, Setting | None] | None:
    """Returns the milliseconds that a fencing action may take (60 s by default), and the property that sets
    them. Returns None if a rule decides."""
    if pacemaker.rule_dependent_setting("fencing-timeout") is not None:
        return None
    setting = pacemaker.property("fencing-timeout")
    milliseconds = (
        None if setting is None else values.interval(setting.value or "", pacemaker.target)
    )
    return (milliseconds, setting) if milliseconds else (60_000, setting)


def uses_watchdog_fencing(pacemaker: Pacemaker) -> bool:
    """Returns whether the cluster may rely on the watchdog of a lost node instead of a fence device."""
    return watchdog_timeout(pacemaker) is not None and is_sbd_running(pacemaker) is not False


def is_sbd_running(pacemaker: Pacemaker) -> bool | None:
    """Returns whether Pacemaker found SBD running, according to have-watchdog; None if that is not set."""
    setting = pacemaker.property("have-watchdog")
    return None if setting is None else values.boolean(setting.value or "")


class UnusableDevice(NamedTuple):
    """A device that is disabled, or that the location constraints in `bans` keep from being used."""

    device: FenceDevice
    bans: tuple[Span, ...] = ()
    only_allowed_node: str = ""
    """The node that the device fences, if the device is banned from all other nodes."""


def unusable_devices(pacemaker: Pacemaker, corosync: Corosync | None) -> Iterator[UnusableDevice]:
    """Yields the disabled or banned devices, except those whose nodes another device can fence."""
    devices = fence_devices(pacemaker)
    if not devices or pacemaker.is_fencing_enabled is not True:
        return
    nodes = NodeNames(pacemaker, corosync)
    # Bans can only be judged if all nodes are known.
    all_bans = bans(pacemaker, nodes.members) if nodes.knows_all_nodes else {}
    members = set(nodes.members) if nodes.knows_all_nodes else set()
    candidates: list[UnusableDevice] = []
    # The nodes that the usable devices can fence.
    covered: set[str] = set()
    for device in devices:
        banned = banned_from(device.resource, all_bans)
        allowed_nodes = frozenset(members - banned.keys())
        spans = tuple(dict.fromkeys(location.span for location in banned.values()))
        if device.disabled:
            candidates.append(UnusableDevice(device))
        elif members and not allowed_nodes:
            candidates.append(UnusableDevice(device, spans))
        # The device may be used only on the one node that it fences, and that node may be the lost one.
        elif len(members) > 1 and len(allowed_nodes) == 1 and allowed_nodes == device.targets:
            candidates.append(
                UnusableDevice(device, spans, nodes.members[next(iter(allowed_nodes))])
            )
        else:
            covered |= members if device.targets is None else device.targets
    for candidate in candidates:
        targets = candidate.device.targets
        if covered and (targets is None or targets <= covered):
            continue  # Other devices can fence its nodes.
        if nodes.knows_all_nodes and targets and not any(map(nodes.has, targets)):
            continue  # Its nodes no longer exist, which rule FEN010 reports.
        yield candidate


DEFAULT_WATCHDOG_TIMEOUT = 5_000
"""The default of SBD_WATCHDOG_TIMEOUT in milliseconds."""
_SBD_ASSIGNMENT = rb"(?m)^[ \t]*(SBD_[A-Z_]+)[ \t]*=([^\r\n]*)"
_QUOTED = r"""(?s)(["'])(.*)\1"""
_SBD_GETOPT = "czC:DPRTWZhvw:d:n:p:1:2:3:4:5:t:I:F:S:s:r:"
"""The options of sbd 1.5.2, for getopt(3)."""
NO_WATCHDOG = "/dev/null"
"""The value of SBD_WATCHDOG_DEV that disables the watchdog."""


class SbdVariable(NamedTuple):
    """An assignment in the configuration file of SBD."""

    name: str
    value: str
    at: Span
    """The span of the value without its quotes, or of the whole line if the value is empty."""


class Sbd(NamedTuple):
    """The configuration file of SBD, with its variables by name."""

    source: Source
    variables: dict[str, SbdVariable]

    def get(self, name: str) -> SbdVariable | None:
        """Returns a variable; None if it is not set or empty."""
        variable = self.variables.get(name)
        return variable if variable is not None and variable.value else None

    @property
    def devices(self) -> tuple[str, ...]:
        """Returns the disks in SBD_OPTS, or else those in SBD_DEVICE. Without disks, SBD uses only the
        watchdog."""
        variable = self.get("SBD_DEVICE")
        names = variable.value.split(";") if variable is not None else ()
        from_options = (value for name, value in self._options if name == "-d")
        return tuple(from_options) or tuple(name.strip() for name in names if name.strip())

    @property
    def _options(self) -> list[tuple[str, str]]:
        """Returns the command-line options in SBD_OPTS; an empty list if one of them is invalid."""
        from getopt import GetoptError, getopt

        variable = self.get("SBD_OPTS")
        try:
            return getopt(variable.value.split() if variable is not None else [], _SBD_GETOPT)[0]
        except GetoptError:
            return []

    def start_delay(self, msgwait: int | None) -> int | None:
        """Returns how many seconds sbd waits before it starts, according to SBD_DELAY_START.

        The variable is a time or a boolean. If it is true, sbd waits for `msgwait`, or without disks for
        twice the watchdog timeout. `msgwait` is the msgwait timeout of the first disk, or None if that is
        unknown."""

        variable = self.get("SBD_DELAY_START")
        if variable is None:
            return 0
        if values.boolean(variable.value) is not True:
            return (values.milliseconds(variable.value) or 0) // 1000
        return msgwait if self.devices else 2 * self.watchdog_timeout // 1000

    def slot(self, hostname: str) -> str:
        """Returns the name of the slot in which this host reads its messages on the disks: the value of
        `-n` in SBD_OPTS, or else the host name."""
        names = [value for name, value in self._options if name == "-n"]
        return names[-1] if names else hostname.lower()

    @property
    def clean_start(self) -> bool:
        """Returns whether sbd refuses to start if there is an unread message for its node. That is set by
        `-S` above 0 in SBD_OPTS, or else by SBD_STARTMODE=clean."""
        modes = [value for name, value in self._options if name == "-S"]
        if modes:
            return modes[-1].isdecimal() and int(modes[-1]) > 0
        variable = self.get("SBD_STARTMODE")
        return variable is not None and variable.value == "clean"

    @property
    def watchdog_timeout(self) -> int:
        """Returns the milliseconds after which the watchdog resets a node. With disks, the time in their
        headers applies instead."""

        variable = self.get("SBD_WATCHDOG_TIMEOUT")
        milliseconds = values.milliseconds(variable.value) if variable is not None else None
        return milliseconds or DEFAULT_WATCHDOG_TIMEOUT


def read_sbd_config(source: Source) -> Sbd:
    """Reads the assignments to variables that begin with `SBD_`."""
    variables: dict[str, SbdVariable] = {}
    for match in re.finditer(_SBD_ASSIGNMENT, source.data):
        name, text = match[1].decode(), match[2].decode("latin-1")
        start = match.end(2) - len(text.lstrip(" \t"))
        text = text.strip(" \t")
        end = start + len(text)
        quoted = re.fullmatch(_QUOTED, text)
        if quoted:
            start, end, text = start + 1, end - 1, quoted[2]
        at = source.span(start, end) if text else source.span(match.start(1), match.end(2))
        variables[name] = SbdVariable(name, text, at)
    return Sbd(source, variables)


class FencingPredictor:
    """Predicts from the configuration whether a lost node can be fenced."""

    def __init__(self, pacemaker: Pacemaker, nodes: Iterable[str]) -> None:
        """Collects the devices and their bans. `nodes` are the nodes that run corosync."""
        self.is_enabled = pacemaker.is_fencing_enabled is not False
        """Whether fencing is enabled, or may be."""
        self.uses_watchdog = uses_watchdog_fencing(pacemaker)
        """Whether a lost node fences itself with its watchdog."""
        self._pacemaker = pacemaker
        self._nodes = {name.lower() for name in nodes}
        self._bans = bans(pacemaker, self._nodes)
        self.devices = fence_devices(pacemaker)

    @property
    def has_fencing_method(self) -> bool:
        """Returns whether there is a fence device or watchdog fencing. If fencing is enabled without
        either, Pacemaker starts nothing."""
        return bool(self.devices) or self.uses_watchdog

    def why_not_fenceable(self, lost: str) -> str:
        """Returns why the node named `lost` cannot be fenced; empty if it can, according to the
        configuration."""
        if self.uses_watchdog:
            return ""
        lost = lost.lower()
        faults = {device.id: self._fault(device, lost) for device in self.devices}
        levels = self._levels(lost)
        # If it is unknown which levels apply, assume that fencing works.
        if levels is None:
            return ""
        # Without a topology for the node, one working device is enough.
        if not levels:
            if not all(faults.values()):
                return ""
            return "; ".join(dict.fromkeys(fault for fault in faults.values() if fault))
        # With a topology, all devices of one level must work.
        for level in levels:
            if not any(faults.get(id_, f"there is no device '{id_}'") for id_ in level):
                return ""
        return "no level of the fencing topology works: " + "; ".join(
            dict.fromkeys(
                fault
                for level in levels
                for id_ in level
                if (fault := faults.get(id_, f"there is no device '{id_}'"))
            )
        )

    def _fault(self, device: FenceDevice, lost: str) -> str:
        """Returns why a device cannot fence a node; empty if it can."""
        if device.type == KDUMP_AGENT:
            return f"'{device.id}' only waits for a crash dump"
        if device.disabled:
            return f"'{device.id}' is stopped"
        if device.targets is not None and lost not in device.targets:
            return f"'{device.id}' does not fence this node"
        survivors = self._nodes - {lost}
        if survivors and survivors <= set(banned_from(device.resource, self._bans)):
            return f"'{device.id}' is not allowed on any other node"
        return ""

    def _levels(self, lost: str) -> list[tuple[str, ...]] | None:
        """Returns the device ids of each topology level for a node; None if an attribute or a complex
        pattern selects the nodes of a level."""
        levels: list[tuple[str, ...]] = []
        for level in self._pacemaker.fencing_levels:
            target, pattern = level.get("target"), level.get("target-pattern")
            if level.get("target-attribute") is not None:
                return None
            if pattern is not None and not _is_simple_pattern(pattern):
                return None
            matches = target is not None and target.lower() == lost
            matches |= (
                pattern is not None and re.fullmatch(pattern, lost, re.IGNORECASE) is not None
            )
            if matches:
                devices = (level.get("devices") or "").split(",")
                levels.append(tuple(id_.strip() for id_ in devices if id_.strip()))
        return levels


def _is_simple_pattern(pattern: str) -> bool:
    """Returns whether a `target-pattern` is short and has only plain characters and at most one `.*`, so
    that it is safe to evaluate as a Python regular expression."""
    return len(pattern) < 100 and re.fullmatch(r"[\w-]*(?:\.\*)?[\w-]*", pattern) is not None
