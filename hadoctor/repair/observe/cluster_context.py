"""Describes the cluster for planners: its nodes, their services, and the installed programs."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from hadoctor.command import Command, instruction, sh
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.facts.node.files import AUTHKEY
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.local_node import LocalNodeFinder
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.proxmox_ve import PROXMOX_CONF, Proxmox
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.shell import Shell, shell_of
from hadoctor.facts.node.votequorum import QuorumState, Voter, running_votes
from hadoctor.model.corosync import Corosync
from hadoctor.model.distributions import DISTRIBUTIONS, Distribution
from hadoctor.model.nodelist import NodelistNode
from hadoctor.model.vote_counting import quorum_without
from hadoctor.repair.work.actions import CONF
from hadoctor.scheduler.daemons import is_dlm

COROSYNC_AGENTS = ("controld", "gfs2", "lvmlockd")
"""Agents of resources that stop with corosync, even if Pacemaker does not manage them."""


class ClusterContext(NamedTuple):
    local: str = ""
    """The name of this node in the nodelist; empty if unknown."""
    peers: tuple[str, ...] = ()
    missing: tuple[str, ...] = ()
    """The other nodes that are not members, according to corosync on this node."""
    all_are_members: bool = False
    """Whether corosync runs here and all nodes are members."""
    pacemaker: bool = False  # whether it is installed and in use
    has_quorum_device: bool = False
    """Whether the cluster has a quorum device."""
    needs_running_corosync: bool = False
    """Whether sbd or one of COROSYNC_AGENTS runs: services must then stop when corosync restarts."""
    proxmox: bool = False
    may_rejoin: frozenset[str] = frozenset()
    """On Proxmox VE, the only nodes on which a person may let hadoctor start or restart corosync."""
    shell: Shell = Shell.CRM  # crmsh, pcs or neither, for printed commands
    maintenance: bool = False
    """Whether the cluster is in maintenance mode. A procedure then leaves it on."""
    unames: tuple[tuple[str, str], ...] = ()  # name in the nodelist, name in Pacemaker
    quorum: QuorumState | None = None
    dependent_units: tuple[str, ...] = ()
    """The other active units that stop with the cluster on this node. No fact has them."""
    key_file: str = ""
    """The file from which the running corosync has its key; empty if it has none."""

    def uname(self, node: str) -> str:
        """Returns a node's name for Pacemaker's tools: a nodelist may have only addresses."""
        return dict(self.unames).get(node, node)

    has_ssh: bool = True
    """Whether printed steps may copy a file with scp, or ask hadoctor to read the other nodes."""

    @property
    def all_nodes(self) -> tuple[str, ...]:
        return (self.local, *self.peers) if self.local else self.peers

    @property
    def conf_path(self) -> str:
        return PROXMOX_CONF if self.proxmox else CONF

    @property
    def conf_hint(self) -> str:
        """Returns a phrase for messages: the path of the file to edit, and what else the edit needs."""
        also = (
            " on a node with quorum (and increase its config_version)"
            if self.proxmox
            else " on all nodes"
        )
        return f"{self.conf_path}{also}"

    @property
    def nodes(self) -> tuple[str, ...]:
        """Returns all nodes in an order that is the same on each of them."""
        return tuple(sorted(self.all_nodes))

    @property
    def units(self) -> tuple[str, ...]:
        """Returns the units to start. corosync-qdevice stops with corosync, and nothing else starts it."""
        units = ["corosync"]
        if self.has_quorum_device:
            units.append("corosync-qdevice")
        if self.pacemaker:
            units.append("pacemaker")
        return tuple(units)

    @property
    def start(self) -> Command:
        return sh("systemctl start -- {}", self.units)

    @property
    def can_spare_a_node(self) -> bool:
        """Returns whether the members keep quorum without any one of them, as far as is known."""
        if self.quorum is None:
            return False
        # If the members are not listed, each is assumed to have one vote.
        voters = self.quorum.voters or tuple(Voter(id_ + 1, 1) for id_ in range(self.quorum.total))
        votes = running_votes(self.quorum._replace(voters=voters), {})
        spared = [quorum_without(votes, [member.name]).quorate for member in votes.members]
        return bool(spared) and all(spared)

    @staticmethod
    def derived(facts: Facts) -> ClusterContext:  # called for a planner that asks for this type
        conf, running, stack = facts.get(Corosync), facts.get(RunningMap), facts.get(Stack)
        cluster, quorum = facts.get(ClusterState), facts.get(QuorumState)
        name_in_file = ""
        if not isinstance(conf, Unknown):
            name_in_file = local_name(
                conf, facts.get(Interfaces), facts.get(Identity), facts.get(Names)
            )
            if name_in_file and conf.nodes[1:] and _runs_another_file(running, name_in_file):
                running = cluster = quorum = Unknown("it belongs to another cluster")
        listed = () if isinstance(running, Unknown) else running.nodes
        names = [node.name for node in listed]
        entry = None if isinstance(running, Unknown) else running.local_node
        local = entry.name if entry else ""
        device = not isinstance(running, Unknown) and "quorum.device.model" in running.keys
        if not isinstance(conf, Unknown):
            names = names or [node.label for node in conf.nodes]
            local = local or name_in_file
            device = device or bool(conf.votes.device)
        joined = frozenset() if isinstance(running, Unknown) else running.member_ids
        missing = tuple(n.name for n in listed if n.nodeid not in joined)
        sbd = not isinstance(stack, Unknown) and stack.sbd is not None
        state = ClusterState("") if isinstance(cluster, Unknown) else cluster
        return ClusterContext(
            local=local,
            peers=tuple(name for name in names if name != local),
            missing=tuple(name for name in missing if name != local) if joined else (),
            all_are_members=bool(listed) and bool(joined) and not missing,
            pacemaker=isinstance(stack, Stack)
            and stack.pacemaker_installed
            and stack.pacemaker_used,
            has_quorum_device=device,
            needs_running_corosync=sbd or any(map(needs_corosync, state.resources)),
            proxmox=facts.get(Proxmox) == Proxmox(present=True),
            maintenance=state.maintenance,
            unames=tuple((node.name, state.name_of(node.nodeid) or node.name) for node in listed),
            quorum=None if isinstance(quorum, Unknown) else quorum,
            shell=shell_of(facts.get(Identity)),
            key_file=_key_file(running),
        )


def needs_corosync(resource: ResourceState) -> bool:
    return is_dlm(resource) or resource.agent.lower().endswith(COROSYNC_AGENTS)


def _key_file(running: RunningMap | Unknown) -> str:
    if isinstance(running, Unknown) or not running.encrypts or "totem.key" in running.keys:
        return ""
    return running.keys.get("totem.keyfile", AUTHKEY)


def _runs_another_file(running: RunningMap | Unknown, name: str) -> bool:
    """Returns whether corosync runs as another node than `name`; its nodelist may then name other hosts."""
    if isinstance(running, Unknown) or running.local_node is None:
        return False
    return running.local_node.name != name or running.is_package_sample


def local_name(
    conf: Corosync,
    interfaces: Interfaces | Unknown,
    identity: Identity | Unknown,
    names: Names | Unknown,
) -> str:
    if isinstance(interfaces, Unknown) or isinstance(identity, Unknown):
        return ""
    known = Names(()) if isinstance(names, Unknown) else names
    node = LocalNodeFinder(interfaces, identity, known).node(conf)
    return node.label if isinstance(node, NodelistNode) else ""


def distribution_lines(
    identity: Identity | Unknown, command: Callable[[Distribution], Command]
) -> list[str]:
    """Returns the command for this distribution, or a step for each distribution if it is unknown."""
    if not isinstance(identity, Unknown) and identity.distribution:
        return [command(identity.distribution)]
    names: dict[Command, list[str]] = {}
    for distribution in DISTRIBUTIONS:
        names.setdefault(command(distribution), []).append(distribution.name)
    return [instruction(f"On {' and '.join(group)}", line) for line, group in names.items()]
