"""Adds hints to each current problem on what changed just before it, or on who set it on purpose."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping, Sequence

from hadoctor.collect.inputs.snapshot import CIB, NodeSnapshot, NodeText, pacemaker_of
from hadoctor.collect.snapshots import Member, Roster, Snapshots, make_member
from hadoctor.defect import STOP_INTENTS, Intent
from hadoctor.diagnosis.compare import (
    FlatSnapshot,
    ItemDifference,
    NodeComparer,
    SnapshotItem,
    differences_over_time,
    flatten,
    sort_by_relevance,
    symptom_profile,
)
from hadoctor.diagnosis.graph import causal_role, compares_nodes, count_urgent, is_current_problem
from hadoctor.engine import Cause, PlannedState
from hadoctor.facts import Facts, Unknown
from hadoctor.facts.compared import Nature, SymptomTopic
from hadoctor.facts.logs.incidents import Trigger
from hadoctor.facts.node.changes import Changes, Origin
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.gaps import timed_out
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import ago
from hadoctor.finding import Comparison, FactDifference, Hint, HintKind, Reported
from hadoctor.host_name import short_name
from hadoctor.model.clusters import Cluster
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.versions import Objects, config_objects, describe_edit, split_into_edits
from hadoctor.phrase import listed
from hadoctor.target import Targets
from hadoctor.util.secrets import Masks


def with_changes(causes: list[Cause], snapshots: Snapshots) -> list[Cause]:
    """Returns the causes with hints on what changed just before each current problem began, or who set it
    on purpose."""
    causes = [with_origins(cause, snapshots) for cause in causes] if snapshots.live else causes
    urgent_count = count_urgent([cause.findings for cause in causes])
    if not urgent_count:
        return causes
    from hadoctor.diagnosis.suspects import SuspectFinder

    suspects = SuspectFinder(snapshots)
    first, *later_causes = (
        cause._replace(leads=(*suspects.hints_for(cause), *cause.leads))
        if number < urgent_count and not is_deliberate(cause)
        else cause
        for number, cause in enumerate(causes)
    )
    return [first._replace(leads=(*first.leads, *_unread_source_hints(snapshots))), *later_causes]


def is_deliberate(cause: Cause) -> bool:
    """Returns whether a person has set the cause on purpose, so that no other change or difference is
    needed to explain it."""
    if cause.incident and cause.incident.is_orderly and not causal_role(cause.finding).causes:
        return True
    return bool(cause.finding.finding.intents) and any(
        hint.kind is HintKind.ORIGIN for hint in cause.leads
    )


def with_origins(cause: Cause, snapshots: Snapshots) -> Cause:
    """Returns the cause with hints on who set it and when, if it may be deliberate."""
    if not any(reported.finding.intents for reported in cause.findings):
        return cause
    origins = (
        hint
        for reported in cause.findings
        if not _has_failed(reported, cause, snapshots)
        for hint in origin_hints(reported, snapshots)
    )
    return cause._replace(leads=(*dict.fromkeys(origins), *cause.leads))


def _has_failed(reported: Reported, cause: Cause, snapshots: Snapshots) -> bool:
    """Returns whether the daemon of a finding has died, or has failed to start again. An orderly stop in
    its log is then not why it is down."""
    if not set(reported.finding.intents) & set(STOP_INTENTS.values()):
        return False
    if cause.incident and cause.incident.trigger is Trigger.DAEMON_DIED:
        return True
    return any(
        isinstance(log := member.facts.get(Log), Log)
        and isinstance(changes := member.facts.get(Changes), Changes)
        and (stop := changes.origin(STOP_INTENTS["corosync"]))
        and log.failed_exit
        and (log.failed_exit.last or 0) > stop.time
        for member in snapshots.members
        if snapshots.is_local_only or member.name in reported.on
    )


def _unread_source_hints(snapshots: Snapshots) -> Iterator[Hint]:
    """Yields a hint for each source of changes that could not be read. Without it, the report would suggest
    that nothing has changed."""
    nodes: dict[str, list[str]] = {}
    for member in snapshots.members:
        fact = member.facts.get(Changes)
        if not isinstance(fact, Unknown):
            for part, why in fact.why_not_searched.items():
                nodes.setdefault(f"changes to {part} ({why.why})", []).append(member.name)
        elif timed_out(fact):
            nodes.setdefault(f"changes ({fact.why})", []).append(member.name)
    for text, names in nodes.items():
        where = "" if snapshots.is_local_only else f" on {listed(names, 3)}"
        yield Hint(HintKind.CHANGE, f"not checked{where}: {text}")


def origin_hints(reported: Reported, snapshots: Snapshots) -> Iterator[Hint]:
    """Yields a hint on the origin of each state in the finding that may be deliberate. There is none for a
    daemon that was not stopped in an orderly way."""
    for intent in reported.finding.intents:
        known = known_origins(intent, snapshots)
        if intent in STOP_INTENTS.values():
            for name, origin, node_time in known:
                if snapshots.is_local_only or name in reported.on:
                    node = "" if snapshots.is_local_only else name
                    yield Hint(
                        HintKind.ORIGIN,
                        _describe_stop(intent, origin, node_time),
                        node,
                        time=origin.time,
                    )
        elif known:
            origin, node_time = best_origin(known)
            yield Hint(
                HintKind.ORIGIN, _describe_setting(intent, origin, node_time), time=origin.time
            )
        else:
            yield Hint(HintKind.ORIGIN, f"{intent.state}; it is not known who set it or when")


def known_origins(intent: Intent, snapshots: Snapshots) -> list[tuple[str, Origin, float]]:
    """Returns each node that knows the origin of a state, with that origin and the node's current time."""
    return [
        (member.name, origin, changes.now)
        for member in snapshots.members
        if isinstance(changes := member.facts.get(Changes), Changes)
        and (origin := changes.origin(intent))
    ]


