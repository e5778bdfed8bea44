"""Plans the changes of corosync.conf that can wait: improvements, and preparations for an upgrade. They
are only planned if nothing is broken."""

from __future__ import annotations

from hadoctor.edit import apply
from hadoctor.engine.fix import make_checker, new_errors, non_overlapping
from hadoctor.engine.registry import select_rules
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.finding import Severity
from hadoctor.model.corosync import CorosyncFile
from hadoctor.repair.planners.cluster_context import ClusterContext
from hadoctor.repair.planners.conf_change import reads_conf
from hadoctor.repair.planners.conf_drift import CONF_CODES, ConfFix
from hadoctor.repair.planners.context import Context, Repairs, repairs
from hadoctor.repair.planners.corosync_conf import (
    apply_fixes,
    change_procedure,
    file_findings,
    with_next_version,
)
from hadoctor.repair.rollout.actions import CONF

_RUNTIME_CODES = ("RUN", "FW")


@repairs(*CONF_CODES, *_RUNTIME_CODES)
def improve_conf(
    context: Context, conf: CorosyncFile, running: RunningMap, stack: Stack, cluster: ClusterContext
) -> Repairs:
    findings = file_findings(context, conf, Severity.INFO)
    if findings and _can_edit(context, conf, stack, cluster):
        fixed = apply_fixes(context, conf.source.data, findings, cluster)
        if cures := fixed.cures(findings):
            yield change_procedure(context, fixed, cures, running, stack, cluster)


@repairs(*CONF_CODES, *_RUNTIME_CODES, upgrade=True)
def prepare_upgrade(
    context: Context, conf: CorosyncFile, running: RunningMap, stack: Stack, cluster: ClusterContext
) -> Repairs:
    """Makes all edits for an upgrade in one change, as each change may need a restart."""
    data = conf.source.data
    cures = tuple(
        non_overlapping([item for item in context.findings if item.finding.at.source.data == data])
    )
    if not cures or not _can_edit(context, conf, stack, cluster):
        return
    edits = [edit for cure in cures if cure.finding.fix for edit in cure.finding.fix.edits]
    new = with_next_version(context.targets, data, apply(data, edits))
    # Today's release accepts each fix, but they were not tried together.
    check = make_checker(cluster.conf_path, select_rules((), ()), context.targets)
    fixed = ConfFix(data, new, check(data), check(new))
    if not new_errors(fixed.before, fixed.after):
        yield change_procedure(context, fixed, cures, running, stack, cluster)


def _can_edit(context: Context, conf: CorosyncFile, stack: Stack, cluster: ClusterContext) -> bool:
    """Returns whether the cluster is healthy enough for an optional change of corosync.conf."""
    broken = any(
        reported.severity is Severity.ERROR
        if reported.finding.at.source is conf.source
        else reported.severity >= Severity.WARNING and reported.code.startswith(_RUNTIME_CODES)
        for reported in context.related
    )
    if broken or not cluster.all_are_members or not reads_conf(stack):
        return False
    return conf.source.name == CONF and context.world.read(CONF) == conf.source.data
