"""Rules that check clusters for SAP HANA and for the SAP enqueue server (ASCS and ERS)."""

SCOPE = "sap"
"""Decides which input the rules in this folder check: each Pacemaker configuration with SAP agents."""
