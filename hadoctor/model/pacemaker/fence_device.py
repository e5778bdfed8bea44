"""Fence devices: the nodes that they can fence, and their delays.

From daemons/fenced/fenced_commands.c and lib/fencing/st_actions.c of Pacemaker 2.1.5 and 3.0.2.
"""

from __future__ import annotations

import re
from functools import cached_property
from typing import NamedTuple

from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.agent_info import known, plain
from hadoctor.model.pacemaker.host_map import HostMap, delays, host_list, host_map
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import Setting
from hadoctor.model.pacemaker.watchdog import fencing_timeout
from hadoctor.target import Target

SBD = ("external/sbd", "fence_sbd")
"""Agents that fence with messages on a shared disk."""
RESERVATION = ("fence_scsi", "fence_mpath")
"""Agents that revoke a node's access to its disks: of two simultaneous attempts one succeeds."""
KDUMP = "fence_kdump"
"""This agent only checks whether the node is writing a crash dump."""
WATCHDOG = "fence_watchdog"
DELAYS = ("pcmk_delay_max", "pcmk_delay_base", "delay")
"""The parameters that delay fencing: two of the fencer, and that of the agent."""
BOARDS = re.compile(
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
        """The type of the agent: fence_ipmilan, external/sbd."""
        return self.resource.agent.type if self.resource.agent is not None else ""

    @property
    def is_sbd(self) -> bool:
        return self.type in SBD

    @property
    def is_board(self) -> bool:
        """Whether it is the management board of one machine."""
        named = any(
            self.param(n) is not None for n in ("port_as_ip", "module_name", "plug", "port")
        )
        return BOARDS.fullmatch(self.type) is not None and not named

    def param(self, name: str) -> Setting | None:
        """A parameter that does not depend on rules."""
        return None if self.depends(name) else self.resource.param(name)

    def depends(self, name: str) -> bool:
        return any(one.own_params.depends(name) for one in self.resource.lineage)

    def text(self, name: str) -> str | None:
        setting = self.param(name)
        return None if setting is None else setting.value

    @cached_property
    def map(self) -> HostMap:
        return host_map(self.text("pcmk_host_map") or "")

    @cached_property
    def list(self) -> tuple[str, ...]:
        return host_list(self.text("pcmk_host_list") or "")

    @property
    def check(self) -> str | None:
        """How the fencer finds the nodes of the device: static-list, dynamic-list, status or none; None if
        unknown."""
        if any(self.depends(n) for n in ("pcmk_host_check", "pcmk_host_list", "pcmk_host_map")):
            return None
        written = self.text("pcmk_host_check")
        if written is not None:
            return written.lower()
        if self.param("pcmk_host_list") is not None or self.param("pcmk_host_map") is not None:
            return "static-list"
        agent = known(self.resource)
        if agent is None:
            return None
        actions = {action.name for action in agent.actions}
        if "list" in actions:
            return "dynamic-list"
        return "status" if "status" in actions else "none"

    @property
    def targets(self) -> frozenset[str] | None:
        """The nodes of the device in lower case; None if the configuration does not name them."""
        if self.check != "static-list":
            return None
        return frozenset(name.lower() for name in (*self.list, *self.map.ports))

    @property
    def delay(self) -> Setting | None:
        """The delay before the device fences: the first such setting that is not 0."""
        for name in DELAYS:
            setting = self.resource.param(name)
            if setting is not None and self._waits(name, setting.value or ""):
                return setting
        return None

    @property
    def may_delay(self) -> bool:
        """Whether it has a delay, or a rule may set one."""
        return self.delay is not None or any(map(self.depends, DELAYS))

    def _waits(self, name: str, text: str) -> bool:
        if name == "delay":
            return (values.integer(text, self.target) or 0) > 0
        times = [text] if name == "pcmk_delay_max" else [time for _, time in delays(text).times]
        return any((values.interval(time, self.target) or 0) >= 1000 for time in times)

    @property
    def disabled(self) -> bool:
        """Whether it is disabled: the fencer then does not use it."""
        if self.resource.meta_depends("target-role"):
            return False
        role = self.resource.meta("target-role")
        return role is not None and (role.value or "").lower() == "stopped"


def fence_devices(pacemaker: Pacemaker) -> tuple[FenceDevice, ...]:
    """All devices except the pseudo device for watchdogs."""
    found = (FenceDevice(one, pacemaker.target) for one in pacemaker.fence_devices)
    return tuple(device for device in found if device.type != WATCHDOG)


class DeviceTimeout(NamedTuple):
    """A device has this long to fence a node."""

    name: str
    milliseconds: int | None
    """It is None if a rule decides, or if the value is not a positive time."""
    setting: Setting | None
    own: bool
    """Whether it is a parameter of the device, which replaces the cluster's property."""


def effective_timeout(pacemaker: Pacemaker, device: FenceDevice) -> DeviceTimeout:
    """Returns the device's timeout for the configured fencing action, or else the cluster's."""
    off = plain(pacemaker.property("fencing-action")) in ("off", "poweroff")
    name = "pcmk_off_timeout" if off else "pcmk_reboot_timeout"
    if device.depends(name):
        return DeviceTimeout(name, None, None, own=True)
    if (own := device.param(name)) is not None:
        text = plain(own)
        if device.target.before(values.STRICT_TIMES):
            # These fencers ignore the unit: 2m means 2 seconds.
            text = re.split(r"(?<=\d)\D", text)[0]
        return DeviceTimeout(name, values.milliseconds(text, device.target) or None, own, own=True)
    size, setting = fencing_timeout(pacemaker) or (None, None)
    name = setting.name if setting else pacemaker.spellings("fencing-timeout")[0]
    return DeviceTimeout(name, size, setting, own=False)


def two_nodes(pacemaker: Pacemaker, corosync: Corosync | None) -> bool:
    """Whether two nodes run corosync, according to corosync.conf or otherwise the CIB."""
    if corosync is not None and corosync.nodelist_read:
        return len(corosync.nodes) == 2
    return len(pacemaker.members) == 2


def racing(pacemaker: Pacemaker) -> list[FenceDevice]:
    """The devices with which two nodes can fence each other at the same time."""
    return [
        device
        for device in fence_devices(pacemaker)
        if device.type not in (*RESERVATION, KDUMP) and not device.disabled
    ]


def priority_delay(pacemaker: Pacemaker) -> Setting | None:
    """priority-fencing-delay, if it is above 0."""
    setting = pacemaker.property("priority-fencing-delay")
    size = None if setting is None else values.interval(setting.value or "", pacemaker.target)
    return setting if size else None
