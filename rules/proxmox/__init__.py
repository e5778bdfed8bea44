"""Rules that check the additional requirements of Proxmox VE for corosync.conf."""

SCOPE = "corosync"
