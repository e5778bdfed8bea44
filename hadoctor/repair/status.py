"""Polls the nodes for the little that repairs check again and again: daemons, quorum and Pacemaker."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple, TypeVar

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, NodeState
from hadoctor.facts.node.quorum import QuorumState
from hadoctor.facts.node.stack import DAEMONS
from hadoctor.probe import pacemaker
from hadoctor.probe.corosync import quorum
from hadoctor.probe.idle import IDLE
from hadoctor.probe.stack import daemons
from hadoctor.probe.world import World
from hadoctor.remote.route import Route
from hadoctor.repair.disk import RefusedError
from hadoctor.repair.rollout.allowed import COROSYNC, DEVICE, PACEMAKER
from hadoctor.target import Targets

SBD, DLM = "sbd", "dlm_controld"
_UNITS = {"corosync-qdevic": DEVICE, **dict.fromkeys(("pacemakerd", *DAEMONS), PACEMAKER)}
_DOWN = Unknown("it is not running")
T = TypeVar("T")


class NodeAccess(NamedTuple):
    """How to read from the nodes, each by its name."""

    world: Callable[[str], World]
    """Raises RefusedError."""
    routes: Mapping[str, Route | None]
    """None for the machine that hadoctor runs on."""
    targets: Mapping[str, Targets]


class PacemakerStatus(NamedTuple):
    cluster: ClusterState
    controller: str
    """The state of the designated controller, e.g. S_IDLE or S_TRANSITION_ENGINE; empty if unknown."""

    @property
    def idle(self) -> bool:
        return self.controller == IDLE


class NodeStatus(NamedTuple):
    running: frozenset[str] = frozenset()
    """The units that have a process, and `SBD` and `DLM`."""
    quorum: QuorumState | Unknown = _DOWN
    pacemaker: PacemakerStatus | Unknown = _DOWN
    disks: tuple[str, ...] = ()
    """The disks that SBD watches."""

    @property
    def nodeid(self) -> int:
        return 0 if isinstance(self.quorum, Unknown) else self.quorum.nodeid

    @property
    def members(self) -> frozenset[int]:
        voters = () if isinstance(self.quorum, Unknown) else self.quorum.voters
        return frozenset(voter.nodeid for voter in voters if voter.nodeid)

    @property
    def quorate(self) -> bool:
        return not isinstance(self.quorum, Unknown) and self.quorum.quorate


class ClusterStatus(NamedTuple):
    nodes: Mapping[str, NodeStatus]
    lost: Mapping[str, str]
    """Why the other nodes cannot be asked."""

    def running(self, unit: str) -> tuple[str, ...]:
        return tuple(name for name, node in self.nodes.items() if unit in node.running)

    @property
    def in_transition(self) -> bool:
        """Whether Pacemaker is doing something that will end."""
        return any(
            isinstance(seen := node.pacemaker, PacemakerStatus)
            and (seen.cluster.starting or seen.controller not in ("", IDLE))
            for node in self.nodes.values()
        )

    def partition(self, name: str) -> frozenset[str]:
        """Returns the nodes that are in one membership with this one, including itself."""
        own = self.nodes.get(name, NodeStatus())
        if isinstance(own.quorum, Unknown) or COROSYNC not in own.running:
            return frozenset()
        # Hosts that run a package's sample file all report node 1, and often the same ring.
        return frozenset(
            other
            for other, node in self.nodes.items()
            if not isinstance(node.quorum, Unknown)
            and (node.quorum.ring, node.members) == (own.quorum.ring, own.members)
            and (other == name or node.nodeid != own.nodeid)
        )

    def pacemaker(self, avoid: Iterable[str] = ()) -> tuple[str, PacemakerStatus] | None:
        """Returns the node to ask about Pacemaker, with its answer. It is in the partition that runs
        the resources, and if possible not in `avoid`."""

        def rank(answer: tuple[str, PacemakerStatus]) -> tuple[object, ...]:
            node, cluster = self.nodes[answer[0]], answer[1].cluster
            has_resources = any(cluster.sure.intersection(r.nodes) for r in cluster.resources)
            size = -len(node.members)
            return not has_resources, not node.quorate, size, answer[0] in avoid, not cluster.dc

        answers = ((name, node.pacemaker) for name, node in self.nodes.items())
        known = [(name, seen) for name, seen in answers if isinstance(seen, PacemakerStatus)]
        return min(known, key=rank, default=None)

    def uname(self, name: str) -> str:
        """Returns Pacemaker's name for a node in its own partition."""
        for member in sorted(self.partition(name)):
            seen = self.nodes[member].pacemaker
            if isinstance(seen, PacemakerStatus) and seen.cluster.dc:
                return seen.cluster.name_of(self.nodes[name].nodeid) or name
        return name


def trouble(node: NodeState) -> str:
    """Returns what prevents a node from running resources; empty if nothing does."""
    if node.unclean:
        return "unclean"
    if node.pending:
        return "pending"
    if not node.online:
        return "offline"
    if node.standby:
        return "on standby"
    return "in maintenance" if node.maintenance else ""


def in_parallel(function: Callable[[str], T], names: Iterable[str]) -> dict[str, T]:
    """Calls a function for all nodes at once. An error is only raised when all have finished."""
    nodes = tuple(names)
    with ThreadPoolExecutor(len(nodes) or 1) as pool:
        return dict(zip(nodes, pool.map(function, nodes), strict=True))


def poll(access: NodeAccess, names: Iterable[str]) -> ClusterStatus:
    answers = in_parallel(lambda name: _node_status(access, name), names)
    return ClusterStatus(
        {name: node for name, node in answers.items() if isinstance(node, NodeStatus)},
        {name: why for name, why in answers.items() if isinstance(why, str)},
    )


def pacemaker_status(world: World) -> PacemakerStatus | Unknown:
    cluster = pacemaker.cluster(world)
    if isinstance(cluster, Unknown):
        return cluster
    return PacemakerStatus(cluster, pacemaker.dc_state(world, cluster))


def _node_status(access: NodeAccess, name: str) -> NodeStatus | str:
    try:
        world = access.world(name)
    except RefusedError as error:
        return str(error)
    processes = daemons(world)
    if isinstance(processes, Unknown):
        return f"{name} cannot be reached: {processes.why}"
    running = frozenset(_UNITS.get(process.name, process.name) for process in processes)
    titles = (" ".join(process.arguments).split() for process in processes if process.name == SBD)
    node = NodeStatus(
        running,
        quorum(world) if COROSYNC in running else _DOWN,
        pacemaker_status(world) if PACEMAKER in running else _DOWN,
        tuple(word for words in titles if "watcher:" in words for word in words if word[0] == "/"),
    )
    # Last, so that a node that was lost meanwhile does not look like one whose daemons hang.
    locks = world.processes((DLM,))
    if isinstance(locks, Unknown):
        return f"{name} cannot be reached: {locks.why}"
    return node._replace(running=running | {process.name for process in locks})
