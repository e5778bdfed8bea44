"""Rules that check the current state of a node and its cluster: daemons, membership and resources."""

SCOPE = "node"
"""Decides which input the rules in this folder check: each node, with all its facts."""
