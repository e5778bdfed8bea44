"""Rules that check the totem section of corosync.conf: transport, links and timers."""

SCOPE = "corosync"
