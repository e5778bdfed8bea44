"""Finds the splits in the logs, and decides which nodes dropped out in each.

A split is a change of the membership in which nodes lose each other. Each side logs that the other
side left, but only one side is the cluster.

The kinds of events are defined in facts/logs/messages/. For example, "ring" is corosync's message
about a new membership, and "lost" and "joined" are Pacemaker's messages about one peer."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.diagnosis.history.merged_events import (
    ROUNDING_ERROR,
    NodeEvent,
)
from hadoctor.diagnosis.history.nodes.event_index import INF, EventIndex

SAME_CHANGE_WINDOW = 5.0
"""Seconds within which the nodes log the same change of the membership."""
QDEVICE_WAIT = 35.0
"""Seconds for which corosync waits for a quorum device before it announces a new ring."""
QDEVICE_RETRY_INTERVAL = 12.0
"""Seconds between two messages that the quorum device is unreachable. Its return is not logged."""
MAX_DETECTION_TIME = 300.0
"""The maximum seconds from a lost token to the new ring."""
DEFAULT_DETECTION_TIME = 10.0
"""Seconds from a failure to the new ring, with the default timeouts."""
CONSENSUS_FACTOR = 1.2
"""The default of corosync's `consensus`, as a multiple of the token timeout."""
FENCING_WINDOW = 600.0
"""Seconds after a loss within which its fencing is expected."""


class SplitView(NamedTuple):
    """What one node logged about a split: the peers that it lost, and whether it lost quorum."""

    event: NodeEvent
    lost: frozenset[str]
    quorum_loss: NodeEvent | None = None
    """The message that the node lost quorum, if it did."""

    @property
    def node(self) -> str:
        return self.event.node


class Split(NamedTuple):
    """One change of the membership in which nodes were lost, as logged by each node."""

    views: tuple[SplitView, ...]
    onset: float
    """When the token stopped circulating. It is an estimate if `token_event` is None."""
    token_event: NodeEvent | None
    """The message about the lost or late token, if there is one."""
    orderly: bool
    """Whether corosync on the lost nodes announced that it was leaving."""

    @property
    def time(self) -> float:
        return self.views[0].event.time

    @property
    def lost(self) -> set[str]:
        return {node for view in self.views for node in view.lost}

    def view(self, node: str) -> SplitView | None:
        """Returns what `node` logged about this split, if anything."""
        return next((view for view in self.views if view.node == node), None)


def find_splits(index: EventIndex) -> list[Split]:
    """Returns all splits in the logs, in order of time."""
    groups: list[list[SplitView]] = []
    for view in sorted(_find_views(index), key=lambda view: view.event.time):
        # Only the last three groups are tried, the newest first.
        group = next(
            (group for group in groups[:-4:-1] if _is_same_split(index, group, view)), None
        )
        if group:
            group.append(view)
        else:
            groups.append([view])
    return [_build_split(index, group) for group in groups]


def dropped_nodes(index: EventIndex, split: Split, expected: set[str]) -> set[str]:
    """Returns the nodes that dropped out of the cluster in a split. `expected` names the nodes that were
    being stopped or fenced."""
    if split.orderly:
        return split.lost
    views = [
        view._replace(lost=view.lost - expected)
        for view in split.views
        if view.node not in expected
    ]
    remainder = split._replace(views=tuple(view for view in views if view.lost))
    return expected | (_unexpectedly_dropped(index, remainder) if remainder.views else set())


def rejoin_events(index: EventIndex) -> dict[str, list[NodeEvent]]:
    """Returns for each node the events that show it in contact with other nodes."""
    by_node: dict[str, list[NodeEvent]] = {}
    # Gaining quorum ("quorum") counts as contact too, although that message names no peer.
    for event in index.find("ring", "joined", "ha-node-online", "quorum"):
        peers = {*index.node_names(event.get("joined")), event.get("peer")} - {event.node, ""}
        if peers or event.kind == "quorum":
            # A node that starts logs all its peers as joining, although they never left.
            for node in (*peers, event.node):
                by_node.setdefault(node, []).append(event)
    return by_node


