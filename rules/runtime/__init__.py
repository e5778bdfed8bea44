"""Rules that check the current state of a node and its cluster: daemons, membership and resources."""

SCOPE = "node"
