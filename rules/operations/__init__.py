"""Rules that check the operations of resources: monitors, timeouts and on-fail."""

SCOPE = "pacemaker"
"""Decides which input the rules in this folder check: each Pacemaker configuration."""
