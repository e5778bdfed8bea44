"""The SAP HANA databases of a configuration."""

from __future__ import annotations

import re

from hadoctor.model.pacemaker.agent_info import is_agent
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import setting_text

HANA_AGENTS = ("ocf:suse:SAPHana", "ocf:suse:SAPHanaController")


def hana_databases(pacemaker: Pacemaker) -> dict[str, Resource]:
    """Returns the HANA databases that have a valid SID, by that SID in upper case."""
    resources = (service for service in pacemaker.services if is_agent(service, *HANA_AGENTS))
    by_sid = {setting_text(resource.param("SID")).upper(): resource for resource in resources}
    return {
        sid: resource for sid, resource in by_sid.items() if re.fullmatch(r"[A-Z][A-Z0-9]{2}", sid)
    }


def hana_sites(pacemaker: Pacemaker, sid: str) -> list[str]:
    """Returns the names of the replication sites, which SAPHanaTopology stores in node attributes once it
    has run."""
    names = {
        setting_text(node.attributes.get(f"hana_{sid.lower()}_site")) for node in pacemaker.nodes
    }
    return sorted(name for name in names if re.fullmatch(r"[\w.-]{1,64}", name))
