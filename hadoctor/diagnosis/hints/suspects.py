"""Selects the recent changes that may have caused a problem: those that touch what the failing part
depends on (see `correlation`), and came shortly before its onset.

The onset of a problem is the time of its first sign in the logs."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Sequence
from functools import reduce
from operator import or_
from typing import NamedTuple

from hadoctor import thing
from hadoctor.collect.roster import Roster
from hadoctor.collect.snapshots import Member, Snapshots
from hadoctor.condition import Condition
from hadoctor.diagnosis.correlation import (
    LINK_CONDITIONS,
    MEMBERSHIP_CONDITIONS,
    Effect,
    dependencies,
    effects_of_change,
    effects_of_command,
)
from hadoctor.diagnosis.graph import PEER_SYMPTOMS, causal_role
from hadoctor.diagnosis.hints.change_groups import group_changes
from hadoctor.diagnosis.history.merged_events import ROUNDING_ERROR
from hadoctor.diagnosis.urgency import layer_of
from hadoctor.engine import Cause
from hadoctor.facts import Facts
from hadoctor.facts.breaches.breach import Breach
from hadoctor.facts.node.changes import (
    Change,
    Changes,
    ChangeTopic,
    NodeChangeKind,
    Onset,
    ProblemKind,
)
from hadoctor.facts.node.config_drift import differences
from hadoctor.facts.node.processes import COROSYNC_CONF
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.time_sync import ClockOffset
from hadoctor.facts.node.wording import ago
from hadoctor.finding import Finding, Reported
from hadoctor.hint import Hint, HintKind
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed

MAX_HINTS = 3
EXPLAINED_WINDOW = 120.0
"""Seconds before the onset in which a change counts if a rule already explains the problem, or if the
change would have disturbed the daemons at once."""
UNEXPLAINED_WINDOW = 900.0
"""Seconds before the onset in which a change counts otherwise."""
WORKING_SECONDS = 5.0
"""A resource that fails sooner after its start has not really worked."""
CIB_WRITE_DELAY = 3.0
"""Seconds by which a change of the CIB may seem to follow its effect, because it is written to disk
afterwards."""
DETECTION_SPREAD = 5.0
"""Seconds within which all nodes notice the loss of a node."""
SAME_OBJECT, DEPENDENCY = range(2)
"""How well a change matches a problem, the best first: it affects the same file, resource or option, or
something that the failing part depends on."""
_DAEMON_CONDITIONS = (
    MEMBERSHIP_CONDITIONS
    | LINK_CONDITIONS
    | Condition.COROSYNC_DOWN
    | Condition.COROSYNC_SILENT
    | Condition.QDEVICE_LOST
    | Condition.PACEMAKER_DOWN
)
_CONDITIONS_BY_TROUBLE = {
    ProblemKind.COROSYNC: Condition.COROSYNC_DOWN,
    ProblemKind.NODE: MEMBERSHIP_CONDITIONS,
    ProblemKind.LINK: MEMBERSHIP_CONDITIONS | LINK_CONDITIONS,
    ProblemKind.PACEMAKER: Condition.PACEMAKER_DOWN,
}
"""For each kind of trouble in the logs, the conditions whose onset it can mark."""
_OPTIONS_BY_CONDITION = {
    Condition.STANDBY: ("standby",),
    Condition.MAINTENANCE: ("maintenance", "maintenance-mode"),
}
"""The options and node attributes that put the cluster into each condition."""
_PLACEMENT_OPTIONS = ("target-role", "standby", "score", "node", "role", "rsc")
_EFFECTS_BY_LAYER = {
    "time": Effect.CLOCK,
    "names": Effect.NAMES,
    "network": Effect.NETWORK,
    "firewall": Effect.FIREWALL,
    "corosync": Effect.COROSYNC,
    "quorum": Effect.COROSYNC | Effect.QUORUM_DEVICE,
}
"""The changes that are to the settings of each layer."""
_UNIT_FOLDER = "/etc/systemd/"


class _NodeChanges(NamedTuple):
    """A node with its recent changes and the onsets of its problems."""

    name: str
    fact: Changes
    clock_offset: float
    """Seconds by which the node's clock is ahead."""
    never_joined: frozenset[str]
    """The nodes that have not been members since this node's corosync started."""
    had_all_members: bool
    """Whether all nodes are known to have been members since that start."""


