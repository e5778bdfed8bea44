"""Fence devices: the nodes that they can fence, their delays and their timeouts.

From daemons/fenced/fenced_commands.c and lib/fencing/st_actions.c of Pacemaker 2.1.5 and 3.0.2."""

from __future__ import annotations

import re
from functools import cached_property
from typing import NamedTuple

from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import agent_metadata
from hadoctor.model.pacemaker.fence_parameters import (
    HostMap,
    parse_delay_base,
    parse_host_list,
    parse_host_map,
)
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import Setting, setting_text
from hadoctor.model.pacemaker.watchdog_fencing import watchdog_timeout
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
    def plugin_hosts(self) -> tuple[Setting, tuple[str, ...]] | None:
        """Returns the parameter in which a plugin of cluster-glue names its nodes, and those nodes; None if
        it does not decide which nodes the device fences."""
        if not self.type.startswith("external/") or self.host_check != "dynamic-list":
            return None
        agent = agent_metadata(self.resource)
        name = "hostname" if agent and "hostname" in agent.parameters else "hostlist"
        setting = self.param(name) if agent and name in agent.parameters else None
        # With AUTO, rackpdu asks the device. With a map, the list has the names of ports.
        if setting is None or not setting.value or setting.value == "AUTO" or self.host_map.ports:
            return None
        # libvirt and xen0 also accept NODE:GUEST.
        entries = setting.value.replace(",", " ").split()
        return setting, tuple(entry.partition(":")[0] for entry in entries)

    @property
    def targets(self) -> frozenset[str] | None:
        """Returns the nodes that the device can fence, in lower case; None if the configuration does not
        name them."""
        if plugin_hosts := self.plugin_hosts:
            return frozenset(name.lower() for name in plugin_hosts[1])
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
    def read_only_level(self) -> Setting | None:
        """Returns the parameter privlvl if that level of IPMI may not switch the power."""
        level = self.param("privlvl")
        return level if setting_text(level).lower() in ("user", "callback") else None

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


def watchdog_nodes(pacemaker: Pacemaker) -> frozenset[str]:
    """Returns the nodes to which the pseudo device limits fencing by watchdog, in lower case; empty if there
    is no limit."""
    devices = (FenceDevice(resource, pacemaker.target) for resource in pacemaker.fence_devices)
    return frozenset(
        name.lower()
        for device in devices
        if device.type == WATCHDOG_AGENT
        for name in device.host_list
    )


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


def only_fenceable_nodes(pacemaker: Pacemaker) -> set[str] | None:
    """Returns the names that the fence devices list, in lower case, if no other node can be fenced. Returns
    None if fencing is off, has no device, or may work for any node."""
    devices = fence_devices(pacemaker)
    if pacemaker.is_fencing_enabled is not True or not devices:
        return None
    if watchdog_timeout(pacemaker) is not None:
        return None
    covered: set[str] = set()
    for device in devices:
        # A device without a fixed list of nodes may be able to fence any node.
        if device.targets is None:
            return None
        covered |= device.targets
    return covered
