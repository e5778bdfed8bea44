"""Polls the nodes for their daemons, quorum and Pacemaker, and says whether the cluster is still busy."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, NamedTuple, TypeVar

from hadoctor.collect.probe import pacemaker
from hadoctor.collect.probe.corosync import quorum_state, running_map
from hadoctor.collect.probe.identity.daemons import running_daemons
from hadoctor.collect.probe.pacemaker import IDLE, dc_state, reasons_not_ready
from hadoctor.collect.probe.world import World
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.links import KnetLinks
from hadoctor.facts.node.processes import PACEMAKER_DAEMONS, Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QuorumState, Voter
from hadoctor.repair.work.actions import COROSYNC, DEVICE, PACEMAKER
from hadoctor.repair.work.refusal import RefusedError
from hadoctor.repair.work.step import Disruption, Repair
from hadoctor.repair.work.step_events import started_units
from hadoctor.target import Targets

if TYPE_CHECKING:
    from hadoctor.collect.remote.route import SshRoute


SBD, DLM = "sbd", "dlm_controld"
_UNITS = {"corosync-qdevic": DEVICE, **dict.fromkeys(("pacemakerd", *PACEMAKER_DAEMONS), PACEMAKER)}
"""The unit of each process, by its name, which the kernel cuts to 15 characters."""
_NOT_RUNNING = Unknown("it is not running")
T = TypeVar("T")


class NodeAccess(NamedTuple):
    """How to read from the nodes, each by its name."""

    world: Callable[[str], World]
    routes: Mapping[str, SshRoute | None]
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
    """The systemd units whose daemons run, plus the process names `SBD` and `DLM` if those run."""
    quorum: QuorumState | Unknown = _NOT_RUNNING
    pacemaker: PacemakerStatus | Unknown = _NOT_RUNNING
    sbd_disks: tuple[str, ...] = ()  # the SBD disks that sbd watches, from its process titles

    @property
    def cluster(self) -> ClusterState | None:
        """Returns the status of its partition; None unless Pacemaker answers."""
        return None if isinstance(self.pacemaker, Unknown) else self.pacemaker.cluster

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
    """For each node that could not be asked, the reason."""

    def running(self, unit: str) -> tuple[str, ...]:
        return tuple(name for name, node in self.nodes.items() if unit in node.running)

    @property
    def in_transition(self) -> bool:
        """Returns whether Pacemaker is doing something that will end."""
        return any(
            isinstance(polled := node.pacemaker, PacemakerStatus)
            and (polled.cluster.starting or polled.controller not in ("", IDLE))
            for node in self.nodes.values()
        )

    def partition(self, name: str) -> frozenset[str]:
        """Returns the nodes that are in one membership with this one, including itself."""
        this_node = self.nodes.get(name, NodeStatus())
        if isinstance(this_node.quorum, Unknown) or COROSYNC not in this_node.running:
            return frozenset()
        # Separate hosts with the sample corosync.conf may report the same ring, but all have node ID 1.
        return frozenset(
            other
            for other, node in self.nodes.items()
            if not isinstance(node.quorum, Unknown)
            and (node.quorum.ring, node.members) == (this_node.quorum.ring, this_node.members)
            and (other == name or node.nodeid != this_node.nodeid)
        )

    def pacemaker(self, avoid: Iterable[str] = ()) -> tuple[str, PacemakerStatus] | None:
        """Returns the node to ask about Pacemaker, with its answer. It is in the partition that runs
        the resources, and if possible not in `avoid`."""

        def rank(answer: tuple[str, PacemakerStatus]) -> tuple[object, ...]:
            node, cluster = self.nodes[answer[0]], answer[1].cluster
            has_resources = any(
                cluster.online_names.intersection(resource.nodes) for resource in cluster.resources
            )
            size = -len(node.members)
            return not has_resources, not node.quorate, size, answer[0] in avoid, not cluster.dc

        answers = ((name, node.pacemaker) for name, node in self.nodes.items())
        known = [(name, polled) for name, polled in answers if isinstance(polled, PacemakerStatus)]
        return min(known, key=rank, default=None)

    def uname(self, name: str) -> str:
        """Returns Pacemaker's name for a node in its own partition."""
        for member in sorted(self.partition(name)):
            polled = self.nodes[member].pacemaker
            if isinstance(polled, PacemakerStatus) and polled.cluster.dc:
                return polled.cluster.name_of(self.nodes[name].nodeid) or name
        return name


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
    cluster = pacemaker.query_cluster(world)
    if isinstance(cluster, Unknown):
        return cluster
    return PacemakerStatus(cluster, pacemaker.dc_state(world, cluster))


