"""Rules that check clusters for SAP HANA and for the SAP enqueue server (ASCS and ERS)."""

SCOPE = "sap"
