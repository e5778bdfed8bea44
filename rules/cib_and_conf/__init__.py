"""Rules that check a CIB together with the corosync.conf of the same cluster."""

SCOPE = "pair"
