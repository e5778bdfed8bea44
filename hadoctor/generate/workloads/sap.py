"""Defines what the workloads SAP HANA and SAP S/4HANA have in common."""

from __future__ import annotations

import re

from hadoctor.generate.description import Description
from hadoctor.generate.reading.values import TextFormat
from hadoctor.generate.workloads.table import WorkloadTable

SID = TextFormat(
    re.compile(r"[A-Z][A-Z0-9]{2}").fullmatch,
    'a capital letter, then two capitals or digits, such as "HA1"',
)
INSTANCE = TextFormat(
    re.compile(r"[0-8][0-9]|9[0-7]").fullmatch, 'two digits in quotes, "00" to "97"'
)
TOKEN_TIMEOUT_MS = 5000
PROPERTIES = {"fencing-timeout": "150s", "start-failure-is-fatal": "true"}
OPERATION_DEFAULTS = {"timeout": "600s", "record-pending": "true"}


def sap_provider(section: WorkloadTable, cluster: Description) -> str:
    """Returns the class and provider of the SAP agents. Red Hat ships SUSE's agents under another
    provider."""
    section.require_distribution(cluster, ("suse", "rhel"))
    return "ocf:heartbeat" if cluster.distribution == "rhel" else "ocf:suse"


def sap_resource_defaults(*, stickiness: int, threshold: int) -> dict[str, str]:
    """Returns the resource defaults of an SAP workload."""
    return {
        "resource-stickiness": str(stickiness),
        "migration-threshold": str(threshold),
        "failure-timeout": "24h",
    }
