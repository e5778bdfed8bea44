"""Rules that report what Pacemaker's scheduler does with a configuration. They need `check --verdict`."""

SCOPE = "verdict"
"""Decides which input the rules in this folder check: each configuration that was simulated."""
