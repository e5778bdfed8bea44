"""An absence lasts from the first sign of trouble with a node until it is a member again."""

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
"""The most telling first."""
RESETS = ("kernel-panic", "watchdog-reset", "sbd")
DECISIONS = ("decided", "fence-scheduled", "ha-fencing")
SUCCESSES = ("fenced", "fence-announced", "ha-fenced")
ATTEMPTS = (*DECISIONS, "fence-requested", "fence-device-result", "not fenced")
STARTS = ("boot", "corosync", "pacemakerd")
"""As marks: without an orderly stop before them."""
AFTERMATH = 15.0
"""Seconds after a restart in which the other nodes may still notice the loss."""
RESPAWN = 10.0
"""Seconds after which a daemon's death is over, unless the node has been given up."""
UNSTEADY = 120.0
"""A node that is lost again within so many seconds has the same trouble."""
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
"""The start of a daemon, the signs that it is running, and its announced ends."""


class Mark(NamedTuple):
    """A sign that a node is gone, or is about to go."""

    seen: Seen
    until: float
    """Whatever happens to the node before this time belongs to it, even after a return."""
    split: Split | None = None

    @property
    def time(self) -> float:
        return self.split.time if self.split else self.seen.time

    @property
    def kind(self) -> str:
        if (self.seen.kind, self.seen.get("daemon")) == ("killed", "pacemaker"):
            # The other daemons go on without pacemakerd, and the node stays a member.
            return "daemon-died"
        return "split" if self.split else self.seen.kind


class Absence(NamedTuple):
    node: str
    marks: tuple[Mark, ...]
    back: Seen | None
    limit: float
    """The start of the node's next absence."""

    @property
    def splits(self) -> list[Split]:
        return [mark.split for mark in self.marks if mark.split]

    @property
    def end(self) -> float:
        return max(self.marks[-1].time, self.back.time if self.back else 0)

    def find(self, *kinds: str) -> list[Seen]:
        return [mark.seen for mark in self.marks if mark.kind in kinds]

    def first(self, *kinds: str) -> Seen | None:
        return next(iter(self.find(*kinds)), None)


def find_absences(index: Index) -> list[Absence]:
    back = returns(index)
    marks: dict[str, list[Mark]] = defaultdict(list)
    for node, mark in sorted([*_announced(index), *_restarts(index)], key=lambda m: m[1].time):
        marks[node].append(mark)
    lost: list[tuple[str, Mark]] = []
    void: set[int] = set()
    for split in splits(index):
        expected = {
            n for n in split.lost if _is_expected(index, n, marks[n], back.get(n, ()), split)
        }
        gone = victims(index, split, expected)
        for node in sorted(gone):
            lost.append((node, Mark(split.views[0].seen, split.time, split)))
            rejoined = between(back.get(node, ()), split.time, split.time + FENCING)
            until = rejoined[0].time + TOGETHER if rejoined else split.time + FENCING
            # What a victim tries to do to the others is not the work of the cluster.
            void |= {
                id(one)
                for one in index.find(*ATTEMPTS, since=split.time - ROUNDED, until=until)
                if (one.get("asker") or one.node) == node and one.get("target") not in gone
            }
    for node, mark in lost:
        marks[node].append(mark)
    found: list[Absence] = []
    for node, all_marks in marks.items():
        valid = [one for one in all_marks if id(one.seen) not in void]
        # Without fractions, a request and its result can have the same time.
        valid.sort(key=lambda one: (one.time, one.kind in ("fence-device-result", *SUCCESSES)))
        found += _absences(index, node, valid, back.get(node, ()))
    return sorted(found, key=lambda one: one.marks[0].time)


def _announced(index: Index) -> Iterator[tuple[str, Mark]]:
    for one in index.find("fenced-alive", *DEATHS, *STOPS, *RESETS, "ha-node-unknown"):
        aftermath = AFTERMATH if one.kind in ("fenced-alive", "corosync-lost") else 0
        yield one.get("peer") or one.node, Mark(one, one.time + aftermath)
    results: dict[str, float] = {}
    for one in reversed(index.find(*ATTEMPTS, *SUCCESSES)):
        target = one.get("target")
        if one.kind in (*SUCCESSES, "not fenced"):
            results[target] = one.time
        # A fencing that has been ordered goes ahead even if the node returns.
        result = results.get(target, NEVER)
        yield target, Mark(one, (result if result - one.time < FENCING else one.time) + ROUNDED)


