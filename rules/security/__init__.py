"""Rules that check the encryption, authentication and keys of corosync."""

SCOPE = "corosync"
