"""Finds the absences of nodes.

An absence lasts from the first sign of trouble with a node until it is a member again. Each such sign
is an `AbsenceMark`. The kinds of events, such as "sbd", are defined with example lines in
facts/logs/messages/. Those that begin with "ha-" come from the HA manager of Proxmox VE."""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.diagnosis.history.merged_events import ROUNDING_ERROR, NodeEvent, events_between
from hadoctor.diagnosis.history.nodes.event_index import INF, EventIndex
from hadoctor.diagnosis.history.nodes.splits import (
    FENCING_WINDOW,
    SAME_CHANGE_WINDOW,
    Split,
    dropped_nodes,
    find_splits,
    rejoin_events,
)

STOP_KINDS = (
    "host-stopping",
    "ha-shutdown",
    "pacemaker-stopping",
    "peer-stopping",
    "corosync-ending",
)
"""The kinds of events that announce an orderly stop of the host or its cluster software."""
DEATH_KINDS = ("out-of-memory", "killed", "corosync-expelled", "daemon-died", "corosync-lost")
"""The kinds of events that show the death of a daemon, the most informative first."""
RESET_KINDS = ("kernel-panic", "watchdog-reset", "sbd")
"""The kinds of events that show a reset of the host. "sbd" means that sbd read a fencing request from its
disk."""
FENCE_DECISIONS = ("decided", "fence-scheduled", "ha-fencing")
"""The kinds of events in which Pacemaker's scheduler or the HA manager decides to fence a node."""
FENCE_SUCCESSES = ("fenced", "fence-announced", "ha-fenced")
FENCE_ATTEMPTS = (*FENCE_DECISIONS, "fence-requested", "fence-device-result", "not fenced")
"""The kinds of events for a fencing that has not yet been announced as successful. "not fenced" is the
announcement of a failure."""
START_KINDS = ("boot", "corosync", "pacemakerd")
"""The kinds of events that show a start of the host, corosync or Pacemaker. A start is a mark only if no
orderly stop came before it."""
RESTART_GRACE = 15.0
"""Seconds after a restart in which the other nodes may still notice the loss."""
RESPAWN_WINDOW = 10.0
"""Seconds after the death of a daemon in which further marks still belong to it, if the node stays a
member."""
FLAPPING_WINDOW = 120.0
"""A node that is lost again within this many seconds is assumed to have the same fault."""
_DAEMON_LIFECYCLES = (
    (
        "corosync",
        ("ring", "link", "token", "token-late", "retransmits", "paused"),
        ("corosync-ending", "stopped", "exited", "corosync-expelled", "host-stopping"),
    ),
    (
        "pacemakerd",
        ("lost", "joined", "quorum", "result", "calculated", "cib-written", "attribute"),
        ("pacemaker-stopping", "corosync-lost", "fenced-alive", "host-stopping"),
    ),
)
"""For corosync and Pacemaker: the kind of event for its start, the kinds that show it running, and the
kinds that announce its end."""


class AbsenceMark(NamedTuple):
    """An event that shows that a node has left the cluster, or is about to."""

    event: NodeEvent
    until: float
    """Marks before this time belong to the same absence, even if the node has rejoined in between."""
    split: Split | None = None
    """The change of the membership, if the mark is that the other nodes lost this one."""

    @property
    def time(self) -> float:
        return self.split.time if self.split else self.event.time

    @property
    def kind(self) -> str:
        """Returns the kind of the event, or "split" for a change of the membership. A kill of pacemakerd
        counts as "daemon-died", the kind for a daemon whose death the node survives as a member."""
        if (self.event.kind, self.event.get("daemon")) == ("killed", "pacemaker"):
            # The other daemons go on without pacemakerd, and the node stays a member.
            return "daemon-died"
        return "split" if self.split else self.event.kind


class Absence(NamedTuple):
    """One period in which a node was out of the cluster or in trouble."""

    node: str
    marks: tuple[AbsenceMark, ...]
    rejoin: NodeEvent | None
    """The event that shows the node as a member again, if there is one."""
    next_absence_at: float
    """The start of the node's next absence, or infinity."""

    @property
    def splits(self) -> list[Split]:
        return [mark.split for mark in self.marks if mark.split]

    @property
    def end(self) -> float:
        return max(self.marks[-1].time, self.rejoin.time if self.rejoin else 0)

    def find(self, *kinds: str) -> list[NodeEvent]:
        """Returns the events of the marks of these kinds."""
        return [mark.event for mark in self.marks if mark.kind in kinds]

    def first(self, *kinds: str) -> NodeEvent | None:
        return next(iter(self.find(*kinds)), None)


