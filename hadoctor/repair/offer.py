"""Finds the repairs for this node: those that a plain diagnosis offers, and that `--fix` starts from. It
asks no gate, and changes nothing."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import TYPE_CHECKING

from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.probe.world import World
from hadoctor.diagnosis.run import Diagnosis, KnownRemedy
from hadoctor.engine.registry import RuleSelection
from hadoctor.engine.settings import Settings
from hadoctor.finding import Reported, Severity
from hadoctor.repair.choose.copies import proposals
from hadoctor.repair.on_node.journal import Journal
from hadoctor.repair.plan.context import symptoms_of
from hadoctor.repair.plan.failed_before import defer_failed_here
from hadoctor.repair.plan.node_plan import Plan, plan_node
from hadoctor.repair.plan.planners.failures import is_cleanup
from hadoctor.repair.plan.urgency import sort_by_urgency
from hadoctor.repair.work.step import Repair

if TYPE_CHECKING:
    from hadoctor.engine import Report
    from hadoctor.repair.gate.jobs import Job, RepairPlan


def offered_repairs(diagnosis: Diagnosis, rules: RuleSelection, settings: Settings) -> Plan:
    """Returns what `--fix` could do about the diagnosis of live nodes."""
    if diagnosis.snapshots.is_local_only:
        return plan_this_node(
            diagnosis, Machine(), lambda reported: reported.severity > Severity.INFO
        )
    plans = list(_plans_for_cluster(diagnosis, rules, settings))
    return Plan(
        tuple(repair for plan in plans for repair in plan.repairs),
        tuple(procedure for plan in plans for procedure in plan.procedures),
    )


def plan_this_node(
    diagnosis: Diagnosis,
    world: World,
    is_shown: Callable[[Reported], bool],
    *,
    selected: bool = False,
    has_ssh: bool = True,
) -> Plan:
    """Plans for the findings that are shown, without the repairs that have failed before. `selected` means
    that the user has asked for these rules."""
    (node,) = diagnosis.snapshots.members
    planned = plan_node(
        diagnosis.report, node.facts, world, node.targets, is_shown, has_ssh=has_ssh
    )
    return sort_by_urgency(
        defer_failed_here(planned, Journal()), diagnosis.report, selected=selected
    )


def known_remedies(plan: Plan) -> tuple[KnownRemedy, ...]:
    """Returns a plan in the form that a report needs, with what hadoctor can do itself first."""
    remedies = [
        KnownRemedy(
            repair.title, frozenset(cure.key for cure in repair.cures), True, is_cleanup(repair)
        )
        for repair in plan.repairs
    ]
    for procedure in plan.procedures:
        is_automatic = bool(procedure.rollouts or procedure.repair)
        title = (is_automatic and procedure.job_title) or procedure.title
        cures = frozenset(cure.key for cure in procedure.cures)
        remedies.append(KnownRemedy(title, cures, is_automatic, procedure.is_cleanup))
    return tuple(sorted(remedies, key=lambda remedy: not remedy.is_automatic))


def remedies_left(jobs: Iterable[Job], plan: RepairPlan, report: Report) -> tuple[KnownRemedy, ...]:
    """Returns the jobs that a repair run has left in the same form."""
    remedies = []
    for job in jobs:
        codes = {file.code for file in plan.proposals if job.work in file.transfers}
        cures = job.cures or symptoms_of(
            tuple(item for item in report.findings if item.code in codes)
        )
        remedies.append(
            KnownRemedy(job.title, frozenset(cure.key for cure in cures), True, job.clears_failures)
        )
    return *remedies, *(item for node in plan.by_hand.values() for item in known_remedies(node))


def _plans_for_cluster(
    diagnosis: Diagnosis, rules: RuleSelection, settings: Settings
) -> Iterator[Plan]:
    """Yields the plan for what the nodes share, and that of each node with a cause."""
    from hadoctor.repair.apply.sessions import read_only_access
    from hadoctor.repair.observe.hosts import live_hosts
    from hadoctor.repair.plan.cluster import cluster_procedures
    from hadoctor.repair.remote_plan import plan_remote_nodes

    report, snapshots = diagnosis.report, diagnosis.snapshots
    hosts = live_hosts(snapshots)
    files = [file for file in proposals(hosts) if file.transfers]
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
    own_codes = {
        host.name: {
            cause.finding.code
            for cause in report.causes
            if host.name in (cause.finding.on or [host.name])
        }
        for host in hosts
    }
    with read_only_access(snapshots.ssh_results) as access:
        plans = plan_remote_nodes(diagnosis, own_codes, access, rules, settings)
    yield from (plan for plan in plans.values() if plan is not None)
