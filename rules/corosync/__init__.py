"""Rules that check the syntax, sections and keys of corosync.conf."""

SCOPE = "corosync"
"""Decides which input the rules in this folder check: each corosync.conf."""
