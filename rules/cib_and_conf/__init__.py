"""Rules that check a CIB together with the corosync.conf of the same cluster."""

SCOPE = "pair"
"""Decides which input the rules in this folder check: each CIB that has a matching corosync.conf."""
