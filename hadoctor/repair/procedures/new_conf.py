"""Commands that change corosync.conf on all nodes at once, or copy it from another node.

Each command checks its requirements first, and stops if they are not met. It leaves a file that the
next command needs: so it is safe to run all of them, even if the first one fails.
"""

from __future__ import annotations

from collections.abc import Iterator
from enum import Enum
from hashlib import sha256
from typing import NamedTuple

from hadoctor.command import Command, sh
from hadoctor.engine.fix import difference
from hadoctor.facts.node.proxmox import CONF as SHARED
from hadoctor.repair.procedures.on_nodes import all_or_nothing, fetch, on_each, remote, scp_host
from hadoctor.repair.procedures.sed import sed
from hadoctor.repair.procedures.site import Site
from hadoctor.repair.step import FILE, Argv, for_file
from hadoctor.target import Target

PATH = "/etc/corosync/corosync.conf"
NEW = f"{PATH}.new"
RELOAD = sh("corosync-cfgtool -R")
_RUNS = sh("pidof corosync")
_FILE = sh("f={}", PATH)
_F, _F_NEW = sh("$f"), sh("$f.new")


class Effect(Enum):
    """What must happen before a change takes effect."""

    RELOAD = "corosync reloads its file"
    DEVICE = "corosync-qdevice also restarts"
    RESTART = "corosync restarts on all nodes"


class Change(NamedTuple):
    """A change of corosync.conf on this node. If both texts are equal, the file is already changed."""

    before: bytes
    after: bytes
    effect: Effect
    corosync: Target

    def shown(self, path: str) -> list[str]:
        new = f"{path}.new"
        return [f"  {line}" for line in difference(self.before, self.after, path, new, 1)]

    @property
    def test(self) -> Command:
        return accepted(_F_NEW, self.corosync)

    def made(self, source: str, path: str) -> Command:
        """The command that writes the new text to `path`."""
        return sh("{} > {}", sed(self.before, self.after, source), path)


def accepted(path: str, corosync: Target) -> Command:
    """`tested`, as a command to print."""
    return for_file(tested(FILE, corosync), path)


def tested(path: str, corosync: Target) -> Argv:
    """The command that succeeds if corosync accepts a file. Corosync 2 has no option for the path."""
    if corosync.since("3.0"):
        return "corosync", "-t", "-c", path
    return "env", f"COROSYNC_MAIN_CONFIG_FILE={path}", "corosync", "-t"


def changed(site: Site, change: Change) -> Iterator[str]:
    """For a cluster whose nodes are all members."""
    yield from change.shown(site.conf)
    if site.proxmox:
        yield from _on_proxmox(site, change) if change.before != change.after else ()
        if change.effect is Effect.RESTART:
            yield "For the change to take effect, restart corosync on all nodes."
        return
    yield "Create the new file. This stops if a node is missing or has a different file:"
    yield "$ " + all_or_nothing(
        _FILE,
        sh("rm -f $f.new"),
        members(site),
        _alike(site, change.before),
        change.made(_F, _F_NEW),
    )
    if change.effect is Effect.RESTART:
        yield from restarted(site, [_FILE, *_copied(site, change)], _placed(site))
        return
    yield "Check the new file on all nodes, install it and reload it:"
    yield "$ " + all_or_nothing(_FILE, *_copied(site, change), _placed(site), RELOAD)
    if change.effect is Effect.DEVICE:
        yield "$ " + on_each(site.every, remote(sh("systemctl restart corosync-qdevice")))
    yield "$ corosync-quorumtool -s"


def everywhere(site: Site, change: Change) -> Iterator[str]:
    """For a cluster in which this file prevents corosync from running on any node."""
    yield from change.shown(PATH)
    yield "$ " + all_or_nothing(
        _FILE,
        down(site),
        _alike(site, change.before),
        change.made(_F, _F_NEW),
        *_copied(site, change),
        _placed(site),
        on_each(site.every, remote(site.start)),
    )