def _find_views(index: EventIndex) -> Iterator[SplitView]:
    """Yields each loss of peers that a node logged. The messages of corosync and Pacemaker about one loss
    are merged."""
    for node in index.logs:
        views: list[SplitView] = []
        for event in index.find("ring", "lost", on=node):
            lost = frozenset({*index.node_names(event.get("left")), event.get("peer")} - {node, ""})
            # A remote or guest node comes and goes with its resource.
            lost -= index.resources if event.kind == "lost" else set()
            gap = event.time - views[-1].event.time if views else INF
            # Pacemaker repeats the loss in the last view, late if corosync waited for a quorum device. It
            # is a new loss only if the peer joined in between.
            if event.kind == "lost" and gap < QDEVICE_WAIT and lost <= views[-1].lost:
                since = views[-1].event.time + ROUNDING_ERROR
                joined = index.find(
                    "joined", on=node, since=since, until=event.time - ROUNDING_ERROR
                )
                if not any(join.get("peer") in lost for join in joined):
                    continue
            # Messages at about the same time are one loss, if one of them is Pacemaker's. It has the names
            # of the nodes, so the placeholders for their IDs are dropped.
            if lost and gap <= 2 * ROUNDING_ERROR and "lost" in (event.kind, views[-1].event.kind):
                all_lost = views[-1].lost | lost
                main_event = event if event.kind == "ring" else views[-1].event
                views[-1] = SplitView(main_event, frozenset(filter(index.is_real_name, all_lost)))
            elif lost:
                views.append(SplitView(event, lost))
        uses_qdevice = index.logs_with(node, "qdevice-asked", "qdevice-lost")
        for view, next_view_at in zip(
            views, [*(view.event.time for view in views[1:]), INF], strict=False
        ):
            time = view.event.time
            # A loss of quorum belongs to this view if it is logged from a second before it until just
            # before the next view.
            until = min(
                next_view_at - 0.1, time + (QDEVICE_WAIT if uses_qdevice else SAME_CHANGE_WINDOW)
            )
            quorum_loss = index.first("minority", "no quorum", on=node, since=time - 1, until=until)
            yield view._replace(quorum_loss=quorum_loss)


def _is_same_split(index: EventIndex, group: Sequence[SplitView], view: SplitView) -> bool:
    """Returns whether `view` describes the same split as the views in `group`."""
    since, until = group[0].event.time, view.event.time
    if until - since <= SAME_CHANGE_WINDOW:
        return True
    # The other side may notice much later, for instance after a pause. It is still the same split if two
    # nodes lost each other, and this node has neither joined nor seen a join since.
    return (
        until - since < FENCING_WINDOW
        and any(view.node in other.lost and other.node in view.lost for other in group)
        and not any(
            view.node in (event.get("peer"), *index.node_names(event.get("joined")))
            or event.node == view.node
            for event in index.find(
                "ring", "joined", since=since + ROUNDING_ERROR, until=until - SAME_CHANGE_WINDOW
            )
            if event.get("joined") or event.get("peer")
        )
    )


def _build_split(index: EventIndex, views: Sequence[SplitView]) -> Split:
    """Returns the split that `views` describe, with its onset and whether it was orderly."""
    time, tokens = views[0].event.time, []
    for view in views:
        recent = index.find(
            "token", "token-late", "ring", on=view.node, since=time - MAX_DETECTION_TIME, until=time
        )
        recent = [
            event for event in recent if event.kind != "ring" or event.time < time - ROUNDING_ERROR
        ]
        # The warning about a late token and the timeout after it belong together, so only the last message
        # counts.
        tokens += [event for event in recent[-1:] if event.kind != "ring"]
    # Prefer a timeout ("token") to a warning ("token-late"), and then the latest message.
    token = min(tokens, key=lambda event: (event.kind != "token", -event.time), default=None)
    if token:
        # If the message does not state the token timeout, derive it from the consensus timeout, which
        # passes between that message and the new ring.
        waited = float(token.get("ms") or 0) / 1000 or (time - token.time) / CONSENSUS_FACTOR
        onset = token.time - waited
    else:
        onset = time - DEFAULT_DETECTION_TIME
    # A corosync that stops says goodbye. If it does not, its peers log "Failed to receive the leave
    # message", which is the kind "left". So a split is orderly if there is a new ring without that message,
    # just one node left, and nothing shows a failure: no token timeout, no link down, no mutual loss and no
    # fencing.
    near = index.find("ring", "left", since=time - ROUNDING_ERROR, until=time + SAME_CHANGE_WINDOW)
    orderly = (
        {event.kind for event in near} == {"ring"}
        and not (token and token.kind == "token")
        and len(views[0].lost) == 1
        and not views[0].event.get("joined")
        and not index.find("link", since=onset, until=time - ROUNDING_ERROR)
        and not any(view.node in other.lost for view in views for other in views)
        and not index.find("decided", "fenced", since=time, until=time + FENCING_WINDOW)
    )
    return Split(tuple(views), onset, token, orderly)


