"""Reloads corosync.conf if that is harmless even when only this node has the new file."""

from collections.abc import Iterator

from hadoctor.command import sh
from hadoctor.defect import RefusedReload
from hadoctor.facts import Unknown
from hadoctor.facts.node.drift import Difference, differences
from hadoctor.facts.node.quorum import QuorumState
from hadoctor.facts.node.running import RunningMap
from hadoctor.facts.node.sockets import Sockets
from hadoctor.facts.node.stack import Stack
from hadoctor.finding import Reported, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.option import Option
from hadoctor.model.options import logging, timers
from hadoctor.model.outline import outline
from hadoctor.model.reload import Needs
from hadoctor.repair.context import Context, Part, Repairs, Script, repairs
from hadoctor.repair.disk import digest
from hadoctor.repair.procedures.conf import needs_of
from hadoctor.repair.procedures.conf_text import DRIFT, FAMILIES, as_it_runs, is_drift, reads_it
from hadoctor.repair.procedures.new_conf import Change, changed, copied
from hadoctor.repair.procedures.on_nodes import on_each, scp_host
from hadoctor.repair.procedures.script import script
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.quiet_check import verdict
from hadoctor.repair.rollout.actions import CONF
from hadoctor.repair.step import Disruption, Run
from hadoctor.source import Span
from hadoctor.syntax.tree import Section

HARMLESS = frozenset(option.path for option in (*timers.OPTIONS, *logging.OPTIONS))
"""Options that may differ between the nodes for a while. With different keys, nodes, links or
votes, a reload can split the cluster."""


@repairs(*FAMILIES, DRIFT)
def reload(
    context: Context,
    corosync: Corosync,
    running: RunningMap,
    quorum: QuorumState,
    stack: Stack | Unknown,
    site: Site,
    sockets: Sockets | Unknown,
) -> Repairs:
    found = differences(corosync, running, sockets)
    refused = [r for r in context.found if isinstance(r.finding.data, RefusedReload)]
    cures = (*filter(is_drift, context.found), *refused)
    if not cures or corosync.source.name != CONF or not reads_it(stack) or not site.complete:
        return
    text = corosync.source.data
    if context.world.read(CONF) != text or _wrong(context, corosync):
        return
    if as_it_runs(context, text, running):
        return  # The difference is a mistake in the file: `procedures/conf.py`.
    needs = needs_of(found)
    doubt = _doubt(context, corosync, found)
    shared = [one for one in found if not _harmless(one.option)]
    if needs is Needs.RELOAD and not doubt and not shared and _accepted(context, quorum):
        yield context.repair(
            "reload corosync.conf on all nodes at once",
            Run(("corosync-cfgtool", "-R"), limit=20.0),
            cures=cures,
            disruption=Disruption.RELOAD,
            risk="each node reads its own file, so compare them first (sha256 here:"
            f" {digest(corosync.source.data)[:16]}…); a reload cannot be undone",
            settle=15.0,
        )
    elif doubt or shared or needs is not Needs.RELOAD:
        yield context.procedure(
            f"decide which is right: {CONF} or the running configuration",
            "hadoctor cannot know whether this change is wanted",
            *(f"  {one}" for one in found[:5]),
            *([f"First see {doubt.code}."] if doubt else []),
            *_either(
                site, Change(text, text, needs, context.targets.corosync), doubted=bool(doubt)
            ),
            cures=cures,
        )._replace(deed=f"make {CONF} and the running configuration agree")


def _harmless(option: Option | None) -> bool:
    # An unknown key has no effect.
    return option is None or option.path in HARMLESS


def _wrong(context: Context, corosync: Corosync) -> bool:
    return any(
        one.severity is Severity.ERROR and one.finding.at.source is corosync.source
        for one in context.every
    )


def _doubt(context: Context, corosync: Corosync, found: tuple[Difference, ...]) -> Reported | None:
    """A warning about a section that the reload would change."""
    sections = {one.key.partition(".")[0] for one in found}
    for one in context.every:
        at = one.finding.at
        counts = one.severity >= Severity.WARNING and one.code.startswith(("COR", "TOT", "QUO"))
        if counts and at.source is corosync.source and sections & {*_section(corosync, at)}:
            return one
    return None


def _section(corosync: Corosync, at: Span) -> Iterator[str]:
    """The top-level section that contains a place."""
    for place in outline(corosync.document):
        node = place.node
        if isinstance(node, Section) and not place.path and node.start <= at.start < node.close_end:
            yield node.name


def _either(site: Site, change: Change, *, doubted: bool) -> Iterator[Part]:
    """hadoctor takes a file with a warning for a mistake. Any other one is wanted if all nodes have
    it, which the rollout requires."""
    if site.proxmox:
        yield sh("If it differs from {0}, only run: cp {0} {1}", site.conf, CONF)
        yield "If they are the same, reload it: corosync-cfgtool -R"
    elif site.peers:
        back = script(site, copied(site, change.corosync))
        yield "If the file is wrong, only copy it from another node."
        yield back.after_a_check() if doubted else back.after_a_decision()
        yield "If the file is right, copy it to all nodes and continue below:"
        yield "  " + on_each(site.peers, sh("scp {0} {1}:{0}", CONF, scp_host(site.peers)))
    for part in changed(site, change):
        yield part._replace(rollout=None) if doubted and isinstance(part, Script) else part


def _accepted(context: Context, quorum: QuorumState) -> bool:
    tested = verdict(context.world, context.targets.corosync)
    return quorum.quorate and not isinstance(tested, Unknown) and tested.ok
