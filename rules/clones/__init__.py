"""Rules that check clones and the resources that depend on their roles."""

SCOPE = "pacemaker"
