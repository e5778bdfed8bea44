"""Rules that check the syntax, sections and keys of corosync.conf."""

SCOPE = "corosync"
