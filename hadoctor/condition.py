"""The states of a cluster that findings and log events cause or show. Combine several with `|`.

`diagnosis/graph.py` defines which condition leads to which, and how far its effects reach. The defects at the
end are not in that graph. They let rules refer to each other without using codes: one rule declares that it
`finds` a defect, and another names that defect, for example to say that it `explains` such findings."""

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

    # Defects of the host
    ACCESS_DENIED = auto()
    NOT_STARTED_AT_BOOT = auto()
    FAILS_AT_BOOT = auto()
    """A daemon that runs now will not after a reboot."""
    CUT_OFF_AT_BOOT = auto()
    CHANGES_AT_BOOT = auto()
    """Something that the cluster needs may be different after a reboot."""
    MIXED_RELEASES = auto()
    TIME_SERVICE_OFF = auto()
    CLOCK_UNSYNCHRONISED = auto()
    CLOCK_WRONG = auto()
    NAMES_CONFLICT = auto()

    # Defects of the network
    LINK_ADDRESS_MISSING = auto()
    LINK_ADDRESS_DEAD = auto()
    """Corosync runs with an address that reaches no other node."""
    PEER_ADDRESS_HERE = auto()
    ADDRESS_USED_TWICE = auto()
    NO_ROUTE = auto()
    GATEWAY_SILENT = auto()
    PORT_BLOCKED = auto()
    LINK_LOST = auto()
    PATH_BROKEN = auto()
    PATH_IMPAIRED = auto()
    """A path is slow, or loses some packets."""
    PATH_MTU_SMALL = auto()
    MESSAGE_STUCK = auto()
    FOREIGN_PACKETS = auto()

    # Defects of corosync and its configuration
    COROSYNC_STOPPED = auto()
    QDEVICE_DOWN = auto()
    CONF_MISSING = auto()
    CONF_DIFFERS = auto()
    CONF_FAULTY = auto()
    """Any defect in the text of corosync.conf."""
    SECTION_INCOMPLETE = auto()
    OPTION_MISSING = auto()
    NO_CONFIG_VERSION = auto()
    TRANSPORT_IMPLICIT = auto()
    TRANSPORT_DEPRECATED = auto()
    BAD_BINDNETADDR = auto()
    BAD_MULTICAST = auto()
    TOKEN_UNSUITABLE = auto()
    SINGLE_LINK = auto()
    BAD_AUTHKEY = auto()
    UNAUTHENTICATED = auto()
    CRYPTO_DEPRECATED = auto()

    # Defects of nodes and fencing
    NODE_LOST = auto()
    NODE_UNKNOWN = auto()
    """The CIB has a node that corosync does not have under that name and id."""
    NODE_NOT_IN_CIB = auto()
    NODE_UNFENCEABLE = auto()
    FENCING_OFF = auto()
    FENCE_RACE = auto()
    QUORUM_IGNORED = auto()
    SPLIT_BRAIN_POSSIBLE = auto()

    # Defects of resources
    SWITCHED_OFF = auto()
    WAITS_FOR_RESOURCE = auto()
    NEVER_STARTS = auto()
    NEVER_SETTLES = auto()
    RUNS_TWICE = auto()
    STARTS_OUTSIDE_CLUSTER = auto()
    """The host starts or mounts a resource at boot."""
    STANDBY_UNREACHABLE = auto()
    """Clients could not reach a service on the node that would take it over."""
    REQUEST_REFUSED = auto()
    VIP_USED_TWICE = auto()
    SUBNET_MISSING = auto()
    NOT_PROMOTABLE = auto()
    COLOCATION_OUTWEIGHED = auto()
    THRESHOLD_UNREACHABLE = auto()
    CLASS_DEPRECATED = auto()
    PING_UNRELIABLE = auto()
    DRBD_FAULTY = auto()
