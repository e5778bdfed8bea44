"""The kinds of objects in the crm shell ("the shell")."""

from __future__ import annotations

from typing import NamedTuple


class ObjectKind(NamedTuple):
    """One kind of object. The shell creates objects in the order of `rank`, whatever their order in the
    file."""

    tag: str
    """The tag of the element in the CIB."""
    keyword: str
    """The first word of the statement."""
    section: str
    """The CIB section that contains the objects. It is empty for a direct child of `<configuration>`."""
    rank: int
    default_id: str = ""
    """The id that the shell uses if the statement has none; empty if there is no default."""

    @property
    def with_article(self) -> str:
        """Returns the keyword with its indefinite article, for messages."""
        # "ms" and "rsc" are spoken letter by letter, so they start with a vowel.
        vowel = self.keyword.startswith(("a", "o", "ms", "rsc"))
        return f"{'an' if vowel else 'a'} {self.keyword}"


KINDS = {
    kind.tag: kind
    for kind in (
        ObjectKind("node", "node", "nodes", 0),
        ObjectKind("template", "rsc_template", "resources", 1),
        ObjectKind("primitive", "primitive", "resources", 2),
        ObjectKind("bundle", "bundle", "resources", 3),
        ObjectKind("group", "group", "resources", 4),
        ObjectKind("master", "ms", "resources", 5),
        ObjectKind("clone", "clone", "resources", 6),
        ObjectKind("op", "monitor", "operations", 7),
        ObjectKind("tag", "tag", "tags", 8),
        ObjectKind("rsc_location", "location", "constraints", 9),
        ObjectKind("rsc_colocation", "colocation", "constraints", 9),
        ObjectKind("rsc_order", "order", "constraints", 9),
        ObjectKind("rsc_ticket", "rsc_ticket", "constraints", 10),
        ObjectKind("fencing-topology", "fencing_topology", "", 10),
        ObjectKind("cluster_property_set", "property", "crm_config", 11, "cib-bootstrap-options"),
        ObjectKind("rsc_defaults", "rsc_defaults", "rsc_defaults", 12, "rsc-options"),
        ObjectKind("op_defaults", "op_defaults", "op_defaults", 13, "op-options"),
        ObjectKind("acl_role", "role", "acls", 14),
        ObjectKind("acl_target", "acl_target", "acls", 15),
        ObjectKind("acl_group", "acl_group", "acls", 15),
        ObjectKind("acl_user", "user", "acls", 15),
        ObjectKind("alert", "alert", "alerts", 16),
    )
}

SECTIONS = ("crm_config", "nodes", "resources", "constraints")
"""The sections of an empty CIB; others are created when needed."""

RESOURCES = frozenset(kind.tag for kind in KINDS.values() if kind.section == "resources")
CONTAINERS = frozenset({"group", "clone", "master", "bundle"})
MEMBERS = frozenset({"primitive", "group"})
"""The possible members of a container; a group accepts only primitives."""
CONSTRAINTS = frozenset({"rsc_location", "rsc_colocation", "rsc_order", "rsc_ticket"})
DEFAULTS = frozenset({"rsc_defaults", "op_defaults"})
OPTION_SETS = DEFAULTS | {"cluster_property_set"}
"""Kinds whose statements are lists of options; their pairs are merged into the set by name."""
NVSETS = frozenset({"instance_attributes", "meta_attributes", "utilization"})

FENCING_ID = "fencing_topology"
"""The shell's name for the fencing topology, which has no id."""
