"""Rules that check the CIB as a whole: its syntax, its schema and the cluster properties."""

SCOPE = "pacemaker"
"""Decides which input the rules in this folder check: each Pacemaker configuration."""
