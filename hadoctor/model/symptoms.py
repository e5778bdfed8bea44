"""Log messages of a cluster that show a problem, and their meaning.

From corosync 2.4 to 3.1, libknet, Pacemaker 2.0 to 3.0, sbd, chronyd and the kernel.
"""

from __future__ import annotations

from typing import NamedTuple


class Known(NamedTuple):
    name: str
    pattern: str
    """A regular expression that ignores case. Lines that differ in its groups are counted separately."""
    meaning: str
    """What the message says about the cluster."""
    look: str
    """Where to look for the cause."""
    least: int = 1
    """The lowest number of lines that counts. Healthy clusters also log a few when a node starts or stops.
    """
    best: str = ""
    """Of all matching lines, the last one with this text is the most informative."""
    stopped: bool = False
    """Whether the message counts only while corosync does not run."""
    echoed: bool = False
    """Whether several daemons log each event, so that lines close in time count as one."""


KNOWN = (
    Known(
        "start-refused",
        r"parse error in config|no valid name found for local host|can't open logfile|could only read"
        r" \d+ bits of minimum|could not open /\S*(?:authkey|key)",
        "corosync refused to start",
        "the message says what it rejects",
        stopped=True,
    ),
    Known(
        "not-executed",
        r"(?:corosync|pacemaker|sbd)\.service: failed at step \w+ spawning",
        "systemd could not start a program that a cluster daemon needs",
        "the message names the program",
        stopped=True,
    ),
    Known(
        "config-version",
        r"received config version \(\d+\) is different than my config version",
        "another node uses a corosync.conf with a different config_version",
        "find the newest file and copy it to every node",
        stopped=True,
    ),
    Known(
        "link-not-set-up",
        r"knet_link_set_config failed",
        "corosync could not set up a link",
        "the settings of the link",
    ),
    Known(
        "qdevice-unconnected",
        r"differs in cluster|directory lookup on a network address|can't connect to qnetd host\.",
        "corosync-qdevice cannot use its server",
        "the server, and the settings of the quorum device on all nodes",
    ),
    Known(
        "no-ring",
        r"totem is unable to form a cluster",
        "corosync cannot form a ring",
        "for a firewall, an interface that is down, or another cluster on the same port",
    ),
    Known(
        "key-differs",
        r"digest does not match|invalid digest|invalid packet data|incorrect packet size"
        r"|packet failed to decrypt|unable to (?:decrypt|authenticate)",
        "this node receives packets that it cannot authenticate",
        "the key and crypto settings of the other nodes; the sender may also be outside this cluster",
        best=r" from \S+:\d",
    ),
    Known(
        "not-scheduled",
        r"not scheduled (?:\(@\d+\) )?for \d",
        "corosync was starved of CPU time",
        "for overload, a paused virtual machine or a stalled disk",
        least=3,
    ),
    Known(
        "token-late",
        r"token has not been received in \d",
        "the token arrives late",
        "for packet loss, delay on the network, or an overloaded node",
        least=6,
    ),
    Known(
        "node-lost",
        r"a processor failed, forming new configuration",
        "nodes are lost repeatedly",
        "for packet loss, or a token timeout that is too short",
        least=4,
    ),
    Known(
        "retransmits",
        r"retransmit list:",
        "messages have to be retransmitted",
        "for packet loss, a wrong MTU, or an overloaded node",
        least=10,
    ),
    Known(
        "failed-to-receive",
        r"failed to receive(?! the leave)",
        "a node does not receive messages from the others",
        "for packet loss, or a switch that filters multicast",
    ),
    Known(
        "link-flaps",
        # A node that leaves takes all its links down with it.
        r"link: host: (\d+) link: (\d+) is down",
        "links go down repeatedly",
        "the interface, the cable or the switch",
        least=4,
    ),
    Known(
        "mtu",
        r"possible mtu misconfiguration|aborting pmtud process: too many attempts",
        "large packets do not get through",
        "the MTU of the interfaces and switches on the path",
    ),
    Known(
        "corosync-lost",
        r"connection to the cpg api failed|lost connection to cluster layer",
        "Pacemaker lost corosync",
        "why corosync ended: it crashed, ran out of memory, or was stopped",
        echoed=True,
    ),
    Known(
        "cib-not-stored",
        r"disabling (?:cib )?disk writes|cib\b.*no space left",
        "Pacemaker could not store its configuration",
        "disk space and permissions in /var/lib/pacemaker/cib",
    ),
    Known(
        "cib-discarded",
        r"digest comparison failed|archiving unusable file",
        "Pacemaker discarded its configuration",
        "why its checksum was wrong: an edited file, or a full disk",
    ),
    Known(
        "fence-agent",
        r"\bfence_\w+\[\d+\] stderr: \[ *[^] ]",
        "a fence agent complains",
        "the fence device and its settings",
        best="(?i)error|fail|unable|unknown|denied|refused|time",
    ),
    Known(
        "fenced-because",
        r"cluster node \S+ will be fenced: ",
        "Pacemaker decided to fence a node",
        "the reason in the message",
    ),
    Known(
        "failed-stop",
        r"unexpected result \(.*\) was recorded for stop of ",
        "a resource could not be stopped",
        "its agent and its log",
    ),
    Known(
        "sbd-late",
        r"servant \S+ is outdated|latency: .{0,40}exceeded|no liveness for \d+ s exceeds",
        "sbd waits for its disk or for the cluster",
        "the path to the disk, and the load of the host",
    ),
    Known(
        "clock-stepped",
        r"system clock was stepped by|time jumped backwards|clock step detected",
        "the clock jumped while the cluster ran",
        "the time service",
    ),
    Known(
        "out-of-memory",
        r"killed process \d+ \((?:corosync|pacemaker|sbd|cib|crmd|lrmd|stonithd|attrd)",
        "the kernel killed a cluster daemon because memory ran out",
        "what uses the memory",
    ),
    Known(
        "denied",
        r"apparmor=\"denied\".*(?:corosync|pacemaker|cluster|/ocf/|sbd)"
        r"|avc: +denied.*scontext=\S*:(?:cluster|corosync|pacemaker|fenced|sbd)\w*_t",
        "SELinux or AppArmor blocks an action of the cluster",
        "the policy instead of disabling it: ausearch -m avc, or the AppArmor profile",
    ),
)


def known(name: str) -> Known | None:
    return next((k for k in KNOWN if k.name == name), None)
