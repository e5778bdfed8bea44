"""The running daemons of the cluster, according to the processes themselves, as a service manager only
knows what it has started. Processes in containers and other process namespaces do not count."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import STATE, VARYING, Topic, compared


@compared("process {name}", whole=STATE, pid=VARYING, state=VARYING)
class Process(NamedTuple):
    """`name`: the kernel's name, truncated to 15 characters (`pacemaker-contr`)."""

    name: str
    pid: int
    configuration: str = ""
    """The corosync.conf from its arguments or environment; empty for the default one."""
    state: str = ""
    """The kernel's process state, proc_pid_status(5): S (sleeping), R, D (waiting for a disk), T
    (stopped by a signal)."""

    @property
    def stopped(self) -> bool:
        """Whether a signal has suspended it: it exists, but does nothing."""
        return self.state == "T"

    @property
    def full_name(self) -> str:
        return DAEMONS.get(self.name) or CUT.get(self.name, self.name)


@compared(topic=Topic.DAEMONS, whole=VARYING, processes=STATE)
class Stack(NamedTuple):
    """The daemons of this cluster, and those of others that do the same work."""

    processes: tuple[Process, ...] = ()
    configured: bool = True
    """Whether /etc/corosync/corosync.conf exists, or may exist."""
    pacemaker_installed: bool = True
    pacemaker_used: bool = True
    """Whether Pacemaker has stored a CIB, and so has run here before."""
    device_certified: bool = True
    """Whether there are certificates for the connection to the quorum device's server."""

    def process(self, *names: str) -> Process | None:
        """The first process with one of these names."""
        return next((p for p in self.processes if p.name in names), None)

    @property
    def corosync(self) -> Process | None:
        return self.process("corosync")

    @property
    def pacemaker(self) -> Process | None:
        """The parent of Pacemaker's daemons (2.x: pacemakerd)."""
        return self.process("pacemakerd")

    @property
    def sbd(self) -> Process | None:
        return self.process("sbd")

    @property
    def missing(self) -> tuple[str, ...]:
        """The daemons that pacemakerd should have started but that are missing. Only for Pacemaker
        2 and later, as those of 1.1 have other names."""
        here = {p.name for p in self.processes}
        if self.pacemaker is None or not here & set(DAEMONS):
            return ()
        return tuple(full for name, full in DAEMONS.items() if name not in here)


CONF = "/etc/corosync/corosync.conf"
NSSDB = "/etc/corosync/qdevice/net/nssdb"
"""The folder with corosync-qdevice's certificates."""
DAEMONS = {
    "pacemaker-based": "pacemaker-based",
    "pacemaker-fence": "pacemaker-fenced",
    "pacemaker-execd": "pacemaker-execd",
    "pacemaker-attrd": "pacemaker-attrd",
    "pacemaker-sched": "pacemaker-schedulerd",
    "pacemaker-contr": "pacemaker-controld",
}
"""The kernel's names of pacemakerd's daemons, and their full names."""
CUT = {"corosync-qdevic": "corosync-qdevice"}
OTHERS = {
    "heartbeat": "Heartbeat",
    "keepalived": "keepalived",
    "ucarp": "ucarp",
    "rgmanager": "rgmanager",
    "cman": "cman",
}
"""Other programs that move addresses between hosts or form a cluster."""
