"""Chooses the changes that may have led to a problem. Mostly, only the timing links them to it."""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Sequence
from functools import reduce
from operator import or_
from typing import NamedTuple

from hadoctor import thing
from hadoctor.collect.snapshots import Member, Roster, Snapshots
from hadoctor.condition import Condition
from hadoctor.diagnosis.graph import FROM_PEERS, role
from hadoctor.diagnosis.history.incident import ROUNDED, changes_cluster
from hadoctor.diagnosis.history.nodes.suspects import cuts
from hadoctor.engine import Cause
from hadoctor.facts.node.changes import Change, Changes, Onset, Sort, Topic, Trouble
from hadoctor.facts.node.host import ClockOffset
from hadoctor.facts.node.running import RunningMap, differences
from hadoctor.facts.node.services import CONF
from hadoctor.facts.node.wording import ago
from hadoctor.finding import Kind, Lead
from hadoctor.model.corosync import Corosync
from hadoctor.phrase import listed

C = Condition
MOST = 3
CLOSE = 120.0
"""Seconds before a problem in which a change counts, even if a rule explains the problem."""
NEAR = 900.0
"""The same if none does."""
STORING = 3.0
"""Seconds by which a change of the CIB may seem to follow its effect, as it is stored afterwards."""
NOTICING = 5.0
"""Seconds within which all nodes notice the same loss."""
LINKED, FITTING, UNRELATED = range(3)
_RING = C.NO_RING | C.NODE_ABSENT | C.NO_QUORUM | C.PACKETS_REJECTED | C.NODE_UNCLEAN
_LINKS = C.LINK_DOWN | C.PACKETS_LOST | C.LARGE_PACKETS_LOST | C.RING_UNSTABLE
_OF_COROSYNC = _RING | _LINKS | C.COROSYNC_DOWN | C.COROSYNC_SILENT | C.QDEVICE_LOST
_DATES = {
    Trouble.COROSYNC: C.COROSYNC_DOWN,
    Trouble.NODE: _RING,
    Trouble.LINK: _RING | _LINKS,
    Trouble.PACEMAKER: C.PACEMAKER_DOWN,
}
_SWITCHES = {C.STANDBY: ("standby",), C.MAINTENANCE: ("maintenance", "maintenance-mode")}


class _Node(NamedTuple):
    name: str
    fact: Changes
    ahead: float
    """Its clock, in seconds."""
    unseen: frozenset[str]
    """The nodes that have not been members since its corosync started."""


class _Problem(NamedTuple):
    shows: Condition
    about: frozenset[thing.Thing]
    explained: bool
    blamed: tuple[str, ...]
    nodes: frozenset[str]
    """Where its cause is; empty if that can be anywhere."""


class _Suspect(NamedTuple):
    rank: int
    age: float
    """Seconds from its taking effect to the onset."""
    node: _Node
    change: Change
    then: Change | None
    """What put it into effect."""
    onset: Onset | None

    @property
    def order(self) -> tuple[int, bool, float, float]:
        """An edit says more than a mere restart or boot."""
        return self.rank, self.change.applies, self.age, -self.change.time

    @property
    def key(self) -> Hashable:
        """All nodes store the same CIB."""
        change = self.change
        return change.name if change.sort is Sort.CIB else (self.node.name, change.text)

    @property
    def is_onset(self) -> bool:
        """Returns whether it is the very start or stop of a daemon that dates the problem."""
        change, onset = self.change, self.onset
        return bool(onset and change.sort is Sort.UNIT and change.name == onset.trouble.value)

    def lead(self, alone: bool) -> Lead:
        change, node = self.change, self.node
        if self.onset and not self.is_onset:
            seconds = round(self.onset.time - change.time)
            span = f"{seconds} s" if seconds < 120 else ago(seconds).removesuffix(" ago")
            text = f"{change.text} {span if seconds > 1 else 'just'} before {self.onset.text}"
        else:
            text = f"{change.text} {ago(node.fact.now - change.time)}"
        if self.then:
            text += f", and {self.then.text} {'in between' if self.onset else 'since'}"
        where = "" if alone or change.sort is Sort.CIB else node.name
        return Lead(Kind.CHANGE, text, where, change.details, change.time - node.ahead)


