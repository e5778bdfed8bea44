"""The objects of a configuration that the crm shell is building, and their lookup by name."""

from __future__ import annotations

from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping

from hadoctor.model.crm.object_kinds import KINDS, RESOURCES
from hadoctor.spelling import suggest
from hadoctor.syntax.element import Element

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
