"""Rules that check clones and the resources that depend on their roles."""

SCOPE = "pacemaker"
"""Decides which input the rules in this folder check: each Pacemaker configuration."""