def find_absences(index: EventIndex) -> list[Absence]:
    """Returns the absences of all nodes, in order of time."""
    rejoins = rejoin_events(index)
    marks: dict[str, list[AbsenceMark]] = defaultdict(list)
    for node, mark in sorted(
        [*_logged_marks(index), *_restart_marks(index)], key=lambda pair: pair[1].time
    ):
        marks[node].append(mark)
    split_marks: list[tuple[str, AbsenceMark]] = []
    ignored_event_ids: set[int] = set()
    for split in find_splits(index):
        expected = {
            node
            for node in split.lost
            if _is_loss_expected(index, node, marks[node], rejoins.get(node, ()), split)
        }
        dropped = dropped_nodes(index, split, expected)
        for node in sorted(dropped):
            split_marks.append((node, AbsenceMark(split.views[0].event, split.time, split)))
            rejoined = events_between(
                rejoins.get(node, ()), split.time, split.time + FENCING_WINDOW
            )
            until = (
                rejoined[0].time + SAME_CHANGE_WINDOW if rejoined else split.time + FENCING_WINDOW
            )
            # Ignore the attempts of a node that dropped out to fence the others: it does not act for the
            # cluster.
            ignored_event_ids |= {
                id(attempt)
                for attempt in index.find(
                    *FENCE_ATTEMPTS, since=split.time - ROUNDING_ERROR, until=until
                )
                if (attempt.get("asker") or attempt.node) == node
                and attempt.get("target") not in dropped
            }
    for node, mark in split_marks:
        marks[node].append(mark)
    absences: list[Absence] = []
    for node, all_marks in marks.items():
        valid = [mark for mark in all_marks if id(mark.event) not in ignored_event_ids]
        # With time stamps in whole seconds, a request and its result can have the same time.
        valid.sort(
            key=lambda mark: (mark.time, mark.kind in ("fence-device-result", *FENCE_SUCCESSES))
        )
        absences += _group_marks(index, node, valid, rejoins.get(node, ()))
    return sorted(absences, key=lambda absence: absence.marks[0].time)


def _logged_marks(index: EventIndex) -> Iterator[tuple[str, AbsenceMark]]:
    """Yields the marks for logged stops, deaths, resets and fencing, each with the node that it is
    about."""
    for event in index.find(
        "fenced-alive", *DEATH_KINDS, *STOP_KINDS, *RESET_KINDS, "ha-node-unknown"
    ):
        # "fenced-alive" means that a running node heard of its own fencing. After that, and after losing
        # corosync, Pacemaker exits, so the marks of the next seconds belong to the same absence.
        grace = RESTART_GRACE if event.kind in ("fenced-alive", "corosync-lost") else 0
        yield event.get("peer") or event.node, AbsenceMark(event, event.time + grace)
    # The events are read backwards, so this holds the time of the next result for each node.
    next_result_at: dict[str, float] = {}
    for event in reversed(index.find(*FENCE_ATTEMPTS, *FENCE_SUCCESSES)):
        target = event.get("target")
        if event.kind in (*FENCE_SUCCESSES, "not fenced"):
            next_result_at[target] = event.time
        # A fencing that has been ordered goes ahead even if the node returns, so its mark lasts until the
        # result.
        result_at = next_result_at.get(target, INF)
        yield (
            target,
            AbsenceMark(
                event,
                (result_at if result_at - event.time < FENCING_WINDOW else event.time)
                + ROUNDING_ERROR,
            ),
        )


def _restart_marks(index: EventIndex) -> Iterator[tuple[str, AbsenceMark]]:
    """Yields a mark, with its node, for each start of a daemon or host that was running and had not
    announced a stop.

    Each log of a node is read separately, because they may not go back equally far."""
    for start, running_kinds, end_kinds in _DAEMON_LIFECYCLES:
        # By node and log: True if the daemon was seen running, False once it has announced its end.
        running: dict[tuple[str, str], bool] = {}
        for node, log in index.logs.items():
            # A log that is only a selection of lines may lack the stop, so it is skipped.
            if not log.covered_periods:
                continue
            for event in log.events:
                key = (node, event.origin)
                # "boot" also matches the start of journald, which can be restarted alone. So only the
                # kernel's line counts as a boot.
                if event.kind == start or (event.kind == "boot" and event.program == "kernel"):
                    if running.pop(key, False) and not _adopted_running_daemons(
                        index, node, event.time
                    ):
                        yield node, AbsenceMark(NodeEvent(node, event), event.time + RESTART_GRACE)
                elif event.kind in running_kinds:
                    running.setdefault(key, True)
                elif event.kind in end_kinds:
                    running[key] = False


