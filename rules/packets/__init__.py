"""Rules that check corosync's captured packets, to find where they are lost."""

SCOPE = "node"
"""Decides which input the rules in this folder check: each node, with all its facts."""
