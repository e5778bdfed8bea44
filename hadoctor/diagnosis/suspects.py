"""Selects the recent changes that may have caused a problem. In most cases only the timing links them to
it.

The onset of a problem is the time of its first sign in the logs."""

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

MOST = 3
CLOSE = 120.0
"""Seconds before the onset in which a change counts if a rule already explains the problem."""
NEAR = 900.0
"""Seconds before the onset in which a change counts if no rule explains the problem."""
STORING = 3.0
"""Seconds by which a change of the CIB may seem to follow its effect, because it is written to disk
afterwards."""
NOTICING = 5.0
"""Seconds within which all nodes notice the loss of a node."""
LINKED, FITTING, UNRELATED = range(3)
"""How well a change matches a problem, the best first: it affects the same file, resource or option; it has
the same topic; or only the timing fits."""
_RING = (
    Condition.NO_RING
    | Condition.NODE_ABSENT
    | Condition.NO_QUORUM
    | Condition.PACKETS_REJECTED
    | Condition.NODE_UNCLEAN
)
_LINKS = (
    Condition.LINK_DOWN
    | Condition.PACKETS_LOST
    | Condition.LARGE_PACKETS_LOST
    | Condition.RING_UNSTABLE
)
_OF_COROSYNC = (
    _RING | _LINKS | Condition.COROSYNC_DOWN | Condition.COROSYNC_SILENT | Condition.QDEVICE_LOST
)
_DATES = {
    Trouble.COROSYNC: Condition.COROSYNC_DOWN,
    Trouble.NODE: _RING,
    Trouble.LINK: _RING | _LINKS,
    Trouble.PACEMAKER: Condition.PACEMAKER_DOWN,
}
"""For each kind of trouble in the logs, the conditions whose onset it can mark."""
_SWITCHES = {
    Condition.STANDBY: ("standby",),
    Condition.MAINTENANCE: ("maintenance", "maintenance-mode"),
}
"""The options and node attributes that put the cluster into each condition."""


class _Node(NamedTuple):
    """A node with its recent changes and the onsets of its problems."""

    name: str
    fact: Changes
    clock_offset: float
    """Seconds by which the node's clock is ahead."""
    never_joined: frozenset[str]
    """The nodes that have not been members since this node's corosync started."""


class _Problem(NamedTuple):
    """What is needed of a cause to match changes against it."""

    shows: Condition
    about: frozenset[thing.Thing]
    explained: bool
    """Whether a rule has already found the reason."""
    blamed: tuple[str, ...]
    nodes: frozenset[str]
    """The nodes on which the cause must be; empty if it can be anywhere."""


class _Suspect(NamedTuple):
    """A change that may have caused a problem."""

    rank: int
    age: float
    """Seconds from the moment when the change took effect to the onset."""
    node: _Node
    change: Change
    applied_by: Change | None
    """The restart or boot that put the change into effect."""
    onset: Onset | None

    @property
    def sort_key(self) -> tuple[int, bool, float, float]:
        """Returns the sort key, the likeliest change first. An edit is more informative than a restart or
        boot."""
        return self.rank, self.change.applies, self.age, -self.change.time

    @property
    def key(self) -> Hashable:
        """Returns a key that identifies the change. A change of the CIB is the same on all nodes."""
        change = self.change
        return change.name if change.sort is Sort.CIB else (self.node.name, change.text)

    @property
    def is_onset(self) -> bool:
        """Returns whether the change is the very start or stop of a daemon that marks the onset."""
        change, onset = self.change, self.onset
        return bool(onset and change.sort is Sort.UNIT and change.name == onset.trouble.value)

    def to_hint(self, alone: bool) -> Lead:
        """Returns the change as a hint. `alone` is true if only one node was examined."""
        change, node = self.change, self.node
        if self.onset and not self.is_onset:
            seconds = round(self.onset.time - change.time)
            span = f"{seconds} s" if seconds < 120 else ago(seconds).removesuffix(" ago")
            text = f"{change.text} {span if seconds > 1 else 'just'} before {self.onset.text}"
        else:
            text = f"{change.text} {ago(node.fact.now - change.time)}"
        if self.applied_by:
            text += f", and {self.applied_by.text} {'in between' if self.onset else 'since'}"
        where = "" if alone or change.sort is Sort.CIB else node.name
        return Lead(Kind.CHANGE, text, where, change.details, change.time - node.clock_offset)


