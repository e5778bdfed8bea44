"""Rules that check location, colocation and order constraints."""

SCOPE = "pacemaker"
"""Decides which input the rules in this folder check: each Pacemaker configuration."""
