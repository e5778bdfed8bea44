"""The nodes, as crm_mon and `pcs status nodes` list them."""

from __future__ import annotations

import re

from hadoctor.facts.node.cluster import NodeState

LIST = (
    r"(?P<kind>Remote|Guest)?(?P<state>Online|OFFLINE|Offline|Standby|Maintenance)"
    r"(?: with resource\(s\) running)?:(?P<names> ?\[.*|(?: [\w.@-]+)*$)"
)
ONE = (
    r"(?P<kind>Remote|Guest|Container)?Node:? (?P<names>[\w.@-]+)(?: \((?P<id>[\w-]+)\))?: "
    r"(?P<state>(?:online|OFFLINE|UNCLEAN|standby|pending|maintenance).*)"
)


def nodes(entry: str, *, remote: bool) -> list[NodeState]:
    """`remote`: whether it is below pcs's heading for remote nodes."""
    found = re.match(LIST, entry) or re.match(ONE, entry)
    if found is None:
        return []
    said = found.groupdict("")
    state = said["state"].lower()
    health = re.search(r"health is (\w+)", state)
    node = NodeState(
        "",
        online="offline" not in state and state != "unclean (pending)",
        standby="standby" in state,
        maintenance="maintenance" in state,
        pending="pending" in state,
        unclean="unclean" in state,
        type="remote" if remote or said["kind"] else "member",
        id=said.get("id", ""),
        on_fail="on-fail" in state,
        health=health[1] if health else "",
        leaving="shutting down" in state,
    )
    return [node._replace(name=name) for name in names(said["names"])]


def names(text: str) -> list[str]:
    """Those in `[ a b (2) guest@host ]`."""
    words = text.partition("]")[0].replace("[", " ").split()
    return [word.partition("@")[0] for word in words if word[0].isalnum()]