def _restarts(index: Index) -> Iterator[tuple[str, Mark]]:
    """Each log is read by itself, because another one may not go back as far."""
    for start, alive, ends in _LAYERS:
        running: dict[tuple[str, str], bool] = {}
        for node, log in index.logs.items():
            # A selection of lines may lack the stop.
            for event in log.events if log.covered else ():
                key = (node, event.origin)
                # The journal also starts when only journald is restarted.
                if event.kind == start or (event.kind == "boot" and event.program == "kernel"):
                    if running.pop(key, False) and not _took_over(index, node, event.time):
                        yield node, Mark(Seen(node, event), event.time + AFTERMATH)
                elif event.kind in alive:
                    running.setdefault(key, True)
                elif event.kind in ends:
                    running[key] = False


def _took_over(index: Index, node: str, start: float) -> bool:
    """Returns whether a new pacemakerd found the other daemons running."""
    found = index.find("daemon-died", on=node, since=start, until=start + ROUNDED)
    return any(one.get("daemon") == "pacemakerd" for one in found)


def _is_expected(
    index: Index, node: str, marks: Sequence[Mark], back: Sequence[Seen], split: Split
) -> bool:
    """Returns whether the node was being stopped or fenced, or had died, before it was lost."""
    begin, end = (
        bisect_left(marks, time, key=lambda one: one.time)
        for time in (split.time - FENCING, split.time - 0.001)
    )
    for mark in marks[begin:end]:
        if mark.kind in (*ATTEMPTS, *SUCCESSES):
            counts = mark.time < split.onset + TOGETHER and mark.time < split.time - ROUNDED
        else:
            counts = mark.kind in (*STOPS, *DEATHS, *RESETS) and mark.kind != "daemon-died"
        is_over = between(back, mark.time, split.time - 2) or _has_started(
            index, node, mark.time, split.time
        )
        if counts and (mark.until >= split.time or not is_over):
            return True
    return False


def _absences(
    index: Index, node: str, marks: Sequence[Mark], back: Sequence[Seen]
) -> Iterator[Absence]:
    groups: list[list[Mark]] = []
    kinds: set[str] = set()
    until = -NEVER
    for mark in marks:
        if groups and _is_lost_anew(groups[-1], mark, back):
            until = -NEVER
        if (
            not groups
            or _dies_after_restart(index, node, groups[-1], mark)
            or (mark.time > until and not _goes_on(index, node, kinds, groups[-1][-1], mark, back))
        ):
            groups.append([])
            kinds = set()
        groups[-1].append(mark)
        kinds.add(mark.kind)
        until = max(until, mark.until)
    limits = [group[0].time for group in groups[1:]]
    for group, limit in zip(groups, [*limits, NEVER], strict=False):
        gone = [one.time for one in group if one.kind in ("split", *STOPS, *DEATHS, *RESETS)]
        restart = next((one.time for one in group if one.kind in STARTS), -NEVER)
        since = max(restart, gone[-1] if gone else group[0].time)
        yield Absence(node, tuple(group), next(iter(between(back, since, limit)), None), limit)


def _is_lost_anew(group: Sequence[Mark], mark: Mark, back: Sequence[Seen]) -> bool:
    """Returns whether a loss soon after a restart began only when the node had rejoined."""
    last, split = group[-1], mark.split
    if not split or last.kind not in STARTS:
        return False
    return bool(between(back, last.time, split.onset if split.token else split.time - TOGETHER))


def _dies_after_restart(index: Index, node: str, group: Sequence[Mark], mark: Mark) -> bool:
    """Returns whether a corosync is killed that started after an orderly stop. The stop cannot explain
    that."""
    if mark.kind not in DEATHS:
        return False
    # Pacemaker may be the first to notice.
    kills = index.find(
        "killed", "out-of-memory", on=node, since=mark.time, until=mark.time + ROUNDED
    )
    if not any(kill.get("daemon") == "corosync" for kill in kills):
        return False
    stop = next((one for one in reversed(group) if one.kind == "corosync-ending"), None)
    return bool(
        stop and index.first("corosync", on=node, since=stop.time, until=mark.time - ROUNDED)
    )


