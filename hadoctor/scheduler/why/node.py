"""Describes the state of a node, and chooses the goals that explain it."""

from __future__ import annotations

from hadoctor.command import in_order, sh
from hadoctor.facts.node.cluster import NodeState
from hadoctor.model.pacemaker.node_names import remote_name
from hadoctor.phrase import quoted
from hadoctor.scheduler.why.answer import Aim, Goal, WhyAnswer
from hadoctor.scheduler.why.claims import MAX_COMPARED, MAX_NOTES, complete_answer, format_planned
from hadoctor.scheduler.why.goals import is_reached, nodes_of
from hadoctor.scheduler.why.search import Search

_NODE_STATE_TEXTS = {
    "fencing": "is about to be fenced",
    "unclean": "has to be fenced, but the cluster cannot fence it",
    "maintenance": "is not managed",
}


def explain_node(search: Search, name: str) -> WhyAnswer:
    cluster = search.cluster
    node = next((node for node in cluster.outcome.state.nodes if node.name == name), None)
    if node is None:
        text = f"{name} is in the CIB, but the scheduler does not use it as a node"
        return complete_answer(search, WhyAnswer(name, "node", "unknown", text, False))
    notes = [
        format_planned(entry)
        for entry in cluster.outcome.planned
        if entry.node == name and not entry.resource and name not in search.unfenced
    ]
    goal = Goal(Aim.AVAILABLE, "", name)
    if not is_reached(goal, cluster.pacemaker, cluster.outcome):
        will_be_fenced = name in cluster.outcome.fenced and name not in search.unfenced
        state = "fencing" if will_be_fenced else unavailable_state(node)
        text = f"{name} {_NODE_STATE_TEXTS.get(state, 'cannot run resources')}"
        claim = text
        connection = next(
            (
                primitive
                for primitive in cluster.pacemaker.primitives
                if remote_name(primitive) == name
            ),
            None,
        )
        if connection and not node.online:
            goal, claim = Goal(Aim.RUNS, connection.id), f"'{connection.id}' is not running"
            needed = cluster.describe_resource(connection.id)
            text = f"the remote node {name} is {unavailable_state(node)}; it needs {needed}"
        return complete_answer(
            search,
            WhyAnswer(
                name=name, kind="node", state=state, text=text, well=False, notes=tuple(notes)
            ),
            [(claim, goal)],
        )
    services = [
        top
        for top in cluster.pacemaker.top_level_resources
        if not all(primitive.is_fencing for primitive in top.primitives())
    ]
    if running := [top.id for top in services if name in nodes_of(top, cluster.outcome.now)]:
        text = f"{name} is online and is running {quoted(running, 8)}"
        return complete_answer(
            search,
            WhyAnswer(
                name=name, kind="node", state="online", text=text, well=True, notes=tuple(notes)
            ),
        )
    # A remote node cannot run the resource that another remote or guest node depends on.
    others = [
        top for top in services if node.type != "remote" or not any(map(remote_name, top.walk()))
    ]
    # Explain the resources that run elsewhere before those that are stopped.
    others.sort(key=lambda top: not nodes_of(top, cluster.outcome.now))
    goals = [
        (f"'{top.id}' is not running on {name}", Goal(Aim.RUNS, top.id, name)) for top in others
    ]
    notes += [
        format_planned(entry)
        for entry in cluster.outcome.planned
        if name in (entry.destination, entry.node)
    ]
    if goals[1:]:
        notes.append(
            in_order(
                "to get the commands for one resource",
                sh("hadoctor why RESOURCE --not-on {}", name),
            )
        )
    partial_answer = WhyAnswer(
        name=name,
        kind="node",
        state="idle",
        text=f"{name} is online, but is not running any service",
        well=True,
        notes=tuple(notes[-MAX_NOTES:]),
    )
    return complete_answer(search, partial_answer, goals[:MAX_COMPARED], remedies=not goals[1:])


def unavailable_state(node: NodeState) -> str:
    """Returns one word for the state of a node that is not available."""
    states = {
        "unclean": node.unclean,
        "pending": node.pending,
        "offline": not node.online,
        "leaving": node.leaving,
        "maintenance": node.maintenance,
        "standby": node.standby,
    }
    return next((state for state, applies in states.items() if applies), "unhealthy")
