"""Rules that check the host of a node: its network, files, services and limits."""

SCOPE = "node"
"""Decides which input the rules in this folder check: each node, with all its facts."""
