"""Reads the scheduler's transition graph."""

from __future__ import annotations

from typing import NamedTuple
from xml.etree.ElementTree import Element, ParseError, fromstring


class GraphAction(NamedTuple):
    """An action of a transition graph."""

    id: str
    tag: str
    """rsc_op, crm_event, or pseudo_event for an action that only keeps others in order."""
    operation: str
    key: str
    """The operation key, such as `db_monitor_0`."""
    node: str
    primitive: dict[str, str]
    """The id and the agent of the resource; empty if the action has no resource."""
    attributes: dict[str, str]
    """The parameters, and the meta attributes with the prefix `CRM_meta_`."""
    inputs: list[str]
    """The ids of the actions that must finish first."""

    @property
    def resource(self) -> str:
        return self.primitive.get("id", "")

    @property
    def stonith_action(self) -> str:
        return self.attributes.get("CRM_meta_stonith_action", "")

    @property
    def is_fencing(self) -> bool:
        """Returns whether the action fences its node. For a guest, that is a pseudo-action: the stop of its
        machine or container does the work."""
        return self.operation == "stonith" and not self.is_unfencing

    @property
    def is_unfencing(self) -> bool:
        return self.operation == "stonith" and self.stonith_action == "on"


def parse_graph(text: bytes) -> list[GraphAction]:
    """Returns the actions in the file that crm_simulate has saved. Raises ValueError if it is damaged."""
    try:
        return read_graph(fromstring(text))
    except ParseError:
        raise ValueError("crm_simulate did not save its actions") from None


def read_graph(graph: Element) -> list[GraphAction]:
    """Returns the actions of a `<transition_graph>` element, in document order."""

    def child_attributes(action: Element, tag: str) -> dict[str, str]:
        child = action.find(tag)
        return {} if child is None else child.attrib

    return [
        GraphAction(
            id=action.get("id", ""),
            tag=action.tag,
            operation=action.get("operation", ""),
            key=action.get("operation_key", ""),
            node=action.get("on_node", ""),
            primitive=child_attributes(action, "primitive"),
            attributes=child_attributes(action, "attributes"),
            inputs=[trigger.get("id", "") for trigger in synapse.iterfind("inputs/*/*")],
        )
        for synapse in graph.iterfind("synapse")
        for action in synapse.iterfind("action_set/*")
    ]
