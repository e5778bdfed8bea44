"""Rules that check the quorum settings in corosync.conf: votes, two_node and the quorum device."""

SCOPE = "corosync"
"""Decides which input the rules in this folder check: each corosync.conf."""
