"""Rules that check the addresses and host names in corosync.conf."""

SCOPE = "corosync"
