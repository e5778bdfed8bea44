"""# FEN022 sbd-delay-start

SBD_DELAY_START is too long for systemd, or too short for the cluster.

It makes SBD wait before it starts, so that a node that was reset can't rejoin before its fencing is confirmed. `yes`
waits as long as a message on the disk may take, a number is a number of seconds. `1` means `yes`, not a second.
"""
