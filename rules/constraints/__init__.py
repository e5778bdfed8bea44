"""Rules that check location, colocation and order constraints."""

SCOPE = "pacemaker"
