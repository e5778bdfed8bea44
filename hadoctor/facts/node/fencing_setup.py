"""The steps that set up fencing: create the devices, test them, and only then enable fencing."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from hadoctor.command import Command, Instructions, in_order, instruction, joined, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.shell import Shell
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.fencing import fence_devices, has_two_nodes
from hadoctor.model.pacemaker.node_names import NodeNames
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import drain_command, listed, stop_question

_ANY_NODE = "NODE"
_MOST_DEVICES, _MOST_TESTS = 8, 3
"""For more nodes than these, only the commands for the first node are printed."""


class FencingSetup(NamedTuple):
    """What a cluster lacks for fencing."""

    shell: Shell
    members: Sequence[str]
    """The nodes that run corosync; empty if they are unknown."""
    remote_nodes: Sequence[str] = ()
    fenceable: frozenset[str] = frozenset()
    """The nodes that have a device already."""
    used_ids: frozenset[str] = frozenset()
    needs_delay: bool = False
    """Whether two nodes could fence each other at the same time."""
    disabled_by: str = ""
    """The name of the property that disables fencing; empty if fencing is enabled."""
    has_replicas: bool = False

    @property
    def steps(self) -> Instructions:
        tests = _for_each(self._nodes, _MOST_TESTS, self._test)
        return in_order(*self._creation(), self._warning(), *tests, *self._enabling())

    @property
    def _nodes(self) -> list[str]:
        return [*(self.members or [_ANY_NODE]), *self.remote_nodes]

    def new_device(self, node: str) -> Command:
        """Returns the command that creates the device for a node."""
        return self.shell.new_fence_device(self._device_id(node), node)

    def _device_id(self, node: str) -> str:
        id_ = f"fence-{node}"
        if not re.fullmatch(r"[\w.-]+", id_, flags=re.ASCII):
            # Replacing the other characters could give two nodes the same ID.
            id_ = f"fence-{[*self._nodes, node].index(node) + 1}"
        while id_ in self.used_ids:
            id_ += "-new"
        return id_

    def _creation(self) -> Iterator[str]:
        nodes = [node for node in self._nodes if node not in self.fenceable]
        if not nodes:
            yield "test the existing fence devices, and then enable fencing."
            return
        yield instruction(
            "add a fence device for every node. Look up the AGENT for your hardware, and its PARAMETERS",
            sh("crm_resource --list-agents stonith"),
            self.shell.describe_fence_agent,
        )
        if not self.disabled_by:
            yield "Once the first device exists, the cluster will start its services and fence any lost node."
        if self.shell is Shell.NONE:
            yield "Install crmsh, because Pacemaker's own tools can only create a device from XML."
        yield "Create the devices" if self.members else "Create a device for each NODE"
        yield from _for_each(nodes, _MOST_DEVICES, self.new_device)
        if self.needs_delay:
            yield instruction(
                "Delay one device, so that the two nodes cannot fence each other at the same time",
                self.shell.set_fence_parameter(self._device_id(nodes[0]), "pcmk_delay_base", "10s"),
            )

    def _warning(self) -> str:
        which = "each device" if self.members else "each NODE in turn"
        return (
            f"When all nodes are online and none is in standby, test {which}. A test interrupts the node's"
            " services while they move."
            " If they work on another node, it really reboots the node, or another machine if the"
            " PARAMETERS are wrong. If the nodes do not have hadoctor, run its part on your workstation with"
            " --on, and continue only if that succeeds."
        )

    def _test(self, node: str) -> Instructions:
        """Returns the test of one node. It runs on the node that was tested before, and so cannot begin
        while that node is still down.

        The checks and the reboot are one line, so that pasting all steps at once cannot skip a check."""
        if node in self.remote_nodes:
            return self._test_of_remote_node(node)
        # A drill accepts a replica whose state is unknown.
        checks = [stop_question([node], ["--all"])] if self.has_replicas else []
        return in_order(
            instruction(
                f"Reboot {node}",
                joined(" && ", (*checks, fence_test(node))),
                node=self._tester(self._nodes.index(node)),
            ),
            instruction(
                f"take {node} out of standby",
                *Shell.NONE.end_transient(node, "standby"),
                condition=f"If {node} has not rebooted",
                node=node,
            ),
            f"Wait until {node} has rejoined.",
        )

    def _test_of_remote_node(self, node: str) -> Instructions:
        """Neither a drill nor `plan --stop` supports a remote node, so hadoctor only checks the result."""
        standby, *preparations = self.shell.standby_commands(node)
        test = sh(
            "{} && crm_resource --wait && hadoctor diagnose --wait 120 && stonith_admin --reboot {}",
            standby,
            node,
        )
        return in_order(
            f"hadoctor cannot predict whether the services of the remote node {node} can move.",
            instruction(
                f"reboot {node}",
                *preparations,
                test,
                condition="If another node can run them",
                node=self._tester(0),
            ),
            instruction(
                f"take {node} out of standby",
                self.shell.online(node),
                condition=f"When {node} has rejoined, or if the test has failed",
                node=self._tester(0),
            ),
        )

    def _tester(self, position: int) -> str:
        return self.members[position - 1] if self.members[1:] else "another node"

    def _enabling(self) -> Iterator[str]:
        if self.disabled_by:
            yield instruction(
                "enable fencing",
                self.shell.set_property(self.disabled_by, "true"),
                condition="If each test has rebooted the right machine",
            )


def fence_test(node: str, options: Sequence[str] = ()) -> Command:
    """Returns the command that reboots a member, but only after its services have moved and work.

    The standby ends with the reboot. `options` are for the drill."""
    return sh("{} && stonith_admin --reboot {}", drain_command(node, options), node)


def _for_each(nodes: Sequence[str], most: int, steps_for: Callable[[str], str]) -> Iterator[str]:
    if len(nodes) <= most:
        yield from map(steps_for, nodes)
    else:
        yield steps_for(nodes[0])
        yield f"Do the same for {listed(nodes[1:])}, one at a time."


def fencing_setup(
    shell: Shell, pacemaker: Pacemaker, corosync: Corosync | Unknown | None
) -> FencingSetup:
    """Returns what a configuration lacks. A device that lists no nodes is assumed to fence all of them."""
    conf = corosync if isinstance(corosync, Corosync) else None
    names = NodeNames(pacemaker, conf)
    members, remote_nodes = [*names.members.values()], [*names.remote_without_guests.values()]
    devices = [device for device in fence_devices(pacemaker) if not device.disabled]
    targets = [device.targets for device in devices]
    has_tie_breaker = (conf and conf.votes.device) or any(device.may_delay for device in devices)
    fenceable = (
        node
        for node in (*(members or [_ANY_NODE]), *remote_nodes)
        if any(not members or nodes is None or node.lower() in nodes for nodes in targets)
    )
    setting = pacemaker.fencing_enabled_setting
    return FencingSetup(
        shell,
        members,
        remote_nodes,
        frozenset(fenceable),
        frozenset(pacemaker.resources),
        needs_delay=has_two_nodes(pacemaker, conf) and not has_tie_breaker,
        disabled_by=setting.name if setting and pacemaker.is_fencing_enabled is False else "",
        has_replicas=any(service.promotable for service in pacemaker.services),
    )
