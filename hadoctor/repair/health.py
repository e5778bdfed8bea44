"""What works in a cluster at one moment, and the one comparison of two such moments. The gate compares
with a predicted moment, and the verification with a real one."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from enum import Enum, auto
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.inputs.snapshot import Text, pacemaker_of
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.probe.corosync import link_states
from hadoctor.probe.pacemaker import live_cib
from hadoctor.probe.replication import unfit_replicas
from hadoctor.repair import cib_status
from hadoctor.repair.rollout.actions import COROSYNC
from hadoctor.repair.status import ClusterStatus, NodeAccess
from hadoctor.repair.step import Disruption
from hadoctor.scheduler.moves import moves, placed, stopped
from hadoctor.verdict.fencing import Fencing

VETO = "-INFINITY"
"""The promotion score of an instance that must not be promoted."""
CATCH_UP = 600.0
"""Seconds for a replica to catch up after its start."""


class LossKind(Enum):
    MEMBER = auto()
    """A node is lost, cut off or without quorum, or a daemon is gone."""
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
    UNCHECKED = auto()
    """Pacemaker answered before the change, but its CIB could not be read."""


class Loss(NamedTuple):
    """A way in which the cluster is worse than before."""

    kind: LossKind
    subject: str
    text: str


class Accepted(NamedTuple):
    """What the user has agreed to: the losses that the plan showed, and with a failover any move."""

    disruption: Disruption = Disruption.NONE
    losses: frozenset[Loss] = frozenset()

    def covers(self, loss: Loss) -> bool:
        if loss.kind is LossKind.MOVE and self.disruption >= Disruption.FAILOVER:
            return True
        return any(loss[:2] == shown[:2] for shown in self.losses)


class NodeHealth(NamedTuple):
    daemons: frozenset[str] = frozenset()
    members: int = 0
    """The size of its partition."""
    quorate: bool = False
    links: Mapping[tuple[int, int], bool] = {}
    """By node ID and link: whether it is connected. Empty without knet."""


class Resources(NamedTuple):
    """The state of the partition that runs the resources."""

    cluster: ClusterState
    cib: bytes
    pacemaker: Pacemaker
    unfit: Mapping[tuple[str, str], str] = {}
    """By resource and node: why a replica must not be promoted, according to the service itself."""


class Health(NamedTuple):
    nodes: Mapping[str, NodeHealth]
    resources: Resources | Unknown | None
    """None if Pacemaker answers nowhere."""


def health(access: NodeAccess, status: ClusterStatus) -> Health:
    return Health(node_health(access, status), resources(access, status))


def node_health(access: NodeAccess, status: ClusterStatus) -> dict[str, NodeHealth]:
    nodes = {}
    for name, node in status.nodes.items():
        knet = link_states(access.world(name)) if COROSYNC in node.running else Unknown("")
        links = () if isinstance(knet, Unknown) else knet.links
        connected = {(link.nodeid, link.link): link.connected for link in links}
        nodes[name] = NodeHealth(node.running, len(node.members), node.quorate, connected)
    return nodes


def resources(access: NodeAccess, status: ClusterStatus) -> Resources | Unknown | None:
    answer = status.pacemaker()
    if answer is None:
        return None
    name, cluster = answer[0], answer[1].cluster
    cib = live_cib(access.world(name))
    if isinstance(cib, Unknown):
        return cib
    pacemaker = pacemaker_of(Text("cib.xml", cib), access.targets[name])
    if pacemaker is None:
        return Unknown("the CIB cannot be read")
    worlds = {status.uname(member): access.world(member) for member in status.partition(name)}
    return Resources(cluster, cib, pacemaker, unfit_replicas(pacemaker, cluster, worlds))


def losses(before: Health, after: Health) -> Iterator[Loss]:
    """Yields every way in which the cluster is worse afterwards. What can no longer be seen is lost."""
    yield from node_losses(before.nodes, after.nodes)
    if isinstance(before.resources, Resources) and isinstance(after.resources, Resources):
        yield from resource_losses(before.resources, after.resources)
    elif isinstance(before.resources, Resources):
        yield Loss(LossKind.MEMBER, "", "Pacemaker does not answer")
    elif isinstance(before.resources, Unknown):
        why = f"the resources cannot be compared with before: {before.resources.why}"
        yield Loss(LossKind.UNCHECKED, "", why)


def node_losses(
    before: Mapping[str, NodeHealth], after: Mapping[str, NodeHealth]
) -> Iterator[Loss]:
    for name, old in before.items():
        new = after.get(name)
        if new is None:
            yield Loss(LossKind.MEMBER, name, f"{name} does not answer")
        elif gone := sorted(old.daemons - new.daemons):
            yield Loss(LossKind.MEMBER, name, f"{gone[0]} is not running on {name}")
        elif new.members < old.members:
            text = f"{name} sees only {new.members} of {old.members} members"
            yield Loss(LossKind.MEMBER, name, text)
        elif old.quorate and not new.quorate:
            yield Loss(LossKind.MEMBER, name, f"{name} has no quorum")
        elif old.links and not new.links and new.members == old.members:
            yield Loss(LossKind.LINK, name, f"the links of {name} cannot be read")
        else:
            down = {key[1] for key, up in new.links.items() if not up and old.links.get(key)}
            for link in sorted(down):
                yield Loss(LossKind.LINK, str(link), f"link {link} goes down")


def resource_losses(before: Resources, after: Resources) -> Iterator[Loss]:
    old, new, model = before.cluster, after.cluster, before.pacemaker
    gone = stopped(old, new, model)
    for resource, demoted in gone.items():
        if demoted:
            yield Loss(LossKind.PRIMARY, resource, f"OUTAGE of {resource}: nothing is promoted")
        else:
            yield Loss(LossKind.OUTAGE, resource, f"OUTAGE of {resource}")
    # A clone that only gains an instance has not moved.
    for move in (move for move in moves(old, new, model) if move.origin or move.promoted):
        verb = "is promoted on" if move.promoted else "moves to"
        text = f"{move.resource} {verb} {listed(move.to)}, with a short outage"
        yield Loss(LossKind.MOVE, move.resource, text)
    places = placed(new, model)
    for resource, was in placed(old, model).items():
        nodes = places[resource].nodes if resource in places else ()
        if model.resources[resource].clone and 0 < len(nodes) < len(was.nodes):
            text = f"{resource} stops on {listed(sorted({*was.nodes} - {*nodes}))}"
            yield Loss(LossKind.INSTANCE, resource, text)
    yield from _replica_losses(before, after)
    for ticket in sorted(cib_status.tickets(before.cib) - cib_status.tickets(after.cib)):
        yield Loss(LossKind.TICKET, ticket, f"the ticket {ticket} is lost")
    for node in sorted(_fenceable(before) - _fenceable(after)):
        if any(state.name == node for state in new.nodes):
            yield Loss(LossKind.FENCING, node, f"{node} cannot be fenced")
    known = {failure[:3] for failure in old.failures}
    for resource, task, node in sorted({failure[:3] for failure in new.failures} - known):
        yield Loss(LossKind.FAILURE, resource, f"the {task} of {resource} on {node} has failed")
    for subject, text in sorted(_paused(new).items() - _paused(old).items()):
        yield Loss(LossKind.PAUSE, subject, text)


def described(losses: Iterable[Loss]) -> list[str]:
    """Returns the losses in words, with all outages in one line."""
    texts = {loss.text: loss for loss in losses}
    down = [loss.subject for loss in texts.values() if loss.kind is LossKind.OUTAGE]
    others = [text for text, loss in texts.items() if loss.kind is not LossKind.OUTAGE]
    return [f"OUTAGE of {listed(down, len(down))}"] * bool(down) + others


def score_attribute(resource: str) -> str:
    """Returns the name of the node attribute with a promotion score."""
    return f"master-{resource}"


def _replica_losses(before: Resources, after: Resources) -> Iterator[Loss]:
    now = _promotable(after)
    for resource, old in _promotable(before).items():
        if len(now.get(resource, ())) < len(old):
            nodes = listed(sorted(old - now.get(resource, set())))
            yield Loss(LossKind.REPLICA, resource, f"{resource} cannot be promoted on {nodes}")


def _promotable(state: Resources) -> dict[str, set[str]]:
    """Returns for each promotable resource the nodes on which its agent allows a promotion."""
    nodes: dict[str, set[str]] = {}
    for primitive in state.pacemaker.primitives:
        for node in state.cluster.sure if primitive.clone and primitive.clone.promotable else ():
            score = cib_status.attributes(state.cib, node).get(score_attribute(primitive.id), VETO)
            if not score.startswith("-") and (primitive.id, node) not in state.unfit:
                nodes.setdefault(primitive.id, set()).add(node)
    return nodes


def _fenceable(state: Resources) -> set[str]:
    names = [node.name for node in state.cluster.nodes if node.type == "member"]
    fencing = Fencing(state.pacemaker, names)
    return {name for name in names if fencing.on and fencing.possible and not fencing.why_not(name)}


def _paused(cluster: ClusterState) -> dict[str, str]:
    paused = {node.name: f"{node.name} is on standby" for node in cluster.nodes if node.standby}
    return paused | ({"": "the cluster is in maintenance mode"} if cluster.maintenance else {})
