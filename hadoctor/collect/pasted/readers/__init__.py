"""Recognises and reads each kind of pasted output, in a module for each program."""

from hadoctor.collect.pasted.readers.corosync import (
    CMAP_READERS,
    DAEMON_DOWN_READERS,
    LINK_READERS,
    QUORUM_READERS,
)
from hadoctor.collect.pasted.readers.host import (
    DRBD_READERS,
    HANA_READERS,
    IP_READERS,
    PROXMOX_READERS,
    SBD_READERS,
    SYSTEMD_READERS,
)
from hadoctor.collect.pasted.readers.log import LOG_READERS, TOOL_ERROR_READERS
from hadoctor.collect.pasted.readers.pacemaker import (
    CIB_READERS,
    CONFIGURATION_READERS,
    STATUS_READERS,
)

READERS = (
    *CIB_READERS,
    *CMAP_READERS,
    *CONFIGURATION_READERS,
    *DAEMON_DOWN_READERS,
    *DRBD_READERS,
    *HANA_READERS,
    *IP_READERS,
    *LINK_READERS,
    *LOG_READERS,
    *PROXMOX_READERS,
    *QUORUM_READERS,
    *SBD_READERS,
    *STATUS_READERS,
    *SYSTEMD_READERS,
    *TOOL_ERROR_READERS,
)
"""If several readers fit a line, the first one reads it."""
