"""Rules that check the nodes of one cluster against each other."""

SCOPE = "peers"
"""Decides which input the rules in this folder check: the nodes of each cluster together."""