def _goes_on(
    index: Index, node: str, kinds: set[str], last: Mark, mark: Mark, back: Sequence[Seen]
) -> bool:
    """Returns whether `mark` belongs to the absence that has these kinds of marks, and ends with `last`."""
    apart = mark.time - last.time
    if apart <= ROUNDED:
        return True
    if kinds <= {"daemon-died", *ATTEMPTS} and "not fenced" not in kinds:
        # Nothing says that the node has left, so nothing will say that it is back.
        if kinds == {"daemon-died"} and mark.kind not in STARTS:
            again = mark.seen.get("daemon") == last.seen.get("daemon")
            return apart < (UNSTEADY / 2 if again else RESPAWN)
        return apart < (FENCING if mark.kind in STARTS else UNSTEADY) / 2
    if mark.kind == "fenced-alive":
        return apart < FENCING
    if not between(back, last.time, mark.time - ROUNDED):
        is_retry = mark.kind in (*ATTEMPTS, *SUCCESSES) and not kinds & set(SUCCESSES)
        if is_retry and kinds & set(ATTEMPTS):
            return True
        is_new = apart > FENCING and mark.kind in kinds
        return not is_new and not _has_started(index, node, last.time, mark.time)
    return (
        apart < UNSTEADY
        and "split" in kinds
        and mark.kind in ("split", "fence-device-result", *STARTS, *RESETS, *SUCCESSES)
        and not kinds & {*STARTS, *STOPS, *SUCCESSES}
        and not (mark.split and mark.split.orderly)
        and not _has_started(index, node, last.time, mark.time)
    )


def _has_started(index: Index, node: str, since: float, until: float) -> bool:
    return bool(index.find("corosync", "pacemakerd", on=node, since=since, until=until - AFTERMATH))


# The guests that the HA manager of Proxmox VE recovers and moves.

RECOVERY = 600.0
"""Seconds within which the manager acts, and a guest is started."""
REQUEST = 60.0
"""Seconds from a request to the round of the manager that carries it out."""


def with_guests(index: Index, absence: Absence, incident: Incident, off: float) -> Incident:
    """`off`: when the node was down at the latest."""
    node, until = absence.node, min(absence.limit, absence.end + RECOVERY)
    steps: list[Step] = []
    outages: dict[str, Outage] = {}
    if shutdown := absence.first("ha-shutdown"):
        for one in index.find("guest-stopping", on=node, since=shutdown.time, until=absence.end):
            guest = one.get("guest")
            outages.setdefault(guest, Outage(guest, one.time, one.time, None, node))
    for one in index.find("guest-recovered", "guest-stranded", since=incident.start, until=until):
        if one.get("source") == node:
            guest = one.get("guest")
            if one.kind == "guest-stranded" and guest not in outages:
                steps.append(one.step(f"found no node for '{guest}'"))
            outage = outages.get(guest, Outage(guest, incident.start, off, None, node))
            outages[guest] = outage._replace(after=one.get("to"))
            if one.get("to"):
                steps.append(one.step(f"moved '{guest}' to {one.get('to')}"))
    for guest, outage in outages.items():
        if started := _started(index, guest, outage.latest, until):
            outages[guest] = outage._replace(end=started.time, after=started.node)
            steps.append(started.step(f"started '{guest}'"))
    # The log of the node that took a guest over may be missing.
    missing = {one.after for one in outages.values() if one.end is None} - {"", *index.logs}
    return incident._replace(
        steps=tuple(sorted((*incident.steps, *steps), key=lambda one: one.time)),
        end=max([incident.end, *(step.time for step in steps)]),
        outages=(*incident.outages, *outages.values()),
        resources=(*incident.resources, *outages),
        wanted=(*incident.wanted, *sorted(missing - set(incident.wanted))),
    )


def migrations(index: Index) -> Iterator[Incident]:
    """Those that a user asked for."""
    for move in index.find("guest-moving"):
        guest, to = move.get("guest"), move.get("to")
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
            move.step(f"began to move '{guest}' to {to}"),
        ]
        outages = []
        started = _started(index, guest, move.time, move.time + RECOVERY)
        if started and started.node == to:
            steps.append(started.step(f"started '{guest}'"))
            outages.append(Outage(guest, move.time, started.time, started.time, task.node, to))
        yield Incident(
            Trigger.COMMAND,
            f"'{guest}' was moved to {to} because {task.get('user')} requested it; nothing failed",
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
