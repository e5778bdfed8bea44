"""Defines the facts about the running daemons of the cluster, according to the processes themselves, as a
service manager only knows what it has started. Processes in containers and other process namespaces do
not count."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.facts.compared import NOT_COMPARED, STATE, SymptomTopic, compared
from hadoctor.facts.stored_names import stored_as
from hadoctor.model.corosync import Corosync
from hadoctor.model.qdevice import is_qdevice_switch_off


@compared("process {name}", other_fields=STATE, pid=NOT_COMPARED, state=NOT_COMPARED)
@stored_as(config_path="configuration")
class Process(NamedTuple):
    """A running daemon. `name` is the kernel's name for it, truncated to 15 characters
    (`pacemaker-contr`)."""

    name: str
    pid: int
    config_path: str = ""
    """The corosync.conf from its arguments or environment; empty for the default one."""
    state: str = ""
    """The kernel's process state, proc_pid_status(5): S (sleeping), R, D (waiting for a disk), T
    (stopped by a signal)."""

    @property
    def stopped(self) -> bool:
        """Returns whether a signal has suspended it: it exists, but does nothing."""
        return self.state == "T"

    @property
    def full_name(self) -> str:
        return PACEMAKER_DAEMONS.get(self.name) or TRUNCATED_NAMES.get(self.name, self.name)


@compared(topic=SymptomTopic.DAEMONS, other_fields=NOT_COMPARED, processes=STATE)
@stored_as(has_corosync_conf="configured", has_qdevice_certificates="device_certified")
class Stack(NamedTuple):
    """The running daemons of the cluster stack, and those of other cluster software such as keepalived."""

    processes: tuple[Process, ...] = ()
    has_corosync_conf: bool = True
    """Whether /etc/corosync/corosync.conf exists, or may exist."""
    pacemaker_installed: bool = True
    pacemaker_used: bool = True
    """Whether Pacemaker has stored a CIB, and so has run here before."""
    has_qdevice_certificates: bool = True
    """Whether there are certificates for the connection to the quorum device's server."""
    conf_error: str | None = None
    """What `corosync -t` objects to; empty if nothing. None unless corosync is down and has answered."""

    def process(self, *names: str) -> Process | None:
        """Returns the first process with one of these names."""
        return next((process for process in self.processes if process.name in names), None)

    @property
    def corosync(self) -> Process | None:
        return self.process("corosync")

    @property
    def pacemaker(self) -> Process | None:
        """Returns pacemakerd, the parent of Pacemaker's daemons."""
        return self.process("pacemakerd")

    @property
    def sbd(self) -> Process | None:
        return self.process("sbd")

    @property
    def missing_daemons(self) -> tuple[str, ...]:
        """Returns the daemons that pacemakerd should have started but that are not running. It works only
        for Pacemaker 2 and later, as the daemons of 1.1 have other names."""
        running = {process.name for process in self.processes}
        if self.pacemaker is None or not running & set(PACEMAKER_DAEMONS):
            return ()
        return tuple(full for name, full in PACEMAKER_DAEMONS.items() if name not in running)


COROSYNC_CONF = "/etc/corosync/corosync.conf"
NSSDB = "/etc/corosync/qdevice/net/nssdb"
"""The folder with corosync-qdevice's certificates."""
PACEMAKER_DAEMONS = {
    "pacemaker-based": "pacemaker-based",
    "pacemaker-fence": "pacemaker-fenced",
    "pacemaker-execd": "pacemaker-execd",
    "pacemaker-attrd": "pacemaker-attrd",
    "pacemaker-sched": "pacemaker-schedulerd",
    "pacemaker-contr": "pacemaker-controld",
}
"""The kernel's names of pacemakerd's daemons, and their full names."""
TRUNCATED_NAMES = {"corosync-qdevic": "corosync-qdevice"}
"""The full names of other daemons, by the kernel's names for them."""
OTHER_CLUSTER_PROGRAMS = {
    "heartbeat": "Heartbeat",
    "keepalived": "keepalived",
    "ucarp": "ucarp",
    "rgmanager": "rgmanager",
    "cman": "cman",
}
"""Other programs that move addresses between hosts or form a cluster."""


def lacks_certificates(stack: Stack, corosync: Corosync) -> bool:
    """Returns whether corosync-qdevice needs TLS certificates but has none."""
    encrypted = not is_qdevice_switch_off(corosync.text("quorum.device.net.tls") or "")
    return encrypted and not stack.has_qdevice_certificates
