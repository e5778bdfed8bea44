"""Recognises and reads each kind of pasted output, in the modules `corosync`, `pacemaker`, `host` and
`log`."""

from hadoctor.collect.pasted.readers import corosync, host, log, pacemaker

READERS = (
    *pacemaker.CIB_READERS,
    *corosync.CMAP_READERS,
    *pacemaker.CONFIGURATION_READERS,
    *corosync.DAEMON_DOWN_READERS,
    *host.DRBD_READERS,
    *host.HANA_READERS,
    *host.IP_READERS,
    *corosync.LINK_READERS,
    *log.LOG_READERS,
    *host.PROXMOX_READERS,
    *corosync.QUORUM_READERS,
    *host.SBD_READERS,
    *pacemaker.STATUS_READERS,
    *host.SYSTEMD_READERS,
    *log.TOOL_ERROR_READERS,
)
"""If several readers fit a line, the first one reads it."""
