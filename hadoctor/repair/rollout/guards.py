"""Reasons not to take an action in the state that a look has found. What is unknown is a reason, too."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, ResourceState
from hadoctor.phrase import listed
from hadoctor.probe.idle import unready
from hadoctor.repair.drill.guard import trouble
from hadoctor.repair.procedures.site import TIED
from hadoctor.repair.rollout import votes
from hadoctor.repair.rollout.actions import Need, Require, Start, WhileStopped
from hadoctor.repair.rollout.allowed import COROSYNC, DEVICE, PACEMAKER
from hadoctor.repair.rollout.look import DLM, SBD, View


def required(view: View, action: Require) -> Iterator[str]:
    nodes = action.nodes
    if action.need is Need.DOWN:
        yield from (f"corosync runs on {one}" for one in view.running(COROSYNC) if one in nodes)
    elif action.need is Need.MEMBERS:
        if not all(view.partition(one) >= set(nodes) for one in nodes):
            yield f"{listed(nodes)} are not members of one cluster"
    else:
        for other in view.nodes.keys() - set(nodes):
            for one in sorted(view.partition(other).intersection(nodes)):
                yield f"{one} is in the cluster with {other}"


def unsettled(view: View, nodes: Collection[str] = ()) -> Iterator[str]:
    """Why Pacemaker is not at rest. `nodes`: those that may be stuck while joining, or not answer.
    Without quorum it fences nobody, unless it is told to ignore that."""
    excused = {view.uname(one) for one in nodes}
    for name in view.running(PACEMAKER):
        node = view.nodes[name]
        if isinstance(node.sight, Unknown):
            if name not in nodes:
                yield f"Pacemaker on {name} does not answer: {node.sight.why}"
            continue
        cluster = node.sight.cluster
        acts = node.quorate or cluster.no_quorum_policy == "ignore"
        stuck = not (cluster.starting or (cluster.dc and node.sight.controller))
        if not acts or (stuck and name in nodes):
            continue
        others = tuple(one for one in cluster.nodes if one.unclean or one.name not in excused)
        yield from unready(cluster._replace(nodes=others, quorate=True), node.sight.controller)
        if cluster.dc and not node.sight.controller:
            yield f"the controller on {cluster.dc} does not answer"


def stopping(view: View, action: WhileStopped, *, maintenance: bool = False) -> Iterator[str]:
    """`maintenance`: whether it will be on by then."""
    nodes, units = action.nodes, action.units
    if COROSYNC in units:
        yield from votes.without_nodes(view, nodes)
        for unit in (DEVICE, PACEMAKER):
            for name in view.running(unit):
                if name in nodes and unit not in units:
                    yield f"{unit} runs on {name}, and would not be stopped before corosync"
    elif DEVICE in units:
        yield from votes.without_device(view)
    found = view.witness(nodes)
    cluster = found[1].cluster if found else ClusterState("")
    for name in nodes:
        running, uname = view.nodes[name].running, view.uname(name)
        here = [one for one in cluster.resources if uname in one.nodes]
        if COROSYNC in units and DLM in running and not any(_is_tied(one) for one in here):
            yield f"DLM runs on {name} outside Pacemaker: the node would be fenced without corosync"
        if PACEMAKER not in units or PACEMAKER not in running:
            continue
        if found is None:
            yield f"cannot check which resources run on {name}: Pacemaker does not answer"
        frozen = any(one.maintenance for one in cluster.nodes if one.name == uname)
        for one in here:
            stays = maintenance or cluster.maintenance or frozen or not one.managed
            if one.blocked:
                yield f"resource '{one.id}' is blocked on {name}"
            elif stays and SBD in running:
                yield f"'{one.id}' would run on without Pacemaker, so SBD might reset {name}"
            elif stays and COROSYNC in units and _is_tied(one):
                yield f"'{one.id}' needs corosync, but Pacemaker would not stop it on {name}"


def _is_tied(resource: ResourceState) -> bool:
    return resource.agent.lower().endswith(TIED)


def starting(view: View, action: Start | WhileStopped) -> Iterator[str]:
    """The first Pacemaker of a cluster fences the nodes that are not members."""
    if PACEMAKER not in action.units:
        return
    members = set(view.running(COROSYNC)).union(action.nodes if COROSYNC in action.units else ())
    stay = set(view.running(PACEMAKER)).difference(action.nodes)
    missing = sorted({*view.nodes, *view.lost} - members)
    if missing and not any(view.nodes[one].quorate for one in stay):
        yield f"Pacemaker would fence {listed(missing)}, where corosync is not running"


def apart(view: View, nodes: Collection[str]) -> Iterator[str]:
    """Why these nodes have not joined the cluster."""
    together = view.partition(min(nodes))
    others = together.difference(nodes)
    missing = sorted(set(view.running(COROSYNC)) - together)
    if not together.issuperset(nodes):
        yield f"{listed(nodes)} did not form a cluster" if together else "corosync does not answer"
    elif missing and not any(view.nodes[one].quorate for one in others):
        yield f"{listed(nodes)} did not join {listed(missing)}"


def offline(view: View, nodes: Collection[str]) -> Iterator[str]:
    """Why Pacemaker has not taken these nodes back."""
    for name in nodes:
        seen = view.nodes[name].sight
        if isinstance(seen, Unknown):
            yield f"Pacemaker on {name} does not answer: {seen.why}"
            continue
        states = [one for one in seen.cluster.nodes if one.name == view.uname(name)]
        if not (seen.cluster.dc and states and states[0].steady):
            yield f"node '{name}' is {(trouble(states[0]) if states else '') or 'not yet online'}"
