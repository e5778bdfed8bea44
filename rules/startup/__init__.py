"""Rules that check the startup settings of corosync and SBD."""

SCOPE = "corosync"
"""Decides which input the rules in this folder check: each corosync.conf."""