def best_origin(known: Sequence[tuple[str, Origin, float]]) -> tuple[Origin, float]:
    """Returns an origin that names the user, or else the oldest one, with the current time on its node. A
    node that joined later knows less than one that saw the change."""
    return min(known, key=lambda entry: (not entry[1].user, entry[1].time - entry[2]))[1:]


def _describe_setting(intent: Intent, origin: Origin, node_time: float) -> str:
    """Returns a sentence on who set a state, and when."""
    since = f"{intent.state} since {_format_time(origin, node_time)}{'' if origin.is_exact else ' or earlier'}"
    if not origin.user:
        return f"{since}; it is not known who set it"
    return f"{since}, set by {origin.user}" + (f" on {origin.node}" if origin.node else "")


def _describe_stop(intent: Intent, origin: Origin, node_time: float) -> str:
    """Returns a sentence on who stopped a daemon, and when."""
    who = f" by {origin.user}" if origin.user else "; it is not known by whom"
    return f"{intent.state} was stopped in an orderly way at {_format_time(origin, node_time)}{who}"


def _format_time(origin: Origin, node_time: float) -> str:
    """Returns the time of `origin` with its age. `node_time` is the current time on the node."""
    try:
        set_at, today = time.localtime(origin.time), time.localtime(node_time)
    except (OverflowError, OSError, ValueError):  # saved facts can hold any number
        return "an unknown time"
    # The first three fields are the date, which is left out for today.
    clock = time.strftime("%H:%M" if set_at[:3] == today[:3] else "%Y-%m-%d %H:%M", set_at)
    return f"{clock} ({ago(node_time - origin.time)})"


def planned_states(causes: Sequence[Cause], snapshots: Snapshots) -> tuple[PlannedState, ...]:
    """Returns the nodes that are in maintenance, in standby, or were stopped in an orderly way."""
    states = (*_nodes_in_standby_or_maintenance(snapshots), *_stopped_nodes(causes, snapshots))
    return tuple(sorted({(state.node, state.state): state for state in states}.values()))