class Suspects:
    """Gives each change to the first cause that it fits."""

    def __init__(self, snapshots: Snapshots) -> None:
        self._alone = snapshots.alone
        self._roster = Roster(snapshots.members)
        self._nodes = list(_nodes(snapshots.members))
        self._shown: set[Hashable] = set()

    def leads(self, cause: Cause) -> list[Lead]:
        found = sorted(self._suspects(self._problem(cause)), key=lambda one: one.order)
        # A daemon that fails to start was started, of course.
        found = [one for one in found if not (one.is_onset and one.change.applies)]
        if any(one.rank == LINKED for one in found):
            found = [one for one in found if one.change.sort is not Sort.BOOT]
        best: dict[Hashable, _Suspect] = {}
        for one in [one for one in found if one.rank < UNRELATED] or found:
            best.setdefault(one.key, one)
        new = [key for key in list(best)[:MOST] if key not in self._shown]
        self._shown.update(new)
        return [best[key].lead(self._alone) for key in new]

    def _suspects(self, problem: _Problem) -> Iterator[_Suspect]:
        for node, onset in self._onsets(problem):
            here = not problem.nodes or node.name in problem.nodes
            until = onset.time if onset else node.fact.now
            proven = min(_last_good_start(node.fact.changes, onset), until - NEAR)
            before = [
                change
                for change in node.fact.changes
                if change.time <= until + (STORING if change.sort is Sort.CIB else ROUNDED)
                and (here or _of_cluster(change))
                and not _survived(change, onset)
                and not _long_in_use(change, proven, problem)
            ]
            for change, then in combined(before):
                age = until - (then or change).time
                if (rank := _rank(change, age, problem, dated=onset is not None)) is not None:
                    yield _Suspect(rank, age, node, change, then, onset)

    def _problem(self, cause: Cause) -> _Problem:
        root, found = role(cause.finding), cause.finding.finding
        shows = reduce(or_, (role(reported).shows for reported in cause.findings))
        about = {one for reported in cause.findings for one in reported.finding.about}
        about |= {
            thing.file(one.source.name.rpartition(":")[2])
            for one in (found.at, *(note.at for note in found.notes))
        }
        about |= {
            thing.option(name) for one, names in _SWITCHES.items() if shows & one for name in names
        }
        nodes = frozenset(cause.finding.on) or self._roster.named(cause.finding)
        # A comparison of nodes may find the broken path, but not what has broken it.
        explained = not root.shows or bool(root.causes and not root.compares)
        anywhere = shows & FROM_PEERS and (self._alone or root.shows or root.compares)
        return _Problem(
            shows, frozenset(about), explained, cause.finding.on, frozenset() if anywhere else nodes
        )

    def _is(self, name: str, nodes: Sequence[str]) -> bool:
        return self._roster.aliases.get(name, name) in nodes

    def _onsets(self, problem: _Problem) -> Iterator[tuple[_Node, Onset | None]]:
        """Each by the node's own clock. The others miss a node as soon as it stops, but what counts
        there is the start that failed. So its own onset applies, unless that is much later."""
        own = [(node, _onset(node, problem)) for node in self._nodes]
        common = [_shifted(one, -node.ahead) for node, one in own if one]
        first = min(common, key=lambda one: one.time, default=None)
        # Each side of a split misses the other; the diagnosis has chosen one view.
        lost = [one for one in common if one.trouble is Trouble.NODE]
        blamed = [one for one in lost if self._is(one.name, problem.blamed)] or lost
        for node, seen in own:
            onset = seen
            late = onset.time - node.ahead - first.time if first and onset else None
            if first and (late is None or late > NEAR):
                onset, late = _shifted(first, node.ahead), 0
            if onset and onset.trouble is Trouble.NODE:
                rejoins = late and late > NOTICING
                text = f"{node.name} failed to rejoin" if rejoins else blamed[0].text
                onset = onset._replace(text=text)
            yield node, onset


