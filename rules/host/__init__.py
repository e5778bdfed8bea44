"""Rules that check the host of a node: its network, files, services and limits."""

SCOPE = "node"