def _node_status(access: NodeAccess, name: str) -> NodeStatus | str:
    try:
        world = access.world(name)
    except RefusedError as error:
        return str(error)
    processes = running_daemons(world)
    if isinstance(processes, Unknown):
        return f"{name} cannot be reached: {processes.why}"
    running = frozenset(_UNITS.get(process.name, process.name) for process in processes)
    titles = (" ".join(process.arguments).split() for process in processes if process.name == SBD)
    node = NodeStatus(
        running,
        _membership(world) if COROSYNC in running else _NOT_RUNNING,
        pacemaker_status(world) if PACEMAKER in running else _NOT_RUNNING,
        tuple(word for words in titles if "watcher:" in words for word in words if word[0] == "/"),
    )
    # This query comes last, so that a node that was lost meanwhile does not look as if its daemons hang.
    dlm = world.processes((DLM,))
    if isinstance(dlm, Unknown):
        return f"{name} cannot be reached: {dlm.why}"
    return node._replace(running=running | {process.name for process in dlm})


def _membership(world: World) -> QuorumState | Unknown:
    """Without a quorum provider, corosync-quorumtool fails. corosync still knows its members."""
    state = quorum_state(world)
    if not isinstance(state, Unknown):
        return state
    running = running_map(world)
    if isinstance(running, Unknown) or not running.member_ids or "quorum.provider" in running.keys:
        return state
    voters = tuple(Voter(nodeid, 0) for nodeid in sorted(running.member_ids))
    return QuorumState(quorate=False, provider="", nodeid=running.local_nodeid, voters=voters)


def fences_with_quorum(cluster: ClusterState) -> bool:
    """Returns whether a partition may fence a node as soon as it has quorum."""
    if not cluster.fencing_enabled:
        return False
    return not cluster.dc or any(node.unclean for node in cluster.nodes)


def why_busy(world: World, cluster: ClusterState) -> str:
    """Returns why the cluster must not be changed now; empty if it may be."""
    return next(reasons_not_ready(cluster, dc_state(world, cluster)), "")


def is_reacting(repair: Repair, facts: Facts, world: World) -> bool:
    if repair.may_disconnect and _is_disconnected(facts):
        return True
    return repair.disruption >= Disruption.RESTART and _is_pacemaker_busy(repair, facts, world)


def _is_disconnected(facts: Facts) -> bool:
    """Returns whether corosync does not yet reach all nodes on all links, which takes some seconds."""
    running, knet = facts.get(RunningMap), facts.get(KnetLinks)
    if isinstance(running, Unknown):
        return False
    links = () if isinstance(knet, Unknown) else knet.links
    listed = {node.nodeid for node in running.nodes}
    return bool(listed - running.member_ids) or not all(link.connected for link in links)


def _is_pacemaker_busy(repair: Repair, facts: Facts, world: World) -> bool:
    stack, cluster, quorum = facts.get(Stack), facts.get(ClusterState), facts.get(QuorumState)
    if isinstance(stack, Unknown) or stack.pacemaker is None:
        return False
    if isinstance(cluster, Unknown):
        return True
    if PACEMAKER in started_units(repair) and isinstance(quorum, QuorumState):
        # Another member stays pending until somebody starts Pacemaker there too.
        nodes = (node for node in cluster.nodes if node.unclean or node.id == str(quorum.nodeid))
        cluster = cluster._replace(nodes=tuple(nodes))
    return bool(why_busy(world, cluster))
