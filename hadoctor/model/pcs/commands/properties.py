"""Cluster properties."""

from __future__ import annotations

from hadoctor.model.pcs.arguments import pairs
from hadoctor.model.pcs.cib import Cib
from hadoctor.model.pcs.commands import command
from hadoctor.syntax.pcs import Invocation

_ID = "cib-bootstrap-options"


@command("property set")
def set_properties(cib: Cib, given: Invocation) -> None:
    new = pairs(given.words)
    around = cib.find(_ID, "cluster_property_set") or cib.add(
        cib.section("crm_config"), "cluster_property_set", given.at, {"id": _ID}
    )
    cib.set_pairs(around, new)
