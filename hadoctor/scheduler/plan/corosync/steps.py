"""Orders the steps of a change of corosync.conf, and counts the votes during each step."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from hadoctor.model.corosync import Corosync
from hadoctor.model.nodelist import NodelistNode
from hadoctor.model.reload import (
    AUTHKEY_OPTIONS,
    CIPHER_OPTIONS,
    NODE_PATH,
    CorosyncChange,
    Requires,
    match_nodes,
)
from hadoctor.model.vote_counting import configured_votes, listed_member, quorum_without
from hadoctor.scheduler.plan.corosync import CorosyncAction, CorosyncStep, StepQuorum
from hadoctor.scheduler.plan.corosync.current_state import ClusterBeforeChange


def combined_action(changes: Sequence[CorosyncChange]) -> Requires:
    """Returns the action that puts all edits into effect: nothing, a reload, restarts or a full stop.

    If one edit makes corosync reject the reload, the nodes get new keys, nodes and links only when they
    restart, and so at different times. Such a change needs a full stop."""
    if any(edit.fails_reload for edit in changes) and any(
        edit.required_action is Requires.RELOAD
        and (edit.key in (*CIPHER_OPTIONS, *AUTHKEY_OPTIONS) or edit.key.startswith(NODE_PATH))
        for edit in changes
    ):
        return Requires.FULL_STOP
    return max((edit.required_action for edit in changes), default=Requires.NOTHING)


def plan_steps(
    before: ClusterBeforeChange, new: Corosync, changes: Sequence[CorosyncChange]
) -> Iterator[CorosyncStep]:
    """Yields the steps that put the edits into effect, in order."""
    old, required_action = before.file, combined_action(changes)
    pairs = match_nodes(old, new)
    # The members that stay in the cluster have entries in both files.
    staying_new = [pairs[node] for node in before.members if node in pairs]
    added = [node for node in new.nodes if node not in pairs.values()]
    effective = [edit for edit in changes if edit.required_action]
    if new.crypto.is_enabled and (
        not old.crypto.is_enabled or any(edit.key in AUTHKEY_OPTIONS for edit in effective)
    ):
        yield CorosyncStep(CorosyncAction.COPY_KEY, _node_names(new.nodes))
    elif new.crypto.is_enabled and added:
        yield CorosyncStep(CorosyncAction.COPY_KEY, _node_names(added))
    copy = CorosyncStep(CorosyncAction.COPY, _node_names(new.nodes))
    if before.stopped or not required_action:
        yield copy
        return
    if required_action is Requires.FULL_STOP:
        yield CorosyncStep(CorosyncAction.STOP, _node_names(before.members))
        yield copy
        yield CorosyncStep(CorosyncAction.START, _node_names(new.nodes))
        return
    device_votes = before.device_votes and bool(old.votes.device)
    staying_old = [node for node in before.members if node in pairs]
    if leaving := [node for node in before.members if node not in pairs]:
        yield CorosyncStep(
            CorosyncAction.STOP,
            _node_names(leaving),
            _step_quorum(old, old, before.members, device_votes, leaving),
        )
    restarts_device = any(edit.required_action is Requires.DEVICE_RESTART for edit in changes)
    if restarts_device and old.votes.device:
        # corosync-qnetd accepts only nodes that agree on the algorithm and the tie breaker. So
        # corosync-qdevice stops on all nodes before it starts anywhere with the new settings.
        device_votes = False
        yield CorosyncStep(
            CorosyncAction.STOP_DEVICE,
            _node_names(staying_old),
            _step_quorum(old, old, staying_old, device_votes),
        )
    yield copy
    reloads = not any(edit.fails_reload for edit in changes)
    if reloads and any(edit.required_action <= Requires.DEVICE_RESTART for edit in effective):
        yield CorosyncStep(
            CorosyncAction.RELOAD,
            _node_names(staying_new),
            _step_quorum(new, old, staying_new, device_votes),
        )
    if restarts_device and new.votes.device:
        device_votes = True
        yield CorosyncStep(CorosyncAction.START_DEVICE, _node_names(staying_new))
    all_members = [*staying_new, *added]
    if added:
        yield CorosyncStep(
            CorosyncAction.START,
            _node_names(added),
            _step_quorum(new, old, all_members, device_votes),
        )
    if required_action is Requires.ROLLING_RESTART:
        # While one node is down, the others may have been restarted already, or not yet. Count the votes
        # for both cases and for each node, and keep the worst result.
        quorums = (
            _step_quorum(file, started, nodes, device_votes, [down])
            for file, started, nodes in (
                (new, new, all_members),
                (new, old, all_members) if reloads else (old, old, staying_old),
            )
            for down in nodes
        )
        worst = min(
            filter(None, quorums), key=lambda quorum: (quorum.holds, quorum.votes), default=None
        )
        yield CorosyncStep(CorosyncAction.RESTART, _node_names(staying_new), worst)


def with_copy_first(steps: tuple[CorosyncStep, ...]) -> tuple[CorosyncStep, ...]:
    """Returns the steps for Proxmox VE, whose /etc/pve is read-only once all nodes are stopped."""
    actions = [step.action for step in steps[-3:]]
    if (
        actions != [CorosyncAction.STOP, CorosyncAction.COPY, CorosyncAction.START]
        or steps[-3].quorum
    ):
        return steps
    *first, stop, copy, start = steps
    # A node outside the membership may run too, and would keep its old settings.
    everywhere = tuple(dict.fromkeys((*start.nodes, *stop.nodes)))
    return *first, copy, stop._replace(nodes=everywhere), start


def _node_names(nodes: Iterable[NodelistNode]) -> tuple[str, ...]:
    return tuple(node.label for node in sorted(nodes, key=lambda node: node.position))


def _step_quorum(
    file: Corosync,
    started_with: Corosync,
    members: Sequence[NodelistNode],
    device_votes: bool,
    leaving: Sequence[NodelistNode] = (),
) -> StepQuorum | None:
    """Returns the quorum of `members` without `leaving`. Their daemons have reloaded `file` since their
    start.

    Returns None if there are no votes to count."""
    if not file.votes.uses_votequorum or not file.nodes:
        return None
    voting = (listed_member(node, device_votes) for node in members)
    votes = configured_votes(file, started_with).with_members(voting)
    quorum = quorum_without(votes, _node_names(leaving))
    return StepQuorum(quorum.votes, quorum.needed, quorum.quorate is True)