class _Problem(NamedTuple):
    """What is needed of a cause to match changes against it."""

    shows: Condition
    depends_on: Effect
    about: frozenset[thing.Thing]
    """The files, resources, options and other things that the findings are about."""
    explained: bool
    """Whether a rule has already found the reason."""
    blamed: tuple[str, ...]
    """The nodes that the diagnosis holds responsible."""
    nodes: frozenset[str]
    """The nodes on which the cause must be; empty if it can be anywhere."""
    age: float
    """Seconds since the problem last occurred; 0 if it lasts."""


class _SuspectChange(NamedTuple):
    """A change that may have caused a problem."""

    rank: int
    """SAME_OBJECT or DEPENDENCY."""
    age: float
    """Seconds from the moment when the change took effect to the onset."""
    node: _NodeChanges
    change: Change
    applied_by: Change | None
    """The restart or boot that put the change into effect."""
    onset: Onset | None

    @property
    def sort_key(self) -> tuple[int, bool, float, float]:
        """Returns the sort key, the likeliest change first. An edit is more informative than a restart or
        boot."""
        return self.rank, self.change.applies_edits, self.age, -self.change.time

    @property
    def key(self) -> Hashable:
        """Returns a key that identifies the change. A change of the CIB is the same on all nodes."""
        change = self.change
        return change.name if change.kind is NodeChangeKind.CIB else (self.node.name, change.text)

    @property
    def is_onset(self) -> bool:
        """Returns whether the change is the very start or stop of a daemon that marks the onset."""
        change, onset = self.change, self.onset
        return bool(
            onset and change.kind is NodeChangeKind.UNIT and change.name == onset.kind.value
        )

    def to_hint(self, is_only_node: bool, is_related: bool) -> Hint:
        """Returns the change as a hint."""
        change, node = self.change, self.node
        if self.onset and not self.is_onset:
            seconds = round(self.onset.time - change.time)
            span = f"{seconds} s" if seconds < 120 else ago(seconds).removesuffix(" ago")
            text = f"{change.text} {span if seconds > 1 else 'just'} before {self.onset.text}"
        else:
            text = f"{change.text} {ago(node.fact.now - change.time)}"
        if self.applied_by:
            text += f", and {self.applied_by.text} {'in between' if self.onset else 'since'}"
        where = "" if is_only_node or change.kind is NodeChangeKind.CIB else node.name
        moment = change.time - node.clock_offset
        return Hint(
            kind=HintKind.CHANGE,
            text=text,
            node=where,
            details=change.details,
            time=moment,
            is_related=is_related,
        )


