"""Rules that check the totem section of corosync.conf: transport, links and timers."""

SCOPE = "corosync"
"""Decides which input the rules in this folder check: each corosync.conf."""
