"""Rules that check several corosync.conf files, of one cluster or of different ones."""

SCOPE = "fleet"
"""Decides which input the rules in this folder check: all corosync.conf files together."""