def _nodes(members: Sequence[Member]) -> Iterator[_Node]:
    offsets = [member.facts.get(ClockOffset) for member in members]
    runs = {offset.reference if isinstance(offset, ClockOffset) else None for offset in offsets}
    for one, offset in zip(members, offsets, strict=True):
        if isinstance(fact := one.facts.get(Changes), Changes):
            ahead = offset.seconds if isinstance(offset, ClockOffset) and len(runs) == 1 else 0.0
            yield _Node(one.name, _with_drift(fact, one), ahead, _unseen(one))


def _unseen(node: Member) -> frozenset[str]:
    running = node.facts.get(RunningMap)
    if not isinstance(running, RunningMap):
        return frozenset()
    return frozenset(node.name for node in running.nodes if not running.member(node.nodeid))


def _with_drift(fact: Changes, node: Member) -> Changes:
    """Without a copy of corosync.conf, the daemon may still have the earlier version."""
    conf, running = node.facts.get(Corosync), node.facts.get(RunningMap)
    if not isinstance(conf, Corosync) or not isinstance(running, RunningMap):
        return fact
    every = (
        change._replace(details=tuple(f"running: {d}" for d in differences(conf, running)[:MOST]))
        if change.name == CONF and not change.details
        else change
        for change in fact.changes
    )
    return fact._replace(changes=tuple(every))


def _onset(node: _Node, problem: _Problem) -> Onset | None:
    names = {one.name for one in problem.about}
    for trouble in Trouble:
        every = [onset for onset in node.fact.onsets if onset.trouble is trouble]
        named = [one for one in every if one.name in names]
        if trouble in _DATES:
            named = (named or every) if problem.shows & _DATES[trouble] else []
        elif trouble is Trouble.RESOURCE and problem.shows & C.RESOURCE_STOPPED:
            named = named or sorted(every, key=lambda one: one.time)[-1:]
        if first := min(named, key=lambda one: one.time, default=None):
            return _loss(named, node.unseen) if trouble is Trouble.NODE else first
    return None


def _loss(onsets: Sequence[Onset], unseen: frozenset[str]) -> Onset:
    """Only a node that is known to have been a member can have gone missing."""
    lost = [onset for onset in onsets if onset.worked or onset.name not in unseen]
    first = min(lost or onsets, key=lambda one: one.time)
    names = listed((one.name for one in lost or onsets if one.time < first.time + NOTICING), 3)
    text = f"{names} went missing" if lost else f"the first ring without {names}"
    return first._replace(text=text)


def _shifted(onset: Onset, seconds: float) -> Onset:
    return onset._replace(time=onset.time + seconds, worked=onset.worked + seconds)


def _survived(change: Change, onset: Onset | None) -> bool:
    """A boot or a start of corosync does not count if things worked after it."""
    if change.sort is Sort.BOOT:
        return onset is None or change.time < onset.worked
    starts = change.sort is Sort.UNIT and change.topic is Topic.COROSYNC
    return starts and onset is not None and change.time < onset.worked - 1


def _last_good_start(changes: Sequence[Change], onset: Onset | None) -> float:
    """When corosync was last started and then worked; 0 if that is not known."""
    starts = (change for change in changes if change.sort is Sort.UNIT and change.applies)
    return max((start.time for start in starts if _survived(start, onset)), default=0.0)


def _long_in_use(change: Change, proven: float, problem: _Problem) -> bool:
    """A later boot or restart does not make a suspect of an old change that corosync has worked with."""
    old = change.topic is Topic.COROSYNC and change.time < proven
    return old and problem.about.isdisjoint(change.about)


def _of_cluster(change: Change) -> bool:
    return change.sort is Sort.CIB or (change.sort is Sort.COMMAND and changes_cluster(change.name))