def spread(site: Site, corosync: Target) -> Iterator[str]:
    """Copies the file of this node to all nodes and starts them, for a cluster that is down. It is
    shown after a condition, and so without `$`."""
    copy = [on_each(site.peers, sh("scp $f {}:$f", scp_host(site.peers)))] if site.peers else []
    yield "  " + all_or_nothing(
        _FILE,
        down(site),
        accepted(_F, corosync),
        *copy,
        on_each(site.every, remote(site.start)),
    )


def down(site: Site) -> Command:
    """Fails if corosync runs on a node, or if a node cannot be asked."""
    return on_each(site.every, remote(sh("! {}", _RUNS)))


def members(site: Site, node: str = "") -> Command:
    """Fails if a node is missing. `node`: the one to ask instead of this one."""
    status = sh("corosync-quorumtool -s")
    return sh("{} | grep '^Nodes: *{}$'", remote(status, node) if node else status, len(site.every))


def _alike(site: Site, text: bytes) -> Command:
    """Fails if a node has a different file, or if this one has changed meanwhile."""
    same = sh("{} | grep ^{}", remote(sh("sha256sum $f")), sha256(text).hexdigest()[:16])
    return on_each(site.every, same)


def _copied(site: Site, change: Change) -> Iterator[Command]:
    """Copies the new file to all nodes, next to the old one; fails if a node would reject it."""
    yield change.test
    if site.peers:
        yield on_each(
            site.peers, sh("scp $f.new {}:$f.new", scp_host(site.peers)), remote(change.test)
        )


def _placed(site: Site) -> Command:
    return on_each(site.every, remote(sh("mv $f.new $f")))


def restarted(site: Site, copied: list[Command], placed: Command) -> Iterator[str]:
    """`copied`: commands that copy new files to all nodes, next to the old ones. `placed`: the
    command that then replaces the old ones; before it, nothing changes."""
    managed = site.pacemaker and not site.tied
    stop = []
    if managed:
        yield "Services keep running, but Pacemaker does not monitor them in maintenance mode."
        stop = [site.shell.set_property("maintenance-mode", "true"), sh("crm_resource --wait")]
    elif site.pacemaker:
        yield "This stops all services of the cluster:"
    if site.pacemaker:
        stop.append(on_each(site.every, remote(sh("systemctl stop pacemaker"))))
    yield "Replace the files while corosync is stopped on all nodes:"
    yield "$ " + all_or_nothing(
        *copied,
        *stop,
        on_each(site.every, remote(sh("systemctl stop corosync"))),
        placed,
        on_each(site.every, remote(site.start)),
    )
    yield "Wait until all nodes are back (Ctrl-C stops waiting):"
    yield sh("$ until {}; do sleep 1; done", members(site))
    if managed and not site.maintenance:
        online = sh(
            """crm_mon --one-shot --output-as=xml | grep -c 'online="true".*type="member"'"""
        )
        yield sh('$ until test "$({})" = {}; do sleep 1; done', online, len(site.every))
        yield sh("$ {}", site.shell.set_property("maintenance-mode", "false"))


def _on_proxmox(site: Site, change: Change) -> Iterator[str]:
    new = f"{SHARED}.new"
    if site.quorum and not site.quorum.quorate:
        yield "Without quorum, /etc/pve is read-only. Expect only the votes that all nodes have:"
        yield sh("$ {} && corosync-quorumtool -e {} && sleep 2", members(site), site.quorum.total)
    yield f"Edit {SHARED}. Proxmox VE copies it to all nodes:"
    yield "$ " + all_or_nothing(
        _FILE,
        members(site),
        _alike(site, change.before),
        sh("cmp {} $f", SHARED),
        change.made(SHARED, new),
        accepted(new, change.corosync),
        sh("mv {} {}", new, SHARED),
    )


def fetched(site: Site, path: str, new: str) -> Command:
    """Copies a file from another node on which corosync runs. If that fails, `new` does not exist."""
    take = sh("{} && {} && break", remote(_RUNS), fetch(site.peers, path, new))
    return sh("rm -f -- {}; {}", new, on_each(site.peers, take))
