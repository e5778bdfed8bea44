"""The objects of a configuration that the crm shell is building, and their lookup by name."""

from __future__ import annotations

from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping
from functools import lru_cache
from typing import NamedTuple

from hadoctor.source import suggest
from hadoctor.syntax.element import Element
from hadoctor.target import CRMSH_TARGETS, Target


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


_MAX_SUGGESTION_COMPARISONS = 50_000
"""Maximum comparisons in one run; after that, nothing is suggested."""


class DefinedIds:
    """The ids that the statements of a text define, with their kinds.

    `unreadable_ids` are those of statements that could not be read. References to them are not
    reported."""

    def __init__(self, kinds: Mapping[str, str], unreadable_ids: Collection[str]) -> None:
        self._kinds = kinds
        """The tag of each object, by its id."""
        self._unread = frozenset(unreadable_ids)
        self._comparisons_left = _MAX_SUGGESTION_COMPARISONS
        """How many more ids `similar_name` may compare with misspelt names."""

    def is_unreadable(self, name: str) -> bool:
        """Returns whether the statement with this id could not be read."""
        return name in self._unread

    def tag(self, name: str) -> str:
        """Returns the tag of the object with this id, or an empty string if there is none."""
        return self._kinds.get(name, "")

    def similar_name(self, name: str) -> str | None:
        """Returns the id of the resource that `name` is probably a misspelling of, or None."""
        self._comparisons_left -= len(self._kinds)
        if self._comparisons_left < 0:
            return None
        resources = [id_ for id_, tag in self._kinds.items() if tag in RESOURCES]
        return suggest(name, resources)


_WILDCARDS = frozenset("*?[")
_MAX_WILDCARD_COMPARISONS = 1_000_000
"""The maximum number of names that are compared with wildcard patterns. After that, wildcards are ordinary
characters. This bounds the time for texts that are full of them."""
_COMPILE_COST = 100
"""The cost of compiling a pattern, in comparisons."""


class CrmObject:
    """An object of the crm shell: the element that a statement created, and its container."""

    __slots__ = (
        "_first_ids",
        "element",
        "element_as_created",
        "id",
        "index",
        "parent",
        "statement_as_written",
        "tag",
    )

    def __init__(self, element: Element, id: str, tag: str, statement_as_written: Element) -> None:
        self.element = element
        self.element_as_created = element
        """The element that the object's own statement created. `element` differs from it if an `xml`
        statement for the container defines the member again."""
        self.id = id
        self.tag = tag
        """The kind, as a key of KINDS. For rsc_defaults and op_defaults, the element itself is a
        meta_attributes."""
        self.statement_as_written = statement_as_written
        """The statement as it was written, for the positions in messages."""
        self.parent: CrmObject | None = None
        """The group, clone or bundle that contains the object."""
        self.index: dict[Hashable, Element] | None = None
        """A cache of the object's operations, pairs or lists, for merging further statements into it."""
        self._first_ids: dict[str, str] | None = None
        """A cache for `first_id`: the id of the first descendant with each tag."""

    @property
    def keyword(self) -> str:
        return KINDS[self.tag].keyword

    @property
    def is_node(self) -> bool:
        return self.tag == "node"

    def first_id(self, tag: str) -> str:
        """Returns the id of the first element with this tag inside the object. The result is empty if there
        is no such element or it has no id."""
        if self._first_ids is None:
            self._first_ids = {}
            for descendant in self.element.walk():
                if descendant is not self.element:
                    self._first_ids.setdefault(descendant.tag, descendant.id)
        return self._first_ids.get(tag, "")

    def note_added_child(self, child: Element) -> None:
        """Updates the cache for `first_id` after `child` was added behind all other children of its kind."""
        if self._first_ids is not None:
            for descendant in child.walk():
                self._first_ids.setdefault(descendant.tag, descendant.id)

    def changed(self) -> None:
        """Clears the caches. Call it after `element` was replaced."""
        self._first_ids = None
        self.index = None


