"""Finds the running daemons of a cluster."""

from __future__ import annotations

from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.stack import DAEMONS, NSSDB, OTHERS, Process, Stack
from hadoctor.probe.gather import Probe
from hadoctor.probe.watched import expecting, optional
from hadoctor.probe.world import VARIABLES, ProcessInfo, World, absent

(CONFIGURATION,) = VARIABLES
NAMES = frozenset(
    (*DAEMONS, *OTHERS, "corosync", "pacemakerd", "sbd", "corosync-qdevic", "corosync-qnetd")
)
ASKED = {
    "corosync": "-t -v -h",
    "sbd": "allocate create dump list message ping query-watchdog test-watchdog",
    **dict.fromkeys(("pacemakerd", *DAEMONS), "--features -F --version -$ --help -? metadata"),
}
"""Arguments with which a program is not a daemon: it only answers a question."""


def stack(world: World) -> Stack | Unknown:
    found = daemons(world)
    if isinstance(found, Unknown):
        return found
    return Stack(
        tuple(Process(one.name, one.pid, _configuration(world, one), one.state) for one in found),
        configured=not _no_file(optional(world), "/etc/corosync/corosync.conf"),
        pacemaker_installed=not isinstance(world.stat("/usr/sbin/pacemakerd"), Unknown),
        pacemaker_used=_stored(world),
        # Older releases of NSS, which contains them, use another name.
        device_certified=not all(absent(optional(world), f"{NSSDB}/cert{n}.db") for n in (8, 9)),
    )


def daemons(world: World) -> tuple[ProcessInfo, ...] | Unknown:
    """The running daemons of a cluster, without tools of the same name."""
    found = world.processes(NAMES)
    return found if isinstance(found, Unknown) else tuple(filter(_is_daemon, found))


def _no_file(world: World, path: str) -> bool:
    """Whether no file can be read there: also true for a broken link or a folder."""
    found = world.read(path, 1)
    return isinstance(found, Unknown) and found.kind in (Missing.NO_FILE, Missing.NOT_A_FILE)


def _stored(world: World) -> bool:
    found = expecting(world, Missing.NO_PERMISSION).stat("/var/lib/pacemaker/cib/cib.xml")
    # Without root, the folder cannot be read; Pacemaker has probably been used then.
    return not isinstance(found, Unknown) or found.kind is Missing.NO_PERMISSION


def _is_daemon(process: ProcessInfo) -> bool:
    if not process.arguments:
        # It has just started. A daemon is checked again; but this may be one of our own tools.
        return False
    program, *words = process.arguments
    # Tools that answer a question may be ours: other probes run at the same time.
    tool = process.name == "corosync-qdevic" and not program.endswith("corosync-qdevice")
    return not tool and not set(ASKED.get(process.name, "").split()).intersection(words)


def _configuration(world: World, process: ProcessInfo) -> str:
    """The file that corosync was told to read: corosync 3 has `-c FILE`, and ignores the variable that
    corosync 2 has instead."""
    if process.name != "corosync":
        return ""
    words = process.arguments
    after = {word: words[n + 1] for n, word in enumerate(words[:-1])}
    if "-c" in after or CONFIGURATION not in process.variables:
        return after.get("-c", "")
    ran = world.run("corosync", "-v")
    old = not isinstance(ran, Unknown) and "version '2." in ran.out
    return process.variables[CONFIGURATION] if old else ""


PROBES = (Probe(Stack, "daemons", stack, in_bundle=True),)
