"""Rules that check the additional requirements of Proxmox VE for corosync.conf."""

SCOPE = "corosync"
"""Decides which input the rules in this folder check: each corosync.conf."""
