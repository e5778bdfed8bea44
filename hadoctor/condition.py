"""The states of a cluster that findings and log events cause or show. Combine several with `|`.

`diagnosis/graph.py` defines which condition leads to which, and how far its effects reach."""

from enum import Flag, auto


class Condition(Flag):
    NONE = 0

    # The network
    CUT_OFF = auto()
    """Packets between the nodes do not arrive. A node can only detect this if it drops them itself."""
    LINK_DOWN = auto()
    """A link to another node is down, flaps or is slow."""
    PACKETS_LOST = auto()
    """Corosync has to resend messages, or its token is late."""
    LARGE_PACKETS_LOST = auto()
    PACKETS_REJECTED = auto()
    """Packets arrive, but use a different key or protocol."""

    # The daemons
    COROSYNC_DOWN = auto()
    COROSYNC_HANGS = auto()
    """Corosync is running, but does no work."""
    COROSYNC_SILENT = auto()
    """Corosync does not answer its command-line tools."""
    COROSYNC_LOST = auto()
    """Other daemons have lost their connection to corosync."""
    STALE_SETTINGS = auto()
    """Corosync runs with settings that differ from corosync.conf."""
    PACEMAKER_DOWN = auto()
    PACEMAKER_FAILING = auto()
    """Pacemaker is running, but a part of it does not work."""
    PACEMAKER_HANGS = auto()
    SBD_DOWN = auto()
    DAEMON_KILLED = auto()

    # Membership and quorum
    NO_RING = auto()
    RING_UNSTABLE = auto()
    NODE_ABSENT = auto()
    """A node is not in corosync's membership."""
    QDEVICE_LOST = auto()
    NO_QUORUM = auto()
    NO_DC = auto()
    NOT_JOINED = auto()
    """A node is in corosync's membership, but not in Pacemaker's."""
    NODE_UNCLEAN = auto()
    """Pacemaker does not know what runs on a node."""
    DIVERGING = auto()
    """Nodes that share data work independently of each other (split brain)."""

    # Fencing
    NO_FENCE_DEVICE = auto()
    FENCE_DEVICE_FAILED = auto()
    FENCING_PENDING = auto()
    FENCING_FAILED = auto()
    FENCED = auto()

    # Resources
    STANDBY = auto()
    """A node is online, but may not run resources."""
    MAINTENANCE = auto()
    RESOURCE_FAULTY = auto()
    """A resource has failed, or does not work as it should."""
    RESOURCE_STOPPED = auto()
    """A resource should run, but is not started."""

    # Combinations that a single defect often causes
    MEMBER_LOST = NO_RING | NODE_ABSENT | QDEVICE_LOST | NO_DC | NOT_JOINED | NODE_UNCLEAN
    FENCING_BROKEN = NO_FENCE_DEVICE | FENCE_DEVICE_FAILED | FENCING_PENDING | FENCING_FAILED
    RESOURCE_DOWN = RESOURCE_FAULTY | RESOURCE_STOPPED
