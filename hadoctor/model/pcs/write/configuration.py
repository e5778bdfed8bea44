"""Writes a whole configuration as steps. Each step comes after the steps that it refers to."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from hadoctor.model.pacemaker.settings import BOOTSTRAP_SET_ID
from hadoctor.model.pcs.write.cluster import (
    acl_steps,
    alert_steps,
    defaults_steps,
    fencing_level_steps,
    node_steps,
    property_steps,
    tag_steps,
)
from hadoctor.model.pcs.write.constraints import ConstraintWriter
from hadoctor.model.pcs.write.expansion import expand_configuration
from hadoctor.model.pcs.write.resources import resource_steps
from hadoctor.model.pcs.write.step import (
    RESOURCES,
    CibadminCall,
    NoCommandError,
    Steps,
    Unwritable,
    cibadmin_call,
    copy_element,
)
from hadoctor.syntax.element import Element
from hadoctor.target import Targets

SET_BY_THE_CLUSTER = (
    "cluster-infrastructure",
    "cluster-name",
    "dc-version",
    "have-watchdog",
    "last-lrm-refresh",
)
"""pcs does not allow setting these properties."""
_TAGS_WITH_GENERATED_ID = frozenset(
    "nvpair instance_attributes meta_attributes utilization operations op rule expression"
    " date_expression resource_set fencing-level acl_permission".split()
)
"""The tags of the elements whose ids pcs generates, so that their original ids are lost."""


def configuration_steps(configuration: Element, targets: Targets) -> Steps:
    """Yields the steps that build a configuration. Raises TooLargeError if its references expand too
    far."""
    pcs = targets.pcs
    root = expand_configuration(configuration, pcs)
    elements = list(root.walk())
    other_ids = {
        element.id
        for element in elements
        if element.tag not in (*RESOURCES, "obj_ref", "resource_ref")
    }
    referenced = {element.get("reference") for element in elements}
    referenced |= {element.id for element in elements if element.tag == "obj_ref"}
    constraints = ConstraintWriter(root, pcs)
    writers: dict[str, Callable[[Element, Element], Steps]] = {
        "crm_config": lambda element, _: property_steps(element, targets),
        "rsc_defaults": lambda element, section: defaults_steps(element, section, pcs),
        "op_defaults": lambda element, section: defaults_steps(element, section, pcs),
        "nodes": lambda element, _: node_steps(element),
        "resources": lambda element, _: resource_steps(element, pcs),
        "fencing-topology": lambda element, _: fencing_level_steps(element),
        "alerts": lambda element, _: alert_steps(element),
        "tags": lambda element, _: tag_steps(element, other_ids, pcs),
        "constraints": lambda element, _: constraints.steps(element),
        "acls": lambda element, _: acl_steps(element),
    }
    yield from (
        Unwritable(child.span, f"<{child.tag}>")
        for child in root.children
        if child.tag not in writers
    )
    for name, write in writers.items():
        for section in root.all(name):
            for element in _in_creation_order(section):
                try:
                    element_steps = list(write(element, section))
                    if name != "nodes":
                        _check_referenced_ids(element, referenced)
                except NoCommandError as error:
                    element_steps = [_xml_step(element, section, str(error))]
                yield from element_steps


def _in_creation_order(section: Element) -> Iterator[Element]:
    """Yields the children of a section in the order in which they must be created, without the properties
    that the cluster sets.

    The default property set comes first, because pcs writes properties to the first set that exists. ACL
    roles come before the users that need them."""
    for child in sorted(
        section.children,
        key=lambda element: element.id != BOOTSTRAP_SET_ID and element.tag != "acl_role",
    ):
        if child.id == BOOTSTRAP_SET_ID:
            yield copy_element(
                child,
                (pair for pair in child.children if pair.get("name") not in SET_BY_THE_CLUSTER),
            )
        else:
            yield child


def _check_referenced_ids(element: Element, referenced: set[str | None]) -> None:
    """Raises NoCommandError if pcs would change an id that an ACL or a tag refers to."""
    for part in element.walk():
        if part.tag in _TAGS_WITH_GENERATED_ID and part.id and part.id in referenced:
            raise NoCommandError(f"the id {part.id!r}, which an ACL or a tag refers to")


def _xml_step(element: Element, section: Element, what: str) -> CibadminCall:
    """Returns the cibadmin step that creates an element. `what` says which part pcs has no command for."""
    if section.tag in ("resources", "constraints"):
        return cibadmin_call(element, what, "--create", "--scope", section.tag)
    # The section may be missing, and the cluster may already have this set or node.
    arguments = ("--modify", "--allow-create", "--scope", "configuration")
    return cibadmin_call(copy_element(section, [element]), what, *arguments, at=element)
