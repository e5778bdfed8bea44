"""Records what works in a cluster at one moment, and finds the losses between two moments."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from enum import Enum, auto
from typing import NamedTuple

from hadoctor.collect.inputs.node_subjects import pacemaker_of
from hadoctor.collect.inputs.snapshot import NodeText
from hadoctor.collect.probe.corosync import WITHOUT_KNET, link_states
from hadoctor.collect.probe.pacemaker import live_cib
from hadoctor.collect.probe.replicas import ask_replicas
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.replication import read_replications, score_attribute
from hadoctor.model.pacemaker.fencing_coverage import FencingPredictor
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.services import service_of
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.phrase import listed
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess
from hadoctor.repair.work.actions import COROSYNC
from hadoctor.repair.work.step import Disruption
from hadoctor.scheduler import cib_xml
from hadoctor.scheduler.moves import ActiveNodes, active_nodes, find_moves
from hadoctor.scheduler.stopped import find_stopped

VETO = "-INFINITY"
"""The promotion score of an instance that must not be promoted."""
SYNC_TIME = 600.0
"""Seconds that a replica may take to catch up after its start."""


class LossKind(Enum):
    MEMBER = auto()
    """A node is lost, separated from other members or without quorum, or a daemon is gone."""
    LINK = auto()
    FENCING = auto()
    TICKET = auto()
    FAILURE = auto()
    PAUSE = auto()
    """Maintenance or standby has begun."""
    OUTAGE = auto()
    PRIMARY = auto()
    """A resource runs, but is not promoted anywhere."""
    INSTANCE = auto()
    """A clone runs on fewer nodes."""
    REPLICA = auto()
    """An instance can no longer be promoted."""
    MOVE = auto()
    INTERRUPTION = auto()
    """A stop or demotion that the states before and after do not show, such as a restart in place."""
    FENCED = auto()
    """A node or guest is fenced. With FENCING, it only cannot be fenced any more."""
    ATTRIBUTE = auto()
    """A remote node or guest loses a transient attribute."""
    UNIT = auto()
    """A unit has stopped with corosync or Pacemaker, and stays down."""
    REQUEST = auto()
    """A service that answered the request of a client refuses it, or answers worse."""
    REQUEST_AFTER_MOVE = auto()
    """The same on another node than before, or any other way in which a move has ended its service."""
    CONFIGURATION = auto()
    """Resources have vanished from the CIB at a join."""
    SECOND_COPY = auto()
    """A resource that is not a clone runs on several nodes."""
    UNCHECKED = auto()
    """The CIB or a log could not be read, or a request could not be tried again."""


class LiveLoss(NamedTuple):
    """A way in which the cluster is worse than before."""

    kind: LossKind
    subject: str  # the node, link, resource or ticket; empty for the whole cluster
    text: str
    way_back: str = ""
    """The command that makes up for it on the node `subject`, if there is one."""
    nodes: frozenset[str] = frozenset()
    """Where a clone loses instances or replicas, if that is known."""


class Approval(NamedTuple):
    """What the user has agreed to: the losses that the plan showed, and any move if it showed a failover."""

    disruption: Disruption = Disruption.NONE
    losses: frozenset[LiveLoss] = frozenset()
    affected: frozenset[str] = frozenset()
    """The primitives that the plan stops, moves, demotes or reloads at some time."""
    already_down: frozenset[str] = frozenset()
    """The services that the plan need not keep running."""
    doubts: frozenset[str] = frozenset()
    """The `Unmet.risk`s that a person has accepted."""
    programs: frozenset[str] = frozenset()
    """The catalogue's names of the services that may be interrupted, whichever IDs they have."""

    def with_ids_from(self, pacemaker: Pacemaker) -> Approval:
        """A new node knows the IDs of its programs only after it has joined."""
        ids = {item.id for item in pacemaker.services if service_of(item).name in self.programs}
        return self._replace(affected=self.affected | ids)

    def covers(self, loss: LiveLoss) -> bool:
        if loss.kind is LossKind.INTERRUPTION and loss.subject in self.affected:
            return True
        if loss.kind is LossKind.MOVE and self.disruption >= Disruption.FAILOVER:
            return True
        shown = [other.nodes for other in self.losses if other[:2] == loss[:2]]  # kind and subject
        if not (shown and all(shown)):
            return bool(shown)
        nodes = frozenset().union(*shown)
        if loss.kind is LossKind.REPLICA:
            return loss.nodes <= nodes  # Another replica may be the only one with all the data.
        # Pacemaker may stop other instances than in the simulation, but not more of them.
        return len(loss.nodes) <= len(nodes)


