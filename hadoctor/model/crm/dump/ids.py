"""The ids of elements that were read back: taken over from the original object, or generated.

The shell gives each element the id of the first similar element of the old object whose id is not
taken yet. Only if there is none does it generate one.
"""

from __future__ import annotations

from collections import deque

from hadoctor.model.crm.dump.tree import Node
from hadoctor.model.crm.ids import WITHOUT, proposal
from hadoctor.target import Target

ALIKE = {
    "node": ("uname",),
    "nvpair": ("name",),
    "op": ("name", "interval"),
    "rule": ("score", "score-attribute", "role"),
    "expression": ("attribute", "operation", "value"),
    "fencing-level": ("target", "devices"),
    "alert": ("path",),
    "recipient": ("value",),
}
"""The attributes that must be equal for two elements to be similar. For other tags, the tag is
enough."""

_WITHOUT = WITHOUT | {"podman", "rkt"}
"""Elements that need no id."""

Looks = tuple[str | None, ...]
"""The tag of an element and the values that determine similarity."""


class Ids:
    """Gives ids to what was read back. `used` are the ids of earlier objects; new ones are added."""

    def __init__(self, crmsh: Target, used: set[str]) -> None:
        self._crmsh = crmsh
        self._used = used
        self._taken: set[int] = set()
        self._indexes: dict[int, dict[Looks, deque[Node]]] = {}

    def give(self, node: Node, old: Node) -> None:
        """Takes ids for `node` and its content from the similar elements in `old`."""
        todo = [(node, old, "")]
        while todo:
            node, old, prefix = todo.pop()
            found = self._alike(node, old)
            if node.tag not in _WITHOUT and "id-ref" not in node.attributes:
                self._identify(node, found, prefix)
            if node.tag == "node" and "uname" in node.attributes:
                prefix = node.attributes["uname"]
            elif "id" in node.attributes:
                prefix = node.attributes["id"]
            below = old if found is None else found
            todo.extend((child, below, prefix) for child in reversed(node.children))

    def _alike(self, node: Node, old: Node) -> Node | None:
        """The first similar child of `old`; if the node has an id, the one with the same id."""
        if not old.children:
            return None
        index = self._indexes.get(id(old))
        if index is None:
            index = self._indexes[id(old)] = _index(old)
        looks = _looks(node)
        identity = node.attributes.get("id")
        alike = index.get((*looks, identity) if identity else looks)
        while alike and id(alike[0]) in self._taken:
            alike.popleft()
        return alike[0] if alike else None

    def _identify(self, node: Node, found: Node | None, prefix: str) -> None:
        old_id = found.get("id") if found is not None else None
        identity = node.get("id") or old_id or node.get("uname") or self._make(node, prefix)
        self._used.add(identity)
        node.attributes["id"] = identity
        if found is not None and identity == old_id:
            self._taken.add(id(found))

    def _make(self, node: Node, prefix: str) -> str:
        identity = proposal(node, prefix)
        if self._crmsh.since("4.6.2"):
            identity = identity.replace("#", ".")
        if identity not in self._used:
            return identity
        free = (f"{identity}-{number}" for number in range(99))
        return next((name for name in free if name not in self._used), identity)


def _looks(node: Node) -> Looks:
    return (node.tag, *(node.attributes.get(name) for name in ALIKE.get(node.tag, ())))


def _index(old: Node) -> dict[Looks, deque[Node]]:
    """The children by similarity, and by similarity and id. The keys differ in length."""
    index: dict[Looks, deque[Node]] = {}
    for child in old.children:
        looks = _looks(child)
        index.setdefault(looks, deque()).append(child)
        if identity := child.attributes.get("id"):
            index.setdefault((*looks, identity), deque()).append(child)
    return index