class Suspects:
    """Finds the suspect changes for causes. Each change is reported once, for the first cause that it
    fits."""

    def __init__(self, snapshots: Snapshots) -> None:
        self._alone = snapshots.alone
        self._roster = Roster(snapshots.members)
        self._nodes = list(_nodes(snapshots.members))
        self._already_hinted: set[Hashable] = set()

    def hints_for(self, cause: Cause) -> list[Lead]:
        """Returns hints on the changes that most likely led to `cause`."""
        suspects = sorted(
            self._suspects(self._describe_problem(cause)), key=lambda suspect: suspect.sort_key
        )
        # That a daemon was started is no explanation for its failure to start.
        suspects = [
            suspect for suspect in suspects if not (suspect.is_onset and suspect.change.applies)
        ]
        if any(suspect.rank == LINKED for suspect in suspects):
            suspects = [suspect for suspect in suspects if suspect.change.sort is not Sort.BOOT]
        best: dict[Hashable, _Suspect] = {}
        for suspect in [suspect for suspect in suspects if suspect.rank < UNRELATED] or suspects:
            best.setdefault(suspect.key, suspect)
        new = [key for key in list(best)[:MOST] if key not in self._already_hinted]
        self._already_hinted.update(new)
        return [best[key].to_hint(self._alone) for key in new]

    def _suspects(self, problem: _Problem) -> Iterator[_Suspect]:
        """Yields the changes on all nodes that may have caused `problem`."""
        for node, onset in self._onsets(problem):
            is_involved = not problem.nodes or node.name in problem.nodes
            until = onset.time if onset else node.fact.now
            proven_before = min(_last_good_start(node.fact.changes, onset), until - NEAR)
            before = [
                change
                for change in node.fact.changes
                if change.time <= until + (STORING if change.sort is Sort.CIB else ROUNDED)
                and (is_involved or _of_cluster(change))
                and not _survived(change, onset)
                and not _long_in_use(change, proven_before, problem)
            ]
            for change, applied_by in combined(before):
                age = until - (applied_by or change).time
                if (rank := _rank(change, age, problem, dated=onset is not None)) is not None:
                    yield _Suspect(rank, age, node, change, applied_by, onset)

    def _describe_problem(self, cause: Cause) -> _Problem:
        root, finding = role(cause.finding), cause.finding.finding
        shows = reduce(or_, (role(reported).shows for reported in cause.findings))
        about = {component for reported in cause.findings for component in reported.finding.about}
        about |= {
            thing.file(span.source.name.rpartition(":")[2])
            for span in (finding.at, *(note.at for note in finding.notes))
        }
        about |= {
            thing.option(name)
            for condition, names in _SWITCHES.items()
            if shows & condition
            for name in names
        }
        nodes = frozenset(cause.finding.on) or self._roster.named(cause.finding)
        # A comparison of nodes may find the broken path, but not what broke it.
        explained = not root.shows or bool(root.causes and not root.compares)
        anywhere = shows & FROM_PEERS and (self._alone or root.shows or root.compares)
        return _Problem(
            shows, frozenset(about), explained, cause.finding.on, frozenset() if anywhere else nodes
        )

    def _is_among(self, name: str, nodes: Sequence[str]) -> bool:
        """Returns whether `name`, or the node for which it is an alias, is one of `nodes`."""
        return self._roster.aliases.get(name, name) in nodes

    def _onsets(self, problem: _Problem) -> Iterator[tuple[_Node, Onset | None]]:
        """Yields each node with the onset of the problem, by the node's own clock.

        The peers miss a node as soon as it stops, but on that node the relevant moment is its failed start.
        So a node's own onset applies, unless it is much later than the earliest one."""
        local_onsets = [(node, _onset(node, problem)) for node in self._nodes]
        common = [_shifted(onset, -node.clock_offset) for node, onset in local_onsets if onset]
        first = min(common, key=lambda onset: onset.time, default=None)
        # In a split, each side reports the other as missing. Follow the side that the diagnosis blames.
        lost = [onset for onset in common if onset.trouble is Trouble.NODE]
        blamed = [onset for onset in lost if self._is_among(onset.name, problem.blamed)] or lost
        for node, local_onset in local_onsets:
            onset = local_onset
            delay = onset.time - node.clock_offset - first.time if first and onset else None
            if first and (delay is None or delay > NEAR):
                onset, delay = _shifted(first, node.clock_offset), 0
            if onset and onset.trouble is Trouble.NODE:
                rejoins = delay and delay > NOTICING
                text = f"{node.name} failed to rejoin" if rejoins else blamed[0].text
                onset = onset._replace(text=text)
            yield node, onset


