"""Procedures for SBD. Writing a header erases the disk, so a wrong name would destroy another disk."""

from collections.abc import Iterator, Sequence

from hadoctor.command import sh
from hadoctor.facts.node.sbd_disks import SbdDisks
from hadoctor.facts.node.stack import Stack
from hadoctor.repair.context import Context, Part, Repairs, repairs
from hadoctor.repair.procedures.on_nodes import on_all
from hadoctor.repair.procedures.script import script
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.rollout.actions import (
    Action,
    Execute,
    Expect,
    SetProperty,
    Start,
    WhileStopped,
)
from hadoctor.repair.step import Argv

_LEAST = 15
"""Watchdog timeout in seconds if no disk has one. sbd's default of 5 is short for a network disk."""
_STORED = ("env", "CIB_file=/var/lib/pacemaker/cib/cib.xml", "crm_attribute")


@repairs("RUN011")
def blank(context: Context, disks: SbdDisks, site: Site) -> Repairs:
    """Without a header, nothing shows that it is the right disk."""
    lost = [one for one in disks.disks if one.blank]
    cures = tuple(r for r in context.found if r.finding.data in lost)
    if not cures:
        return
    time = disks.first.watchdog if disks.first is not None else _LEAST
    paths = [one.path for one in lost]
    there = (Expect(site.nodes, ("test", "-b", path)) for path in paths)
    written = Execute((site.own,), create(paths, time, 2 * time))
    yield context.procedure(
        "initialize the SBD disk",
        "it erases the disks and stops the cluster on all nodes",
        "Are these the SBD disks, and are they the same on all nodes?",
        "$ " + on_all(site.own, site.every, sh("lsblk --fs -- {}", paths)),
        "Only if they are, on one node:",
        script(site, *there, WhileStopped(site.nodes, site.units, (written,))).after_a_decision(),
        sh("  sbd {} list    # must list all nodes", [sh("-d {}", path) for path in paths]),
        cures=cures,
    )


def create(paths: Sequence[str], watchdog: int, msgwait: int) -> Argv:
    named = (word for path in paths for word in ("-d", path))
    return "sbd", *named, "-1", str(watchdog), "-4", str(msgwait), "create"


@repairs("FEN006")
def without(context: Context, stack: Stack, site: Site) -> Repairs:
    """With the property but without SBD, Pacemaker stops on every node, and its tools no longer work."""
    # A timeout that is only too short has an edit as its fix.
    cures = tuple(r for r in context.found if not (r.finding.fix and r.finding.fix.edits))
    if not cures:
        return
    option = cures[0].finding.about[0].name
    yield context.procedure(
        "decide whether the cluster uses SBD",
        "hadoctor cannot know whether it should",
        "If it should, set up a watchdog and enable sbd on each node.",
        *_without(stack, SetProperty(option, ""), site),
        cures=cures,
    )


def _without(stack: Stack, delete: SetProperty, site: Site) -> Iterator[Part]:
    if stack.pacemaker is not None:
        yield "If not:"
        yield script(site, delete).after_a_decision()
        return
    yield "If not, delete the property on all nodes. This stops if Pacemaker runs on one:"
    yield script(site, *in_stored_cib(site, delete)).after_a_decision()


def in_stored_cib(site: Site, *changes: SetProperty) -> Iterator[Action]:
    """For a cluster in which a property makes Pacemaker stop on all nodes."""
    yield Expect(site.nodes, ("systemctl", "show", "--property=MainPID", "pacemaker"), "MainPID=0")
    for name, value in changes:
        change = ("--update", value) if value else ("--delete",)
        yield Execute(site.nodes, (*_STORED, "--name", name, *change))
    yield Start(site.nodes, site.units)
