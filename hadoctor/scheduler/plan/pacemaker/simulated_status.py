"""The status of a simulated cluster, with what crm_simulate leaves out of it.

No agent runs in a simulation, and no controller reads its metadata. So nothing sets the attribute of
a ping or a promotion score, and the history does not say which parameters can be reloaded.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from copy import deepcopy
from xml.etree.ElementTree import Element, ParseError, SubElement, fromstring, tostring

from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.model.pacemaker.digests import parameter_digest
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.scheduler.cib_xml import (
    node_states,
    read_attributes,
    remove_attributes,
    set_transient,
    transient_sets,
)
from hadoctor.scheduler.history import is_failure_entry
from hadoctor.scheduler.simulate import SchedulerError
from hadoctor.scheduler.without_monitors import without_monitors
from hadoctor.syntax.xml_output import render

_FAILURE_ATTRIBUTE = re.compile(r"(?:fail-count|last-failure)-([^#]+)")
"""A node attribute that records failures. The group is the resource, without the `#operation` after it."""


def parse_xml(text: bytes) -> Element:
    """Parses XML. Raises SchedulerError if it is not well-formed."""
    try:
        return fromstring(text)
    except ParseError as error:
        raise SchedulerError(f"the CIB is not valid XML: {error}") from None


class SimulatedStatus:
    """The status section of the simulated CIB.

    It is made up for a configuration that has none. Nothing has failed then, so probes and monitors can be
    left out."""

    def __init__(self, cib: Element, *, is_made_up: bool) -> None:
        self.is_made_up = is_made_up
        self.attributes = cib.attrib
        """The attributes of the `<cib>` element."""
        self.schema_is_current = False
        """Whether the scheduler can use the CIB's schema without an upgrade."""
        section = cib.find("status")
        self._status = Element("status") if section is None else section

    def copy(self) -> SimulatedStatus:
        return deepcopy(self)

    def after(self, cib: bytes) -> SimulatedStatus:
        """Returns the status in `cib`, which is the result of a simulation."""
        status = SimulatedStatus(parse_xml(cib), is_made_up=self.is_made_up)
        if self.schema_is_current:
            # crm_simulate writes back the `none` that `cib()` may have set, so restore the real schema.
            status.attributes["validate-with"] = self.attributes["validate-with"]
        status.schema_is_current = self.schema_is_current
        return status

    def cib(self, pacemaker: Pacemaker, *, validate: bool = False) -> bytes:
        """Returns the CIB with this status and the given configuration.

        Validation takes half of the time of a run, so callers ask for it only once for each
        configuration."""
        overrides = {"validate-with": "none"} if self.schema_is_current and not validate else {}
        configuration = pacemaker.cached(
            _render_without_monitors if self.is_made_up else _render_configuration
        )
        head = tostring(Element("cib", self.attributes | overrides), short_empty_elements=False)
        body = configuration.encode("utf-8", "replace") + tostring(self._status)
        return head.removesuffix(b"</cib>") + body + b"</cib>"

    def join(self, id_: str, name: str) -> None:
        """Adds a node as an online member, unless it already has a state."""
        if not self._nodes(name):
            member = {"in_ccm": "true", "crmd": "online", "join": "member", "expected": "member"}
            SubElement(self._status, "node_state", member, id=id_, uname=name)

    def attribute(self, node: str, name: str) -> str | None:
        attributes = read_attributes(transient_sets(self._nodes(node)))
        return next((value for key, value in attributes if key == name), None)

    def set_attribute(self, node: str, name: str, value: str | None) -> None:
        set_transient(self._nodes(node), node, name, value)

    def _nodes(self, name: str) -> list[Element]:
        """Returns the `node_state` elements of a node, or of all nodes if `name` is empty."""
        return node_states(self._status, [name] if name else None)

    def _histories(self, names: Collection[str], node: str = "") -> Iterator[Element]:
        histories = (
            history for state in self._nodes(node) for history in state.iter("lrm_resource")
        )
        return (
            history
            for history in histories
            if without_instance_number(history.get("id", "")) in names
        )

    def started(self) -> set[str]:
        """Returns the resources whose history has more than probes that found nothing."""
        histories = self._status.iter("lrm_resource")
        active = (
            history
            for history in histories
            if any(
                op.get("operation") != "monitor" or op.get("rc-code") in ("0", "8")
                for op in history
            )
        )
        return {without_instance_number(history.get("id", "")) for history in active}

    def remove_secure_digests(self, names: Collection[str]) -> None:
        """Makes the scheduler notice changed passwords, by removing `op-secure-digest`.

        With that digest, crm_simulate treats a new password as a masked one, and ignores it."""
        for op in (op for history in self._histories(names) for op in history):
            op.attrib.pop("op-secure-digest", None)

    def record_restart_parameters(self, resources: Iterable[Resource], node: str = "") -> None:
        """Records the parameters that need a restart, so that a change of any other is a reload."""
        by_name = {resource.id: resource for resource in resources}
        for history in self._histories(by_name, node):
            resource = by_name[without_instance_number(history.get("id", ""))]
            recorded = (op.get("op-force-restart") for op in history)
            names = next(filter(None, recorded), None) or _restart_parameters(resource)
            if not names:
                continue
            for op in history:
                # `_last_0` ends the id of the entry for the last operation that does not recur.
                if op.get("id", "").endswith("_last_0"):
                    settings = filter(None, map(resource.param, names.split()))
                    values = {setting.name: setting.value or "" for setting in settings}
                    op.attrib |= {
                        "op-force-restart": names,
                        "op-restart-digest": parameter_digest(values),
                    }

    def clear_failures(self, name: str, node: str) -> None:
        """Does what the controller does for the scheduler's `clear_failcount`.

        Unlike a cleanup, that also removes the entry of a probe that has found the resource running. With
        its old parameters, the scheduler would ask for the same again forever."""
        self.clean_up({name}, node)
        for history in self._histories({name}, node):
            for op in list(filter(is_failure_entry, history)):
                history.remove(op)

    def clean_up(self, names: Collection[str], node: str = "") -> bool:
        """Removes the failures of the resources.

        Returns False if a failure was the last operation, so that only a probe can tell the state of the
        resource."""
        remove_attributes(
            transient_sets(self._nodes(node)),
            lambda name: (
                (match := _FAILURE_ATTRIBUTE.match(name))
                and without_instance_number(match[1]) in names
            ),
        )
        state_known = True
        for history in self._histories(names, node):
            for op in [op for op in history if _has_failed(op)]:
                history.remove(op)
                # The state stays known after a failed monitor or start, or if the entry is not the
                # resource's last operation (`_last_0`).
                state_known &= op.get("operation") in (
                    "monitor",
                    "start",
                ) or "_last_0" not in op.get("id", "")
        return state_known


