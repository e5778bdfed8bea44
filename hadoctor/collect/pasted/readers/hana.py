"""Reads the pasted output of `SAPHanaSR-showAttr`: the node attributes of SAP HANA's agents, as a table."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.pasted.crm_mon import NO_LOG_LINE
from hadoctor.collect.pasted.part import PastedNodeData, PastedPart, Reader
from hadoctor.facts.node.cluster import Attribute, ClusterState

_HANA_ROLES = r"(?<!\S)\d:[A-Z]:\S*"
"""The value of the `roles` attribute, such as `4:P:master1:master:worker:master`."""
_HANA_ROW = r"\s{0,40}([\w.-]{1,64})\s{1,80}(?:PROMOTED|DEMOTED|UNDEFINED|WAITING\w{0,8})\b"
"""The beginning of a node's row: its name and the state of its clone instance."""
_HANA_HEADER = r"(?:[\w-]{1,30} +){0,20}(?:clone_state|sync_state|srHook)(?: +[\w-]{1,30}){1,20}$"
"""The header of a table, or a piece of it if the terminal has wrapped it."""


def _read_hana_attributes(part: PastedPart) -> Iterator[PastedNodeData]:
    """Reads the roles of the nodes, and a failed replication. Empty cells shift the columns once blanks are
    lost, and rows may be wrapped, so a value is found by its form."""
    found, with_roles, node = [], set(), ""
    for line in part.text.splitlines():
        if row := re.match(_HANA_ROW, line):
            node = row[1]
        elif not line.strip("- ") or (node in with_roles and re.search(_HANA_ROLES, line)):
            # The table has ended, or this is the row of a node without a clone state.
            node = ""
        if (roles := re.search(_HANA_ROLES, line)) and (node or line[: roles.start()].strip()):
            found.append(Attribute(node or line.split()[0], "hana_roles", roles[0]))
            with_roles.add(node)
        if "SFAIL" in line:
            found.append(Attribute(node, "hana_sync_state", "SFAIL"))
    # The table of the sites repeats SFAIL without naming a node. That entry is dropped if a node has SFAIL
    # too.
    on_node = any(attribute.node and attribute.value == "SFAIL" for attribute in found)
    attributes = tuple(dict.fromkeys(entry for entry in found if entry.node or not on_node))
    if attributes or _shows_replication(part.text):
        unshown = ("configuration", "dc", "nodes", "resources")
        yield PastedNodeData(
            facts={ClusterState: ClusterState("", attributes=attributes, missing_parts=unshown)}
        )


def _shows_replication(text: str) -> bool:
    """Returns whether the tables show a promoted primary and a secondary that is in sync. Those of
    SAPHanaSR-angi have the roles in columns of their own."""
    words = set(text.split())
    is_waiting = any(
        word.startswith(("UNDEFINED", "WAITING", "SWAIT", "offline")) for word in words
    )
    return words >= {"PROMOTED", "DEMOTED", "SOK"} and not is_waiting


HANA_READERS = (
    Reader(
        "SAPHanaSR-showAttr",
        first_line_pattern=rf"Global +cib-(?:time|update)|Hosts? +clone_state\b|{_HANA_HEADER}|{_HANA_ROW}",
        later_line_pattern=(
            rf"-{{8}}|global |(?:Resource|Sites?) +[a-z]|(?:msl|mst|cln|rsc)_"
            rf"|{NO_LOG_LINE}.{{0,300}}(?:{_HANA_ROLES}"
            r"|\b(?:PRIM|SOK|SFAIL|PROMOTED|DEMOTED|UNDEFINED|offline)\b)"
        ),
        read=_read_hana_attributes,
        command_pattern=r"(?:\S*/)?SAPHanaSR-showAttr",
    ),
)