class NodeHealth(NamedTuple):
    daemons: frozenset[str] = frozenset()
    members: int = 0
    """The size of its partition."""
    quorate: bool = False
    links: Mapping[tuple[int, int], bool] = {}
    """By node ID and link: whether it is connected. Empty without knet."""
    without_knet: bool = False
    """Whether corosync has answered that it uses another transport, which has no links to compare."""


class ResourceHealth(NamedTuple):
    """The state of the partition that runs the resources."""

    cluster: ClusterState
    cib: bytes
    pacemaker: Pacemaker
    unfit_replicas: Mapping[tuple[str, str], str] = {}
    """Why a replica must not be promoted, by resource and node."""


class ClusterHealth(NamedTuple):
    nodes: Mapping[str, NodeHealth]
    resources: ResourceHealth | Unknown | None
    """None if Pacemaker answers nowhere."""


def read_health(access: NodeAccess, polled: ClusterStatus) -> ClusterHealth:
    return ClusterHealth(node_health(access, polled), resource_health(access, polled))


def node_health(access: NodeAccess, polled: ClusterStatus) -> dict[str, NodeHealth]:
    nodes = {}
    for name, node in polled.nodes.items():
        knet = link_states(access.world(name)) if COROSYNC in node.running else Unknown("")
        links = () if isinstance(knet, Unknown) else knet.links
        connected = {(link.nodeid, link.link): link.connected for link in links}
        nodes[name] = NodeHealth(
            node.running, len(node.members), node.quorate, connected, knet is WITHOUT_KNET
        )
    return nodes


def resource_health(access: NodeAccess, polled: ClusterStatus) -> ResourceHealth | Unknown | None:
    answer = polled.pacemaker()
    if answer is None:
        return None
    name, cluster = answer[0], answer[1].cluster
    state = partition_health(access, name, cluster)
    if isinstance(state, Unknown):
        return state
    worlds = {polled.uname(member): access.world(member) for member in polled.partition(name)}
    replicas = ask_replicas(state.pacemaker, cluster, worlds)
    model = read_replications(cluster, state.pacemaker, None, replicas)
    return state._replace(unfit_replicas=model.objections())


def partition_health(
    access: NodeAccess, name: str, cluster: ClusterState
) -> ResourceHealth | Unknown:
    """Returns the state of a node's partition, without asking the replicas."""
    cib = live_cib(access.world(name))
    if isinstance(cib, Unknown):
        return cib
    pacemaker = pacemaker_of(NodeText("cib.xml", cib), access.targets[name])
    if pacemaker is None:
        return Unknown("the CIB cannot be read")
    return ResourceHealth(cluster, cib, pacemaker)


