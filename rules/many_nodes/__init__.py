"""Rules that check the nodes of one cluster against each other."""

SCOPE = "peers"
"""Decides which input these rules check: the saved facts of several nodes of one cluster together."""
"""Decides which input the rules in this folder check: the nodes of each cluster together."""
