"""Rules that check the startup settings of corosync and SBD."""

SCOPE = "corosync"
