"""Improvements of corosync.conf. They can wait, so they come last, and only if nothing is broken."""

from hadoctor.edit import apply
from hadoctor.engine.fix import apart, checker, new_errors
from hadoctor.engine.registry import chosen
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.node.stack import Stack
from hadoctor.finding import Severity
from hadoctor.model.corosync import CorosyncFile
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.procedures.conf import fixed, of_file, on_all_nodes, with_next_version
from hadoctor.repair.procedures.conf_text import FAMILIES, Corrected, reads_it
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.rollout.actions import CONF

_NOW = ("RUN", "FW")
"""Codes of rules about the present state, not about the configuration."""


@repairs(*FAMILIES, *_NOW)
def improvements(
    context: Context,
    conf: CorosyncFile,
    running: RunningMap,
    stack: Stack,
    site: Site,
) -> Repairs:
    found = of_file(context, conf, Severity.INFO)
    if found and _may_change(context, conf, stack, site):
        after = fixed(context, conf.source.data, found, site)
        if cures := after.cures(found):
            yield on_all_nodes(context, after, cures, running, stack, site)


@repairs(*FAMILIES, *_NOW, upgrade=True)
def before_upgrade(
    context: Context,
    conf: CorosyncFile,
    running: RunningMap,
    stack: Stack,
    site: Site,
) -> Repairs:
    """All edits in one change, as each change may need a restart."""
    data = conf.source.data
    cures = tuple(apart([one for one in context.found if one.finding.at.source.data == data]))
    if not cures or not _may_change(context, conf, stack, site):
        return
    edits = [edit for one in cures if one.finding.fix for edit in one.finding.fix.edits]
    new = with_next_version(context, data, apply(data, edits))
    # Today's release accepts each fix, but they were not tried together.
    check = checker(site.conf, chosen((), ()), context.targets)
    after = Corrected(data, new, check(data), check(new))
    if not new_errors(after.before, after.after):
        yield on_all_nodes(context, after, cures, running, stack, site)


def _may_change(context: Context, conf: CorosyncFile, stack: Stack, site: Site) -> bool:
    """Only if the cluster needs nothing else."""
    broken = any(
        one.severity is Severity.ERROR
        if one.finding.at.source is conf.source
        else one.severity >= Severity.WARNING and one.code.startswith(_NOW)
        for one in context.every
    )
    if broken or not site.complete or not reads_it(stack):
        return False
    return conf.source.name == CONF and context.world.read(CONF) == conf.source.data
