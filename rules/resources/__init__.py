"""Rules that check resources: their agents, parameters and meta attributes."""

SCOPE = "pacemaker"
"""Decides which input the rules in this folder check: each Pacemaker configuration."""
