"""Changes corosync.conf on all nodes at once, or copies it from another node."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.command import Command, sh
from hadoctor.facts.node.proxmox import CONF as SHARED
from hadoctor.model.reload import Needs
from hadoctor.repair.context import Part, Script
from hadoctor.repair.procedures.actions import in_effect
from hadoctor.repair.procedures.on_nodes import all_or_nothing, on_all, on_each, scp_host
from hadoctor.repair.procedures.script import script, shown
from hadoctor.repair.procedures.sed import sed
from hadoctor.repair.procedures.shell_commands import THE_FILE, Writer
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.rollout.actions import (
    CONF,
    Action,
    Copied,
    Edited,
    Install,
    Need,
    Require,
    Start,
)
from hadoctor.repair.step import FILE, Argv, for_file
from hadoctor.target import Target

NEW = f"{CONF}.new"


class Change(NamedTuple):
    """A change of corosync.conf on this node. If both texts are equal, the file is already changed."""

    before: bytes
    after: bytes
    needs: Needs
    corosync: Target
    first: tuple[Action, ...] = ()
    """What the nodes need before they can use the new file."""

    def on(self, site: Site) -> Install:
        content = Edited(self.before, self.after)
        return Install(site.nodes, CONF, content, tested(FILE, self.corosync))


def accepted(path: str, corosync: Target) -> Command:
    """`tested`, as a command to print."""
    return for_file(tested(FILE, corosync), path)


def tested(path: str, corosync: Target) -> Argv:
    """The command that succeeds if corosync accepts a file. Corosync 2 has no option for the path."""
    if corosync.since("3.0"):
        return "corosync", "-t", "-c", path
    return "env", f"COROSYNC_MAIN_CONFIG_FILE={path}", "corosync", "-t"


def changed(site: Site, change: Change) -> Iterator[Part]:
    """For a cluster whose nodes are all members."""
    if site.proxmox:
        yield from script(site, *change.first).lines if change.first else ()
        yield from shown(SHARED, Edited(change.before, change.after))
        yield from _on_proxmox(site, change) if change.before != change.after else ()
        if change.needs >= Needs.ROLLING_RESTART:
            yield "For the change to take effect, restart corosync on all nodes."
        return
    applied = in_effect(site, change.needs, change.on(site))
    yield script(site, Require(Need.MEMBERS, site.nodes), *change.first, *applied)


def everywhere(site: Site, change: Change) -> Script:
    """For a cluster in which this file prevents corosync from running on any node."""
    down, start = Require(Need.DOWN, site.nodes), Start(site.nodes, site.units)
    return script(site, down, *change.first, change.on(site), start)


def copied(site: Site, corosync: Target) -> Install:
    return Install((site.own,), CONF, Copied(site.peers), tested(FILE, corosync))


def spread(site: Site, corosync: Target) -> str:
    """Copies the file of this node to all nodes and starts them, for a cluster that is down. It is
    shown after a condition, and so without `$`."""
    copy = [on_each(site.peers, sh("scp $f {}:$f", scp_host(site.peers)))] if site.peers else []
    return "  " + all_or_nothing(
        THE_FILE,
        Writer(site).required(Require(Need.DOWN, site.nodes)),
        accepted(sh("$f"), corosync),
        *copy,
        on_all(site.own, site.every, site.start),
    )


def _on_proxmox(site: Site, change: Change) -> Iterator[str]:
    new, writer = f"{SHARED}.new", Writer(site)
    members = writer.required(Require(Need.MEMBERS, site.nodes))
    if site.quorum and not site.quorum.quorate:
        yield "Without quorum, /etc/pve is read-only. Expect only the votes that all nodes have:"
        yield sh("$ {} && corosync-quorumtool -e {} && sleep 2", members, site.quorum.total)
    yield f"Edit {SHARED}. Proxmox VE copies it to all nodes:"
    yield "$ " + all_or_nothing(
        THE_FILE,
        members,
        *writer.unchanged(change.on(site)),
        sh("cmp {} $f", SHARED),
        sh("{} > {}", sed(change.before, change.after, SHARED), new),
        accepted(new, change.corosync),
        sh("mv {} {}", new, SHARED),
    )
