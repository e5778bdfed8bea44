"""Rules that check a CIB together with the corosync.conf of the same cluster."""

SCOPE = "pair"
"""Decides which input these rules check: a Pacemaker configuration with its cluster's corosync.conf."""
"""Decides which input the rules in this folder check: each CIB that has a matching corosync.conf."""