def _nodes(members: Sequence[Member]) -> Iterator[_Node]:
    """Yields the nodes whose changes are known. Clock offsets are only used if they all have the same
    reference."""
    offsets = [member.facts.get(ClockOffset) for member in members]
    references = {
        offset.reference if isinstance(offset, ClockOffset) else None for offset in offsets
    }
    for member, offset in zip(members, offsets, strict=True):
        if isinstance(fact := member.facts.get(Changes), Changes):
            seconds = (
                offset.seconds if isinstance(offset, ClockOffset) and len(references) == 1 else 0.0
            )
            yield _Node(member.name, _with_drift(fact, member), seconds, _unseen(member))


def _unseen(node: Member) -> frozenset[str]:
    """Returns the nodes that have not been members since this node's corosync started."""
    running = node.facts.get(RunningMap)
    if not isinstance(running, RunningMap):
        return frozenset()
    return frozenset(node.name for node in running.nodes if not running.member(node.nodeid))


def _with_drift(fact: Changes, node: Member) -> Changes:
    """Returns the changes with details for an edit of corosync.conf that has none.

    If there is no copy of the earlier file, the running daemon may still have its settings."""
    conf, running = node.facts.get(Corosync), node.facts.get(RunningMap)
    if not isinstance(conf, Corosync) or not isinstance(running, RunningMap):
        return fact
    changes = (
        change._replace(
            details=tuple(
                f"running: {difference}" for difference in differences(conf, running)[:MOST]
            )
        )
        if change.name == CONF and not change.details
        else change
        for change in fact.changes
    )
    return fact._replace(changes=tuple(changes))


def _onset(node: _Node, problem: _Problem) -> Onset | None:
    """Returns the first sign of `problem` in the node's logs, if there is one."""
    names = {component.name for component in problem.about}
    for trouble in Trouble:
        onsets = [onset for onset in node.fact.onsets if onset.trouble is trouble]
        matching = [onset for onset in onsets if onset.name in names]
        if trouble in _DATES:
            matching = (matching or onsets) if problem.shows & _DATES[trouble] else []
        elif trouble is Trouble.RESOURCE and problem.shows & Condition.RESOURCE_STOPPED:
            matching = matching or sorted(onsets, key=lambda onset: onset.time)[-1:]
        if first := min(matching, key=lambda onset: onset.time, default=None):
            return _loss(matching, node.never_joined) if trouble is Trouble.NODE else first
    return None


def _loss(onsets: Sequence[Onset], never_joined: frozenset[str]) -> Onset:
    """Returns the earliest onset for missing nodes, with a text that names them. Only a node that is known
    to have been a member is said to have gone missing."""
    lost = [onset for onset in onsets if onset.worked or onset.name not in never_joined]
    first = min(lost or onsets, key=lambda onset: onset.time)
    names = listed(
        (onset.name for onset in lost or onsets if onset.time < first.time + NOTICING), 3
    )
    text = f"{names} went missing" if lost else f"the first ring without {names}"
    return first._replace(text=text)


def _shifted(onset: Onset, seconds: float) -> Onset:
    return onset._replace(time=onset.time + seconds, worked=onset.worked + seconds)


def _survived(change: Change, onset: Onset | None) -> bool:
    """Returns whether `change` is a boot or a start of corosync after which the cluster worked. Such a
    change is not suspect."""
    if change.sort is Sort.BOOT:
        return onset is None or change.time < onset.worked
    starts = change.sort is Sort.UNIT and change.topic is Topic.COROSYNC
    return starts and onset is not None and change.time < onset.worked - 1


def _last_good_start(changes: Sequence[Change], onset: Onset | None) -> float:
    """Returns the time of the last start of corosync after which it worked, or 0 if that is not known."""
    starts = (change for change in changes if change.sort is Sort.UNIT and change.applies)
    return max((start.time for start in starts if _survived(start, onset)), default=0.0)


def _long_in_use(change: Change, proven_before: float, problem: _Problem) -> bool:
    """Returns whether corosync has already run well with this change. A later boot or restart does not make
    such a change suspect."""
    old = change.topic is Topic.COROSYNC and change.time < proven_before
    return old and problem.about.isdisjoint(change.about)


def _of_cluster(change: Change) -> bool:
    return change.sort is Sort.CIB or (change.sort is Sort.COMMAND and changes_cluster(change.name))


