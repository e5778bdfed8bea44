"""Finds out which repairs a plain diagnosis can offer. It asks no gate, and changes nothing."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.collect.probe.machine import Machine
from hadoctor.diagnosis.run import Diagnosis, KnownRemedy
from hadoctor.diagnosis.urgency import count_urgent
from hadoctor.engine.registry import RuleSelection
from hadoctor.engine.settings import Settings
from hadoctor.repair.failed_before import defer_failed_here
from hadoctor.repair.journal import Journal
from hadoctor.repair.node_plan import Plan, plan_node
from hadoctor.repair.planners.context import symptoms_of
from hadoctor.repair.procedure import Procedure
from hadoctor.repair.step import Repair
from hadoctor.repair.urgency import sort_by_urgency
from hadoctor.util.secrets import mask_named_secrets

MAX_COMMAND_LENGTH = 72


def offered_repairs(diagnosis: Diagnosis, rules: RuleSelection, settings: Settings) -> Plan:
    """Returns what `--fix` could do about the diagnosis of live nodes."""
    report, snapshots = diagnosis.report, diagnosis.snapshots
    if snapshots.is_local_only:
        (node,) = snapshots.members
        planned = plan_node(report, node.facts, Machine(), node.targets)
        return sort_by_urgency(defer_failed_here(planned, Journal()), report)
    plans = list(_plans_for_cluster(diagnosis, rules, settings))
    return Plan(
        tuple(repair for plan in plans for repair in plan.repairs),
        tuple(procedure for plan in plans for procedure in plan.procedures),
    )


def known_remedies(plan: Plan) -> tuple[KnownRemedy, ...]:
    """Returns a plan in the form that a report needs, with what hadoctor can do itself first."""
    remedies = [
        KnownRemedy(repair.title, frozenset(cure.key for cure in repair.cures), True)
        for repair in plan.repairs
    ]
    for procedure in plan.procedures:
        is_automatic = bool(procedure.rollouts or procedure.repair)
        title = (is_automatic and procedure.job_title) or procedure.title
        cures = frozenset(cure.key for cure in procedure.cures)
        remedies.append(KnownRemedy(title, cures, is_automatic, _only_command(procedure)))
    return tuple(sorted(remedies, key=lambda remedy: not remedy.is_automatic))


def _only_command(procedure: Procedure) -> str:
    """Returns the command of a procedure that has no other line, if it is short and has no secret."""
    line = procedure.lines[0] if len(procedure.lines) == 1 else ""
    if not (line.startswith("$ ") and line.isascii() and len(line) <= MAX_COMMAND_LENGTH):
        return ""
    return line[2:] if mask_named_secrets(line.encode()) == line.encode() else ""


def _plans_for_cluster(
    diagnosis: Diagnosis, rules: RuleSelection, settings: Settings
) -> Iterator[Plan]:
    """Yields the plan for what the nodes share, and that of each node with a current problem."""
    from hadoctor.repair.cluster_plan import cluster_procedures
    from hadoctor.repair.distribute import proposals
    from hadoctor.repair.file_versions import LiveHost
    from hadoctor.repair.planners.sound_peers import peers_of
    from hadoctor.repair.remote_plan import plan_remote_node
    from hadoctor.repair.sessions import read_only_access

    report, snapshots = diagnosis.report, diagnosis.snapshots
    nodes = list(zip(snapshots.members, snapshots.ssh_results, strict=True))
    hosts = [
        LiveHost(member.name, member.facts, member.targets.corosync, result.python)
        for member, result in nodes
    ]
    files = [file for file in proposals(hosts, everywhere=True) if file.transfers]
    copies = tuple(
        Repair(
            f"copy the right {file.file} to the other nodes",
            symptoms_of(tuple(item for item in report.findings if item.code == file.code)),
            (),
        )
        for file in files
    )
    transfers = [transfer for file in files for transfer in file.transfers]
    codes = {reported.code for reported in report.findings}
    yield Plan(copies, tuple(cluster_procedures(transfers, hosts, report.findings, codes)))
    urgent = report.causes[: count_urgent([cause.findings for cause in report.causes])]
    facts = {member.name: member.facts for member in snapshots.members}
    with read_only_access(snapshots.ssh_results) as access:
        for member, result in nodes:
            if own := {cause.finding.code for cause in urgent if member.name in cause.finding.on}:
                peers = peers_of(member.name, facts, access.world, report)
                if plan := plan_remote_node(
                    result, member.targets, own, rules, settings, peers=peers
                ):
                    yield plan