def _adopted_running_daemons(index: EventIndex, node: str, start: float) -> bool:
    """Returns whether the pacemakerd that started at `start` found the other daemons still running, so that
    the node never left the cluster.

    It then logs "Tracking existing ... process". That line shows that only the previous pacemakerd had
    died, so facts/logs/messages/pacemaker.txt files it as "daemon-died" with the daemon "pacemakerd"."""
    deaths = index.find("daemon-died", on=node, since=start, until=start + ROUNDING_ERROR)
    return any(death.get("daemon") == "pacemakerd" for death in deaths)


def _is_loss_expected(
    index: EventIndex,
    node: str,
    marks: Sequence[AbsenceMark],
    rejoins: Sequence[NodeEvent],
    split: Split,
) -> bool:
    """Returns whether the node was being stopped or fenced, or had died, before it was lost."""
    # Take the marks from before the split. The millisecond leaves out those with the split's own time
    # stamp.
    begin, end = (
        bisect_left(marks, time, key=lambda mark: mark.time)
        for time in (split.time - FENCING_WINDOW, split.time - 0.001)
    )
    for mark in marks[begin:end]:
        if mark.kind in (*FENCE_ATTEMPTS, *FENCE_SUCCESSES):
            # Fencing explains the loss only if it began by the time the token stopped. Later fencing is a
            # reaction to the loss.
            is_relevant = (
                mark.time < split.onset + SAME_CHANGE_WINDOW
                and mark.time < split.time - ROUNDING_ERROR
            )
        else:
            is_relevant = (
                mark.kind in (*STOP_KINDS, *DEATH_KINDS, *RESET_KINDS)
                and mark.kind != "daemon-died"
            )
        # A mark is over if the node rejoined or restarted after it. A join in the last 2 seconds does not
        # count, as it may belong to the same change of the membership.
        is_over = events_between(rejoins, mark.time, split.time - 2) or _has_started(
            index, node, mark.time, split.time
        )
        if is_relevant and (mark.until >= split.time or not is_over):
            return True
    return False


def _group_marks(
    index: EventIndex, node: str, marks: Sequence[AbsenceMark], rejoins: Sequence[NodeEvent]
) -> Iterator[Absence]:
    """Yields the absences of one node, by grouping its marks. Both `marks` and `rejoins` are in order of
    time."""
    groups: list[list[AbsenceMark]] = []
    # The kinds of marks in the last group, and the time until which further marks join that group without
    # `_continues_absence` being asked.
    kinds: set[str] = set()
    until = -INF
    for mark in marks:
        if groups and _is_new_loss(groups[-1], mark, rejoins):
            until = -INF
        if (
            not groups
            or _dies_after_restart(index, node, groups[-1], mark)
            or (
                mark.time > until
                and not _continues_absence(index, node, kinds, groups[-1][-1], mark, rejoins)
            )
        ):
            groups.append([])
            kinds = set()
        groups[-1].append(mark)
        kinds.add(mark.kind)
        until = max(until, mark.until)
    next_starts = [group[0].time for group in groups[1:]]
    for group, next_absence_at in zip(groups, [*next_starts, INF], strict=False):
        departures = [
            mark.time
            for mark in group
            if mark.kind in ("split", *STOP_KINDS, *DEATH_KINDS, *RESET_KINDS)
        ]
        restart = next((mark.time for mark in group if mark.kind in START_KINDS), -INF)
        # Only a join after the last departure, and after the restart, ends the absence.
        since = max(restart, departures[-1] if departures else group[0].time)
        yield Absence(
            node,
            tuple(group),
            next(iter(events_between(rejoins, since, next_absence_at)), None),
            next_absence_at,
        )