class SuspectFinder:
    """Finds the suspect changes for causes. Each change is reported once, for the first cause that it
    fits."""

    def __init__(self, snapshots: Snapshots) -> None:
        self._is_only_node = snapshots.is_local_only
        self._members = snapshots.members
        self._roster = Roster(snapshots.members)
        self._nodes = list(_nodes_with_changes(snapshots.members))
        self._already_hinted: set[Hashable] = set()

    def hints_for(self, cause: Cause) -> list[Hint]:
        """Returns hints on the changes that most likely led to `cause`."""
        suspects = sorted(
            self._suspects(self._describe_problem(cause)),
            key=lambda suspect: (not _is_related(suspect, cause.finding), suspect.sort_key),
        )
        # That a daemon was started is no explanation for its failure to start.
        suspects = [
            suspect
            for suspect in suspects
            if not (suspect.is_onset and suspect.change.applies_edits)
        ]
        if any(suspect.rank == SAME_OBJECT for suspect in suspects):
            suspects = [
                suspect for suspect in suspects if suspect.change.kind is not NodeChangeKind.BOOT
            ]
        best: dict[Hashable, _SuspectChange] = {}
        for suspect in suspects:
            best.setdefault(suspect.key, suspect)
        new = [key for key in list(best)[:MAX_HINTS] if key not in self._already_hinted]
        self._already_hinted.update(new)
        return [
            best[key].to_hint(self._is_only_node, _is_related(best[key], cause.finding))
            for key in new
        ]

    def _suspects(self, problem: _Problem) -> Iterator[_SuspectChange]:
        """Yields the changes on all nodes that may have caused `problem`."""
        for node, onset in self._onsets(problem):
            is_involved = not problem.nodes or node.name in problem.nodes
            until = onset.time if onset else node.fact.now - problem.age
            # A change before this time is not recent, and corosync has started and worked since.
            proven_before = min(
                _last_good_start(node.fact.changes, onset), until - UNEXPLAINED_WINDOW
            )
            # A boot is not to blame for a missing member if all nodes have been members since that boot.
            booted_well = node.had_all_members and problem.shows & MEMBERSHIP_CONDITIONS
            before = [
                change
                for change in node.fact.changes
                if change.time
                <= until
                + (CIB_WRITE_DELAY if change.kind is NodeChangeKind.CIB else ROUNDING_ERROR)
                and (is_involved or _is_cluster_wide(change))
                and not _is_successful_start(change, onset)
                and not (booted_well and change.kind is NodeChangeKind.BOOT)
                and not _is_proven_harmless(change, proven_before, problem)
                and not _resource_worked_since(change, onset)
            ]
            for change, applied_by in group_changes(before):
                age = until - (applied_by or change).time
                if (
                    rank := _match_rank(change, age, problem, onset_is_known=onset is not None)
                ) is not None:
                    yield _SuspectChange(
                        rank=rank,
                        age=age,
                        node=node,
                        change=change,
                        applied_by=applied_by,
                        onset=onset,
                    )

    def _describe_problem(self, cause: Cause) -> _Problem:
        root, finding = causal_role(cause.finding), cause.finding.finding
        shows = reduce(or_, (causal_role(reported).shows for reported in cause.findings))
        about = {component for reported in cause.findings for component in reported.finding.about}
        about |= _cited_files(finding)
        about |= {
            thing.option(name)
            for condition, names in _OPTIONS_BY_CONDITION.items()
            if shows & condition
            for name in names
        }
        nodes = frozenset(cause.finding.on) or self._roster.nodes_about(cause.finding)
        # A finding that shows no condition, or that causes one, is itself the reason. A comparison of nodes
        # is not: it may find the broken path, but not what broke it.
        explained = not root.shows or bool(root.causes and not root.compares_nodes)
        # Trouble between nodes may come from a change on any node, unless the root finding is a plain
        # defect on one of several examined nodes.
        anywhere = shows & PEER_SYMPTOMS and (
            self._is_only_node or root.shows or root.compares_nodes
        )
        return _Problem(
            shows=shows,
            depends_on=dependencies_of_cause(cause, (member.facts for member in self._members)),
            about=frozenset(about),
            explained=explained,
            blamed=cause.finding.on,
            nodes=frozenset() if anywhere else nodes,
            age=finding.data.age if isinstance(finding.data, Breach) else 0.0,
        )

    def _is_among(self, name: str, nodes: Sequence[str]) -> bool:
        """Returns whether `name`, or the node for which it is an alias, is one of `nodes`."""
        return self._roster.aliases.get(name, name) in nodes

    def _onsets(self, problem: _Problem) -> Iterator[tuple[_NodeChanges, Onset | None]]:
        """Yields each node with the onset of the problem, by the node's own clock.

        The peers miss a node as soon as it stops, but on that node the relevant moment is its failed start.
        So a node's own onset applies, unless it is much later than the earliest one."""
        local_onsets = [(node, _find_onset(node, problem)) for node in self._nodes]
        common = [_shift_onset(onset, -node.clock_offset) for node, onset in local_onsets if onset]
        first = min(common, key=lambda onset: onset.time, default=None)
        # In a split, each side reports the other as missing. Follow the side that the diagnosis blames.
        lost = [onset for onset in common if onset.kind is ProblemKind.NODE]
        blamed = [onset for onset in lost if self._is_among(onset.name, problem.blamed)] or lost
        for node, local_onset in local_onsets:
            onset = local_onset
            delay = onset.time - node.clock_offset - first.time if first and onset else None
            if first and (delay is None or delay > UNEXPLAINED_WINDOW):
                onset, delay = _shift_onset(first, node.clock_offset), 0
            if onset and onset.kind is ProblemKind.NODE:
                # An onset well after the earliest one is a later attempt of this node to join.
                rejoins = delay and delay > DETECTION_SPREAD
                text = f"{node.name} failed to rejoin" if rejoins else blamed[0].text
                onset = onset._replace(text=text)
            yield node, onset


