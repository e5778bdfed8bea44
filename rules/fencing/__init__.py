"""Rules that check fencing: the fence devices, the fencing topology and SBD."""

SCOPE = "pacemaker"
"""Decides which input the rules in this folder check: each Pacemaker configuration."""
