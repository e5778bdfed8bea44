"""Rules that check the addresses and host names in corosync.conf."""

SCOPE = "corosync"
"""Decides which input the rules in this folder check: each corosync.conf."""