class CrmObjects:
    """All objects in the order of their creation.

    Names in the text are patterns: the shell looks them up with `*`, `?` and `[]` as wildcards, and
    uses the first object that matches. A node has two names, its id and its uname.
    """

    def __init__(self) -> None:
        self._all: list[CrmObject] = []
        self._non_nodes: dict[str, CrmObject] = {}
        """The objects other than nodes, by id."""
        self._nodes: dict[str, CrmObject] = {}
        """The nodes, by id and by uname."""
        self._comparison_count = 0

    def __iter__(self) -> Iterator[CrmObject]:
        return iter(self._all)

    def add(self, obj: CrmObject) -> None:
        self._all.append(obj)
        if obj.is_node:
            self._nodes.setdefault(obj.id, obj)
            self._nodes.setdefault(obj.element.get("uname") or obj.id, obj)
        else:
            self._non_nodes.setdefault(obj.id, obj)

    def non_node(self, name: str) -> CrmObject | None:
        """Returns the object with this name, ignoring nodes. The shell calls all such objects resources."""
        if _WILDCARDS.isdisjoint(name):
            return self._non_nodes.get(name)
        return self._match(name, nodes=False)

    def node(self, name: str) -> CrmObject | None:
        if _WILDCARDS.isdisjoint(name):
            return self._nodes.get(name)
        return self._match(name, nodes=True)

    def find(self, name: str) -> CrmObject | None:
        """Returns the object of any kind with this name. Nodes are searched last."""
        return self.non_node(name) or self.node(name)

    def _match(self, pattern: str, nodes: bool) -> CrmObject | None:
        import re
        from fnmatch import translate

        names = self._nodes if nodes else self._non_nodes
        if self._comparison_count > _MAX_WILDCARD_COMPARISONS:
            return names.get(pattern)
        self._comparison_count += len(self._all) + _COMPILE_COST
        match = re.compile(translate(pattern)).match
        for obj in self._all:
            if obj.is_node is nodes and any(map(match, _object_names(obj))):
                return obj
        return None

    def ids(self) -> Iterable[str]:
        """Returns the ids that a constraint can refer to."""
        return self._non_nodes.keys()

    def last(self, tag: str) -> CrmObject | None:
        """Returns the most recently created object of this kind."""
        return next((obj for obj in reversed(self._all) if obj.tag == tag), None)


def _object_names(obj: CrmObject) -> tuple[str, ...]:
    if not obj.is_node:
        return (obj.id,)
    return tuple(filter(None, (obj.id, obj.element.get("uname"))))


def copy_without_children(element: Element) -> Element:
    """Returns a copy of an element with its attributes and comments, but without children."""
    # Bypasses __init__, which would only create containers to be replaced.
    copy = Element.__new__(Element)
    copy.tag = element.tag
    copy.source = element.source
    copy.start = element.start
    copy.end = element.end
    copy.head_end = element.head_end
    copy.attributes = element.attributes.copy()
    copy.children = []
    copy.comments = element.comments[:]
    return copy


def deep_copy(element: Element) -> Element:
    """Returns a deep copy of an element. It does not recurse, so any depth is safe."""
    root = copy_without_children(element)
    todo = [(element, root)]
    while todo:
        original, copy = todo.pop()
        copy.children = [copy_without_children(child) for child in original.children]
        todo.extend(zip(original.children, copy.children, strict=True))
    return root


_ROLES = ("Stopped", "Started", "Promoted", "Unpromoted", "Master", "Slave")
_OPERATION_ATTRIBUTES = (
    "id",
    "name",
    "interval",
    "description",
    "start-delay",
    "interval-origin",
    "timeout",
    "enabled",
    "record-pending",
    "role",
    "on-fail",
)