def _cited_files(finding: Finding) -> set[thing.Thing]:
    spans = finding.at, *(note.at for note in finding.notes)
    return {thing.file(span.source.name.rpartition(":")[2]) for span in spans}


def _is_related(suspect: _SuspectChange, root: Reported) -> bool:
    """Returns whether a change is to the very file, unit, resource or settings that a finding is about.

    Packages and boots touch nearly everything, and so single out nothing."""
    change, finding = suspect.change, root.finding
    if change.kind in (NodeChangeKind.PACKAGE, NodeChangeKind.BOOT):
        return False
    if change.kind is NodeChangeKind.CIB and causal_role(root).shows & Condition.RESOURCE_FAULTY:
        # A constraint or a target role may move a resource, but does not make it fail.
        options = {item for item in change.about if item.kind is thing.ThingKind.OPTION}
        if not options - set(map(thing.option, _PLACEMENT_OPTIONS)):
            return False
    if _cited_files(finding).union(finding.about).intersection(change.about):
        return True
    names_a_file = any(item.kind is thing.ThingKind.FILE for item in finding.about)
    only_booted = suspect.applied_by and suspect.applied_by.kind is NodeChangeKind.BOOT
    if names_a_file or only_booted or change.name.startswith(_UNIT_FOLDER):
        return False
    effects = _EFFECTS_BY_LAYER.get(layer_of(root), Effect.NONE)
    return change.kind is not NodeChangeKind.UNIT and bool(effects_of_change(change) & effects)


def dependencies_of_cause(cause: Cause, nodes: Iterable[Facts]) -> Effect:
    """Returns the effects that can bring about a cause, given the facts of the examined nodes."""
    root = causal_role(cause.finding)
    # A defect such as a blocked port shows no condition itself, so its consequences say what is failing.
    conditions = root.shows or reduce(
        or_, (causal_role(reported).shows for reported in cause.findings), root.causes
    )
    models = (facts.get(Pacemaker) for facts in nodes)
    model = next((model for model in models if isinstance(model, Pacemaker)), None)
    primitives = [
        primitive
        for component in cause.finding.finding.about
        if model and component.kind is thing.ThingKind.RESOURCE
        for resource in model.resources_named(component.name)
        for primitive in resource.primitives()
    ]
    return dependencies(conditions, primitives)


def _nodes_with_changes(members: Sequence[Member]) -> Iterator[_NodeChanges]:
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
            running, never_joined = member.facts.get(RunningMap), _never_joined(member)
            had_all_members = isinstance(running, RunningMap) and running.nodes and not never_joined
            yield _NodeChanges(
                member.name,
                _with_running_differences(fact, member),
                seconds,
                never_joined,
                bool(had_all_members),
            )


def _never_joined(node: Member) -> frozenset[str]:
    """Returns the nodes that have not been members since this node's corosync started."""
    running = node.facts.get(RunningMap)
    if not isinstance(running, RunningMap):
        return frozenset()
    return frozenset(node.name for node in running.nodes if not running.member(node.nodeid))


def _with_running_differences(fact: Changes, node: Member) -> Changes:
    """Returns the changes with details for an edit of corosync.conf that has none.

    If there is no copy of the earlier file, the running daemon may still have its settings."""
    conf, running = node.facts.get(Corosync), node.facts.get(RunningMap)
    if not isinstance(conf, Corosync) or not isinstance(running, RunningMap):
        return fact
    changes = (
        change._replace(
            details=tuple(
                f"running: {difference}" for difference in differences(conf, running)[:MAX_HINTS]
            )
        )
        if change.name == COROSYNC_CONF and not change.details
        else change
        for change in fact.changes
    )
    return fact._replace(changes=tuple(changes))


def _find_onset(node: _NodeChanges, problem: _Problem) -> Onset | None:
    """Returns the first sign of `problem` in the node's logs, if there is one."""
    names = {component.name for component in problem.about}
    for trouble in ProblemKind:
        onsets = [onset for onset in node.fact.onsets if onset.kind is trouble]
        matching = [onset for onset in onsets if onset.name in names]
        # Trouble with a daemon, a node or a link counts if the problem shows a fitting condition, even if
        # no name matches. A stopped resource without an onset of its own takes the latest one of any
        # resource.
        if trouble in _CONDITIONS_BY_TROUBLE:
            matching = (
                (matching or onsets) if problem.shows & _CONDITIONS_BY_TROUBLE[trouble] else []
            )
        elif trouble is ProblemKind.RESOURCE and problem.shows & Condition.RESOURCE_STOPPED:
            matching = matching or sorted(onsets, key=lambda onset: onset.time)[-1:]
        if first := min(matching, key=lambda onset: onset.time, default=None):
            return (
                _onset_of_loss(matching, node.never_joined)
                if trouble is ProblemKind.NODE
                else first
            )
    return None


