"""A whole configuration as steps, each after those that it refers to."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from hadoctor.model.pacemaker.settings import BOOTSTRAP
from hadoctor.model.pcs.write import cluster
from hadoctor.model.pcs.write.constraints import Constraints
from hadoctor.model.pcs.write.expand import expanded
from hadoctor.model.pcs.write.resources import resource
from hadoctor.model.pcs.write.step import (
    RESOURCES,
    Lost,
    NoCommandError,
    Steps,
    Xml,
    cibadmin,
    copy,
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
_RENAMED = frozenset(
    "nvpair instance_attributes meta_attributes utilization operations op rule expression"
    " date_expression resource_set fencing-level acl_permission".split()
)
"""pcs generates the ids of these."""


def steps(configuration: Element, targets: Targets) -> Steps:
    """Raises TooLargeError."""
    pcs = targets.pcs
    whole = expanded(configuration, pcs)
    everything = list(whole.walk())
    others = {
        one.id for one in everything if one.tag not in (*RESOURCES, "obj_ref", "resource_ref")
    }
    referred = {one.get("reference") for one in everything}
    referred |= {one.id for one in everything if one.tag == "obj_ref"}
    constraints = Constraints(whole, pcs)
    writers: dict[str, Callable[[Element, Element], Steps]] = {
        "crm_config": lambda one, _: cluster.properties(one, targets),
        "rsc_defaults": lambda one, section: cluster.defaults(one, section, pcs),
        "op_defaults": lambda one, section: cluster.defaults(one, section, pcs),
        "nodes": lambda one, _: cluster.node(one),
        "resources": lambda one, _: resource(one, pcs),
        "fencing-topology": lambda one, _: cluster.level(one),
        "alerts": lambda one, _: cluster.alert(one),
        "tags": lambda one, _: cluster.tag(one, others, pcs),
        "constraints": lambda one, _: constraints.steps(one),
        "acls": lambda one, _: cluster.acl(one),
    }
    yield from (Lost(one.span, f"<{one.tag}>") for one in whole.children if one.tag not in writers)
    for name, write in writers.items():
        for section in whole.all(name):
            for one in _in_order(section):
                try:
                    found = list(write(one, section))
                    if name != "nodes":
                        _keeps_ids(one, referred)
                except NoCommandError as error:
                    found = [_as_xml(one, section, str(error))]
                yield from found


def _in_order(section: Element) -> Iterator[Element]:
    """pcs writes properties to the first set that exists, and a user needs its roles."""
    for one in sorted(section.children, key=lambda e: e.id != BOOTSTRAP and e.tag != "acl_role"):
        if one.id == BOOTSTRAP:
            yield copy(one, (p for p in one.children if p.get("name") not in SET_BY_THE_CLUSTER))
        else:
            yield one


def _keeps_ids(one: Element, referred: set[str | None]) -> None:
    for part in one.walk():
        if part.tag in _RENAMED and part.id and part.id in referred:
            raise NoCommandError(f"the id {part.id!r}, which an ACL or a tag refers to")


def _as_xml(one: Element, section: Element, what: str) -> Xml:
    if section.tag in ("resources", "constraints"):
        return cibadmin(one, what, "--create", "--scope", section.tag)
    # The section may be missing, and the cluster may already have this set or node.
    arguments = ("--modify", "--allow-create", "--scope", "configuration")
    return cibadmin(copy(section, [one]), what, *arguments, at=one)
