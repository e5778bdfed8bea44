"""Rules that check the clock of a node and its time service."""

SCOPE = "node"
"""Decides which input the rules in this folder check: each node, with all its facts."""
