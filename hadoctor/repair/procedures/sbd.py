"""Procedures for SBD. Writing a header erases the disk, so a wrong name would destroy another disk."""

from collections.abc import Iterator

from hadoctor.command import Command, sh
from hadoctor.facts.node.sbd_disks import SbdDisks
from hadoctor.facts.node.stack import Stack
from hadoctor.finding import Reported
from hadoctor.repair.context import Context, Repairs, repairs
from hadoctor.repair.procedures.on_nodes import all_or_nothing, on_each, remote
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.step import Procedure

_LEAST = 15
"""Watchdog timeout in seconds if no disk has one. sbd's default of 5 is short for a network disk."""


@repairs("FEN018", "RUN011")
def headers(context: Context, disks: SbdDisks, site: Site) -> Repairs:
    differ = tuple(one for one in context.found if one.within(("FEN018",)))
    if differ:
        time = max(one.watchdog for one in disks.usable)
        paths = [one.path for one in disks.usable]
        yield _protocol(context, "correct the timeouts on the SBD disks", paths, time, differ, site)
    lost = [one for one in disks.disks if one.blank]
    cures = tuple(r for r in context.found if r.finding.data in lost)
    if cures:
        time = disks.first.watchdog if disks.first is not None else _LEAST
        yield _protocol(
            context, "initialize the SBD disk", [d.path for d in lost], time, cures, site
        )


@repairs("FEN006")
def without(context: Context, stack: Stack, site: Site) -> Repairs:
    """With the property but without SBD, Pacemaker stops on every node, and its tools no longer work."""
    # A timeout that is only too short has an edit as its fix.
    cures = tuple(r for r in context.found if not (r.finding.fix and r.finding.fix.edits))
    if not cures:
        return
    option = cures[0].finding.about[0].name
    delete = sh("crm_attribute --type crm_config --name {} --delete", option)
    yield context.procedure(
        "decide whether the cluster uses SBD",
        "hadoctor cannot know whether it should",
        "If it should, set up a watchdog and enable sbd on each node.",
        *_without(stack, delete, site),
        cures=cures,
    )


def _without(stack: Stack, delete: Command, site: Site) -> Iterator[str]:
    if stack.pacemaker is not None:
        yield "If not:"
        yield f"  {delete}"
        return
    yield "If not, delete the property on all nodes. This stops if Pacemaker runs on one:"
    yield "  " + all_or_nothing(
        on_each(site.every, remote(sh("! pidof pacemakerd"))),
        on_each(site.every, remote(sh("CIB_file=/var/lib/pacemaker/cib/cib.xml {}", delete))),
        on_each(site.every, remote(site.start)),
    )


def _protocol(
    context: Context,
    title: str,
    paths: list[str],
    time: int,
    cures: tuple[Reported, ...],
    site: Site,
) -> Procedure:
    named = [sh("-d {}", path) for path in paths]
    create = sh("sbd {} -1 {} -4 {} create", named, time, 2 * time)
    return context.procedure(
        title,
        "it erases the disks and stops the cluster on all nodes",
        "Are these the SBD disks, and are they the same on all nodes?",
        "$ " + on_each(site.every, remote(sh("lsblk --fs -- {}", paths))),
        "Only if they are, on one node:",
        "  "
        + all_or_nothing(
            on_each(site.every, *(remote(sh("test -b {}", path)) for path in paths)),
            *([on_each(site.every, remote(sh("systemctl stop pacemaker")))] * site.pacemaker),
            on_each(site.every, remote(sh("systemctl stop corosync"))),
            create,
            on_each(site.every, remote(site.start)),
        ),
        sh("  sbd {} list    # must list all nodes", named),
        cures=cures,
    )
