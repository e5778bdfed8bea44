"""Rules that check the encryption, authentication and keys of corosync."""

SCOPE = "corosync"
"""Decides which input the rules in this folder check: each corosync.conf."""
