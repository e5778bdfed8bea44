"""Says in a headline what the cluster is doing, if it has just lost a node or is moving resources."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from hadoctor.collect.snapshots import Member, Snapshots
from hadoctor.diagnosis.recent_incidents import (
    JUST_NOW_SECONDS,
    comparable_names,
    nodes_went_down,
    seconds_since,
)
from hadoctor.engine import Account
from hadoctor.facts.logs.incidents import Incident, Trigger
from hadoctor.facts.node.cluster import ClusterState, without_instance_number
from hadoctor.facts.node.fencing import FenceHistory, unfenced_nodes
from hadoctor.facts.node.instances import by_resource, stopped_resources
from hadoctor.facts.node.links import KnetLinks
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.phrase import listed, quoted

if TYPE_CHECKING:
    from hadoctor.scheduler.transition import ClusterAction


SCHEDULER_TIMEOUT = 3.0
MAX_CLAUSES = 3
_TASKS_BY_ROLE = {
    "Starting": "start",
    "Stopping": "stop",
    "Promoting": "promote",
    "Demoting": "demote",
    "Migrating": "stop",
}
_TASK_PHRASES = {
    "promote": "being promoted on",
    "move": "moving to",
    "start": "starting on",
    "restart": "restarting on",
    "demote": "being demoted on",
    "stop": "stopping on",
}
"""What follows "is" for each action on a resource, the most informative first."""
_PLURALS = {"is": "are", "was": "were", "has": "have"}
_SAME_TASKS = {"migrate": "move"}


def with_transition(account: Account, snapshots: Snapshots) -> Account:
    """Returns the account with what the cluster is doing, if it has just lost a node or is moving
    resources."""
    member, state = _acting_view(snapshots)
    busy = state.in_transition or any(resource.is_in_transition for resource in state.resources)
    incident = account.incident
    if incident and account.history and not busy:
        is_new = seconds_since(incident.end, account.history, snapshots) < JUST_NOW_SECONDS
        incident = incident if is_new and not snapshots.pasted else None
    # The logs are read after the state, and may already show the fencing.
    fenced = {*incident.fenced} & {*incident.absent} if incident else set()
    failed = unfenced_nodes(state, member.facts.get(FenceHistory))
    unfenced = [name for name in failed if name not in fenced and state.dc and state.quorate]
    nodes = _node_clauses(member, state, incident, unfenced)
    if not (busy or nodes):
        return account
    moves = tuple(_running_actions(member, state, snapshots)) if state.dc else ()
    awaits_fencing = state.fencing_enabled and any(
        node.unclean and node.name not in fenced for node in state.nodes
    )
    clauses = [
        " ".join(
            [
                listed(names),
                *(_PLURALS.get(word, word) if names[1:] else word for word in phrase.split()),
            ]
        )
        for phrase, names in nodes.items()
    ]
    resources = list(_action_clauses(moves, after_loss=bool(nodes), awaits_fencing=awaits_fencing))
    if unfenced:
        resources = ["fencing has failed, so nothing will start or move automatically"]
    elif incident and nodes and not resources:
        resources = list(_result_clauses(incident, state))
    lost = tuple(name for names in nodes.values() for name in names)
    headline = "; ".join((*clauses, *resources[:MAX_CLAUSES]))
    # Until corosync has dropped a silent node, the logs look like an incident in which no node was lost.
    # The line about that incident would contradict the headline, so it is removed.
    if nodes and incident and not incident.lost and incident.trigger is not Trigger.FAILURE:
        account = account._replace(recent="")
    return account._replace(headline=headline, lost=lost, moves=moves)


def headline_without_results(account: Account, snapshots: Snapshots) -> str:
    """Returns the headline without where the resources have ended up, for a report that lists them anyway."""
    if account.incident is None:
        return account.headline
    results = [*_result_clauses(account.incident, _acting_view(snapshots)[1])][:MAX_CLAUSES]
    return account.headline.removesuffix("".join(f"; {clause}" for clause in results))


def _acting_view(snapshots: Snapshots) -> tuple[Member, ClusterState]:
    states = [
        (member, state)
        for member in snapshots.members
        if isinstance(state := member.facts.get(ClusterState), ClusterState)
    ]
    # The quorate partition acts for the cluster, and its DC knows best.
    states.sort(key=lambda entry: (not entry[1].quorate, entry[1].dc != entry[0].name))
    return states[0] if states else (snapshots.members[0], ClusterState(""))


def _node_clauses(
    member: Member, state: ClusterState, incident: Incident | None, unfenced: Sequence[str]
) -> dict[str, list[str]]:
    """Returns the nodes that the cluster is losing or has just lost, by the phrase for their state."""
    phrases = dict.fromkeys(silent_members(member), "has stopped answering")
    if state.dc and state.quorate:
        # A node that is itself the lost one cannot tell what the cluster does.
        if incident and not comparable_names([member.name]) & comparable_names(incident.absent):
            phrases |= {name: _absence_phrase(name, incident) for name in incident.absent}
        already_fenced = {*incident.fenced} & {*incident.absent} if incident else set()
        leftovers = set(state.leftover_nodes)
        for node in state.nodes:
            if node.unclean and node not in leftovers and node.name not in already_fenced:
                is_member = node.online and node.name not in phrases
                phrases[node.name] = _unclean_phrase(node.name, unfenced, is_member=is_member)
            elif node.online and node.leaving:
                phrases[node.name] = "is shutting down"
    by_phrase: dict[str, list[str]] = {}
    for name, phrase in phrases.items():
        by_phrase.setdefault(phrase, []).append(name)
    return by_phrase


def _absence_phrase(name: str, incident: Incident) -> str:
    if name in incident.fenced:
        by_order = incident.trigger in (Trigger.FAILURE, Trigger.COMMAND)
        return "was fenced" if by_order else "was lost and fenced"
    # If no node is known to be at fault, it may be this one that is cut off.
    if incident.node is None and not nodes_went_down(incident):
        return "is out of reach"
    return "left in an orderly way" if incident.trigger is Trigger.SHUT_DOWN else "was lost"


def _unclean_phrase(name: str, unfenced: Sequence[str], *, is_member: bool) -> str:
    if name in unfenced:
        return "must be fenced" if is_member else "was lost"
    return "is about to be fenced" if is_member else "was lost and is not fenced yet"


def silent_members(member: Member) -> list[str]:
    """Returns the nodes to which all links are down, but which corosync has not yet dropped."""
    running, knet = member.facts.get(RunningMap), member.facts.get(KnetLinks)
    if not (isinstance(running, RunningMap) and isinstance(knet, KnetLinks)):
        return []
    silent = {link.nodeid for link in knet.links} - knet.connected_nodeids
    return [node.name for node in running.nodes if node.nodeid in silent & running.member_ids]


def _running_actions(
    member: Member, state: ClusterState, snapshots: Snapshots
) -> Iterator[ClusterAction]:
    """Yields the actions on services that are under way, and those that the scheduler plans next."""
    from hadoctor.scheduler.simulate import Scheduler, SchedulerError
    from hadoctor.scheduler.situation import has_status
    from hadoctor.scheduler.transition import ClusterAction

    actions = {
        (without_instance_number(resource.id), node): (_TASKS_BY_ROLE[resource.role], "")
        for resource in state.resources
        if resource.is_in_transition
        for node in resource.nodes
    }
    file = member.facts.get(PacemakerFile)
    if isinstance(file, PacemakerFile) and has_status(file):
        try:
            with Scheduler(SCHEDULER_TIMEOUT, snapshots.route_to(member.name)) as scheduler:
                planned = scheduler.current_state(file.source.data.lstrip())[1]
        except SchedulerError:
            planned = ()
        for task, resource, node, origin in planned:
            name, task = (
                without_instance_number(resource),
                _SAME_TASKS.get(task.lower(), task.lower()),
            )
            actions.pop((name, origin), None)
            actions[name, node] = "move" if origin else task, origin
    devices = {resource.id for resource in by_resource(state) if resource.is_fencing}
    for (name, node), (task, origin) in actions.items():
        if name and name not in devices and task in _TASK_PHRASES:
            yield ClusterAction(task, name, node, origin)


def _action_clauses(
    moves: Sequence[ClusterAction], *, after_loss: bool, awaits_fencing: bool
) -> Iterator[str]:
    """Yields a clause for the resources of each action and node."""
    groups: dict[tuple[str, str], list[str]] = {}
    for task, resource, node, _ in moves:
        # What ran on a fenced node counts as stopped, so the scheduler speaks of a start.
        groups.setdefault(("move" if after_loss and task == "start" else task, node), []).append(
            resource
        )
    for task, node in sorted(groups, key=lambda key: list(_TASK_PHRASES).index(key[0])):
        names = groups[task, node]
        if not awaits_fencing:
            yield f"{quoted(names)} {'are' if names[1:] else 'is'} {_TASK_PHRASES[task]} {node}"
        elif task in ("move", "promote"):
            action = "move to" if task == "move" else "be promoted on"
            yield f"{quoted(names)} will {action} {node} after the fencing"


def _result_clauses(incident: Incident, state: ClusterState) -> Iterator[str]:
    """Yields a clause for the resources that are down, and one for those of an incident that now run on each
    other node. Only a resource with an outage on a lost node is known to have moved."""
    down = (name for name, resource in stopped_resources(state).items() if resource.should_run)
    if names := [*down]:
        yield f"{quoted(names)} {'are' if names[1:] else 'is'} down"
    moved = {outage.resource for outage in incident.outages if outage.node_before in incident.lost}
    by_node: dict[str, list[str]] = {}
    for resource in by_resource(state):
        if resource.id in moved and not resource.first.is_clone_instance:
            for node in set(resource.nodes) & state.online_names - set(incident.absent):
                by_node.setdefault(node, []).append(resource.id)
    for node, names in by_node.items():
        yield f"{quoted(names)} {'are' if names[1:] else 'is'} now running on {node}"