def losses(before: ClusterHealth, after: ClusterHealth) -> Iterator[LiveLoss]:
    """Yields every way in which the cluster is worse afterwards. What cannot be read counts as lost."""
    yield from node_losses(before.nodes, after.nodes)
    if isinstance(before.resources, ResourceHealth) and isinstance(after.resources, ResourceHealth):
        yield from resource_losses(before.resources, after.resources)
    elif isinstance(before.resources, ResourceHealth):
        yield LiveLoss(LossKind.MEMBER, "", "Pacemaker does not answer")
    elif isinstance(before.resources, Unknown):
        why = f"the resources cannot be compared with before: {before.resources.why}"
        yield LiveLoss(LossKind.UNCHECKED, "", why)
    if isinstance(after.resources, ResourceHealth):
        old = before.resources
        known = [*second_copies(old.cluster)] if isinstance(old, ResourceHealth) else []
        # The cluster starts no unmanaged resource, and its record of one may be out of date.
        cluster = after.resources.cluster
        managed = {resource.id for resource in cluster.resources if resource.managed}
        yield from (
            loss for loss in second_copies(cluster) if loss not in known and loss.subject in managed
        )


def second_copies(cluster: ClusterState) -> Iterator[LiveLoss]:
    for resource in cluster.resources:
        nodes = sorted(cluster.online_names.intersection(resource.nodes))
        if nodes[1:] and not resource.agent.startswith("stonith:"):
            text = f"{resource.id} runs on {listed(nodes)} at once"
            yield LiveLoss(LossKind.SECOND_COPY, resource.id, text)


def node_losses(
    before: Mapping[str, NodeHealth], after: Mapping[str, NodeHealth]
) -> Iterator[LiveLoss]:
    for name, old in before.items():
        new = after.get(name)
        if new is None:
            yield LiveLoss(LossKind.MEMBER, name, f"{name} does not answer")
        elif gone := sorted(old.daemons - new.daemons):
            yield LiveLoss(LossKind.MEMBER, name, f"{gone[0]} is not running on {name}")
        elif new.members < old.members:
            text = f"{name} sees only {new.members} of {old.members} members"
            yield LiveLoss(LossKind.MEMBER, name, text)
        elif old.quorate and not new.quorate:
            yield LiveLoss(LossKind.MEMBER, name, f"{name} has no quorum")
        elif old.links and not (new.links or new.without_knet) and new.members == old.members:
            yield LiveLoss(LossKind.LINK, name, f"the links of {name} cannot be read")
        else:
            down = {key[1] for key, up in new.links.items() if not up and old.links.get(key)}
            for link in sorted(down):
                yield LiveLoss(LossKind.LINK, str(link), f"link {link} goes down")


def resource_losses(before: ResourceHealth, after: ResourceHealth) -> Iterator[LiveLoss]:
    old, new, model = before.cluster, after.cluster, before.pacemaker
    gone = find_stopped(old, new, model)
    for resource, demoted in gone.items():
        if demoted:
            yield LiveLoss(LossKind.PRIMARY, resource, f"OUTAGE of {resource}: nothing is promoted")
        else:
            yield LiveLoss(LossKind.OUTAGE, resource, f"OUTAGE of {resource}")
    # A clone that only gains an instance has not moved.
    for move in (move for move in find_moves(old, new, model) if move.origin or move.promoted):
        verb = "is promoted on" if move.promoted else "moves to"
        text = f"{move.resource} {verb} {listed(move.to)}, with a short outage"
        yield LiveLoss(LossKind.MOVE, move.resource, text)
    places = active_nodes(new, model)
    for resource, old_place in active_nodes(old, model).items():
        nodes = places[resource].nodes if resource in places else ()
        if model.resources[resource].clone and 0 < len(nodes) < len(old_place.nodes):
            lost = frozenset(old_place.nodes).difference(nodes)
            text = f"{resource} stops on {listed(sorted(lost))}"
            yield LiveLoss(LossKind.INSTANCE, resource, text, nodes=lost)
    yield from _replica_losses(before, after)
    for ticket in sorted(cib_xml.tickets(before.cib) - cib_xml.tickets(after.cib)):
        yield LiveLoss(LossKind.TICKET, ticket, f"the ticket {ticket} is lost")
    for node in sorted(_fenceable_nodes(before) - _fenceable_nodes(after)):
        if any(state.name == node for state in new.nodes):
            yield LiveLoss(LossKind.FENCING, node, f"{node} cannot be fenced")
    known = {failure[:3] for failure in old.failures}  # resource, task and node
    for resource, task, node in sorted({failure[:3] for failure in new.failures} - known):
        yield LiveLoss(LossKind.FAILURE, resource, f"the {task} of {resource} on {node} has failed")
    # Pacemaker also shows a standby for a member on which it has not started yet.
    pending = {node.name for node in new.nodes if node.pending}
    for subject, text in sorted(_pauses(new).items() - _pauses(old).items()):
        if subject not in pending:
            yield LiveLoss(LossKind.PAUSE, subject, text)


