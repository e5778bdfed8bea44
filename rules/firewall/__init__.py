"""Rules that check the firewall of a node."""

SCOPE = "node"
