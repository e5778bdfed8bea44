"""Rules that check fencing: the fence devices, the fencing topology and SBD."""

SCOPE = "pacemaker"