def _is_new_loss(
    group: Sequence[AbsenceMark], mark: AbsenceMark, rejoins: Sequence[NodeEvent]
) -> bool:
    """Returns whether a loss soon after a restart began only after the node had rejoined, and so is a new
    absence."""
    last, split = group[-1], mark.split
    if not split or last.kind not in START_KINDS:
        return False
    # Without a message about the token, the onset is only an estimate. A rejoin shortly before the split is
    # then enough.
    return bool(
        events_between(
            rejoins,
            last.time,
            split.onset if split.token_event else split.time - SAME_CHANGE_WINDOW,
        )
    )


def _dies_after_restart(
    index: EventIndex, node: str, group: Sequence[AbsenceMark], mark: AbsenceMark
) -> bool:
    """Returns whether `mark` is the death of a corosync that was started after an orderly stop. The stop
    cannot explain that death."""
    if mark.kind not in DEATH_KINDS:
        return False
    # `mark` may be Pacemaker's message that it lost corosync, which can come just before systemd or the
    # kernel logs the kill.
    kills = index.find(
        "killed", "out-of-memory", on=node, since=mark.time, until=mark.time + ROUNDING_ERROR
    )
    if not any(kill.get("daemon") == "corosync" for kill in kills):
        return False
    stop = next((earlier for earlier in reversed(group) if earlier.kind == "corosync-ending"), None)
    return bool(
        stop and index.first("corosync", on=node, since=stop.time, until=mark.time - ROUNDING_ERROR)
    )


def _continues_absence(
    index: EventIndex,
    node: str,
    kinds: set[str],
    last: AbsenceMark,
    mark: AbsenceMark,
    rejoins: Sequence[NodeEvent],
) -> bool:
    """Returns whether `mark` continues the absence that has these `kinds` of marks, and ends with
    `last`."""
    gap = mark.time - last.time
    if gap <= ROUNDING_ERROR:
        return True
    if kinds <= {"daemon-died", *FENCE_ATTEMPTS} and "not fenced" not in kinds:
        # Nothing says that the node has left, so no rejoin will end the absence, and only the gap can
        # decide. It may be a minute for another death of the same daemon, RESPAWN_WINDOW for anything else
        # after a death alone, and otherwise five minutes for a restart or one minute for other marks.
        if kinds == {"daemon-died"} and mark.kind not in START_KINDS:
            same_daemon = mark.event.get("daemon") == last.event.get("daemon")
            return gap < (FLAPPING_WINDOW / 2 if same_daemon else RESPAWN_WINDOW)
        return gap < (FENCING_WINDOW if mark.kind in START_KINDS else FLAPPING_WINDOW) / 2
    # Pacemaker alone was stopped. Its peers may not log its return, so a later failure is a new absence.
    is_failure = mark.split and not mark.split.orderly
    if is_failure and kinds <= {"peer-stopping", "pacemaker-stopping"} and gap > 2 * RESTART_GRACE:
        return False
    # A node may hear of its own fencing only after it has rejoined.
    if mark.kind == "fenced-alive":
        return gap < FENCING_WINDOW
    # The node has not rejoined. Further tries to fence it belong to the absence, however late. So does any
    # other mark, unless the node has restarted, or the mark repeats an earlier kind much later.
    if not events_between(rejoins, last.time, mark.time - ROUNDING_ERROR):
        is_retry = mark.kind in (*FENCE_ATTEMPTS, *FENCE_SUCCESSES) and not kinds & set(
            FENCE_SUCCESSES
        )
        if is_retry and kinds & set(FENCE_ATTEMPTS):
            return True
        is_new = gap > FENCING_WINDOW and mark.kind in kinds
        return not is_new and not _has_started(index, node, last.time, mark.time)
    # The node has rejoined, but may be flapping: it was lost, and is soon lost again, reset or fenced,
    # without an orderly stop, a restart or a fencing in between.
    return (
        gap < FLAPPING_WINDOW
        and "split" in kinds
        and mark.kind
        in ("split", "fence-device-result", *START_KINDS, *RESET_KINDS, *FENCE_SUCCESSES)
        and not kinds & {*START_KINDS, *STOP_KINDS, *FENCE_SUCCESSES}
        and not (mark.split and mark.split.orderly)
        and not _has_started(index, node, last.time, mark.time)
    )


def _has_started(index: EventIndex, node: str, since: float, until: float) -> bool:
    """Returns whether corosync or Pacemaker started on the node in this period, early enough for its peers
    to notice."""
    return bool(
        index.find("corosync", "pacemakerd", on=node, since=since, until=until - RESTART_GRACE)
    )
