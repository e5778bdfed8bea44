"""Rules that check the settings that cloud platforms require."""

SCOPE = "cloud"
"""Decides which input the rules in this folder check: each cluster on a known cloud platform."""