def _nodes_in_standby_or_maintenance(snapshots: Snapshots) -> Iterator[PlannedState]:
    for member in snapshots.members:
        cluster, pacemaker = member.facts.get(ClusterState), member.facts.get(Pacemaker)
        if isinstance(cluster, Unknown):
            continue
        for node in cluster.nodes:
            applies = {
                # Pacemaker itself puts a node in standby while it is pending, or after a failure.
                "standby": node.standby and not (node.standby_on_fail or node.pending),
                "maintenance": node.maintenance or cluster.maintenance,
            }
            for state in filter(applies.get, applies):
                known = [
                    entry
                    for key in _setting_keys(node.name, state, pacemaker)
                    for entry in known_origins(Intent(key, state), snapshots)
                ]
                if not known:
                    yield PlannedState(node.name, state)
                    continue
                origin, now = best_origin(known)
                yield PlannedState(
                    node.name, state, origin.time, now - origin.time, origin.is_exact
                )


def _setting_keys(node: str, state: str, pacemaker: Pacemaker | Unknown) -> Iterator[str]:
    """Yields the `Intent.key` of each setting that can put a node in standby or in maintenance."""
    yield f"{state}[{node}]"
    if isinstance(pacemaker, Pacemaker):
        settings = [entry.attributes.get(state) for entry in pacemaker.nodes if entry.name == node]
        if state == "maintenance":
            settings.append(pacemaker.property("maintenance-mode"))
        yield from (setting.pair.id for setting in settings if setting)


def _stopped_nodes(causes: Sequence[Cause], snapshots: Snapshots) -> Iterator[PlannedState]:
    """Yields the nodes whose absence an orderly stop explains. A node that was examined must show that stop
    itself, as the others cannot tell that it has failed to start since."""
    logs = (member.facts.get(Log) for member in snapshots.members)
    now = max((log.now for log in logs if isinstance(log, Log) and not log.pasted), default=None)
    for cause in causes:
        for incident in cause.orderly_stops if is_deliberate(cause) else cause.earlier_stops:
            roster = Roster(snapshots.members)
            for name in incident.absent:
                if name not in roster.aliases or _is_stopped(roster.aliases[name], snapshots):
                    age = None if now is None else now - incident.start
                    yield PlannedState(name, "stopped", incident.start, age, exact=True)


def _is_stopped(name: str, snapshots: Snapshots) -> bool:
    """Returns whether Pacemaker is down on a member although none of the cluster's units is in trouble."""
    facts = next(member.facts for member in snapshots.members if member.name == name)
    services = facts.get(Services)
    units = services.services if isinstance(services, Services) else ()
    return isinstance(facts.get(ClusterState), Unknown) and not any(
        unit.active_state in ("failed", "activating") or unit.exited_fatally
        for unit in units
        if unit.name in STOP_INTENTS and not unit.masked
    )


MAX_COMPARED_CAUSES = 20
"""The number of causes for which nodes are compared."""


def with_differences(causes: list[Cause], snapshots: Snapshots) -> list[Cause]:
    """Returns the causes with hints on how their nodes differ from the healthy ones.

    Only current problems get such hints. A finding that compares nodes already names the difference."""
    if snapshots.pasted or len(snapshots.members) < 2:
        return causes
    problems = {
        n: cause
        for n, cause in enumerate(causes[:MAX_COMPARED_CAUSES])
        if is_current_problem(cause.findings)
    }
    if not problems:
        return causes
    comparer = NodeComparer(snapshots, list(problems.values()))
    return [
        cause._replace(leads=(*cause.leads, *comparer.hints_for(cause)))
        if n in problems
        and not is_deliberate(cause)
        and (causal_role(cause.finding).shows or not compares_nodes(cause.finding.code))
        else cause
        for n, cause in enumerate(causes)
    ]


_SET_BY_PACEMAKER = ("last-lrm-refresh", "dc-version")
"""The cluster properties that Pacemaker and its tools change by themselves, and that are not compared."""


class MismatchError(Exception):
    """The saved facts are not those of these nodes. The text is for the user."""


def compare_with_saved(
    members: Sequence[Member], causes: Sequence[Cause], saved: Mapping[str, NodeSnapshot]
) -> tuple[Comparison, ...]:
    """Returns the comparison of each node with its saved facts.

    `saved` maps the path of each file to its snapshot. Raises MismatchError if the files do not match the
    nodes."""
    results = tuple(_compare_node(causes, member, saved) for member in members)
    if not any(result.path for result in results):
        saved_names, live_names = (
            listed(snapshot.name for snapshot in saved.values()),
            listed(member.name for member in members),
        )
        raise MismatchError(f"these are the facts of {saved_names}, not of {live_names}")
    return results


