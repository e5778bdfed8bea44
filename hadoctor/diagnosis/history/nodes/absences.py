"""Finds the absences of nodes, and what happened to their Proxmox VE guests.

An absence lasts from the first sign of trouble with a node until it is a member again. The signs are called
marks."""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hadoctor.diagnosis.history.incident import (
    ROUNDED,
    Incident,
    Outage,
    Seen,
    Step,
    Trigger,
    between,
)
from hadoctor.diagnosis.history.nodes.splits import (
    FENCING,
    NEVER,
    TOGETHER,
    Index,
    Split,
    returns,
    splits,
    victims,
)

STOPS = ("host-stopping", "ha-shutdown", "pacemaker-stopping", "peer-stopping", "corosync-ending")
DEATHS = ("out-of-memory", "killed", "corosync-expelled", "daemon-died", "corosync-lost")
"""The kinds of events that show the death of a daemon, the most informative first."""
RESETS = ("kernel-panic", "watchdog-reset", "sbd")
DECISIONS = ("decided", "fence-scheduled", "ha-fencing")
SUCCESSES = ("fenced", "fence-announced", "ha-fenced")
ATTEMPTS = (*DECISIONS, "fence-requested", "fence-device-result", "not fenced")
STARTS = ("boot", "corosync", "pacemakerd")
"""The kinds of events that show a start. A start is a mark only if no orderly stop came before it."""
AFTERMATH = 15.0
"""Seconds after a restart in which the other nodes may still notice the loss."""
RESPAWN = 10.0
"""Seconds after the death of a daemon in which further marks still belong to it, if the node stays a
member."""
UNSTEADY = 120.0
"""A node that is lost again within this many seconds is assumed to have the same fault."""
_LAYERS = (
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


class Mark(NamedTuple):
    """An event that shows that a node has left the cluster, or is about to."""

    event: Seen
    until: float
    """Marks before this time belong to the same absence, even if the node has rejoined in between."""
    split: Split | None = None

    @property
    def time(self) -> float:
        return self.split.time if self.split else self.event.time

    @property
    def kind(self) -> str:
        if (self.event.kind, self.event.get("daemon")) == ("killed", "pacemaker"):
            # The other daemons go on without pacemakerd, and the node stays a member.
            return "daemon-died"
        return "split" if self.split else self.event.kind


class Absence(NamedTuple):
    """One period in which a node was out of the cluster or in trouble."""

    node: str
    marks: tuple[Mark, ...]
    rejoin: Seen | None
    """The event that shows the node as a member again, if there is one."""
    next_absence_at: float
    """The start of the node's next absence, or infinity."""

    @property
    def splits(self) -> list[Split]:
        return [mark.split for mark in self.marks if mark.split]

    @property
    def end(self) -> float:
        return max(self.marks[-1].time, self.rejoin.time if self.rejoin else 0)

    def find(self, *kinds: str) -> list[Seen]:
        """Returns the events of the marks of these kinds."""
        return [mark.event for mark in self.marks if mark.kind in kinds]

    def first(self, *kinds: str) -> Seen | None:
        return next(iter(self.find(*kinds)), None)


def find_absences(index: Index) -> list[Absence]:
    """Returns the absences of all nodes, in order of time."""
    rejoins = returns(index)
    marks: dict[str, list[Mark]] = defaultdict(list)
    for node, mark in sorted(
        [*_announced(index), *_restarts(index)], key=lambda pair: pair[1].time
    ):
        marks[node].append(mark)
    lost: list[tuple[str, Mark]] = []
    ignored: set[int] = set()
    for split in splits(index):
        expected = {
            node
            for node in split.lost
            if _is_expected(index, node, marks[node], rejoins.get(node, ()), split)
        }
        gone = victims(index, split, expected)
        for node in sorted(gone):
            lost.append((node, Mark(split.views[0].event, split.time, split)))
            rejoined = between(rejoins.get(node, ()), split.time, split.time + FENCING)
            until = rejoined[0].time + TOGETHER if rejoined else split.time + FENCING
            # Ignore the attempts of a node that dropped out to fence the others: it does not act for the
            # cluster.
            ignored |= {
                id(attempt)
                for attempt in index.find(*ATTEMPTS, since=split.time - ROUNDED, until=until)
                if (attempt.get("asker") or attempt.node) == node
                and attempt.get("target") not in gone
            }
    for node, mark in lost:
        marks[node].append(mark)
    absences: list[Absence] = []
    for node, all_marks in marks.items():
        valid = [mark for mark in all_marks if id(mark.event) not in ignored]
        # With time stamps in whole seconds, a request and its result can have the same time.
        valid.sort(key=lambda mark: (mark.time, mark.kind in ("fence-device-result", *SUCCESSES)))
        absences += _absences(index, node, valid, rejoins.get(node, ()))
    return sorted(absences, key=lambda absence: absence.marks[0].time)


def _announced(index: Index) -> Iterator[tuple[str, Mark]]:
    """Yields the marks for logged stops, deaths, resets and fencing, each with the node that it is
    about."""
    for event in index.find("fenced-alive", *DEATHS, *STOPS, *RESETS, "ha-node-unknown"):
        grace = AFTERMATH if event.kind in ("fenced-alive", "corosync-lost") else 0
        yield event.get("peer") or event.node, Mark(event, event.time + grace)
    results: dict[str, float] = {}
    for event in reversed(index.find(*ATTEMPTS, *SUCCESSES)):
        target = event.get("target")
        if event.kind in (*SUCCESSES, "not fenced"):
            results[target] = event.time
        # A fencing that has been ordered goes ahead even if the node returns.
        result = results.get(target, NEVER)
        yield (
            target,
            Mark(event, (result if result - event.time < FENCING else event.time) + ROUNDED),
        )


def _restarts(index: Index) -> Iterator[tuple[str, Mark]]:
    """Yields a mark, with its node, for each start of a daemon or host that was running and had not
    announced a stop.

    Each log of a node is read separately, because they may not go back equally far."""
    for start, running_kinds, end_kinds in _LAYERS:
        running: dict[tuple[str, str], bool] = {}
        for node, log in index.logs.items():
            # A log that is only a selection of lines may lack the stop, so it is skipped.
            for event in log.events if log.covered else ():
                key = (node, event.origin)
                # The journal also starts when only journald is restarted.
                if event.kind == start or (event.kind == "boot" and event.program == "kernel"):
                    if running.pop(key, False) and not _took_over(index, node, event.time):
                        yield node, Mark(Seen(node, event), event.time + AFTERMATH)
                elif event.kind in running_kinds:
                    running.setdefault(key, True)
                elif event.kind in end_kinds:
                    running[key] = False


def _took_over(index: Index, node: str, start: float) -> bool:
    """Returns whether a new pacemakerd found the other daemons running."""
    deaths = index.find("daemon-died", on=node, since=start, until=start + ROUNDED)
    return any(death.get("daemon") == "pacemakerd" for death in deaths)


def _is_expected(
    index: Index, node: str, marks: Sequence[Mark], rejoins: Sequence[Seen], split: Split
) -> bool:
    """Returns whether the node was being stopped or fenced, or had died, before it was lost."""
    begin, end = (
        bisect_left(marks, time, key=lambda mark: mark.time)
        for time in (split.time - FENCING, split.time - 0.001)
    )
    for mark in marks[begin:end]:
        if mark.kind in (*ATTEMPTS, *SUCCESSES):
            is_relevant = mark.time < split.onset + TOGETHER and mark.time < split.time - ROUNDED
        else:
            is_relevant = mark.kind in (*STOPS, *DEATHS, *RESETS) and mark.kind != "daemon-died"
        is_over = between(rejoins, mark.time, split.time - 2) or _has_started(
            index, node, mark.time, split.time
        )
        if is_relevant and (mark.until >= split.time or not is_over):
            return True
    return False


def _absences(
    index: Index, node: str, marks: Sequence[Mark], rejoins: Sequence[Seen]
) -> Iterator[Absence]:
    """Yields the absences of one node, by grouping its marks. Both `marks` and `rejoins` are in order of
    time."""
    groups: list[list[Mark]] = []
    kinds: set[str] = set()
    until = -NEVER
    for mark in marks:
        if groups and _is_lost_anew(groups[-1], mark, rejoins):
            until = -NEVER
        if (
            not groups
            or _dies_after_restart(index, node, groups[-1], mark)
            or (
                mark.time > until
                and not _goes_on(index, node, kinds, groups[-1][-1], mark, rejoins)
            )
        ):
            groups.append([])
            kinds = set()
        groups[-1].append(mark)
        kinds.add(mark.kind)
        until = max(until, mark.until)
    limits = [group[0].time for group in groups[1:]]
    for group, limit in zip(groups, [*limits, NEVER], strict=False):
        gone = [mark.time for mark in group if mark.kind in ("split", *STOPS, *DEATHS, *RESETS)]
        restart = next((mark.time for mark in group if mark.kind in STARTS), -NEVER)
        since = max(restart, gone[-1] if gone else group[0].time)
        yield Absence(node, tuple(group), next(iter(between(rejoins, since, limit)), None), limit)


def _is_lost_anew(group: Sequence[Mark], mark: Mark, rejoins: Sequence[Seen]) -> bool:
    """Returns whether a loss soon after a restart began only after the node had rejoined, and so is a new
    absence."""
    last, split = group[-1], mark.split
    if not split or last.kind not in STARTS:
        return False
    return bool(between(rejoins, last.time, split.onset if split.token else split.time - TOGETHER))


def _dies_after_restart(index: Index, node: str, group: Sequence[Mark], mark: Mark) -> bool:
    """Returns whether `mark` is the death of a corosync that was started after an orderly stop. The stop
    cannot explain that death."""
    if mark.kind not in DEATHS:
        return False
    # Pacemaker may be the first to notice.
    kills = index.find(
        "killed", "out-of-memory", on=node, since=mark.time, until=mark.time + ROUNDED
    )
    if not any(kill.get("daemon") == "corosync" for kill in kills):
        return False
    stop = next((earlier for earlier in reversed(group) if earlier.kind == "corosync-ending"), None)
    return bool(
        stop and index.first("corosync", on=node, since=stop.time, until=mark.time - ROUNDED)
    )


def _goes_on(
    index: Index, node: str, kinds: set[str], last: Mark, mark: Mark, rejoins: Sequence[Seen]
) -> bool:
    """Returns whether `mark` continues the absence that has these `kinds` of marks, and ends with
    `last`."""
    gap = mark.time - last.time
    if gap <= ROUNDED:
        return True
    if kinds <= {"daemon-died", *ATTEMPTS} and "not fenced" not in kinds:
        # Nothing says that the node has left, so nothing will say that it is back.
        if kinds == {"daemon-died"} and mark.kind not in STARTS:
            same_daemon = mark.event.get("daemon") == last.event.get("daemon")
            return gap < (UNSTEADY / 2 if same_daemon else RESPAWN)
        return gap < (FENCING if mark.kind in STARTS else UNSTEADY) / 2
    if mark.kind == "fenced-alive":
        return gap < FENCING
    if not between(rejoins, last.time, mark.time - ROUNDED):
        is_retry = mark.kind in (*ATTEMPTS, *SUCCESSES) and not kinds & set(SUCCESSES)
        if is_retry and kinds & set(ATTEMPTS):
            return True
        is_new = gap > FENCING and mark.kind in kinds
        return not is_new and not _has_started(index, node, last.time, mark.time)
    return (
        gap < UNSTEADY
        and "split" in kinds
        and mark.kind in ("split", "fence-device-result", *STARTS, *RESETS, *SUCCESSES)
        and not kinds & {*STARTS, *STOPS, *SUCCESSES}
        and not (mark.split and mark.split.orderly)
        and not _has_started(index, node, last.time, mark.time)
    )


def _has_started(index: Index, node: str, since: float, until: float) -> bool:
    """Returns whether corosync or Pacemaker started on the node in this period, early enough for its peers
    to notice."""
    return bool(index.find("corosync", "pacemakerd", on=node, since=since, until=until - AFTERMATH))


# The guests that the HA manager of Proxmox VE recovers and moves.

RECOVERY = 600.0
"""Seconds within which the HA manager recovers a guest and the guest starts."""
REQUEST = 60.0
"""The maximum seconds from a migration request to the round of the HA manager that carries it out."""


def with_guests(index: Index, absence: Absence, incident: Incident, down_by: float) -> Incident:
    """Returns the incident with the steps and outages of the node's guests. `down_by` is the time by which
    the node was certainly down."""
    node, until = absence.node, min(absence.next_absence_at, absence.end + RECOVERY)
    steps: list[Step] = []
    outages: dict[str, Outage] = {}
    if shutdown := absence.first("ha-shutdown"):
        for event in index.find("guest-stopping", on=node, since=shutdown.time, until=absence.end):
            guest = event.get("guest")
            outages.setdefault(guest, Outage(guest, event.time, event.time, None, node))
    for event in index.find("guest-recovered", "guest-stranded", since=incident.start, until=until):
        if event.get("source") == node:
            guest = event.get("guest")
            if event.kind == "guest-stranded" and guest not in outages:
                steps.append(event.step(f"found no node for '{guest}'"))
            outage = outages.get(guest, Outage(guest, incident.start, down_by, None, node))
            outages[guest] = outage._replace(after=event.get("to"))
            if event.get("to"):
                steps.append(event.step(f"moved '{guest}' to {event.get('to')}"))
    for guest, outage in outages.items():
        if started := _started(index, guest, outage.latest, until):
            outages[guest] = outage._replace(end=started.time, after=started.node)
            steps.append(started.step(f"started '{guest}'"))
    # The log of the node that took a guest over may be missing.
    missing = {outage.after for outage in outages.values() if outage.end is None} - {
        "",
        *index.logs,
    }
    return incident._replace(
        steps=tuple(sorted((*incident.steps, *steps), key=lambda step: step.time)),
        end=max([incident.end, *(step.time for step in steps)]),
        outages=(*incident.outages, *outages.values()),
        resources=(*incident.resources, *outages),
        wanted=(*incident.wanted, *sorted(missing - set(incident.wanted))),
    )


def migrations(index: Index) -> Iterator[Incident]:
    """Yields an incident for each migration of a guest that a user requested."""
    for move in index.find("guest-moving"):
        guest, target = move.get("guest"), move.get("to")
        tasks = index.find("pve-task", since=move.time - REQUEST, until=move.time + 1)
        number = guest.partition(":")[2]
        task = next(
            (
                task
                for task in tasks[::-1]
                if (task.get("task"), task.get("number")) == ("hamigrate", number)
            ),
            None,
        )
        if not task:
            continue
        steps = [
            task.step(f"{task.get('user')} asked to migrate '{guest}'", decisive=True),
            move.step(f"began to move '{guest}' to {target}"),
        ]
        outages = []
        started = _started(index, guest, move.time, move.time + RECOVERY)
        if started and started.node == target:
            steps.append(started.step(f"started '{guest}'"))
            outages.append(Outage(guest, move.time, started.time, started.time, task.node, target))
        yield Incident(
            Trigger.COMMAND,
            f"'{guest}' was moved to {target} because {task.get('user')} requested it; nothing failed",
            task.node,
            task.time,
            steps[-1].time,
            tuple(steps),
            tuple(outages),
            resources=(guest,),
        )


def _started(index: Index, guest: str, since: float, until: float) -> Seen | None:
    starts = index.find("guest-started", since=since, until=until)
    return next((start for start in starts if start.get("guest") == guest), None)