def _render_configuration(pacemaker: Pacemaker) -> str:
    return render(pacemaker.configuration, 0)


def _render_without_monitors(pacemaker: Pacemaker) -> str:
    return render(without_monitors(pacemaker.configuration, pacemaker.target), 0)


def _has_failed(op: Element) -> bool:
    """Returns whether an operation failed. The third field of its transition key is the expected exit
    code."""
    expected = op.get("transition-key", "").split(":")[2:3]
    probe = op.get("operation") == "monitor" and op.get("interval") == "0"
    # A probe may find the resource running (0), stopped (7) or promoted (8).
    if probe and op.get("rc-code") in ("0", "7", "8"):
        return False
    # The status -1 means that the operation is pending.
    return op.get("op-status") != "-1" and expected not in ([], [op.get("rc-code")])


def _restart_parameters(resource: Resource) -> str:
    """Returns the parameters that cannot be reloaded, as the controller writes them to `op-force-restart`.

    The result is empty if the agent cannot reload."""
    # An agent that is only presumed to be a copy of a known one may have other parameters.
    agent = resource.agent_metadata
    if agent is None or agent.is_presumed_copy or resource.is_fencing:
        return ""
    actions, parameters = {action.name for action in agent.actions}, agent.parameters.items()
    # Since OCF 1.1, an agent marks the parameters that `reload-agent` can change. With the older `reload`,
    # all can change but those marked as unique.
    if "reload-agent" in actions:
        return f" {' '.join(name for name, parameter in parameters if not parameter.reloadable)} "
    if "reload" in actions and not any(
        parameter.reloadable or parameter.unique_group for _, parameter in parameters
    ):
        return f" {' '.join(name for name, parameter in parameters if parameter.unique)} "
    return ""
