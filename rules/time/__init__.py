"""Rules that check the clock of a node and its time service."""

SCOPE = "node"
