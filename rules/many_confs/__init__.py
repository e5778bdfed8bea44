"""Rules that check several corosync.conf files, of one cluster or of different ones."""

SCOPE = "fleet"