def _rank(change: Change, age: float, problem: _Problem, *, dated: bool) -> int | None:
    """None if it is too far from the problem, in time or in topic."""
    of_corosync = bool(problem.shows & _OF_COROSYNC)
    of_resources = change.sort is Sort.CIB or (change.of_resources and change.topic is Topic.OTHER)
    if of_resources and problem.shows & (_OF_COROSYNC | C.PACEMAKER_DOWN):
        return None
    # A file can wait long for the start that reads it; all else takes effect at once.
    lasting = change.sort in (Sort.FILE, Sort.PACKAGE) or not dated
    if problem.about.intersection(change.about) and (lasting or age < NEAR):
        return LINKED
    if problem.explained and not dated:
        return None
    unrelated = (Topic.OTHER, Topic.STORAGE) if of_corosync else (Topic.OTHER, Topic.COROSYNC)
    if change.topic not in unrelated:
        return FITTING if age < (CLOSE if problem.explained else NEAR) else None
    return UNRELATED if dated and not problem.explained and age < CLOSE else None


# Joins the changes of a node that are one act: a command, the edit that it made, and the restart
# that put the edit into effect.

PROMPT = 15.0
"""Seconds from a command to its effect."""
EDITING = 1800.0
"""The same for an editor."""
CROWD, SETTING_UP = 10, 60.0
"""So many files within so many seconds were written by an installation."""
_ROLE = thing.option("target-role")
_ACTING = {
    *"start stop restart reload kill mask disable isolate rm mv cp ln chmod chown chgrp chattr"
    " truncate pkill killall reboot shutdown poweroff halt umount setenforce modprobe set-time"
    " set-hostname makestep usermod userdel groupmod groupdel lvchange vgchange lvremove vgremove"
    " -w -R -H".split()
}


def combined(changes: Sequence[Change]) -> Iterator[tuple[Change, Change | None]]:
    """`changes`: in order of time. Each result comes with the change that put it into effect."""
    commands = [change for change in changes if change.sort is Sort.COMMAND]
    others = _with_restarts([change for change in changes if change.sort is not Sort.COMMAND])
    joined: set[Change] = set()
    for one in others:
        if one in joined:
            continue
        details = one.details
        if command := next(
            (command for command in reversed(commands) if _made(command, one)), None
        ):
            joined.add(command)
            details = (*details, command.text)
        # A boot applies every edit, so it says nothing about one among many.
        applying = (o for o in others if o.sort is not Sort.BOOT or not _in_a_crowd(one, others))
        if then := next((other for other in applying if _applies(other, one)), None):
            joined |= {then, *(command for command in commands if _made(command, then))}
        yield one._replace(details=details), then
    yield from (
        (command, None) for command in commands if command not in joined and _acts(command.name)
    )


def _with_restarts(changes: Sequence[Change]) -> list[Change]:
    """A resource that was disabled and enabled again was merely restarted."""
    kept: list[Change] = []
    for change in changes:
        toggles = {t for t in change.about if t.kind is thing.Kind.OPTION} == {_ROLE}
        undone = [o for o in kept if toggles and o.about == change.about]
        kept = [o for o in kept if o not in undone]
        kept.append(change._replace(applies=True) if undone else change)
    return kept


def _in_a_crowd(edit: Change, changes: Sequence[Change]) -> bool:
    near = (
        change
        for change in changes
        if change.sort is Sort.FILE and abs(change.time - edit.time) < SETTING_UP
    )
    return edit.name != CONF and not edit.of_resources and sum(1 for _ in near) >= CROWD


def _applies(later: Change, edit: Change) -> bool:
    if (
        edit.sort not in (Sort.FILE, Sort.PACKAGE)
        or not later.applies
        or later.time < edit.time - 1
    ):
        return False
    if edit.topic is Topic.OTHER:
        return bool(set(later.about) & set(edit.about))
    return later.sort is Sort.BOOT or (later.topic is edit.topic and edit.topic is not Topic.HOST)


def _made(command: Change, change: Change) -> bool:
    waited, words = change.time - command.time, command.name.split()
    if change.sort is Sort.FILE:
        return -1 < waited < EDITING and change.name in words
    if change.sort is Sort.CIB:
        return -1 < waited < PROMPT and changes_cluster(command.name)
    return -1 < waited < PROMPT and bool({change.name, f"{change.name}.service"} & set(words))


def _acts(line: str) -> bool:
    return changes_cluster(line) or cuts(line) or bool(_ACTING & set(line.split()))
