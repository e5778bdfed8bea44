"""`SAPHanaSR-showAttr`: the node attributes of SAP HANA's agents, as a table."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.facts.node.cluster import Attribute, ClusterState
from hadoctor.pasted.part import Answers, Part, Reader

_ROLES = r"(?<!\S)\d:[A-Z]:\S*"


def _read(part: Part) -> Iterator[Answers]:
    """Empty cells shift the columns once blanks are lost, so a value is known by its form."""
    found = tuple(
        Attribute(line.split()[0], "hana_roles", roles[0])
        for line in part.text.splitlines()
        if (roles := re.search(_ROLES, line)) and line[: roles.start()].strip()
    )
    if found:
        unshown = ("configuration", "dc", "nodes", "resources")
        yield Answers(facts={ClusterState: ClusterState("", attributes=found, unshown=unshown)})


READERS = (
    Reader(
        "SAPHanaSR-showAttr",
        r"Global +cib-(?:time|update)|Hosts? +clone_state ",
        rf"-{{8}}|global |(?:Resource|Sites?) +[a-z]|(?:msl|mst|cln|rsc)_|.{{0,300}}(?:{_ROLES}"
        r"|\b(?:PRIM|SOK|SFAIL|PROMOTED|DEMOTED|UNDEFINED|offline)\b)",
        _read,
        r"(?:\S*/)?SAPHanaSR-showAttr",
    ),
)
