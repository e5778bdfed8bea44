"""Rules that check the nodes of one cluster against each other."""

SCOPE = "peers"
