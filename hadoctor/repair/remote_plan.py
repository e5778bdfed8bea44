"""Plans the repairs of other nodes over ssh, from the findings of each node and what its peers show."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

from hadoctor.collect.probe.world import is_absent
from hadoctor.collect.remote.agent_source import PROBE_AGENT
from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.collect.remote.kept_agents import connect_to_read
from hadoctor.collect.remote.survey import NodeResult
from hadoctor.collect.remote.world import RemoteWorld
from hadoctor.collect.snapshots import local_snapshots
from hadoctor.command import instruction
from hadoctor.diagnosis.run import Diagnosis, diagnose
from hadoctor.engine import Report
from hadoctor.engine.registry import RuleSelection
from hadoctor.engine.settings import Settings
from hadoctor.engine.upgrade import with_upgrade
from hadoctor.facts import Facts
from hadoctor.phrase import FIX_COMMAND
from hadoctor.repair.apply import sessions
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.observe.status import NodeAccess
from hadoctor.repair.on_node.journal import Journal
from hadoctor.repair.on_node.unmask import AFFECTS_SECRET, has_stars
from hadoctor.repair.plan.failed_before import defer_failed
from hadoctor.repair.plan.healthy_peers import HealthyPeers, peers_of
from hadoctor.repair.plan.node_plan import Plan, plan_node
from hadoctor.repair.plan.urgency import sort_by_urgency
from hadoctor.repair.work.procedure import Procedure
from hadoctor.target import Targets


def plan_remote_nodes(
    diagnosis: Diagnosis,
    codes: Mapping[str, Collection[str]],
    access: NodeAccess,
    rules: RuleSelection,
    settings: Settings,
    *,
    selected: bool = False,
    upgrade_to: Targets | None = None,
) -> dict[str, Plan | None]:
    """Calls `plan_remote_node` for each node that has `codes`, on all of them at once."""
    snapshots = diagnosis.snapshots
    facts = {node.name: node.facts for node in snapshots.members}
    # The rules are loaded before the threads start, as loading them is not thread-safe. The rules that
    # compare nodes (`peers`) are not needed.
    rules.load(peers=False)
    with ThreadPoolExecutor() as pool:
        futures = {
            node.name: pool.submit(
                plan_remote_node,
                result,
                node.targets,
                codes[node.name],
                rules,
                settings,
                selected=selected,
                upgrade_to=upgrade_to,
                peers=peers_of(node.name, facts, access.world, diagnosis.report),
            )
            for node, result in zip(snapshots.members, snapshots.ssh_results, strict=True)
            if codes.get(node.name)
        }
    return {name: future.result() for name, future in futures.items()}


def plan_remote_node(
    result: NodeResult,
    targets: Targets,
    codes: Collection[str],
    rules: RuleSelection,
    settings: Settings,
    *,
    selected: bool = False,
    upgrade_to: Targets | None = None,
    peers: HealthyPeers,
) -> Plan | None:
    """Plans for one node, or returns None if it no longer answers.

    `codes` are the root causes on this node; its other findings follow from faults elsewhere in the cluster.
    `selected` means that the user asked for these rules. `upgrade_to` is the distribution to prepare for."""
    alone = diagnose(local_snapshots(result.node, targets), rules, settings)
    report = with_upgrade(alone.report, upgrade_to, rules, settings) if upgrade_to else alone.report
    facts = alone.facts.with_({HealthyPeers: peers})
    try:
        planned = _plan_remotely(result, report, facts, targets, codes)
    except ConnectionLostError:
        return None
    if ClusterContext.derived(alone.facts).local not in ("", result.name):
        # The node takes itself for another one, so its rollouts would address the wrong host.
        manual = tuple(procedure._replace(rollouts=()) for procedure in planned.procedures)
        planned = planned._replace(procedures=manual)
    return sort_by_urgency(planned, report, selected=selected)


def _plan_remotely(
    result: NodeResult,
    report: Report,
    facts: Facts,
    targets: Targets,
    codes: Collection[str],
) -> Plan:
    """Plans through a connection. Raises ConnectionLostError if an answer was missing because it ended."""
    with connect_to_read(result.route, PROBE_AGENT) as connection:
        world = RemoteWorld(connection)
        planned = plan_node(report, facts, world, targets, lambda finding: finding.code in codes)
        if planned.repairs and not is_absent(world, Journal().folder):
            # As on the node itself, a journal that cannot be read prevents no plan.
            with (
                suppress(ConnectionLostError),
                connect_to_read(result.route, sessions.AGENT) as agent,
            ):
                planned = defer_failed(planned, sessions.read_journal(agent), world)
        if connection.lost is not None:
            raise connection.lost
    masked = [repair for repair in planned.repairs if any(map(has_stars, repair.steps))]
    lines = (instruction("Make this change on the node itself, or run there", FIX_COMMAND),)
    local_only = (Procedure(repair.title, repair.cures, AFFECTS_SECRET, lines) for repair in masked)
    repairs = tuple(repair for repair in planned.repairs if repair not in masked)
    return planned._replace(repairs=repairs, procedures=(*local_only, *planned.procedures))
