"""Rules that check corosync's captured packets, to find where they are lost."""

SCOPE = "node"
