"""Finds the running daemons of a cluster."""

from __future__ import annotations

from hadoctor.collect.probe.failed_queries import best_effort, tolerating
from hadoctor.collect.probe.world import KEPT_VARIABLES, ProcessInfo, World, is_absent
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.processes import (
    NSSDB,
    OTHER_CLUSTER_PROGRAMS,
    PACEMAKER_DAEMONS,
    Process,
    Stack,
)

(CONFIG_VARIABLE,) = KEPT_VARIABLES
"""COROSYNC_MAIN_CONFIG_FILE, the only environment variable that is read from processes."""
PROCESS_NAMES = frozenset(
    # The kernel truncates `corosync-qdevice` to 15 characters.
    (
        *PACEMAKER_DAEMONS,
        *OTHER_CLUSTER_PROGRAMS,
        "corosync",
        "pacemakerd",
        "sbd",
        "corosync-qdevic",
        "corosync-qnetd",
    )
)
TOOL_ARGUMENTS = {
    "corosync": "-t -v -h",
    "sbd": "allocate create dump list message ping query-watchdog test-watchdog",
    **dict.fromkeys(
        ("pacemakerd", *PACEMAKER_DAEMONS), "--features -F --version -$ --help -? metadata"
    ),
}
"""The arguments with which each program runs as a short-lived tool instead of as a daemon."""


def stack(world: World) -> Stack | Unknown:
    """Returns which of the cluster's daemons run, and whether they are installed and configured."""
    processes = running_daemons(world)
    if isinstance(processes, Unknown):
        return processes
    return Stack(
        tuple(
            Process(process.name, process.pid, _custom_config_path(world, process), process.state)
            for process in processes
        ),
        has_corosync_conf=not _is_missing_file(best_effort(world), "/etc/corosync/corosync.conf"),
        pacemaker_installed=not isinstance(world.stat("/usr/sbin/pacemakerd"), Unknown),
        pacemaker_used=_has_stored_cib(world),
        # The certificates of the quorum device are in an NSS database, whose file name depends on the
        # release of NSS.
        has_qdevice_certificates=not all(
            is_absent(best_effort(world), f"{NSSDB}/cert{n}.db") for n in (8, 9)
        ),
    )


def running_daemons(world: World) -> tuple[ProcessInfo, ...] | Unknown:
    """Returns the running daemons of a cluster, without tools of the same name."""
    processes = world.processes(PROCESS_NAMES)
    return processes if isinstance(processes, Unknown) else tuple(filter(_is_daemon, processes))


def _is_missing_file(world: World, path: str) -> bool:
    """Returns whether no file can be read there: also true for a broken link or a folder."""
    data = world.read(path, 1)
    return isinstance(data, Unknown) and data.kind in (Missing.NO_FILE, Missing.NOT_A_FILE)


def _has_stored_cib(world: World) -> bool:
    state = tolerating(world, Missing.NO_PERMISSION).stat("/var/lib/pacemaker/cib/cib.xml")
    # Without root, the folder cannot be read; Pacemaker has probably been used then.
    return not isinstance(state, Unknown) or state.kind is Missing.NO_PERMISSION


def _is_daemon(process: ProcessInfo) -> bool:
    if not process.arguments:
        # The process has just started, and may be a tool that another probe runs. If it is a daemon, the
        # next diagnosis sees it.
        return False
    program, *words = process.arguments
    # Other probes run tools such as corosync-qdevice-tool at the same time, whose truncated name is the
    # same as the daemon's.
    tool = process.name == "corosync-qdevic" and not program.endswith("corosync-qdevice")
    return not tool and not set(TOOL_ARGUMENTS.get(process.name, "").split()).intersection(words)


def _custom_config_path(world: World, process: ProcessInfo) -> str:
    """Returns the file that corosync was told to read, or an empty string for the default.

    Corosync 3 has `-c FILE`, and ignores the environment variable that corosync 2 uses instead."""
    if process.name != "corosync":
        return ""
    arguments = process.arguments
    next_word = {word: arguments[n + 1] for n, word in enumerate(arguments[:-1])}
    if "-c" in next_word or CONFIG_VARIABLE not in process.variables:
        return next_word.get("-c", "")
    result = world.run("corosync", "-v")
    is_corosync_2 = not isinstance(result, Unknown) and "version '2." in result.out
    return process.variables[CONFIG_VARIABLE] if is_corosync_2 else ""