class SchemaValues(NamedTuple):
    """The allowed values that the shell takes from the schema of the CIB. The defaults are those of schema
    3.7 and later."""

    roles: tuple[str, ...] = _ROLES
    actions: tuple[str, ...] = ("start", "promote", "demote", "stop")
    kinds: tuple[str, ...] = ("Optional", "Mandatory", "Serialize")
    """The kinds of order constraints."""
    expression_types: tuple[str, ...] = ("string", "integer", "number", "version")
    operation_attributes: frozenset[str] = frozenset(_OPERATION_ATTRIBUTES)
    """Names that are attributes of an operation; any other name is a parameter."""
    knows_promoted_role: bool = True
    """Whether the schema knows the roles Promoted and Unpromoted."""
    has_acl_permission: bool = True
    """Whether ACL roles have `acl_permission` elements instead of `read`, `write` and `deny`."""


def schema_values(schema: str) -> SchemaValues:
    """Returns the allowed values for a schema version such as `3.9`."""
    major, _, minor = schema.partition(".")
    if not (major.isdigit() and minor.isdigit()):
        return SchemaValues()
    version = (int(major), int(minor))
    values = SchemaValues(has_acl_permission=version >= (2, 0))
    if version < (3, 7):
        roles = tuple(role for role in _ROLES if not role.lower().endswith("promoted"))
        values = values._replace(roles=roles, knows_promoted_role=False)
    if version < (3, 5):
        values = values._replace(expression_types=("string", "number", "version"))
    if version < (3, 0):
        values = values._replace(operation_attributes=values.operation_attributes | {"requires"})
    return values


_NEW_ROLE_NAMES = {"Master": "Promoted", "Slave": "Unpromoted"}
_OLD_ROLE_NAMES = {"Promoted": "Master", "Unpromoted": "Slave"}


def container_types(crmsh: Target) -> tuple[str, ...]:
    """Returns the container technologies that the shell supports in bundles."""
    if crmsh.since("5"):
        return ("docker", "podman")
    return ("docker", "podman", "rkt") if crmsh.since("4.6.1") else ("docker", "rkt")


def node_types(crmsh: Target) -> tuple[str, ...]:
    """Returns the node types that the shell knows, with its default first."""
    if crmsh.since("5"):
        return ("member", "remote")
    return (
        ("member", "ping", "remote")
        if crmsh.since("4.6.2")
        else ("normal", "member", "ping", "remote")
    )


class Dialect(NamedTuple):
    """The release of the shell and the circumstances in which it reads a statement."""

    crmsh: Target = CRMSH_TARGETS["4.4"]
    nodes: tuple[str, ...] = ()
    """Names of the nodes in the CIB when the statement is read."""
    session: bool = False
    """Whether the statement was typed or is in a script, rather than in a file for `crm configure load`."""
    schema_values: SchemaValues = SchemaValues()
    """The lists of allowed values in the schema of the CIB."""
    keeps_roles: bool = False
    """Whether Master and Slave stay unchanged. crmsh 5 keeps them when it reads back its own output."""

    @property
    def is_crmsh_5_or_later(self) -> bool:
        """Returns whether the shell is crmsh 5 or later."""
        return self.crmsh.since("5")

    def role(self, text: str, name: str = "role") -> str:
        """Returns a role as the shell stores it: under the name that the schema knows, and in crmsh 5 under
        the newer name.

        `name` is the attribute. The values of attributes that are not roles stay as they are."""
        if name not in ("role", "target-role"):
            return text
        if not self.schema_values.knows_promoted_role:
            return _OLD_ROLE_NAMES.get(text, text)
        return (
            _NEW_ROLE_NAMES.get(text, text)
            if self.is_crmsh_5_or_later and not self.keeps_roles
            else text
        )


@lru_cache(maxsize=256)
def default_provider(type: str) -> str:
    """Returns the provider that the shell uses for an OCF agent that is written without one."""
    from hadoctor.model.pacemaker.agents import ocf_providers

    providers = ocf_providers(type)
    if not providers or "heartbeat" in providers:
        return "heartbeat"
    return "pacemaker" if "pacemaker" in providers else providers[0]
