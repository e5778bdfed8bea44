"""Rules that check resources: their agents, parameters and meta attributes."""

SCOPE = "pacemaker"