def _rank(change: Change, age: float, problem: _Problem, *, dated: bool) -> int | None:
    """Returns how closely a change matches a problem, or None if it is too far off in time or topic.
    `dated` is true if the onset of the problem is known."""
    is_corosync_problem = bool(problem.shows & _OF_COROSYNC)
    is_resource_change = change.sort is Sort.CIB or (
        change.of_resources and change.topic is Topic.OTHER
    )
    if is_resource_change and problem.shows & (_OF_COROSYNC | Condition.PACEMAKER_DOWN):
        return None
    # A changed file or package may only take effect at a much later start. Other changes take effect at
    # once.
    any_age = change.sort in (Sort.FILE, Sort.PACKAGE) or not dated
    if problem.about.intersection(change.about) and (any_age or age < NEAR):
        return LINKED
    if problem.explained and not dated:
        return None
    unrelated = (
        (Topic.OTHER, Topic.STORAGE) if is_corosync_problem else (Topic.OTHER, Topic.COROSYNC)
    )
    if change.topic not in unrelated:
        return FITTING if age < (CLOSE if problem.explained else NEAR) else None
    return UNRELATED if dated and not problem.explained and age < CLOSE else None


# Grouping the changes on a node that belong together: a command, the edit that it made, and the restart
# that put the edit into effect.

PROMPT = 15.0
"""The maximum seconds from a command to its effect."""
EDITING = 1800.0
"""The maximum seconds from the start of an editor to the saving of the file."""
CROWD, SETTING_UP = 10, 60.0
"""This many files that changed within this many seconds are assumed to come from an installation."""
_ROLE = thing.option("target-role")
_ACTING = {
    *"start stop restart reload kill mask disable isolate rm mv cp ln chmod chown chgrp chattr"
    " truncate pkill killall reboot shutdown poweroff halt umount setenforce modprobe set-time"
    " set-hostname makestep usermod userdel groupmod groupdel lvchange vgchange lvremove vgremove"
    " -w -R -H".split()
}


def combined(changes: Sequence[Change]) -> Iterator[tuple[Change, Change | None]]:
    """Yields each change with the restart or boot that put it into effect, if any.

    `changes` must be in order of time. A command becomes a detail of the change that it made."""
    commands = [change for change in changes if change.sort is Sort.COMMAND]
    others = _with_restarts([change for change in changes if change.sort is not Sort.COMMAND])
    joined: set[Change] = set()
    for change in others:
        if change in joined:
            continue
        details = change.details
        if command := next(
            (command for command in reversed(commands) if _made(command, change)), None
        ):
            joined.add(command)
            details = (*details, command.text)
        # A boot applies all edits, so it does not single out one edit among many.
        applying = (
            other
            for other in others
            if other.sort is not Sort.BOOT or not _in_a_crowd(change, others)
        )
        if applied_by := next((other for other in applying if _applies(other, change)), None):
            joined |= {applied_by, *(command for command in commands if _made(command, applied_by))}
        yield change._replace(details=details), applied_by
    yield from (
        (command, None) for command in commands if command not in joined and _acts(command.name)
    )


def _with_restarts(changes: Sequence[Change]) -> list[Change]:
    """Returns the changes with each pair that disables and enables a resource replaced by one restart."""
    kept: list[Change] = []
    for change in changes:
        toggles = {
            component for component in change.about if component.kind is thing.Kind.OPTION
        } == {_ROLE}
        undone = [earlier for earlier in kept if toggles and earlier.about == change.about]
        kept = [earlier for earlier in kept if earlier not in undone]
        kept.append(change._replace(applies=True) if undone else change)
    return kept


def _in_a_crowd(edit: Change, changes: Sequence[Change]) -> bool:
    """Returns whether a file was changed together with many others, as in an installation."""
    near = (
        change
        for change in changes
        if change.sort is Sort.FILE and abs(change.time - edit.time) < SETTING_UP
    )
    return edit.name != CONF and not edit.of_resources and sum(1 for _ in near) >= CROWD


def _applies(later: Change, edit: Change) -> bool:
    """Returns whether `later` is a restart or boot that put `edit` into effect."""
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
    """Returns whether `command` probably made `change`, judging by its words and its time."""
    delay, words = change.time - command.time, command.name.split()
    if change.sort is Sort.FILE:
        return -1 < delay < EDITING and change.name in words
    if change.sort is Sort.CIB:
        return -1 < delay < PROMPT and changes_cluster(command.name)
    return -1 < delay < PROMPT and bool({change.name, f"{change.name}.service"} & set(words))


def _acts(line: str) -> bool:
    """Returns whether a command line may change the cluster, the network or the host."""
    return changes_cluster(line) or cuts(line) or bool(_ACTING & set(line.split()))
