"""Rules that check several corosync.conf files, of one cluster or of different ones."""

SCOPE = "fleet"
"""Decides which input these rules check: all corosync.conf files of a run together."""
"""Decides which input the rules in this folder check: all corosync.conf files together."""
