"""Words durations and lists of nodes for the sentences of an incident."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.diagnosis.history.node_names import placeholder_name
from hadoctor.phrase import listed


def format_duration(seconds: float) -> str:
    if seconds >= 180:
        return f"{seconds / 60:.0f} min"
    return f"{round(max(seconds, 0), 1 if seconds < 20 else 0):g} s"


def format_nodes(nodes: Sequence[str]) -> str:
    """Returns a list of nodes as text: `ash and elm`, or `the nodes with IDs 1 and 2`."""
    ids = [
        node.removeprefix(placeholder_name(""))
        for node in nodes
        if node.startswith(placeholder_name(""))
    ]
    return f"the nodes with IDs {listed(ids)}" if len(ids) == len(nodes) > 1 else listed(nodes)