def _unexpectedly_dropped(index: EventIndex, split: Split) -> set[str]:
    """Returns the nodes that dropped out in a split that no stop or fencing announced."""
    observers = {view.node for view in split.views}
    paused = {node for node in observers if find_pause(index, node, split)}
    # A paused node dropped out, even if its own log says that the others left. That holds if a node that
    # was not paused logged the split too, or if the logs of the lost nodes are missing.
    if paused and (observers - paused or not split.lost & index.logs.keys()):
        return paused | {
            node for view in split.views if view.node not in paused for node in view.lost
        }
    quorate = [view for view in split.views if not view.quorum_loss]
    # The nodes that both logged a loss and were lost by others.
    mutual = observers & split.lost
    if not quorate:
        # No observer has quorum, so it is unclear which side is the cluster. Nodes that lost each other all
        # dropped out. If a lost node has a log for that time but logged no split, the lost nodes have
        # failed. If neither applies, the observers dropped out if they lost several peers or were reset,
        # and otherwise their one peer did.
        failed = {node for node in split.lost - observers if index.covers(node, split.time)}
        failed = failed and split.lost - observers
        observers_isolated = len(split.lost) > 1 or any(
            was_reset(index, node, split) for node in observers
        )
        return mutual | failed or (observers if observers_isolated else split.lost)
    if not mutual:
        # With two nodes, the loser of the race for fencing keeps quorum to the end.
        losers = {node for node in observers if _lost_fence_race(index, node, split)}
        return losers or {node for view in quorate for node in view.lost}
    # Both sides logged the split. The cluster is the quorate side that lost the fewest nodes.
    fewest = min(len(view.lost) for view in quorate)
    dropped = {node for view in quorate if len(view.lost) == fewest for node in view.lost}
    # If that would drop every quorate observer, the sides are equal, as with two_node. Then the first
    # fencing, or else a reset, shows which one lost.
    if dropped < mutual or not dropped >= {view.node for view in quorate}:
        return dropped
    return (
        dropped & _first_fenced(index, split)
        or {node for node in dropped if was_reset(index, node, split)}
        or dropped
    )


def find_pause(index: EventIndex, node: str, split: Split) -> NodeEvent | None:
    """Returns the message about the longest pause of corosync on `node` that can explain the split."""
    pauses = [
        event
        for event in index.find(
            "paused", on=node, since=split.onset, until=split.time + FENCING_WINDOW
        )
        # The pause is logged when it is over, and must have begun by the time of the loss.
        if event.time - stated_seconds(event)
        <= min(split.time, split.onset + SAME_CHANGE_WINDOW + DEFAULT_DETECTION_TIME)
        # A pause of less than 70 % of the token timeout cannot explain the loss. If no message gives that
        # timeout, any pause counts.
        and (
            not split.token_event
            or stated_seconds(event) >= 0.7 * (split.token_event.time - split.onset)
        )
    ]
    return max(pauses, key=stated_seconds, default=None)


def find_qdevice_loss(index: EventIndex, quorum_loss: NodeEvent) -> NodeEvent | None:
    """Returns the message that the quorum device was unreachable when a node lost quorum, if there is
    one."""
    since, until = quorum_loss.time - QDEVICE_RETRY_INTERVAL, quorum_loss.time + SAME_CHANGE_WINDOW
    return index.first("qdevice-lost", on=quorum_loss.node, since=since, until=until)


def stated_seconds(event: NodeEvent) -> float:
    """Returns the duration that an event states, in seconds, or 0."""
    return float(event.get("ms") or 0) / 1000


def was_reset(index: EventIndex, node: str, split: Split) -> bool:
    """Returns whether the node's log shows a reset before anything that would have ended the split."""
    reset_kinds = ("watchdog-reset", "watchdog-warning", "sbd", "boot", "corosync", "pacemakerd")
    ending_kinds = ("joined", "quorum", "pacemaker-stopping", "corosync-ending", "host-stopping")
    first = index.first(
        *reset_kinds,
        *ending_kinds,
        on=node,
        since=split.time + 0.1,
        until=split.time + FENCING_WINDOW,
    )
    return bool(first and first.kind in reset_kinds)


def _first_fenced(index: EventIndex, split: Split) -> set[str]:
    """Returns the node that was fenced first after a split, and any that were fenced at about the same
    time."""
    successes = index.find(
        "fenced", "fence-announced", since=split.time, until=split.time + FENCING_WINDOW
    )
    return {
        success.get("target")
        for success in successes
        if success.time <= successes[0].time + SAME_CHANGE_WINDOW
    }


def _lost_fence_race(index: EventIndex, node: str, split: Split) -> bool:
    """Returns whether `node` lost a fence race, if its log is the only one: it lost its only peer and was
    then reset."""
    return (
        len(split.lost) == 1
        and not any(index.covers(peer, split.time) for peer in split.lost)
        and not split.lost & _first_fenced(index, split)
        and len(split.views) == 1
        and was_reset(index, node, split)
    )
