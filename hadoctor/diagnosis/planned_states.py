"""Lists the nodes that are out of service on purpose."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hadoctor.collect.roster import Roster
from hadoctor.collect.snapshots import Snapshots
from hadoctor.defect import STOP_INTENTS, Intent
from hadoctor.diagnosis.hints.origins import best_origin, is_deliberate, known_origins
from hadoctor.engine import Cause, PlannedState
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.log import Log
from hadoctor.facts.node.services import Services
from hadoctor.model.pacemaker.pacemaker import Pacemaker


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
