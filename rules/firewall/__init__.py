"""Rules that check the firewall of a node."""

SCOPE = "node"
"""Decides which input the rules in this folder check: each node, with all its facts."""