def describe_losses(all_losses: Iterable[LiveLoss]) -> list[str]:
    texts = {loss.text: loss for loss in all_losses}
    down = [loss.subject for loss in texts.values() if loss.kind is LossKind.OUTAGE]
    others = [text for text, loss in texts.items() if loss.kind is not LossKind.OUTAGE]
    return [f"OUTAGE of {listed(down, len(down))}", *others] if down else others


def _replica_losses(before: ResourceHealth, after: ResourceHealth) -> Iterator[LiveLoss]:
    """Ignores a node whose instance is stopped in both states. It could not take over before either, although
    it keeps its old score until a primary's agent withdraws that."""
    offered = promotable_nodes(after)
    places = [active_nodes(state.cluster, before.pacemaker) for state in (before, after)]
    for resource, old in promotable_nodes(before).items():
        new = offered.get(resource, set())
        # In a bundle, the instances run on guest nodes, but their scores may be on the hosts.
        if before.pacemaker.resources[resource].outermost.kind != "bundle":
            running = {
                node for place in places for node in place.get(resource, ActiveNodes()).nodes
            }
            old, new = old & running, new & running
        if len(new) < len(old):
            text = f"{resource} cannot be promoted on {listed(sorted(old - new))}"
            yield LiveLoss(LossKind.REPLICA, resource, text, nodes=frozenset(old - new))


def promotable_nodes(state: ResourceHealth) -> dict[str, set[str]]:
    """Returns for each promotable resource the nodes on which its agent allows a promotion."""
    nodes: dict[str, set[str]] = {}
    permanent = {node.name: node.attributes for node in state.pacemaker.nodes}
    for primitive in state.pacemaker.primitives:
        if not (primitive.clone and primitive.clone.promotable):
            continue
        for node in state.cluster.online_names:
            name = score_attribute(primitive.id)
            stored = permanent[node].get(name) if node in permanent else None
            score = cib_xml.attributes(state.cib, node).get(name, setting_text(stored) or VETO)
            # The agent forbids a promotion with a negative score, or by setting none.
            if not score.startswith("-") and (primitive.id, node) not in state.unfit_replicas:
                nodes.setdefault(primitive.id, set()).add(node)
    return nodes


def _fenceable_nodes(state: ResourceHealth) -> set[str]:
    names = [node.name for node in state.cluster.nodes if node.type == "member"]
    fencing = FencingPredictor(state.pacemaker, names)
    return {
        name
        for name in names
        if fencing.is_enabled and fencing.has_fencing_method and not fencing.why_not_fenceable(name)
    }


def _pauses(cluster: ClusterState) -> dict[str, str]:
    paused = {node.name: f"{node.name} is on standby" for node in cluster.nodes if node.standby}
    return paused | ({"": "the cluster is in maintenance mode"} if cluster.maintenance else {})


def has_masked_parameters(state: ResourceHealth) -> bool:
    """Returns whether the node has masked a secret on which the restart of a service depends."""
    relevant = (
        primitive
        for primitive in state.pacemaker.primitives
        if not primitive.is_fencing or primitive.meta("provides")
    )
    return any(
        "**" in (pair.get("value") or "")
        for primitive in relevant
        for pair in primitive.element.walk()
    )