def _onset_of_loss(onsets: Sequence[Onset], never_joined: frozenset[str]) -> Onset:
    """Returns the earliest onset for missing nodes, with a text that names them. Only a node that is known
    to have been a member is said to have gone missing."""
    lost = [onset for onset in onsets if onset.working_since or onset.name not in never_joined]
    first = min(lost or onsets, key=lambda onset: onset.time)
    names = listed(
        (onset.name for onset in lost or onsets if onset.time < first.time + DETECTION_SPREAD), 3
    )
    text = f"{names} went missing" if lost else f"the first ring without {names}"
    return first._replace(text=text)


def _shift_onset(onset: Onset, seconds: float) -> Onset:
    return onset._replace(time=onset.time + seconds, working_since=onset.working_since + seconds)


def _is_successful_start(change: Change, onset: Onset | None) -> bool:
    """Returns whether `change` is a boot or a start of corosync after which the cluster worked. Such a
    change is not suspect."""
    if change.kind is NodeChangeKind.BOOT:
        return onset is None or change.time < onset.working_since
    starts = change.kind is NodeChangeKind.UNIT and change.topic is ChangeTopic.COROSYNC
    return starts and onset is not None and change.time < onset.working_since - 1


def _last_good_start(changes: Sequence[Change], onset: Onset | None) -> float:
    """Returns the time of the last start of corosync after which it worked, or 0 if that is not known."""
    starts = (
        change for change in changes if change.kind is NodeChangeKind.UNIT and change.applies_edits
    )
    return max((start.time for start in starts if _is_successful_start(start, onset)), default=0.0)


def _is_proven_harmless(change: Change, proven_before: float, problem: _Problem) -> bool:
    """Returns whether corosync has already run well with this change. A later boot or restart does not make
    such a change suspect."""
    old = change.topic is ChangeTopic.COROSYNC and change.time < proven_before
    return old and problem.about.isdisjoint(change.about)


def _resource_worked_since(change: Change, onset: Onset | None) -> bool:
    """Returns whether a file was changed long before the last start of the failed resource, which then
    worked."""
    return (
        onset is not None
        and onset.kind is ProblemKind.RESOURCE
        and change.kind is NodeChangeKind.FILE
        and change.time + UNEXPLAINED_WINDOW < onset.working_since < onset.time - WORKING_SECONDS
    )


def _is_cluster_wide(change: Change) -> bool:
    return change.kind is NodeChangeKind.CIB or (
        change.kind is NodeChangeKind.COMMAND and Effect.CIB in effects_of_command(change.name)
    )


def _match_rank(
    change: Change, age: float, problem: _Problem, *, onset_is_known: bool
) -> int | None:
    """Returns how closely a change matches a problem, or None if it is too far off in time or unrelated."""
    effects = effects_of_change(change)
    # A change that only concerns resources cannot disturb corosync or Pacemaker's daemons.
    is_resource_change = effects is Effect.CIB or (change.concerns_resource and not effects)
    if is_resource_change and problem.shows & _DAEMON_CONDITIONS:
        return None
    # A changed file or package may only take effect at a much later start. Other changes take effect at
    # once.
    any_age = change.kind in (NodeChangeKind.FILE, NodeChangeKind.PACKAGE) or not onset_is_known
    if problem.about.intersection(change.about) and (any_age or age < UNEXPLAINED_WINDOW):
        return SAME_OBJECT
    if (problem.explained and not onset_is_known) or not effects & problem.depends_on:
        return None
    # A command or a restart affects corosync at once, whereas a resource may only fail at its next start.
    at_once = not any_age and problem.shows & _DAEMON_CONDITIONS
    window = EXPLAINED_WINDOW if problem.explained or at_once else UNEXPLAINED_WINDOW
    return DEPENDENCY if age < window else None