def _compare_node(
    causes: Sequence[Cause], live: Member, saved: Mapping[str, NodeSnapshot]
) -> Comparison:
    """Returns the comparison of one node with its saved facts, which is empty if there are none."""
    node = live.facts.get(NodeSnapshot)
    paths = _paths_for_node(node, saved) if isinstance(node, NodeSnapshot) else []
    if not paths:
        return Comparison(live.name)
    if paths[1:]:
        raise MismatchError(f"{listed(paths)} are all facts of {live.name}; name one of them")
    (path,) = paths
    earlier = make_member(path, saved[path], live.targets)
    if _is_other_cluster(live.facts, earlier.facts):
        raise MismatchError(f"these are the facts of a node {live.name} in another cluster")
    flattened = flatten(live.facts), flatten(earlier.facts)
    profile = symptom_profile(
        (cause for cause in causes if is_current_problem(cause.findings)),
        live.facts,
    )
    unsorted = [*_cib_differences(*flattened, live.targets), *differences_over_time(*flattened)]
    differences = tuple(map(_describe_change, sort_by_relevance(unsorted, profile)))
    # The facts and texts that only one of the two snapshots has, and that could not be compared.
    one_sided = tuple(sorted(flattened[0].part_names ^ flattened[1].part_names))
    return Comparison(live.name, path, saved[path].collected_at, differences, one_sided)


def _paths_for_node(node: NodeSnapshot, saved: Mapping[str, NodeSnapshot]) -> list[str]:
    """Returns the paths of the saved facts that have the same short host name as `node`."""
    name = short_name(node.name)
    return [path for path, snapshot in saved.items() if short_name(snapshot.name) == name]


def _is_other_cluster(live: Facts, saved: Facts) -> bool:
    """Returns whether saved facts come from a node with the same name in another cluster.

    Many clusters have a node1. If the machine is the same, another cluster name or nodelist is only a
    difference to report."""
    machines = {
        identity.machine_id_hash
        for facts in (live, saved)
        if isinstance(identity := facts.get(Identity), Identity)
    }
    new, old = live.get(Corosync), saved.get(Corosync)
    if len(machines) < 2 or isinstance(new, Unknown) or isinstance(old, Unknown):
        return False
    new_cluster, old_cluster = Cluster([new]), Cluster([old])
    return new_cluster.name != old_cluster.name or bool(
        new_cluster.hosts and new_cluster.hosts.isdisjoint(old_cluster.hosts)
    )


def _cib_differences(
    live: FlatSnapshot, saved: FlatSnapshot, targets: Targets
) -> Iterator[ItemDifference]:
    """Yields the differences between the two CIBs. Passwords are masked as in saved facts, or they would
    all differ."""
    new, old = (
        _cib_objects(Masks([snapshot.cib]).text(snapshot.cib), targets)
        for snapshot in (live, saved)
    )
    if new is None or old is None:
        return
    for parts in split_into_edits(old, new):
        if not all(part.name in _SET_BY_PACEMAKER for part in parts):
            text = f"CIB, {describe_edit(parts, old, new)}"
            yield ItemDifference(
                SnapshotItem(text, collection=CIB, topic=SymptomTopic.RESOURCES), None
            )


def _cib_objects(cib: bytes, targets: Targets) -> Objects | None:
    """Returns the objects in the configuration section of a CIB, or None if it cannot be read."""
    pacemaker = pacemaker_of(NodeText(CIB, cib), targets) if cib else None
    return config_objects(pacemaker.configuration) if pacemaker else None


def _describe_change(difference: ItemDifference) -> FactDifference:
    item = difference.item
    # `_cib_differences` has already put the whole description into the label.
    if item.collection == CIB:
        text = item.label
    elif item.value is None:
        text = f"{item.label}: {'new' if difference.actual else 'gone'}"
    else:
        new, old = ((version.value or "empty") if version else "none" for version in difference)
        text = f"{item.label}: {new} (was {old})"
    return FactDifference(text, item.nature is Nature.STATE)
